//! Reads a node's configuration from a TOML file, with the same validation as in code.
//!
//! Only the limit of the metadata is stricter. A file is checked before the node's addresses are
//! known, so the check reserves space for the longest ones.
//!
//! An omitted field keeps its default from [`NodeConfig`]. A lease, a gate or a custom partition
//! policy can only be set in code. Secrets are in separate files that the file names. Relative
//! paths start at the file's directory.

mod error;
mod reload;
mod values;

use std::{fmt, net::SocketAddr, ops::RangeInclusive, path::Path, time::Duration};

use treewarden_base::config::{Field, Section};

pub use error::{NodeFileError, Wrong};
pub(super) use reload::{Kept, Origin};
pub(super) use values::address;

use self::values::{bytes, is_mistyped, names, switch};
use super::{ConsensusSettings, NodeConfig, consensus::VOTERS_BOUND};
use crate::{
    agent::{Preset, Rejoin, Seed},
    datagram::{KeyFileError, OVERHEAD_BYTES_MAX},
    groups::ENTRIES_CEILING,
    membership::{
        Config, Metadata, MetadataError, NodeName, PACKET_BYTES_MIN, RECORD_BYTES_MAX, Record,
        check_record, wire::Versions,
    },
    partition::{
        DownAfter, DownAll, KeepMajority, KeepOldest, LeaseMajority, OfTwo, OnFlapping,
        PartitionPolicy, StabilityWindow, StaticQuorum,
    },
    remote::LinkConfig,
    transport::Credentials,
};

/// The description of an address in error messages.
const ADDR: &str = "an address with a port, such as \"10.0.0.1:7946\"";
/// An example of a valid role. Its space allows a role to have several words.
const ROLE: &str = "a role";
const DURATION_MAX: Duration = Duration::from_secs(30 * 24 * 3600);
const POSITIVE: RangeInclusive<Duration> = Duration::from_millis(1)..=DURATION_MAX;
const ZERO_OR_MORE: RangeInclusive<Duration> = Duration::ZERO..=DURATION_MAX;

impl NodeConfig {
    /// Reads the configuration from a TOML file. [`node.toml`](https://github.com/treewarden/treewarden/blob/main/docs/node.toml) lists all fields.
    ///
    /// The fields `cluster` and `node` are required. The file may omit the key and the link
    /// security if the program adds them; [`Node::start`](super::Node::start) checks that both are
    /// set. The files named by `key_file` and `certs` are read immediately. A pipe is read only
    /// once, so a node cannot reload a configuration that came from one.
    ///
    /// The file is encoded in UTF-8 or UTF-16. A number of bytes can also be a string such as
    /// `"64MiB"`, and a boolean can be `"yes"` or `"no"`.
    ///
    /// Each voter and each role has its own quotes, as in `["a", "b", "c"]`. `["a,b,c"]` and `" b"`
    /// are refused. `partition.role` is one role, so `"a,b"`, `" a"` and `""` are taken literally
    /// there, and cause a warning.
    ///
    /// # Errors
    ///
    /// Returns the first problem, with the file, the field and its allowed values.
    pub fn from_file(path: impl AsRef<Path>) -> Result<Self, NodeFileError> {
        let path = path.as_ref();
        let (mut config, table) = reload::load(path, Reading::First)?;

        // The node reads these files again, possibly after a change of the working directory.
        let absolute = |path: &Path| std::path::absolute(path).unwrap_or_else(|_| path.to_owned());
        for seed in &mut config.seeds {
            if let Seed::File(path) = seed {
                *path = absolute(path);
            }
        }
        if !is_pipe(path) {
            let kept = Kept::new(absolute(path), table, config.metadata.clone());
            config.file = Origin(Some(kept));
        }
        Ok(config)
    }

    /// Reads the configuration from TOML text. Relative paths start at the working directory.
    ///
    /// # Errors
    ///
    /// As [`from_file`](Self::from_file).
    pub fn from_toml(text: &str) -> Result<Self, NodeFileError> {
        read(&parse(text)?, Path::new(""), Reading::First)
    }

    /// Reads the sections of the file again, with the defaults of the current preset. The start of
    /// the node validates the result.
    pub(super) fn reread_timing(&mut self) {
        const WAS_READ: &str = "the section was read before, and its syntax needs no preset";
        if let Some(section) = self.timing.membership.clone() {
            self.membership = Some(membership(section, self.preset.membership()).expect(WAS_READ));
        }
        if let Some(section) = self.timing.partition.clone() {
            self.policy = Some(partition(section, self.preset).expect(WAS_READ));
        }
    }
}

