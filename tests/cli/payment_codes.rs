//! Packages that we did not write make the codes of drivers, and read the codes for rides back to their totals.

use std::io::Write as _;
use std::path::Path;
use std::process::{Command, Stdio};

use hailmesh_pay::{Payee, Scheme};
use hailmesh_types::{Amount, Money};
use serde_json::{Value, json};

/// In hundredths, up to the most that all schemes take.
const TOTALS: [u64; 6] = [1, 90, 1_000, 1_414, 1_388_700, 99_999_999_999];

#[test]
#[cfg_attr(lacks = "code-readers-python", ignore = "needs the Python packages qriskit and segno")]
fn others_read_codes_of_qris_and_sepa() {
    read_back(env!("PYTHON"), "readers.py", &["qris", "sepa"]);
}

#[test]
#[cfg_attr(lacks = "code-readers-node", ignore = "needs node and the packages of .ci/readers")]
fn others_read_codes_of_pix_promptpay_and_upi() {
    read_back("node", "readers.mjs", &["pix", "promptpay", "upi"]);
}

fn read_back(program: &str, script: &str, schemes: &[&str]) {
    let drivers = run(program, script, "make", "");
    for scheme in schemes {
        assert!(drivers.iter().any(|driver| driver["scheme"] == *scheme), "no code of {scheme}");
    }
    let (mut asked, mut expected) = (Vec::new(), Vec::new());
    for driver in &drivers {
        let text = |field: &str| driver[field].as_str().expect(field);
        let payee = Payee::parse(text("code")).unwrap_or_else(|error| panic!("{driver}: {error}"));
        let (scheme, name, account) = (payee.scheme().name(), payee.name(), payee.account());
        assert_eq!((scheme, name, account), (text("scheme"), text("name"), text("account")));
        // A ride in another currency shows no amount, not even one that the driver's code had.
        let rides = TOTALS.map(|minor| (minor, text("currency"))).into_iter().chain([(1_414, "USD")]);
        for (minor, currency) in rides {
            let amount = Amount::from_minor(minor).unwrap();
            let request = payee.request(Money { amount, currency: currency.parse().unwrap() });
            if payee.scheme() == Scheme::Qris {
                assert_eq!(request.code, text("code"));
            }
            assert_eq!(request.has_amount, payee.scheme() != Scheme::Qris && currency != "USD", "{driver}");
            let amount = request.has_amount.then(|| format!("{}.{:02}", minor / 100, minor % 100));
            asked.push(json!({ "scheme": scheme, "code": request.code }));
            expected.push([json!(name), json!(account), json!(amount)]);
        }
    }
    let found = run(program, script, "read", &json!(asked).to_string());
    assert_eq!(found.len(), asked.len());
    for ((found, expected), asked) in found.iter().zip(expected).zip(asked) {
        assert_eq!(["name", "account", "amount"].map(|field| found[field].clone()), expected, "{asked}");
    }
}

fn run(program: &str, script: &str, mode: &str, input: &str) -> Vec<Value> {
    let script = Path::new(env!("CARGO_MANIFEST_DIR")).join("cli/payment_codes").join(script);
    let mut command = Command::new(program);
    command.arg(&script).arg(mode).stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
    let mut child = command.spawn().expect(program);
    let written = child.stdin.take().expect("a pipe").write_all(input.as_bytes());
    let output = child.wait_with_output().expect(program);
    assert!(output.status.success(), "{}: {}", script.display(), String::from_utf8_lossy(&output.stderr));
    written.expect("the script reads its input");
    serde_json::from_slice(&output.stdout).expect("a list")
}
