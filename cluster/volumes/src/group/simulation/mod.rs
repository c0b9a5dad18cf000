//! A seeded simulation of three replicas whose machines lose power and disks, and whose network
//! drops and delays messages. Writers fence each other. In the end, every acknowledged write must
//! be present, once and in order.
//!
//! `TREEWARDEN_SEED=7` replays one run and prints its events. `TREEWARDEN_SEEDS=1000` runs more
//! seeds.

mod cases;
mod damage;
mod disks;
mod owners;
mod repairs;
mod runtime;
mod stores;
mod transfers;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use openraft::AsyncRuntime;
use tokio::sync::oneshot;
use tokio::time::Instant;
use treewarden_base::random::Random;
use treewarden_base::sync::MutexExt;
use treewarden_consensus::engine::{Call, PeerError, Peers, Timing, VoterId};
use treewarden_consensus::raft::{Group, LogBounds};
use treewarden_persistence::storage::SimulatedDisk;
use treewarden_persistence::{OpenError, StoreOptions};

use self::runtime::{SimRuntime, run_seeded};
use super::pool::Pool;
use super::{Environment, OpenFailure, Replica, ReplicaError};
use crate::files::state::{Change, Command, Outcome, SharedCommand};

const SEEDS: u64 = 2;
const LASTS: Duration = Duration::from_secs(40);
const RECOVERS: Duration = Duration::from_secs(40);
const FOLDER: &str = "accounts";
const FILE: &str = "log";
/// A second file, which holds several copies of a record of `FILE` and is occasionally replaced.
const SIDE: &str = "side";
/// The size of a record in bytes.
const RECORD: u64 = 8;
/// A value that sometimes follows the last record until it is truncated, like the table of a store.
const FILLER: u64 = u64::MAX;
/// The transfer rate to a replica that is being rebuilt, in bytes per second.
const RATE: u64 = 1 << 20;

#[derive(Clone)]
struct World(Arc<Mutex<Inner>>);

struct Inner {
    random: Random,
    begun: Instant,
    prints: bool,
    is_over: bool,
    machines: BTreeMap<u64, Machine>,
    /// The intended replicas.
    wanted: BTreeMap<u64, String>,
    /// The last membership that a leader reported as complete.
    settled: BTreeMap<u64, String>,
    cuts: BTreeSet<(u64, u64)>,
    lost_in: u64,
    next: u64,
    /// The machine that may have unrepaired damage.
    damaged: Option<u64>,
    blocks_repaired: u64,
    logs_set_aside: u64,
    /// Replicas that reported damage although their files were intact.
    false_alarms: Vec<u64>,
    /// Whether clients send batches instead of single writes.
    sends_batches: bool,
}

struct Machine {
    log: SimulatedDisk,
    files: SimulatedDisk,
    log_is_damaged: bool,
    files_were_damaged: bool,
    running: Option<(Replica<SimRuntime>, Arc<AtomicBool>)>,
}

impl World {
    /// Bootstraps a volume with three replicas.
    async fn begin(seed: u64, prints: bool) -> Self {
        let world = Self(Arc::new(Mutex::new(Inner {
            random: Random::new(seed),
            begun: Instant::now(),
            prints,
            is_over: false,
            machines: BTreeMap::new(),
            wanted: BTreeMap::new(),
            settled: BTreeMap::new(),
            cuts: BTreeSet::new(),
            lost_in: 0,
            next: 0,
            damaged: None,
            blocks_repaired: 0,
            logs_set_aside: 0,
            false_alarms: Vec::new(),
            sends_batches: seed.is_multiple_of(2),
        })));
        for _ in 0..3 {
            let id = world.add();
            world.start(id).await;
        }
        let wanted = world.lock().wanted.clone();
        let (first, _) = world.running(1).unwrap();
        first.bootstrap(&wanted).await.unwrap();
        SimRuntime::spawn(world.clone().reconfigure());
        world
    }

