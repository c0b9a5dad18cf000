//! The commands that the driver calls, such as join, leave and rejoin.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use super::{Life, Machine};
use crate::swim::broadcasts::Subject;
use crate::swim::candidacy::Candidacy;
use crate::swim::claim::{Claim, DownReason, Update};
use crate::swim::config::ConfigError;
use crate::swim::event::{Event, MemberInfo};
use crate::swim::identity::{BootUid, NodeName};
use crate::swim::metadata::{Metadata, MetadataError, RECORD_BYTES_MAX, Record};
use crate::swim::notice::NoticeError;
use crate::swim::seed_list::Resolved;
use crate::swim::table::Group;
use crate::swim::timers::Timer;
use crate::swim::wire::{epoch_of, record_bytes, trailing_bytes};

/// The reason why a command was rejected. The state is unchanged.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum CommandError {
    /// The configuration is invalid.
    #[error("{0}")]
    Config(ConfigError),
    /// The metadata exceeds a limit.
    #[error("{0}")]
    Metadata(MetadataError),
    /// A notice exceeds a limit, or too many are queued.
    #[error("{0}")]
    Notice(NoticeError),
    /// No member of that name is known.
    #[error("no member of that name is known; nothing was changed")]
    UnknownMember,
    /// A member cannot declare itself down. It can leave instead.
    #[error("a member cannot declare itself down; leave the cluster instead")]
    Myself,
    /// The member is already down.
    #[error("the member is already down")]
    AlreadyDown,
    /// This member has left or was declared down, and accepts only [`rejoin`](Machine::rejoin).
    #[error("this member has left or was declared down; it must rejoin first")]
    NotUp,
    /// Only a member that was declared down can rejoin.
    #[error("this member was not declared down, so it cannot rejoin")]
    NotDown,
    /// The new boot must be greater than every earlier boot of this name.
    #[error("a rejoin needs a boot greater than the previous one")]
    BootNotGreater,
}

/// Checks that a record is within the metadata limits.
pub fn check_record(record: &Record) -> Result<(), MetadataError> {
    let metadata = &record.metadata;
    let texts = metadata
        .roles
        .iter()
        .chain(metadata.values.keys())
        .chain(metadata.values.values());
    if metadata.health_percent > 100 {
        return Err(MetadataError::HealthAbove100);
    }
    let counts_fit = metadata.roles.len() <= 255 && metadata.values.len() <= 255;
    if !counts_fit || texts.chain([&metadata.zone]).any(|text| text.len() > 255) {
        return Err(MetadataError::TooLong);
    }
    match record_bytes(record) {
        bytes if bytes > RECORD_BYTES_MAX => Err(MetadataError::TooLarge { bytes }),
        _ => Ok(()),
    }
}

impl Machine {
    /// Adds seed addresses. They are contacted immediately if no other live member is known, and
    /// otherwise from time to time. Each is retried, without a time limit, while no member is known
    /// at that address. This method can be called repeatedly.
    ///
    /// # Errors
    ///
    /// Returns [`CommandError::NotUp`] if this member is down. The addresses are still kept for a
    /// rejoin.
    pub fn join(&mut self, now: Duration, seeds: &[SocketAddr]) -> Result<(), CommandError> {
        self.contacts.add(seeds);
        self.try_contacts(now)
    }

    /// Like [`join`](Self::join), for the result of a lookup. It replaces the previous result.
    ///
    /// # Errors
    ///
    /// The same as for [`join`](Self::join).
    pub fn join_resolved(&mut self, now: Duration, resolved: Resolved) -> Result<(), CommandError> {
        if self.contacts.replace_resolved(resolved) {
            return self.try_contacts(now);
        }
        match self.life {
            Life::Up => Ok(()),
            _ => Err(CommandError::NotUp),
        }
    }

    fn try_contacts(&mut self, now: Duration) -> Result<(), CommandError> {
        self.observe(now);
        self.list_seeds();
        if !matches!(self.life, Life::Up) {
            return Err(CommandError::NotUp);
        }

        self.timers.set(Timer::Contact, self.now);
        self.side_changed();
        Ok(())
    }

