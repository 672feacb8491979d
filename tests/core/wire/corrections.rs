//! The notes that correct a ride, and the correction file (P35): their bounds, and their golden vectors.

use std::sync::Arc;

use hailmesh_types::{AMOUNT_MAX, AgreementId, Amount, Role, StatementId};
use hailmesh_wire::CorrectionStep::{Agrees, Declines, Proposes};
use hailmesh_wire::{
    AnyStatement, Body, ChangeProof, CorrectionFacts, CorrectionNote, CorrectionProof, CorrectionStep,
    DecodeError, Kind, MovementKind, NetworkId, Note, NoteContent, PassengerState, Payment, PaymentMethod,
    PaymentTotals, Receipt, ReceiptFacts, RideEnding, Verified,
};
use serde_json::{Value, json};

use crate::ride::{DRIVER, Plan, RIDER, Ride, STRANGER, amount, at, key, public, sign};
use crate::vectors::{golden, hex, seal};

fn receipt() -> Receipt {
    Ride::honest(Plan::default()).receipt()
}

fn ride() -> ReceiptFacts {
    receipt().verify(&[]).unwrap()
}

/// A note of this side to the other.
fn note(by: u8, content: &NoteContent) -> Note {
    let agreement = Ride::honest(Plan::default()).confirm.body().agreement_id;
    Note::new(public(if by == DRIVER { RIDER } else { DRIVER }), at(900_000), agreement, 0, content)
}

fn ending(total: u64) -> RideEnding {
    RideEnding::new(true, amount(total), amount(250)).unwrap()
}

const fn correction(step: CorrectionStep, number: u8, ending: RideEnding) -> NoteContent {
    NoteContent::Correction(CorrectionNote { step, number, ending })
}

fn signed(by: u8, step: CorrectionStep, number: u8, ending: RideEnding) -> Arc<[u8]> {
    Arc::clone(sign(by, note(by, &correction(step, number, ending))).bytes())
}

const fn paid_again(amount: Amount, payee: Option<StatementId>) -> NoteContent {
    NoteContent::PaymentCorrected { amount, method: PaymentMethod::Transfer, payee }
}

fn totals(
    kind: MovementKind,
    is_correction: bool,
    sums: [u64; 3],
    payee: Option<StatementId>,
) -> NoteContent {
    let ([received, tipped, returned], method) = (sums.map(amount), PaymentMethod::Card);
    NoteContent::Totals(PaymentTotals { kind, is_correction, method, received, tipped, returned, payee })
}

fn contents() -> Vec<NoteContent> {
    let no_ride = RideEnding::new(false, Amount::ZERO, Amount::ZERO).unwrap();
    let highest = RideEnding::new(true, Amount::MAX, Amount::MAX).unwrap();
    let mut all = vec![
        correction(Proposes, 1, ending(1_830)),
        correction(Agrees, 2, no_ride),
        correction(Declines, u8::MAX, highest),
        paid_again(Amount::ZERO, None),
        paid_again(Amount::MAX, Some(StatementId::from_bytes([3; 32]))),
    ];
    all.extend(PassengerState::ALL.iter().copied().map(NoteContent::Passenger));
    all.extend([
        totals(MovementKind::Payment, false, [1_750, 200, 0], None),
        totals(MovementKind::Payment, true, [0; 3], None),
        totals(MovementKind::Refund, false, [1_200, 0, 400], Some(StatementId::from_bytes([3; 32]))),
        totals(MovementKind::Refund, true, [AMOUNT_MAX; 3], None),
        NoteContent::RefundConfirmed(amount(400)),
    ]);
    all
}

fn raw(content_type: u8, parts: &[&[u8]]) -> Note {
    Note { content_type, content: parts.concat(), ..note(DRIVER, &paid_again(Amount::ZERO, None)) }
}

/// What a later release may send: a node takes these, and shows nothing.
fn unknown() -> [Note; 2] {
    [raw(19, &[&[3]]), raw(20, &[&[0; 8], &[200]])]
}

