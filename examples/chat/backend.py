"""Serves the page, and gives each visitor tokens for the rooms that they may enter."""

import argparse
import json
import re
import secrets
from functools import partial
from http import HTTPStatus
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from urllib.parse import parse_qsl, urlsplit

from elasticcode import Actor, FlowError, scoped_token

from chat import Board, Room

options = argparse.Namespace(port=8000, flow="http://127.0.0.1:7460", expire="15m")
sessions: dict[str, str] = {}  # secrets by name; a real application has its own accounts


def room_token(name: str, room: str) -> str:
    """Everyone may enter the lobby. The ID of any other room lists its members, as in ada,bob."""
    if room != "lobby" and name not in room.split(","):
        raise PermissionError("You are not a member of this room.")
    return scoped_token(
        Actor(Room, room),
        methods=["say", "view"],
        visit=True,
        presence=True,
        subject=name,
        expire=options.expire,
    )


def board_token(name: str) -> str:
    board = Actor(Board, "everyone")
    return scoped_token(board, methods=["top"], subject=name, expire=options.expire)


def join(name: str) -> str:
    """Reserves a name for the first visitor who asks for it, and returns their cookie."""
    if not re.fullmatch(r"[A-Za-z0-9]{1,40}", name):
        raise PermissionError("A name has 1 to 40 letters (A to Z) or digits.")
    secret = secrets.token_hex()
    if sessions.setdefault(name, secret) != secret:
        raise PermissionError("This name is taken.")
    return f"chat={name}.{secret}; HttpOnly; SameSite=Strict"


def visitor(cookies: str) -> str:
    found = re.search(r"\bchat=(\w+)\.([0-9a-f]+)", cookies)
    if not found or not secrets.compare_digest(sessions.get(found[1], ""), found[2]):
        raise PermissionError("Reload the page, and choose a name.")
    return found[1]


class Handler(SimpleHTTPRequestHandler):
    def do_POST(self) -> None:
        url, cookies = urlsplit(self.path), self.headers.get("Cookie", "")
        query = dict(parse_qsl(url.query))
        try:
            if url.path == "/join":
                self.respond("", cookie=join(query.get("name", "")))
            elif url.path == "/session":
                self.respond(json.dumps({"name": visitor(cookies), "flow": options.flow}))
            elif url.path == "/room-token":
                self.respond(room_token(visitor(cookies), query.get("room", "")))
            elif url.path == "/board-token":
                self.respond(board_token(visitor(cookies)))
            else:
                self.send_error(HTTPStatus.NOT_FOUND)
        except PermissionError as error:
            self.respond(str(error), HTTPStatus.FORBIDDEN)
        except FlowError as error:
            self.log_error("%s", error)
            self.respond("The chat is unavailable.", HTTPStatus.SERVICE_UNAVAILABLE)

    def respond(self, text: str, status: HTTPStatus = HTTPStatus.OK, cookie: str = "") -> None:
        self.send_response(status)
        self.send_header("Content-Type", "text/plain; charset=utf-8")
        if cookie:
            self.send_header("Set-Cookie", cookie)
        self.end_headers()
        self.wfile.write(text.encode())


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--port", type=int)
    parser.add_argument("--flow", help="the address at which browsers reach a node or its proxy")
    parser.add_argument("--expire", help="the lifetime of tokens")
    parser.parse_args(namespace=options)
    handler = partial(Handler, directory=str(Path(__file__).parent / "web"))
    server = ThreadingHTTPServer(("127.0.0.1", options.port), handler)
    print(f"Open http://127.0.0.1:{options.port}")
    server.serve_forever()
