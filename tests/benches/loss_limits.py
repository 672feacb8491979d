"""Prints the limits for the gate of the random towns, from the output of the example `faults` with `--towns`.

    python3 tests/benches/loss_limits.py < towns.txt

It draws sets of towns of the gate's sizes at random. Each limit is a rate that only one set in 400 exceeds.
"""

import random
import re
import sys

SIZES = (20, 120)
DRAWS = 20_000
TOWN = re.compile(r"^town \d+: (\d+) orders, (\d+) lose, (\d+) avoidably$", re.MULTILINE)


def rates(towns):
    orders, *losses = map(sum, zip(*towns, strict=True))
    return [10_000 * count // orders for count in losses]


def main():
    towns = [tuple(map(int, counts)) for counts in TOWN.findall(sys.stdin.read())]
    chance = random.Random(0)
    for size in SIZES:
        drawn = [rates(chance.choices(towns, k=size)) for _ in range(DRAWS)]
        limits = [sorted(column)[-DRAWS // 400] for column in zip(*drawn, strict=True)]
        trips = sum(any(rate > limit for rate, limit in zip(row, limits, strict=True)) for row in drawn)
        print(f"{size} towns: limits {limits}, exceeded by {100 * trips / DRAWS:.2f} % of the sets")


if __name__ == "__main__":
    main()
