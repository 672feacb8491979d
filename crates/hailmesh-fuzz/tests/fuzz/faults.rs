//! Every target finds seeded bugs. Decoders, judges and clusters with a bug replace the code that
//! ships, which has no switch for that.

use std::cell::RefCell;
use std::time::Duration;

use ed25519_dalek::SigningKey;
use hailmesh_fuzz::{
    Checked, admission, bounded, evidence, frame, handshake, mail, note, receipt, scenario, statement,
    target, vectors,
};
use hailmesh_market::admission::{Judgement, Stop};
use hailmesh_sim::cluster::SeededBug;
use hailmesh_sim_tools::trip_files::{Files, read_folder};
use hailmesh_types::{Private, PublicKey};
use hailmesh_wire::{
    AnyStatement, Frame, Note, Payment, Receipt, ReceiptFacts, SignatureTag, Signatures, Signed,
    SimulatedSignatures, evidence as proofs,
};

/// How long a fault may stay unnoticed.
const SEARCH_TIMEOUT: Duration = Duration::from_mins(1);

/// What the fault looked like, and after how many inputs.
fn finds(what: &str, name: &str, check: &dyn Fn(&[u8]) -> Checked) {
    let count = RefCell::new(0_u64);
    let counted = |bytes: &[u8]| {
        *count.borrow_mut() += 1;
        check(bytes)
    };
    match bounded::run(&counted, target(name), 1, u64::MAX, SEARCH_TIMEOUT) {
        Ok(ran) => panic!("{what}: not noticed in {} inputs", ran.drawn),
        Err(found) => {
            let message: String = found.finding.0.chars().take(120).collect();
            println!("{name}, {what}: {message} ({} bytes, {} inputs)", found.bytes.len(), count.borrow());
        }
    }
}

#[test]
fn a_decoder_that_takes_more_than_it_should() {
    finds("a byte behind the envelope is passed over", "statement", &|bytes| {
        statement::run_with(bytes, &|bytes| {
            AnyStatement::decode(bytes.clone()).or_else(|error| {
                bytes.split_last().map_or(Err(error), |(_, short)| AnyStatement::decode(short))
            })
        })
    });
    finds("a byte behind the frame is passed over", "frame", &|bytes| {
        frame::run_with(bytes, &|bytes| {
            Frame::decode(bytes)
                .or_else(|error| bytes.split_last().map_or(Err(error), |(_, short)| Frame::decode(short)))
        })
    });
}

#[test]
fn a_decoder_that_forgets_what_it_read() {
    finds("every statement is the one before", "statement", &|bytes| {
        let last: RefCell<Option<AnyStatement>> = RefCell::new(None);
        statement::run_with(bytes, &|bytes| {
            let read = AnyStatement::decode(bytes)?;
            Ok(last.borrow_mut().replace(read.clone()).unwrap_or(read))
        })
    });
}

#[test]
fn a_receipt_that_is_believed_unseen() {
    finds("what has once verified is believed", "receipt", &|bytes| {
        let known: RefCell<Option<ReceiptFacts>> = RefCell::new(None);
        receipt::run_with(bytes, &|bytes| {
            let receipt = Receipt::decode(bytes)?;
            let before = known.borrow().clone();
            let facts = before.map_or_else(|| receipt.verify(&[]), Ok)?;
            *known.borrow_mut() = Some(facts.clone());
            Ok((receipt, facts))
        })
    });
}

#[test]
fn a_payment_file_that_is_believed_too_soon() {
    finds("any payee is believed", "note", &|bytes| {
        note::run_with(bytes, &|file, ride| {
            let mut facts = Payment { payee: None, ..file.clone() }.verify(ride)?;
            let payee = file.payee.clone().map(Signed::<Note>::decode).transpose()?;
            facts.payee =
                payee.map(|note| Private(String::from_utf8_lossy(&note.body().content).into_owned()));
            Ok(facts)
        })
    });
    finds("any signer is taken for the driver", "note", &|bytes| {
        note::run_with(bytes, &|file, ride| {
            let mut ride = ride.clone();
            ride.driver = *Signed::<Note>::decode(file.paid.clone())?.signer();
            file.verify(&ride)
        })
    });
}

#[test]
fn a_correction_file_that_is_believed_too_soon() {
    finds("a claim is taken for a correction", "note", &|bytes| {
        note::run_with_corrections(bytes, &|file, ride| {
            let mut facts = file.verify(ride)?;
            facts.signed = facts.claimed.or(facts.signed);
            Ok(facts)
        })
    });
}

/// Takes every signature for a good one.
#[derive(Debug)]
struct Blind;

