"""Compiled annotations: their interface, and those that are neither containers nor blobs.

A Type reads decoded JSON, in which tags have become floats, references or the values that they hold. It never changes
its input, because a union tries several types. A sender calls check() in edition 2, and verify() in edition 3.
See _durable._scope for the rules on imports.
"""

from __future__ import annotations

import json
import re
from collections import deque
from collections.abc import Iterable, Iterator, Sequence
from datetime import date, datetime, time, timedelta
from typing import Any, Callable

from ._differences import difference, is_validated_default
from ._fields import fields_of, is_struct
from ._tags import STORED, blob, is_blob, is_data
from ._writer import SCALARS, Writer, compact, has_only_json_types, is_model, quoted, short

NONE = type(None)
_MAX_PARTS = 10_000  # a generic class can expand without end


class Misfit(Exception):
    """A value does not fit its declared type."""

    def __init__(self, problem: str, remedy: str = "") -> None:
        self.problem, self.remedy, self.where = problem, remedy, ""

    def at(self, step: str) -> Misfit:
        self.where = step + self.where
        return self

    def explain(self, place: str, remedy: str) -> str:
        """Returns the message. remedy is used unless the misfit has its own."""
        return f"{place}{self.where}: {self.problem}; {self.remedy or remedy}"


class Changed(Misfit):
    """A value is of its declared type, but would arrive different. Only the sender can detect that."""


class NeedsSpelling(Exception):
    """A reader needs the text of a number."""


class Reading:
    """The circumstances of reading one value."""

    def __init__(self, *, loads: bool = False, durable: bool = False, dry: bool = False, spellings: dict[int, str] | None = None, has_text: bool = False) -> None:
        self.loads = loads  # the value may have references to blobs, which undeclared parts must load
        self.durable = durable  # stored blobs stay references
        self.dry = dry  # a sender is reading its value back, so blobs are not converted
        self.spellings = spellings or {}  # of floats, by their ID
        self.has_text = has_text  # the caller handles NeedsSpelling

    def spelling(self, number: float) -> str:
        if type(number) is float and self.has_text:
            raise NeedsSpelling
        return self.spellings.get(id(number)) or repr(number)

    def keeps(self, blob: Any) -> bool:
        """Reports whether a reference must not be loaded."""
        return self.dry or self.durable and blob.url.startswith(STORED)


DRY = Reading(dry=True)


class _Preview(Writer):
    returns = True

    def tag(self, value: Any) -> Any:
        return value

    def tag_float(self, value: float) -> Any:
        return value

    def key(self, key: Any) -> Any:
        key = super().key(key)
        return str.__str__(key) if isinstance(key, str) else json.dumps(key)


def preview(value: Any) -> Any:
    """Returns what a reader would get for a value, without encoding its blobs."""
    try:
        return _Preview(2).convert(value)
    except (TypeError, ValueError) as error:
        raise Misfit(str(error)) from None


class _Portable(_Preview):
    def tag(self, value: Any) -> Any:
        if isinstance(value, (bytes, bytearray)):
            return bytes(value)
        if is_data(value) and type(value).__name__ not in ("ndarray", "memmap", "DataFrame", "Series"):
            raise ValueError(f"it would lose its class {type(value).__name__}")
        return value if is_blob(value) else blob(value)


def portable(value: Any, sparse: bool = False) -> Any:
    """Returns a value as JSON types and blobs, which every edition writes alike. sparse omits the unset fields of models."""
    writer = _Portable(3)
    writer.omits_unset = (lambda: True) if sparse else None
    try:
        return writer.convert(value)
    except (TypeError, ValueError) as error:
        raise Changed(str(error)) from None


