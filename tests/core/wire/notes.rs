//! NOTE and the payment file (P26): their bounds, and their golden vectors.

use std::sync::Arc;

use hailmesh_types::{AMOUNT_MAX, AgreementId, Amount, Role, Text};
use hailmesh_wire::limits::{NOTE_BYTES_MAX, NOTES_MAX};
use hailmesh_wire::site::{LiveLink, SiteToken};
use hailmesh_wire::{
    AnyStatement, Body, DecodeError, Kind, NetworkId, Note, NoteContent, Payment, PaymentFacts,
    PaymentMethod, PhoneNumber, Phrase, Receipt, Verified,
};
use serde_json::{Value, json};

use crate::ride::{DRIVER, Plan, RIDER, Ride, STRANGER, amount, at, key, public, sign};
use crate::vectors::{golden, hex, seal};

const SEPA: &str = "BCD\n002\n1\nSCT\n\nJoão Silva\nDE89370400440532013000";

fn agreement() -> AgreementId {
    Ride::honest(Plan::default()).confirm.body().agreement_id
}

fn note(counter: u8, content: &NoteContent) -> Note {
    Note::new(public(RIDER), at(900_000), agreement(), counter, content)
}

fn raw(content_type: u8, content: impl Into<Vec<u8>>) -> Note {
    Note { content_type, content: content.into(), ..note(0, &NoteContent::Phrase(Phrase::Okay)) }
}

fn payee(counter: u8, code: &str) -> Note {
    note(counter, &NoteContent::Payee(code.to_owned()))
}

fn paid(method: PaymentMethod, payee: Option<&Verified<Note>>) -> Note {
    note(2, &NoteContent::Paid { amount: amount(1_900), method, payee: payee.map(|payee| payee.id()) })
}

/// The content of a paid note.
fn sum(minor: u64, rest: &[u8]) -> Vec<u8> {
    [&minor.to_be_bytes(), rest].concat()
}

fn contents() -> Vec<NoteContent> {
    let named = Some(sign(DRIVER, payee(0, SEPA)).id());
    let mut all: Vec<_> = Phrase::ALL.iter().copied().map(NoteContent::Phrase).collect();
    all.extend([
        NoteContent::Text(Text::new("Di depan pintu 東 🚕").unwrap()),
        NoteContent::Text(Text::new("é".repeat(NOTE_BYTES_MAX / 2)).unwrap()),
        NoteContent::Payee(SEPA.to_owned()),
        NoteContent::Paid { amount: Amount::ZERO, method: PaymentMethod::Cash, payee: None },
        NoteContent::Paid { amount: Amount::MAX, method: PaymentMethod::Transfer, payee: named },
        NoteContent::Tip(amount(200)),
        NoteContent::Phone(PhoneNumber::from_text("+1 (212) 555-0100").unwrap()),
        NoteContent::PickupLabel(Text::new("Hotel Kämp").unwrap()),
        NoteContent::DropLabel(Text::new("x".repeat(200)).unwrap()),
    ]);
    all
}

/// What a later release may send: a node takes these, and shows nothing.
fn unknown() -> Vec<(&'static str, Note)> {
    vec![
        ("an unknown type", raw(200, [0xff; 3])),
        ("an unknown phrase", raw(1, [200])),
        ("an unknown way of paying", raw(4, sum(1, &[200]))),
    ]
}

fn malformed() -> Vec<(&'static str, Note, &'static str)> {
    let content = [
        ("no phrase", raw(1, [])),
        ("two phrases", raw(1, [1, 2])),
        ("an empty text", raw(2, "")),
        ("a text that is not UTF-8", raw(2, [0xc3])),
        ("a text with an escape", raw(2, "\u{1b}[2J")),
        ("a text that changes its direction", raw(2, "a\u{202e}b")),
        ("an empty payee", raw(3, "")),
        ("a payee that is not UTF-8", raw(3, [0xff])),
        ("paid in no way", raw(4, sum(1, &[]))),
        ("paid to half an id", raw(4, sum(1, &[1; 17]))),
        ("paid beyond any amount", raw(4, sum(AMOUNT_MAX + 1, &[1]))),
        ("a short tip", raw(5, [0; 7])),
        ("a tip beyond any amount", raw(5, sum(AMOUNT_MAX + 1, &[]))),
        ("a code that forwards calls", raw(6, "**21*5550100#")),
        ("a short number", raw(6, "11288")),
        ("a number of 16 digits", raw(6, "+1234567890123456")),
        ("a number with a space", raw(6, "+1 2125550100")),
        ("an empty label", raw(7, "")),
        ("too long a label", raw(8, "x".repeat(201))),
        ("a push token without a site", raw(10, [b'x'; 16])),
        ("a site with a space", raw(10, [b' '; 17])),
        ("a live link at too long a site", raw(11, [b'x'; 32 + 271])),
    ];
    let mut all: Vec<_> = content.into_iter().map(|(name, note)| (name, note, "P26.2")).collect();
    all.push(("a note too many", Note { counter: NOTES_MAX, ..raw(2, "a") }, "P26.1"));
    all.push(("too long a content", raw(200, [0; NOTE_BYTES_MAX + 1]), "P26.1"));
    all
}