fn malformed() -> Vec<(&'static str, Note)> {
    let [one, two, beyond] = [1, 2, AMOUNT_MAX + 1].map(u64::to_be_bytes);
    vec![
        ("an empty correction", raw(18, &[])),
        ("a correction without extras", raw(18, &[&[1, 1, 1], &two])),
        ("a byte after a correction", raw(18, &[&[1, 1, 1], &two, &one, &[0]])),
        ("step zero", raw(18, &[&[0, 1, 1], &two, &one])),
        ("a fourth step", raw(18, &[&[4, 1, 1], &two, &one])),
        ("proposal zero", raw(18, &[&[1, 0, 1], &two, &one])),
        ("neither a ride nor none", raw(18, &[&[1, 1, 2], &two, &one])),
        ("a total beyond any amount", raw(18, &[&[1, 1, 1], &beyond, &one])),
        ("extras above the total", raw(18, &[&[1, 1, 1], &one, &two])),
        ("no word on the passenger", raw(19, &[])),
        ("two words on the passenger", raw(19, &[&[1, 1]])),
        ("paid again in no way", raw(20, &[&one])),
        ("paid again to half an id", raw(20, &[&one, &[1; 17]])),
        ("paid again beyond any amount", raw(20, &[&beyond, &[1]])),
        ("totals without the refunds", raw(21, &[&[1, 1], &two, &one])),
        ("totals of a fifth step", raw(21, &[&[5, 1], &two, &one, &one])),
        ("a tip above the payments", raw(21, &[&[1, 1], &one, &two, &one])),
        ("refunds above the payments", raw(21, &[&[3, 1], &one, &one, &two])),
        ("half a confirmed refund", raw(22, &[&one[..4]])),
    ]
}

/// Each file with the totals that it proves: the signed one, and the claimed one.
fn good_files() -> Vec<(&'static str, CorrectionProof, [Option<u64>; 2])> {
    let by_driver = [signed(DRIVER, Proposes, 1, ending(1_830)), signed(RIDER, Agrees, 1, ending(1_830))];
    let by_rider = [signed(DRIVER, Agrees, 2, ending(900)), signed(RIDER, Proposes, 2, ending(900))];
    let crossed = signed(RIDER, Proposes, 1, ending(1_830));
    let claim = signed(DRIVER, Proposes, 2, ending(2_830));
    let file = |[drivers, riders]: [&[u8]; 2], claim| CorrectionProof::new(Some([drivers, riders]), claim);
    vec![
        ("the driver's proposal", file([&by_driver[0], &by_driver[1]], None), [Some(1_830), None]),
        ("the rider's proposal", file([&by_rider[0], &by_rider[1]], None), [Some(900), None]),
        ("two equal proposals", file([&by_driver[0], &crossed], None), [Some(1_830), None]),
        ("a claim", CorrectionProof::new(None, Some(&claim)), [None, Some(2_830)]),
        (
            "a correction and a later claim",
            file([&by_driver[0], &by_driver[1]], Some(&claim)),
            [Some(1_830), Some(2_830)],
        ),
    ]
}

fn bad_files() -> Vec<(&'static str, Vec<u8>, &'static str)> {
    let said = ending(1_830);
    let (proposal, yes) = (signed(DRIVER, Proposes, 2, said), signed(RIDER, Agrees, 2, said));
    let file =
        |drivers: &[u8], riders: &[u8], claim| CorrectionProof::new(Some([drivers, riders]), claim).encode();
    let answered = |answer: &[u8]| file(&proposal, answer, None);
    let agreed = |ending: Option<RideEnding>| answered(&signed(RIDER, Agrees, 2, ending.unwrap()));
    let claimed = |claim: &[u8]| CorrectionProof::new(Some([&proposal, &yes]), Some(claim)).encode();
    let body = note(RIDER, &correction(Agrees, 2, said));
    let other_ride = Note { agreement_id: AgreementId::from_bytes([9; 32]), ..body.clone() };
    let main = NetworkId::of(&"main".parse().unwrap());
    // An array of two: the format, and the driver's note.
    let one_sided = [&[0x82, 3, 0x58, proposal.len().try_into().unwrap()], &proposal[..]].concat();
    let wrong = [
        ("nothing", CorrectionProof::new(None, None).encode()),
        ("only the driver's note", one_sided),
        ("the driver's note twice", answered(&proposal)),
        ("the notes in the wrong order", file(&yes, &proposal, None)),
        ("declined", answered(&signed(RIDER, Declines, 2, said))),
        (
            "declined by both",
            file(&signed(DRIVER, Declines, 2, said), &signed(RIDER, Declines, 2, said), None),
        ),
        ("the answer to another proposal", answered(&signed(RIDER, Agrees, 1, said))),
        ("another total", agreed(Some(ending(1_831)))),
        ("other extras", agreed(RideEnding::new(true, said.total, Amount::ZERO))),
        ("a fee in place of a fare", agreed(RideEnding::new(false, said.total, said.extras))),
        ("a stranger's answer", answered(sign(STRANGER, body.clone()).bytes())),
        (
            "an answer to a stranger",
            answered(sign(RIDER, Note { to: public(STRANGER), ..body.clone() }).bytes()),
        ),
        ("an answer of another ride", answered(sign(RIDER, other_ride).bytes())),
        ("an answer of another network", answered(Verified::sign(&key(RIDER), main, body).bytes())),
        (
            "the yes to a claim as the answer",
            answered(sign(RIDER, note(RIDER, &NoteContent::Agreed(said.total))).bytes()),
        ),
        ("the rider's claim", claimed(&signed(RIDER, Proposes, 3, said))),
        ("a withdrawn claim", claimed(&signed(DRIVER, Declines, 3, said))),
        ("a claim that the correction has replaced", claimed(&signed(DRIVER, Proposes, 1, ending(2_830)))),
        ("the signed proposal as a claim", claimed(&proposal)),
    ];
    let mut forged = yes.to_vec();
    *forged.last_mut().unwrap() ^= 1;
    let mut all: Vec<_> = wrong.into_iter().map(|(name, file)| (name, file, "P35.6")).collect();
    all.push(("a forged signature", answered(&forged), "P2.5"));
    all
}

