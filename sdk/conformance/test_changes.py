"""Changes code that has stored data, and compares each result with a model. See README.md."""

import contextlib
import math
import os
import random
import re
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "python/tests"))

from changes.table import DURABLE, METHODS, cases  # noqa: E402
from deployment import start_node  # noqa: E402

# isort: split
from changes.releases import APPS, External, Git, ask  # noqa: E402
from changes.spelled_run import MAX_CASES, SpelledRun  # noqa: E402
from changes.spellings import LANGUAGES, spelled_cases  # noqa: E402
from changes.trial import Trial, waiting_socket  # noqa: E402

from elasticcode import FlowError, Socket  # noqa: E402

DEPLOYMENTS = {"git": Git, "external": External}
SAMPLE = 60

# The app plants these bugs in its own workers.
PLANTS = """
import importlib, sys
_package = next(name for name in list(sys.modules) if name.endswith("flow_runner.bundled"))
_answers, _stored_names = (importlib.import_module(f"{_package}._durable.{name}") for name in ("_answers", "_stored_names"))
_encode = _stored_names.Translation.encode
_stored_names.Translation.encode = lambda self, *rest, **options: setattr(self, "_moved", {}) or _encode(self, *rest, **options)
_answers.Answers.reject = lambda *_: None
"""


class Run:
    """Takes all cases through the same five deployments. `faults` has the problems of each case."""

    def __init__(self, selected, deployment, stalls, suffix=""):
        self.faults, self.stopped = {}, set()
        trials = [Trial(case, 100 + case.number + part, deployment.external, stalls) for case in selected for part in ((0, 0.5) if case.before.type == "number" else (0,))]
        forward, back = ([trial for trial in trials if trial.case.back == direction] for direction in (False, True))
        with contextlib.ExitStack() as stack:
            self.app = app = deployment(stack, start_node(stack, "--cpus=4"), selected, suffix)
            app.deploy(1)
            if stalls:
                app.node.flowcli("update", "processor", "shop", "--after-retries=stall")
            Socket("shop.anchor").enqueue().wait_for("go")  # while it is open, git keeps the sockets of removed methods
            self.each(back, Trial.record_patch)
            self.store(forward)
            app.deploy(2)
            self.store(back)
            self.meet(back, *app.check(1), app.warnings(app.roll_back()))
            self.meet(forward, *app.check(3), app.warnings(app.deploy(3)))
            self.each(back, Trial.recover)
            app.deploy(4)
            self.each(forward, Trial.recover)

    def each(self, trials, action):
        for trial in trials:
            try:
                if trial not in self.stopped:
                    action(trial)
            except (AssertionError, FlowError) as error:
                self.stopped.add(trial)
                self.report(trial.case, f"{action.__name__} {trial.actors} {trial.id}: {error}")

    def report(self, case, fault):
        self.faults.setdefault(str(case), []).append(fault)

    def pause(self, trials, paused):
        for name in sorted({waiting_socket(trial.case) for trial in trials} - {None}):
            ask("Objects/Update", {"kind": "KIND_SOCKET", "name": name, "fields": ["socket.calls_paused"], "object": {"socket": {"callsPaused": paused}}})

    def store(self, trials):
        self.pause(trials, True)
        rows = self.app.node.directory / "rows.jsonl"
        if rows.write_text("".join(trial.row() for trial in trials if trial.case.thing == "imported row")):
            self.app.node.flowcli("import", "--force", rows)
        self.each(trials, Trial.store)

    def meet(self, trials, findings, predictions, warnings):
        for case in dict.fromkeys(trial.case for trial in trials):
            found, predicted, warned = ([text for text in texts if case.name in text] for texts in (findings, predictions, warnings))
            if bool(found) != case.is_harmful and (found or case.thing not in DURABLE):  # a durable call may keep its code
                self.report(case, f"check --strict found {found or 'nothing'}")
            if not case.may_warn if warned else case.must_warn:
                self.report(case, f"the deployment warned of {warned or 'nothing'}")
            if case.thing not in DURABLE + METHODS and predicted != warned:
                self.report(case, f"check predicted {predicted}, but the deployment warned of {warned}")
        self.pause(trials, False)
        # Durable calls run alone. A slow turn of a commit that was rolled back is interrupted if other calls wait.
        for group in ([trial for trial in trials if trial.case.thing not in DURABLE], *([trial] for trial in trials if trial.case.thing in DURABLE)):
            self.each(group, Trial.use)
            self.each(group, Trial.judge)


def matching(language, pattern):
    return [case for case in cases(language) if re.search(pattern, str(case))]


class Changes(unittest.TestCase):
    def expect_no_faults(self, selected, deployment, stalls):
        self.assertTrue(selected, "CASES matches no case")
        title = f"{len(selected)} cases in {selected[0].language},{deployment},{'stall' if stalls else 'fail'}"
        print(title, file=sys.stderr)
        if faults := Run(selected, DEPLOYMENTS[deployment], stalls).faults:
            self.fail(f"{len(faults)} of {title}:\n" + "\n".join(f"{case}: {fault}" for case, found in faults.items() for fault in found))

    def test_sample(self):
        choose = random.Random(int(os.environ.get("CHANGES_SEED", "1")))
        self.expect_no_faults(choose.sample(cases(choose.choice(list(APPS))), SAMPLE), choose.choice(list(DEPLOYMENTS)), stalls=True)

    def test_all(self):
        language, deployment, after_retries = os.environ.get("CHANGES", "python,git,stall").split(",")
        self.expect_no_faults(matching(language, os.environ.get("CASES", "")), deployment, after_retries == "stall")

    def expect_spellings_reported(self, complete):
        faults = []
        with contextlib.ExitStack() as stack:
            node = start_node(stack, "--cpus=4")
            for language in os.environ.get("SPELLINGS", ",".join(LANGUAGES)).split(","):
                found, layouts = spelled_cases(language, complete), ["app"] if language == "go" else ["module", "app"]
                print(f"{len(found)} spellings in {language}", file=sys.stderr)
                parts = max(len(layouts), math.ceil(len(found) / MAX_CASES))
                for part in range(parts):
                    for layout in layouts if complete else [layouts[part % len(layouts)]]:
                        run = SpelledRun(node, f"{language}_{layout}{part}", language, layout, found[part::parts])
                        faults += [f"{language} {layout}: {fault}" for fault in run.judge()]
                        node.flowcli("proc", "stop", run.name)
        if faults:
            self.fail("\n" + "\n".join(faults))

    def test_spellings(self):
        self.expect_spellings_reported(complete=False)

    def test_all_spellings(self):
        self.expect_spellings_reported(complete=True)

    def test_planted_bugs(self):
        faults = Run(matching("python", "^(index, declared conversion, back|answer, narrow)"), External, True, PLANTS).faults
        self.assertEqual(faults.keys(), {"index, declared conversion, back", "answer, narrow, forward"}, faults)
        # After a rollback, the node stalls the calls even without markers. But the check and the lookups rely on them.
        check, lookup = faults["index, declared conversion, back"]
        self.assertEqual(check, "check --strict found nothing")
        self.assertIn("the index of amount has", lookup)
        self.assertIn("has asked again", faults["answer, narrow, forward"][-1])


if __name__ == "__main__":
    unittest.main()
