//! Admission at the edges of its rules: the last byte that fits, a ban of another key, a
//! certificate that brings no news.

use std::assert_matches;
use std::collections::BTreeSet;

use crate::common::*;
use ed25519_dalek::SigningKey;
use hailmesh_market::admission::{News, Stop};
use hailmesh_market::limits::{Limits, Rate};
use hailmesh_market::trust::certificates::Level;
use hailmesh_types::Role;
use hailmesh_wire::limits::STATEMENT_BYTES_MAX;
use hailmesh_wire::{
    AnyStatement, CredentialMode, Evidence, EvidenceKind, Extensions, Revocation, RiderOffer, Roles,
    ShiftCert, Topic, Verified,
};

fn issuer() -> SigningKey {
    key(1_000)
}

/// A node that knows an issuer.
fn guarded(limits: Limits) -> Node {
    Node::with(limits, 0, &[public(&issuer())])
}

fn offer_of(driver: u32, seq: u64) -> Vec<u8> {
    sign(&key(driver), driver_offer(seq, start(), home()))
}

#[test]
fn the_longest_message_is_read_and_one_byte_more_is_not() {
    let mut node = guarded(Limits::default());
    assert_eq!(node.hear(&vec![0; STATEMENT_BYTES_MAX]).stop, Stop::Envelope);
    assert_eq!(node.hear(&vec![0; STATEMENT_BYTES_MAX + 1]).stop, Stop::Size);
}

#[test]
fn a_ban_hits_only_the_key_that_it_names() {
    let mut node = guarded(Limits::default());
    node.admission.ban(start(), &public(&key(9)), None, true);
    assert_eq!(node.admission.bans(), 1);
    assert_eq!(node.hear(&offer_of(1, 1)).stop, Stop::None);
    assert_eq!(node.hear(&offer_of(9, 1)).stop, Stop::Banned);
}

#[test]
fn a_ban_of_a_key_without_an_issuer_gives_way_to_the_next() {
    let until = Some(start() + secs(3_600));
    for (mut node, is_credentialed) in [
        (guarded(Limits { bans: 1, ..Limits::default() }), false),
        (Node::new(Limits { bans: 1, ..Limits::default() }), true),
    ] {
        node.admission.ban(start(), &public(&key(1)), None, is_credentialed);
        node.admission.ban(start() + secs(1), &public(&key(2)), until, is_credentialed);
        assert!(node.admission.is_banned(&public(&key(2)), None, start() + secs(2)));
        assert!(!node.admission.is_banned(&public(&key(1)), None, start() + secs(2)));
    }
}

#[test]
fn messages_of_banned_authors_cost_their_peer_no_rate() {
    let one = Rate { every_us: 1_000_000, burst: 1 };
    let mut node = guarded(Limits { peer: one, ..Limits::default() });
    node.admission.ban(start(), &public(&key(9)), None, true);
    for seq in 1..5 {
        assert_eq!(node.hear(&offer_of(9, seq)).stop, Stop::Banned);
    }
    assert_eq!(node.hear(&offer_of(1, 1)).stop, Stop::None, "the peer has its token still");
}

#[test]
fn evidence_is_known_for_as_long_as_its_ban_lasts() {
    let mut node = guarded(Limits::default());
    let (accused, kind) = (public(&key(10)), EvidenceKind::E1);
    node.admission.punish(start(), &accused, None, false, kind);
    for (later, is_known) in [(60, true), (86_399, true), (86_400, false)] {
        let now = start() + secs(later);
        node.admission.expire(now);
        assert_eq!(node.admission.knows_evidence(&accused, kind), is_known, "{later}");
        assert_eq!(node.admission.is_banned(&accused, None, now), is_known, "{later}");
    }
}

#[test]
fn a_drivers_certificate_is_news_once_and_a_riders_never() {
    let mut node = guarded(Limits::default());
    let shifts = |news: &[News]| news.iter().filter(|news| matches!(news, News::Shift(_))).count();
    for (seq, expected) in [(1, 1), (2, 0)] {
        let offer = certify(driver_offer(seq, start(), home()), &key(1), &key(2), &issuer());
        let judgement = node.hear(&sign(&key(1), offer));
        assert_eq!((judgement.stop, shifts(&judgement.news)), (Stop::None, expected), "seq {seq}");
    }
    let vouched = credential(&public(&key(4)), CredentialMode::Accountable, 78);
    let vouched = Verified::sign(&issuer(), network_id(), vouched);
    let cert = ShiftCert { role: Role::Rider, ..shift_cert(&public(&key(3)), Some(&vouched)) };
    let cert = Verified::sign(&key(4), network_id(), cert);
    let offer = RiderOffer {
        cert_id: Some(cert.id()),
        certs: vec![cert.bytes().to_vec(), vouched.bytes().to_vec()],
        ..rider_offer(1, start(), cell_at(times_square(), 8))
    };
    let topic = Topic::riders(&network(), home());
    let judgement = node.hear_on(&topic, peer(1), &sign(&key(3), offer));
    assert_eq!((judgement.stop, shifts(&judgement.news)), (Stop::None, 0));
    assert_matches!(judgement.news[..], [News::Rider(_)]);
}

