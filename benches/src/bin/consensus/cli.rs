//! What is asked for.

use std::ffi::OsString;
use std::path::PathBuf;

use lexopt::prelude::*;

use crate::load::{Kind, System};

pub(crate) const HELP: &str = "\
consensus: writes and leases in the Raft store, compared with etcd

  --rounds N         the number of rounds, 1 to 100 (default 5)
  --quick            3 shorter rounds
  --only WORKLOAD    put, lease, renew, failover or idle
  --system NAME      treewarden or etcd; default: both
  --json FILE        also writes the results to FILE

Voters and members write to the directory for temporary files: TMPDIR=DIR chooses the disk.";

pub(crate) enum Request {
    Help,
    /// A voter, as a process of its own.
    Node(String),
    Measure(Plan),
}

#[derive(Clone, Debug)]
pub(crate) struct Plan {
    pub(crate) rounds: u32,
    pub(crate) quick: bool,
    pub(crate) only: Option<Kind>,
    pub(crate) system: Option<System>,
    pub(crate) json: Option<PathBuf>,
}

pub(crate) fn parse(args: impl Iterator<Item = OsString>) -> Result<Request, String> {
    let mut plan = Plan {
        rounds: 5,
        quick: false,
        only: None,
        system: None,
        json: None,
    };
    let mut args = lexopt::Parser::from_args(args);
    let said = |error: lexopt::Error| error.to_string();
    while let Some(arg) = args.next().map_err(said)? {
        match arg {
            Short('h') | Long("help") => return Ok(Request::Help),
            Long("rounds") => plan.rounds = args.value().and_then(|n| n.parse()).map_err(said)?,
            Long("quick") => {
                plan.quick = true;
                plan.rounds = 3;
            }
            Long("only") => {
                let name = args.value().and_then(|name| name.string()).map_err(said)?;
                let known = Kind::ALL.into_iter().find(|kind| kind.name() == name);
                plan.only = Some(known.ok_or_else(|| {
                    let all = Kind::ALL.map(Kind::name).join(", ");
                    format!("there is no workload {name:?}; there are: {all}")
                })?);
            }
            Long("system") => {
                let name = args.value().and_then(|name| name.string()).map_err(said)?;
                let known = System::ALL.into_iter().find(|system| system.name() == name);
                plan.system = Some(known.ok_or_else(|| {
                    format!("there is no system {name:?}; there are: treewarden, etcd")
                })?);
            }
            Long("json") => plan.json = Some(args.value().map_err(said)?.into()),
            Long("node") => {
                let settings = args.value().and_then(|value| value.string());
                return Ok(Request::Node(settings.map_err(said)?));
            }
            other => return Err(other.unexpected().to_string()),
        }
    }
    if !(1..=100).contains(&plan.rounds) {
        return Err(format!(
            "--rounds is {}; it must be between 1 and 100",
            plan.rounds
        ));
    }
    Ok(Request::Measure(plan))
}