    fn lock(&self) -> MutexGuard<'_, Inner> {
        self.0.locked()
    }

    fn print(&self, what: &str) {
        let inner = self.lock();
        if inner.prints {
            let now = Instant::now() - inner.begun;
            println!("{:9.3} {what}", now.as_secs_f64());
        }
    }

    fn add(&self) -> u64 {
        let mut inner = self.lock();
        inner.next += 1;
        let id = inner.next;
        let machine = Machine {
            log: SimulatedDisk::seeded(inner.random.next_u64()),
            files: SimulatedDisk::seeded(inner.random.next_u64()),
            log_is_damaged: false,
            files_were_damaged: false,
            running: None,
        };
        inner.machines.insert(id, machine);
        inner.wanted.insert(id, format!("n{id}"));
        id
    }

    /// Starts a machine, or its replacement if its log is damaged.
    async fn start(&self, id: u64) {
        if let Err(why) = self.open(id).await {
            self.open(self.set_aside(id, &why)).await.unwrap();
        }
    }

    /// Opens the replica of a machine, unless it is running or has lost its disk. Fails if the log
    /// is damaged. Any other error is a bug, and panics.
    async fn open(&self, id: u64) -> Result<(), String> {
        let (log, files) = match self.lock().machines.get(&id) {
            Some(machine) if machine.running.is_none() => {
                (machine.log.clone(), machine.files.clone())
            }
            _ => return Ok(()),
        };

        let store = match StoreOptions::new().inline().open(log.storage()).await {
            Err(OpenError::Damaged(damage)) => return Err(damage.to_string()),
            store => store.unwrap_or_else(|error| panic!("the log of {id}: {error}")),
        };

        // A stopped replica closes in the background. This flag keeps its messages off the network
        // in the meantime.
        let is_alive = Arc::new(AtomicBool::new(true));
        let environment = Environment {
            me: id,
            // Any group ID works, as long as all replicas have the same one.
            group: 7,
            peers: Arc::new(Network {
                world: self.clone(),
                me: id,
                is_alive: is_alive.clone(),
            }),
            timing: Timing::default(),
            rate: RATE,
            // The log is short, so that some lagging replicas need a snapshot.
            bounds: LogBounds {
                snapshot_every: 40,
                bytes: 16 << 10,
                kept_behind: 10,
            },
            build: Group::<SimRuntime>::build,
            pool: Pool::inline(),
            origin: openraft::Instant::now(),
        };
        let storage = Box::new(files.storage());
        let replica = match Replica::open(environment, store.journal("volume"), storage).await {
            Err(OpenFailure::LogDamaged(why)) => return Err(why),
            replica => replica.unwrap_or_else(|error| panic!("copy {id}: {error}")),
        };

        self.print(&format!("{id} starts"));
        if let Some(machine) = self.lock().machines.get_mut(&id) {
            machine.running = Some((replica, is_alive));
        }
        SimRuntime::spawn(self.clone().maintain(id));
        Ok(())
    }

    fn running(&self, id: u64) -> Option<(Replica<SimRuntime>, Arc<AtomicBool>)> {
        self.lock().machines.get(&id)?.running.clone()
    }

    /// Cuts the power of a machine. With `disk`, its data is lost too.
    fn stop(&self, id: u64, disk: bool) {
        let running = {
            let mut inner = self.lock();
            let Some(machine) = inner.machines.get_mut(&id) else {
                return;
            };
            machine.log.cut_power();
            machine.files.cut_power();
            let running = machine.running.take();
            if disk {
                inner.machines.remove(&id);
                inner.wanted.remove(&id);
            }
            running
        };
        let how = if disk {
            "loses its disk"
        } else {
            "loses power"
        };
        self.print(&format!("{id} {how}"));
        end(running);
    }

    async fn travel(&self) {
        let delay = self.lock().random.duration_below(Duration::from_millis(5));
        SimRuntime::sleep(delay).await;
    }

    fn ids(&self) -> Vec<u64> {
        self.lock().machines.keys().copied().collect()
    }

    /// Makes the leader apply the intended membership, until the run is over.
    async fn reconfigure(self) {
        while !self.lock().is_over {
            for id in self.ids() {
                let wanted = self.lock().wanted.clone();
                if let Some((replica, _)) = self.running(id)
                    && replica.leads()
                {
                    // The attempt is never cancelled, even if another replica becomes the leader.
                    let world = self.clone();
                    SimRuntime::spawn(async move {
                        if let Ok(true) = replica.reconfigure(&wanted).await {
                            let mut inner = world.lock();
                            inner.settled = wanted;
                        }
                    });
                }
            }
            SimRuntime::sleep(Duration::from_millis(300)).await;
        }
    }

    /// Injects random faults for `LASTS`, and then restores the network and starts all machines.
    async fn trouble(&self) {
        let until = Instant::now() + LASTS;
        while Instant::now() < until {
            let (fault, one, other, pause) = {
                let mut inner = self.lock();
                let ids: Vec<u64> = inner.machines.keys().copied().collect();
                let one = ids[inner.random.up_to(ids.len() as u64 - 1) as usize];
                let other = ids[inner.random.up_to(ids.len() as u64 - 1) as usize];
                let pause = inner.random.duration_below(Duration::from_secs(3));
                (inner.random.up_to(12), one, other, pause)
            };

            // `victim` keeps damage to one machine at a time, so that the others can repair it. A
            // fault whose guard fails is skipped.
            match fault {
                // `false` cuts only the power, and `true` also destroys the disk.
                0..=2 => self.stop(one, false),
                // Only one disk is lost at a time, and its replacement must catch up first.
                3 if self.is_whole().await && self.victim(one).await == Some(one) => {
                    self.stop(one, true);
                    let new = self.add();
                    self.start(new).await;
                }
                4 => {
                    self.print("all lose power");
                    self.ids().into_iter().for_each(|id| self.stop(id, false));
                }
                5 => {
                    self.print(&format!("nothing gets from {one} to {other}"));
                    self.lock().cuts.insert((one, other));
                }
                6 => self.lock().cuts.clear(),
                7 => {
                    let mut inner = self.lock();
                    // The network loses no messages, one in ten, or one in three.
                    inner.lost_in = [0, 10, 3][inner.random.up_to(2) as usize];
                }
                8..=9 if let Some(id) = self.victim(one).await => self.damage_files(id),
                10 if let Some(id) = self.victim(one).await => self.damage_log(id).await,
                11 => {
                    // Every replica is asked, because only the leader can transfer.
                    for (replica, _) in self.ids().into_iter().filter_map(|id| self.running(id)) {
                        SimRuntime::spawn(async move { replica.transfer_leadership(other).await });
                    }
                }
                _ => {}
            }
            SimRuntime::sleep(pause).await;

            // A stopped machine may stay down, so that its absence overlaps the next fault.
            for id in self.ids() {
                if self.lock().random.one_in(2) {
                    self.start(id).await;
                }
            }
        }

        self.print("everything is repaired");
        {
            let mut inner = self.lock();
            inner.cuts.clear();
            inner.lost_in = 0;
        }
        for id in self.ids() {
            self.start(id).await;
        }
    }

    /// Returns whether all intended replicas are members and are running.
    async fn is_whole(&self) -> bool {
        for id in self.ids() {
            if let Some((replica, _)) = self.running(id)
                && replica.leads()
            {
                let members = replica.status().await.members;
                let inner = self.lock();
                let run = inner.machines.values().all(|one| one.running.is_some());
                return run && members == inner.wanted && members == inner.settled;
            }
        }
        false
    }

    /// Tries each replica in turn until one commits the command. Returns `None` when the run is
    /// over.
    async fn write(&self, command: &Command) -> Option<(Outcome, u64, u64)> {
        loop {
            for id in self.ids() {
                if self.lock().is_over {
                    return None;
                }
                self.travel().await;
                let Some((replica, is_alive)) = self.running(id) else {
                    continue;
                };
                // A repeated write is applied once, so it forms a batch with itself.
                let is_batched =
                    matches!(command, Command::Write { .. }) && self.lock().sends_batches;
                let copies =
                    vec![SharedCommand(command.clone().into()); 1 + usize::from(is_batched)];
                let write = async { replica.write_all(copies).await.map(|mut all| all.remove(0)) };
                let written = SimRuntime::timeout(Duration::from_secs(2), write).await;
                let is_lost = self.lock().loses() || !is_alive.load(Ordering::Relaxed);
                match written {
                    Ok(Ok((outcome, seen))) if !is_lost => return Some((outcome, seen, id)),
                    Ok(Err(ReplicaError::Follows { .. })) => {}
                    _ => SimRuntime::sleep(Duration::from_millis(100)).await,
                }
            }
            SimRuntime::sleep(Duration::from_millis(50)).await;
        }
    }

    /// Returns all records on the replica `id`, once it has applied the entries before `seen`.
    ///
    /// Returns `None` if the replica is down or too slow, or if a file cannot be read in full.
    async fn records(&self, id: u64, seen: u64) -> Option<Vec<u64>> {
        let (replica, _) = self.running(id)?;
        let reading = async {
            let files = replica.list(FOLDER, seen).await;
            let mut contents = Vec::new();
            for (file, length) in files {
                let read = replica.read((FOLDER, &file), (0, length as usize), seen);
                let bytes = read.await.ok()?;
                let records = bytes.as_chunks::<{ RECORD as usize }>().0.iter();
                let records = records.map(|&record| u64::from_le_bytes(record));
                let records: Vec<u64> = records.collect();
                // Another writer may have truncated the file since the listing.
                if records.len() as u64 * RECORD != length {
                    return None;
                }
                contents.push(records);
            }

            // The listing is sorted by name, so `FILE` precedes `SIDE`.
            let [records, side] = &mut contents[..] else {
                assert!(contents.is_empty(), "both files are made in one step");
                return Some(Vec::new());
            };
            while records.pop_if(|record| *record == FILLER).is_some() {}
            // `writer` fills `SIDE` with four copies of a record, in the write that adds the
            // record.
            assert!(
                records.contains(&side[0]) && *side == [side[0]; 4],
                "{side:x?}"
            );
            Some(std::mem::take(records))
        };

        let finished = SimRuntime::timeout(Duration::from_secs(2), reading).await;
        finished.ok()?
    }
}

