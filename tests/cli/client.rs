//! Uses the document of the API as other programs do: `client.py` validates it, generates a client
//! from it, and takes a ride with that client. The examples of `docs/api.md` run here, too.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use serde_json::Value;

use crate::process::{AT, Place, program, text, texts};

#[test]
#[cfg_attr(
    any(lacks = "time", lacks = "client-generator"),
    ignore = "slow; set HAILMESH_TEST_ALL=1; needs openapi-python-client, openapi-spec-validator and pytest"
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
#[cfg_attr(
    lacks = "client-generator",
    ignore = "needs openapi-python-client, openapi-spec-validator and pytest"
)]
fn the_python_example_follows_a_ride_and_saves_its_receipt() {
    let place = Place::new("example");
    let _nodes = [place.driver(&[]), place.rider(&[])];

    generate(&place, "openapi.json", "hailmesh_client");
    place.wait_offer(&place.home("rider"));
    let receipt = place.path("ride.receipt");
    let arguments = [file("docs/examples/ride.py"), place.home("driver"), place.home("rider")];
    let text = run(&place, Command::new(env!("PYTHON")).args(arguments).arg(&receipt));
    assert!(text.ends_with("rider: arrived\nrider: in_progress\nrider: completed\n"), "{text}");
    let facts = place.json(0, &["verify", receipt.to_str().unwrap()]);
    assert!(facts["states"].as_array().unwrap().contains(&"completed".into()), "{facts}");
}

#[test]
#[cfg_attr(
    any(lacks = "time", lacks = "client-generator"),
    ignore = "slow; set HAILMESH_TEST_ALL=1; needs openapi-python-client, openapi-spec-validator and pytest"
)]
fn a_generated_client_of_a_fleet_takes_a_ride() {
    let place = Place::new("fleet-client");
    generate(&place, "fleet-openapi.json", "fleet_client");
    generate(&place, "openapi.json", "hailmesh_client");
    let _fleet = place.node(&["fleet", "--accept", "ask"]);
    let invite = place.json(0, &["--home", &text(&place.home("fleet")), "invite"]);
    let _hotel = place.node(&["rider", "--at", AT, "--bootstrap", invite["invite"].as_str().unwrap()]);
    let arguments = [file("tests/cli/fleet/whole_ride.py"), place.home("fleet"), place.home("rider")];
    assert_eq!(run(&place, Command::new(env!("PYTHON")).args(arguments)), "completed\n");
}

fn file(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("..").join(name)
}

/// The output of a command that must succeed in the folder of the generated clients.
fn run(place: &Place, command: &mut Command) -> String {
    let output =
        command.current_dir(place.path("")).env("PYTHONPATH", ".").output().expect("it is installed");
    let (text, errors) = texts(&output);
    assert!(output.status.success(), "{}\n{text}{errors}", output.status);
    text
}

fn generate(place: &Place, document: &str, package: &str) {
    // The hooks only format the generated code.
    fs::write(place.path("hooks.yaml"), "post_hooks: []").unwrap();
    let words =
        "-m openapi_python_client generate --fail-on-warning --config hooks.yaml --meta none --output-path";
    run(
        place,
        Command::new(env!("PYTHON"))
            .args(words.split(' '))
            .args([package, "--path"])
            .arg(file("docs").join(document)),
    );
}

fn test_the_desk(town: &str) {
    let place = Place::new("desk");
    generate(&place, "openapi.json", "hailmesh_client");
    generate(&place, "city-openapi.json", "city_client");
    let mut pytest = Command::new(env!("PYTHON"));
    let path = format!("{}:{}", program().parent().unwrap().display(), std::env::var("PATH").unwrap());
    pytest.env_clear().env("HOME", place.path("")).env("PATH", path);
    pytest.args(["-B", "-m", "pytest", "-p", "no:cacheprovider", "--basetemp=homes", "-k", town]);
    assert!(run(&place, pytest.arg(file("docs/examples/desk"))).contains("1 passed"));
}

#[test]
#[cfg_attr(
    lacks = "client-generator",
    ignore = "needs openapi-python-client, openapi-spec-validator and pytest"
)]
fn the_python_desk_passes_its_test_in_a_city() {
    test_the_desk("city");
}

#[test]
#[cfg_attr(
    any(lacks = "time", lacks = "client-generator"),
    ignore = "slow; set HAILMESH_TEST_ALL=1; needs openapi-python-client, openapi-spec-validator and pytest"
)]
fn the_python_desk_passes_its_test_with_real_nodes() {
    test_the_desk("real");
}

#[test]
#[cfg_attr(lacks = "client-generator-node", ignore = "needs node, and `npm ci --prefix .ci/readers`")]
fn a_typescript_client_compiles_with_only_the_fields_that_it_needs() {
    let place = Place::new("typescript");
    let modules = file(".ci/readers/node_modules");
    std::os::unix::fs::symlink(&modules, place.path("node_modules")).unwrap();
    for (document, types) in [("docs/openapi.json", "node.d.ts"), ("docs/city-openapi.json", "city.d.ts")] {
        run(
            &place,
            Command::new(modules.join(".bin/openapi-typescript")).arg(file(document)).args(["-o", types]),
        );
    }
    let source = r#"
        import createClient from "openapi-fetch";
        const node = createClient<import("./node").paths>();
        const city = createClient<import("./city").paths>();
        const at = { lat: 40, lon: -74 };
        await city.POST("/v1/nodes", { body: { name: "desk", role: "rider", at } });
        await node.PUT("/v1/orders/{order_key}", { params: { path: { order_key: "a" } }, body: { trip: { from: at } } });
        await node.PUT("/v1/offer", { body: { seats: 6 } });
        for (const entry of (await node.GET("/v1/feed")).data?.items ?? []) {
            await node.POST("/v1/rides/{id}/complete", { params: { path: { id: entry.ride_id } }, body: { extra: 200 } });
        }"#;
    fs::write(place.path("desk.ts"), source).unwrap();
    run(
        &place,
        Command::new(modules.join(".bin/tsc"))
            .args("--strict --noEmit --module preserve --target es2022 desk.ts".split(' ')),
    );
}
