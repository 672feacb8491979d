//! Words with a meaning of their own, in the spelling of [`crate::words::words`].

/// Kinds of street, each with its abbreviations. People leave them out.
const STREETS: [&str; 34] = [
    "street st str",
    "avenue av ave",
    "road rd",
    "boulevard blvd bd bvd",
    "place pl",
    "drive dr",
    "lane ln",
    "court ct",
    "square sq",
    "highway hwy",
    "parkway pkwy",
    "terrace ter",
    "crescent cres",
    "strasse str",
    "platz pl",
    "straat str",
    "rue r",
    "rua r",
    "avenida av avda ave",
    "avinguda av avda",
    "calle c cl cll",
    "carrer c",
    "carretera ctra",
    "carrera cra kr cr",
    "plaza pl pza",
    "praca pc pca",
    "travessa tv trav",
    "via v",
    "ulitsa ulica ul",
    "prospekt pr prosp",
    "caddesi cadde cad cd",
    "sokak sokagi sok sk",
    "jalan jl jln",
    "duong d",
];
/// More kinds of street.
const UNABBREVIATED: &str = "شارع ถนน";
/// Other words with their abbreviations.
const ABBREVIATED: [&str; 17] = [
    "north n",
    "south s",
    "east e",
    "west w",
    "northeast ne",
    "northwest nw",
    "southeast se",
    "southwest sw",
    "saint sankt sint st",
    "santa sta",
    "santo sao san sto s",
    "doctor doutor doktor dr",
    "general gral gen",
    "mount mt",
    "center centre ctr",
    "hauptbahnhof hbf",
    "international intl",
];
/// Words that say nothing about a place: "number", and articles.
const FILLERS: &str =
    "nr no num number nummer numero dom d 号 號 番 番地 번 the of de da do dos das del la el";

/// Kinds of place in OpenStreetMap, and what people call them.
const KINDS: [(&str, &str); 15] = [
    (
        "station halt",
        "station train bahnhof bhf estacion estacao gare stazione stasiun vokzal istasyon 駅 站",
    ),
    ("aerodrome terminal", "airport flughafen aeropuerto aeroporto aeroport bandara havalimani 机场 空港"),
    ("hospital clinic", "hospital clinic krankenhaus klinik hopital ospedale hastane bolnitsa 医院 病院"),
    ("pharmacy chemist", "pharmacy chemist drugstore apotheke farmacia pharmacie apotek apteka eczane 药店"),
    ("hotel hostel guest_house", "hotel hostel otel"),
    ("supermarket convenience", "supermarket grocery supermarkt supermercado supermarche"),
    ("school", "school schule escuela escola ecole sekolah shkola okul"),
    ("university college", "university universitat universidad universidade universite universitas"),
    ("fuel", "fuel gas petrol station tankstelle gasolinera spbu"),
    ("restaurant fast_food", "restaurant restaurante ristorante restoran"),
    ("cafe", "cafe coffee kafe"),
    ("bank atm", "bank atm banco banque"),
    ("police", "police polizei policia polisi"),
    ("place_of_worship", "church mosque temple kirche iglesia igreja masjid"),
    ("bus_station", "bus station terminal busbahnhof rodoviaria"),
];

/// Kinds of street that are written in one word with the name.
pub(crate) const ENDINGS: [&str; 10] =
    ["strasse", "str", "gasse", "weg", "platz", "allee", "straat", "gatan", "gade", "katu"];

pub(crate) const ORDINALS: [&str; 12] = [
    "first", "second", "third", "fourth", "fifth", "sixth", "seventh", "eighth", "ninth", "tenth",
    "eleventh", "twelfth",
];

fn has(list: &str, word: &str) -> bool {
    list.split(' ').any(|known| known == word)
}

/// A word, what it may abbreviate, and its abbreviations.
pub(crate) fn equivalents(word: &str) -> impl Iterator<Item = &str> {
    let groups = STREETS.into_iter().chain(ABBREVIATED).filter(move |group| has(group, word));
    groups.flat_map(|group| group.split(' ')).chain([word])
}

pub(crate) fn is_filler(word: &str) -> bool {
    has(FILLERS, word)
}

/// Whether a name is whole without this word. A single letter may be the name: "Avenue C".
pub(crate) fn is_generic(word: &str) -> bool {
    let is_street = || STREETS.iter().chain([&UNABBREVIATED]).any(|group| has(group, word));
    word.len() > 1 && (is_filler(word) || is_street() || ENDINGS.contains(&word))
}

/// Whether a word says what kind of place this is. "Street" does not: Fifth Street is not Fifth Avenue.
pub(crate) fn names_kind(word: &str, kind: &str) -> bool {
    kind.split('_').any(|part| part == word) && !is_generic(word)
        || KINDS.iter().any(|(kinds, names)| has(kinds, kind) && has(names, word))
}

/// Whether a word names any kind of place.
pub(crate) fn is_kind(word: &str) -> bool {
    KINDS.iter().any(|(_, names)| has(names, word))
}