class Type:
    """A compiled annotation."""

    name = ""  # as in the source code
    exact: frozenset[type] = frozenset()  # values of these classes need neither reading nor checking
    plain = False  # it is a JSON type, or a list or dict of such types
    classes: tuple[type, ...] = ()  # that its values have

    def read(self, value: Any, reading: Reading) -> Any:
        """Returns the declared value for decoded JSON, or raises Misfit."""
        raise NotImplementedError

    def check(self, value: Any) -> bool:
        """Raises Misfit if a sender must not send a value. Otherwise it reports whether the value is of this type
        already. A string can fit a date, for example, without being one.
        """
        if type(value) in self.exact:
            return True
        if self.owns(value):
            return self.check_own(value)
        try:
            self.read(preview(value), DRY)
        except Misfit as misfit:
            raise misfit if misfit.where or misfit.remedy or type(value) in SCALARS else self.misfit(value) from None
        return False

    def verify(self, value: Any, sparse: bool) -> None:
        """Raises Misfit unless a value would arrive as it is. Plain JSON may also fill a type. portable() describes sparse.

        It reads the value back. Subclasses only add shortcuts for the values that cannot change.
        """
        if type(value) in self.exact:
            return
        sent = portable(value, sparse)
        try:
            arriving = self.read(sent, DRY)
        except Misfit as misfit:
            raise misfit if misfit.where or misfit.remedy or type(value) in SCALARS or self.owns(value) else self.misfit(value) from None
        found = difference(value, arriving, fills=False)
        if found and not self.has_instance(value):
            found = difference(value, arriving, fills=True)
        if found:
            before, after = type(found.sent).__name__, type(found.got).__name__
            if before == after:
                raise Changed(f"{short(found.sent)} would arrive as {short(found.got)}", "declare a type that keeps the value in JSON, or register its class").at(found.where)
            raise Changed(f"{short(found.sent)} is {article(before)} {before}, but would arrive as {article(after)} {after}", self.remedy_for(before, after)).at(found.where)

    def remedy_for(self, sent: str, got: str) -> str:
        return f"declare {sent}, or convert the value to {got}"

    def has_instance(self, value: Any) -> bool:
        """Reports whether a value and all its parts have their declared types, so that nothing may be converted."""
        try:
            return self.check(value)
        except Misfit as misfit:
            return isinstance(misfit, Changed)

    def owns(self, value: Any) -> bool:
        return isinstance(value, self.classes)

    def check_own(self, value: Any) -> bool:
        return True

    def matches(self, value: Any) -> bool:
        """Reports whether decoded JSON has exactly this type, which gives it priority in a union."""
        return self.plain and type(value) in self.classes

    def parts(self) -> Iterable[Type]:
        return ()

    def misfit(self, value: Any, detail: object = "") -> Misfit:
        return Misfit(f"expected {self.name}, got {shown(value)}" + (f" ({detail})" if detail else ""))

    def changed(self, value: Any, arriving: Any, remedy: str) -> Changed:
        return Changed(f"{short(value)} is declared as {self.name}, and would arrive as {short(arriving)}", remedy)


def walk(root: Type, skip: type | tuple[()] = ()) -> Iterator[Type]:
    """Yields a type and all that it contains, each once. It does not look inside the instances of skip."""
    todo, seen = [root], {root}
    for each in todo:  # the list grows during the loop
        yield each
        for part in each.parts() if len(seen) < _MAX_PARTS and not isinstance(each, skip) else ():
            if part not in seen:
                seen.add(part)
                todo.append(part)


def shown(value: Any) -> str:
    if type(value) is str:
        return quoted(value)
    if type(value) in SCALARS:
        return f"{json.dumps(value):.80}"
    name = type(value).__name__
    return f"{article(name)} {name}"


def article(name: str) -> str:
    return "an" if name[:1].lower() in "aeio" else "a"


def same(sent: Any, got: Any) -> bool:
    """Reports whether a value that was read back equals the original, including the classes of its parts."""
    if sent is got or type(sent) in (int, float) and type(got) in (int, float) and sent == got:
        return True
    if type(sent) is not type(got):
        return False
    if isinstance(sent, dict):
        return len(sent) == len(got) and all(key in got and same(inner, got[key]) for key, inner in sent.items())
    if isinstance(sent, (list, tuple, deque)):
        return len(sent) == len(got) and all(map(same, sent, got))
    if is_model(sent):
        arriving = fields_of(got) or {}
        return all(name in arriving and (same(inner, arriving[name]) or is_validated_default(sent, name, arriving[name])) for name, inner in (fields_of(sent) or {}).items())
    if hasattr(sent, "__dataclass_fields__"):
        return all(same(getattr(sent, name, None), getattr(got, name, None)) for name in sent.__dataclass_fields__)
    if is_struct(type(sent)):
        return same(fields_of(sent), fields_of(got))
    if isinstance(sent, (datetime, time)):  # a zone's name is lost
        return bool(sent.isoformat() == got.isoformat())
    if is_blob(sent) or is_data(sent):
        return True
    if not any("__eq__" in vars(cls) for cls in type(sent).__mro__[:-1]):  # a registered class need not define equality
        return same(preview(sent), preview(got))
    return bool(sent == got or sent != sent and got != got)


