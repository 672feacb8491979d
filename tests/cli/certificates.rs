//! The site's TLS: orders by ACME and their failures, the days that are left, HSTS, and port 80.

use std::io::{BufRead as _, BufReader, Write as _};
use std::net::{TcpListener, TcpStream};
use std::path::Path;
use std::process::Command;
use std::sync::mpsc::{Receiver, channel};

use serde_json::Value;

use crate::machine::{api_answer, faketime};
use crate::process::{DEADLINE, Node, Place, finish, program, texts};
use crate::site::bundle;

const CERTIFICATE_FLAGS: [&str; 4] = ["--web-cert", "cert.pem", "--web-key", "key.pem"];

/// An authority that never answers by itself: its directory, and each connection after the head of its request.
fn authority() -> (String, Receiver<TcpStream>) {
    let (listener, (sender, requests)) = (TcpListener::bind("127.0.0.1:0").expect("a port"), channel());
    let directory = format!("http://{}/dir", listener.local_addr().expect("an address"));
    std::thread::spawn(move || {
        for stream in listener.incoming().flatten() {
            BufReader::new(&stream)
                .lines()
                .map_while(Result::ok)
                .take_while(|line| !line.is_empty())
                .for_each(drop);
            if sender.send(stream).is_err() {
                return;
            }
        }
    });
    (directory, requests)
}

fn relay(place: &Place, link: &str, more: &[&str]) -> Node {
    place.start(
        &[&["relay", "--store", "memory", "--web", link, "--web-bundle", &bundle(place)], more].concat(),
    )
}

/// The check of `doctor`.
fn certificate_check(place: &Place) -> Value {
    let report: Value = serde_json::from_slice(&place.run(&["doctor", "--json"]).stdout).expect("JSON");
    let checks = report["checks"].as_array().expect("checks");
    checks.iter().find(|check| check["name"] == "certificate").unwrap_or_else(|| panic!("{report}")).clone()
}

/// Writes a certificate that ends so many days from today, at midnight.
fn write_certificate(place: &Place, days: i64) {
    let end = jiff::Timestamp::now() + jiff::SignedDuration::from_hours(24 * days);
    let end = end.to_zoned_datetime(jiff::tz::TimeZone::UTC);
    let mut params = rcgen::CertificateParams::new(["localhost".to_owned()]).expect("a name");
    params.not_after =
        rcgen::date_time_ymd(end.year().into(), end.month().unsigned_abs(), end.day().unsigned_abs());
    let key = rcgen::KeyPair::generate().expect("a key");
    std::fs::write(place.path("cert.pem"), params.self_signed(&key).expect("signed").pem()).expect("written");
    std::fs::write(place.path("key.pem"), key.serialize_pem()).expect("written");
}

#[test]
#[cfg_attr(lacks = "pebble", ignore = "needs pebble and the Python package playwright")]
fn a_certificate_is_ordered_renewed_and_kept() {
    let place = Place::new("acme");
    crate::app::certificate(&place.path(""));
    let mut python = Command::new(env!("PYTHON"));
    python.arg("-B").arg(Path::new(env!("CARGO_MANIFEST_DIR")).join("web/certificates.py"));
    let run =
        python.arg(program()).arg(place.path("")).arg(bundle(&place)).output().expect("Python is installed");
    assert!(run.status.success(), "{:?}", texts(&run));
}

#[test]
fn a_refused_order_is_logged_with_its_cause_and_the_next_attempt() {
    let limited = r#"{"type":"urn:ietf:params:acme:error:rateLimited","detail":"too many certificates"}"#;
    for (head, body, cause, minutes) in [
        ("429 Too Many Requests\r\nRetry-After: 7200", limited, "too many certificates", 120),
        (
            "503 Service Unavailable\r\nRetry-After: Fri, 31 Dec 2100 23:59:59 GMT",
            "<p>Later",
            "answers 503",
            10_080,
        ),
        ("500 Internal Server Error\r\nRetry-After: 1", "", "answers 500", 15),
    ] {
        let (place, (directory, requests)) = (Place::new("refused"), authority());
        let relay = relay(&place, "https://localhost:0", &["--web-acme", &directory]);
        let mut request = requests.recv_timeout(DEADLINE).expect("it orders");
        write!(request, "HTTP/1.1 {head}\r\nContent-Length: {}\r\n\r\n{body}", body.len()).expect("sent");
        let line = relay.wait_line("no new certificate");
        assert!(line.contains(cause) && line.ends_with(&format!("retry_minutes={minutes}")), "{line}");
        assert_eq!(certificate_check(&place)["result"], "failed");
    }
}