/// The sections of a file whose defaults depend on the preset. Its `Debug` output is constant, like
/// that of [`Origin`].
#[derive(Default)]
pub(super) struct Timing {
    pub(super) membership: Option<Section>,
    pub(super) partition: Option<Section>,
}

impl fmt::Debug for Timing {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Timing")
    }
}

/// Why a file is read.
#[derive(Clone, Copy, PartialEq)]
enum Reading {
    First,
    /// The secrets that came from pipes are skipped, because a second read could block forever.
    Reload,
}

/// Returns whether a path names a pipe or a device, whose content can be read only once.
fn is_pipe(path: &Path) -> bool {
    path.metadata()
        .is_ok_and(|found| !found.is_file() && !found.is_dir())
}

fn contains_pipe(dir: &Path) -> bool {
    let mut entries = dir.read_dir().into_iter().flatten().flatten();
    entries.any(|entry| is_pipe(&entry.path()))
}

fn parse(text: &str) -> Result<Field, NodeFileError> {
    Ok(Field::parse(text)?)
}

/// Builds the configuration from a parsed file. Relative paths start at `folder`.
///
/// A [`Section`] records which fields were read, and its `finish` rejects all others as unknown.
fn read(document: &Field, folder: &Path, reading: Reading) -> Result<NodeConfig, NodeFileError> {
    let mut whole = Section::new(document);

    let cluster = whole.string("cluster")?.ok_or_else(|| missing("cluster"))?;
    if cluster.is_empty() {
        return Err(whole.invalid("cluster", "\"\"", "a name").into());
    }
    let node = whole.string("node")?.ok_or_else(|| missing("node"))?;
    if let Err(error) = NodeName::new(&node) {
        let bound = format!("1 to 64 bytes without control characters ({error})");
        return Err(whole
            .invalid("node", format_args!("{node:?}"), bound)
            .into());
    }
    let presets = [
        ("local", Preset::Local),
        ("lan", Preset::Lan),
        ("wan", Preset::Wan),
    ];
    let preset = whole.word("preset", &presets)?.unwrap_or(Preset::Lan);
    let mut config = NodeConfig::new(cluster, node).preset(preset);
    if let Some(addr) = whole.parsed("listen", ADDR, address)? {
        config = config.listen(addr);
    }
    // Other nodes cannot connect to `:PORT`.
    let reachable = |text: &str| address(text).filter(|_| !text.trim().starts_with(':'));
    config.advertise = whole.parsed("advertise", ADDR, reachable)?;
    for seed in whole.strings("seeds")?.unwrap_or_default() {
        let bound = "address:port, host:port or file:path";
        let invalid = |_| whole.invalid("seeds", format_args!("{seed:?}"), bound);
        config.seeds.push(match seed.parse().map_err(invalid)? {
            Seed::File(path) => Seed::File(folder.join(path)),
            other => other,
        });
    }
    config.members_min = whole.integer("members_min", 1..=1 << 24)?;
    let rejoin = [
        ("automatically", Rejoin::Automatically),
        ("never", Rejoin::Never),
    ];
    config.rejoin = whole.word("rejoin", &rejoin)?;
    set(
        &mut config.directory_entries_max,
        whole.integer("directory_entries_max", 1..=ENTRIES_CEILING)?,
    );

    // This checks the link security against the addresses, so it must follow `listen` and
    // `advertise`.
    config = secrets(config, &mut whole, folder, reading)?;
    config.metadata = metadata(whole.section_or_empty("metadata")?)?;

    // Each value of this section is within its own range, but some also depend on each other.
    let section = whole.section_or_empty("membership")?;
    let membership = membership(section.clone(), preset.membership())?;
    membership
        .validate()
        .map_err(|error| NodeFileError::new("membership", Wrong::Membership(error)))?;
    config.membership = Some(membership);
    config.timing.membership = Some(section);

    config.links = links(whole.section_or_empty("links")?)?;
    let section = whole.section_or_empty("partition")?;
    config.policy = Some(partition(section.clone(), preset)?);
    config.timing.partition = Some(section);

    // Unlike the sections above, a missing one is not read as empty, because `voters` is required.
    // Without the section, the node has no Raft store.
    if let Some(section) = whole.section("consensus")? {
        let settings = consensus(section, folder, &config.name)?;
        config = config.consensus(settings);
    }
    whole.finish()?;
    Ok(config)
}

fn missing(field: &str) -> NodeFileError {
    NodeFileError::new(field, Wrong::Missing)
}