/// Ends the process of a replica.
fn end(running: Option<(Replica<SimRuntime>, Arc<AtomicBool>)>) {
    if let Some((replica, is_alive)) = running {
        is_alive.store(false, Ordering::Relaxed);
        SimRuntime::spawn(async move { replica.close().await });
    }
}

/// Reads a whole file, and retries while no other replica can supply a block that it needs.
async fn read_when_repaired(replica: &Replica<SimRuntime>, file: &str, seen: u64) -> Vec<u8> {
    loop {
        match replica.read((FOLDER, file), (0, usize::MAX), seen).await {
            Err(ReplicaError::Unknown { .. }) => {
                SimRuntime::sleep(Duration::from_millis(100)).await
            }
            read => return read.unwrap(),
        }
    }
}

impl Inner {
    fn machine(&mut self, id: u64) -> &mut Machine {
        self.machines.get_mut(&id).unwrap()
    }

    fn loses(&mut self) -> bool {
        self.lost_in > 0 && self.random.one_in(self.lost_in)
    }
}

fn create(file: &str) -> Change {
    Change::Create { file: file.into() }
}

fn append(file: &str, offset: u64, bytes: Vec<u8>) -> Change {
    let file = file.into();
    let bytes = bytes.into();
    Change::Append {
        file,
        offset,
        bytes,
    }
}

