//! Codes as banks write them, codes that must be refused, and what holds for any text and any total.
//! `tests/cli/payment_codes.rs` of the workspace compares with packages that we did not write.

use hailmesh_pay::{CODE_BYTES_MAX, Payee, PayeeError, Scheme, cash, transfer};
use hailmesh_types::{AMOUNT_MAX, Amount, Money};
use proptest::prelude::*;
use proptest::sample::{Index, select};
use proptest::test_runner::{Config, RngSeed};

const SEED: u64 = 1;
const IBAN: &str = "DE89370400440532013000";
const MERCHANT: &str =
    "upi://pay?pa=q1@bank&pn=Test%20Cabs&mc=4121&tr=S1&tid=T1&mode=02&purpose=00&orgid=000000";
const CURRENCIES: [&str; 10] = ["BRL", "THB", "INR", "EUR", "IDR", "USD", "JPY", "KWD", "CLP", "IQD"];

fn money(minor: u64, currency: &str) -> Money {
    Money { amount: Amount::from_minor(minor).unwrap(), currency: currency.parse().unwrap() }
}

fn payee(text: &str) -> Payee {
    Payee::parse(text).unwrap_or_else(|error| panic!("{text:?}: {error}"))
}

fn field(tag: u8, value: &str) -> String {
    format!("{tag:02}{:02}{value}", value.chars().count())
}

/// A merchant's code of these fields, with a CRC that is computed bit by bit.
fn merchant(fields: &str) -> String {
    let body = format!("000201{fields}6304");
    let shift = |crc: u16, _| if crc & 0x8000 == 0 { crc << 1 } else { (crc << 1) ^ 0x1021 };
    let crc = body.bytes().fold(0xffff, |crc, byte| (0..8).fold(crc ^ (u16::from(byte) << 8), shift));
    format!("{body}{crc:04X}")
}

fn account(tag: u8, network: &str, id_tag: u8, id: &str) -> String {
    field(tag, &(field(0, network) + &field(id_tag, id)))
}

/// `amount` is a whole field, or empty.
fn pix(amount: &str, name: &str) -> String {
    let key = account(26, "br.gov.bcb.pix", 1, "maria@example.com");
    merchant(&format!("{key}520400005303986{amount}5802BR{}6005Natal62070503***", field(59, name)))
}

fn promptpay(initiation: &str, amount: &str) -> String {
    let phone = account(29, "A000000677010111", 1, "0066812345678");
    merchant(&format!("0102{initiation}{phone}5303764{amount}5802TH"))
}

fn qris(amount: &str) -> String {
    let id = account(51, "ID.CO.QRIS.WWW", 2, "ID1020012345678");
    merchant(&format!("010211{id}520441215303360{amount}5802ID5904BUDI6007JAKARTA"))
}

fn samples() -> Vec<String> {
    vec![
        pix("54047.50", "João"),
        promptpay("12", "54047.50"),
        qris(""),
        "upi://pay?pa=asha@okbank&pn=Asha+Devi&am=7".to_owned(),
        "upi://pay?pa=asha@okbank&pn=Asha&sign=QUJD".to_owned(),
        "asha@okbank".to_owned(),
        MERCHANT.to_owned(),
        format!("Name: João\nIBAN: {IBAN}"),
        format!("BCD\r\n001\r\n2\r\nSCT\r\nCOBADEFF\r\nJoão\r\n{IBAN}\r\nEUR7.5\r\n\r\n\r\nTaxi"),
        format!("{IBAN} João"),
        "MB WAY 912 345 678".to_owned(),
    ]
}

#[test]
fn pix_and_promptpay_get_the_amount_in_place_of_an_old_one() {
    for old in ["", "54047.50"] {
        let request = payee(&pix(old, "João")).request(money(1_414, "BRL"));
        assert_eq!((request.code, request.has_amount, request.link), (pix("540514.14", "João"), true, None));
    }
    for code in [promptpay("11", ""), promptpay("12", "54047.50")] {
        assert_eq!(payee(&code).code(), promptpay("11", ""));
        assert_eq!(payee(&code).request(money(9_000, "THB")).code, promptpay("12", "540590.00"));
    }
}

