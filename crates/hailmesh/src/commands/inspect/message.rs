//! Decodes a frame or a statement as a node would, and finds the first clause that its bytes break.

use hailmesh_types::Resolution;
use hailmesh_wire::mail::MailFrame;
use hailmesh_wire::{
    AnyStatement, AnyVerified, Attachment, CardFrame, ContactCard, DecodeError, DropPlace, Ed25519, Frame,
    FrameContent, Header, NetworkId, Opening, PickupPlace, Receipt, VehicleCard, unpad,
};
use minicbor::data::Type;
use serde_json::{Value, json};

use super::{fields, hex};

/// The first byte of an envelope: an array of six elements (P2.1).
const ENVELOPE_HEAD: u8 = 0x86;

#[derive(Default)]
pub(super) struct Inspection {
    /// The network that statements must be signed for, if the user has named one.
    pub(super) network: Option<NetworkId>,
    pub(super) first_fault: Option<DecodeError>,
}

impl Inspection {
    /// A padded frame begins with its length, whose first byte is zero.
    pub(super) fn message(&mut self, bytes: &[u8]) -> Value {
        match bytes.first() {
            Some(0) => self.check(unpad(bytes)).map_or(Value::Null, |frame| self.frame(frame)),
            Some(&ENVELOPE_HEAD) => self.statement(bytes),
            _ if begins_like_receipt(bytes) => self.receipt(bytes),
            _ => self.frame(bytes),
        }
    }

    /// Checks only the form, because `hailmesh verify` does the rest.
    fn receipt(&mut self, bytes: &[u8]) -> Value {
        let named = |error: DecodeError| DecodeError::new(error.clause, format!("a receipt: {}", error.what));
        self.check(Receipt::decode(bytes).map_err(named));
        Value::Null
    }

    fn check<T>(&mut self, result: Result<T, DecodeError>) -> Option<T> {
        result.map_err(|error| self.first_fault.get_or_insert(error)).ok()
    }

    fn require(&mut self, holds: bool, clause: &'static str, what: &str) {
        self.check(holds.then_some(()).ok_or_else(|| DecodeError::new(clause, what)));
    }

    fn frame(&mut self, bytes: &[u8]) -> Value {
        let is_of_extension = CardFrame::decode(bytes).is_ok() || MailFrame::decode(bytes).is_ok();
        let Some(frame) = (!is_of_extension).then(|| self.check(Frame::decode(bytes))).flatten() else {
            return fields::record(bytes, "version code payload attachments").unwrap_or_default();
        };
        let mut shown = match &frame.content {
            FrameContent::Statement(bytes) => {
                json!({ "frame": "STATEMENT", "statement": self.statement(bytes) })
            }
            FrameContent::Wait { ms } => json!({ "frame": "WAIT", "ms": ms }),
            FrameContent::None => json!({ "frame": "NONE" }),
            FrameContent::Position(_) => {
                let position = payload(bytes, "agreement_id lat lon heading speed accuracy time");
                json!({ "frame": "POSITION", "position": position })
            }
            FrameContent::Refused(reason) => json!({ "frame": "REFUSED", "reason": reason.name() }),
            FrameContent::Near(_) => json!({ "frame": "NEAR", "near": payload(bytes, "side cell skip") }),
            FrameContent::Offers(offers) => {
                json!({ "frame": "OFFERS", "offers": offers.iter().map(|offer| self.statement(offer)).collect::<Value>() })
            }
        };
        if !frame.attachments.is_empty() {
            shown["attachments"] =
                frame.attachments.iter().map(|attachment| self.attachment(attachment)).collect();
        }
        shown
    }

    fn attachment(&mut self, attachment: &Attachment) -> Value {
        let (name, checked, opening, names) = match attachment {
            Attachment::DriverOffer(bytes)
            | Attachment::Certificate(bytes)
            | Attachment::Statement(bytes) => {
                return json!({ "statement": self.statement(bytes) });
            }
            Attachment::BoardingSecret(secret) => return json!({ "boarding_secret": hex(secret) }),
            Attachment::PickupOpening(opening) => (
                "pickup",
                PickupPlace::from_opening(opening).map(drop),
                opening,
                "lat lon contact_commit peer addrs",
            ),
            Attachment::DropOpening(opening) => {
                ("drop", DropPlace::from_opening(opening).map(drop), opening, "lat lon note")
            }
            Attachment::ContactOpening(opening) => {
                ("contact", ContactCard::from_opening(opening).map(drop), opening, "name phone note")
            }
            Attachment::VehicleOpening(opening) => (
                "vehicle",
                VehicleCard::from_opening(opening).map(drop),
                opening,
                "plate model colour photo credential_salt",
            ),
        };
        self.check(checked);
        let Opening { salt, content } = opening;
        json!({ "salt": hex(salt), name: fields::record(content, names) })
    }

    fn statement(&mut self, bytes: &[u8]) -> Value {
        let Some(header) = self.check(Header::peek(bytes)) else { return Value::Null };
        let mut shown =
            json!({ "network_id": hex(header.network.as_bytes()), "signer": hex(&header.signer) });
        let Some(kind) = self.check(header.kind()) else { return shown };
        shown["kind"] = json!(kind.name());
        shown["body"] = fields::record(&bytes[header.body], &fields::of_body(kind)).unwrap_or_default();
        if let Some(statement) = self.check(AnyStatement::decode(bytes.to_vec())) {
            shown["id"] = json!(hex(statement.id().as_bytes()));
            self.check_statement(statement);
        }
        shown
    }

    /// The checks of P5.6 and the guards that need neither a clock nor another statement.
    fn check_statement(&mut self, statement: AnyStatement) {
        let is_of_network = self.network.is_none_or(|network| network == statement.network());
        self.require(is_of_network, "P5.6", "network_id is that of another network");
        self.require(
            statement.ext().unknown_critical().is_none(),
            "P2.11",
            "ext holds an unknown critical extension",
        );
        match self.check(statement.verify()) {
            Some(AnyVerified::Request(request)) => {
                let is_fine =
                    request.body().drop_cell.is_none_or(|cell| cell.resolution() == Resolution::TOPIC);
                self.require(is_fine, "P6.20", "drop_cell is not of resolution 7");
            }
            Some(AnyVerified::Accept(accept)) => {
                _ = self.check(accept.body().prev.check_driver(accept.body().slot, &Ed25519))
            }
            Some(AnyVerified::Confirm(confirm)) => {
                _ = self.check(confirm.body().prev.check_rider(confirm.body().slot))
            }
            _ => {}
        }
    }
}

/// A receipt has a name and a list after its version (P10.1), where a frame has a code and a payload.
fn begins_like_receipt(bytes: &[u8]) -> bool {
    let mut input = minicbor::Decoder::new(bytes);
    input.array().is_ok()
        && input.u8().is_ok()
        && matches!(input.datatype(), Ok(Type::Bytes | Type::String))
        && input.skip().is_ok()
        && input.array().is_ok()
}

/// The array in the payload of a frame that has been decoded.
fn payload(frame: &[u8], names: &str) -> Option<Value> {
    let mut input = minicbor::Decoder::new(frame);
    let (_length, _version, _code) = (input.array().ok()?, input.u8().ok()?, input.u8().ok()?);
    fields::record(input.bytes().ok()?, names)
}
