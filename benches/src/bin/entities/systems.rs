//! The systems: entities, and plain actors of Treewarden and other crates behind a map.

use std::collections::HashMap;
use std::future::Future;

use treewarden_entities::{Entities, Entity, EntityContext, Kind};
use treewarden_runtime::{Actor, ActorRef, Context, Failure};
use treewarden_supervisor::{Supervisor, Tree};

use crate::account::{Account, Msg};
use crate::measure::{Accounts, Workload, measure};
use crate::persistent::PersistentAccounts;
use crate::{app, cluster, regions};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum System {
    Entities,
    /// Entities of `Kind::persistent`.
    Persistent,
    /// Entities of an `App`.
    App,
    /// Plain Treewarden actors.
    Actors,
    Ractor,
    Kameo,
    Actix,
    /// A plain file, the baseline for durable writes.
    File,
}

impl System {
    pub(crate) const ALL: [Self; 8] = [
        Self::Entities,
        Self::Persistent,
        Self::App,
        Self::Actors,
        Self::Ractor,
        Self::Kameo,
        Self::Actix,
        Self::File,
    ];

    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::Entities => "entities",
            Self::Persistent => "persistent",
            Self::App => "app",
            Self::Actors => "actors",
            Self::Ractor => "ractor",
            Self::Kameo => "kameo",
            Self::Actix => "actix",
            Self::File => "file",
        }
    }

    pub(crate) fn has(self, workload: Workload) -> bool {
        match workload {
            _ if self == Self::Ractor && !cfg!(feature = "ractor") => false,
            Workload::Bytes | Workload::First | Workload::Tell => {
                !matches!(self, Self::File | Self::App)
            }
            Workload::Counter => matches!(self, Self::Persistent | Self::App),
            Workload::Alive | Workload::Regions => self == Self::Entities,
            Workload::Remote => matches!(self, Self::Entities | Self::Actors),
            Workload::Durable => matches!(self, Self::Entities | Self::File),
        }
    }

    /// Runs one measurement in this process.
    pub(crate) fn measure(self, workload: Workload, keys: u64) -> f64 {
        match self {
            Self::File => cluster::file(keys).expect("the file is written"),
            Self::App => {
                on_workers(async move { app::with_app(keys).await.expect("the nodes work") })
            }
            _ if workload == Workload::Counter => {
                on_workers(async move { app::by_hand(keys).await.expect("the nodes work") })
            }
            _ if workload == Workload::Remote => {
                on_workers(
                    async move { cluster::remote(self, keys).await.expect("the nodes work") },
                )
            }
            _ if workload == Workload::Durable => {
                on_workers(async move { cluster::durable(keys).await.expect("the nodes work") })
            }
            _ if workload == Workload::Regions => {
                on_workers(async move { regions::changes(keys).await.expect("the regions work") })
            }
            Self::Entities => {
                on_workers(
                    async move { measure(EntityAccounts::new().await, workload, keys).await },
                )
            }
            Self::Persistent => {
                on_workers(
                    async move { measure(PersistentAccounts::new().await, workload, keys).await },
                )
            }
            Self::Actors => on_workers(measure(
                Mapped::new(treewarden_runtime::System::new("bench")),
                workload,
                keys,
            )),
            #[cfg(not(feature = "ractor"))]
            Self::Ractor => panic!("this build lacks the feature `ractor`"),
            #[cfg(feature = "ractor")]
            Self::Ractor => on_workers(measure(ractor::Accounts::default(), workload, keys)),
            Self::Kameo => on_workers(measure(kameo::Accounts::default(), workload, keys)),
            // actix runs its actors on the thread that starts them.
            Self::Actix => {
                ::actix::System::new().block_on(measure(actix::Accounts::default(), workload, keys))
            }
        }
    }
}

/// Runs `body` on a runtime with two workers, so that the sender is an ordinary task.
fn on_workers(body: impl Future<Output = f64> + Send + 'static) -> f64 {
    let runtime = tokio::runtime::Builder::new_multi_thread()
        .worker_threads(2)
        .enable_all()
        .build()
        .expect("a runtime with two workers");
    let measured = runtime.block_on(async { tokio::spawn(body).await });
    measured.expect("a measurement does not panic")
}

struct EntityAccounts {
    entities: Entities<u64, Msg>,
    _tree: Tree,
}

impl Entity for Account {
    type Key = u64;
    type Msg = Msg;
    type Error = Failure;

    async fn handle(&mut self, msg: Msg, _: &mut EntityContext<Self>) -> Result<(), Failure> {
        Account::handle(self, msg);
        Ok(())
    }
}