fn file(paid: &Verified<Note>, payee: Option<&Verified<Note>>) -> Payment {
    Payment {
        paid: Arc::clone(paid.bytes()),
        before_refund: None,
        payee: payee.map(|payee| Arc::clone(payee.bytes())),
    }
}

fn good_payments() -> Vec<(&'static str, Payment)> {
    let first = sign(DRIVER, payee(0, SEPA));
    let transfer = sign(DRIVER, paid(PaymentMethod::Transfer, Some(&first)));
    vec![
        ("cash", file(&sign(DRIVER, paid(PaymentMethod::Cash, None)), None)),
        ("a transfer", file(&transfer, Some(&first))),
        ("a transfer whose payee is erased", file(&transfer, None)),
    ]
}

fn bad_payments() -> Vec<(&'static str, Payment, &'static str)> {
    let first = sign(DRIVER, payee(0, SEPA));
    let transfer = sign(DRIVER, paid(PaymentMethod::Transfer, Some(&first)));
    let cash = paid(PaymentMethod::Cash, None);
    let other = AgreementId::from_bytes([0xee; 32]);
    let main = NetworkId::of(&"main".parse().unwrap());
    // The paid note names these, so that nothing but their own fault refuses them.
    let named = |payee| file(&sign(DRIVER, paid(PaymentMethod::Transfer, Some(&payee))), Some(&payee));
    let mut forged = transfer.bytes().to_vec();
    *forged.last_mut().unwrap() ^= 1;
    let wrong = [
        ("a swapped payee", file(&transfer, Some(&sign(DRIVER, payee(0, "thief@bank"))))),
        ("a second payee", file(&transfer, Some(&sign(DRIVER, payee(1, "thief@bank"))))),
        ("a payee that is not named", file(&sign(DRIVER, cash.clone()), Some(&first))),
        ("a stranger's payee", named(sign(STRANGER, payee(0, SEPA)))),
        ("the payee of another ride", named(sign(DRIVER, Note { agreement_id: other, ..payee(0, SEPA) }))),
        ("a text as the payee", named(sign(DRIVER, raw(2, "thief@bank")))),
        ("the notes in the wrong order", file(&first, Some(&transfer))),
        ("paid, says the rider", file(&sign(RIDER, Note { to: public(DRIVER), ..cash.clone() }), None)),
        ("paid by another rider", file(&sign(DRIVER, Note { to: public(STRANGER), ..cash.clone() }), None)),
        ("paid for another ride", file(&sign(DRIVER, Note { agreement_id: other, ..cash.clone() }), None)),
        ("paid in another network", file(&Verified::sign(&key(DRIVER), main, cash), None)),
    ];
    let mut all: Vec<_> = wrong.into_iter().map(|(name, payment)| (name, payment, "P26.7")).collect();
    all.push((
        "a forged signature",
        Payment { paid: forged.into(), before_refund: None, payee: None },
        "P2.5",
    ));
    all
}

fn receipt() -> Receipt {
    Ride::honest(Plan::default()).receipt()
}

fn verified(bytes: &[u8]) -> Result<PaymentFacts, DecodeError> {
    Payment::decode(bytes)?.verify(&receipt().verify(&[]).unwrap())
}

#[test]
fn every_content_is_read_as_it_was_written_and_fits_a_statement() {
    for content in contents() {
        assert!(content.is_well_formed(), "{content:?}");
        let signed = sign(DRIVER, note(NOTES_MAX - 1, &content));
        assert!(signed.bytes().len() <= Kind::Note.bytes_max());
        assert_eq!(Note::decode_body(&signed.body().encode_body()).unwrap().read(), Some(content));
    }
    for content in [NoteContent::Text(Text::default()), NoteContent::Payee("x".repeat(NOTE_BYTES_MAX + 1))] {
        assert!(!content.is_well_formed(), "{content:?}");
    }
}

#[test]
fn what_a_later_release_may_say_is_taken_and_means_nothing() {
    for (name, note) in unknown() {
        assert_eq!(Note::decode_body(&note.encode_body()).expect(name).read(), None, "{name}");
    }
}

#[test]
fn a_malformed_note_is_refused_with_its_clause() {
    for (name, note, clause) in malformed() {
        assert_eq!(Note::decode_body(&note.encode_body()).expect_err(name).clause, clause, "{name}");
    }
}

#[test]
fn only_the_driver_speaks_of_payee_and_payment_and_only_the_rider_of_tip_and_places() {
    for content in contents() {
        let sides = [Role::Driver, Role::Rider].map(|side| content.may_come_from(side));
        let kind = content.content_type();
        assert_eq!(sides, [![5, 7, 8].contains(&kind), ![3, 4].contains(&kind)], "{content:?}");
    }
}