#[test]
fn an_offer_that_ends_at_this_moment_is_not_booked() {
    for (issued, booked) in [(start() - secs(120), 0), (start() - secs(119), 1)] {
        let mut node = guarded(Limits::default());
        let judgement = node.hear(&sign(&key(1), driver_offer(1, issued, home())));
        assert_eq!((judgement.stop, node.book.len(), judgement.news.len()), (Stop::None, booked, booked));
    }
}

#[test]
fn every_step_has_a_name_and_a_clause_of_its_own_and_is_counted() {
    let names: BTreeSet<&str> = Stop::ALL.iter().map(|stop| stop.name()).collect();
    assert_eq!(names.len(), Stop::ALL.len());
    for stop in Stop::ALL {
        assert!(stop.name().bytes().all(|c| c.is_ascii_lowercase() || c == b'_'), "{}", stop.name());
        assert!(stop.clause().starts_with("P13."), "{}", stop.clause());
    }
    let mut node = guarded(Limits::default());
    for bytes in [offer_of(1, 1), offer_of(1, 1), offer_of(2, 1), vec![0; 9], vec![1; 9]] {
        node.hear(&bytes);
    }
    let stats = node.admission.stats();
    assert_eq!((stats.heard(), stats.accepted(), stats.count(Stop::Envelope)), (5, 2, 2));
    assert_eq!(stats.stopped(), [("duplicate", 1), ("envelope", 2)].into());
}

#[test]
fn evidence_against_a_key_that_gets_an_issuer_later_stays() {
    let mut node = guarded(Limits { evidence: 2, ..Limits::default() });
    let kind = EvidenceKind::E1;
    for is_credentialed in [false, true, false] {
        node.admission.punish(start(), &public(&key(10)), None, is_credentialed, kind);
    }
    for accused in [11, 12, 13] {
        node.admission.punish(start() + secs(accused), &public(&key(accused)), None, false, kind);
    }
    assert!(node.admission.knows_evidence(&public(&key(10)), kind));
    assert!(node.admission.knows_evidence(&public(&key(13)), kind) && !known(&node, 11) && !known(&node, 12));
}

fn known(node: &Node, accused: u32) -> bool {
    node.admission.knows_evidence(&public(&key(accused)), EvidenceKind::E1)
}

#[test]
fn some_evidence_bans_for_good_and_some_for_a_day() {
    use EvidenceKind::{E1, E2, E3, E4a, E4b, E4c, E4d, E5a, E5b, E6, E7, E8, E9};
    let mut node = guarded(Limits::default());
    let day = Some(start() + secs(86_400));
    for kind in [E1, E2, E3, E4a, E4b, E4c, E7, E9] {
        assert_eq!(node.admission.punish(start(), &public(&key(1)), None, true, kind), None, "{kind:?}");
        assert_eq!(node.admission.punish(start(), &public(&key(2)), None, false, kind), day, "{kind:?}");
    }
    for kind in [E4d, E5a, E5b, E6, E8] {
        assert_eq!(node.admission.punish(start(), &public(&key(1)), None, true, kind), day, "{kind:?}");
    }
}

#[test]
fn evidence_with_a_certificate_of_a_later_version_is_not_rejected() {
    let mut node = guarded(Limits::default());
    let cert = ShiftCert {
        ext: Extensions::new(vec![(0x8001, vec![1])]).unwrap(),
        ..shift_cert(&public(&key(1)), None)
    };
    let certs = vec![sign(&key(2), cert)];
    let evidence = Evidence {
        kind: EvidenceKind::E1,
        accused: public(&key(1)),
        statements: vec![offer_of(1, 1)],
        certs,
        ext: Extensions::NONE,
    };
    let judgement = node.hear_on(&Topic::evidence(&network()), peer(1), &sign(&key(5), evidence));
    assert_eq!(judgement.stop, Stop::CertificateExtension);
}

