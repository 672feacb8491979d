//! Words with a meaning of their own, in the spelling of [`crate::words::words`].

/// Kinds of street, each with its abbreviations. People leave them out.
const STREETS: [&str; 38] = [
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
    "avenida avinguda av avda ave",
    "calle carrer c cl cll",
    "carretera ctra",
    "carrera cra kr cr",
    "plaza placa pl pza",
    "praca pc pca",
    "travessa tv trav",
    "via v",
    "ulitsa ulica ul",
    "prospekt pr prosp",
    "caddesi cadde cad cd",
    "sokak sokagi sok sk",
    "jalan jl jln",
    "duong d",
    "gang gg",
    "largo lg lgo",
    "estrada estr",
    "paseo pso",
    "passeig pg",
    "piazza pza",
];
/// Kinds of street that are mostly named after a larger street beside them.
pub(crate) const SIDE_STREETS: &str = "travessa lane court terrace gang sokak sokagi";
/// More kinds of street.
const UNABBREVIATED: &str = "triq viale alameda شارع ถนน";
/// Other words with their abbreviations and other forms.
const ABBREVIATED: [&str; 39] = [
    "north n",
    "south s",
    "east e",
    "west w",
    "northeast ne",
    "northwest nw",
    "southeast se",
    "southwest sw",
    "saint sankt sint sant st",
    "santa sta",
    "santo sao san sto s",
    "doctor doutor doktor dr",
    "general gral gen",
    "jenderal jendral jend",
    "coronel colonel cel cnel col",
    "professor profesor prof",
    "presidente president pres pdte",
    "engenheiro ingeniero eng ing",
    "padre pe",
    "dom dona don d",
    "senhora senora senyora sra",
    "nossa nuestra nostra ntra",
    "haji hj h",
    "ii 2",
    "iii 3",
    "iv 4",
    "vi 6",
    "vii 7",
    "viii 8",
    "ix 9",
    "xv 15",
    "xxiii 23",
    "mount mt",
    "center centre ctr",
    "hauptbahnhof hbf",
    "international intl",
    // The kind of a place of worship does not tell these apart.
    "church kirche iglesia esglesia igreja eglise chiesa gereja",
    "mosque masjid mesjid mezquita",
    "cathedral catedral cathedrale katedral",
];
/// Common words of names in several languages. The words for kinds of place are in [`crate::kinds`].
pub(crate) const TRANSLATIONS: [&str; 24] = [
    "street calle carrer rua rue via strasse straat ulitsa ulica triq jalan",
    "road carretera estrada route strada triq jalan",
    "avenue avenida avinguda viale vjal",
    "square plaza placa praca place piazza pjazza misrah platz plein ploshchad meydani",
    "roundabout rotonda rotunda glorieta rotatoria kreisel bundaran",
    "bridge puente pont ponte brucke brug most koprusu jembatan",
    "tower torre torri tour turm kulesi menara",
    "castle castillo castell castelo chateau castello schloss kalesi",
    "palace palacio palau palais palazzo palazz palast sarayi istana",
    "fort fortress fuerte forte fortaleza forti festung benteng",
    "gate puerta porta porte tor",
    "harbour harbor port puerto porto hafen pelabuhan",
    "bay bahia baia baie bajja bucht teluk",
    "lake lago llac estany lac danau",
    "garden gardens jardin jardines jardi jardins jardim giardino gnien garten kebun",
    "viewpoint lookout mirador miradouro mirante belvedere",
    "sanctuary shrine santuario santuari sanctuaire",
    "monastery monasterio monestir mosteiro monastere monastero kloster",
    "monument monumento monumen denkmal tugu",
    "center centre centro zentrum pusat",
    "national nacional nazionale nasional",
    "saint sant san sao santo santa sainte sankt",
    "old viejo vieja vell vella velho velha vieux vieille vecchio vecchia alte",
    "new nuevo nueva nou novo nova nouveau nouvelle nuovo nuova neue",
];
/// Words that say nothing about a place: "number", articles and prepositions.
const FILLERS: &str = "nr no num number nummer numero dom d 号 號 番 番地 번 the of and at in near me de da do dos das \
                       del dels des du di en em la las le les el els los al il ir is it ix iz ta tal tas hal";

/// Kinds of street that are written in one word with the name.
pub(crate) const ENDINGS: [&str; 10] =
    ["strasse", "str", "gasse", "weg", "platz", "allee", "straat", "gatan", "gade", "katu"];

pub(crate) const ORDINALS: [&str; 12] = [
    "first", "second", "third", "fourth", "fifth", "sixth", "seventh", "eighth", "ninth", "tenth",
    "eleventh", "twelfth",
];

pub(crate) fn has(list: &str, word: &str) -> bool {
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

/// The words without which a name is whole. A single letter may be the name: "Avenue C".
pub(crate) fn generic_words() -> impl Iterator<Item = &'static str> {
    let lists = STREETS.into_iter().chain([UNABBREVIATED, FILLERS]).chain(ENDINGS);
    lists.flat_map(|list| list.split(' ')).filter(|word| word.len() > 1)
}

pub(crate) fn is_generic(word: &str) -> bool {
    generic_words().any(|known| known == word)
}
