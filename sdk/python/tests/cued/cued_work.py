"""Functions whose every effect is a cue. So each position of a fault is equivalent to the cue before it."""

import cues

from elasticcode import actor, task


@task(retries=1, retry_delay="1ms")
def reserve(at):
    cues.step(at, "begin")
    cues.step(at, "hold")


@task(retries=2)
def pack(at):
    packed = cues.step(at, "begin") or 0
    for box in range(packed, 2):
        cues.step(at, f"box {box}")
        cues.step(at, "checkpoint", checkpoint=box + 1)
    return packed


@task(retries=3, no_retry=[OSError])
def label(at):
    cues.step(at, "begin")
    try:
        cues.step(at, "print")
    except ConnectionError:
        return "by hand"
    return "printed"


@actor(retries=1)
class Ledger:
    def __init__(self):
        self.entries = 0

    def add(self, at):
        cues.step(at, "begin")
        self.entries += 1
        audit.submit(at)
        return self.entries

    def count(self):
        return self.entries


@task
def audit(at):
    cues.step(at, "begin")


def quote(at):
    cues.step(at, "begin")
    cues.step(at, "ask")


def charge(at):
    cues.step(at, "begin")
    cues.step(at, "pay")


def mail(at):
    cues.step(at, "begin")


def text(at):
    cues.step(at, "begin")


def release(at, notes):
    cues.step(at, "begin")
    cues.step(at, f"release after {notes}")