class Anything(Type):
    """An undeclared value, which arrives as JSON and blobs."""

    name, exact, plain = "Any", SCALARS, True

    def read(self, value: Any, reading: Reading) -> Any:
        if not reading.loads or type(value) in SCALARS:
            return value
        if type(value) is list:
            return [inner if type(inner) in SCALARS else self.read(inner, reading) for inner in value]
        if type(value) is dict:
            return {key: inner if type(inner) in SCALARS else self.read(inner, reading) for key, inner in value.items()}
        if getattr(type(value), "__flow_kinds__", ()) == ("Blob",) and not reading.keeps(value) and value._source.is_available(value._handle):
            return value.load()
        return value

    def check(self, value: Any) -> bool:
        return True

    def verify(self, value: Any, sparse: bool) -> None:
        if self is not ANY and type(value) not in SCALARS and not has_only_json_types([value], (list,)):
            super().verify(value, sparse)

    def owns(self, value: Any) -> bool:
        return self is not ANY


ANY = Anything()
JSON = Anything()  # the annotation Any in edition 3, for which a sender refuses the values that JSON would change


class Unsupported(Type):
    """An annotation for which every value is refused."""

    def __init__(self, name: str, problem: str, remedy: str) -> None:
        self.name, self.problem, self.remedy = name, problem, remedy

    def read(self, value: Any, reading: Reading) -> Any:
        raise Misfit(self.problem, self.remedy)

    def check(self, value: Any) -> bool:
        raise Misfit(self.problem, self.remedy)

    def verify(self, value: Any, sparse: bool) -> None:
        raise Misfit(self.problem, self.remedy)


class Unreadable(Unsupported):
    """An annotation that cannot be evaluated."""

    def __init__(self, text: str, error: Exception) -> None:
        super().__init__(text, f"the annotation {text} cannot be resolved ({error})", "import its names at run time, at the top level of the module")


class Primitive(Type):
    """None, bool, int, float or str."""

    plain = True

    def __init__(self, cls: type) -> None:
        self.cls, self.name, self.exact = cls, "None" if cls is NONE else cls.__name__, frozenset([cls])

    def read(self, value: Any, reading: Reading) -> Any:
        kind, cls = type(value), self.cls
        if kind is cls:
            return value
        if cls is float and kind is int and abs(value) < 1e308:
            return float(value)
        if cls is int and kind is float and value.is_integer() and abs(value) <= 2**53:  # as in JSON Schema
            return int(value)
        if cls is str and (kind is int or kind is float and value - value == 0):
            return reading.spelling(value)
        raise self.misfit(value)

    def matches(self, value: Any) -> bool:
        return type(value) is self.cls


class ExactFloat(Primitive):
    """float in edition 3, which does not round an integer."""

    def read(self, value: Any, reading: Reading) -> Any:
        made = super().read(value, reading)
        if type(value) is int and made != value:
            from decimal import Decimal  # slow to import

            if Decimal(repr(made)) != value:  # JavaScript writes a large float as its shortest digits, followed by zeros
                raise Misfit(f"expected float, but {shown(value)} would be rounded", "declare int | float, or convert the value to float")
        return made


class Parsed(Type):
    """A class that is sent as one string or number, such as date or Decimal."""

    def __init__(self, cls: type, json_type: str, parse: Callable[[Any], Any], *, format: str = "", spelled: bool = False) -> None:
        """json_type is a type of JSON Schema. With spelled, a number is accepted as its text."""
        self.name, self.classes = cls.__name__, (cls,)
        self.json_type, self.format, self._parse, self._spelled = json_type, format, parse, spelled
        self._accepted = {"string": (str,), "number": (int, float), "integer": (int,), "boolean": (bool,)}[json_type]

    def read(self, value: Any, reading: Reading) -> Any:
        given = value
        if type(value) not in self._accepted:
            if isinstance(value, self.classes):
                return value
            if not (self._spelled and type(value) in (int, float)):
                raise self.misfit(value)
            given = reading.spelling(value)
        try:
            return self._parse(given)
        except (ValueError, ArithmeticError, LookupError, OSError):
            raise self.misfit(value) from None

    def verify(self, value: Any, sparse: bool) -> None:
        if type(value) is not self.classes[0] or isinstance(value, timedelta) and abs(value.days) > 10_000:
            super().verify(value, sparse)

    def check_own(self, value: Any) -> bool:
        if type(value) is self.classes[0] and not (isinstance(value, timedelta) and abs(value.days) > 10_000):  # a float has 16 digits
            return True
        sent = preview(value)
        arriving = self.read(sent, DRY)
        if not same(sent, preview(arriving)) or isinstance(value, timedelta) and value != arriving:
            raise self.changed(value, arriving, f"round it, or convert it to a plain {self.name}")
        return True


