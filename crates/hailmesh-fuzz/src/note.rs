//! What the other side of a ride can say in a NOTE (P26): its content, a payment code in it, the payment file,
//! the change file and the correction file.

use ed25519_dalek::SigningKey;
use hailmesh_pay::{CODE_BYTES_MAX, Payee};
use hailmesh_types::{Amount, Money, Private, Text};
use hailmesh_wire::limits::{NOTE_BYTES_MAX, NOTES_MAX};
use hailmesh_wire::route::RouteNote;
use hailmesh_wire::{
    Body as _, ChangeProof, CorrectionFacts, CorrectionNote, CorrectionProof, CorrectionStep, DecodeError,
    Note, NoteContent, Payment, PaymentFacts, PaymentMethod, Receipt, ReceiptFacts, RideEnding, Signed,
    Verified,
};

use crate::statement::names_a_clause;
use crate::vectors::{RIDE, VECTORS, network};
use crate::{Checked, Finding, Input, ensure, mutated, seal};

/// The bytes that the keys of the golden vectors consist of: the driver's, the rider's and a stranger's.
const SIGNERS: [u8; 3] = [1, 2, 6];

const CODES: [&str; 7] = [
    "00020126390014br.gov.bcb.pix0117maria@example.com52040000530398654047.505802BR5914MARIA DA SILVA\
     6009SAO PAULO62070503***63043967",
    "00020101021129370016A0000006770101110113006681234567853037645802TH6304823E",
    "00020101021126630015COM.EXAMPLE.WWW011993600914123456789010210G1234567890303UMI51440014ID.CO.QRIS.WWW\
     0215ID10200123456780303UMI5204412153033605802ID5909OJEK BUDI6007JAKARTA6105101106304D0FF",
    "upi://pay?pa=asha%40okbank&pn=Asha+Devi&am=7.5",
    "upi://pay?pa=asha@okbank&sign=QUJD",
    "BCD\n002\n1\nSCT\n\nJoão\nDE89370400440532013000\nEUR7.5\n\n\nTaxi",
    "DE89 3704 0044 0532 0130 00 João",
];

const CHANGE: &[u8] =
    b"\x02\x01\x01\0\0\x24\xb8\0\x16\xe3\x60\0\0\0\0\0\0\x0a\xbe0123456789abcdef0123456789abcdef";

/// The content of each type, from 1 on.
const CONTENTS: [&[u8]; 20] = [
    &[2],
    "Di depan pintu 東".as_bytes(),
    b"asha@okbank",
    &[0, 0, 0, 0, 0, 0, 7, 108, 1],
    &[0, 0, 0, 0, 0, 0, 0, 200],
    b"+12125550100",
    b"Hotel",
    b"Station",
    &[0, 0, 0, 0, 0, 0, 1, 244],
    b"0123456789abcdefhttps://example.org",
    b"0123456789abcdef0123456789abcdefhttps://example.org",
    b"\x18lat\xfalon\x05Hotel\x18lat\xfalon\0",
    b"0123456789abcdef\x18lat\xfalon\x18lat\xfalon\x07Station",
    CHANGE,
    &[1; 33],
    &[1, 2],
    &[7; 64],
    &[1, 1, 1, 0, 0, 0, 0, 0, 0, 7, 38, 0, 0, 0, 0, 0, 0, 0, 250],
    &[1],
    &[0, 0, 0, 0, 0, 0, 1, 244, 1],
];

/// Checks a payment file against the receipt of its ride.
pub type Verifier<'a> = &'a dyn Fn(&Payment, &ReceiptFacts) -> Result<PaymentFacts, DecodeError>;

/// Checks a correction file against the receipt of its ride.
pub type CorrectionVerifier<'a> =
    &'a dyn Fn(&CorrectionProof, &ReceiptFacts) -> Result<CorrectionFacts, DecodeError>;

/// Changed contents, changed payment codes, and files of notes that are really signed.
///
/// # Errors
/// What did not hold.
pub fn run(bytes: &[u8]) -> Checked {
    run_with(bytes, &Payment::verify)
}

/// As [`run`], with this verifier.
///
/// # Errors
/// What did not hold.
pub fn run_with(bytes: &[u8], verify: Verifier<'_>) -> Checked {
    check(bytes, verify, &CorrectionProof::verify)
}