/// Overrides a default with the value from the file, if there is one.
fn set<T>(field: &mut T, value: Option<T>) {
    if let Some(value) = value {
        *field = value;
    }
}

/// Reads the gossip key and the link security.
fn secrets(
    mut config: NodeConfig,
    whole: &mut Section,
    folder: &Path,
    reading: Reading,
) -> Result<NodeConfig, NodeFileError> {
    let key_file = whole.string("key_file")?.map(|path| folder.join(path));
    if let Some(path) = key_file.filter(|path| reading == Reading::First || !is_pipe(path)) {
        config = config.key_file(path).map_err(|error| {
            let wrong = match error {
                KeyFileError::Read { path, source } => Wrong::Unreadable { path, source },
                KeyFileError::Key { path, source } => Wrong::Key { path, source },
            };
            NodeFileError::new("key_file", wrong)
        })?;
    }

    // An error in the link security is reported under the name in `field`.
    let mut field = "plaintext_links_on_loopback";
    let mut is_plaintext = false;
    set(&mut is_plaintext, switch(whole, field)?);
    if is_plaintext {
        config = config.plaintext_links_on_loopback();
    }
    if let Some(certs) = whole.string("certs")? {
        if is_plaintext {
            return Err(NodeFileError::new(
                field,
                Wrong::Conflict { other: "certs" },
            ));
        }
        field = "certs";
        let dir = folder.join(certs);
        if reading == Reading::First || !contains_pipe(&dir) {
            let credentials = Credentials::from_dir(dir, &config.name)
                .map_err(|error| NodeFileError::new(field, Wrong::Credentials(error)))?;
            config = config.credentials(credentials);
        }
    }

    // The program may still add the link security, so it is checked only if the file has it.
    if config.security.is_some() {
        config
            .checked_security()
            .map_err(|error| NodeFileError::new(field, Wrong::Node(error)))?;
    }
    Ok(config)
}

/// Reads the metadata that the node publishes, and checks that it fits into a member record.
fn metadata(mut section: Section) -> Result<Metadata, NodeFileError> {
    let mut metadata = Metadata {
        zone: section.string("zone")?.unwrap_or_default(),
        roles: names(&mut section, "roles", ROLE)?.unwrap_or_default(),
        values: section.pairs("values")?.into_iter().flatten().collect(),
        ..Metadata::default()
    };
    set(
        &mut metadata.health_percent,
        section.integer("health_percent", 0..=100)?,
    );

    // The node's addresses and the record's version count toward the size, but are not known yet.
    // Check it with the longest ones: IPv6 addresses and the greatest version.
    let addr = SocketAddr::from(([0xffff; 8], u16::MAX));
    let record = Record {
        version: u64::MAX,
        addr,
        metadata: Metadata {
            stream_addr: Some(addr),
            ..metadata.clone()
        },
        versions: Versions::SUPPORTED,
        unknown: Box::default(),
    };
    if let Err(error) = check_record(&record) {
        let (found, bound) = match error {
            MetadataError::TooLarge { bytes } => (
                format!("{bytes} bytes, including the space reserved for the longest addresses"),
                format!("at most {RECORD_BYTES_MAX}"),
            ),
            MetadataError::TooLong => (
                "too long".to_owned(),
                "strings of at most 255 bytes, and at most 255 roles and values".to_owned(),
            ),
            other => (
                other.to_string(),
                "within the limits of a member record".to_owned(),
            ),
        };
        return Err(NodeFileError::new(
            "metadata",
            Wrong::Value { found, bound },
        ));
    }

    section.finish()?;
    Ok(metadata)
}

/// Logs a warning if the role of the partition policy is empty, or if `metadata.roles` would reject
/// it. This is not an error, because a program can give its members any role in code.
fn warn_if_mistyped(role: &str) {
    if role.is_empty() || is_mistyped(role, ROLE) {
        tracing::warn!(
            role = ?role,
            "partition.role is empty, or has a separator or surrounding blanks; the policy counts \
             only members with exactly this role, so name one role, or omit the field to count all \
             members"
        );
    }
}

