"""Makes the app's table of emergency numbers from public data.

    python3 deploy/emergency_numbers.py           writes crates/hailmesh-app/web/safety/countries.js
    python3 deploy/emergency_numbers.py --check   exits with 1 if that file differs from the data

The numbers are those of Google's libphonenumber (Apache-2.0), from the package `phonenumbers`. The countries of
time zones are those of IANA's time zone database (public domain), from the package `tzdata`.
"""

import importlib.metadata
import importlib.resources
import json
import pathlib
import sys

import phonenumbers

TABLE = pathlib.Path(__file__).resolve().parents[1] / "crates/hailmesh-app/web/safety/countries.js"

# libphonenumber lists a country's numbers, and not whom they reach. These are taken first, as general lines.
GENERAL = ["911", "112", "999"]
# Where another of its numbers reaches the police, by the emergency number database of the Android Open Source
# Project (Apache-2.0).
POLICE = """
    AD=110 AE=999 AF=119 AO=113 AU=000 BA=122 BB=211 BF=17 BJ=117 BN=993 BO=110 BR=190 BT=113 BW=999 BY=102 CD=118
    CF=117 CI=170 CL=133 CM=117 CN=110 CO=123 CU=106 CV=132 DJ=17 EG=122 ET=991 FJ=917 GB=999 GF=17 GH=191 GP=17
    GW=117 HK=999 HT=114 ID=110 IL=100 IR=110 JP=110 KE=999 KG=102 KH=117 KI=192 KM=17 LC=999 LK=119 MG=117 ML=17
    MN=102 MS=999 MV=119 MW=997 MY=999 MZ=119 NC=17 NE=17 NI=118 NL=112 NP=100 NR=110 OM=9999 PE=105 PF=17 PK=15
    PM=17 PS=100 SA=999 SH=999 SL=019 SM=113 SN=17 SO=888 TD=17 TG=117 TH=191 TJ=102 TN=197 TO=922 TW=110 UA=102
    VA=113 VN=113 WF=17 YE=199 ZM=991 ZW=995
"""
# The same, model-labelled: that database lacks the country, or names another number.
POLICE_BY_MODEL = """
    AM=102 CG=117 EH=19 ER=113 GM=117 GT=110 IQ=104 LA=191 MA=19 MF=17 MR=17 PG=000 TM=02 UZ=02 ZA=10111
"""
# Old names that the time zone database links to a zone of another country with the same clocks.
OLD_NAMES = {
    "Africa/Asmera": "ER",
    "Africa/Timbuktu": "ML",
    "America/Coral_Harbour": "CA",
    "America/Virgin": "VI",
    "Antarctica/South_Pole": "AQ",
    "Atlantic/Jan_Mayen": "SJ",
    "Pacific/Ponape": "FM",
    "Pacific/Truk": "FM",
    "Pacific/Yap": "FM",
}


def number_of(country: str) -> str | None:
    """One of the country's emergency numbers, if libphonenumber has any."""
    metadata = phonenumbers.PhoneMetadata.short_metadata_for_region(country)
    if not metadata or not metadata.emergency:
        return None
    police = dict(pair.split("=") for pair in (POLICE + POLICE_BY_MODEL).split())
    choices = [police[country]] if country in police else [*GENERAL, metadata.emergency.example_number or ""]
    for number in choices:
        if phonenumbers.is_emergency_number(number, country):
            return number
    sys.exit(f"{country}: libphonenumber lists none of {choices}")


def rows(name: str) -> list[list[str]]:
    text = importlib.resources.files("tzdata.zoneinfo").joinpath(name).read_text(encoding="utf-8")
    return [line.split() for line in text.splitlines() if line and not line.startswith("#")]


def countries_of_zones() -> dict[str, str]:
    """With the old names of zones, which browsers still give."""
    countries = {row[2]: row[0] for row in rows("zone.tab")}
    areas = {zone.split("/")[0] for zone in countries}
    links = [row[1:] for row in rows("tzdata.zi") if row[0] == "L"]
    old = {name: countries[zone] for zone, name in links if zone in countries and name.split("/")[0] in areas}
    return old | OLD_NAMES | countries


def table() -> str:
    zones = countries_of_zones()
    shared = {row[2]: row[0].split(",")[1:] for row in rows("zone1970.tab")}
    lines = []
    for country in sorted(set(zones.values())):
        own = " ".join(sorted(zone for zone in zones if zones[zone] == country))
        others = " ".join(sorted(zone for zone in shared if country in shared[zone]))
        if number := number_of(country):
            lines.append(f"  {json.dumps([country, number, own, others])},\n")
    sources = ", ".join(f"{name} {importlib.metadata.version(name)}" for name in ("phonenumbers", "tzdata"))
    return f"""\
// Made by `deploy/emergency_numbers.py`; do not edit. The numbers are from Google's libphonenumber
// (Apache-2.0), and the zones from IANA's time zone database, as in these packages: {sources}.

/**
 * A country, its emergency number, its time zones, and zones of other countries that its phones may have.
 * @type {{[string, string, string, string][]}}
 */
export const COUNTRIES = [
{"".join(lines)}];
"""


def main() -> None:
    if sys.argv[1:] == []:
        TABLE.write_text(table(), encoding="utf-8")
    elif sys.argv[1:] != ["--check"]:
        sys.exit(__doc__)
    elif TABLE.read_text(encoding="utf-8") != table():
        sys.exit(f"{TABLE.name} differs from the data: run `python3 deploy/emergency_numbers.py`")


if __name__ == "__main__":
    main()