/// As [`run`], with this verifier of correction files.
///
/// # Errors
/// What did not hold.
pub fn run_with_corrections(bytes: &[u8], verify: CorrectionVerifier<'_>) -> Checked {
    check(bytes, &Payment::verify, verify)
}

fn check(bytes: &[u8], verify_payment: Verifier<'_>, verify_correction: CorrectionVerifier<'_>) -> Checked {
    let mut input = Input::new(bytes);
    match input.below(6) {
        0 => code(&String::from_utf8_lossy(input.rest()), 1_414),
        1 => {
            let minor = input.long();
            let (base, donor) = (input.pick(&CODES).unwrap_or(&""), input.pick(&CODES).unwrap_or(&""));
            code(&String::from_utf8_lossy(&mutated(base.as_bytes(), donor.as_bytes(), &mut input)), minor)
        }
        2 => content(&mut input),
        3 => payment(&mut input, verify_payment),
        4 => change(&mut input),
        _ => correction(&mut input, verify_correction),
    }
}

/// A code that is taken stays the same when it is read again, and no amount changes whom it pays.
fn code(text: &str, minor: u32) -> Checked {
    let Ok(payee) = Payee::parse(text) else { return Ok(()) };
    let is_stable = payee.code().len() <= CODE_BYTES_MAX && Payee::parse(payee.code()).as_ref() == Ok(&payee);
    ensure(is_stable, || format!("{text:?} is kept as {:?}, which is another code", payee.code()))?;
    ensure(!payee.name().chars().chain(payee.account().chars()).any(char::is_control), || {
        format!("{text:?} shows a control character")
    })?;
    let amount = Amount::from_minor(minor.into()).unwrap_or_default();
    for currency in ["BRL", "THB", "INR", "EUR", "IDR"].into_iter().flat_map(str::parse) {
        let request = payee.request(Money { amount, currency });
        let pays = |again: Payee| (again.name(), again.account()) == (payee.name(), payee.account());
        // The amount may take a code beyond the length that is read.
        let is_same = request.code.len() > CODE_BYTES_MAX || Payee::parse(&request.code).is_ok_and(pays);
        let is_safe = request.link.as_ref().is_none_or(|link| link.starts_with("upi://pay?"));
        ensure(is_same && is_safe, || format!("{text:?} becomes {:?}, {:?}", request.code, request.link))?;
    }
    Ok(())
}

fn about_the_ride(counter: u8, content: &NoteContent) -> Note {
    Note::new(RIDE.rider, RIDE.agreed_at, RIDE.agreement, counter, content)
}

/// A content has one encoding, and what is shown or dialled holds nothing that a terminal or a phone obeys.
fn content(input: &mut Input<'_>) -> Checked {
    let (at, counter) = (input.below(CONTENTS.len()), input.byte() % (NOTES_MAX + 2));
    let content_type = if input.chance(32) { input.byte() } else { at as u8 + 1 };
    let content = mutated(CONTENTS[at], input.pick(&CONTENTS).unwrap_or(&CONTENTS[0]), input);
    let note = Note { content_type, content, ..about_the_ride(counter, &NoteContent::Tip(Amount::ZERO)) };
    let read = match Note::decode_body(&note.encode_body()) {
        Ok(read) => read,
        Err(error) => return names_a_clause(&error),
    };
    let is_bounded = read.counter < NOTES_MAX && read.content.len() <= NOTE_BYTES_MAX;
    ensure(read == note && is_bounded, || format!("note {counter} of {} bytes", note.content.len()))?;
    let Some(says) = read.read() else { return Ok(()) };
    ensure(about_the_ride(counter, &says) == note, || format!("{says:?} in two encodings"))?;
    let is_plain = |text: &str| !text.is_empty() && Text::<NOTE_BYTES_MAX>::new(text).is_ok();
    let is_harmless = match &says {
        NoteContent::Text(text) => is_plain(text.as_str()),
        NoteContent::PickupLabel(label) | NoteContent::DropLabel(label) => is_plain(label.as_str()),
        NoteContent::Phone(number) => number.as_str().bytes().all(|b| b == b'+' || b.is_ascii_digit()),
        NoteContent::Correction(said) => said.number > 0 && said.ending.extras <= said.ending.total,
        NoteContent::Payee(text) => return code(text, 1_414),
        _ => true,
    };
    ensure(is_harmless, || format!("{says:?} holds {:?}", note.content))
}