#[test]
#[cfg_attr(lacks = "faketime", ignore = "needs faketime")]
fn an_order_without_an_answer_is_given_up_and_placed_again() {
    let (mut place, (directory, _unanswered)) = (Place::new("stalled"), authority());
    place.go_through(&["env", &format!("LD_PRELOAD={}", faketime()), "FAKETIME=+0 x400"]);
    let relay = relay(&place, "https://localhost:0", &["--web-acme", &directory]);
    for minutes in [15, 30] {
        let line = relay.wait_line("no new certificate");
        assert!(line.contains("no answer within 30 s") && line.ends_with(&format!("={minutes}")), "{line}");
    }
}

#[tokio::test]
async fn a_certificate_of_files_is_watched_until_it_is_replaced() {
    let place = Place::new("days");
    write_certificate(&place, 6);
    let relay = relay(&place, "https://localhost:0", &CERTIFICATE_FLAGS);
    let link = relay.wait_line("riders     https").split_whitespace().last().expect("a link").to_owned();
    relay.wait_ready();
    let check = certificate_check(&place);
    assert!(check["result"] == "warning" && check["detail"].to_string().contains("5 days left"), "{check}");
    assert!(api_answer(&place.home("relay"), "/metrics").contains("\nhailmesh_certificate_left_seconds "));

    let own = reqwest::Certificate::from_pem(&std::fs::read(place.path("cert.pem")).unwrap()).unwrap();
    let http = reqwest::Client::builder().no_proxy().tls_certs_only([own]).build().unwrap();
    for (path, status) in [("/", 200), ("/healthz", 200), ("/readyz", 200), ("/missing", 404)] {
        let answer = http.get(format!("{link}{path}")).send().await.unwrap();
        assert_eq!(answer.status(), status, "{path}");
        assert_eq!(answer.headers()["strict-transport-security"], "max-age=31536000", "{path}");
    }
    write_certificate(&place, -1);
    assert!(relay.wait_line("a check fails").contains("expired"));
    assert!(api_answer(&place.home("relay"), "/readyz").contains("these checks fail: certificate"));
}

#[test]
#[cfg_attr(lacks = "namespaces", ignore = "needs user namespaces and ip")]
fn port_80_leads_to_the_site_unless_it_is_taken_or_left_alone() {
    let mut holder = Command::new("unshare");
    holder.args(["-rn", "sh", "-c", "ip link set lo up && echo made && exec sleep 600"]);
    let holder = Node::spawn(holder);
    holder.wait_stdout(|line| line == "made");
    let inside = ["nsenter", "-t", holder.id(), "-U", "-n", "--preserve-credentials"];
    let [mut place, mut other] = ["redirect", "other"].map(Place::new);
    place.go_through(&inside);
    other.go_through(&inside);
    write_certificate(&place, 60);
    let get = || {
        let script = "exec 3<>/dev/tcp/127.0.0.1/80 && \
                      printf 'GET /drive?a=1 HTTP/1.0\\r\\nHost: other.example\\r\\n\\r\\n' >&3 && cat <&3";
        let mut command = Command::new(inside[0]);
        command.args(&inside[1..]).args(["bash", "-c", script]);
        texts(&finish(command)).0
    };
    let start = |more: &[&str]| {
        let relay = relay(&place, "https://localhost", &[&CERTIFICATE_FLAGS[..], more].concat());
        relay.wait_ready();
        relay
    };
    let redirecting = start(&[]);
    let answer = get();
    assert!(
        answer.contains(" 308 ") && answer.contains("location: https://localhost/drive?a=1\r\n"),
        "{answer}"
    );
    redirecting.kill();
    let leaving = start(&["--web-no-redirect"]);
    assert_eq!(get(), "");
    leaving.kill();
    let taker = relay(&other, "http://localhost:80", &[]);
    taker.wait_ready();
    start(&[]).wait_line("port 80 does not lead to the site");
}