    /// Returns this member as another one would [take it over](Self::take_over).
    pub fn own_info(&self) -> MemberInfo {
        MemberInfo {
            id: self.id.clone(),
            state: self.state(),
            incarnation: self.incarnation,
            record: self.record.clone(),
            since: self.now,
        }
    }

    /// Adds members from another source as alive, without emitting events.
    ///
    /// This is for experiments with many members, which then share the memory of names and records.
    /// It skips names that are already known, this member's own name, and members beyond
    /// [`members_max`](crate::swim::Config::members_max).
    ///
    /// # Errors
    ///
    /// Returns [`CommandError::NotUp`] if this member is down.
    pub fn take_over(&mut self, now: Duration, members: &[MemberInfo]) -> Result<(), CommandError> {
        self.observe(now);
        if !matches!(self.life, Life::Up) {
            return Err(CommandError::NotUp);
        }
        let mut slots = Vec::with_capacity(members.len());
        self.table.reserve(members.len());
        for info in members {
            let known = info.id.name == self.id.name || self.table.find(&info.id.name).is_some();
            if known || self.table.len() >= self.config.members_max {
                continue;
            }
            let update = Update {
                name: info.id.name.clone(),
                boot: info.id.boot,
                incarnation: info.incarnation,
                claim: Claim::Alive,
                record: None,
                unknown: [].into(),
            };
            slots.push(self.table.insert(&update, info.record.clone(), self.now));
        }
        self.probes.add_all(slots, &mut self.rng);
        self.has_known_three |= self.cluster_size() >= 3;
        self.list_seeds();
        self.sync.view_changed(self.now);
        Ok(())
    }

    /// Starts leaving the cluster. Keep driving the state machine until [`Event::LeaveComplete`].
    ///
    /// # Errors
    ///
    /// Returns [`CommandError::NotUp`] if this member has already left or is down.
    pub fn leave(&mut self, now: Duration) -> Result<(), CommandError> {
        self.observe(now);
        if !matches!(self.life, Life::Up) {
            return Err(CommandError::NotUp);
        }
        self.life = Life::Leaving;
        self.timers.clear_all();
        self.probes.stop();
        self.relays.clear();

        // The leave frees this member's names and singletons, so the next gossip round starts now.
        self.timers.set(Timer::Gossip, self.now);

        let linger = if self.table.group(Group::Live).is_empty() {
            Duration::ZERO
        } else {
            self.config.leave_linger
        };
        self.timers.set(Timer::Leave, self.now + linger);
        Ok(())
    }

    /// Replaces the metadata that this member publishes.
    ///
    /// # Errors
    ///
    /// Returns [`CommandError::Metadata`] if the metadata exceeds a limit, and
    /// [`CommandError::NotUp`] if this member is down.
    pub fn set_metadata(&mut self, now: Duration, metadata: Metadata) -> Result<(), CommandError> {
        self.observe(now);
        if !matches!(self.life, Life::Up) {
            return Err(CommandError::NotUp);
        }
        self.replace_record(metadata)?;
        Ok(())
    }

    /// Returns the greatest singleton epoch that this member knows. A new term needs a greater one.
    pub fn epoch_seen(&self) -> u64 {
        self.epoch_seen
    }

    /// Publishes the epoch of a singleton term that starts here, so that later terms get greater
    /// epochs. The epoch is added to this member's record if it fits beside the metadata.
    pub fn note_epoch(&mut self, now: Duration, epoch: u64) {
        self.observe(now);
        if epoch <= self.epoch_seen {
            return;
        }
        self.epoch_seen = epoch;
        self.publish_epoch();
    }

