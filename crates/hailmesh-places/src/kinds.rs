//! Kinds of place: what people call them, and how often they are meant.

use crate::lexicon::{TRANSLATIONS, equivalents, has, is_filler, is_generic};

/// Kinds of place in OpenStreetMap, and what people call them, in the spelling of [`crate::words::words`]. `_`
/// joins the words of one term.
const TERMS: [(&str, &str); 33] = [
    (
        "station halt train_station subway_entrance train_station_entrance",
        "station train_station railway_station train metro subway metro_station subway_station bahnhof bhf \
         estacion estacio estacao gare stazione stasiun vokzal istasyon 駅 站",
    ),
    (
        "aerodrome terminal",
        "airport airport_terminal flughafen aeropuerto aeroporto aeroport ajruport bandara bandar_udara \
         havalimani 机场 空港",
    ),
    (
        "bus_station",
        "bus_station bus_terminal bus_terminus coach_station terminal busbahnhof rodoviaria gare_routiere \
         estacion_autobuses terminal_autobuses estacio_autobusos terminal_rodoviario autostazione otogar zob",
    ),
    ("bus_stop tram_stop", "bus_stop tram_stop haltestelle parada paragem arret fermata halte"),
    ("ferry_terminal", "ferry ferries ferry_terminal ferry_port fahre ferri traghetto pelabuhan iskele"),
    (
        "hospital clinic",
        "hospital clinic krankenhaus klinik hopital ospedale sptar hastane bolnitsa rumah_sakit rs rsud 医院 病院",
    ),
    ("pharmacy chemist", "pharmacy chemist drugstore apotheke farmacia pharmacie apotek apteka eczane 药店"),
    ("hotel hostel guest_house motel resort", "hotel hostel hostal otel"),
    ("supermarket convenience", "supermarket grocery supermarkt supermercado supermercat supermarche"),
    (
        "mall department_store",
        "mall mal shopping shopping_mall shopping_centre shopping_center centro_comercial centre_comercial \
         centre_commercial centro_commerciale einkaufszentrum cc ekz avm",
    ),
    ("marketplace", "market markt mercado mercat marche mercato pasar bazaar"),
    ("school", "school schule escuela escola ecole sekolah shkola okul"),
    (
        "university college",
        "university uni campus kampus universitat universidad universidade universite universita universitas",
    ),
    ("fuel", "fuel gas petrol gas_station petrol_station fuel_station tankstelle gasolinera spbu"),
    ("restaurant fast_food", "restaurant restaurante ristorante restoran"),
    ("cafe", "cafe coffee kafe"),
    ("bank atm", "bank atm banco banque"),
    ("police", "police police_station polizei policia polisi"),
    (
        WORSHIP,
        "church cathedral mosque temple synagogue kirche iglesia esglesia igreja eglise chiesa gereja masjid \
         mesjid mezquita",
    ),
    ("beach beach_resort", "beach strand playa platja praia plage spiaggia pantai"),
    ("stadium", "stadium stadion estadio estadi stade stadio"),
    ("museum", "museum museo museu musee"),
    ("park garden", "park parque parc parco taman"),
    ("cinema", "cinema cine kino bioskop"),
    ("theatre", "theatre theater teatro teatre"),
    ("cemetery grave_yard", "cemetery friedhof cementerio cemiterio cimetiere"),
    (
        "townhall",
        "town_hall city_hall rathaus ayuntamiento ajuntament camara_municipal prefeitura mairie balai_kota",
    ),
    ("post_office", "post_office correos correios kantor_pos"),
    ("library", "library biblioteca bibliotheque bibliothek perpustakaan"),
    ("embassy diplomatic", "embassy embajada ambaixada embaixada ambassade ambasciata botschaft kedutaan"),
    ("parking", "parking aparcamiento aparcament estacionamiento estacionamento parcheggio parkhaus"),
    ("camp_site caravan_site", "camping campsite campground campismo campeggio"),
    ("city town", "downtown city_centre city_center town_centre town_center pusat_kota"),
];

/// A church is no mosque, so only its name says which word means a place of this kind.
pub(crate) const WORSHIP: &str = "place_of_worship";

/// How often a kind of place is meant, among places of one name.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Prominence {
    Town,
    Village,
    /// Where journeys begin.
    Hub,
    Landmark,
    Known,
    Ordinary,
    /// Mostly named after a place nearby.
    Stop,
    /// The same, or no place to drive to.
    Minor,
}

const PROMINENCES: [(Prominence, &str); 7] = [
    (Prominence::Town, "city town"),
    (Prominence::Village, "village suburb borough quarter"),
    (Prominence::Hub, "aerodrome station bus_station ferry_terminal"),
    (
        Prominence::Landmark,
        "terminal halt hospital mall marketplace university stadium beach attraction museum theme_park zoo",
    ),
    (Prominence::Known, "hotel resort hamlet neighbourhood square townhall theatre administrative"),
    (Prominence::Stop, "bus_stop tram_stop"),
    (
        Prominence::Minor,
        "subway_entrance train_station_entrance parking parking_entrance bicycle_parking bicycle_rental taxi \
         charging_station atm shelter toilets information artwork footway steps peak",
    ),
];

impl Prominence {
    pub(crate) fn of(kind: &str) -> Self {
        PROMINENCES.iter().find(|(_, kinds)| has(kinds, kind)).map_or(Self::Ordinary, |(known, _)| *known)
    }

    /// Whether such a place takes its name from another.
    pub(crate) const fn borrows_name(self) -> bool {
        matches!(self, Self::Stop | Self::Minor)
    }
}

/// What typed words say of a kind of place.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Naming {
    /// The words that belong to one of its terms, as bits. "Street" does not: Fifth Street is not Fifth Avenue.
    pub(crate) words: u32,
    /// Whether a whole term was typed.
    pub(crate) is_named: bool,
    /// Whether nothing else was typed.
    pub(crate) is_all: bool,
}

impl Naming {
    pub(crate) fn of(kind: &str, typed: &[String]) -> Self {
        let bits = |holds: &dyn Fn(&str) -> bool| -> u32 {
            (0..).zip(typed).filter(|(_, word)| holds(word)).map(|(at, _)| 1 << at).sum()
        };
        let terms =
            TERMS.iter().filter(|(kinds, _)| has(kinds, kind)).flat_map(|(_, terms)| terms.split(' '));
        let (mut words, mut whole) = (0, 0);
        for term in terms.chain([kind]) {
            let own = bits(&|word| term.split('_').any(|part| part == word) && !is_generic(word));
            words |= own;
            if term.split('_').all(|part| typed.iter().any(|word| word == part)) {
                whole |= own;
            }
        }
        let is_all = whole != 0 && whole | bits(&is_filler) == bits(&|_| true);
        Self { words, is_named: whole != 0, is_all }
    }
}

/// What a word may be in the names of another language.
pub(crate) fn translations(word: &str) -> impl Iterator<Item = &'static str> {
    let terms = TERMS.iter().filter(|(kinds, _)| *kinds != WORSHIP).map(|(_, terms)| *terms);
    let forms: Vec<_> = equivalents(word).collect();
    let groups = terms.chain(TRANSLATIONS).filter(move |group| forms.iter().any(|form| has(group, form)));
    groups.flat_map(|group| group.split(' '))
}

/// The words that name a kind of place by themselves.
pub(crate) fn kind_words() -> impl Iterator<Item = &'static str> {
    TERMS.iter().flat_map(|(_, terms)| terms.split(' ')).filter(|term| !term.contains('_'))
}