#[test]
fn a_length_in_bytes_is_read_and_kept() {
    let key = account(26, "br.gov.bcb.pix", 1, "k");
    let code = |amount: &str| merchant(&format!("{key}5303986{amount}5905João6005Natal"));
    assert_eq!(payee(&code("")).name(), "João");
    assert_eq!(payee(&code("")).request(money(100, "BRL")).code, code("54041.00"));
}

#[test]
fn an_amount_that_does_not_fit_is_left_to_the_payer() {
    let (brazil, europe) = (payee(&pix("54047.50", "Maria")), payee(&format!("{IBAN} Maria")));
    for (payee, total) in [
        (&brazil, money(0, "BRL")),
        (&brazil, money(500, "USD")),
        (&brazil, money(AMOUNT_MAX, "BRL")),
        (&europe, money(100_000_000_000, "EUR")),
    ] {
        let request = payee.request(total);
        assert_eq!((request.code.as_str(), request.has_amount), (payee.code(), false), "{total}");
    }
    assert_eq!(brazil.code(), pix("", "Maria"));
}

#[test]
fn qris_signed_links_and_unknown_codes_stay_as_they_are() {
    for (code, scheme, currency) in [
        (qris(""), Scheme::Qris, "IDR"),
        (merchant(&(account(26, "SG.PAYNOW", 2, "+6591234567") + "5303702")), Scheme::Other, "SGD"),
        ("upi://pay?pa=asha@okbank&pn=Asha+Devi&mc=4121&am=0.00&sign=QUJD".to_owned(), Scheme::Upi, "INR"),
        ("maria@example.com".to_owned(), Scheme::Other, "BRL"),
        ("https://example.com/pay".to_owned(), Scheme::Other, "EUR"),
        ("javascript:alert(1)".to_owned(), Scheme::Other, "EUR"),
        ("upi://mandate?pa=asha@okbank".to_owned(), Scheme::Other, "INR"),
    ] {
        let read = payee(&format!(" {code}\n"));
        let request = read.request(money(1_388_700, currency));
        assert_eq!((read.scheme(), &request.code, request.has_amount), (scheme, &code, false));
        assert_eq!(request.link, (scheme == Scheme::Upi).then_some(code));
    }
}

#[test]
fn a_upi_link_has_four_fields_and_none_of_a_stranger() {
    let read = payee("UPI://PAY?url=https://example.com&pn=Asha+%26am%3D9&pa=asha%40okbank&am=7&cu=USD");
    assert_eq!((read.name(), read.account()), ("Asha &am=9", "asha@okbank"));
    let link = read.request(money(12_050, "INR")).code;
    assert_eq!(link, "upi://pay?pa=asha@okbank&pn=Asha%20%26am%3D9&am=120.50&cu=INR");
    assert_eq!(payee("asha@okbank").code(), "upi://pay?pa=asha@okbank&pn=asha@okbank");
}

#[test]
fn an_iban_and_a_name_make_a_sepa_code() {
    for text in [format!("{IBAN} João Silva"), "de89 3704 0044 0532 0130 00, João Silva".to_owned()] {
        let code = payee(&text).request(money(1_410, "EUR")).code;
        assert_eq!(code, format!("BCD\n002\n1\nSCT\n\nJoão Silva\n{IBAN}\nEUR14.10"));
    }
    for iban in ["NO9386011117947", "NL91ABNA0417164300", "PT50000201231234567890154"] {
        assert_eq!(payee(&format!("{iban} A")).account(), iban);
    }
}

