//! The arguments of `treewarden chaos`. The doc comments are the help text.

use std::{path::PathBuf, time::Duration};

use treewarden_base::duration;
use treewarden_chaos::Window;
use treewarden_operate::api_client::AddressError;

use super::HELP;
use crate::{
    act,
    command::{ADDRESS_HELP, address, up_to},
};

/// An address, with the name of its node if one was given.
type NodeAddress = (Option<String>, String);

/// Run chaos experiments against running services
#[derive(clap::Args)]
#[command(after_help = format!("{ADDRESS_HELP}\n\n{HELP}"))]
pub(crate) struct Args {
    #[command(subcommand)]
    pub(super) verb: Verb,
    #[command(flatten)]
    lists: Lists,
    /// Select other children and nodes
    #[arg(long, global = true, value_name = "N")]
    pub(super) seed: Option<u64>,
    /// Divide all durations by N, for a trial or for CI
    #[arg(long, global = true, value_name = "N", default_value_t = 1, value_parser = up_to(1000))]
    pub(super) fast: u32,
    /// The operator's name [default: your user name]
    #[arg(long, global = true, value_name = "NAME")]
    by: Option<String>,
    /// The mean wait between experiments
    #[arg(long, global = true, help_heading = "Monkey options")]
    #[arg(value_name = "DURATION", default_value = "1h", value_parser = wait)]
    pub(super) every: Duration,
    /// The hours in which experiments may start [default: "Mon-Fri 09:00-16:00"]
    #[arg(
        long,
        global = true,
        help_heading = "Monkey options",
        value_name = "HOURS"
    )]
    pub(super) window: Option<Window>,
    /// Stop after N experiments
    #[arg(long, global = true, help_heading = "Monkey options", value_name = "N")]
    pub(super) times: Option<u32>,
}

#[derive(clap::Subcommand)]
pub(super) enum Verb {
    /// Run experiments, one after the other
    Run(Files),
    /// Show what experiments would affect now, without injecting faults
    Plan(Files),
    /// Validate experiment files, without contacting a service
    Check(Files),
    /// Run randomly chosen experiments during working hours, until one fails
    Monkey(Files),
    /// End all faults immediately
    Stop(Lists),
}

#[derive(clap::Args)]
pub(super) struct Files {
    /// The experiment files, in TOML
    #[arg(value_name = "FILE", required = true)]
    files: Vec<PathBuf>,
    #[command(flatten)]
    lists: Lists,
}

// These are not global options, because clap would drop the values before the subcommand if there
// were more after it.
#[derive(clap::Args)]
pub(super) struct Lists {
    /// A node's dashboard; repeatable [default: from FILE, or 127.0.0.1:9465]
    #[arg(long, value_name = "[NAME=]ADDR", value_parser = node_address)]
    at: Vec<NodeAddress>,
    /// Write the report, as JSON for a .json file or else as Markdown; repeatable
    #[arg(long, value_name = "FILE")]
    report: Vec<PathBuf>,
}

impl Args {
    fn of_verb(&self) -> (&[PathBuf], &Lists) {
        match &self.verb {
            Verb::Run(it) | Verb::Plan(it) | Verb::Check(it) | Verb::Monkey(it) => {
                (&it.files, &it.lists)
            }
            Verb::Stop(lists) => (&[], lists),
        }
    }

    pub(super) fn files(&self) -> &[PathBuf] {
        self.of_verb().0
    }

    pub(super) fn at(&self) -> Vec<NodeAddress> {
        [&self.lists.at[..], &self.of_verb().1.at].concat()
    }

    pub(super) fn reports(&self) -> Vec<PathBuf> {
        [&self.lists.report[..], &self.of_verb().1.report].concat()
    }

    pub(super) fn by(&self) -> String {
        let by = self.by.clone();
        by.unwrap_or_else(|| act::user_or("treewarden chaos"))
    }
}

fn node_address(text: &str) -> Result<NodeAddress, AddressError> {
    match text.split_once('=') {
        Some((name, addr)) if !name.contains("://") => Ok((Some(name.into()), address(addr)?)),
        _ => Ok((None, address(text)?)),
    }
}

fn wait(text: &str) -> Result<Duration, String> {
    let wait = duration::parse(text).map_err(|error| error.to_string())?;
    if wait.is_zero() || wait > Duration::from_secs(366 * 24 * 3600) {
        Err("it has to be above 0 and at most a year".into())
    } else {
        Ok(wait)
    }
}
