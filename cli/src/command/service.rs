//! The commands that talk to a running service: `dashboard`, `top`, `act`, `audit`, `entities` and `entity`.

use std::{io, path::PathBuf, time::Duration};

use clap::Args;
use treewarden_operate::api_client::{self, ADDR, Address, AddressError};

use super::{FAILED, Failure, print};
use crate::{act, audit, entities, entity, top};

pub(crate) const ADDRESS_HELP: &str = "\
ADDR is the address of a dashboard, as HOST:PORT or as an http:// or https:// URL.

Environment:
  TREEWARDEN_TOKEN       The service's token, sent to https:// and loopback addresses
                         [default: the one that a service of this user has generated]
  TREEWARDEN_TOKEN_FILE  A file with that token
  TREEWARDEN_CA          A PEM file with the CAs to trust instead of the system's";

const SIGN_IN_TIMEOUT: Duration = Duration::from_secs(20);

/// Validates an address, and keeps it as it was written for use in the output.
pub(crate) fn address(text: &str) -> Result<String, AddressError> {
    text.parse::<Address>().map(|_| text.trim().to_owned())
}

#[derive(Args)]
struct OneNode {
    /// The address of the dashboard
    #[arg(long, value_name = "ADDR", default_value = ADDR, value_parser = address)]
    at: String,
}

#[derive(Args)]
struct Nodes {
    /// The same as --at
    #[arg(value_name = "ADDR", value_parser = address)]
    addrs: Vec<String>,
    /// The address of a dashboard; repeat it for more nodes [default: 127.0.0.1:9465]
    #[arg(long, value_name = "ADDR", value_parser = address)]
    at: Vec<String>,
}

impl Nodes {
    fn into_addrs(self) -> Vec<String> {
        let all = [self.addrs, self.at].concat();
        if all.is_empty() {
            vec![ADDR.into()]
        } else {
            all
        }
    }
}

/// Print a link that signs a browser in to a dashboard
///
/// The link contains the dashboard's token, so treat it like a password.
#[derive(Args)]
#[command(verbatim_doc_comment, after_help = ADDRESS_HELP)]
pub(crate) struct Dashboard {
    #[command(flatten)]
    node: OneNode,
}

impl Dashboard {
    pub(super) fn run(self) -> Result<(), Failure> {
        let addr = &self.node.at;
        let failure =
            |cause: String| Failure::new(FAILED, format!("failed to sign in at {addr}: {cause}"));

        // A link that does not work would only lead to the form for the token.
        let response = api_client::request(addr, "/api/actions", None, SIGN_IN_TIMEOUT);
        let response = response.map_err(|error| failure(error.to_string()))?;
        if !response.status.is_success() {
            return Err(failure(response.describe()));
        }

        let link = api_client::link(addr).map_err(|error| failure(error.to_string()))?;
        print(format!("{link}\n"))
    }
}

/// Monitor running services in the terminal
///
/// Shows a service's health, cluster, supervision tree and events, and refreshes
/// them every two seconds. Any node of an app covers the whole cluster. For several
/// addresses, it shows a summary of each.
#[derive(Args)]
#[command(verbatim_doc_comment, after_help = ADDRESS_HELP)]
pub(crate) struct Top {
    #[command(flatten)]
    nodes: Nodes,
    /// Show the children of this supervisor
    #[arg(long, value_name = "PATH")]
    below: Option<String>,
    /// Show only the children whose path contains this text
    #[arg(long, value_name = "TEXT")]
    search: Option<String>,
    /// Print once and exit
    #[arg(long)]
    once: bool,
    /// Print a JSON object for each node at each refresh
    #[arg(long)]
    json: bool,
}

impl Top {
    pub(super) fn run(self) -> Result<(), Failure> {
        let failure = |error| Failure::new(FAILED, error);
        let tops = self.nodes.into_addrs().into_iter().map(|addr| top::Top {
            addr,
            below: self.below.clone().unwrap_or_default(),
            search: self.search.clone().unwrap_or_default(),
        });
        let tops: Vec<_> = tops.collect();

        // The live view has its own loop. The loop below prints plain text once, or JSON once or at
        // each refresh.
        if !self.once && !self.json {
            return top::watch(&tops, &mut io::stdout().lock()).map_err(failure);
        }

        loop {
            let states = top::fetch_all(&tops);
            // Here a node that does not respond fails the command. The summary of several nodes
            // shows it as a line instead.
            if self.json || tops.len() == 1 {
                for state in states {
                    let state = state.map_err(failure)?;
                    print(if self.json {
                        format!("{state}\n")
                    } else {
                        // Text is printed only once, so there are no earlier counts to compute
                        // rates from.
                        top::render(&state, &mut top::Before::default())
                    })?;
                }
            } else {
                print(top::render_all(&tops, &states))?;
            }

            if self.once {
                return Ok(());
            }
            std::thread::sleep(top::EVERY);
        }
    }
}

