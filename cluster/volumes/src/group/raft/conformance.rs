//! Runs the storage test suite of openraft against the log and the state machine of a replica.

use openraft::StorageError;
use openraft::testing::log::{StoreBuilder, Suite};
use openraft_rt_tokio::TokioRuntime;
use treewarden_persistence::StoreOptions;
use treewarden_persistence::storage::SimulatedDisk;

use super::machine::Machine;
use crate::files::disk::Disk;
use crate::group::log::Log;
use crate::group::record::{Checkpoint, Found};

type Types = super::Types<TokioRuntime>;

struct EmptyReplica;

impl StoreBuilder<Types, Log, Machine> for EmptyReplica {
    async fn build(&self) -> Result<((), Log, Machine), StorageError<Types>> {
        let storage = || SimulatedDisk::seeded(7).storage();
        let store = StoreOptions::new().inline().open(storage()).await.unwrap();
        let found = Found::default();
        let log = Log::start::<TokioRuntime>(store.journal("volume"), &found);
        let Checkpoint {
            state, editions, ..
        } = Checkpoint::default();
        let (files, cuts) = (Box::new(storage()), Default::default());
        let disk = Disk::open(files, &state, &editions, found.checksums, &cuts).unwrap();
        Ok(((), log.clone(), Machine::new(None, disk, log, true)))
    }
}

#[tokio::test(start_paused = true)]
async fn log_and_state_machine_pass_the_openraft_storage_suite() {
    Suite::test_all(EmptyReplica).await.unwrap();
}
