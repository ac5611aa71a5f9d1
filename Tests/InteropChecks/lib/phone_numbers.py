"""Dials libphonenumber's examples of every country at a local carrier, with a limit of one call for each number."""

import http.client
import itertools
import json
from collections.abc import Iterator

import phonenumbers
from kit.carrier import Carrier
from phonenumbers import PhoneMetadata, PhoneNumber, ValidationResult

from cluster import NODES, Cluster, local_cluster, wait_until

# National prefixes and carrier selection codes; the oracle says where each is one.
INSERTS = ("0", "1", "8", "06", "80", "90", "015", "9015", "1001", "1831", "1900", "15001", "17951", "180020")


class Client:
    def __init__(self, cluster: Cluster) -> None:
        self.connection = http.client.HTTPSConnection("127.0.0.1", cluster.port + 1, timeout=30, context=cluster.tls)
        self.headers = {"Authorization": f"Bearer {cluster.file['tokens']['ingest']}"}
        self.serials = itertools.count()

    def dial(self, number: str) -> int:
        path, body = f"/v1/attempts/va_{next(self.serials)}", json.dumps({"flow": "otp", "dial": {"to": number}})

        def status() -> int | None:
            self.connection.request("PUT", path, body, self.headers)
            response = self.connection.getresponse()
            assert number[1:] not in response.read().decode(), f"the response quotes {number}"
            return None if response.status in (409, 503) else response.status

        return wait_until("the open is answered", status)


def examples(*kinds: str) -> Iterator[tuple[int, str]]:
    for code, regions in phonenumbers.COUNTRY_CODE_TO_REGION_CODE.items():
        for region, kind in itertools.product(regions, kinds):
            description = getattr(PhoneMetadata.metadata_for_region_or_calling_code(code, region), kind)
            if description and description.example_number:
                yield code, description.example_number


def parse(text: str) -> PhoneNumber | None:
    try:
        return phonenumbers.parse(text)
    except phonenumbers.NumberParseException:
        return None


def other_spellings(code: int, national: str) -> list[str]:
    candidates = [insert + national for insert in INSERTS] + [national[cut:] for cut in range(1, 5)]
    # Argentina's mobile numbers as they are dialled at home.
    candidates += [f"{national[1:cut]}15{national[cut:]}" for cut in (3, 4, 5)]
    number = parse(f"+{code}{national}")
    return [f"+{code}{other}" for other in candidates if parse(f"+{code}{other}") == number]


def wrong_lengths(code: int, national: str) -> Iterator[str]:
    for text in (f"+{code}{national[:-1]}", f"+{code}{national}1", f"+{code}{national}12"):
        reason = phonenumbers.is_possible_number_with_reason(phonenumbers.parse(text))
        if reason in (ValidationResult.TOO_SHORT, ValidationResult.TOO_LONG):
            yield text


def check(client: Client, carrier: Carrier) -> None:
    phones = sorted(set(examples("fixed_line", "mobile")))
    # A toll-free number that begins with a national prefix is refused like any other.
    services = [(c, n) for c, n in examples("toll_free", "voip") if n[0] != "0" and c not in (370, 375)]
    statuses = {text: client.dial(text) for text in sorted({f"+{c}{n}" for c, n in phones + services})}
    refused = {text: status for text, status in statuses.items() if status not in (200, 201)}
    # Argentina's two examples differ only in the 9, so they count as one.
    assert refused == {"+5491123456789": 429}, refused

    spellings = [text for phone in phones for text in other_spellings(*phone)]
    evading = [text for text in spellings if client.dial(text) not in (400, 429)]
    assert spellings and not evading, evading
    lengths = [text for phone in phones for text in wrong_lengths(*phone)]
    accepted = [text for text in lengths if client.dial(text) != 400]
    assert lengths and not accepted, accepted

    expected = sorted(statuses.keys() - refused.keys())
    wait_until("the carrier has every call", lambda: len(carrier.dials) >= len(expected))
    assert sorted(carrier.numbers()) == expected
    print(f"Passed: {len(statuses)} examples, {len(spellings)} other spellings and {len(lengths)} wrong lengths.")


def main() -> None:
    # The trial carrier's URL has this port.
    with local_cluster() as cluster, Carrier(port=cluster.port) as carrier:
        cluster.configure(
            {
                '["+1500555", "+120255501"]': json.dumps([f"+{digit}" for digit in range(1, 10)]),
                "count: 100, seconds: 10": "count: 1, seconds: 3600",
                "calls_per_second: 100": "calls_per_second: 1000",
            }
        )
        cluster.start(*NODES)
        check(Client(cluster), carrier)


if __name__ == "__main__":
    main()
