//! Describes the setup of a node and its cluster, as this node sees it, for the audit.
//!
//! - `node`, and a `member` for each other member that is not down, have `name`, `zone`, `host`,
//!   `roles` and `certificate_ends`. The certificate of another member is known once there was a
//!   link to it.
//! - `node` also has `seeds`, the number of fixed seed addresses, and `looks_up`, which is whether
//!   it resolves further ones.
//! - `voters` has `names`.
//! - Each `group` has `nodes`, with one entry for each of its actors.

use std::time::UNIX_EPOCH;

use treewarden_runtime::{Setup, keys};

use super::Inner;
use crate::{agent::Seed, membership::Metadata};

/// A summary of a node's configured seeds.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Seeds {
    fixed: usize,
    /// Whether some seeds are names or files, which can resolve to any number of addresses.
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

/// Returns the descriptions that the [module](self) lists, starting with this node's own.
pub(super) fn of(node: &Inner) -> Vec<Setup> {
    // The expiry of a certificate is stored as the time since the Unix epoch.
    let ends = node.certificate_ends().map(|since| UNIX_EPOCH + since);
    let me = Setup::new(keys::node::KIND, "node")
        .with(keys::node::SEEDS, node.seeds.fixed as u64)
        .with(keys::node::LOOKS_UP, node.seeds.looks_up)
        .with_some(keys::member::CERTIFICATE_ENDS, ends);
    let host = node.agent.addr().ip().to_string();
    let name = node.agent.id().name.to_string();
    let mut setups = vec![member(me, name, host, &node.agent.metadata())];

    let others = node.agent.members().into_iter();
    setups.extend(others.filter(|other| !other.state.is_down()).map(|other| {
        let name = other.id.name.to_string();
        let record = &other.record;

        // An open link has not seen a reloaded certificate, so the expiry that the member publishes
        // takes precedence.
        let ends = super::secrets::renewed_until(&record.metadata)
            .or_else(|| node.credentials.as_ref()?.end_of_node(&name));
        let setup = Setup::new(keys::member::KIND, format!("member/{name}")).with_some(
            keys::member::CERTIFICATE_ENDS,
            ends.map(|since| UNIX_EPOCH + since),
        );
        member(setup, name, record.addr.ip().to_string(), &record.metadata)
    }));

    if let Some(kept) = &node.consensus {
        let names = kept.settings.voters().to_vec();
        setups.push(Setup::new(keys::voters::KIND, "voters").with(keys::voters::NAMES, names));
    }

    let groups = node.directory.nodes_of_groups().into_iter();
    setups.extend(groups.map(|(group, nodes)| {
        Setup::new(keys::group::KIND, format!("group/{group}")).with(keys::group::NODES, nodes)
    }));
    setups
}

fn member(setup: Setup, name: String, host: String, metadata: &Metadata) -> Setup {
    setup
        .with(keys::member::NAME, name)
        .with(keys::member::HOST, host)
        .with(keys::member::ZONE, metadata.zone.clone())
        .with(keys::member::ROLES, metadata.roles.clone())
}
