"""Programs with one bug each, for test_crash_tests.py. Each one tests itself, and `fixed` selects its correct version."""

import asyncio
import contextlib

from elasticcode import Actor, RemoteError, Socket, actor, durable, parallel, task, testing, this_call


class Service:
    """A fake of an outside service. It ignores a request that repeats an idempotency key."""

    def __init__(self):
        self.done, self._keys = [], set()

    def do(self, what, key=None):
        if key is None or key not in self._keys:
            self._keys.add(key)
            self.done.append(what)

    def undo(self, what):
        self.done = [each for each in self.done if each != what]

    def has(self, what):
        return what in self.done


def local(*classes, **functions):
    return testing.local([*classes, functions])


def repeated_charge(fixed):
    bank = Service()

    def charge(order):
        bank.do(order, key=this_call().key if fixed else None)

    @durable
    async def fulfil(order):
        await Socket("reserve").submit(order)
        await Socket("charge").submit(order)

    with local(reserve=lambda order: None, charge=charge, fulfil=fulfil):
        Socket("fulfil")("tea")
    assert bank.done == ["tea"]


def check_act_mark(fixed):
    mail, sent = Service(), Service()

    def welcome(user):
        if not sent.has(user):
            mail.do(user, key=user if fixed else None)
            sent.do(user)

    with local(welcome=welcome):
        Socket("welcome").enqueue("ada")
    assert mail.done == ["ada"]


def missed_compensation(fixed):
    """The saga assumes that a failed reservation has reserved nothing, but it can fail over its own first attempt."""
    seats = Service()

    def reserve(seat):
        if seats.has(seat):
            raise LookupError("the seat is taken")
        seats.do(seat)

    def pay(seat):
        raise ValueError("declined")

    @durable
    async def book(seat):
        reserved = False
        try:
            await Socket("reserve").submit(seat)
            reserved = True
            await Socket("pay").submit(seat)
        except RemoteError:
            if reserved or fixed:
                await Socket("release").submit(seat)

    with local(reserve=reserve, pay=pay, release=seats.undo, book=book):
        Socket("book")("12A")
    assert seats.done == []


def early_checkpoint(fixed):
    table = Service()

    def migrate(count):
        for row in range(this_call().last_checkpoint or 0, count):
            if not fixed:
                this_call().checkpoint(row + 1)
            table.do(row, key=row)
            this_call().checkpoint(row + 1)

    with local(migrate=migrate):
        Socket("migrate")(5)
    assert table.done == [0, 1, 2, 3, 4]


@actor
class Counter:
    def __init__(self):
        self.value, self.seen = 0, []

    def get(self):
        return self.value

    def set(self, value):
        self.value = value

    def add(self, key=None):
        if key is None or key not in self.seen:
            self.seen.append(key)
            self.value += 1


def lost_update(fixed):
    visits = Actor(Counter, "visits")

    @durable
    async def visit():
        if fixed:
            await visits.add.submit()
        else:
            await visits.set.submit(await visits.get.submit() + 1)

    with local(Counter, visit=visit):
        for result in [Socket("visit").submit(), Socket("visit").submit()]:
            result.get()
        assert visits.get() == 2


def repeated_submission(fixed):
    """Unlike a method or durable function, a plain function submits its calls again in each attempt."""
    orders = Actor(Counter, "orders")

    async def record():
        await orders.add.aenqueue(this_call().key if fixed else None)

    with local(Counter, record=record) as network:
        Socket("record")()
        assert network.state(orders)["value"] == 1


def dependent_steps(fixed):
    files = Service()

    def write():
        files.do("report", key="report")

    def publish(_=None):
        if not files.has("report"):
            raise FileNotFoundError("report")

    with local(write=write, publish=publish):
        steps = Socket("write").step(), Socket("publish").step()
        (steps[0].then(steps[1]) if fixed else parallel(list(steps))).run()


def uncaught_cancellation(fixed):
    stock, caught = Service(), (Exception, asyncio.CancelledError) if fixed else Exception

    @durable
    async def order(item):
        try:
            await Socket("hold").submit(item)
            await Socket("ship").submit(item)
        except caught:
            await Socket("release").submit(item)
            raise

    with local(hold=lambda item: stock.do(item, key=item), ship=lambda item: None, release=stock.undo, order=order):
        failed = Socket("order").submit("tea").exception()
    assert stock.done == ([] if failed else ["tea"])


def key_per_try(fixed):
    """The key differs after an exception, although not after a crash."""
    bank = Service()

    @task(retries=5, retry_delay="1m")
    def charge(order):
        bank.do(order, key=(this_call().key, 0 if fixed else this_call().retries))

    with local(charge=charge):
        Socket("charge").enqueue("tea")
    assert len(bank.done) <= 1


def fallback_after_timeout(fixed):
    """A call that has timed out may still have had its effect."""
    bookings = Service()

    @durable
    async def ship():
        with contextlib.suppress(asyncio.TimeoutError):
            return await asyncio.wait_for(Socket("book").submit("air"), 30)
        if fixed:
            await Socket("unbook").submit("air")
        await Socket("book").submit("sea")

    with local(book=lambda carrier: bookings.do(carrier, key=carrier), unbook=bookings.undo, ship=ship):
        Socket("ship")()
    assert len(bookings.done) == 1


# Each program, with the faults that its test asks for, and the kinds of the faults that its bug needs.
PROGRAMS = [
    (repeated_charge, (), ["crash"]),
    (check_act_mark, (), ["crash"]),
    (missed_compensation, (), ["crash"]),
    (early_checkpoint, (), ["crash"]),
    (lost_update, (), ["reorder"]),
    (repeated_submission, (), ["crash"]),
    (dependent_steps, (), ["reorder"]),
    (uncaught_cancellation, ("cancel",), ["cancel"]),
    (key_per_try, ("error",), ["error"]),
    (fallback_after_timeout, ("timeout",), ["timeout"]),
]
