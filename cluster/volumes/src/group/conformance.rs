//! Runs the storage test suite of openraft against the log and the state machine of a replica.

use std::marker::PhantomData;

use openraft::StorageError;
use openraft::testing::log::{StoreBuilder, Suite};
use openraft_rt_tokio::TokioRuntime;
use treewarden_consensus::raft::{self, LogStore, MachineAdapter};
use treewarden_persistence::StoreOptions;
use treewarden_persistence::storage::SimulatedDisk;

use super::machine::{Machine, MachineOn};
use crate::files::disk::Disk;
use crate::group::log::Log;
use crate::group::pool::Pool;
use crate::group::record::{Checkpoint, Entry, Replayed};

type Types = raft::Types<TokioRuntime>;

struct EmptyReplica;

impl StoreBuilder<Types, LogStore, MachineAdapter> for EmptyReplica {
    async fn build(&self) -> Result<((), LogStore, MachineAdapter), StorageError<Types>> {
        let storage = || SimulatedDisk::seeded(7).storage();
        let store = StoreOptions::new().inline().open(storage()).await.unwrap();
        let found = Replayed::default();
        let log = Log::start::<TokioRuntime>(store.journal("volume"), &found);
        let Checkpoint {
            state, editions, ..
        } = Checkpoint::default();
        let files = Box::new(storage());
        let cuts = Default::default();
        let disk = Disk::open(files, &state, &editions, found.checksums, &cuts).unwrap();
        let machine = Machine::new(None, disk, log.clone(), Pool::inline());
        let machine = MachineAdapter(Box::new(MachineOn::<TokioRuntime>(machine, PhantomData)));
        Ok((
            (),
            LogStore::new(None, None, Vec::<Entry>::new(), log),
            machine,
        ))
    }
}

#[tokio::test(start_paused = true)]
async fn log_and_state_machine_pass_the_openraft_storage_suite() {
    Suite::test_all(EmptyReplica).await.unwrap();
}
