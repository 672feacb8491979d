//! The frames of mail, a relay's store, and the letters that the other side of a ride may seal (P33).

use aes_gcm::{AeadInOut as _, Aes128Gcm, KeyInit as _};
use hailmesh_market::Origin;
use hailmesh_market::mail::MailStore;
use hailmesh_market::tables::HashKey;
use hailmesh_types::{AgreementId, PeerKey, Role, Timestamp};
use hailmesh_wire::mail::{MailFrame, Mailbox, QueuedMessage, tag_of};
use hailmesh_wire::site::public_token;
use hailmesh_wire::{Frame, Opening, prefixed};

use crate::{Checked, Input, ensure, mutated, statement};

const AGREEMENT: [u8; 32] = [9; 32];
const SALT: [u8; 32] = [5; 32];

/// What opens a sealed letter.
pub type Open<'a> = &'a dyn Fn(&Mailbox, &[u8]) -> Option<QueuedMessage>;

/// Reads an input as a frame, as changes to a frame or a sealed letter, or as the text of a letter.
///
/// # Errors
/// What did not hold.
pub fn run(bytes: &[u8]) -> Checked {
    run_with(bytes, &Mailbox::open)
}

/// As [`run`], with another way to open letters.
///
/// # Errors
/// What did not hold.
pub fn run_with(bytes: &[u8], open: Open<'_>) -> Checked {
    let input = &mut Input::new(bytes);
    let mailbox = mailbox();
    match input.byte() % 4 {
        0 => frame(input.rest()),
        1 => frame(&mutated(&frames()[input.below(3)], &[], input)),
        2 => {
            let sealed = sealed_letter();
            let changed = mutated(&sealed, &[], input);
            ensure(open(&mailbox, &changed).is_some() == (changed == sealed), || {
                "a changed letter opens".to_owned()
            })
        }
        _ => {
            let letter =
                open(&mailbox, &seal_text(input.rest())).filter(|letter| *letter != QueuedMessage::default());
            let again = letter.as_ref().and_then(|letter| open(&mailbox, &mailbox.seal(letter)));
            ensure(again == letter, || "a letter changes when it is sealed again".to_owned())
        }
    }
}

/// A frame has one form, and a relay gives back exactly what was posted.
fn frame(bytes: &[u8]) -> Checked {
    let frame = match MailFrame::decode(bytes) {
        Ok(frame) => frame,
        Err(error) => return statement::names_a_clause(&error),
    };
    ensure(frame.encode() == bytes, || "mail in another than its one form".to_owned())?;
    ensure(Frame::decode(bytes).is_err(), || "bytes that are two frames".to_owned())?;
    let mut store = MailStore::new([], HashKey::new([1, 2]));
    let mut ask =
        |frame| store.answer(Timestamp::MIN, PeerKey::from_bytes([1; 32]), Origin::Loopback, frame).reply;
    ask(frame.clone());
    let MailFrame::Post { secret, sealed } = frame else { return Ok(()) };
    let address = public_token(&secret);
    let fetched = ask(MailFrame::Fetch(vec![(address, tag_of(&sealed).map(|byte| !byte))]));
    ensure(fetched == MailFrame::Mail { address, sealed }.encode(), || {
        "another letter than was posted".to_owned()
    })
}

fn mailbox() -> Mailbox {
    Mailbox::of(
        &AgreementId::from_bytes(AGREEMENT),
        &Opening { salt: SALT, content: Vec::new() },
        Role::Driver,
    )
}

/// Seals any bytes with the mailbox's key (P33.1).
fn seal_text(text: &[u8]) -> Vec<u8> {
    let hash = prefixed("hailmesh-mail-v1", &[&AGREEMENT, &SALT, b"driver"]);
    let cipher = Aes128Gcm::new_from_slice(&hash[16..]).expect("16 bytes");
    let nonce = [1; 12];
    let mut text = text.to_vec();
    let authenticator =
        cipher.encrypt_inout_detached(&nonce.into(), &[], text.as_mut_slice().into()).expect("a short text");
    [&nonce[..], &text, &authenticator].concat()
}

fn sealed_letter() -> Vec<u8> {
    let mut letter = QueuedMessage::default();
    letter.add(b"an envelope");
    mailbox().seal(&letter)
}

fn frames() -> [Vec<u8>; 3] {
    let address = mailbox().address();
    let frames = [
        mailbox().post(vec![7; 40]),
        MailFrame::Fetch(vec![(address, [0; 4]); 2]),
        MailFrame::Mail { address, sealed: vec![7; 40] },
    ];
    frames.map(|frame| frame.encode())
}

/// Inputs to begin with.
#[must_use]
pub fn seeds() -> Vec<(String, Vec<u8>)> {
    let frames = ["post", "fetch", "mail"]
        .into_iter()
        .zip(frames())
        .map(|(name, frame)| (name, [vec![0], frame].concat()));
    let text = [&[3, 1, 2, 1][..], &[8; 32], &[0, 3, 7, 7, 7, 0, 0]].concat();
    frames.chain([("letter", text)]).map(|(name, bytes)| (name.to_owned(), bytes)).collect()
}
