"""No failure, crash or hang of a real libtest program goes unnamed."""

import subprocess
import tempfile
import time
import unittest
from pathlib import Path

from runs import Run
from suites import Suite

SOURCE = """
use std::process::{Command, abort, exit};
#[test] fn aborts() { abort() }
#[test] fn exits() { exit(0) }
#[test] fn fails() { panic!() }
#[test] fn hangs() { Command::new("setsid").args(["flock", "lock", "sleep", "600"]).status().unwrap(); }
#[test] fn passes() { Command::new("printf").arg("no newline").status().unwrap(); }
"""


class Runs(unittest.TestCase):
    def setUp(self) -> None:
        self.directory = Path(self.enterContext(tempfile.TemporaryDirectory()))
        subprocess.run(["rustc", "--test", "-o", "program", "-"], input=SOURCE.encode(), cwd=self.directory, check=True)

    def start(self, *tests: str) -> Run:
        logs = Path(tempfile.mkdtemp(dir=self.directory))
        return Run(Suite("suite", ["./program"], self.directory, list(tests)), threads=1, logs=logs, timeout=300)

    def finish(self, run: Run) -> Run:
        while not run.poll():
            time.sleep(0.02)
        return run

    def test_only_a_passed_test_counts_as_passed(self) -> None:
        cases: list[tuple[str, set[str], set[str]]] = [
            ("passes", {"passes"}, set()),
            ("fails", {"passes"}, {"fails", "suite"}),
            ("aborts", set(), {"aborts", "suite"}),
            ("exits", set(), {"exits", "suite"}),
            ("is_absent", {"passes"}, {"suite"}),
        ]
        for test, passed, failed in cases:
            run = self.finish(self.start(test, "passes"))
            self.assertEqual((set(run.passed), set(run.failures)), (passed, failed), test)

    def test_a_hung_test_is_named_and_its_processes_end(self) -> None:
        run = self.start("hangs")
        lock = self.directory / "lock"
        while not lock.exists():
            self.assertFalse(run.poll())
            time.sleep(0.02)
        run.timeout = 2
        self.assertIn("hung", self.finish(run).failures["hangs"])
        subprocess.run(["flock", "--timeout", "60", lock, "true"], check=True)


if __name__ == "__main__":
    unittest.main(buffer=True)
