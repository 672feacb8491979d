//! The names of the town's avenues, districts, streets and places.

/// Anticlockwise from the eastern avenue.
pub(super) const AVENUE_NAMES: [&str; 6] =
    ["Sunrise Avenue", "Highland Avenue", "Forest Avenue", "Railway Avenue", "Mill Avenue", "Harbour Avenue"];

/// Each wood beyond the ring road, with its direction in degrees anticlockwise from east.
pub(super) const WOODS: [(&str, f64); 4] =
    [("Beacon Wood", 40.0), ("North Forest", 97.0), ("Fox Wood", 155.0), ("South Common", 277.0)];

pub(super) struct DistrictNames {
    pub(super) district: &'static str,
    pub(super) park: Option<&'static str>,
    /// The first words of the names of streets and lanes.
    pub(super) street_stems: &'static str,
    /// The name of each place, and the key and value that say what it is.
    pub(super) places: &'static [(&'static str, &'static str, &'static str)],
}

pub(super) const OLD_TOWN: DistrictNames = DistrictNames {
    district: "Old Town",
    park: None,
    street_stems: "Abbey Market High Castle Bell Crown Well Gate Tower Chapel",
    places: &[
        ("Town Hall", "amenity", "townhall"),
        ("Cathedral", "amenity", "place_of_worship"),
        ("Market Hall", "amenity", "marketplace"),
        ("Grand Hotel", "tourism", "hotel"),
        ("Town Museum", "tourism", "museum"),
        ("Clock Tower Café", "amenity", "cafe"),
    ],
};

/// The district after each avenue.
pub(super) const DISTRICTS: [DistrictNames; AVENUE_NAMES.len()] = [
    DistrictNames {
        district: "Eastfield",
        park: Some("Orchard Park"),
        street_stems: "Apple Cherry Plum Pear Quince Walnut Almond Peach Fig Olive Hazel Damson Mulberry Lemon",
        places: &[
            ("General Hospital", "amenity", "hospital"),
            ("Eastfield School", "amenity", "school"),
            ("Sunrise Mall", "shop", "mall"),
            ("Orchard Pharmacy", "amenity", "pharmacy"),
            ("Fire Station", "amenity", "fire_station"),
        ],
    },
    DistrictNames {
        district: "College Hill",
        park: Some("Botanical Garden"),
        street_stems: "Comet Meteor Orbit Planet Lunar Solar Zenith Nova Aurora Eclipse Polar Vega Sirius Orion",
        places: &[
            ("University", "amenity", "university"),
            ("Public Library", "amenity", "library"),
            ("Observatory", "tourism", "attraction"),
            ("Youth Hostel", "tourism", "hostel"),
            ("Hilltop Restaurant", "amenity", "restaurant"),
        ],
    },
    DistrictNames {
        district: "Woodside",
        park: Some("Deer Park"),
        street_stems: "Oak Elm Ash Birch Cedar Maple Pine Willow Alder Beech Larch Rowan Poplar Linden",
        places: &[
            ("Zoo", "tourism", "zoo"),
            ("Stadium", "leisure", "stadium"),
            ("Woodside Clinic", "amenity", "clinic"),
            ("Corner Grocery", "shop", "supermarket"),
            ("Bus Terminal", "amenity", "bus_station"),
        ],
    },
    DistrictNames {
        district: "Millbrook",
        park: Some("Foundry Park"),
        street_stems: "Weaver Cooper Mason Baker Potter Tanner Smith Dyer Glover Miller Brewer Saddler Joiner Carter",
        places: &[
            ("Old Mill", "tourism", "attraction"),
            ("Post Office", "amenity", "post_office"),
            ("Police Station", "amenity", "police"),
            ("Railway Inn", "tourism", "hotel"),
            ("Swimming Pool", "leisure", "sports_centre"),
        ],
    },
    DistrictNames {
        district: "Riverside",
        park: Some("Meadow Park"),
        street_stems: "Heron Swan Otter Reed Kingfisher Teal Wren Lark Finch Robin Swift Crane Plover Curlew",
        places: &[
            ("Concert Hall", "amenity", "theatre"),
            ("Riverside Cinema", "amenity", "cinema"),
            ("Art Gallery", "tourism", "museum"),
            ("Savings Bank", "amenity", "bank"),
            ("Boathouse Café", "amenity", "cafe"),
        ],
    },
    DistrictNames {
        district: "Docklands",
        park: Some("Sailors' Green"),
        street_stems: "Anchor Compass Ferry Keel Mast Rope Sail Tide Wharf Pilot Cargo Beacon Rudder Galley",
        places: &[
            ("Fish Market", "amenity", "marketplace"),
            ("Aquarium", "tourism", "attraction"),
            ("Exhibition Centre", "amenity", "conference_centre"),
            ("Harbour Hotel", "tourism", "hotel"),
            ("Petrol Station", "amenity", "fuel"),
        ],
    },
];