#[test]
fn revocations_have_the_rate_of_evidence() {
    let one = Rate { every_us: 1_000_000, burst: 1 };
    let revocation = |seq| Revocation {
        seq,
        issued: start(),
        until: start() + secs(86_400),
        serials: vec![seq],
        ext: Extensions::NONE,
    };
    for limits in [
        Limits { peer_evidence: one, ..Limits::default() },
        Limits { evidence_rate: one, ..Limits::default() },
    ] {
        let mut node = guarded(limits);
        let stops: Vec<Stop> = (1..4)
            .map(|seq| {
                node.now = start() + hailmesh_types::Duration::from_millis(u32::from(seq == 3) * 1_000);
                let bytes = sign(&issuer(), revocation(seq));
                node.hear_on(&Topic::evidence(&network()), peer(1), &bytes).stop
            })
            .collect();
        assert_eq!(stops, [Stop::None, Stop::EvidenceRate, Stop::None]);
    }
}

#[test]
fn a_credential_vouches_only_for_its_role_and_its_time() {
    let (driver, identity, issuer) = (key(1), key(2), key(3));
    let shift = shift_cert(&public(&driver), None);
    for (roles, from, until, expected) in [
        (Roles::BOTH, shift.from, shift.until, Stop::None),
        (Roles::RIDER, shift.from, shift.until, Stop::Certificate),
        (Roles::BOTH, shift.from + secs(1), shift.until, Stop::Certificate),
        (Roles::BOTH, shift.from, shift.until - secs(1), Stop::Certificate),
    ] {
        let mut vouched = credential(&public(&identity), CredentialMode::Accountable, 1);
        (vouched.roles, vouched.from, vouched.until) = (roles, from, until);
        let vouched = Verified::sign(&issuer, network_id(), vouched);
        let cert = Verified::sign(&identity, network_id(), shift_cert(&public(&driver), Some(&vouched)));
        let mut offer = driver_offer(1, start(), home());
        (offer.cert_id, offer.certs) =
            (Some(cert.id()), vec![vouched.bytes().to_vec(), cert.bytes().to_vec()]);
        let mut node = Node::with(Limits::default(), 0, &[public(&issuer)]);
        assert_eq!(node.hear(&sign(&driver, offer)).stop, expected, "{roles:?} {from:?} {until:?}");
        // Receipts take the certificate from here.
        let (kept, is_valid) = (node.admission.certificates(), expected == Stop::None);
        assert_eq!(kept.bytes_of(&cert.id()), is_valid.then_some(&**cert.bytes()));
        assert_eq!((kept.len(), kept.is_empty()), if is_valid { (2, false) } else { (0, true) });
    }
}

#[test]
fn certificates_count_to_their_last_millisecond() {
    let driver = public(&key(1));
    let (shift, vouched) = (shift_cert(&driver, None), credential(&driver, CredentialMode::Pseudonymous, 1));
    for (until, bytes) in [(shift.until, sign(&key(2), shift)), (vouched.until, sign(&issuer(), vouched))] {
        let id = AnyStatement::decode(bytes.clone()).unwrap().id();
        let (mut admission, certs) = (guarded(Limits::default()).admission, [bytes]);
        let holds = [0, 1].map(|late_ms| {
            let now = until + hailmesh_types::Duration::from_millis(late_ms);
            admission.verify_certificates(now, &driver, Role::Driver, start(), Some(id), &certs).is_ok()
        });
        assert_eq!(holds, [true, false]);
    }
}

#[test]
fn an_offer_that_names_an_unknown_certificate_does_not_inherit_the_last_one() {
    let mut node = guarded(Limits::default());
    let level = |node: &Node| node.book.driver(&public(&key(1))).unwrap().level.name();
    node.hear(&sign(&key(1), certify(driver_offer(1, start(), home()), &key(1), &key(2), &issuer())));
    assert_eq!(level(&node), "L2");
    // What this node has seen of the key itself still counts.
    node.admission.remember(&public(&key(1)), Level::L1);
    let mut other = certify(driver_offer(2, start(), home()), &key(1), &key(3), &issuer());
    other.certs.clear();
    node.hear(&sign(&key(1), other));
    assert_eq!(level(&node), "L1");
}

#[test]
fn a_known_certificate_with_another_signature_is_checked_again() {
    let mut node = guarded(Limits::default());
    let mut offer = certify(driver_offer(1, start(), home()), &key(1), &key(2), &issuer());
    assert_eq!(node.hear(&sign(&key(1), offer.clone())).stop, Stop::None);
    offer.seq = 2;
    *offer.certs[0].last_mut().unwrap() ^= 1;
    assert_eq!(node.hear(&sign(&key(1), offer)).stop, Stop::CertificateSignature);
}
