"""An amount in any locale's notation is spoken with its value and its currency, or refused."""

import itertools
import json
import random
import re
import subprocess
from decimal import Decimal
from pathlib import Path
from urllib.parse import urlencode
from xml.etree import ElementTree

from babel.numbers import format_currency, get_currency_precision, get_decimal_symbol
from kit.signer import twilio_headers

from cluster import NODES, local_cluster, wait_until

LOCALES = """
    ar_EG ar_KW ar_MA bg_BG bn_BD cs_CZ da_DK de_AT de_CH de_DE el_GR en_AU en_CA en_GB en_IN en_US en_ZA es_AR es_ES
    es_MX fa_IR fi_FI fr_CA fr_CH fr_FR he_IL hi_IN hu_HU id_ID it_IT ja_JP ko_KR nb_NO nl_NL pl_PL pt_BR pt_PT ro_RO
    ru_RU sv_SE sw_KE th_TH tr_TR uk_UA vi_VN zh_CN zh_TW
"""
# What each may be called in US English; a bare $, ¥ or kr does not say whose it is.
CURRENCIES = {
    "EUR": "euro", "USD": "dollar", "GBP": "pound", "JPY": "yen", "INR": "rupee", "KWD": "Kuwaiti dinar",
    "CHF": "Swiss franc", "BRL": "real|reais", "MXN": "Mexican peso|dollar", "CAD": "Canadian dollar|dollar",
    "SEK": "S E K|crown", "PLN": "P L N",
}  # fmt: skip
# The language, the variable, and the words that it must sound like.
SAMPLES = [
    ("es-MX", "amount", "$25,000.00", "veinticinco mil pesos"),
    ("de-DE", "amount", "1,250.00 EUR", "eintausend zweihundert fünfzig Euro"),
    ("de-DE", "amount", "250\u00a0€", "zweihundert fünfzig Euro"),
    ("en-US", "amount", "1.250,00 EUR", "one thousand two hundred fifty euros"),
    ("en-US", "amount", "9 250 euros", "nine thousand two hundred fifty euros"),
    ("en-US", "amount", "12,05 €", "twelve euros and five cents"),
    ("fr-FR", "amount", "€3,000.50", "trois mille euros et cinquante centimes"),
    ("en-US", "payee", "DE89370400", "dee ee eight nine three seven zero four zero zero"),
    ("en-US", "payee", "Phạm Thị Huệ", "Pham Thi Hue"),
]


class Payments:
    def __init__(self, cluster):
        self.cluster, self.connection, self.numbers = cluster, cluster.connection(1), itertools.count()
        self.response = {}

    def speak(self, value, variable="amount", language="en-US", flow=None):
        """Returns the words that a Twilio call gets, or None if the open is refused."""
        attempt = f"va_{next(self.numbers)}"
        body = {"flow": flow or variable, "language": language, "variables": {variable: value}}

        def opened():
            status, text = self.cluster.exchange(self.connection, "PUT", f"/v1/attempts/{attempt}", body, "ingest")
            return status not in (409, 503) and (status, json.loads(text))

        status, response = wait_until("the open is answered", opened)
        self.response = response
        assert "warnings" not in response, response
        if status >= 400:
            assert (status, response["field"]) == (400, f"variables.{variable}"), response
            return None
        return wait_until("the call is prompted", lambda: self.answer(attempt))

    def answer(self, attempt):
        path, form = f"/v1/callbacks/twilio/{attempt}", {"CallSid": attempt, "CallStatus": "in-progress"}
        url = f"https://127.0.0.1:{self.cluster.port + 1}{path}"
        headers = twilio_headers(self.cluster.file["providers"]["twilio"]["secret"], url, form)
        self.connection.request("POST", path, urlencode(form), headers)
        document = self.connection.getresponse().read()
        return b"<Gather" in document and ElementTree.fromstring(document).findtext("Say")


def value_of(words, currency):
    match = re.fullmatch(rf"(minus )?(\d+)(?: point((?: \d)+))? (?:{CURRENCIES[currency]})s?(?: and (\d+) \w+)?", words)
    assert match, (words, currency)
    minus, whole, decimals, cents = match.groups("")
    return (Decimal(f"{whole}.{decimals.replace(' ', '')}0") + Decimal(cents or 0) / 100) * (-1 if minus else 1)


