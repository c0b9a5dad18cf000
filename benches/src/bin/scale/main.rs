//! `scale`: how the cost of one operation grows from a thousand to a hundred thousand items.
//!
//! The modules are:
//!
//! - `cli`: the command line
//! - `operation`: the definition and timing of an operation
//! - `report`: the table and the list of results
//! - `names`, `groups`, `workers`, `trees`: the operations of each area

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