#[test]
fn a_payment_file_gives_the_amount_and_the_payee_that_the_driver_has_signed() {
    for (name, payment) in good_payments() {
        let facts = verified(&payment.encode()).expect(name);
        assert_eq!((facts.amount.amount, facts.at), (amount(1_900), at(900_000)), "{name}");
        assert_eq!(facts.payee.map(|code| code.0), payment.payee.map(|_| SEPA.to_owned()), "{name}");
    }
}

#[test]
fn a_swapped_foreign_or_second_payee_fails_and_so_does_any_other_word_than_the_drivers() {
    for (name, payment, clause) in bad_payments() {
        assert_eq!(verified(&payment.encode()).expect_err(name).clause, clause, "{name}");
    }
}

#[test]
fn no_byte_of_a_payment_file_can_change_go_or_be_added() {
    let (bytes, facts) = (good_payments()[1].1.encode(), receipt().verify(&[]).unwrap());
    let holds = |bytes: &[u8]| Payment::decode(bytes).and_then(|payment| payment.verify(&facts)).is_ok();
    assert!(holds(&bytes) && !holds(&[&bytes[..], &[0]].concat()));
    for at in 0..bytes.len() {
        let mut changed = bytes.clone();
        changed[at] ^= 1 << (at % 8);
        assert!(!holds(&changed) && !holds(&bytes[..at]), "byte {at}");
    }
}

fn meaning(content: &NoteContent) -> Value {
    match content {
        NoteContent::Phrase(phrase) => json!({ "phrase": phrase.name() }),
        NoteContent::Text(text) => json!({ "text": text.as_str() }),
        NoteContent::Payee(code) => json!({ "payee": code }),
        NoteContent::Paid { amount, method, payee } => {
            json!({ "paid": amount.minor(), "method": method.name(), "to": payee.map(|id| id.to_string()) })
        }
        NoteContent::Tip(amount) => json!({ "tip": amount.minor() }),
        NoteContent::Phone(number) => json!({ "phone": number.as_str() }),
        NoteContent::PickupLabel(label) => json!({ "pickup": label.as_str() }),
        NoteContent::DropLabel(label) => json!({ "drop": label.as_str() }),
        NoteContent::Agreed(amount) => json!({ "agreed": amount.minor() }),
        NoteContent::PushToken(push) => json!({ "push": hex(push.token.0), "site": push.site }),
        NoteContent::LiveLink(None) => json!({ "live": null }),
        NoteContent::LiveLink(Some(LiveLink { key, writer, .. })) => {
            json!({ "live": hex(writer.token.0), "key": hex(key.0), "site": writer.site })
        }
        other => panic!("{other:?} has no vector"),
    }
}

#[test]
fn vectors() {
    let known = contents().into_iter().zip(0..).map(|(content, counter)| note(counter, &content));
    let token = SiteToken::new("https://ride.example.org".to_owned(), [1; 16]);
    let later = [
        NoteContent::Agreed(amount(500)),
        NoteContent::PushToken(token.clone()),
        NoteContent::LiveLink(Some(LiveLink::new([2; 16], token))),
        NoteContent::LiveLink(None),
    ]
    .map(|content| note(0, &content));
    let valid = known.chain(unknown().into_iter().map(|(_, note)| note)).chain(later).map(|note| {
        let (counter, says) = (note.counter, note.read().as_ref().map(meaning));
        json!({ "counter": counter, "says": says, "envelope": hex(sign(DRIVER, note).bytes()) })
    });
    let refused = malformed().into_iter().map(|(name, note, clause)| {
        let bytes = seal(&key(DRIVER), Kind::Note.code(), &note.encode_body());
        assert_eq!(AnyStatement::decode(bytes.clone()).expect_err(name).clause, clause, "{name}");
        json!({ "name": name, "envelope": hex(bytes), "clause": clause })
    });
    golden("notes.json", &json!({ "valid": Value::from_iter(valid), "refused": Value::from_iter(refused) }));

    let receipt = hex(receipt().encode());
    let valid = good_payments().into_iter().map(|(name, payment)| {
        let PaymentFacts { amount, method, at, payee, .. } = verified(&payment.encode()).expect(name);
        let facts = json!({
            "amount": amount.amount.minor(), "currency": amount.currency.as_str(), "method": method.map(PaymentMethod::name),
            "at": at.as_millis(), "payee": payee.map(|code| code.0),
        });
        json!({ "name": name, "receipt": receipt, "payment": hex(payment.encode()), "facts": facts })
    });
    let invalid = bad_payments().into_iter().map(|(name, payment, clause)| {
        json!({ "name": name, "receipt": receipt, "payment": hex(payment.encode()), "clause": clause })
    });
    let (valid, invalid) = (Value::from_iter(valid), Value::from_iter(invalid));
    golden("payments.json", &json!({ "valid": valid, "invalid": invalid }));
}