fn verified(bytes: &[u8], ride: &ReceiptFacts) -> Result<CorrectionFacts, DecodeError> {
    CorrectionProof::decode(bytes)?.verify(ride)
}

fn corrected_payment() -> Payment {
    let paid = sign(DRIVER, note(DRIVER, &paid_again(amount(500), None)));
    Payment { paid: Arc::clone(paid.bytes()), before_refund: None, payee: None }
}

/// The driver's note with this counter, in which it has received this much by transfer.
fn transfer_note(counter: u8, received: u64) -> Arc<[u8]> {
    let body = Note { counter, ..note(DRIVER, &paid_again(amount(received), None)) };
    Arc::clone(sign(DRIVER, body).bytes())
}

/// A file whose note with the counter 1 gives 1.00 of 5.00 back by card.
fn refunded_payment(before_refund: Option<Arc<[u8]>>) -> Payment {
    let refund =
        Note { counter: 1, ..note(DRIVER, &totals(MovementKind::Refund, false, [500, 0, 100], None)) };
    Payment { paid: Arc::clone(sign(DRIVER, refund).bytes()), before_refund, payee: None }
}

#[test]
fn a_refund_does_not_give_its_method_to_the_payment() {
    let method =
        |file: Payment| Payment::decode(&file.encode()).unwrap().verify(&ride()).map(|facts| facts.method);
    assert_eq!(method(refunded_payment(Some(transfer_note(0, 500)))).unwrap(), Some(PaymentMethod::Transfer));
    assert_eq!(method(refunded_payment(None)).unwrap(), None);
    for other in [transfer_note(2, 500), transfer_note(0, 400), refunded_payment(None).paid] {
        assert_eq!(method(refunded_payment(Some(other))).unwrap_err().clause, "P26.7");
    }
}

#[test]
fn every_content_is_read_as_it_was_written_and_only_from_its_side() {
    for content in contents() {
        assert!(content.is_well_formed(), "{content:?}");
        let sides = [Role::Driver, Role::Rider].map(|side| content.may_come_from(side));
        let expected =
            [![19, 22].contains(&content.content_type()), ![20, 21].contains(&content.content_type())];
        assert_eq!(sides, expected, "{content:?}");
        assert_eq!(Note::decode_body(&note(DRIVER, &content).encode_body()).unwrap().read(), Some(content));
    }
    for note in unknown() {
        assert_eq!(Note::decode_body(&note.encode_body()).unwrap().read(), None);
    }
}

#[test]
fn a_note_beyond_its_bounds_is_refused() {
    for (name, note) in malformed() {
        assert_eq!(Note::decode_body(&note.encode_body()).expect_err(name).clause, "P26.2", "{name}");
    }
    assert_eq!(RideEnding::new(true, amount(1), amount(2)), None);
}

#[test]
fn a_file_proves_what_both_have_signed_and_what_the_driver_claims() {
    for (name, file, totals) in good_files() {
        let facts = verified(&file.encode(), &ride()).expect(name);
        assert_eq!([facts.signed, facts.claimed], totals.map(|total| total.map(ending)), "{name}");
    }
}