impl Signatures for Blind {
    fn tag(&self) -> SignatureTag {
        SimulatedSignatures::new([9; 32]).tag()
    }

    fn sign(&self, _: &SigningKey, _: &[u8]) -> [u8; 64] {
        [0; 64]
    }

    fn verify(&self, _: &PublicKey, _: &[u8], _: &[u8; 64]) -> bool {
        true
    }
}

#[test]
fn evidence_without_signatures() {
    finds("signatures are not checked", "evidence", &|bytes| {
        evidence::run_with(bytes, &|found| proofs::check(found, vectors::network(), &Blind))
    });
    finds("the accused is the first signer", "evidence", &|bytes| {
        evidence::run_with(bytes, &|found| {
            let mut other = found.clone();
            if let Some(Ok(first)) =
                found.statements.first().map(|bytes| AnyStatement::decode(bytes.as_slice()))
            {
                other.accused = *first.signer();
            }
            proofs::check(&other, vectors::network(), &hailmesh_wire::Ed25519)
        })
    });
}

#[test]
fn a_gate_that_lets_in_what_it_should_not() {
    let judge = |found: &hailmesh_wire::Evidence| {
        proofs::check(found, vectors::network(), &hailmesh_wire::Ed25519).map(|_| ())
    };
    let changed = |judgement: Judgement, stop: Stop| Judgement { verdict: stop.verdict(), stop, ..judgement };
    finds("forgeries are let in", "admission", &|bytes| {
        admission::run_with(bytes, &|gate, book, said| {
            let judgement = gate.judge(book, said.now, said.source, &said.topic, &said.heard, &judge);
            if judgement.stop == Stop::Signature { changed(judgement, Stop::None) } else { judgement }
        })
    });
    finds("the clock is an hour slow", "admission", &|bytes| {
        admission::run_with(bytes, &|gate, book, said| {
            let then = said.now - hailmesh_types::Duration::from_hours(1);
            gate.judge(book, then, said.source, &said.topic, &said.heard, &judge)
        })
    });
    finds("neighbours are blamed for what only this node knows", "admission", &|bytes| {
        admission::run_with(bytes, &|gate, book, said| {
            let judgement = gate.judge(book, said.now, said.source, &said.topic, &said.heard, &judge);
            let is_blamed = judgement.stop == Stop::CertificateNotShown;
            if is_blamed { changed(judgement, Stop::Certificate) } else { judgement }
        })
    });
    finds("an offer in the book is lost", "admission", &|bytes| {
        admission::run_with(bytes, &|gate, book, said| {
            let judgement = gate.judge(book, said.now, said.source, &said.topic, &said.heard, &judge);
            let first = book.drivers().next().map(|booked| *booked.key());
            if let Some(first) = first.filter(|_| book.len() > 2) {
                book.remove(&first);
            }
            judgement
        })
    });
}

#[test]
fn a_bug_in_the_code_around_a_marketplace() {
    // No journal comes from a backup here.
    for bug in SeededBug::ALL.into_iter().filter(|bug| *bug != SeededBug::KeepsLostKeys) {
        finds(&format!("{bug:?}"), "handshake", &|bytes| handshake::run_with(bytes, Some(bug)));
    }
}

#[test]
fn a_loader_that_takes_or_tells_too_little() {
    let load = |[nodes, edges, requests, vehicles]: [&[u8]; 4]| {
        let files = Files { nodes, edges, requests, vehicles };
        read_folder("fuzzed", "city", files, None).map_err(|error| error.to_string())
    };
    finds("errors name no file", "scenario", &|bytes| {
        scenario::run_with(bytes, &|files| load(files).map_err(|message| message.replace("city/", "")))
    });
    finds("lines are counted from the end", "scenario", &|bytes| {
        scenario::run_with(bytes, &|files| load(files).map_err(|message| message.replace("line ", "line 99")))
    });
    finds("cars are forgotten", "scenario", &|bytes| {
        scenario::run_with(bytes, &|files| {
            let mut scenario = load(files)?;
            scenario.vehicles.clear();
            Ok(scenario)
        })
    });
    finds("requests are in another order", "scenario", &|bytes| {
        scenario::run_with(bytes, &|files| {
            let mut scenario = load(files)?;
            scenario.requests.reverse();
            Ok(scenario)
        })
    });
}

#[test]
fn a_mailbox_that_opens_more_than_was_sealed() {
    finds("bytes behind a letter are passed over", "mail", &|bytes| {
        mail::run_with(bytes, &|mailbox, sealed| {
            mailbox.open(sealed).or_else(|| mailbox.open(sealed.get(..1_024)?))
        })
    });
}
