"""The catalogues of the app and of the staff page against their scripts. It needs no browser.

    python3 tests/web/languages.py                 exits with 1 if a translation is missing, unused or malformed
    python3 tests/web/languages.py CODE [staff]    prints the catalogue of that language with every text,
                                                   "" where it has no translation
"""

import json
import pathlib
import re
import sys

CRATES = pathlib.Path(__file__).resolve().parents[2] / "crates"
WEB = CRATES / "hailmesh-app/web"
STAFF = CRATES / "hailmesh-office/web"
LITERAL = r'"(?:[^"\\\n]|\\.)*"'
CATEGORIES = {"zero", "one", "two", "few", "many", "other"}
TOKEN = re.compile(r"''|'[{}](?:[^']|'')*'?|.", re.DOTALL)
HEAD = re.compile(r"\s*(\w+)\s*(?:,\s*number\s*|,\s*(plural|select)\s*,)?")
CASE = re.compile(r"\s*(=?[\w-]+)\s*\{")
END = re.compile(r"\s*\}")


def arguments(message):
    """The arguments of an ICU message, and the cases of its selects. Raises ValueError if it is malformed."""
    found = set()

    def need(pattern, at):
        if not (match := pattern.match(message, at)):
            raise ValueError(f"malformed at character {at}")
        return match

    def text(at):
        while at < len(message) and message[at] != "}":
            at = argument(at + 1) if message[at] == "{" else need(TOKEN, at).end()
        return at

    def argument(at):
        head = need(HEAD, at)
        (name, kind), at, cases = head.groups(), head.end(), set()
        while kind and (case := CASE.match(message, at)):
            cases.add(case[1])
            at = need(END, text(case.end())).end()
        if kind and "other" not in cases:
            raise ValueError(f"{name} lacks the case other")
        if kind == "plural" and (odd := {case for case in cases if not re.fullmatch(r"=\d+", case)} - CATEGORIES):
            raise ValueError(f"{min(odd)} is no case of a plural")
        found.update([name], (f"{name}={case}" for case in cases if kind == "select"))
        return need(END, at).end()

    if text(0) < len(message):
        raise ValueError("a } too many")
    return found


def texts(web=WEB):
    """The English of every key in the order of the files, codes last; and the calls of `t` that hide their text."""
    found, faults = {}, []
    for path in sorted(web.rglob("*.js")):
        for call in re.finditer(rf"(?<![\w$])(?<![^.]\.)t\(\s*({LITERAL}(?=\s*[,)]))?", path.read_text()):
            if call[1]:
                found[json.loads(call[1])] = json.loads(call[1])
            else:
                faults.append(f"{path.relative_to(CRATES)}: t() without one double-quoted literal")
    catalogue = web / "words/en.json"
    codes = json.loads(catalogue.read_text()) if catalogue.exists() else {}
    faults += [f"both a text and a code: {code}" for code in codes if code in found]
    return found | codes, faults


def riders_texts_with_node():
    """Only drivers, and visitors of the demo's own page, start a node and know that word."""
    others = texts(WEB / "driver")[0] | texts(WEB / "demo")[0]
    return [key for key, text in texts()[0].items() if re.search(r"\bnodes?\b", text) and key not in others]


def catalogue_faults(english, catalogue):
    yield from (f"unused: {key}" for key in catalogue if key not in english)
    for key, text in english.items():
        if not catalogue.get(key):
            yield f"missing: {key}"
            continue
        try:
            if differing := arguments(text) ^ arguments(catalogue[key]):
                yield f"differs in {', '.join(sorted(differing))}: {key}"
        except ValueError as error:
            yield f"{error}: {key}"


def finds_seeded_faults():
    key = "{n, plural, one {# car} other {# cars}} near {place}"
    for catalogue, fault in [
        ({}, "missing"),
        ({key: key, "Old": "Lama"}, "unused"),
        ({key: "{n} mobil"}, "differs in place"),
        ({key: "{n} mobil dekat {place"}, "malformed"),
        ({key: "{n, plural, one {# mobil}} {place}"}, "n lacks the case other"),
        ({key: "{n, plural, satu {#} other {#}} {place}"}, "satu is no case"),
    ]:
        assert [one[: len(fault)] for one in catalogue_faults({key: key}, catalogue)] == [fault], catalogue


def main():
    finds_seeded_faults()
    names = sorted({path.name for web in (WEB, STAFF) for path in (web / "words").glob("*.json")} - {"en.json"})
    count, faults = 0, []
    for web in (WEB, STAFF):
        english, hidden = texts(web)
        if web == WEB:
            faults += [f"a rider may read the word node: {key}" for key in riders_texts_with_node()]
        count, faults = count + len(english), faults + hidden
        for path in (web / "words" / name for name in names):
            found = catalogue_faults(english, json.loads(path.read_text())) if path.exists() else ["there is none"]
            faults += [f"{path.relative_to(CRATES)}: {fault}" for fault in found]
    if faults:
        sys.exit("\n".join(faults))
    print(f"{count} texts are translated")


def complete(code, web):
    path = web / f"words/{code}.json"
    known = json.loads(path.read_text() or "{}") if path.exists() else {}
    print(json.dumps({key: known.get(key, "") for key in texts(web)[0]}, ensure_ascii=False, indent=2))


if __name__ == "__main__":
    if sys.argv[2:] not in ([], ["staff"]) or sys.argv[-1].startswith("-"):
        sys.exit(__doc__)
    complete(sys.argv[1], STAFF if sys.argv[2:] else WEB) if sys.argv[1:] else main()
