"""The costly texts of the sweep, and the names of the fields that Verdict's sources read."""

import re
from collections.abc import Callable, Iterable, Iterator
from pathlib import Path
from typing import Any

# Just below the default limits.
HEAD_BYTES, BODY_BYTES = 15_000, 60_000
# Percent-encoding triples a text.
URL_BYTES, FORM_BYTES = HEAD_BYTES // 3, BODY_BYTES // 3

Text = Callable[[int], str]


def marks(size: int) -> str:
    """Normalization has to move each mark of the second half past all of the first."""
    return "a" + "\u0301" * (size // 4) + "\u0316" * (size // 4)


def repeated(unit: str) -> Text:
    return lambda size: unit * (size // len(unit.encode()))


TEXTS: dict[str, Text] = {"marks": marks, "letters": repeated("a")}
MORE_TEXTS: dict[str, Text] = {
    # The longest runs that a node leaves whole; they join if it drops the blanks between them.
    "runs": repeated(marks(256)[1:] + "\t"),
    "digits": repeated("9"),
    "list": repeated("a,"),
    "accents": repeated("e\u0301"),
    "jamo": repeated("\u1161"),
    "flags": repeated("\U0001f1fb"),
    "emoji": repeated("\U0001f469\u200d"),
}


def module(name: str) -> Path:
    (folder,) = (path for pattern in (name, f"*/{name}") for path in Path("Sources").glob(pattern) if is_module(path))
    return folder


def is_module(folder: Path) -> bool:
    return f'"{folder.name}"' in Path("Package.swift").read_text() and not any(folder.parent.glob("*.swift"))


def literals(pattern: str, files: Iterable[Path]) -> list[str]:
    return sorted({name for file in files for name in re.findall(pattern, file.read_text())})


def headers_read(files: Iterable[Path]) -> list[str]:
    return literals(r'(?:headers\.\w+\(|credential\(|(?="x-))"([a-z][a-z0-9-]+)"', files)


def fields_read(files: Iterable[Path]) -> list[str]:
    return literals(r'\b(?:text|single|number|bytes|has|isTrue|first|firstText|claim)\(\s*"(\w+)"', files)


def with_each_member(base: dict[str, Any], files: list[Path], text: str) -> Iterator[tuple[str, dict[str, Any]]]:
    """Yields the object with the text as each member that the files read, also nested, and as an unknown one."""
    names = sorted({*base, *fields_read(files)})
    yield "a member's name", base | {text: 1}
    for name in [*names, "unknown"]:
        yield name, base | {name: text}
    for name in names:
        for parent in literals(r'\bobject\("(\w+)"', files):
            yield f"{parent}.{name}", base | {parent: {name: text}}
        for parent in literals(r'\bobjects\(in: "(\w+)"', files):
            yield f"{parent}[].{name}", base | {parent: [{name: text}]}
