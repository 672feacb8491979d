//! What the words in the name of a column say, in English, Spanish, Portuguese and Indonesian.

use super::dates::without_accents;
use super::zones::ZoneLabel;

/// What a word in a column's name says.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Word {
    Scheduled,
    Request,
    Origin,
    Destination,
    Booking,
    Trip,
    Date,
    Time,
    Duration,
    Latitude,
    Longitude,
    Place,
    Route,
    People,
    Id,
    Status,
    Cancelled,
    /// A word that adds no meaning.
    Filler,
}

/// Each word with its usual spellings, and its further ones.
const WORDS: [(Word, &str, &str); 18] = [
    (
        Word::Scheduled,
        "",
        "scheduled sched planned due for promised programada programado agendada agendado marcada jadwal",
    ),
    (Word::Request, "request requested req", "solicitud solicitado solicitacao permintaan"),
    (
        Word::Origin,
        "o origin orig pickup pick pu start started begin from source src departure",
        "picked origen recogida salida inicio desde origem partida embarque recolha saida asal jemput penjemputan mulai berangkat dari awal",
    ),
    (
        Word::Destination,
        "d destination dest dst dropoff drop do end ended stop to arrival",
        "dropped finish finished completed destino llegada fin final hasta chegada desembarque fim tujuan antar selesai tiba ke akhir",
    ),
    (
        Word::Booking,
        "booking booked order ordered created call",
        "reserva pedido llamada chamada pesan pesanan pemesanan",
    ),
    (
        Word::Trip,
        "trip ride tpep lpep job",
        "travel service journey viaje servicio carrera viagem corrida servico perjalanan",
    ),
    (Word::Date, "date day", "fecha dia data tanggal tgl hari"),
    (Word::Time, "time datetime timestamp stamp ts t at on when", "hour hora horario waktu jam pukul"),
    (
        Word::Duration,
        "",
        "duration seconds secs sec minutes mins min duracion minutos segundos duracao durasi lama menit detik",
    ),
    (Word::Latitude, "lat latitude y", "latitud lintang"),
    (Word::Longitude, "lon lng long longitude x", "longitud bujur"),
    (
        Word::Place,
        "location point position coordinates coords geometry",
        "address addr place direccion ubicacion lugar coordenadas endereco morada alamat lokasi titik koordinat",
    ),
    (Word::Route, "polyline route", ""),
    (
        Word::People,
        "passengers passenger pax people persons party riders",
        "pasajeros personas passageiros pessoas penumpang",
    ),
    (Word::Id, "id key ref reference", "codigo folio kode"),
    (Word::Status, "", "status state outcome result estado estatus situacion situacao"),
    (Word::Cancelled, "", "cancelled canceled cancel cancellation cancelado cancelada batal dibatalkan"),
    (
        Word::Filler,
        "up off of s tr utc local centroid block station gps deg count num number no size total",
        "actual in is or and de del la da e numero cantidad jumlah nomor dan",
    ),
];

/// Whole words for what grows with a trip's distance, and is no time.
const OTHER_QUANTITIES: &str = "fare fares price cost costs charge charges surcharge fee fees amount pay payment paid earnings \
    revenue rate tariff tip tax usd eur gbp cents distance dist km miles meters metres tarifa precio importe costo coste \
    monto distancia preco valor custo taxa tarif harga biaya ongkos jarak";
/// The units of a duration in seconds, each with its whole words.
const UNITS: [(f64, &str); 4] = [
    (0.001, "ms millis milliseconds"),
    (1.0, "s sec secs seconds seg segundos detik"),
    (60.0, "min mins minutes minutos menit"),
    (3_600.0, "h hr hrs hours horas"),
];

/// The longest name that is taken apart.
const NAME_BYTES_MAX: usize = 64;

/// How well a name is known. A better known name counts first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Known {
    /// The name is the column's own, or the user has chosen it.
    Exact,
    Usual,
    Further,
    /// Some words of the name are unknown.
    Partly,
}

