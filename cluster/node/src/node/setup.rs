//! How a node and its cluster are set up, as this node sees it, for those who look for weak places.
//!
//! | part | settings |
//! |---|---|
//! | `node`, and `member` for each other one that is not down | `name`, `zone`, `host`, `roles` |
//! | `node` | `seeds`: how many addresses it knows for certain, unless it `looks_up` others |
//! | all of them | `certificate_ends`, of others as soon as there was a link |
//! | `voters` | `names` |
//! | `group` | `nodes`: one for each actor in it |

use std::time::UNIX_EPOCH;

use treewarden_runtime::Setup;

use super::Inner;
use crate::{agent::Seed, membership::Metadata};

/// What is known of the seeds in the settings of a node.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Seeds {
    fixed: usize,
    /// Some are names or files, which may stand for any number.
    looks_up: bool,
}

impl Seeds {
    pub(super) fn of(seeds: &[Seed]) -> Self {
        let is_fixed = |seed: &&Seed| matches!(seed, Seed::Addr(_));
        let fixed = seeds.iter().filter(is_fixed).count();
        Self {
            fixed,
            looks_up: fixed < seeds.len(),
        }
    }
}

pub(super) fn of(node: &Inner) -> Vec<Setup> {
    let ends = node.certificate_ends().map(|since| UNIX_EPOCH + since);
    let me = Setup::new("node", "node")
        .with("seeds", node.seeds.fixed as u64)
        .with("looks_up", node.seeds.looks_up)
        .with_some("certificate_ends", ends);
    let host = node.agent.addr().ip().to_string();
    let name = node.agent.id().name.to_string();
    let mut setups = vec![member(me, name, host, &node.agent.metadata())];
    let others = node.agent.members().into_iter();
    setups.extend(others.filter(|other| !other.state.is_down()).map(|other| {
        let (name, record) = (other.id.name.to_string(), &other.record);
        let ends = super::secrets::renewed_until(&record.metadata)
            .or_else(|| node.credentials.as_ref()?.end_of_node(&name));
        let setup = Setup::new("member", format!("member/{name}"))
            .with_some("certificate_ends", ends.map(|since| UNIX_EPOCH + since));
        member(setup, name, record.addr.ip().to_string(), &record.metadata)
    }));
    if let Some(kept) = &node.consensus {
        let names = kept.settings.voters().to_vec();
        setups.push(Setup::new("voters", "voters").with("names", names));
    }
    let groups = node.directory.nodes_of_groups().into_iter();
    setups.extend(
        groups.map(|(group, nodes)| {
            Setup::new("group", format!("group/{group}")).with("nodes", nodes)
        }),
    );
    setups
}

fn member(setup: Setup, name: String, host: String, metadata: &Metadata) -> Setup {
    setup
        .with("name", name)
        .with("host", host)
        .with("zone", metadata.zone.clone())
        .with("roles", metadata.roles.clone())
}
