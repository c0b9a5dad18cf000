//! The message of the ledger, its handler, and the actors of one node.

use std::future::ready;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, OnceLock};
use std::time::Duration;

use serde::{Deserialize, Serialize};
use tokio::time::sleep;
use treewarden_base::sync::MutexExt;
use treewarden_cluster::remote::{LinkCount, RemoteMessage};
use treewarden_placement::singleton::Singleton;
use treewarden_runtime::{Actor, ActorRef, Context, DeadLetterReason, Failure, Reply};
use treewarden_supervisor::{Child, Supervisor};

use super::Plan;
use super::Settings;
use super::book::{Book, End, Severity};
use super::callers::{Handles, Route};
use crate::simulation::program::Program;

/// The groups of the actors that callers use, and of those to which these forward.
pub(super) const FRONTS: &str = "fronts";
pub(super) const BACKS: &str = "backs";
/// The children of each tree. Their nodes expose them under the same names.
pub(super) const FRONT: &str = "front";
pub(super) const BACK: &str = "back";
pub(super) const SINGLETON: &str = "singleton";

/// What the handler does with a call.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub(super) enum Handling {
    Answer,
    /// Answers after this time, and blocks the mailbox until then.
    Busy(Duration),
    /// Answers after this time, from a timer.
    Defer(Duration),
    /// Passes the reply on in a tell, and answers only if that is returned.
    Forward(Route),
    /// Asks another actor, and answers after that.
    Relay(Route),
    /// Asks another actor for a [`Report`](Self::Report), and answers after that.
    Delegate(Route),
    /// Tells the singleton, and answers after that.
    Report,
    /// Answers, and stops the actor.
    Stop,
    /// Answers, and drains the actor.
    Drain,
    Drop,
    Crash,
}

#[derive(Serialize, Deserialize)]
pub(super) struct Call {
    /// The entry of this message, or `None` if it comes from a timer.
    pub(super) id: Option<usize>,
    pub(super) handling: Handling,
    pub(super) bytes: usize,
    pub(super) body: String,
    /// The entry of the ask, and the reply that takes its ID.
    pub(super) reply: Option<(usize, Reply<usize>)>,
}

impl RemoteMessage for Call {
    const NAME: &'static str = "test/call";
    const VERSION: u32 = 1;
}

impl Call {
    pub(super) fn new(id: usize, handling: Handling, bytes: usize) -> Self {
        Self {
            id: Some(id),
            handling,
            bytes,
            body: body(id, bytes),
            reply: None,
        }
    }

    pub(super) fn is_intact(&self, id: usize) -> bool {
        self.id == Some(id) && self.body == body(id, self.bytes)
    }
}

fn body(id: usize, bytes: usize) -> String {
    format!("{id:8}").repeat(bytes / 8)
}

#[derive(Clone)]
pub(super) struct Clerk {
    site: Site,
    /// Its number in the book, which stays the same across restarts.
    party: usize,
}

impl Clerk {
    pub(super) fn new(site: &Site) -> Self {
        Self {
            site: site.clone(),
            party: site.new_party(),
        }
    }

    /// Creates a clerk whose own calls do not count as those of its process.
    pub(super) fn of_key(site: &Site) -> Self {
        Self {
            site: site.clone(),
            party: site.book.new_party(),
        }
    }

    fn answer(&self, call: Call) {
        if let Some((id, reply)) = call.reply {
            self.site.book.change(id, |entry| entry.was_answered = true);
            reply.send(id);
        }
    }

    async fn forward(&self, call: Call, route: Route) {
        let is_ask = false;
        let id = self
            .site
            .book
            .open(self.party, route, Handling::Answer, is_ask);
        let forwarded = Call {
            reply: call.reply,
            ..Call::new(id, Handling::Answer, call.bytes)
        };

        // The handler may be killed while it waits.
        self.site
            .book
            .change(id, |entry| entry.end = Some(End::Abandoned));

        // An actor that waits in a partition would not stop within the margin.
        let must_stop_in_time =
            matches!(route, Route::Key(_)) && self.site.plan.severity == Severity::Fatal;
        let may_wait = id.is_multiple_of(2) && !must_stop_in_time;
        if let Some(returned) = self.site.tell(route, forwarded, may_wait).await {
            self.answer(returned);
        }
    }

    async fn relay(&self, call: Call, route: Route, handling: Handling) {
        let is_ask = true;
        let id = self.site.book.open(self.party, route, handling, is_ask);
        let question = Call::new(id, handling, call.bytes);
        self.site.clone().ask(route, question, None).await;
        self.answer(call);
    }

    async fn report(&self, call: Call) {
        let is_ask = false;
        let book = &self.site.book;
        let id = book.open(self.party, Route::Singleton, Handling::Answer, is_ask);

        // The handler may be killed while it waits.
        book.change(id, |entry| entry.end = Some(End::Abandoned));
        let may_wait = true;
        let notice = Call::new(id, Handling::Answer, call.bytes);
        self.site.tell(Route::Singleton, notice, may_wait).await;
        self.answer(call);
    }
}

impl Actor for Clerk {
    type Msg = Call;
    type Error = Failure;