/// The name of a column.
pub(super) struct Name {
    /// The known words of the name, each once and in their order in [`Word`].
    pub(super) words: Vec<Word>,
    pub(super) known: Known,
    pub(super) zone_label: Option<ZoneLabel>,
    /// The unit of time that the name has, in seconds.
    pub(super) unit_s: Option<f64>,
    /// Whether the name speaks of money or of a distance.
    pub(super) is_other_quantity: bool,
}

impl Name {
    pub(super) fn of(field: &str) -> Self {
        let plain = if field.len() <= NAME_BYTES_MAX { without_accents(field) } else { String::new() };
        let parts: Vec<&str> =
            plain.split(|c: char| !c.is_alphanumeric()).filter(|part| !part.is_empty()).collect();
        let has_all = |known: &Known| parts.iter().all(|part| joined_words(part, *known).is_some());
        let known = [Known::Usual, Known::Further].into_iter().find(has_all).unwrap_or(Known::Partly);
        // As in "data do pedido" and "fecha y hora".
        let is_joint = |at: usize| {
            known > Known::Usual && (1..parts.len() - 1).contains(&at) && ["do", "y"].contains(&parts[at])
        };
        let meant = (0..parts.len()).filter(|at| !is_joint(*at));
        let mut words: Vec<Word> =
            meant.filter_map(|at| joined_words(parts[at], known)).flatten().map(|(word, _)| word).collect();
        words.retain(|word| *word != Word::Filler);
        words.sort_unstable();
        words.dedup();
        // The time of a trip may be how long it took.
        if words == [Word::Trip, Word::Time] && plain.contains("time") && !plain.contains("date") {
            words = vec![Word::Time, Word::Duration];
        }
        let whole = whole_words(field);
        let says = |spellings: &str| {
            spellings.split_whitespace().any(|spelling| whole.iter().any(|word| word == spelling))
        };
        Self {
            words,
            known,
            zone_label: ZoneLabel::of(&plain, &whole),
            unit_s: UNITS.iter().find(|(_, spellings)| says(spellings)).map(|(unit_s, _)| *unit_s),
            is_other_quantity: says(OTHER_QUANTITIES),
        }
    }

    pub(super) fn has(&self, word: Word) -> bool {
        self.words.contains(&word)
    }
}

/// The words of a name in small letters. They are apart by signs, by capitals, or as known words in a row.
pub(super) fn whole_words(field: &str) -> Vec<String> {
    let mut spaced = String::new();
    for letter in field.chars().take(NAME_BYTES_MAX) {
        if letter.is_uppercase() && spaced.ends_with(char::is_lowercase) {
            spaced.push(' ');
        }
        spaced.push(letter);
    }
    let plain = without_accents(&spaced);
    let apart = |part| match joined_words(part, Known::Further) {
        Some(words) => words.into_iter().map(|(_, spelling)| spelling).collect(),
        None => vec![part],
    };
    let parts = plain.split(|c: char| !c.is_alphabetic()).filter(|part| !part.is_empty());
    parts.flat_map(apart).map(str::to_owned).collect()
}

/// The words of a text without separators, such as `pickuplat`, each with its spelling.
fn joined_words(text: &str, known: Known) -> Option<Vec<(Word, &str)>> {
    let word = |text: &str| {
        let is_in = |spellings: &str| spellings.split(' ').any(|spelling| spelling == text);
        WORDS
            .iter()
            .find(|(_, usual, further)| is_in(usual) || known > Known::Usual && is_in(further))
            .map(|(word, ..)| *word)
    };
    if let Some(word) = word(text) {
        return Some(vec![(word, text)]);
    }
    (2..text.len().saturating_sub(1)).rev().find_map(|at| {
        let (first, rest) = text.split_at_checked(at)?;
        Some([vec![(word(first)?, first)], joined_words(rest, known)?].concat())
    })
}