#[test]
fn what_cannot_serve_is_refused_with_its_reason() {
    use PayeeError::{Checksum, Damaged, Empty, FixedAmount, Hidden, Iban, Name, TooLong};
    let key = |id| account(26, "br.gov.bcb.pix", 1, id);
    for (text, error) in [
        (" \n".to_owned(), Empty),
        ("x".repeat(CODE_BYTES_MAX + 1), TooLong),
        (format!("upi://pay?pa=a@b&pn={}", "é".repeat(100)), TooLong),
        (format!("BCD\n002\n1\nSCT\n\nA\n{IBAN}\n\n\n\n{}", "é".repeat(140)), TooLong),
        ("pay\nme".to_owned(), Hidden),
        ("pay \u{202e}me".to_owned(), Hidden),
        ("upi://pay?pa=a@b&pn=A%0AB".to_owned(), Hidden),
        (format!("BCD\n002\n1\nSCT\n\nA\rB\n{IBAN}"), Hidden),
        (qris("").replace("BUDI", "BUDO"), Checksum),
        (qris("")[..60].to_owned(), Damaged),
        (merchant(&(key("shown") + &key("paid"))), Damaged),
        (merchant(&key("")), Damaged),
        ("upi://pay?pa=shown@bank&PA=paid@bank".to_owned(), Damaged),
        ("upi://pay?pn=Asha".to_owned(), Damaged),
        ("BCD\n002\n1\nSCT".to_owned(), Damaged),
        (qris("540525000"), FixedAmount),
        (merchant(&account(26, "br.gov.bcb.pix", 25, "example.com/1")), FixedAmount),
        ("upi://pay?pa=a@b&am=7&sign=QUJD".to_owned(), FixedAmount),
        (format!("{} Maria", IBAN.replace("89", "88")), Iban),
        (format!("{} Maria", &IBAN[..21]), Iban),
        (format!("{IBAN}0 Maria"), Iban),
        (IBAN.to_owned(), Name),
        (format!("{IBAN} {}", "a".repeat(71)), Name),
    ] {
        assert_eq!(Payee::parse(&text), Err(error), "{text:?}");
    }
    assert_eq!(payee(&"x".repeat(CODE_BYTES_MAX)).code().len(), CODE_BYTES_MAX);
}

/// A code as it arrives from a messenger, a mail or a bank's page.
fn wrapped(code: &str) -> Vec<String> {
    let (head, tail) = code.split_at(9);
    vec![
        format!("\u{200e}{code}\u{200f}"),
        format!("\u{feff}\u{202a}{code}\u{202c}\r\n"),
        format!("{head}\u{200b}\u{200d}{tail}"),
        format!("\"{code}\""),
        format!("“{code}”"),
        format!("<{code}>"),
        format!("Pague aqui: {code}"),
        format!("Pay here:\n{code}"),
        format!("Code: \"{code}\"."),
    ]
}

fn codes() -> [String; 7] {
    [
        pix("", "Maria da Silva"),
        promptpay("11", ""),
        qris(""),
        MERCHANT.to_owned(),
        "asha.devi@okbank".to_owned(),
        format!("BCD\n002\n1\nSCT\n\nMaria\n{IBAN}"),
        format!("{IBAN} Maria"),
    ]
}

#[test]
fn labels_quotes_and_invisible_marks_are_removed() {
    for code in codes() {
        for text in wrapped(&code) {
            assert_eq!(payee(&text).code(), payee(&code).code(), "{text:?}");
        }
    }
    for (text, code) in [
        ("Chave Pix: 123.456.789-09", "123.456.789-09"),
        ("E-mail: \"maria@example.com\"", "maria@example.com"),
        ("Pay me:\nhttps://example.com/pay", "https://example.com/pay"),
        ("UPI ID asha@okbank.", "upi://pay?pa=asha@okbank&pn=asha@okbank"),
    ] {
        assert_eq!(payee(text).code(), code);
    }
}

#[test]
fn a_line_break_is_repaired_or_refused() {
    for code in codes() {
        for (at, _) in code.char_indices().skip(1) {
            let text = format!("{}\n{}", &code[..at], &code[at..]);
            let read = Payee::parse(&text);
            assert!(
                read.is_ok() || !code.starts_with("000201") || text.contains(" \n") || text.contains("\n ")
            );
            assert!(read.ok().is_none_or(|read| read == payee(&code)), "{text:?}");
        }
    }
}

