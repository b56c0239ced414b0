"""Usage: load.py chords|groups|results|ignored TASKS [SECONDS]

Publishes tasks from several processes, checks every result, and prints the elapsed seconds and the publishers' CPU
seconds. SECONDS is the duration of a task in a chord. It prints "halfway" when half of the chords are published.
"""

import multiprocessing
import sys
import time
from threading import Barrier

from celery import chord, group
from shop import collect, double, nothing

PUBLISHERS = 4
HEADER = 24  # tasks in a chord, without its body
GROUP = 250  # tasks in a group, at most
TIMEOUT = 600  # seconds


def publish(kind: str, tasks: int, seconds: float, index: int) -> float:
    used = time.process_time()
    if kind == "chords":
        count, sent = tasks // (HEADER + 1), []
        for first in range(count):
            sent.append(chord(double.s(first + n, seconds) for n in range(HEADER))(collect.s()))
            if index == 0 and first == count // 2:
                print("halfway", flush=True)
        for first, result in enumerate(sent):
            assert result.get(TIMEOUT) == [2 * (first + n) for n in range(HEADER)], result
    elif kind == "groups":
        groups = [range(first, min(first + GROUP, tasks)) for first in range(0, tasks, GROUP)]
        for numbers, result in zip(groups, [group(double.s(n) for n in numbers)() for numbers in groups]):
            assert result.get(TIMEOUT, interval=0.05) == [2 * n for n in numbers], result
    elif kind == "results":
        for n, result in enumerate([double.delay(n) for n in range(tasks)]):
            assert result.get(TIMEOUT) == 2 * n, result
    else:
        for _ in range(tasks - 1):
            nothing.delay()
        nothing.apply_async(ignore_result=False).get(TIMEOUT)  # it waits behind the others
    return time.process_time() - used


def warm_up(ready: Barrier) -> None:
    """Imports, connects and waits for a worker, so that none of that is measured."""
    try:
        assert double.delay(1).get(TIMEOUT) == 2
    except BaseException:
        ready.abort()
        raise
    ready.wait()


def main(kind: str, tasks: str, seconds: str = "0") -> None:
    context = multiprocessing.get_context("fork")  # this process opens no connection, which a fork would share
    ready = context.Barrier(PUBLISHERS + 1)
    with context.Pool(PUBLISHERS, warm_up, (ready,)) as pool:
        ready.wait()
        began = time.perf_counter()
        used = pool.starmap(publish, [(kind, int(tasks) // PUBLISHERS, float(seconds), index) for index in range(PUBLISHERS)])
        print(time.perf_counter() - began, sum(used))


if __name__ == "__main__":
    main(*sys.argv[1:])