/// List or perform operator actions on a running service
///
/// Actions restart or stop a child, resize a pool, change a log level or take a
/// node out of service. Without VERB, the command lists the available actions.
/// Otherwise it describes the effect and asks for confirmation. The service records
/// each action and its operator as an event.
#[derive(Args)]
#[command(verbatim_doc_comment, after_help = ADDRESS_HELP)]
pub(crate) struct Act {
    /// The target, such as /app/mail, node or member/b [default: all outside of trees]
    path: Option<String>,
    /// The action, such as restart
    verb: Option<String>,
    /// The action's value, if it takes one
    value: Option<String>,
    #[command(flatten)]
    node: OneNode,
    /// The operator's name [default: your user name]
    #[arg(long, value_name = "NAME")]
    by: Option<String>,
    /// Do not ask for confirmation
    #[arg(long)]
    yes: bool,
}

impl Act {
    pub(super) fn run(self) -> Result<(), Failure> {
        let act = act::Act {
            addr: self.node.at,
            path: self.path.unwrap_or_default(),
            verb: self.verb,
            value: self.value,
            by: self.by.unwrap_or_else(|| act::user_or("unknown")),
            is_confirmed: self.yes,
        };
        let done = act::run(&act, &mut io::stdin().lock(), &mut io::stdout().lock());
        done.map_err(|error| Failure::of(error.is_usage(), error))
    }
}

/// Find single points of failure and risky configuration
///
/// Lists the findings for running services, worst first, each with its consequence
/// and remedy. The exit code is 1 if any finding is not accepted.
///
/// In the file of --accepted, each `[[accepted]]` table has the fields finding, path,
/// reason and until.
#[derive(Args)]
#[command(verbatim_doc_comment, after_help = ADDRESS_HELP)]
pub(crate) struct Audit {
    #[command(flatten)]
    nodes: Nodes,
    /// A TOML file of accepted findings, each with a reason and an end date
    #[arg(long, value_name = "FILE")]
    accepted: Option<PathBuf>,
    /// Also check the probes and grace period in this Kubernetes manifest
    #[arg(long, value_name = "FILE")]
    manifest: Option<PathBuf>,
    /// Print one JSON object
    #[arg(long)]
    json: bool,
}

impl Audit {
    pub(super) fn run(self) -> Result<(), Failure> {
        let audit = audit::Audit {
            addrs: self.nodes.into_addrs(),
            accepted: self.accepted,
            manifest: self.manifest,
        };
        let report = audit::run(&audit).map_err(|error| Failure::of(error.is_usage(), error))?;
        print(if self.json {
            format!("{}\n", report.to_json())
        } else {
            report.to_text()
        })?;
        Failure::unless(!report.has_new())
    }
}

/// Show one entity of an app, and why it may be stuck
///
/// Shows the entity's owner, running command, pending and failed deliveries, timers,
/// history, state and latest events, with the command for each action. Any node can be
/// asked, and the entity is not activated. Content needs the same access as an action.
/// The exit code is 1 if a part could not be read.
#[derive(Args)]
#[command(verbatim_doc_comment, after_help = ADDRESS_HELP)]
pub(crate) struct Entity {
    /// The entity type
    #[arg(value_name = "TYPE")]
    kind: String,
    /// The entity's key
    key: String,
    /// Leave out the content of the state, events and deliveries
    #[arg(long)]
    no_content: bool,
    /// Print one JSON object
    #[arg(long)]
    json: bool,
    #[command(flatten)]
    node: OneNode,
}

impl Entity {
    pub(super) fn run(self) -> Result<(), Failure> {
        let report = entity::fetch(&self.node.at, &self.kind, &self.key, !self.no_content);
        let report = report.map_err(|error| Failure::of(error.is_usage(), error))?;
        print(if self.json {
            format!("{report}\n")
        } else {
            entity::render(&report, &self.node.at)
        })?;
        Failure::unless(report["gaps"][0].is_null())
    }
}

/// List the entity types of a running service, or locate a key
#[derive(Args)]
#[command(after_help = ADDRESS_HELP)]
pub(crate) struct Entities {
    /// The entity type [default: all]
    kind: Option<String>,
    /// Show the location and state of the entity with this key
    key: Option<String>,
    /// List the keys of the type's stored entities, as JSON lines
    #[arg(long, requires = "kind", conflicts_with = "key")]
    keys: bool,
    /// Show the entity's stored events, as JSON lines
    #[arg(long, requires = "key")]
    events: bool,
    #[command(flatten)]
    node: OneNode,
}

impl Entities {
    pub(super) fn run(self) -> Result<(), Failure> {
        if let Some(kind) = self.kind.as_deref().filter(|_| self.keys || self.events) {
            let addr = &self.node.at;
            let key = self.key.as_deref();
            let done = entities::write_stored(addr, kind, key, &mut io::stdout().lock());
            return done.map_err(|error| Failure::of(error.is_usage(), error));
        }
        let query = entities::Query {
            addr: self.node.at,
            kind: self.kind,
            key: self.key,
        };
        let done = entities::run(&query, &mut io::stdout().lock());
        done.map_err(|error| Failure::of(error.is_usage(), error))
    }
}