    /// Publishes the greatest epoch after a boot has ended, if no live member has it in its record.
    /// A joiner would not learn it otherwise. Only the member with the smallest name does that.
    pub(super) fn inherit_epoch(&mut self) {
        if epoch_of(&self.record) >= self.epoch_seen {
            return;
        }
        let live = self.table.group(Group::Live).iter();
        let is_left_to_another = live.filter_map(|slot| self.table.get(*slot)).any(|member| {
            member.id.name < self.id.name || epoch_of(&member.record) >= self.epoch_seen
        });
        if !is_left_to_another {
            self.publish_epoch();
        }
    }

    fn publish_epoch(&mut self) {
        if matches!(self.life, Life::Up) {
            self.refresh_singletons();
        }
    }

    /// States in the first record that this member runs no singleton. Call it before the join.
    pub(crate) fn start_without_candidacies(&mut self) -> Result<(), CommandError> {
        Candidacy::check_room(self.record.addr, &self.record.metadata, 0, 0)?;
        self.candidacies = Some(Vec::new());
        let mut record = Record::clone(&self.record);
        self.append_singletons(&mut record);
        self.record = Arc::new(record);
        Ok(())
    }

    /// Publishes this member's candidacies, for which the caller has checked the room. A member that is
    /// down publishes them when it rejoins.
    pub(crate) fn set_candidacies(&mut self, now: Duration, candidacies: Vec<Candidacy>) {
        self.observe(now);
        self.candidacies = Some(candidacies);

        // A successor may be waiting for this change, so the next gossip round starts now.
        self.gossiped_at = None;
        self.refresh_singletons();
    }

    /// Updates the epoch and the candidacies in this member's record.
    ///
    /// A record in which they do not change keeps its version. A record that is too full for them
    /// would otherwise exceed its limit when the version needs another byte.
    fn refresh_singletons(&mut self) {
        let mut record = Record::clone(&self.record);
        record.version += 1;
        self.append_singletons(&mut record);
        if record.unknown != self.record.unknown {
            self.publish_record(record);
        }
    }

    fn publish_record(&mut self, record: Record) {
        if record.metadata.roles != self.record.metadata.roles {
            self.side_changed();
        }
        self.record = Arc::new(record);
        if matches!(self.life, Life::Up) {
            self.sync.view_changed(self.now);
            self.broadcast(Subject::Myself, true);
        }
    }

    /// Sets a record's trailing bytes to the epoch and the candidacies. Only a member that publishes no
    /// candidacies can lack the room.
    fn append_singletons(&self, record: &mut Record) {
        record.unknown = trailing_bytes(self.epoch_seen, self.candidacies.as_deref());
        if record_bytes(record) > RECORD_BYTES_MAX {
            record.unknown = [].into();
        }
    }

    fn replace_record(&mut self, metadata: Metadata) -> Result<(), MetadataError> {
        if let Some(candidacies) = &self.candidacies {
            Candidacy::check_room(self.record.addr, &metadata, candidacies.len(), 0)?;
        }
        let mut record = Record {
            version: self.record.version + 1,
            metadata,
            unknown: [].into(),
            ..Record::clone(&self.record)
        };
        check_record(&record)?;
        self.append_singletons(&mut record);
        self.publish_record(record);
        Ok(())
    }

    /// Declares the current boot of a member permanently down, on behalf of an operator.
    ///
    /// # Errors
    ///
    /// Returns a [`CommandError`] if the member is unknown, is this member or is already down, or
    /// if this member is down.
    pub fn down(&mut self, now: Duration, name: &NodeName) -> Result<(), CommandError> {
        self.observe(now);
        if !matches!(self.life, Life::Up) {
            return Err(CommandError::NotUp);
        }
        if *name == self.id.name {
            return Err(CommandError::Myself);
        }
        let slot = self.table.find(name).ok_or(CommandError::UnknownMember)?;
        let member = self.table.get(slot).ok_or(CommandError::UnknownMember)?;
        if member.state().is_down() {
            return Err(CommandError::AlreadyDown);
        }
        let incarnation = member.incarnation;
        let addr = member.record.addr;
        let claim = Claim::Down {
            reason: DownReason::Operator,
            decider: self.id.name.clone(),
        };
        self.apply_claim(slot, incarnation, claim);
        self.send_gossip(addr, Some(slot)); // Notify the affected member directly.
        Ok(())
    }

