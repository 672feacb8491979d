"""What the map shows: labels, vehicles, and the view that follows a car.

    python3 map_view.py PROGRAM FOLDER BUNDLE PICTURES [SCENARIO]

FOLDER holds town.map.
"""

import math

from town import main

MIDTOWN = {"lat": 40.758, "lon": -73.9855}
# The test, and not the screen, says what is on the map.
TAKE_OVER = """async () => {
    window.townMap = (await import('/app/shell/town-map.js')).map;
    window.follow = townMap.follow.bind(townMap);
    townMap.follow = () => {};
    const { things } = townMap;
    Object.defineProperty(townMap, 'things', { get: () => things, set() {} });
}"""
FRAME = """async cars => {
    townMap.things.cars = cars;
    townMap.draw();
    await new Promise(requestAnimationFrame);
    return townMap.vehicles.map(car => ({ ...car, pixel: townMap.view.pixelOf([car.x, car.y]) }));
}"""
# The greatest opacity of a canvas on which each label is a rectangle of opacity 100.
OPACITY = """() => {
    const pen = new OffscreenCanvas(innerWidth, innerHeight).getContext('2d');
    pen.fillStyle = '#00000064';
    for (const { box: { x, y, width, height, cos, sin } } of townMap.labels) {
        pen.setTransform(cos, sin, -sin, cos, x, y);
        pen.fillRect(-width / 2, -height / 2, width, height);
    }
    return pen.getImageData(0, 0, innerWidth, innerHeight).data.reduce((a, b) => Math.max(a, b));
}"""
# The width of a label, and the greatest opacity of its text, without the halo, in its top and bottom rows.
SPRITE = """async ([style, text]) => {
    const sprite = (await import('/app/drawing/sprites.js')).spriteOf(style, text);
    const image = sprite.image(2, name => (name === 'map-halo' ? 'transparent' : 'black'));
    const row = y => [...image.getContext('2d').getImageData(0, y, image.width, 1).data];
    return [sprite.width, Math.max(...row(0), ...row(image.height - 1))];
}"""
UNSPACED_NAMES = [
    "โรงเรียนอนุบาลบ้านริมแม่น้ำดอกบัวสีขาว",
    "桜川市立こども科学館（北口）バスターミナル",
    "សាលារៀនស្ត្រីខ្មែរនៅជិតផ្សារថ្មីមាត់ទន្លេ",
    "སྒྲུབ་བརྒྱུད་སློབ་གྲྭ་ཆེན་མོའི་དཔེ་མཛོད་ཁང་གསར་པ",
]
# Marks on a Latin letter stack on a machine that has no fonts for the names above, too.
STACKED_NAME = "Ag" + "\u0330\u0302" * 4
CROWDED = {
    "roads": [[4, f"Road {n}", [0, n * 200, 4096, 900]] for n in range(20)],
    "one_way": list(range(20)),
    "areas": [],
    "labels": [[12, "hotel", f"Hotel {n}", n * 397 % 4096, n * 41] for n in range(100)],
}
SEA = {"roads": [], "areas": [["water", [[0, 0, 4096, 0, 0, 4096, -4096, 0]]]]}


def labels_vehicles_and_following(town):
    phone = town.app(town.node("rider"), allows=False)
    phone.reads("OpenStreetMap")
    phone.page.evaluate(TAKE_OVER)
    phone.until("['Midtown', 'Fourth Avenue'].every(name => townMap.labels.some(one => one.text === name))")
    credit, bar, sheet = (phone.page.locator(one).bounding_box() for one in (".credit", ".bar", ".sheet"))
    assert bar["height"] <= credit["y"] <= sheet["y"] - credit["height"] + 1
    vehicles(phone)
    following(phone)
    labels_in_other_scripts(phone)

    use_tiles(phone, SEA)
    phone.page.evaluate(FRAME, [{**MIDTOWN, "isRough": True}])
    phone.until("townMap.vehicles.length === 0")


def use_tiles(phone, tile):
    phone.page.route("**/v1/map/squares/**", lambda route: route.fulfill(json=tile))
    phone.page.evaluate("townMap.renew(true)")


def labels_in_other_scripts(phone):
    for name in [STACKED_NAME, *UNSPACED_NAMES]:
        assert phone.page.evaluate(SPRITE, ["street", name])[1] == 0, f"{name} is cut off"
        width, edge = phone.page.evaluate(SPRITE, ["village", name])
        assert width < 130 and edge == 0, (name, width, edge)


def vehicles(phone):
    beside_the_avenue = {"lat": 40.762, "lon": -73.984, "isRough": True}
    exact, rough = phone.page.evaluate(FRAME, [{**MIDTOWN, "mine": True}, beside_the_avenue])
    assert abs(rough["pixel"][0] - exact["pixel"][0]) < 1 and abs(math.sin(rough["heading"])) < 0.01

    (car,) = phone.page.evaluate(FRAME, [{**MIDTOWN, "lon": -73.987, "mine": True}])
    assert car["x"] > car["at"][0], "it has jumped"
    phone.until("townMap.vehicles.every(car => car.x === car.at[0] && car.heading === -Math.PI / 2)")
    phone.page.emulate_media(reduced_motion="reduce")
    (car,) = phone.page.evaluate(FRAME, [{**MIDTOWN, "mine": True}])
    assert (car["x"], car["heading"]) == (car["at"][0], math.pi / 2)


def following(phone):
    page, cars = phone.page, [{**MIDTOWN, "mine": True}, {**MIDTOWN, "lon": -73.9865}]
    use_tiles(phone, CROWDED)
    page.evaluate("at => { follow(at); townMap.show([{ lat: 1, lon: 1 }]) }", {**MIDTOWN, "heading": 270})
    (x, y), west = (car["pixel"] for car in page.evaluate(FRAME, cars))
    assert abs(west[0] - x) < 1 and west[1] < y - 50
    assert 2 / 3 < y / page.locator(".sheet").bounding_box()["y"] < 1
    phone.until("['hotel', 'street', 'arrow'].every(style => townMap.labels.some(one => one.style === style))")
    assert page.evaluate(OPACITY) < 110, "labels overlap"
    for label in page.evaluate("townMap.labels"):
        # The roads lead east, which is down.
        assert label["box"]["sin"] > 0.9 if label["style"] == "arrow" else label["box"]["cos"] >= 0, label

    page.clock.install()
    page.locator("#map").press("ArrowLeft")
    assert math.dist(page.evaluate(FRAME, cars)[0]["pixel"], (x + 80, y)) < 1
    page.clock.fast_forward(5_000)
    assert math.dist(page.evaluate(FRAME, cars)[0]["pixel"], (x, y)) < 1
    page.evaluate("follow(null)")
    phone.until("townMap.view.bearing === 0")


if __name__ == "__main__":
    main([labels_vehicles_and_following], __doc__)
