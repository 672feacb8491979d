"""The content of notes about the route, read without any code of Hailmesh, by P30.13 of docs/protocol.md."""

import struct

from statements import AMOUNT, need, text


def fields(layout, content):
    need(len(content) == struct.calcsize(layout), "P26.2", "another length")
    return struct.unpack(layout, content)


def point(content):
    lat, lon = fields(">ii", content)
    need(abs(lat) <= 900_000_000 and abs(lon) <= 1_800_000_000, "P26.2", "off the globe")
    return [lat, lon]


def places(content, most):
    found = []
    while content:
        where, length = fields(">8sB", content[:9])
        (label,) = fields(f">{length}s", content[9 : 9 + length])
        text(128)(label, "P26.2")
        found.append([*point(where), label.decode()])
        content = content[9 + length :]
    need(1 <= len(found) <= most, "P26.2", f"not 1 to {most} places")
    return found


def progress(content):
    route, passed = fields(">BB", content)
    need(route <= 4 and passed <= 3, "P26.2", "no such stop")
    return [route, passed]


def route_note(kind, content):
    """What a note of type 12 to 16 says."""
    if kind == 12:
        return {"stops": places(content, 3)}
    if kind == 13:
        return {"from": point(content[16:24]), "places": places(content[24:], 4)}
    if kind == 14:
        number, after, dist, time, total, named = fields(">B2sIIQ32s", content)
        need(after[0] < number <= 4 and dist <= 500_000 and time <= 43_200_000, "P26.2", "out of bounds")
        AMOUNT(total, "P26.2")
        figures = {"dist": dist, "ride_time": time, "total": total}
        return {"change": number, "after": progress(after), "places": named.hex()} | figures
    if kind == 15:
        named, answer = fields(">32sB", content)
        need(answer <= 1, "P26.2", "neither yes nor no")
        return {"answer": named.hex(), "accepted": answer == 1}
    return {"progress": progress(content)}