    async fn handle(&mut self, mut call: Call, cx: &mut Context<Self>) -> Result<(), Failure> {
        if let Some(id) = call.id {
            self.site.book.record_handling(id, self.party);
            if !call.is_intact(id) {
                self.site.book.notice(format!("changed on its way: {id}"));
            }
        }

        match call.handling {
            Handling::Answer => self.answer(call),
            Handling::Busy(time) => {
                sleep(time).await;
                self.answer(call);
            }
            Handling::Defer(time) => {
                call.id = None;
                call.handling = Handling::Answer;
                cx.send_after(time, call);
            }
            Handling::Forward(route) => self.forward(call, route).await,
            Handling::Relay(route) => self.relay(call, route, Handling::Answer).await,
            Handling::Delegate(route) => self.relay(call, route, Handling::Report).await,
            Handling::Report => self.report(call).await,
            Handling::Drain => {
                self.answer(call);
                cx.drain();
            }
            Handling::Stop => {
                self.answer(call);
                cx.stop();
            }
            Handling::Drop => {}
            Handling::Crash => return Err(Failure::msg("asked to crash")),
        }
        Ok(())
    }
}

/// One process of a run.
#[derive(Clone)]
pub(super) struct Site {
    pub(super) program: Program,
    pub(super) plan: Plan,
    pub(super) book: Arc<Book>,
    pub(super) handles: Arc<Handles>,
    /// The supervisor of the front and the back.
    pub(super) workers: Arc<OnceLock<treewarden_supervisor::Tree>>,
    /// The senders and addresses of this process.
    parties: Arc<Mutex<Vec<usize>>>,
    is_calling: Arc<AtomicBool>,
}

impl Site {
    pub(super) async fn start(
        machine: usize,
        program: Program,
        plan: Plan,
        book: Arc<Book>,
    ) -> Self {
        let site = Self {
            handles: Arc::new(Handles::new(machine)),
            program,
            plan,
            book,
            workers: Arc::default(),
            parties: Arc::default(),
            is_calling: Arc::new(AtomicBool::new(true)),
        };
        site.start_workers().await;

        let node = &site.program.node;
        for (name, group) in [(BACK, BACKS), (FRONT, FRONTS)] {
            node.expose(name, &site.actor(name)).unwrap();
            node.groups().join(group, &site.actor(name)).unwrap();
        }
        let name = format!("{FRONT}-{machine}");
        node.groups().register(&name, &site.actor(FRONT)).unwrap();

        let for_factory = site.clone();
        let party = Mutex::new(None);
        let factory = move |term: treewarden_cluster::singleton::Term| {
            // Each term has a new address.
            let mut party = party.locked();
            party.take_if(|(epoch, _)| *epoch != term.epoch);
            let (_, clerk) = party.get_or_insert_with(|| (term.epoch, Clerk::new(&for_factory)));
            ready(Ok(clerk.clone()))
        };
        let mut singleton = Singleton::new(SINGLETON, node, factory);
        if let Some(Settings { mailbox, .. }) = site.plan.settings.clone() {
            singleton = singleton.configure_actor(move |child| child.mailbox(mailbox.clone()));
        }
        site.program.tree.start_child(singleton).await.unwrap();
        site
    }

    async fn start_workers(&self) {
        let cleanup = self.plan.cleanup;
        let database = Child::task("database", move |cx| async move {
            cx.ready();
            cx.cancelled().await;
            sleep(cleanup).await;
            Ok::<(), Failure>(())
        });

        let mut workers = Supervisor::one_for_one("workers").child(database);
        if self.plan.settings.is_some() {
            workers = workers.intensity(u32::MAX, Duration::from_secs(1));
        }
        for name in [BACK, FRONT] {
            let clerk = Clerk::new(self);
            let mut child = Child::actor(name, move |_| ready(Ok(clerk.clone())));
            if let Some(settings) = self.plan.settings.clone() {
                child = child.mailbox(settings.mailbox).drain(settings.drains);
            }
            workers = workers.child(child);
        }
        let tree = workers.start(self.program.node.system()).await.unwrap();
        self.workers.get_or_init(|| tree);
    }

    pub(super) fn workers(&self) -> &treewarden_supervisor::Tree {
        self.workers.get().expect("the workers have started")
    }

    pub(super) fn actor(&self, name: &str) -> ActorRef<Call> {
        self.workers().actor(name).unwrap()
    }

    pub(super) fn new_party(&self) -> usize {
        let party = self.book.new_party();
        self.parties.locked().push(party);
        party
    }

    pub(super) fn has_party(&self, party: usize) -> bool {
        self.parties.locked().contains(&party)
    }

    pub(super) fn is_calling(&self) -> bool {
        self.is_calling.load(Ordering::Relaxed)
    }

    pub(super) fn stop_calling(&self) {
        self.is_calling.store(false, Ordering::Relaxed);
    }

    /// Returns how many messages this process has counted as lost.
    pub(super) fn counted_losses(&self) -> u64 {
        let node = &self.program.node;
        let dead_letters = node.system().dead_letters();
        let of_links = [
            LinkCount::MessagesUnsent,
            LinkCount::MessagesNacked,
            LinkCount::MessagesDiscarded,
        ];
        let of_links: u64 = of_links
            .map(|what| node.counters().count(what))
            .iter()
            .sum();
        of_links + dead_letters.total() - dead_letters.count(DeadLetterReason::ReplyDiscarded)
    }
}