fn cut(file: &str, length: u64) -> Change {
    let file = file.into();
    Change::Cut { file, length }
}

fn remove(file: &str) -> Change {
    Change::Remove { file: file.into() }
}

/// Claims the folder, checks its content, and writes records until it is fenced. Then repeats.
///
/// `number` identifies the writer. All writers add their acknowledged records to `told`.
async fn writer(world: World, number: u64, told: Arc<Mutex<Vec<u64>>>) {
    let folder = || FOLDER.to_owned();
    // The upper half of a record names its writer and the lower half counts, as `check` expects.
    let mut record = number << 32;
    loop {
        let claim = Command::Claim {
            folder: folder(),
            floor: 0,
        };
        // `write` retries until the run is over, so only that ends the writer.
        let Some((Outcome::Claimed { epoch }, seen, id)) = world.write(&claim).await else {
            return;
        };
        let Some(records) = world.records(id, seen).await else {
            continue;
        };
        check(&records, &told.locked());

        let mut length = records.len() as u64 * RECORD;
        let rounds = world.lock().random.up_to(60);
        // The writes of each epoch are numbered from 1, so that a retried one is applied once.
        for write in 1..=rounds {
            let mut changes = Vec::new();
            let (replaces_side, fillers) = {
                let random = &mut world.lock().random;
                let fillers = random.one_in(4).then(|| random.below(200));
                (random.one_in(8), fillers.unwrap_or(0))
            };

            // The truncation removes any fillers that the previous write has left.
            record += 1;
            let bytes = record.to_le_bytes();
            changes.push(if length == 0 {
                create(FILE)
            } else {
                cut(FILE, length)
            });
            changes.push(append(FILE, length, bytes.to_vec()));
            if fillers > 0 {
                let fillers = FILLER.to_le_bytes().repeat(fillers);
                changes.push(append(FILE, length + RECORD, fillers));
            }
            if length == 0 || replaces_side {
                changes.extend((length > 0).then(|| remove(SIDE)));
                changes.extend([create(SIDE), append(SIDE, 0, bytes.repeat(4))]);
            }

            let command = Command::Write {
                folder: FOLDER.into(),
                epoch,
                number: write,
                changes,
            };
            match world.write(&command).await {
                None => return,
                Some((Outcome::Written, ..)) => told.locked().push(record),
                Some((Outcome::Fenced { .. }, ..)) => break,
                Some((other, ..)) => panic!("{other:?}"),
            }
            length += RECORD;

            let pause = world
                .lock()
                .random
                .duration_below(Duration::from_millis(100));
            SimRuntime::sleep(pause).await;
        }
    }
}

