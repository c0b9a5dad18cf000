//! `treewarden nodes`: removes a node from a cluster permanently, or replaces it.

use std::io::{BufRead, Write};

use treewarden_operate::api_client::ADDR;

use crate::act::{self, Act, ActError};
use crate::command::{ADDRESS_HELP, address};

/// Remove or replace a node, with its voter, replicas and ranges
///
/// For a running node, --at names its own dashboard. For a dead node or a lost
/// disk, --at names the dashboard of another voter. The command waits until the
/// cluster no longer needs the node. The work continues if you interrupt the
/// command, and repeating it is safe.
#[derive(clap::Args)]
#[command(verbatim_doc_comment, after_help = ADDRESS_HELP)]
pub(crate) struct Args {
    #[command(subcommand)]
    command: Command,
    /// The address of the dashboard
    #[arg(long, global = true, value_name = "ADDR", default_value = ADDR, value_parser = address)]
    at: String,
    /// Do not ask for confirmation
    #[arg(long, global = true)]
    yes: bool,
}

#[derive(clap::Subcommand)]
enum Command {
    /// Shrink the cluster by one node
    Remove {
        /// The node's name
        #[arg(value_parser = name)]
        node: String,
    },
    /// Replace a node with one that you have started with an empty data directory
    Replace {
        /// The node to replace
        #[arg(value_parser = name)]
        old: String,
        /// Its replacement; omit it if that has the same name
        #[arg(value_parser = name)]
        new: Option<String>,
    },
}

/// An empty name, such as a variable that was not set, would change the meaning of `replace`.
fn name(text: &str) -> Result<String, &'static str> {
    match text.split_whitespace().collect::<Vec<_>>()[..] {
        [name] => Ok(name.into()),
        _ => Err("expected the name of one node"),
    }
}

impl Args {
    pub(crate) fn run(
        self,
        answers: &mut dyn BufRead,
        out: &mut dyn Write,
    ) -> Result<(), ActError> {
        let (verb, old, value) = match &self.command {
            Command::Remove { node } => ("remove", node, node.clone()),
            Command::Replace { old, new: None } => ("replace", old, old.clone()),
            Command::Replace {
                old,
                new: Some(new),
            } => ("replace", old, format!("{old} {new}")),
        };
        if act::subjects(&self.at, "nodes", verb)?.is_empty() {
            let message = "this process is not a node of a cluster with a Raft store";
            return Err(ActError::Usage(message.into()));
        }
        let start = Act {
            addr: self.at,
            verb: Some(verb.into()),
            value: Some(value),
            is_confirmed: self.yes,
            ..Act::new("nodes")
        };
        act::run(&start, answers, out)?;
        act::follow_progress(&start, old, out)
    }
}
