//! The nodes that the end-to-end tests start as processes. They share one program, because each
//! program takes seconds to build.

mod app;
mod app_sql;
mod assembled;
mod blackbox;
mod jobs;
mod mailer;

use std::process::ExitCode;

use treewarden_tests::{nodes, voters};

const USAGE: &str = "usage: test_node (app | app-sql | assembled | jobs | lab | voter) SETTINGS, or test_node mailer";

fn main() -> ExitCode {
    let argument = |index| std::env::args().nth(index).unwrap_or_default();
    let result = match &*argument(1) {
        "app" => return blackbox::run::<app::Service>(),
        "app-sql" => return blackbox::run::<app_sql::Service>(),
        "assembled" => return blackbox::run::<assembled::Service>(),
        "jobs" => return blackbox::run::<jobs::Service>(),
        "mailer" => return mailer::run(),
        "lab" => nodes::run_node(&argument(2)).map_err(|error| error.to_string()),
        "voter" => voters::run(&argument(2)).map_err(|error| error.to_string()),
        _ => Err(USAGE.to_owned()),
    };
    result.map_or_else(
        |error| {
            eprintln!("test_node: {error}");
            ExitCode::from(2)
        },
        |()| ExitCode::SUCCESS,
    )
}
