//! The hash of effects tells apart runs that the trace hash takes for equal.

use hailmesh_market::codes::Notice;
use hailmesh_market::{Output, Record, Update};
use hailmesh_sim::{City, effect_hash};
use hailmesh_types::{StatementId, Tariff};

#[test]
fn a_fare_that_differs_by_a_cent_changes_it() {
    let hashes = |base: u32| {
        let city = City::grid().drivers(5).minutes(10).tariff(Tariff { base, ..Tariff::default() });
        effect_hash::of(|| city.run().outcome().trace_hash)
    };
    let [usual, again, dearer] = [300, 300, 301].map(hashes);
    assert_eq!(usual, again);
    assert!(usual.0 == dearer.0 && usual.1 != dearer.1);
}

#[test]
fn a_record_a_notice_or_their_order_changes_it() {
    let record =
        |byte| Output::Persist(vec![Record::OutboxDone { statement: StatementId::from_bytes([byte; 32]) }]);
    let notice = |count| Output::Notify(Update::from(Notice::CarsSilent { count }));
    let runs =
        [[record(1), notice(5)], [record(2), notice(5)], [record(1), notice(6)], [notice(5), record(1)]];
    let hashes =
        runs.map(|run| effect_hash::of(|| run.iter().for_each(|effect| effect_hash::note(0, 0, effect))).1);
    assert_eq!(std::collections::BTreeSet::from(hashes).len(), hashes.len());
}
