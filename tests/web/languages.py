"""The catalogues of the app against its sources and those of the node. It needs no browser.

    python3 tests/web/languages.py           exits with 1 if a translation is missing, unused or malformed
    python3 tests/web/languages.py CODE      prints the catalogue of that language with every text of the app,
                                             "" where it has no translation
"""

import json
import pathlib
import re
import sys

CRATES = pathlib.Path(__file__).resolve().parents[2] / "crates"
WEB = CRATES / "hailmesh-app/web"
# The crates whose sentences reach the app.
NODE = ["api", "coop", "market", "node", "pay", "types", "wire"]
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


def sentences():
    """The templates of the node's sentences, with the English of the app."""
    pairs = re.findall(rf"^  ({LITERAL}):\s+({LITERAL}),$", (WEB / "node-sentences.js").read_text(), re.MULTILINE)
    return {json.loads(template): json.loads(english) for template, english in pairs}


def texts():
    """Every text of the app in the order of its files, and the calls of `t` that hide theirs."""
    found, faults = [], []
    for path in sorted(WEB.rglob("*.js")):
        for call in re.finditer(rf"(?<![\w$])(?<![^.]\.)t\(\s*({LITERAL}(?=\s*[,)]))?", path.read_text()):
            if call[1]:
                found.append(json.loads(call[1]))
            else:
                faults.append(f"{path.relative_to(WEB)}: t() without one double-quoted literal")
    return list(dict.fromkeys([*found, *sentences().values()])), faults


def catalogue_faults(keys, catalogue):
    yield from (f"unused: {key}" for key in catalogue if key not in keys)
    for key in keys:
        if not catalogue.get(key):
            yield f"missing: {key}"
            continue
        try:
            if differing := arguments(key) ^ arguments(catalogue[key]):
                yield f"differs in {', '.join(sorted(differing))}: {key}"
        except ValueError as error:
            yield f"{error}: {key}"


def node_sources():
    """Without unit tests, and with each string on one line."""
    paths = sorted(path for name in NODE for path in (CRATES / f"hailmesh-{name}/src").rglob("*.rs"))
    return {path: re.sub(r"\\\n\s*", "", path.read_text().split("#[cfg(test)]\nmod tests {")[0]) for path in paths}


def notices(source):
    """The text of each notice that a source makes: a literal, or the one that its constant or variable is set to."""
    for made in re.finditer(rf"notify\(Event::Notice\(\s*(?:format!\(\s*)?({LITERAL}|\w+)", source):
        text = made[1]
        if not text.startswith('"'):
            values = re.findall(rf"(?:let|const) {text}\b[^=]*=\s*(?:format!\(\s*)?({LITERAL})", source[: made.start()])
            text = values[-1] if values else text
        # One that only joins other texts has no words.
        if re.search("[a-z]", re.sub(r"\{\w*\}", "", text), re.IGNORECASE):
            yield text


def node_faults(templates, sources):
    literals = "\n".join(re.findall(LITERAL, "\n".join(sources.values())))
    pieces = {template: [one.strip(" :;,") for one in re.split(r"\{\w*\}", template)] for template in templates}
    for template, english in templates.items():
        yield from (f"the node does not say {one!r}: {template}" for one in pieces[template] if one not in literals)
        given = {"example", *re.findall(r"\{(\w+)\}", template)}
        yield from (f"no value for {one}: {template}" for one in arguments(english) - given if "=" not in one)
    longest = [max(some, key=len) for some in pieces.values()]
    for path, source in sources.items():
        for text in notices(source):
            if not any(piece in text for piece in longest):
                yield f"{path.relative_to(CRATES)}: node-sentences.js has no template for the notice {text}"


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
        assert [one[: len(fault)] for one in catalogue_faults([key], catalogue)] == [fault], catalogue
    source = {CRATES / "new.rs": 'shared.notify(Event::Notice(format!("{name}: it rains")));'}
    assert len(list(node_faults({"{}: it snows": "It snows."}, source))) == 2


def main():
    finds_seeded_faults()
    keys, faults = texts()
    for path in sorted((WEB / "words").glob("*.json")):
        faults += [f"{path.name}: {fault}" for fault in catalogue_faults(keys, json.loads(path.read_text()))]
    sources = node_sources()
    assert sum(len(list(notices(source))) for source in sources.values()) > 10, "the node's notices are not found"
    faults += node_faults(sentences(), sources)
    if faults:
        sys.exit("\n".join(faults))
    print(f"{len(keys)} texts are translated")


def complete(code):
    path = WEB / f"words/{code}.json"
    known = json.loads(path.read_text() or "{}") if path.exists() else {}
    print(json.dumps({key: known.get(key, "") for key in texts()[0]}, ensure_ascii=False, indent=2))


if __name__ == "__main__":
    if len(sys.argv) > 2 or sys.argv[-1].startswith("-"):
        sys.exit(__doc__)
    complete(sys.argv[1]) if len(sys.argv) == 2 else main()
