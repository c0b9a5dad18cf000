//! Accounts as persistent entities. They write no events, so the store's costs are not measured.

use treewarden_entities::{Entities, Kind};
use treewarden_persistence::Store;
use treewarden_persistence::actor::{Effects, EventSourced};
use treewarden_persistence::storage::SimulatedDisk;
use treewarden_runtime::{Failure, System};
use treewarden_supervisor::{Supervisor, Tree};

use crate::account::{Account, Msg};
use crate::measure::Accounts;

impl EventSourced for Account {
    type Msg = Msg;
    type Event = ();
    type State = ();
    type Error = Failure;

    fn apply((): &mut (), (): &()) {}

    async fn handle(
        &mut self,
        msg: Msg,
        (): &(),
        _: &mut Effects<'_, Self>,
    ) -> Result<(), Failure> {
        Account::handle(self, msg);
        Ok(())
    }
}

pub(crate) struct PersistentAccounts {
    entities: Entities<u64, Msg>,
    _tree: Tree,
}

impl PersistentAccounts {
    pub(crate) async fn new() -> Self {
        let store = Store::open(SimulatedDisk::seeded(1).storage()).await;
        let store = store.expect("the store opens");
        let kind = Kind::persistent("accounts", &store, |_, _| async { Ok(Account::default()) });
        let (entities, child) = kind.child();
        let tree = Supervisor::one_for_one("bench").child(child);
        Self {
            entities,
            _tree: tree.start(&System::new("bench")).await.expect("they start"),
        }
    }
}

impl Accounts for PersistentAccounts {
    // Each recovery in progress needs memory, which the allocator would keep afterwards.
    const STARTS_MAX: u64 = 1000;

    async fn tell(&mut self, key: u64, msg: Msg) {
        self.entities.tell(&key, msg).await.expect("it takes it");
    }
}