    /// Rejoins under a greater boot after [`Event::SelfDown`]. The member table is discarded, and
    /// rebuilt by contacting the addresses that it contained.
    ///
    /// # Errors
    ///
    /// Returns [`CommandError::NotDown`] or [`CommandError::BootNotGreater`].
    pub fn rejoin(&mut self, now: Duration, boot: BootUid) -> Result<(), CommandError> {
        self.observe(now);
        let Life::Downed(downed) = &self.life else {
            return Err(CommandError::NotDown);
        };
        if boot <= self.boot_seen() {
            return Err(CommandError::BootNotGreater);
        }
        let through = downed.reached_through();
        let sponsor = downed.sponsor.clone();
        self.lives.begin(self.now);
        self.begin_boot(boot, through);
        self.former_view.sponsor = sponsor;
        self.review_seeds();
        Ok(())
    }

    pub(super) fn complete_leave(&mut self) {
        self.life = Life::Left;
        self.timers.clear_all();
        self.drop_notices();
        self.events.push_back(Event::LeaveComplete);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::partition::DownAll;
    use crate::swim::{Config, Identity, NodeId};

    fn machine() -> Machine {
        machine_with(Config::lan())
    }

    fn machine_with(config: Config) -> Machine {
        let id = NodeId {
            name: NodeName::new("a").unwrap(),
            boot: BootUid(1),
        };
        let identity = Identity {
            id,
            addr: ([127, 0, 0, 1], 1).into(),
            metadata: Metadata::default(),
        };
        let policy = Box::new(DownAll::new(Duration::from_secs(60)));
        Machine::new(Duration::ZERO, config, identity, policy, 1).unwrap()
    }

    #[test]
    fn leave_completes_even_if_a_successor_takes_the_name() {
        let mut machine = machine();
        let record = machine.record.clone();
        let alive = |name, boot| Update {
            name: NodeName::new(name).unwrap(),
            boot: BootUid(boot),
            incarnation: 0,
            claim: Claim::Alive,
            record: Some(record.clone()),
            unknown: [].into(),
        };
        // The leave lingers only if there is another member.
        machine.merge(&alive("b", 1));
        machine.leave(Duration::ZERO).unwrap();
        while machine.poll_event().is_some() {}

        machine.merge(&alive("a", 2));
        let linger = machine.config.leave_linger;
        while let Some(due) = machine.poll_timeout().filter(|due| *due <= linger) {
            machine.handle_timeout(due);
        }

        let events: Vec<_> = std::iter::from_fn(|| machine.poll_event()).collect();
        assert!(matches!(events[..], [Event::LeaveComplete]), "{events:?}");
    }

    #[test]
    fn no_probe_period_is_skipped_while_a_member_is_reachable() {
        let mut machine = machine();
        for name in ["b", "c", "d", "e", "f", "g"] {
            machine.merge(&Update {
                name: NodeName::new(name).unwrap(),
                boot: BootUid(1),
                incarnation: 0,
                claim: Claim::Alive,
                record: Some(machine.record.clone()),
                unknown: [].into(),
            });
        }

        // Two rounds visit each member. All but one become unreachable.
        for _ in 0..12 {
            let (slot, target, _) = machine.next_target().unwrap();
            if target.name.as_str() != "b" {
                let accuser = NodeName::new("b").unwrap();
                let claim = Claim::Unreachable { accuser };
                machine.table.set_claim(slot, 0, claim, Duration::ZERO);
            }
        }

        for _ in 0..100 {
            let (_, target, _) = machine.next_target().expect("b is reachable");
            assert_eq!(target.name.as_str(), "b");
        }
    }

    #[test]
    fn largest_valid_durations_and_factors_do_not_overflow() {
        let changes: [fn(&mut Config); 16] = [
            |c| c.pause_threshold = Duration::ZERO,
            |c| c.indirect_probes = usize::MAX,
            |c| c.gossip_fanout = usize::MAX,
            |c| c.suspicion_confirmations = usize::MAX,
            |c| c.retransmit_factor = u32::MAX,
            |c| c.health_max = u32::MAX,
            |c| c.tombstone_for = Duration::MAX,
            |c| c.leave_linger = Duration::MAX,
            |c| c.probe_interval = Duration::MAX,
            |c| (c.probe_interval, c.probe_timeout) = (Duration::MAX, Duration::MAX / 2),
            |c| c.gossip_interval = Duration::MAX,
            |c| c.sync_interval = Duration::MAX,
            |c| c.contact_interval = Duration::MAX,
            |c| c.pause_threshold = Duration::MAX,
            |c| c.suspicion_alpha = f64::MAX,
            |c| c.suspicion_beta = f64::MAX,
        ];
        for change in changes {
            let mut config = Config::lan();
            change(&mut config);
            let mut machine = machine_with(config);
            let mut now = Duration::from_secs(1);
            machine.handle_timeout(now);
            let record = machine.record.clone();
            let update = |name, claim| Update {
                name: NodeName::new(name).unwrap(),
                boot: BootUid(1),
                incarnation: 0,
                claim,
                record: Some(record.clone()),
                unknown: [].into(),
            };

            // One member stays silent and becomes suspect. The other leaves a tombstone.
            let left = Claim::Down {
                reason: DownReason::Left,
                decider: NodeName::new("c").unwrap(),
            };
            machine.merge(&update("b", Claim::Alive));
            machine.merge(&update("c", Claim::Alive));
            machine.merge(&update("c", left));
            while now < Duration::from_secs(10) {
                now += Duration::from_millis(100);
                machine.handle_timeout(now);
            }

            // The leave lingers only if there is a live member.
            machine.merge(&update("d", Claim::Alive));
            machine.leave(now).unwrap();
            assert!(machine.poll_timeout().is_some());
        }
    }

    #[test]
    fn candidacies_follow_the_epoch_and_keep_their_room() {
        let published = |machine: &Machine| Candidacy::all_of(machine.record()).map(Vec::from_iter);
        let candidacy = Candidacy {
            singleton: Candidacy::hash("a"),
            is_running: true,
        };
        let mut machine = machine();
        machine.note_epoch(Duration::ZERO, 7);
        assert_eq!(published(&machine), None);

        machine.set_candidacies(Duration::ZERO, vec![candidacy]);
        assert_eq!(*machine.record().unknown, [7, 4, 0x2d, 0x29, 0x0c, 0xe4, 1]);
        assert_eq!(published(&machine), Some(vec![candidacy]));

        machine.set_candidacies(Duration::ZERO, vec![candidacy; 100]);
        let metadata = Metadata {
            zone: "z".repeat(100),
            ..Metadata::default()
        };
        assert!(machine.set_metadata(Duration::ZERO, metadata).is_err());
        assert_eq!(published(&machine), Some(vec![candidacy; 100]));
    }

    #[test]
    fn an_epoch_takes_no_room_from_metadata() {
        let now = Duration::ZERO;
        let mut metadata = Metadata::default();
        let mut machine = machine();
        machine.note_epoch(now, u64::MAX);
        let epoch_bytes = machine.record().unknown.len();
        assert!(epoch_bytes > 0);
        // Fill the metadata to the maximum size that fits without an epoch.
        metadata.values.insert("a".into(), "x".repeat(250));
        machine.set_metadata(now, metadata.clone()).unwrap();
        let taken = record_bytes(machine.record()) - epoch_bytes + "\0b\0".len();
        let rest = "x".repeat(RECORD_BYTES_MAX - taken);
        metadata.values.insert("b".into(), rest);
        machine.set_metadata(now, metadata.clone()).unwrap();
        assert_eq!(machine.record().metadata, metadata);
        assert!(machine.record().unknown.is_empty());
        assert_eq!(machine.epoch_seen(), u64::MAX);
    }
}