def parse_time(cls: type[date] | type[time]) -> Callable[[str], Any]:
    def parse(text: str) -> Any:
        try:
            return cls.fromisoformat(text)
        except ValueError:  # before Python 3.11, it accepts only what isoformat() writes
            return cls.fromisoformat(re.sub(r"\.(\d+)", lambda digits: f".{digits[1]:0<6.6}", text.replace("Z", "+00:00")))

    return parse


class Choice(Type):
    """An enum or a Literal."""

    def __init__(self, name: str, choices: Sequence[Any], enum: type | None = None) -> None:
        self.name, self.enum, self.plain = name, enum, all(type(choice) in SCALARS for choice in choices)
        self.values = [preview(choice) for choice in choices]
        self._choices = {self._key(value): choice for value, choice in zip(reversed(self.values), reversed(choices))}
        self.classes = (enum,) if enum else tuple({type(choice) for choice in choices})

    @staticmethod
    def _key(value: Any) -> Any:
        if type(value) is bool:  # True equals 1
            return (value,)
        return value if type(value) in SCALARS else (compact(value, lambda blob: repr(blob.read_bytes() if hasattr(blob, "read_bytes") else blob), True),)

    def read(self, value: Any, reading: Reading) -> Any:
        if (key := self._key(value)) in self._choices:
            return self._choices[key]
        if self.enum and type(value) is not bool:
            try:
                return self.enum(value)  # a combination of flags, or a value that the class accepts in _missing_
            except (TypeError, ValueError):
                pass
        raise self.misfit(value, f"the choices are {', '.join(map(shown, self.values)):.200}" if self.enum else "")

    def check_own(self, value: Any) -> bool:
        if not same(value, arriving := self.read(preview(value), DRY)):
            raise self.changed(value, arriving, "give the choices different JSON values")
        return True

    def matches(self, value: Any) -> bool:
        return self.plain and type(value) in SCALARS and self._key(value) in self._choices


class Registered(Type):
    def __init__(self, cls: type, inner: Type, encode: Callable[[Any], Any], decode: Callable[[Any], Any]) -> None:
        self.name, self.classes, self.inner, self._encode, self._decode = cls.__name__, (cls,), inner, encode, decode

    def read(self, value: Any, reading: Reading) -> Any:
        if isinstance(value, self.classes):
            return value
        inner = self.inner.read(value, reading)
        if hasattr(type(inner), "__flow_kinds__") and reading.durable and reading.keeps(inner):
            return inner
        try:
            return self._decode(inner)
        except Exception as error:
            raise self.misfit(value, f"{type(error).__name__}: {error}") from None

    def check_own(self, value: Any) -> bool:
        try:
            encoded = self._encode(value)
        except Exception as error:
            raise Misfit(f"the encode function of {self.name} raised {type(error).__name__}: {error}") from None
        try:
            self.inner.check(encoded)
        except Misfit as misfit:
            raise Changed(f"the encode function of {self.name} returned a wrong value{misfit.where}: {misfit.problem}", "correct it, or as_type= of register()") from None
        if type(value) is not self.classes[0] and type(arriving := self.read(preview(value), DRY)) is not type(value):
            raise self.changed(value, arriving, f"register and declare {type(value).__name__}")
        return True

    def parts(self) -> Iterable[Type]:
        return (self.inner,)


class Recursion(Type):
    """A use of an alias inside its own definition."""

    def __init__(self, name: str) -> None:
        self.name = name
        self.target: Type = ANY  # until the alias is compiled

    def read(self, value: Any, reading: Reading) -> Any:
        return self.target.read(value, reading)

    def check(self, value: Any) -> bool:
        return self.target.check(value)

    def verify(self, value: Any, sparse: bool) -> None:
        self.target.verify(value, sparse)

    def owns(self, value: Any) -> bool:
        return type(value) in self.target.exact or self.target.owns(value)

    def matches(self, value: Any) -> bool:
        return self.target.matches(value)

    def parts(self) -> Iterable[Type]:
        return (self.target,)