/// Overrides the preset's values in `config` with those that the `membership` section has.
fn membership(mut section: Section, mut config: Config) -> Result<Config, NodeFileError> {
    set(
        &mut config.probe_interval,
        section.duration("probe_interval", POSITIVE)?,
    );
    set(
        &mut config.probe_timeout,
        section.duration("probe_timeout", POSITIVE)?,
    );
    set(
        &mut config.indirect_probes,
        section.integer("indirect_probes", 0..=255)?,
    );
    set(
        &mut config.stream_fallback,
        switch(&mut section, "stream_fallback")?,
    );

    set(
        &mut config.gossip_interval,
        section.duration("gossip_interval", POSITIVE)?,
    );
    set(
        &mut config.gossip_fanout,
        section.integer("gossip_fanout", 1..=255)?,
    );
    set(
        &mut config.retransmit_factor,
        section.integer("retransmit_factor", 1..=255)?,
    );

    set(
        &mut config.suspicion_alpha,
        section.float("suspicion_alpha", 0.001..=1000.0)?,
    );
    set(
        &mut config.suspicion_beta,
        section.float("suspicion_beta", 1.0..=1000.0)?,
    );
    set(
        &mut config.suspicion_confirmations,
        section.integer("suspicion_confirmations", 0..=255)?,
    );
    set(
        &mut config.health_max,
        section.integer("health_max", 0..=255)?,
    );

    set(
        &mut config.sync_interval,
        section.duration("sync_interval", POSITIVE)?,
    );
    set(
        &mut config.sync_packets_max,
        section.integer("sync_packets_max", 1..=65_536)?,
    );
    set(
        &mut config.contact_interval,
        section.duration("contact_interval", POSITIVE)?,
    );
    set(
        &mut config.pause_threshold,
        section.duration("pause_threshold", POSITIVE)?,
    );
    set(
        &mut config.tombstone_for,
        section.duration("tombstone_for", ZERO_OR_MORE)?,
    );
    set(
        &mut config.leave_linger,
        section.duration("leave_linger", ZERO_OR_MORE)?,
    );

    // The agent subtracts the overhead of encryption from this limit, and the rest must still be a
    // valid packet size.
    let packet_bytes_min = PACKET_BYTES_MIN + OVERHEAD_BYTES_MAX;
    set(
        &mut config.packet_bytes_max,
        bytes(&mut section, "packet_bytes_max", packet_bytes_min..=65_000)?,
    );
    set(
        &mut config.members_max,
        section.integer("members_max", 1..=1 << 24)?,
    );

    // Node files up to 0.1.7 can have this key, and must still open.
    let pinned: Option<u8> = section.integer("wire_version_max", 1..=2)?;
    if pinned.is_some() {
        tracing::warn!("membership.wire_version_max has no effect; remove it from the node's file");
    }

    let mut lifeguard = section.section_or_empty("lifeguard")?;
    set(
        &mut config.lifeguard.local_health,
        switch(&mut lifeguard, "local_health")?,
    );
    set(
        &mut config.lifeguard.dynamic_suspicion,
        switch(&mut lifeguard, "dynamic_suspicion")?,
    );
    set(
        &mut config.lifeguard.buddy,
        switch(&mut lifeguard, "buddy")?,
    );
    lifeguard.finish()?;

    section.finish()?;
    Ok(config)
}

/// Reads the `links` section. An omitted field keeps its default.
fn links(mut section: Section) -> Result<LinkConfig, NodeFileError> {
    /// The upper bound of sizes and counts.
    const MANY: usize = 1 << 30;
    let mut links = LinkConfig::default();

    set(
        &mut links.message_bytes_max,
        bytes(&mut section, "message_bytes_max", 4096..=MANY)?,
    );
    set(
        &mut links.window.messages,
        section.integer("window_messages", 1..=1 << 30)?,
    );
    set(
        &mut links.window.bytes,
        bytes(&mut section, "window_bytes", 1..=1 << 30)?,
    );
    set(
        &mut links.queue_bytes_max,
        bytes(&mut section, "queue_bytes_max", 1..=MANY)?,
    );
    set(&mut links.asks_max, section.integer("asks_max", 1..=MANY)?);
    set(
        &mut links.channels_max,
        section.integer("channels_max", 1..=MANY)?,
    );

    set(
        &mut links.connect_timeout,
        section.duration("connect_timeout", POSITIVE)?,
    );
    set(
        &mut links.handshakes_max,
        section.integer("handshakes_max", 1..=MANY)?,
    );
    set(
        &mut links.ping_interval,
        section.duration("ping_interval", POSITIVE)?,
    );
    set(
        &mut links.silence_max,
        section.duration("silence_max", POSITIVE)?,
    );
    set(
        &mut links.frame_timeout,
        section.duration("frame_timeout", POSITIVE)?,
    );
    set(
        &mut links.backoff_min,
        section.duration("backoff_min", POSITIVE)?,
    );
    set(
        &mut links.backoff_max,
        section.duration("backoff_max", POSITIVE)?,
    );
    set(
        &mut links.close_timeout,
        section.duration("close_timeout", POSITIVE)?,
    );

    // Each value is within its own range by now, but some also depend on each other.
    section.finish()?;
    links
        .validate()
        .map_err(|error| NodeFileError::new("links", Wrong::Links(error)))?;
    Ok(links)
}