#[test]
fn a_code_without_its_beginning_or_its_end_is_refused() {
    for code in &codes()[..3] {
        let ends = (1..code.len() - 10).map(|at| &code[at..]).filter(|end| end.contains(char::is_alphabetic));
        for part in ends.chain((11..code.len()).map(|at| &code[..at])) {
            for text in [part.to_owned(), format!("Code: {part}")] {
                assert!(Payee::parse(&text).is_err(), "{text:?}");
            }
        }
    }
    let (sepa, grouped) = (&codes()[5], "DE89 3704 0044 0532 0130 00 Maria");
    let parts = (1..29).map(|at| &MERCHANT[at..]).chain((1..11).map(|at| &sepa[at..]));
    let parts = parts.chain([&grouped[1..], &grouped[2..], &grouped[..22], &IBAN[1..], &sepa[..30]]);
    let cut =
        ["upi://pay", "upi://pay?pa=q1", "upi://pay?pa=q1@bank&pn=Test%2", "upi://pay?pa=q1@bank&mc=41"];
    for part in parts.chain(cut).chain(["asha devi@okbank", "IBAN 3704 0044 0532 0130 00 Maria"]) {
        assert!(Payee::parse(part).is_err(), "{part:?}");
    }
    assert_eq!(Payee::parse(&format!("{} {}", qris(""), pix("", "Maria"))), Err(PayeeError::Damaged));
}

#[test]
fn an_iban_is_found_among_labels_and_lines() {
    let iban = "PT54 0000 0000 0000 0000 0012 3";
    for form in [
        "Ana Exemplo #",
        "#\nAna Exemplo",
        "Ana Exemplo\r\n#",
        "IBAN # Ana Exemplo",
        "IBAN:# - Ana Exemplo",
        "Ana Exemplo, IBAN: #",
        "Ana Exemplo (#)",
        "Name: Ana Exemplo IBAN: #",
        "Titular: Ana Exemplo\nIBAN: #\nBIC: EXMPPTPL\nBanco: Exemplo",
        "My IBAN is #, Ana Exemplo",
    ] {
        for written in [iban.to_owned(), iban.replace(' ', "-"), iban.replace(' ', "\u{a0}")] {
            let read = payee(&form.replace('#', &written));
            assert_eq!(
                (read.name(), read.account()),
                ("Ana Exemplo", iban.replace(' ', "").as_str()),
                "{form}"
            );
        }
        for wrong in [iban.replace("12 3", "12 4"), iban.replace("12 3", "12"), iban.replace("PT", "PX")] {
            assert_eq!(Payee::parse(&form.replace('#', &wrong)), Err(PayeeError::Iban), "{form} {wrong}");
        }
    }
    for unclear in ["Mein IBAN: #", "Ana Exemplo\n#\nThank you", "# #"] {
        assert_eq!(Payee::parse(&unclear.replace('#', iban)), Err(PayeeError::Name), "{unclear}");
    }
}

#[test]
fn a_merchant_keeps_its_fields_and_only_a_merchant_gets_a_link() {
    let link = |code: &str| payee(code).request(money(12_000, "INR")).link;
    assert_eq!(link(MERCHANT), Some(format!("{MERCHANT}&am=120.00&cu=INR")));
    assert_eq!(payee("upi://pay?pa=a@b&pn=A&mc=4121&tr=ORDER7&am=7").code(), "upi://pay?pa=a@b&pn=A&mc=4121");
    assert_eq!((link("asha@okbank"), link("upi://pay?pa=asha@okbank&mc=0000")), (None, None));
}

#[test]
fn keys_and_numbers_are_kept_for_copying_and_make_no_qr_code() {
    for (text, is_scannable) in [
        ("maria@example.com", false),
        ("de12ab34-1234-4567-89ab-0123456789ab", false),
        ("0812345678", false),
        ("1234567890123", false),
        ("MB WAY: 912 345 678", false),
        ("IBAN TR33 0006 1005 1978 6457 8413 26 Ali", false),
        ("https://example.com/pay?ref=DE1234567890", true),
        ("SPD*1.0*ACC:CZ6508000000192000145399*MSG:Taxi ride", true),
    ] {
        let read = payee(text);
        assert_eq!((read.scheme(), read.code(), read.is_scannable()), (Scheme::Other, text, is_scannable));
    }
    assert!(codes().iter().all(|code| payee(code).is_scannable()));
}