/// Signs a note about the ride; now and then with another key, or about another ride.
fn signed(input: &mut Input<'_>, counter: u8, content: &NoteContent) -> Verified<Note> {
    let mut note = about_the_ride(counter, content);
    if input.chance(32) {
        note.agreement_id = hailmesh_types::AgreementId::from_bytes([input.byte(); 32]);
    }
    let signer = SIGNERS[if input.chance(32) { input.below(SIGNERS.len()) } else { 0 }];
    Verified::sign(&SigningKey::from_bytes(&[signer; 32]), network(), note)
}

/// What a payment file proves is what the driver has signed about this ride.
fn payment(input: &mut Input<'_>, verify: Verifier<'_>) -> Checked {
    let payees = [0, 1].map(|at| signed(input, at, &NoteContent::Payee(CODES[usize::from(at)].to_owned())));
    let (named, shown) = (payees.get(input.below(3)), payees.get(input.below(3)));
    let amount = Amount::from_minor(input.short().into()).unwrap_or_default();
    let (method, payee) = (PaymentMethod::Transfer, named.map(|it| it.id()));
    let paid = if input.chance(64) {
        let corrected = NoteContent::PaymentCorrected { amount, method, payee };
        corrected
            .payment()
            .filter(|_| amount.minor().is_multiple_of(2))
            .map_or(corrected, NoteContent::Totals)
    } else {
        NoteContent::Paid { amount, method, payee }
    };
    let paid = signed(input, 2, &paid).bytes().clone();
    let mut bytes =
        Payment { paid, before_refund: None, payee: shown.map(|note| note.bytes().clone()) }.encode();
    if input.chance(128) {
        bytes = mutated(&bytes, payees[1].bytes(), input);
    }
    let checked = Payment::decode(&bytes).and_then(|file| Ok((verify(&file, &RIDE)?, file)));
    let (facts, file) = match checked {
        Ok(checked) => checked,
        Err(error) => return names_a_clause(&error),
    };
    ensure(file.encode() == bytes, || "a payment file in another than its one form".to_owned())?;
    let drivers = |bytes: &[u8]| {
        let is_of_ride = |note: &Signed<Note>| {
            seal::fits(bytes) && (*note.signer(), note.body().agreement_id) == (RIDE.driver, RIDE.agreement)
        };
        let note = Signed::<Note>::decode(bytes).ok().filter(is_of_ride);
        note.ok_or_else(|| Finding("a note counts that is not the driver's about this ride".to_owned()))
    };
    let Some(hailmesh_wire::PaymentTotals { received: amount, payee: named, .. }) =
        drivers(&file.paid)?.body().read().and_then(|said| said.payment())
    else {
        return Err(Finding("paid without a paid note".to_owned()));
    };
    let payee = file.payee.as_deref().map(drivers).transpose()?.filter(|note| named == Some(note.id()));
    let code = facts.payee.map(|Private(code)| NoteContent::Payee(code));
    ensure(facts.amount.amount == amount && code == payee.and_then(|note| note.body().read()), || {
        "an amount or a payee that the paid note does not name".to_owned()
    })
}

/// A change file holds only with the rider's change and the driver's yes, byte for byte.
fn change(input: &mut Input<'_>) -> Checked {
    let blank = about_the_ride(0, &NoteContent::Tip(Amount::ZERO));
    let asked = Note { to: RIDE.driver, content_type: 14, content: CHANGE.to_vec(), ..blank };
    let signer = SIGNERS[if input.chance(32) { input.below(SIGNERS.len()) } else { 1 }];
    let asked = Verified::sign(&SigningKey::from_bytes(&[signer; 32]), network(), asked);
    let is_accepted = !input.chance(32);
    let answer = signed(input, 0, &NoteContent::Route(RouteNote::Answer(asked.id(), is_accepted)));
    let file = ChangeProof::new(asked.bytes(), answer.bytes()).encode();
    let bytes = if input.chance(128) { mutated(&file, answer.bytes(), input) } else { file.clone() };
    let parties = (*asked.signer(), *answer.signer(), answer.body().agreement_id);
    let is_true = is_accepted && bytes == file && parties == (RIDE.rider, RIDE.driver, RIDE.agreement);
    let facts =
        ChangeProof::decode(&bytes).and_then(|file| file.verify(&Receipt::decode(&VECTORS.receipts[0])?));
    ensure(facts.is_ok() == is_true, || format!("a change file gives {facts:?}"))?;
    facts.map(drop).or_else(|error| names_a_clause(&error))
}

