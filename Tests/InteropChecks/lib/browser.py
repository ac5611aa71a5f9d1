"""Headless Chromium that can reach only loopback."""

import contextlib
import os
from collections.abc import Iterator
from pathlib import Path

from selenium import webdriver
from selenium.common.exceptions import StaleElementReferenceException
from selenium.webdriver.chrome.service import Service
from selenium.webdriver.common.by import By
from selenium.webdriver.common.keys import Keys

from cluster import wait_until

FLAGS = (
    "--headless=new",
    "--no-sandbox",
    "--disable-gpu",
    "--disable-dev-shm-usage",
    "--disable-background-networking",
    "--no-proxy-server",
    "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1",
    "--window-size=1180,900",
)


class Browser:
    def __init__(self, driver):
        self.driver = driver
        self.run = driver.execute_script

    def text(self, selector="main"):
        return self.run(
            "return [...document.querySelectorAll(arguments[0])].map(e => e.innerText).join('\\n')", selector
        )

    def count(self, selector):
        return self.run("return document.querySelectorAll(arguments[0]).length", selector)

    def sees(self, *texts, within="main"):
        for text in texts:
            wait_until(f"{within} shows {text!r}", lambda text=text: text in self.text(within))

    def type(self, selector, keys):
        """Sends keys to the first match, which a live update may replace meanwhile."""

        def send():
            with contextlib.suppress(StaleElementReferenceException):
                for element in self.driver.find_elements(By.XPATH if selector[0] == "/" else By.CSS_SELECTOR, selector):
                    if element.tag_name == "input":
                        element.clear()
                    element.send_keys(keys)
                    return True

        wait_until(f"{selector} is there", send)

    def submit(self, selector, text):
        self.type(selector, text + Keys.ENTER)

    def press(self, label):
        """Uses a button or a link by keyboard."""
        self.type(f"//*[self::button or self::a][contains(., '{label}')]", Keys.ENTER)

    def resize(self, width, height):
        metrics = {"width": width, "height": height, "deviceScaleFactor": 1, "mobile": False}
        self.driver.execute_cdp_cmd("Emulation.setDeviceMetricsOverride", metrics)

    def look(self, name):
        """Checks that the page fits a phone's width, and saves screenshots if they are wanted."""
        directory = os.environ.get("SCREENSHOTS")
        for width in (375, 1180):
            self.resize(width, 400)
            page = "document.documentElement"
            assert self.run(f"return {page}.scrollWidth <= {page}.clientWidth"), f"{name} is wider than {width} px"
            self.resize(width, max(560, min(1500, self.run(f"return {page}.scrollHeight"))))
            for theme in ("dark", "light") if directory else ():
                features = [{"name": "prefers-color-scheme", "value": theme}]
                self.driver.execute_cdp_cmd("Emulation.setEmulatedMedia", {"features": features})
                self.driver.save_screenshot(str(Path(directory) / f"{name}-{width}-{theme}.png"))

    def errors(self):
        """Exceptions and violations of the Content-Security-Policy; refused requests are expected."""
        return [line for line in self.driver.get_log("browser") if line["source"] != "network"]


@contextlib.contextmanager
def chromium() -> Iterator[Browser]:
    options = webdriver.ChromeOptions()
    options.binary_location = "/usr/bin/chromium"
    options.accept_insecure_certs = True
    options.ignore_local_proxy_environment_variables()
    options.set_capability("goog:loggingPrefs", {"browser": "SEVERE"})
    for flag in FLAGS:
        options.add_argument(flag)
    browser = Browser(webdriver.Chrome(service=Service("/usr/bin/chromedriver"), options=options))
    try:
        yield browser
    except BaseException:
        print("== The page", browser.text("body")[:3000], *browser.errors(), sep="\n", flush=True)
        raise
    finally:
        browser.driver.quit()
