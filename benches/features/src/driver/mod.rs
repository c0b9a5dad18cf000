//! Runs the systems of each row by turns, and prints the tables.
//!
//! - `row`, `catalog`: the description of a row, and all rows
//! - `places`, `process`: the processes that run them
//! - `report`: the tables

use std::collections::BTreeSet;
use std::error::Error;
use std::time::{Duration, Instant};

use serde_json::json;
use treewarden_bench_support::{ErlangModule, JsonFile};

pub(crate) use self::catalog::rows;
use self::places::Places;
use self::report::Results;
use self::row::{Case, Entry, Row};

mod catalog;
mod places;
mod process;
mod report;
mod row;

type Failure = Box<dyn Error>;

/// The options of a comparison.
pub(crate) struct Plan {
    pub(crate) rows: Vec<Row>,
    pub(crate) rounds: usize,
    pub(crate) run_time: Duration,
    pub(crate) json: JsonFile,
}

/// Runs the comparison, and prints its tables. It fails if any run has failed.
pub(crate) fn compare(mut plan: Plan) -> Result<(), Failure> {
    let erlang = ErlangModule::compile("features", include_str!("../../../erlang/features.erl"))?;
    if erlang.is_none() {
        println!("erlc is not in the path: Erlang is left out.\n");
    }
    let is_available = |peer: &Entry| match peer.name.as_str() {
        "ractor" => cfg!(feature = "ractor"),
        _ => erlang.is_some() || !peer.case.setup.place.is_erlang(),
    };
    for row in &mut plan.rows {
        row.peers.retain(is_available);
    }

    let mut places = Places::new(erlang, plan.run_time);
    let mut results = Results::default();
    let mut failed: BTreeSet<&Case> = BTreeSet::new();
    let started = Instant::now();
    for round in 0..plan.rounds {
        // A plaintext case is also the peer of its row with TLS, but runs once in a round.
        let mut finished = BTreeSet::new();
        for row in &plan.rows {
            for entry in turns(row, round) {
                if failed.contains(&entry.case) || !finished.insert(&entry.case) {
                    continue;
                }
                match places.run(&entry.case) {
                    Ok(run) => results.add(&entry.case, run),
                    Err(error) => {
                        eprintln!("{} on {}: {error}", row.label, entry.name);
                        failed.insert(&entry.case);
                    }
                }
            }
        }

        places.stop_all();
        let seconds = started.elapsed().as_secs();
        eprintln!(
            "round {} of {} has ended after {seconds} s",
            round + 1,
            plan.rounds
        );
    }

    print!("{}", results.tables(&plan.rows));
    write_json(&plan, &results)?;
    match failed.len() {
        0 => Ok(()),
        count => Err(format!("{count} of the measurements failed").into()),
    }
}

/// Returns the systems of a row. Each round begins with another one.
fn turns(row: &Row, round: usize) -> Vec<&Entry> {
    let mut entries = Vec::from_iter(row.entries());
    let first = round % entries.len();
    entries.rotate_left(first);
    entries
}

fn write_json(plan: &Plan, results: &Results) -> Result<(), Failure> {
    let mut runs = Vec::new();
    for row in &plan.rows {
        for Entry { name, case } in row.entries() {
            runs.extend(results.runs(case).iter().map(|run| {
                json!({ "row": row.label, "system": name, "command": case.command, "results": run })
            }));
        }
    }
    Ok(plan.json.write(&runs)?)
}
