"""Starts servers and loads them with wrk, for the scripts beside this file."""

import contextlib
import glob
import os
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import time
import urllib.request
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import NamedTuple, TypeVar

Case = TypeVar("Case")
Result = TypeVar("Result")


def isolate() -> None:
    """Restarts this script in a network namespace that has only loopback. That needs root."""
    if os.environ.get("IS_ISOLATED"):
        # A shell's background job ignores SIGINT. The servers would inherit that, and never stop.
        signal.signal(signal.SIGINT, signal.default_int_handler)
        subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
        return
    environment = {key: value for key, value in os.environ.items() if not key.lower().endswith("_proxy")}
    os.execvpe("unshare", ["unshare", "--net", sys.executable, *sys.argv], environment | {"IS_ISOLATED": "1"})


def post(url: str, body: bytes = b"") -> str:
    headers = {"content-type": "application/json"} if body else {}
    request = urllib.request.Request(url, body or None, headers, method="POST")
    with urllib.request.urlopen(request, timeout=40) as response:
        return str(response.read().decode())


def until(action: Callable[[], object], pause_s: float = 0.1) -> None:
    """Repeats an action until it succeeds, for up to a minute."""
    deadline = time.monotonic() + 60
    while True:
        try:
            action()
            return
        except (OSError, subprocess.CalledProcessError):
            if time.monotonic() > deadline:
                raise
            time.sleep(pause_s)


class Servers(contextlib.ExitStack):
    """A temporary directory, and processes that are stopped with it."""

    def __init__(self) -> None:
        super().__init__()
        self.dir = Path(self.enter_context(tempfile.TemporaryDirectory(dir="/var/tmp")))
        self.dir.chmod(0o777)

    def start(self, *command: object, user: str | None = None, **variables: str) -> "subprocess.Popen[bytes]":
        log = self.enter_context(open(self.dir / "log", "ab"))
        process = subprocess.Popen(
            [str(it) for it in command], cwd=self.dir, env=os.environ | variables, user=user,
            stdin=subprocess.PIPE, stdout=log, stderr=log,
        )
        self.callback(process.wait)
        self.callback(process.send_signal, signal.SIGINT)
        return process

    def postgres(self) -> str:
        """Starts or restarts PostgreSQL with its default configuration, and returns its URL."""
        programs, url = max(glob.glob("/usr/lib/postgresql/*/bin")), "postgres://postgres@127.0.0.1/postgres"
        if not (self.dir / "database").exists():
            self.start(f"{programs}/initdb", "--no-sync", "-A", "trust", "-D", "database", user="postgres").wait()
        self.database = self.start(f"{programs}/postgres", "-D", "database", "-k", self.dir, user="postgres")
        until(lambda: subprocess.run([f"{programs}/pg_isready", "-qd", url], check=True))
        return url


@contextlib.contextmanager
def servers() -> Iterator[Servers]:
    """Keeps the log of the servers after an error."""
    with Servers() as started:
        try:
            yield started
        except BaseException:
            print(f"the log is in {shutil.copy(started.dir / 'log', tempfile.mkdtemp())}", file=sys.stderr)
            raise


def by_turns(cases: list[Case], rounds: int, measure: Callable[[Case], Result]) -> dict[Case, list[Result]]:
    """Measures each case in each round. A run can slow the next one, so the order alternates."""
    results: dict[Case, list[Result]] = {case: [] for case in cases}
    for number in range(rounds):
        for case in reversed(cases) if number % 2 else cases:
            os.sync()
            results[case].append(measure(case))
    return results


class Load(NamedTuple):
    requests: int
    per_second: float
    median_ms: float
    p99_ms: float
    slowest_ms: float


def wrk(script: Path, clients: int, seconds: int, port: int, *arguments: str) -> "subprocess.Popen[str]":
    options = ["-t1", f"-c{clients}", f"-d{seconds}", "--timeout=60", "--latency", "-s", str(script)]
    command = ["wrk", *options, f"http://127.0.0.1:{port}", *arguments]
    return subprocess.Popen(command, stdout=subprocess.PIPE, text=True)


def result_of(running: "subprocess.Popen[str]") -> Load:
    """Waits for wrk, and fails if a request has failed."""
    output = running.communicate()[0]
    if running.returncode or "Non-2xx" in output or "Socket errors" in output:
        raise RuntimeError(f"requests have failed:\n{output}")

    def number(pattern: str) -> float:
        value, unit = re.findall(pattern + r" +([\d.]+)([a-z]*)", output)[0]
        return float(value) * {"": 1, "us": 1e-3, "ms": 1, "s": 1e3, "m": 6e4}[unit]

    requests = int(re.findall(r"(\d+) requests in", output)[0])
    return Load(requests, *map(number, ["Requests/sec:", " 50%", " 99%", r"Latency +\S+ +\S+"]))


def load(script: Path, clients: int, seconds: int, *arguments: str) -> Load:
    return result_of(wrk(script, clients, seconds, 8080, *arguments))
