//! Uses the document of the API as other programs do: `client.py` validates it, generates a client
//! from it, and takes a ride with that client.

use std::fs;
use std::path::Path;
use std::process::Command;

use serde_json::Value;

use crate::process::{Place, texts};

#[test]
#[cfg_attr(
    any(lacks = "time", lacks = "client-generator"),
    ignore = "slow; set HAILMESH_TEST_ALL=1; needs openapi-python-client and openapi-spec-validator"
)]
fn a_generated_client_takes_a_ride() {
    let place = Place::new("client");
    let _nodes = [place.driver(&[]), place.rider(&[])];
    place.wait_offer(&place.home("rider"));
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("..");
    let mut command = Command::new(env!("PYTHON"));
    command.arg(root.join("crates/hailmesh-api/tests/contract/client.py"));
    command.arg(root.join("docs/openapi.json")).arg(place.path(""));
    for role in ["driver", "rider"] {
        let read = |name: &str| fs::read_to_string(place.home(role).join(name)).expect(name);
        let api: Value = serde_json::from_str(&read("api.json")).expect("JSON");
        command.arg(api["url"].as_str().expect("a URL")).arg(read("api-token").trim());
    }
    // A proxy from the environment must see neither the tokens nor the places.
    let output = command.env("NO_PROXY", "*").output().expect("Python is installed");
    let (text, errors) = texts(&output);
    assert!(output.status.success(), "{}\n{text}{errors}", output.status);
}
