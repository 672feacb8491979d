"""Makes an extract of ten copies of a town for phone_bench.py. It needs the package osmium.

    python3 tests/web/large_town.py TOWN.osm.pbf LAT,LON LARGE.osm.pbf

Main roads join the copies. The town itself stays where it is, and the streets of the others get invented names. Shops
and houses along all streets bring the different names and addresses to 300,000. "Far End Bakery" is 30 km east of the
position.
"""

import functools
import math
import random
import sys

import osmium
from osmium.osm.mutable import Node, Relation, Way

COPIES = [(east, north) for north in (0, 1) for east in (0, 1, -1, 2, -2)]
IDS_PER_COPY, NAMES, JOINS, FAR_KM = 10**11, 300_000, 8, 30
SYLLABLES = [first + vowel + last for first in "bcdfglmnprstv" for vowel in "aeiou" for last in ("", "n", "r", "s")]
SHOPS = {"Padaria": "bakery", "Talho": "butcher", "Mercearia": "convenience", "Loja": "clothes", "Salão": "hairdresser"}
draw = random.Random(0)


@functools.cache
def invented(*_key):
    return "".join(draw.choices(SYLLABLES, k=3)).title()


def renamed(tags, copy):
    names = {key: text for key, text in tags.items() if copy and ("name" in key or key == "addr:street")}
    return tags | {key: " ".join([*text.split()[:-1], invented(text, copy)]) for key, text in names.items()}


def read(path):
    nodes, ways, relations = {}, {}, {}
    for one in osmium.FileProcessor(path):
        if one.is_node():
            nodes[one.id] = (one.lon, one.lat), dict(one.tags)
        elif one.is_way():
            ways[one.id] = [node.ref for node in one.nodes if node.ref in nodes], dict(one.tags)
        else:
            relations[one.id] = [(it.type, it.ref, it.role) for it in one.members], dict(one.tags)
    return nodes, ways, relations


def joins(nodes, ways):
    """Pairs of points: the outermost of a copy's main roads, and those of its neighbour that face them."""
    main = {ref for refs, tags in ways.values() if tags.get("highway") in ("primary", "secondary") for ref in refs}
    for axis in (0, 1):
        across = sorted(main, key=lambda ref, axis=axis: nodes[ref][0][1 - axis])
        for band in range(JOINS):
            refs = across[band * len(across) // JOINS : (band + 1) * len(across) // JOINS]
            first, *_, last = sorted(refs, key=lambda ref, axis=axis: nodes[ref][0][axis])
            for copy, (east, north) in enumerate(COPIES):
                if (beside := (east + 1 - axis, north + axis)) in COPIES:
                    yield [last + copy * IDS_PER_COPY, first + COPIES.index(beside) * IDS_PER_COPY]


def shops_and_houses(streets, lat, lon):
    def km_from_far_end(at):
        return math.hypot((at[0] - lon) * 111.2 * math.cos(math.radians(lat)) - FAR_KM, (at[1] - lat) * 111.2)

    yield min((line[0] for _, line in streets), key=km_from_far_end), {"shop": "bakery", "name": "Far End Bakery"}
    names = {name for name, _ in streets}
    while len(names) < NAMES:
        street, line = draw.choice(streets)
        if draw.random() < 1 / 3:
            word = draw.choice(list(SHOPS))
            name = f"{word} {invented(len(names), street)}"
            tags = {"shop": SHOPS[word], "name": name}
        else:
            number = str(draw.randrange(1, 1_000))
            name, tags = f"{street} {number}", {"addr:street": street, "addr:housenumber": number}
        if name not in names:
            names.add(name)
            yield tuple(degrees + draw.uniform(-3e-4, 3e-4) for degrees in draw.choice(line)), tags


def main(source, position, target):
    nodes, ways, relations = read(source)
    size = [max(axis) - min(axis) for axis in zip(*(at for at, _ in nodes.values()), strict=True)]
    copies, first_new = [(copy, copy * IDS_PER_COPY) for copy in range(len(COPIES))], len(COPIES) * IDS_PER_COPY

    def moved(node, copy):
        (lon, lat), (east, north) = nodes[node][0], COPIES[copy]
        return lon + east * size[0], lat + north * size[1]

    streets = [
        (renamed(tags, copy)["name"], [moved(ref, copy) for ref in refs])
        for copy, _ in copies
        for refs, tags in ways.values()
        if refs and "name" in tags and tags.get("highway", "motorway") != "motorway"
    ]
    with osmium.SimpleWriter(target, overwrite=True) as out:
        for copy, shift in copies:
            for node, (_, tags) in nodes.items():
                out.add_node(Node(id=node + shift, location=moved(node, copy), tags=tags and renamed(tags, copy)))
        for node, (at, tags) in enumerate(shops_and_houses(streets, *map(float, position.split(","))), first_new):
            out.add_node(Node(id=node, location=at, tags=tags))
        for copy, shift in copies:
            for way, (refs, tags) in ways.items():
                out.add_way(Way(id=way + shift, nodes=[ref + shift for ref in refs], tags=renamed(tags, copy)))
        for way, refs in enumerate(joins(nodes, ways), first_new):
            out.add_way(Way(id=way, nodes=refs, tags={"highway": "primary"}))
        for copy, shift in copies:
            for relation, (members, tags) in relations.items():
                own = [(kind, ref + shift, role) for kind, ref, role in members]
                out.add_relation(Relation(id=relation + shift, members=own, tags=renamed(tags, copy)))


if __name__ == "__main__":
    main(*sys.argv[1:]) if len(sys.argv) == 4 else sys.exit(__doc__)