/// A note of the driver (0) or the rider (1), and what it signs if it counts. Now and then one thing about it differs.
fn correction_note(
    input: &mut Input<'_>,
    side: usize,
    number: u8,
) -> (Verified<Note>, Option<(u8, RideEnding)>) {
    let [step, number, took_place, total, extras, signer, to, ride] = [0, number - 1, 0, 0, 0, 0, 0, 0]
        .map(|usual| if input.chance(16) { input.byte() % 3 } else { usual });
    let sum = |minor| Amount::from_minor(minor).unwrap_or_default();
    let ending = RideEnding::new(took_place == 0, sum(1_830 + u64::from(total)), sum(extras.into()));
    let ending = ending.expect("the extras are below the total");
    let said = CorrectionNote { step: CorrectionStep::ALL[usize::from(step)], number: number + 1, ending };
    let mut note = about_the_ride(0, &NoteContent::Correction(said));
    note.to = if (side == 0) == (to == 0) { RIDE.rider } else { RIDE.driver };
    if ride > 0 {
        note.agreement_id = hailmesh_types::AgreementId::from_bytes([ride; 32]);
    }
    let key = SigningKey::from_bytes(&[SIGNERS[(side + usize::from(signer)) % SIGNERS.len()]; 32]);
    let counts = [signer, to, ride] == [0; 3] && said.step != CorrectionStep::Declines;
    (Verified::sign(&key, network(), note), counts.then_some((said.number, ending)))
}

/// A correction file proves only an ending that both sides have signed about this ride, and a later one of the driver.
fn correction(input: &mut Input<'_>, verify: CorrectionVerifier<'_>) -> Checked {
    let (is_signed, is_claimed) = (!input.chance(32), input.chance(128));
    let [(drivers, by_driver), (riders, by_rider), (claim, claimed)] =
        [(0, 2), (1, 2), (0, 3)].map(|(side, number)| correction_note(input, side, number));
    let notes = is_signed.then_some([&drivers.bytes()[..], riders.bytes()]);
    let file = CorrectionProof::new(notes, is_claimed.then_some(claim.bytes())).encode();
    let bytes = if input.chance(64) { mutated(&file, claim.bytes(), input) } else { file.clone() };

    let signed = by_driver.filter(|_| is_signed && by_driver == by_rider);
    let claimed =
        claimed.filter(|(number, _)| is_claimed && signed.is_none_or(|(before, _)| before < *number));
    let is_true =
        (is_signed || is_claimed) && (signed.is_some(), claimed.is_some()) == (is_signed, is_claimed);
    let [signed, claimed] = [signed, claimed].map(|said| said.map(|(_, ending)| ending));
    match CorrectionProof::decode(&bytes).and_then(|read| Ok((verify(&read, &RIDE)?, read))) {
        // A changed file may have lost or gained a whole note, and still holds only notes that were signed.
        Ok((facts, read)) if bytes != file => {
            let is_signed =
                |said: Option<RideEnding>| said.is_none() || by_rider.map(|(_, ending)| ending) == said;
            ensure(read.encode() == bytes && is_signed(facts.signed), || {
                format!("a changed file gives {facts:?}")
            })
        }
        Ok((facts, _)) => ensure(is_true && (facts.signed, facts.claimed) == (signed, claimed), || {
            format!("a correction file gives {facts:?}")
        }),
        Err(error) => {
            ensure(!is_true || bytes != file, || format!("a true correction file is refused: {error}"))?;
            names_a_clause(&error)
        }
    }
}

/// Inputs to begin with: every code, every type of content, and the three files.
#[must_use]
pub fn seeds() -> Vec<(String, Vec<u8>)> {
    let codes =
        CODES.iter().zip(0..).map(|(code, at)| (format!("code-{at}"), [&[0], code.as_bytes()].concat()));
    let contents = (0..CONTENTS.len() as u8).map(|at| (format!("content-{at}"), vec![2, at]));
    let files =
        [("payment", 3), ("change", 4), ("correction", 5)].map(|(name, mode)| (name.to_owned(), vec![mode]));
    codes.chain(contents).chain(files).collect()
}