impl EntityAccounts {
    async fn new() -> Self {
        let (entities, child) = Kind::new("accounts", |_: &u64| Account::default()).child();
        let tree = Supervisor::one_for_one("bench").child(child);
        let system = treewarden_runtime::System::new("bench");
        Self {
            entities,
            _tree: tree.start(&system).await.expect("they start"),
        }
    }
}

impl Accounts for EntityAccounts {
    async fn tell(&mut self, key: u64, msg: Msg) {
        self.entities.tell(&key, msg).await.expect("it takes it");
    }
}

struct Mapped {
    system: treewarden_runtime::System,
    actors: HashMap<u64, ActorRef<Msg>>,
}

impl Mapped {
    fn new(system: treewarden_runtime::System) -> Self {
        Self {
            system,
            actors: HashMap::new(),
        }
    }
}

impl Actor for Account {
    type Msg = Msg;
    type Error = Failure;

    async fn handle(&mut self, msg: Msg, _: &mut Context<Self>) -> Result<(), Failure> {
        Account::handle(self, msg);
        Ok(())
    }
}

impl Accounts for Mapped {
    async fn tell(&mut self, key: u64, msg: Msg) {
        let spawn = || self.system.spawn(Account::default());
        let actor = self.actors.entry(key).or_insert_with(spawn);
        actor.tell(msg).await.expect("it takes it");
    }
}

#[cfg(feature = "ractor")]
mod ractor {
    use std::collections::HashMap;

    use ::ractor::{Actor, ActorProcessingErr, ActorRef};

    use crate::account::{Account, Msg};

    struct Behaviour;

    impl Actor for Behaviour {
        type Msg = Msg;
        type State = Account;
        type Arguments = ();

        async fn pre_start(&self, _: ActorRef<Msg>, (): ()) -> Result<Account, ActorProcessingErr> {
            Ok(Account::default())
        }

        async fn handle(
            &self,
            _: ActorRef<Msg>,
            msg: Msg,
            account: &mut Account,
        ) -> Result<(), ActorProcessingErr> {
            account.handle(msg);
            Ok(())
        }
    }

    #[derive(Default)]
    pub(super) struct Accounts(HashMap<u64, ActorRef<Msg>>);

    impl crate::measure::Accounts for Accounts {
        async fn tell(&mut self, key: u64, msg: Msg) {
            let actor = match self.0.get(&key) {
                Some(actor) => actor,
                None => {
                    let (actor, _) = Actor::spawn(None, Behaviour, ()).await.expect("it starts");
                    self.0.entry(key).or_insert(actor)
                }
            };
            actor.cast(msg).expect("it takes it");
        }
    }
}

mod kameo {
    use std::collections::HashMap;

    use ::kameo::error::Infallible;
    use ::kameo::prelude::*;

    use crate::account::{Account, Msg};

    impl Actor for Account {
        type Args = Self;
        type Error = Infallible;

        async fn on_start(state: Self, _: ActorRef<Self>) -> Result<Self, Infallible> {
            Ok(state)
        }
    }

    impl Message<Msg> for Account {
        type Reply = ();

        async fn handle(&mut self, msg: Msg, _: &mut Context<Self, ()>) {
            Account::handle(self, msg);
        }
    }

    #[derive(Default)]
    pub(super) struct Accounts(HashMap<u64, ActorRef<Account>>);

    impl crate::measure::Accounts for Accounts {
        async fn tell(&mut self, key: u64, msg: Msg) {
            let spawn = || Account::spawn(Account::default());
            let actor = self.0.entry(key).or_insert_with(spawn);
            actor.tell(msg).await.expect("it takes it");
        }
    }
}

mod actix {
    use std::collections::HashMap;

    use ::actix::prelude::*;

    use crate::account::{Account, Msg};

    impl Actor for Account {
        type Context = Context<Self>;
    }

    impl Message for Msg {
        type Result = ();
    }

    impl Handler<Msg> for Account {
        type Result = ();

        fn handle(&mut self, msg: Msg, _: &mut Context<Self>) {
            Account::handle(self, msg);
        }
    }

    #[derive(Default)]
    pub(super) struct Accounts(HashMap<u64, Addr<Account>>);

    impl crate::measure::Accounts for Accounts {
        async fn tell(&mut self, key: u64, msg: Msg) {
            let actor = self
                .0
                .entry(key)
                .or_insert_with(|| Account::default().start());
            match actor.try_send(msg) {
                Ok(()) => {}
                Err(SendError::Full(msg)) => actor.send(msg).await.expect("it takes it"),
                Err(SendError::Closed(_)) => unreachable!("the account lives"),
            }
        }
    }
}