/// Reads the voters of the Raft store.
fn consensus(
    mut section: Section,
    folder: &Path,
    node: &str,
) -> Result<ConsensusSettings, NodeFileError> {
    let Some(voters) = names(&mut section, "voters", node)? else {
        return Err(missing("consensus.voters"));
    };
    let dir = section.string("dir")?;
    let dir = folder.join(dir.as_deref().unwrap_or("consensus"));
    let settings = ConsensusSettings::new(voters, dir)
        .map_err(|error| section.invalid("voters", error.found(), VOTERS_BOUND))?;
    section.finish()?;
    Ok(settings)
}

/// The built-in partition policies.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Policy {
    KeepMajority,
    StaticQuorum,
    KeepOldest,
    LeaseMajority,
    DownAll,
    DownAfter,
}

/// Reads the partition policy. The fields of the other policies are rejected as unknown.
fn partition(
    mut section: Section,
    preset: Preset,
) -> Result<Box<dyn PartitionPolicy>, NodeFileError> {
    let policies = [
        ("keep_majority", Policy::KeepMajority),
        ("static_quorum", Policy::StaticQuorum),
        ("keep_oldest", Policy::KeepOldest),
        ("lease_majority", Policy::LeaseMajority),
        ("down_all", Policy::DownAll),
        ("down_after", Policy::DownAfter),
    ];
    let policy = section
        .word("policy", &policies)?
        .unwrap_or(Policy::KeepMajority);

    // Every policy waits for a stable view, for a time that is derived from `stable_after`.
    // `restless` selects what it does if the view never becomes stable.
    let mut window = StabilityWindow::new(preset.stable_after());
    set(
        &mut window.stable_after,
        section.duration("stable_after", POSITIVE)?,
    );
    let restless = [
        ("decide", OnFlapping::Decide),
        ("down_all", OnFlapping::DownAll),
    ];
    window.restless = section
        .word("restless", &restless)?
        .unwrap_or(window.restless);

    // A field that the policy does not use stays unread, so that `finish` rejects it.
    let role = match policy {
        Policy::DownAll | Policy::DownAfter => None,
        _ => section
            .string("role")?
            .inspect(|role| warn_if_mistyped(role)),
    };
    // Applies the role, if there is one, to each policy in the `match` below.
    macro_rules! with_role {
        ($policy:expr) => {
            match role {
                Some(role) => $policy.role(role),
                None => $policy,
            }
        };
    }

    let policy: Box<dyn PartitionPolicy> = match policy {
        Policy::KeepMajority => {
            let choices = [
                ("ask_operator", OfTwo::AskOperator),
                ("keep_oldest", OfTwo::KeepOldest),
                ("both_go_on", OfTwo::BothGoOn),
                ("both_yield", OfTwo::BothYield),
            ];
            let of_two = section.word("of_two", &choices)?.unwrap_or_default();
            Box::new(with_role!(KeepMajority::new(window).of_two(of_two)))
        }
        Policy::StaticQuorum => {
            // The size of the quorum has no default. Its upper limit is that of `members_max`.
            let size = section.integer("size", 1..=1 << 24)?;
            let size = size.ok_or_else(|| missing("partition.size"))?;
            Box::new(with_role!(StaticQuorum::new(size, window)))
        }
        Policy::KeepOldest => {
            let mut even_if_alone = false;
            set(&mut even_if_alone, switch(&mut section, "even_if_alone")?);
            let policy = with_role!(KeepOldest::new(window));
            Box::new(if even_if_alone {
                policy.even_if_alone()
            } else {
                policy
            })
        }
        Policy::LeaseMajority => {
            // A file cannot supply the lease itself. The program adds it, or the start fails.
            let mut minority_waits = Duration::from_secs(2);
            set(
                &mut minority_waits,
                section.duration("minority_waits", POSITIVE)?,
            );
            let policy = LeaseMajority::new(window).minority_waits(minority_waits);
            Box::new(with_role!(policy))
        }
        Policy::DownAll => Box::new(DownAll::new(window)),
        Policy::DownAfter => Box::new(DownAfter::new(window)),
    };

    section.finish()?;
    Ok(policy)
}