#[test]
fn a_forged_foreign_or_mismatched_note_fails_the_file() {
    let ride = ride();
    for (name, file, clause) in bad_files() {
        assert_eq!(verified(&file, &ride).expect_err(name).clause, clause, "{name}");
    }
}

#[test]
fn no_byte_of_a_file_can_change_go_or_be_added() {
    let (bytes, ride) = (good_files().pop().unwrap().1.encode(), ride());
    let holds = |bytes: &[u8]| verified(bytes, &ride).is_ok();
    assert!(holds(&bytes) && !holds(&[&bytes[..], &[0]].concat()));
    for at in 0..bytes.len() {
        let mut changed = bytes.clone();
        changed[at] ^= 1 << (at % 8);
        assert!(!holds(&changed) && !holds(&bytes[..at]), "byte {at}");
    }
}

#[test]
fn no_file_is_taken_for_one_of_another_kind() {
    for (name, file, _) in good_files() {
        assert!(
            Payment::decode(&file.encode()).is_err() && ChangeProof::decode(&file.encode()).is_err(),
            "{name}"
        );
    }
    assert!(CorrectionProof::decode(&corrected_payment().encode()).is_err());
}

fn ending_json(ending: RideEnding) -> Value {
    json!({ "took_place": ending.took_place, "total": ending.total.minor(), "extras": ending.extras.minor() })
}

fn meaning(content: NoteContent) -> Value {
    match content {
        NoteContent::Correction(CorrectionNote { step, number, ending }) => {
            json!({ "correction": step.name(), "number": number, "ending": ending_json(ending) })
        }
        NoteContent::Passenger(state) => json!({ "passenger": state.name() }),
        NoteContent::PaymentCorrected { amount, method, payee } => json!({
            "paid": amount.minor(), "method": method.name(), "to": payee.map(|id| id.to_string()), "corrected": true,
        }),
        NoteContent::Totals(it) => json!({
            "paid": it.received.minor(), "tipped": it.tipped.minor(), "returned": it.returned.minor(), "of": it.kind.name(),
            "method": it.method.name(), "to": it.payee.map(|id| id.to_string()), "corrected": it.is_correction,
        }),
        NoteContent::RefundConfirmed(total) => json!({ "refund_confirmed": total.minor() }),
        other => panic!("{other:?} has no vector"),
    }
}

#[test]
fn vectors() {
    let known = contents().into_iter().map(|content| {
        let by = if content.may_come_from(Role::Driver) { DRIVER } else { RIDER };
        (by, note(by, &content))
    });
    let notes = known.chain(unknown().map(|note| (DRIVER, note))).map(|(by, note)| {
        json!({ "counter": 0, "says": note.read().map(meaning), "envelope": hex(sign(by, note).bytes()) })
    });
    let refused = malformed().into_iter().map(|(name, note)| {
        let bytes = seal(&key(DRIVER), Kind::Note.code(), &note.encode_body());
        assert_eq!(AnyStatement::decode(bytes.clone()).expect_err(name).clause, "P26.2", "{name}");
        json!({ "name": name, "envelope": hex(bytes), "clause": "P26.2" })
    });

    let (receipt, ride) = (hex(receipt().encode()), ride());
    let valid = good_files().into_iter().map(|(name, file, _)| {
        let CorrectionFacts { signed, claimed, .. } = file.verify(&ride).expect(name);
        let facts = json!({ "signed": signed.map(ending_json), "claimed": claimed.map(ending_json) });
        json!({ "name": name, "receipt": receipt, "correction": hex(file.encode()), "facts": facts })
    });
    let invalid = bad_files()
        .into_iter()
        .map(|(name, file, clause)| json!({ "name": name, "receipt": receipt, "correction": hex(file), "clause": clause }));
    let files = [corrected_payment(), refunded_payment(None), refunded_payment(Some(transfer_note(0, 500)))];
    let payments = files.map(|file| {
        let paid = file.verify(&ride).unwrap();
        assert_eq!(paid.amount.amount, amount(500));
        let facts = json!({
            "amount": 500, "currency": paid.amount.currency.as_str(), "method": paid.method.map(PaymentMethod::name),
            "at": paid.at.as_millis(), "payee": null,
        });
        json!({ "receipt": receipt, "payment": hex(file.encode()), "facts": facts })
    });
    let all = json!({
        "notes": Value::from_iter(notes), "refused": Value::from_iter(refused),
        "valid": Value::from_iter(valid), "invalid": Value::from_iter(invalid), "payments": payments,
    });
    golden("corrections.json", &all);
}
