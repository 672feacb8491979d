//! The steps of a route, in the shape of OSRM's with `geometries=geojson`.

use hailmesh_node::roads::{Directions, Step};
use serde::Serialize;
use utoipa::ToSchema;

/// A manoeuvre, and the way to the next one.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct RouteStep {
    #[schema(inline)]
    maneuver: StepManoeuvre,
    /// Of the road after the manoeuvre; may be empty.
    name: String,
    /// The road's number.
    #[serde(rename = "ref", skip_serializing_if = "String::is_empty")]
    reference: String,
    /// Where its signs point to, such as `A 20: Port, Zoo`.
    #[serde(skip_serializing_if = "String::is_empty")]
    destinations: String,
    /// The number of the motorway exit.
    #[serde(skip_serializing_if = "String::is_empty")]
    exits: String,
    /// Metres.
    distance: f64,
    /// Seconds.
    duration: f64,
    #[schema(inline)]
    geometry: LineString,
    /// `driving`.
    mode: &'static str,
    /// `left` if the roundabouts of the map run clockwise, else `right`.
    driving_side: &'static str,
}

/// What to do at the start of a step.
#[derive(Debug, Serialize, ToSchema)]
struct StepManoeuvre {
    /// `depart`, `turn`, `continue`, `new name`, `end of road`, `fork`, `on ramp`, `off ramp`, `merge`, `roundabout`,
    /// `exit roundabout` or `arrive`. Take an unknown one for a `turn`.
    r#type: &'static str,
    /// `straight`, `uturn`, `left` or `right`, the last two also after `slight` or `sharp`.
    /// On `arrive`, the side of a place that is beside the road.
    #[serde(skip_serializing_if = "Option::is_none")]
    modifier: Option<&'static str>,
    /// Which exit of a roundabout to take, from 1.
    #[serde(skip_serializing_if = "Option::is_none")]
    exit: Option<u32>,
    /// Longitude and latitude.
    location: [f64; 2],
    /// Degrees clockwise from north.
    bearing_before: u32,
    /// The bearing after the manoeuvre, degrees.
    bearing_after: u32,
}

/// The course of a step.
#[derive(Debug, Serialize, ToSchema)]
struct LineString {
    /// `LineString`.
    r#type: &'static str,
    /// At least two points, each as longitude and latitude.
    coordinates: Vec<[f64; 2]>,
}

impl RouteStep {
    pub(crate) fn all(directions: &Directions) -> Vec<Self> {
        let json = |step: &Step| {
            let points = &directions.route.line[step.points.clone()];
            let mut coordinates: Vec<_> = points.iter().map(|point| [point.lon(), point.lat()]).collect();
            let (location, [bearing_before, bearing_after]) = (coordinates[0], step.bearings);
            coordinates.resize(points.len().max(2), location);
            let Step { manoeuvre, modifier, exit, .. } = *step;
            Self {
                maneuver: StepManoeuvre {
                    r#type: manoeuvre.name(),
                    modifier,
                    exit,
                    location,
                    bearing_before,
                    bearing_after,
                },
                name: step.name.clone(),
                reference: step.reference.clone(),
                destinations: step.destinations.clone(),
                exits: step.exits.clone(),
                distance: (step.dist_m * 10.0).round() / 10.0,
                duration: f64::from(step.time.as_millis()) / 1_000.0,
                geometry: LineString { r#type: "LineString", coordinates },
                mode: "driving",
                driving_side: if directions.is_left_hand { "left" } else { "right" },
            }
        };
        directions.steps.iter().map(json).collect()
    }
}
