//! The list of message codes in the document.

use std::collections::BTreeMap;

use hailmesh_account::{AccountRefusal, BookingNotice};
use hailmesh_coop::OfficeRefusal;
use hailmesh_coop::booking::{BookingAlert, BookingRefusal};
use hailmesh_node::config::{PriceDoubt, TariffNotice};
use hailmesh_node::market::codes::{BoardingRefusal, Notice, Objection, Reason, Refusal, WaitsFor};
use hailmesh_pay::PayeeRefusal;
use hailmesh_types::InputRefusal;
use serde_json::json;
use utoipa::openapi::extensions::Extensions;
use utoipa::openapi::{Components, RefOr, Schema};

use crate::http::refusal::ApiRefusal;

type Codes = &'static [(&'static str, &'static [&'static str])];

/// Every enum of messages that reaches a client, by the kind of its messages.
const CODES: [(&str, Codes); 16] = [
    ("notice", Notice::CODES),
    ("notice", TariffNotice::CODES),
    ("notice", BookingNotice::CODES),
    ("notice", BookingAlert::CODES),
    ("reason", Reason::CODES),
    ("waits_for", WaitsFor::CODES),
    ("objection", Objection::CODES),
    ("refusal", Refusal::CODES),
    ("refusal", PriceDoubt::CODES),
    ("refusal", BoardingRefusal::CODES),
    ("refusal", InputRefusal::CODES),
    ("refusal", PayeeRefusal::CODES),
    ("refusal", OfficeRefusal::CODES),
    ("refusal", BookingRefusal::CODES),
    ("refusal", AccountRefusal::CODES),
    ("refusal", ApiRefusal::CODES),
];

/// Lists each code with its arguments in the schema `Message`, as `x-codes`.
///
/// # Panics
/// When two messages have the same code.
pub(super) fn list(components: &mut Components) {
    let Some(RefOr::T(Schema::Object(message))) = components.schemas.get_mut("Message") else { return };
    let mut all = BTreeMap::new();
    for (kind, codes) in CODES {
        for (code, args) in codes {
            let earlier = all.insert(code, format!("{kind}({})", args.join(", ")));
            assert!(earlier.is_none(), "two messages have the code {code}");
        }
    }
    message.extensions = Some(Extensions::from_iter([("x-codes", json!(all))]));
    let description = message.description.get_or_insert_default();
    description.push_str("\n`x-codes` has the kind of each code and the names of its arguments.");
}
