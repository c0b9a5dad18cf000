//! `scale`: what one operation costs among a thousand of its kind, and among a hundred thousand.
//!
//! - `cli`: the command line
//! - `operation`: what is measured, and how
//! - `report`: the table, and the list of results
//! - one file for each area, with a list of its operations: `names`, `groups`, `workers`, `trees`

use std::process::ExitCode;

use self::cli::PROGRAM;

mod cli;
mod groups;
mod names;
mod operation;
mod report;
mod trees;
mod workers;

use operation::Operation;

/// The operations of all areas, in the order of the table.
fn operations() -> Vec<Operation> {
    [
        names::operations(),
        groups::operations(),
        workers::operations(),
        trees::operations(),
    ]
    .concat()
}

fn main() -> ExitCode {
    PROGRAM.finish(report::run(PROGRAM.parse(cli::parse), &operations()))
}
