"""The ways in which libraries run a callback. Each method runs a job, and returns its result."""

import asyncio
import queue
import threading
from concurrent.futures import Future, ThreadPoolExecutor

POOL = ThreadPoolExecutor(2)


def settle(job, future):
    try:
        future.set_result(job())
    except Exception as error:
        future.set_exception(error)


class Threads:
    """The carriers of synchronous functions. The loader and the emitter wait for `peers` jobs."""

    def __init__(self, peers):
        self.peers, self.permits, self.jobs = peers, threading.Semaphore(2), queue.SimpleQueue()
        self.lock, self.batch = threading.Lock(), []
        threading.Thread(target=self._consume, daemon=True).start()

    def _consume(self):
        while True:
            settle(*self.jobs.get())

    def _collect(self, job, dispatch):
        future, full = Future(), []
        with self.lock:
            self.batch.append((job, future))
            if len(self.batch) == self.peers:
                full, self.batch = self.batch, []
        for each in full:
            dispatch(*each)
        return future.result()

    def nothing(self, job):
        return job()

    hook = nothing

    def pool(self, job):
        return POOL.submit(job).result()

    def semaphore(self, job):
        with self.permits:
            return job()

    def queue(self, job):
        self.jobs.put((job, future := Future()))
        return future.result()

    def loader(self, job):
        return self._collect(job, lambda *each: POOL.submit(settle, *each))

    def timer(self, job):
        threading.Timer(0.001, settle, (job, future := Future())).start()
        return future.result()

    def emitter(self, job):
        return self._collect(job, settle)


class Tasks:
    """The same carriers for asynchronous functions."""

    def __init__(self, peers):
        self.peers, self.permits, self.jobs = peers, asyncio.Semaphore(2), asyncio.Queue()
        self.loop, self.batch = asyncio.get_running_loop(), []
        self.consumer = asyncio.create_task(self._consume())

    async def _consume(self):
        while True:
            settle(*await self.jobs.get())

    async def _collect(self, job, dispatch):
        self.batch.append((job, future := asyncio.Future()))
        if len(self.batch) == self.peers:
            full, self.batch = self.batch, []
            for each in full:
                dispatch(*each)
        return await future

    async def nothing(self, job):
        return job()

    hook = nothing

    async def pool(self, job):
        return await self.loop.run_in_executor(POOL, job)

    async def semaphore(self, job):
        async with self.permits:
            await asyncio.sleep(0)
            return job()

    async def queue(self, job):
        self.jobs.put_nowait((job, future := asyncio.Future()))
        return await future

    async def loader(self, job):
        return await self._collect(job, lambda *each: self.loop.call_soon(settle, *each))

    async def timer(self, job):
        self.loop.call_later(0.001, settle, job, future := asyncio.Future())
        return await future

    async def emitter(self, job):
        return await self._collect(job, settle)
