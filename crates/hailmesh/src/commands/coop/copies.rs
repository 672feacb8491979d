//! `hailmesh store adopt` and `forget` in the home of a co-op: they answer for the office and for its desk's node.

use hailmesh_node::home::Home;
use hailmesh_office::Office;

use crate::commands::key;
use crate::exit::Failure;
use crate::output::Output;

pub(in crate::commands) async fn adopt(home: &Home, out: Output) -> Result<(), Failure> {
    let _lock = home.lock().map_err(key::refused_home)?;
    Office::adopt(home.dir()).await?;
    out.remark("this office now counts as the original: delete the one that it was moved from");
    Ok(())
}

pub(in crate::commands) async fn forget(home: &Home, out: Output) -> Result<(), Failure> {
    let _lock = home.lock().map_err(key::refused_home)?;
    out.remark(if Office::forget_later_changes(home.dir()).await? {
        "this office now counts as a restored backup: its open bookings get no car until a clerk confirms them, and all \
         clerks are signed out\n\
         next: repeat the later revocations, and run `hailmesh coop sign --new-issuer --revocations-repeated`"
    } else {
        "the office is unchanged; at its next start, the desk gives up the rides that it cannot find"
    });
    Ok(())
}
