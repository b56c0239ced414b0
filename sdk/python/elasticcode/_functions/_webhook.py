"""Functions that receive HTTP requests."""

from __future__ import annotations

import base64
import functools
import inspect
import json
from collections.abc import Iterator, Mapping, Sequence
from typing import Any, Callable, TypeVar, overload
from urllib.parse import parse_qsl

from .._transport._encoding import encode
from ..call import task

F = TypeVar("F", bound=Callable[..., Any])


class _Headers(Mapping[str, str]):
    """A mapping that ignores the case of its keys."""

    def __init__(self, headers: Mapping[str, str]) -> None:
        self._values = {name.lower(): value for name, value in headers.items()}

    def __getitem__(self, name: str) -> str:
        return self._values[name.lower()]

    def __iter__(self) -> Iterator[str]:
        return iter(self._values)

    def __len__(self) -> int:
        return len(self._values)

    def __repr__(self) -> str:
        return repr(self._values)


class Fields(dict[str, str]):
    """The fields of a form or a query. It is a `dict`, in which a repeated name has its last value."""

    _pairs: Sequence[tuple[str, str]] = ()

    @classmethod
    def _parse(cls, text: str) -> Fields:
        fields = cls(pairs := parse_qsl(text, keep_blank_values=True))
        fields._pairs = pairs
        return fields

    def getlist(self, name: str) -> list[str]:
        """Returns all values that were sent for a name, in order. The list is empty if there were none."""
        return [value for key, value in self._pairs if key == name]


class Request:
    """The HTTP request that a `@webhook` function receives. A test can create one and pass it to the function."""

    def __init__(self, body: bytes | str = b"", *, method: str = "POST", path: str = "", query: str = "", headers: Mapping[str, str] | None = None) -> None:
        self.method: str = method  # the HTTP method, such as `"POST"`
        self.path: str = path  # the path, starting with `/_hooks/`
        self.query: Fields = Fields._parse(query)  # the query parameters, in the same form as `form()` returns
        self.headers: Mapping[str, str] = _Headers(headers or {})  # the headers, without `Authorization` and `Cookie`; names can be in any case
        self.body: bytes = body.encode() if isinstance(body, str) else body  # the exact bytes that were sent

    def json(self) -> Any:
        """Parses the body as JSON. Raises `ValueError` if it is not JSON."""
        return json.loads(self.body)

    def form(self) -> Fields:
        """Parses the body as a URL-encoded form, and returns a `dict`. A repeated name has its last value, and
        `getlist(name)` returns all its values.
        """
        if self.headers.get("content-type", "").startswith("multipart/"):
            raise ValueError("form() reads only URL-encoded forms, but the body is multipart")
        return Fields._parse(self.body.decode(errors="replace"))

    def __repr__(self) -> str:
        return f"<Request {self.method} {self.path}, {len(self.body)} bytes>"


class Response:
    """The HTTP response that a `@webhook(wait=True)` function can return.

    A `str` body is sent as text, `bytes` are sent unchanged, and any other value is sent as JSON.
    """

    def __init__(self, body: Any = b"", status: int = 200, headers: Mapping[str, str] | None = None) -> None:
        if not (isinstance(status, int) and 200 <= status <= 599):
            raise ValueError(f"the status of a Response must be a number from 200 to 599, got {status!r}")
        if isinstance(body, (bytes, bytearray)):
            content_type = "application/octet-stream"
        elif isinstance(body, str):
            content_type, body = "text/plain; charset=utf-8", body.encode()
        else:
            content_type, body = "application/json", encode(body, "the body of the Response").encode()
        self.body: bytes = bytes(body)  # the encoded body
        self.status: int = status  # the HTTP status
        self.headers: Mapping[str, str] = _Headers({"content-type": content_type, **(headers or {})})  # the headers, including `Content-Type`

    def __repr__(self) -> str:
        return f"<Response {self.status}, {len(self.body)} bytes>"


@overload
def webhook(function: F, /) -> F: ...
@overload
def webhook(
    *, verify: str | None = None, secret: str | Sequence[str] | None = None, wait: bool = False, methods: Sequence[str] | None = None, **settings: Any
) -> Callable[[F], F]: ...
def webhook(
    function: Any = None, /, *, verify: str | None = None, secret: str | Sequence[str] | None = None, wait: bool = False, methods: Sequence[str] | None = None, **settings: Any
) -> Any:
    """A decorator that serves a function at `/_hooks/SOCKET`. The function receives a `Request`.

    `verify` names the signature scheme: `"standard"`, `"github"`, `"stripe"`, `"slack"` or `"shopify"`. `secret` is the
    name of the stored secret that contains the signing key, or a list of two names. Without `verify`, a request needs
    the same authentication as any other call. With `verify="none"`, anyone can send requests, but an admin must first
    allow this with `--public-hooks`.

    The node responds with 202 when the call is durable. With `wait=True`, it responds with the function's return
    value instead. `methods` lists the allowed HTTP methods, and defaults to POST. The other settings are those of
    `@task`, except `convert`.
    """
    if "convert" in settings:
        raise TypeError("@webhook has no setting convert=, because the function's argument is always a Request")
    try:
        configure = task(**settings)
    except TypeError as error:
        raise TypeError(str(error).replace("@task", "@webhook").replace("convert,", "verify, secret, wait, methods,")) from None
    declared = {"verify": verify or "", "secrets": _listed(secret), "wait": bool(wait), "methods": [method.upper() for method in _listed(methods)]}

    def mark(function: Any) -> Any:
        if not callable(function) or isinstance(function, type):
            raise TypeError(f'@webhook decorates a function, not {function!r}; pass its settings by name, as in verify="github"')
        if inspect.isgeneratorfunction(function) or inspect.isasyncgenfunction(function):
            raise TypeError(f"{function.__name__} is a generator, so it cannot be a webhook")
        wrapper = _converting(function)
        vars(wrapper)["__webhook__"] = declared
        return configure(wrapper)

    return mark if function is None else mark(function)


def _listed(names: str | Sequence[str] | None) -> list[str]:
    return [names] if isinstance(names, str) else list(names or ())


def _converting(function: Callable[..., Any]) -> Callable[..., Any]:
    """Wraps a function so that it also takes a request as the node stores it. Only then is its result converted too."""

    def call(request: Any, /, *args: Any, **named: Any) -> Any:
        if isinstance(request, Request):
            return function(request, *args, **named)
        return _encode_result(function(_decode_request(request), *args, **named))

    async def wait(request: Any, /, *args: Any, **named: Any) -> Any:
        if isinstance(request, Request):
            return await function(request, *args, **named)
        return _encode_result(await function(_decode_request(request), *args, **named))

    wrapper = functools.wraps(function)(wait if inspect.iscoroutinefunction(function) else call)
    vars(wrapper)["__converts__"] = wrapper  # tells a worker that it has the same parameters
    return wrapper


def _decode_request(stored: Any) -> Request:
    if not isinstance(stored, dict):
        raise TypeError(f"the argument of a webhook must be a Request, or a dict that describes one, not {type(stored).__name__}")
    body = base64.b64decode(stored["body_base64"]) if "body_base64" in stored else stored.get("body", "")
    return Request(body, **{name: stored[name] for name in ("method", "path", "query", "headers") if name in stored})


def _encode_result(result: Any) -> Any:
    if not isinstance(result, Response):
        return result
    headers = {name: str(value) for name, value in result.headers.items()}
    return {"$response": {"status": result.status, "headers": headers, "body_base64": base64.b64encode(result.body).decode()}}
