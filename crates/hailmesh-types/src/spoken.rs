//! The name of a ride, which driver and rider say to each other: `amber-otter`.
//!
//! Driver and rider compare it at the kerb, through a window or over the telephone, so it
//! is two common words and not a number. Both sides derive it from the id of the REQUEST,
//! which both hold as soon as the rider asks the driver. There are 65,536 names: with fifty
//! other rides at the same kerb one rider in 1,300 finds another car with the same name.
//! The name proves nothing; the boarding code shows that the right driver and rider have
//! met (P8.6).

use std::ops::RangeInclusive;

use crate::ids::StatementId;

impl StatementId {
    /// The name of the ride that this REQUEST leads to (P8.13).
    #[must_use]
    pub fn spoken(&self) -> String {
        let [first, second, ..] = *self.as_bytes();
        format!("{}-{}", FIRST[usize::from(first)], SECOND[usize::from(second)])
    }

    /// The ids whose [name](Self::spoken) begins with this text, which the order of the words makes a range. None if no
    /// name does.
    #[must_use]
    pub fn spoken_range(start: &str) -> Option<RangeInclusive<Self>> {
        fn span(words: &[&str; 256], fits: impl Fn(&str) -> bool) -> Option<[u8; 2]> {
            let places = || (0..=u8::MAX).filter(|place| fits(words[usize::from(*place)]));
            Some([places().next()?, places().next_back()?])
        }
        let [first, second] = match start.split_once('-') {
            Some((first, second)) => {
                [span(&FIRST, |word| word == first)?, span(&SECOND, |word| word.starts_with(second))?]
            }
            None => [span(&FIRST, |word| word.starts_with(start))?, [0, u8::MAX]],
        };
        let bound = |end: usize, rest| {
            let mut bytes = [rest; 32];
            bytes[..2].copy_from_slice(&[first[end], second[end]]);
            Self::from_bytes(bytes)
        };
        Some(bound(0, 0)..=bound(1, u8::MAX))
    }
}

/// The first word, by the first byte of the id.
const FIRST: [&str; 256] = [
    "agile", "alpine", "amber", "ample", "azure", "beige", "bold", "brave", "brief", "bright", "brisk",
    "broad", "bronze", "busy", "calm", "candid", "careful", "casual", "civic", "classic", "clean", "clear",
    "clever", "coastal", "cobalt", "cool", "copper", "coral", "cosy", "crimson", "crisp", "curious", "curly",
    "daily", "dancing", "daring", "deep", "distant", "double", "dreamy", "dusty", "eager", "early",
    "eastern", "easy", "emerald", "endless", "even", "exact", "fabled", "fair", "famous", "fancy", "fast",
    "festive", "fine", "first", "flat", "floral", "fluffy", "flying", "fond", "formal", "fresh", "frosty",
    "frozen", "full", "funny", "gentle", "giant", "gifted", "glad", "glossy", "glowing", "golden", "good",
    "grand", "grateful", "great", "green", "happy", "hardy", "hazel", "helpful", "hidden", "high", "honest",
    "humble", "humming", "icy", "ideal", "indigo", "inland", "inner", "iron", "ivory", "jade", "jazzy",
    "jolly", "joyful", "juicy", "keen", "kind", "lavender", "leafy", "lemon", "level", "light", "lilac",
    "lime", "little", "lively", "lofty", "long", "lovely", "loyal", "lucky", "lunar", "magenta", "magic",
    "main", "major", "marine", "maroon", "mellow", "merry", "mighty", "mild", "mint", "misty", "modern",
    "modest", "mossy", "musical", "narrow", "neat", "new", "nimble", "noble", "nordic", "northern", "novel",
    "olive", "orange", "outer", "pale", "paper", "pastel", "patient", "peaceful", "pearl", "perfect", "pink",
    "plain", "playful", "polar", "polished", "polite", "popular", "prime", "proud", "purple", "quick",
    "quiet", "radiant", "rapid", "rare", "real", "regal", "rich", "ripe", "robust", "rosy", "round", "royal",
    "ruby", "rural", "rustic", "safe", "salty", "sandy", "satin", "scarlet", "seaside", "serene", "sharp",
    "shiny", "short", "silent", "silky", "silver", "simple", "sincere", "singing", "slender", "small",
    "smart", "smiling", "smooth", "snowy", "soft", "solar", "solid", "southern", "spicy", "splendid",
    "spotted", "square", "stable", "starry", "steady", "steep", "still", "stony", "striped", "strong",
    "sturdy", "summer", "breezy", "sunny", "super", "sweet", "swift", "tall", "tasty", "tender", "tidy",
    "tiny", "topaz", "tranquil", "tropical", "true", "trusty", "twin", "upbeat", "urban", "useful",
    "valiant", "vast", "velvet", "vintage", "violet", "vivid", "warm", "wavy", "western", "wide", "willing",
    "windy", "winter", "wise", "witty", "wooden", "woolly", "young", "zesty",
];