def check_notations(payments):
    generator, results = random.Random(1), []
    for locale, currency in itertools.product(LOCALES.split(), CURRENCIES):
        decimals = get_currency_precision(currency)
        for size in (2, 4, 6, 9):
            value = Decimal(generator.randrange(10 ** (size + decimals))).scaleb(-decimals)
            value *= generator.choice([1] * 9 + [-1])
            # With a locale's own symbols come the Arabic separators.
            symbols = generator.choice(["latn", "default"])
            text = format_currency(value, currency, locale=locale, numbering_system=symbols)
            # The flow states the mark that this backend writes.
            has_comma = get_decimal_symbol(locale, numbering_system=symbols) == ","
            words = payments.speak(text, flow="amount-comma" if has_comma else "amount")
            # No flow can state the Arabic decimal separator as its mark.
            assert (words is None) == ("\u066b" in text), (locale, text, payments.response)
            assert words is None or value_of(words, currency) == value, (locale, text, words)
            results.append(words)
    print(f"{len(results)} amounts in {len(LOCALES.split())} locales: none misread, {results.count(None)} refused")


def printed_numbers():
    """As SQL's DECIMAL of scale 0 to 6, Python and Node print them."""
    generator = random.Random(2)
    values = [Decimal(generator.randrange(10 ** (size + 2))).scaleb(-2) for size in (0, 1, 2, 3, 4, 6, 9, 12)]
    values += map(Decimal, ("8.85", "-8.85", "500", "1000", "0", "1e-7", "1e21"))
    texts = [f"{value:.{scale}f}" for value in values for scale in range(7)]
    # Oracle leaves out the zero.
    texts += [text[1:] for text in texts if text.startswith("0.")]
    floats = [float(value) * factor for value in values for factor in (1, 1.1)] + [0.1 + 0.2]
    texts += [str(value.normalize()) for value in values] + [repr(value) for value in floats]
    script = f"for (const x of {floats}) console.log(x, x.toFixed(3), x.toPrecision(4))"
    return sorted({*texts, *subprocess.check_output(["node", "-e", script], text=True).split()})


def check_programs(payments):
    numbers = printed_numbers()
    for flow in ("amount", "undeclared", "amount-comma", "undeclared-comma"):
        refused = 0
        for number, currency in zip(numbers, itertools.cycle(("EUR", "KWD", "JPY"))):
            text = f"{number.replace('.', ',') if flow.endswith('comma') else number} {currency}"
            words = payments.speak(text, flow=flow)
            # A yen has no fraction, and 500.000 JPY could mean thousands.
            is_doubtful = currency == "JPY" and (Decimal(number) % 1 or re.fullmatch(r"-?[1-9]\d{0,2}\.000", number))
            if words is None:
                refused += 1
                reasons = "exponent|15 digits|no minor unit" if is_doubtful else "exponent|15 digits"
                assert re.search(reasons, payments.response["detail"]), (flow, text)
            else:
                assert not is_doubtful and value_of(words, currency) == Decimal(number), (flow, text, words)
        print(f"{flow}: {len(numbers)} printed numbers, {refused} refused")


def check_currencies(payments):
    table = json.loads(Path("/usr/share/iso-codes/json/iso_4217.json").read_text())["4217"]
    # These two stand for a test and for no currency.
    assert {row["numeric"] for row in table if not payments.speak(f"100 {row['alpha_3']}")} == {"963", "999"}


def phonemes(text, language):
    """Without stress, length and pauses, in which a number differs from its words."""
    command = ["espeak-ng", "-q", "--ipa", "-v", language.lower(), "--", text]
    return re.sub(r"[\sˈˌː-]", "", subprocess.run(command, check=True, capture_output=True, text=True).stdout)


def main():
    with local_cluster() as cluster:
        flows, approval = {}, {"kind": "approve", "on_machine": "continue"}
        for variable, kind in ("amount", "money"), ("payee", "name"):
            prompt = {"prompt": f"{{{variable}}}"}
            languages = dict.fromkeys(("de-DE", "es-MX", "fr-FR"), prompt)
            flows[variable] = approval | prompt | {"variables": {variable: kind}, "languages": languages}
        flows["undeclared"] = approval | {"prompt": "{amount}"}
        for name in "amount", "undeclared":
            flows[name], flows[f"{name}-comma"] = (flows[name] | {"decimal_mark": mark} for mark in ".,")
        flows["pesos"] = flows["undeclared"] | {"language": "es-MX"}
        cluster.configure({"flows: {": f"flows: {json.dumps(flows)[:-1]},"})
        cluster.start(*NODES)
        payments = Payments(cluster)
        check_notations(payments)
        check_programs(payments)
        check_currencies(payments)
        for language, variable, value, expected in SAMPLES:
            flow = "amount-comma" if re.search(r",\d\d\b", value) else "pesos" if "$" in value else variable
            words = payments.speak(value, variable, language, flow)
            heard, right = (phonemes(text, language) for text in (words, expected))
            assert heard == right != phonemes(value, language), (value, heard, right)


if __name__ == "__main__":
    main()
