//! `hailmesh coop report`: verifies the statements of members, and adds them up.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use hailmesh_coop::{STATEMENT_FILE_BYTES_MAX, SignedRide, StatementReading, Total};
use hailmesh_node::home::read_within;
use hailmesh_office::{Member, Office};
use hailmesh_types::{AgreementId, FileLimit, NetworkName};
use serde_json::{Value, json};

use crate::commands::statement::totals_json;
use crate::exit::{Exit, Failure};
use crate::output::{self, Output, one_line};

const FILE_LIMIT: FileLimit = FileLimit::mib((STATEMENT_FILE_BYTES_MAX >> 20) as u64);

/// What is wrong with a file, or with one of its lines.
struct Fault {
    file: String,
    line: Option<usize>,
    why: String,
}

/// The rides of the files that were read so far.
struct Report<'m> {
    network: NetworkName,
    members: &'m [Member],
    rides: BTreeMap<AgreementId, SignedRide>,
    /// How many rides an earlier file had already.
    repeated: u64,
    faults: Vec<Fault>,
}

pub(super) async fn run(office: &Office, files: &[PathBuf], out: Output) -> Result<Exit, Failure> {
    let members = office.members().await.map_err(Failure::failed)?;
    let network = office.profile().network;
    let mut report =
        Report { network, members: &members, rides: BTreeMap::new(), repeated: 0, faults: Vec::new() };
    for file in files {
        report.add(file);
    }
    if out.json {
        out.document(&report.document())?;
    } else {
        report.print(out)?;
    }
    match report.faults.len() {
        0 => Ok(Exit::Ok),
        count => {
            let faults = if count == 1 { "fault" } else { "faults" };
            let message =
                format!("{count} {faults} in the statements; the sums are those of members' valid receipts");
            Err(Failure::new(Exit::VerifyFailed, message)
                .hint("ask for an unchanged file of \"Save a statement\" or of `hailmesh statement`"))
        }
    }
}

impl Report<'_> {
    fn add(&mut self, path: &Path) {
        let fault = |line, why| Fault { file: path.display().to_string(), line, why };
        let StatementReading { rides, mut faults, .. } = match read_within(path, FILE_LIMIT) {
            Ok(bytes) => StatementReading::of(&bytes),
            Err(error) => return self.faults.push(fault(None, error.to_string())),
        };
        for (line, ride) in rides {
            if ride.network != self.network {
                faults.push((line, format!("a receipt of another network, {}", ride.network)));
            } else if !self.members.iter().any(|member| Some(member.identity) == ride.driver) {
                faults.push((line, "a receipt of a driver who is not a member".to_owned()));
            } else if let Some(known) = self.rides.get_mut(&ride.agreement) {
                // A later statement may know of a later dispute, or of the rider's signature.
                let is_disputed = known.is_disputed || ride.is_disputed;
                if known.is_driver_signed && !ride.is_driver_signed {
                    *known = ride;
                }
                known.is_disputed = is_disputed;
                self.repeated += 1;
            } else {
                self.rides.insert(ride.agreement, ride);
            }
        }
        faults.sort_by_key(|(line, _)| *line);
        self.faults.extend(faults.into_iter().map(|(line, why)| fault(Some(line), why)));
    }

    /// Every member with its sums, which are none without a ride.
    fn by_member(&self) -> impl Iterator<Item = (&Member, Vec<Total>)> {
        self.members.iter().map(|member| {
            (member, Total::of(self.rides.values().filter(|ride| ride.driver == Some(member.identity))))
        })
    }

    fn document(&self) -> Value {
        let members = self.by_member().map(|(member, totals)| {
            json!({
                "serial": member.serial,
                "key": member.identity.to_string(),
                "name": member.name,
                "plate": member.vehicle.plate,
                "totals": totals_json(&totals),
            })
        });
        let faults =
            self.faults.iter().map(|it| json!({ "file": it.file, "line": it.line, "detail": it.why }));
        json!({
            "members": members.collect::<Vec<_>>(),
            "totals": totals_json(&Total::of(self.rides.values())),
            "repeated": self.repeated,
            "faults": faults.collect::<Vec<_>>(),
        })
    }

    fn print(&self, out: Output) -> Result<(), Failure> {
        let row = |who: [String; 3], total: &Total| {
            let counts = [total.rides, total.disputed, total.driver_signed].map(|count| count.to_string());
            [&who[..], &counts, &[total.to_string()]].concat()
        };
        let (mut rows, mut without) = (Vec::new(), 0);
        for (member, totals) in self.by_member() {
            let texts = [&member.serial.to_string(), &member.name, &member.vehicle.plate];
            rows.extend(totals.iter().map(|total| row(texts.map(|text| one_line(text).into()), total)));
            without += usize::from(totals.is_empty());
        }
        let all = Total::of(self.rides.values());
        rows.extend(all.iter().map(|total| row(["total", "", ""].map(str::to_owned), total)));
        if rows.is_empty() {
            out.line("no ride of a member in these files")?;
        } else {
            out.table(&["MEMBER", "NAME", "PLATE", "RIDES", "DISPUTED", "DRIVER-SIGNED", "SUM"], rows)?;
        }
        if self.repeated > 0 {
            out.remark(format!("repeated rides, which count once: {}", self.repeated));
        }
        if without > 0 {
            out.remark(format!("members without a ride in these files: {without} of {}", self.members.len()));
        }
        for Fault { file, line, why } in &self.faults {
            let line = line.map_or_default(|line| format!(", line {line}"));
            output::say(one_line(&format!("{file}{line}: {why}")));
        }
        Ok(())
    }
}