/// The second word, by the second byte of the id.
const SECOND: [&str; 256] = [
    "acorn", "anchor", "apple", "apron", "arrow", "aspen", "badger", "bagel", "balloon", "bamboo", "banana",
    "banjo", "basil", "basket", "beach", "beacon", "bean", "bear", "beaver", "beetle", "bell", "bench",
    "berry", "birch", "bison", "blanket", "bloom", "bonnet", "book", "boot", "bottle", "boulder", "bowl",
    "branch", "bread", "breeze", "brick", "bridge", "brook", "broom", "bucket", "buffalo", "butter",
    "button", "cabin", "cactus", "camel", "canal", "candle", "canoe", "canyon", "carpet", "carrot", "castle",
    "cedar", "cello", "chair", "cheese", "cherry", "circle", "cliff", "clock", "cloud", "clover", "coat",
    "coconut", "comet", "compass", "cookie", "corn", "cottage", "cotton", "crane", "crayon", "creek",
    "cricket", "crown", "curtain", "daisy", "deer", "desert", "diamond", "dolphin", "door", "dove", "dragon",
    "drum", "duck", "dune", "eagle", "easel", "echo", "elm", "falcon", "feather", "fern", "ferry", "fiddle",
    "field", "finch", "flag", "flower", "flute", "forest", "fountain", "fox", "frog", "garden", "garlic",
    "gate", "giraffe", "glacier", "glove", "goose", "grape", "grass", "guitar", "hammer", "harp", "hat",
    "hedge", "helmet", "heron", "hill", "honey", "horse", "igloo", "island", "ivy", "jacket", "jaguar",
    "jar", "kayak", "kettle", "kite", "kitten", "kiwi", "koala", "ladder", "lagoon", "lake", "lamp",
    "lantern", "lark", "laurel", "leaf", "lettuce", "lily", "lion", "lizard", "llama", "lobster", "lotus",
    "magnet", "mango", "maple", "meadow", "melon", "mirror", "moon", "moose", "mountain", "muffin",
    "mushroom", "napkin", "needle", "nest", "nut", "oak", "oasis", "oboe", "ocean", "onion", "orchard",
    "orchid", "otter", "owl", "paddle", "palm", "panda", "parrot", "peach", "peanut", "pebble", "pelican",
    "pencil", "penguin", "pepper", "piano", "pigeon", "pillow", "pine", "planet", "plum", "pocket", "pond",
    "pony", "poppy", "potato", "prairie", "pumpkin", "puppy", "puzzle", "quilt", "rabbit", "radish", "raft",
    "rainbow", "raven", "ribbon", "rice", "river", "robin", "rocket", "roof", "rope", "rose", "saddle",
    "saffron", "sailor", "salmon", "sandal", "scarf", "seagull", "shell", "shoe", "shovel", "skate",
    "sparrow", "spoon", "spruce", "squirrel", "stone", "sunset", "swan", "table", "teapot", "tiger",
    "tomato", "tower", "tractor", "trumpet", "tulip", "tunnel", "turtle", "umbrella", "valley", "violin",
    "walnut", "whale", "whistle", "willow", "window", "wolf", "yacht", "zebra",
];

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn both_sides_say_the_same_and_every_word_is_another() {
        let mut id = [7; 32];
        (id[0], id[1]) = (2, 175);
        // A fixed example: nodes of other versions have to derive the same name.
        assert_eq!(StatementId::from_bytes(id).spoken(), "amber-otter");
        let words: BTreeSet<&str> = FIRST.iter().chain(&SECOND).copied().collect();
        assert_eq!(words.len(), 512, "no word is in the lists twice");
        assert!(words.iter().all(|word| word.bytes().all(|byte| byte.is_ascii_lowercase())));
    }
}
