//! Disk damage from a seed: flipped bits, zeroed sectors, truncated files and missing files.
//!
//! At most one replica has unrepaired damage at a time, which is a minority of three.

use treewarden_persistence::storage::FileName;

use super::*;

const SECTOR: u64 = 512;

#[derive(Clone, Copy, Debug)]
pub(super) enum Damage {
    FlippedBit,
    ZeroedSector,
    Truncated,
    Missing,
}

impl Damage {
    pub(super) const ALL: [Self; 4] = [
        Self::FlippedBit,
        Self::ZeroedSector,
        Self::Truncated,
        Self::Missing,
    ];

    pub(super) fn apply(self, disk: &SimulatedDisk, file: &FileName, offset: u64) {
        let sector = offset / SECTOR * SECTOR;
        let exists = match self {
            Self::FlippedBit => disk.flip(file, offset, 1),
            Self::ZeroedSector => disk.zero(file, sector..sector + SECTOR),
            Self::Truncated => disk.truncate(file, offset),
            Self::Missing => disk.delete(file),
        };
        assert!(exists, "{file} has no byte at {offset}");
    }
}

/// Returns the files that have content, with their lengths without preallocated space.
pub(super) fn written(disk: &SimulatedDisk) -> Vec<(FileName, u64)> {
    let written = |(file, bytes): (FileName, Vec<u8>)| {
        let last = bytes.iter().rposition(|byte| *byte != 0)?;
        Some((file, last as u64 + 1))
    };
    disk.contents().into_iter().filter_map(written).collect()
}

/// Verifies all blocks of a replica.
pub(super) async fn scrub(replica: &Replica<SimRuntime>) {
    let mut cursor = (0, 0);
    while replica.scrub_round(&mut cursor).await > 0 {}
}

impl World {
    /// Returns the machine that may be damaged now: `preferred` if all replicas are intact, or else
    /// the one that is damaged already.
    pub(super) async fn victim(&self, preferred: u64) -> Option<u64> {
        let damaged = self.lock().damaged;
        if let Some(id) = damaged
            && !self.is_repaired(id).await
        {
            return self.running(id).map(|_| id);
        }
        let mut inner = self.lock();
        inner.damaged = None;
        let runs = inner.machine(preferred).running.is_some();
        (runs && inner.settled == inner.wanted).then_some(preferred)
    }

    async fn is_repaired(&self, id: u64) -> bool {
        let log_is_damaged = self.lock().machines.get(&id).map(|one| one.log_is_damaged);
        match (log_is_damaged, self.running(id)) {
            (None, _) => true,
            (Some(false), Some((replica, _))) => {
                scrub(&replica).await;
                replica.blocks().damaged() + replica.blocks().unconfirmed() == 0
            }
            _ => false,
        }
    }

    fn damage(&self, id: u64, disk: &SimulatedDisk) {
        let files = written(disk);
        let mut inner = self.lock();
        inner.damaged = Some(id);
        if files.is_empty() {
            return;
        }
        let random = &mut inner.random;
        // The end of the newest file is where damage looks like a torn write.
        let (file, length) = if random.one_in(2) {
            &files[files.len() - 1]
        } else {
            &files[random.below(files.len())]
        };
        let back = if random.one_in(2) { SECTOR } else { u64::MAX };
        let offset = length - 1 - random.up_to(back.min(length - 1));
        let damage = Damage::ALL[random.below(Damage::ALL.len())];
        drop(inner);
        self.print(&format!("{id}: {damage:?} at {offset} of {file}"));
        damage.apply(disk, file, offset);
    }

    /// Damages a data file while the replica runs.
    pub(super) fn damage_files(&self, id: u64) {
        let files = self.lock().machine(id).files.clone();
        self.lock().machine(id).files_were_damaged = true;
        self.damage(id, &files);
    }

    /// Kills the process, damages its Raft log, and starts it again.
    pub(super) async fn damage_log(&self, id: u64) {
        let log = self.kill_for_log_damage(id);
        self.damage(id, &log);
        self.start(id).await;
    }

    /// Kills a process without a power cut, and returns the disk with its Raft log.
    pub(super) fn kill_for_log_damage(&self, id: u64) -> SimulatedDisk {
        let (log, running) = {
            let mut inner = self.lock();
            let machine = inner.machine(id);
            machine.log.kill();
            machine.files.kill();
            machine.log_is_damaged = true;
            (machine.log.clone(), machine.running.take())
        };
        end(running);
        log
    }

    /// Does what a node does whose log is damaged: it continues with a new ID and no data.
    pub(super) fn set_aside(&self, id: u64, why: &dyn std::fmt::Display) -> u64 {
        let is_damaged = self.lock().machine(id).log_is_damaged;
        assert!(is_damaged, "the intact log of {id} is refused: {why}");
        self.print(&format!("{id} is set aside: {why}"));
        self.stop(id, true);
        self.lock().logs_set_aside += 1;
        self.add()
    }

    /// Repairs blocks in the background, as a node does, until the process ends.
    pub(super) async fn maintain(self, id: u64) {
        let Some((replica, is_alive)) = self.running(id) else {
            return;
        };
        let mut cursor = (0, 0);
        loop {
            SimRuntime::sleep(Duration::from_secs(1)).await;
            replica.repair_round(&mut cursor).await;
            if !is_alive.load(Ordering::Relaxed) {
                return;
            }
            let (found, repaired) = replica.blocks().take_changes();
            let mut inner = self.lock();
            inner.blocks_repaired += repaired;
            if found > 0 && !inner.machine(id).files_were_damaged {
                inner.false_alarms.push(id);
            }
        }
    }
}
