//! Uses the document of the API as other programs do: `client.py` validates it, generates a client
//! from it, and takes a ride with that client. The example of `docs/api.md` runs here, too.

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

#[test]
#[cfg_attr(lacks = "client-generator", ignore = "needs openapi-python-client and openapi-spec-validator")]
fn the_python_example_follows_a_ride_and_saves_its_receipt() {
    let place = Place::new("example");
    let _nodes = [place.driver(&[]), place.rider(&[])];
    let docs = Path::new(env!("CARGO_MANIFEST_DIR")).join("../docs");
    let run = |command: &mut Command| {
        let output = command.current_dir(place.path("")).env("PYTHONPATH", ".").output().expect("Python");
        let (text, errors) = texts(&output);
        assert!(output.status.success(), "{}\n{text}{errors}", output.status);
        text
    };
    // The hooks only format the generated code.
    fs::write(place.path("hooks.yaml"), "post_hooks: []").unwrap();
    let generate = "-m openapi_python_client generate --fail-on-warning --config hooks.yaml --meta none \
                    --output-path hailmesh_client --path";
    run(Command::new(env!("PYTHON")).args(generate.split(' ')).arg(docs.join("openapi.json")));
    place.wait_offer(&place.home("rider"));
    let receipt = place.path("ride.receipt");
    let arguments = [docs.join("examples/ride.py"), place.home("driver"), place.home("rider")];
    let text = run(Command::new(env!("PYTHON")).args(arguments).arg(&receipt));
    assert!(text.ends_with("rider: arrived\nrider: in_progress\nrider: completed\n"), "{text}");
    let facts = place.json(0, &["verify", receipt.to_str().unwrap()]);
    assert!(facts["states"].as_array().unwrap().contains(&"completed".into()), "{facts}");
}
