//! S7: a receipt holds what both sides signed. A stranger can verify it.

use std::cell::RefCell;
use std::collections::BTreeSet;

use hailmesh_wire::Receipt;

use super::Checker;
use super::statements::CACHED_STATEMENTS_MAX;

thread_local! {
    /// Receipts that a thread has verified.
    static VERIFIED_RECEIPTS: RefCell<BTreeSet<Vec<u8>>> = const { RefCell::new(BTreeSet::new()) };
}

impl Checker {
    /// Checks that a receipt that a host holds verifies (S7).
    pub fn receipt(&mut self, host: usize, file: &[u8]) {
        if VERIFIED_RECEIPTS.with_borrow(|known| known.contains(file)) {
            return;
        }
        let facts = Receipt::decode(file).and_then(|receipt| receipt.verify_with(&[], &*self.signatures));
        match facts {
            Ok(_) => VERIFIED_RECEIPTS.with_borrow_mut(|known| {
                if known.len() >= CACHED_STATEMENTS_MAX {
                    known.clear();
                }
                known.insert(file.to_vec());
            }),
            Err(error) => self.violation("S7", format!("a receipt of host {host} does not verify: {error}")),
        }
    }
}
