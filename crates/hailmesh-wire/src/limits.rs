//! Limits of everything that other parties can send (P4.1, P5, P13, P15, P20).

/// Maximum size in bytes of a statement other than EVIDENCE and REVOCATION (P4.1).
pub const STATEMENT_BYTES_MAX: usize = 1_024;
/// Maximum size in bytes of EVIDENCE and REVOCATION (P4.1).
pub const EVIDENCE_BYTES_MAX: usize = 4_096;
/// Maximum size in bytes of an exchange frame with its length and filler (P5.1).
pub const FRAME_BYTES_MAX: usize = 8_192;
/// The only sizes a frame may have on the wire (P5.1).
pub const FRAME_SIZES: [usize; 5] = [512, 1_024, 2_048, 4_096, 8_192];
/// Maximum number of attachments of a frame (P5.2).
pub const ATTACHMENTS_MAX: usize = 8;
/// Maximum number of further statements among the attachments (P5.3).
pub const ATTACHED_STATEMENTS_MAX: usize = 6;
/// Maximum content size in bytes of an opening (P5.3).
pub const OPENING_CONTENT_BYTES_MAX: usize = 768;
/// Maximum size in bytes of a receipt file (P10.1).
pub const RECEIPT_BYTES_MAX: usize = 16_384;
/// Maximum number of offers in the answer to NEAR (P15.4).
pub const NEAR_OFFERS_MAX: usize = 32;
/// Maximum number of topics that a peer may subscribe to (P20): those of a relay for a large city.
pub const TOPICS_MAX: usize = 512;
/// Maximum number of topics that a relay follows for all its peers together (P13.12).
pub const RELAY_TOPICS_MAX: usize = 16_384;
/// Maximum number of addresses in a statement (P2, table of types).
pub const ADDRS_MAX: usize = 3;
/// Maximum size in bytes of an address (P2, table of types).
pub const ADDR_BYTES_MAX: usize = 80;
/// Maximum number of certificates in a statement (P2, table of types).
pub const CERTS_MAX: usize = 2;
/// Maximum size in bytes of a certificate in a statement (P2, table of types).
pub const CERT_BYTES_MAX: usize = 288;
/// Maximum number of extensions of a statement (P2.11).
pub const EXTENSIONS_MAX: usize = 8;
/// Maximum size in bytes of one extension value (P2.11).
pub const EXTENSION_BYTES_MAX: usize = 128;
/// Maximum size in bytes of all extension values together (P2.11).
pub const EXTENSIONS_BYTES_MAX: usize = 256;
/// Maximum size in bytes of the proof in a `prev` (P3.5), hence of a RELEASE and a COSIGN.
pub const PROOF_BYTES_MAX: usize = 320;
/// Maximum number of notes of one side about an agreement (P26.1).
pub const NOTES_MAX: u8 = 30;
/// Maximum content size in bytes of a note (P26.1).
pub const NOTE_BYTES_MAX: usize = 600;
/// Maximum size in bytes of the photograph on a member's card (P27.4).
pub const PHOTO_BYTES_MAX: usize = 7_800;
/// Maximum size in bytes of a member's card, which must fit into one frame.
pub const CARD_BYTES_MAX: usize = 8_100;