#[test]
fn a_bank_sends_no_fraction_of_a_rupiah() {
    assert_eq!(transfer(money(2_913_419, "IDR")), money(2_913_400, "IDR"));
    assert_eq!(transfer(money(2_347, "BRL")), money(2_347, "BRL"));
}

#[test]
fn debug_shows_no_account() {
    let read = payee("asha@okbank");
    assert!(!format!("{read:?} {:?}", read.request(money(100, "INR"))).contains("asha"));
}

#[test]
fn cash_is_rounded_down_to_coins() {
    for (total, currency, paid) in [
        (1_388_700, "IDR", 1_350_000),
        (30_000, "IDR", 30_000),
        (1_414, "EUR", 1_414),
        (1_414, "CHF", 1_410),
        (12_099, "INR", 12_000),
        (25_900, "VND", 25_000),
        (4_321, "CLP", 4_320),
        (1_234, "KWD", 1_230),
        (123_456, "MNT", 123_400),
        (3_100_000, "IQD", 3_000_000),
        (0, "IDR", 0),
    ] {
        assert_eq!(cash(money(total, currency)), money(paid, currency));
    }
}

fn totals() -> impl Strategy<Value = Money> {
    let minor = prop_oneof![0..100_000_u64, 0..=AMOUNT_MAX];
    (minor, select(&CURRENCIES[..])).prop_map(|(minor, currency)| money(minor, currency))
}

fn texts() -> impl Strategy<Value = String> {
    prop_oneof![4 => changed_samples(), 1 => ".{0,40}"]
}

/// Samples with some characters replaced. A merchant's code gets the right CRC again.
fn changed_samples() -> impl Strategy<Value = String> {
    let edits = prop::collection::vec((any::<Index>(), "[0-9a-cé東 \n%&=@+]{0,2}"), 0..3);
    (select(samples()), edits).prop_map(|(sample, edits)| {
        let fields = sample.strip_prefix("000201").map(|rest| &rest[..rest.len() - 8]);
        let mut parts: Vec<String> = fields.unwrap_or(&sample).chars().map(String::from).collect();
        for (at, new) in edits {
            *at.get_mut(&mut parts) = new;
        }
        if fields.is_some() { merchant(&parts.concat()) } else { parts.concat() }
    })
}

proptest! {
    #![proptest_config(Config {
        cases: 2_000,
        rng_seed: RngSeed::Fixed(SEED),
        failure_persistence: None,
        ..Config::default()
    })]

    #[test]
    fn a_code_for_a_ride_pays_the_same_account(text in texts(), total in totals()) {
        if let Ok(read) = Payee::parse(&text) {
            prop_assert_eq!(&payee(read.code()), &read, "seed {}", SEED);
            let request = read.request(total);
            let again = payee(&request.code);
            prop_assert_eq!((again.name(), again.account()), (read.name(), read.account()));
            prop_assert_eq!(request.has_amount, request.code != read.code());
            prop_assert!(!request.has_amount || request.code.contains(&total.number()));
            prop_assert!(request.link.is_none_or(|link| link.starts_with("upi://pay?")));
        }
    }

    #[test]
    fn a_wrong_digit_in_a_code_with_a_checksum_is_noticed(which in 0..4_usize, at: Index, by in 1..10_u8) {
        let codes = [pix("", "Maria"), promptpay("11", ""), qris(""), format!("{IBAN} Maria")];
        let mut bytes = codes[which].clone().into_bytes();
        let digits: Vec<usize> = (0..bytes.len()).filter(|at| bytes[*at].is_ascii_digit()).collect();
        let digit = &mut bytes[*at.get(&digits)];
        *digit = b'0' + (*digit - b'0' + by) % 10;
        prop_assert!(Payee::parse(str::from_utf8(&bytes).unwrap()).is_err(), "seed {}", SEED);
    }

    #[test]
    fn cash_is_never_more_than_the_total_and_more_than_half_of_it(total in totals()) {
        let paid = cash(total);
        let (paid_minor, minor) = (paid.amount.minor(), total.amount.minor());
        prop_assert!(paid_minor <= minor && (2 * paid_minor > minor || minor == 0), "seed {}", SEED);
        prop_assert_eq!((cash(paid), paid.currency), (paid, total.currency));
    }
}