/// Checks that each acknowledged record is present once, and that each writer's records are in
/// order.
fn check(records: &[u64], told: &[u64]) {
    let found: BTreeSet<u64> = records.iter().copied().collect();
    assert_eq!(found.len(), records.len(), "a record is there twice");
    let lost: Vec<_> = told.iter().filter(|one| !found.contains(one)).collect();
    assert!(lost.is_empty(), "lost: {lost:x?}");
    let mut last = BTreeMap::new();
    for record in records {
        let before = last.insert(record >> 32, *record);
        assert!(before < Some(*record), "{record:x} after {before:x?}");
    }
}

/// Returns how many records were written, blocks repaired, and logs set aside.
fn run(seed: u64, prints: bool) -> [u64; 3] {
    run_seeded(seed, async move {
        let world = World::begin(seed, prints).await;
        let told: Arc<Mutex<Vec<u64>>> = Arc::default();
        let spawn = |number| SimRuntime::spawn(writer(world.clone(), number, told.clone()));
        let writers = [spawn(1), spawn(2)];
        world.trouble().await;

        // After the faults, writes must succeed again and all replicas must return.
        let before = told.locked().len();
        let until = Instant::now() + RECOVERS;
        while told.locked().len() == before || !world.is_whole().await {
            let is_late = Instant::now() > until;
            assert!(!is_late, "nothing is written after everything was repaired");
            SimRuntime::sleep(Duration::from_millis(100)).await;
        }

        world.lock().is_over = true;
        for writer in writers {
            writer.await.unwrap();
        }
        // `is_whole` does not wait for the followers to catch up. This pause gives them time,
        // because `records` fails after 2 seconds and is not retried.
        SimRuntime::sleep(Duration::from_secs(3)).await;

        // Every replica must have all records, and not only the leader.
        let seen = world.ids().into_iter();
        let seen = seen.map(|id| world.running(id).unwrap().0.applied()).max();
        for id in world.ids() {
            let records = world.records(id, seen.unwrap()).await;
            check(&records.expect("it can be read"), &told.locked());
        }

        let inner = world.lock();
        assert_eq!(inner.false_alarms, [0; 0], "intact replicas report damage");
        let told = told.locked().len() as u64;
        [told, inner.blocks_repaired, inner.logs_set_aside]
    })
}

fn number(name: &str) -> Option<u64> {
    let text = std::env::var(name).ok()?;
    Some(text.parse().expect("a number"))
}

#[test]
fn acknowledged_writes_are_on_every_replica_once_and_in_order() {
    if let Some(seed) = number("TREEWARDEN_SEED") {
        println!("{} records", run(seed, true)[0]);
        return;
    }
    let range = treewarden_test_support::seeds::seeds(SEEDS);
    let seeds = range.end - range.start;
    let mut told = 0;
    let mut repaired = 0;
    let mut set_aside = 0;
    // Not every seed damages both a file and a log, so a few more run until both have happened.
    for seed in range.start..range.end + 8 {
        if seed >= range.end && repaired > 0 && set_aside > 0 {
            break;
        }
        println!("seed {seed}");
        let counts = run(seed, false);
        told += counts[0];
        repaired += counts[1];
        set_aside += counts[2];
    }
    // The checks would be vacuous if the writers never succeeded.
    assert!(told > 50 * seeds, "{told} records in {seeds} runs");
    println!("{repaired} blocks repaired, {set_aside} logs set aside");
    assert!(repaired > 0 && set_aside > 0, "no damage was exercised");
}

/// One replica's connection to the other replicas.
struct Network {
    world: World,
    me: u64,
    is_alive: Arc<AtomicBool>,
}

impl Peers for Network {
    fn call(&self, to: VoterId, request: Vec<u8>, limit: Duration) -> Call<'_> {
        let (send, answer) = oneshot::channel();
        let world = self.world.clone();
        let me = self.me;
        let is_alive = self.is_alive.clone();

        // The receiver keeps handling the request even if the sender times out.
        SimRuntime::spawn(async move {
            let passes = |from, to| {
                let mut inner = world.lock();
                !inner.loses() && !inner.cuts.contains(&(from, to))
            };
            world.travel().await;
            if !is_alive.load(Ordering::Relaxed) || !passes(me, to.0) {
                return;
            }
            let Some((replica, their_life)) = world.running(to.0) else {
                return;
            };

            let reply = replica.receive(VoterId(me), &request).await;

            world.travel().await;
            if their_life.load(Ordering::Relaxed) && passes(to.0, me) {
                let _ = send.send(reply);
            }
        });

        Box::pin(async move {
            match SimRuntime::timeout(limit, answer).await {
                Ok(Ok(reply)) => Ok(reply),
                _ => Err(PeerError::TimedOut),
            }
        })
    }
}
