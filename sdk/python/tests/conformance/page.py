"""Generates the table at the end of docs/reference/guarantees.md. `make generate` runs this program."""

from __future__ import annotations

import textwrap
from pathlib import Path

from table import RULES, SPELLINGS, TARGETS, Expected, Spelling, expected

PAGE = Path(__file__).resolve().parents[4] / "docs/reference/guarantees.md"
_MARKER = "<!-- `make generate` writes the rest of this page. -->"


def _note(outcome: Expected) -> str:
    return outcome.reason or f"The sender cannot set the option that this guarantee needs. Setting it raises `{outcome.error}`."


def _cell(guarantee: str, spelling: Spelling, notes: list[str]) -> str:
    """Summarizes a guarantee for all targets, and adds its note to a list."""
    outcomes = [expected(guarantee, spelling, target) for target in TARGETS]
    checked = [outcome for outcome in outcomes if not outcome.reason]
    if not checked:
        word, outcome = "n/a", outcomes[0]
    elif checked[0].error:
        word, outcome = "error", checked[0]
    else:
        return "yes"
    if _note(outcome) not in notes:
        notes.append(_note(outcome))
    return f"{word} ({notes.index(_note(outcome)) + 1})"


def render() -> str:
    notes: list[str] = []
    senders: dict[tuple[str, ...], list[str]] = {}  # those with the same cells share a row
    for spelling in SPELLINGS:
        senders.setdefault(tuple(_cell(guarantee, spelling, notes) for guarantee in RULES), []).append(spelling.name)
    rows = [["Senders", *map(str.capitalize, RULES)], *(["; ".join(names), *cells] for cells, names in senders.items())]
    lines = [f"| {' | '.join(row)} |" for row in rows]
    lines.insert(1, "|---" * len(rows[0]) + "|")
    numbered = [textwrap.fill(f"{number}. {note}", 100, subsequent_indent=" " * len(f"{number}. ")) for number, note in enumerate(notes, 1)]
    return "\n".join([PAGE.read_text("utf-8").partition(_MARKER)[0] + _MARKER, "", *lines, "", *numbered, ""])


if __name__ == "__main__":
    PAGE.write_text(render(), "utf-8")
