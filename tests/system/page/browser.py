# SPDX-License-Identifier: MIT
"""A real browser that shows an agent's page: Debian's chromium, without a window."""
import functools
import json
import os
import pathlib
import shutil
import subprocess
import tempfile
import time
from typing import Any, Callable, Optional

from clock import Skip, deadline, now
from processes import ROOT
from world import World

try:
    from selenium import webdriver
    from selenium.webdriver import ActionChains
    from selenium.webdriver.chrome.service import Service
    from selenium.webdriver.common.by import By
    from selenium.webdriver.common.keys import Keys
except ImportError:
    webdriver = None

PICTURES = ROOT / os.environ.get("BUILD", "build") / "pictures"
# Names of other hosts lead to a proxy that is not there: only the agent can be reached.
REFUSES_ALL = "--proxy-server=http://127.0.0.1:9"


@functools.cache
def checker() -> str:
    """The script of axe-core, which npm brings into the build folder."""
    folder = ROOT / "build" / "axe"
    script = folder / "node_modules" / "axe-core" / "axe.min.js"
    if not script.exists():
        folder.mkdir(parents=True, exist_ok=True)
        command = ["npm", "install", "--prefix", str(folder), "--no-audit", "--no-fund", "axe-core@4.11.0"]
        try:
            done = subprocess.run(command, capture_output=True, text=True, check=False, timeout=120)
        except (OSError, subprocess.TimeoutExpired) as why:
            raise Skip(f"axe-core cannot be had: {why}") from None
        if done.returncode != 0:
            raise Skip(f"axe-core cannot be had: {done.stderr.strip()[-300:]}")
    return script.read_text(encoding="utf-8")


class Browser:
    """One window. What is asked of the page is asked by its identifiers, as its script does it."""

    def __init__(self, world: World, *arguments: str) -> None:
        chromium, driver = shutil.which("chromium"), shutil.which("chromedriver")
        if webdriver is None or chromium is None or driver is None:
            raise Skip("chromium, chromium-driver or python3-selenium is not installed")
        profile = world.stack.enter_context(tempfile.TemporaryDirectory(ignore_cleanup_errors=True))
        options = webdriver.ChromeOptions()
        options.binary_location = chromium
        options.set_capability("goog:loggingPrefs", {"browser": "ALL", "performance": "ALL"})
        for argument in ("--headless=new", "--no-sandbox", "--disable-gpu", "--disable-dev-shm-usage",
                         "--no-first-run", f"--user-data-dir={profile}", REFUSES_ALL, *arguments):
            options.add_argument(argument)
        self.driver = webdriver.Chrome(service=Service(driver), options=options)
        world.stack.callback(self.driver.quit)
        self.resize(1200, 1000)

    def open(self, port: int, rest: str = "") -> None:
        self.driver.get(f"http://127.0.0.1:{port}/{rest}")

    def run(self, script: str, *arguments: Any) -> Any:
        return self.driver.execute_script(script, *arguments)

    def text(self, identifier: str) -> str:
        """What stands in an element."""
        return self.run("return document.getElementById(arguments[0])?.textContent ?? ''", identifier)

    def facts(self, identifier: str) -> dict[str, list[str]]:
        """A list of terms: the fact and the remark of each, without the marks around names."""
        return self.run("""return Object.fromEntries([...document.getElementById(arguments[0]).children]
            .map(row => [...row.children].map(cell => cell.textContent.replace(/[\\u2068\\u2069]/g, '')))
            .map(([term, ...rest]) => [term, rest]))""", identifier)

    def members(self) -> dict[str, str]:
        """The state of each name in the list, and the marks in its row after commas."""
        return self.run("""return Object.fromEntries([...document.querySelectorAll('#rows tr')].map(({cells}) =>
            [cells[0].textContent, [cells[1], ...cells[4].children].map(part => part.textContent).join(', ')]))""")

    def holder(self, mark: str) -> str:
        """The names whose rows have this mark."""
        return " ".join(name for name, words in self.members().items() if mark in words.split(", "))

    def happened(self) -> list[str]:
        """Sentences, the newest first, without the marks around names."""
        return self.run("""return [...document.querySelectorAll('#happened li span:last-child')]
            .map(line => line.textContent.replace(/[\\u2068\\u2069]/g, ''))""")

    def messages(self) -> list[str]:
        """Those of the console since the last call."""
        return [entry["message"] for entry in self.driver.get_log("browser")]

    def requests(self) -> list[str]:
        """The addresses that were asked for since the last call."""
        entries = [json.loads(entry["message"])["message"] for entry in self.driver.get_log("performance")]
        return [entry["params"]["request"]["url"] for entry in entries
                if entry["method"] == "Network.requestWillBeSent"]

    def memory(self) -> int:
        """Bytes that the page's script holds when nothing is left to collect."""
        self.driver.execute_cdp_cmd("HeapProfiler.collectGarbage", {})
        return self.driver.execute_cdp_cmd("Runtime.getHeapUsage", {})["usedSize"]

    def find_barriers(self) -> list[str]:
        """What axe-core finds that keeps people from using the page."""
        self.run(checker())
        return self.driver.execute_async_script("""const [done] = arguments;
            axe.run().then(found => done(found.violations.map(rule => rule.id + ': ' +
                rule.nodes.map(node => node.target + ' ' + node.failureSummary).join('; '))))""")

    # --- Hands ---

    def wait_for(self, holds: Callable[[], bool]) -> bool:
        """Whether it comes true within the next pictures of the page."""
        end = now() + deadline(1)
        while not holds() and now() < end:
            time.sleep(0.02)
        return holds()

    def press(self, place: str, key: str) -> None:
        self.driver.find_element(By.CSS_SELECTOR, place).send_keys(getattr(Keys, key))

    def drag(self, place: str, pixels: int) -> None:
        element = self.driver.find_element(By.CSS_SELECTOR, place)
        ActionChains(self.driver).drag_and_drop_by_offset(element, pixels, 0).perform()

    def click(self, place: str) -> None:
        self.driver.find_element(By.CSS_SELECTOR, place).click()

    def resize(self, width: int, height: int, scheme: Optional[str] = None) -> None:
        """Also narrower than a window may be."""
        self.driver.execute_cdp_cmd("Emulation.setDeviceMetricsOverride", {
            "width": width, "height": height, "deviceScaleFactor": 1, "mobile": False})
        if scheme is not None:
            self.driver.execute_cdp_cmd("Emulation.setEmulatedMedia", {
                "features": [{"name": "prefers-color-scheme", "value": scheme}]})

    def picture(self, name: str) -> pathlib.Path:
        """Keeps what is seen now, as output of the build."""
        PICTURES.mkdir(parents=True, exist_ok=True)
        path = PICTURES / f"{name}.png"
        self.driver.save_screenshot(str(path))
        return path
