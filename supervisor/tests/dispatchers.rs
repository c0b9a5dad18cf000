//! Each setting that only some kinds of child can honor, with each kind: it works, or it is
//! refused, or it is ignored with a warning.

use std::borrow::Cow;
use std::future::{pending, ready};
use std::time::Duration;

use tokio::sync::mpsc;
use tracing::Level;
use treewarden_runtime::host::Life;
use treewarden_runtime::{Dispatcher, ExitReason, Failure, HandlerBudget, Mailbox, System};
use treewarden_supervisor::{Child, ChildContext, ChildKind, Pool, Recycle, Supervisor};
use treewarden_test_support::soon;
use treewarden_testkit::LogCapture;

use crate::common::{Log, Puppet};

/// Reports the name of the thread on which a child runs.
#[derive(Clone)]
struct Witness(mpsc::UnboundedSender<String>);

impl Witness {
    fn report(&self) {
        let _ = self
            .0
            .send(std::thread::current().name().unwrap_or_default().into());
    }

    async fn run(self) -> Result<(), Failure> {
        self.report();
        pending().await
    }

    fn actor(self) -> Child {
        Child::actor("child", move |_| {
            self.report();
            ready(Ok(Puppet {
                id: "child",
                log: Log::default(),
                handled: 0,
            }))
        })
    }
}

struct Custom(Witness, ChildContext);

impl ChildKind for Custom {
    fn kind(&self) -> Cow<'static, str> {
        "custom".into()
    }

    fn start(&mut self, incarnation: u64) {
        let witness = self.0.clone();
        tokio::spawn(async move { witness.report() });
        self.1.observer().on_life(Life::Started { incarnation });
    }

    fn stop(&mut self) {
        self.1.observer().on_life(Life::Exited {
            incarnation: 1,
            reason: ExitReason::Shutdown,
            suspect: None,
        });
    }

    fn kill(&mut self) {
        self.stop();
    }
}

const KINDS: [&str; 10] = [
    "actor", "task", "future", "spawned", "blocking", "join", "custom", "subtree", "nested", "pool",
];

fn child(kind: &str, witness: Witness) -> Child {
    let subtree = |child| Child::from(Supervisor::one_for_one("child").child(child));
    match kind {
        "actor" => witness.actor(),
        "task" => Child::task("child", move |_| witness.clone().run()),
        "future" => Child::future("child", move || {
            witness.report();
            pending()
        }),
        "spawned" => Child::spawned("child", move || witness.clone().run()),
        "blocking" => Child::blocking("child", move |cx| {
            cx.ready();
            tokio::spawn(witness.clone().run());
            cx.cancelled().recv().map(drop).or(Ok::<(), Failure>(()))
        }),
        "join" => Child::join_handle("child", move || tokio::spawn(witness.clone().run())),
        "custom" => Child::custom("child", move |cx| Ok(Box::new(Custom(witness.clone(), cx)))),
        "subtree" => subtree(witness.actor()),
        "nested" => subtree(subtree(child("task", witness))),
        _ => Pool::new("child", 1, move |_| witness.clone().actor())
            .child()
            .into(),
    }
}

struct Outcome {
    /// `None` if the start has failed.
    thread: Option<String>,
    is_ignored: bool,
}

async fn run(system: &System, kind: &str, setting: impl FnOnce(Child) -> Child) -> Outcome {
    let log = LogCapture::start(Level::WARN);
    let (sender, mut threads) = mpsc::unbounded_channel();
    let app = Supervisor::one_for_one("app").child(setting(child(kind, Witness(sender))));
    let mut thread = None;
    if let Ok(tree) = app.start(system).await {
        thread = soon(threads.recv()).await;
        tree.kill();
        soon(tree.wait()).await;
    }
    let is_ignored = log
        .take()
        .iter()
        .any(|line| line.message.contains("ignores its setting"));
    Outcome { thread, is_ignored }
}

#[test]
fn every_kind_and_the_one_shots_of_a_subtree_run_on_a_named_dispatcher() {
    let mut side = tokio::runtime::Builder::new_multi_thread();
    let side = side
        .worker_threads(1)
        .thread_name("side")
        .enable_time()
        .build()
        .unwrap();
    let system = System::builder("test")
        .dispatcher("side", side.handle().clone())
        .build();
    let on_side = |child: Child| child.dispatcher(Dispatcher::Dispatcher("side".into()));

    let mut own = tokio::runtime::Builder::new_current_thread();
    own.enable_time().build().unwrap().block_on(async {
        for kind in KINDS {
            let outcome = run(&system, kind, on_side).await;
            assert_eq!(outcome.thread.as_deref(), Some("side"), "{kind}");
        }

        let app = Supervisor::one_for_one("app").child(on_side(Supervisor::dynamic("sub").into()));
        let tree = app.start(&system).await.unwrap();
        let (sender, mut threads) = mpsc::unbounded_channel();
        tree.supervisor("sub")
            .unwrap()
            .spawn_once("work", Witness(sender).run());
        assert_eq!(soon(threads.recv()).await.unwrap(), "side");
    });
}

#[tokio::test]
async fn unknown_dispatcher_fails_the_start_or_is_logged() {
    for kind in KINDS {
        let unknown = |child: Child| child.dispatcher(Dispatcher::Dispatcher("unknown".into()));
        let outcome = run(&System::new("test"), kind, unknown).await;
        let is_custom = kind == "custom";
        assert_eq!(
            (outcome.thread.is_some(), outcome.is_ignored),
            (is_custom, is_custom),
            "{kind}"
        );
    }
}

#[tokio::test]
async fn own_thread_is_named_after_its_child_or_is_logged() {
    // A blocking child always has a thread.
    for kind in KINDS.into_iter().filter(|kind| *kind != "blocking") {
        let own_thread = |child: Child| child.dispatcher(Dispatcher::OwnThread);
        let outcome = run(&System::new("test"), kind, own_thread).await;
        assert_eq!(
            outcome.is_ignored,
            matches!(kind, "join" | "custom"),
            "{kind}"
        );
        assert_ne!(
            outcome.thread.unwrap().starts_with("/app/child"),
            outcome.is_ignored,
            "{kind}"
        );
    }
}

#[tokio::test]
async fn inherited_own_thread_is_logged_if_it_is_ignored() {
    for kind in KINDS {
        let in_subtree = |child: Child| {
            let subtree = Supervisor::one_for_one("sub").child(child);
            Child::from(subtree).dispatcher(Dispatcher::OwnThread)
        };
        let outcome = run(&System::new("test"), kind, in_subtree).await;
        assert_eq!(
            outcome.is_ignored,
            matches!(kind, "join" | "custom"),
            "{kind}"
        );
    }
}

#[tokio::test]
async fn setting_of_an_actor_is_logged_for_any_other_kind() {
    let settings: [fn(Child) -> Child; 4] = [
        |child| child.mailbox(Mailbox::bounded(1)),
        |child| child.drain(true),
        |child| child.handler_budget(HandlerBudget::report(Duration::MAX)),
        |child| child.recycle(Recycle::new().messages(1000)),
    ];
    for kind in KINDS {
        assert!(
            !run(&System::new("test"), kind, |child| child)
                .await
                .is_ignored,
            "{kind}"
        );
        for (number, setting) in settings.into_iter().enumerate() {
            let outcome = run(&System::new("test"), kind, setting).await;
            // A custom kind may count its messages.
            let is_honored = kind == "actor" || (kind, number) == ("custom", 3);
            assert!(outcome.thread.is_some(), "{kind} with setting {number}");
            assert_ne!(
                outcome.is_ignored, is_honored,
                "{kind} with setting {number}"
            );
        }
    }
}

#[tokio::test]
async fn connections_run_on_the_dispatcher_of_their_server() {
    let mut side = tokio::runtime::Builder::new_multi_thread();
    let side = side.worker_threads(1).thread_name("side").enable_all();
    let side = side.build().unwrap();
    let system = System::builder("test").dispatcher("side", side.handle().clone());

    let (sender, mut threads) = mpsc::unbounded_channel();
    let (clients, backlog) = mpsc::channel(1);
    let server = Child::server("server", backlog, move |(), _| {
        Witness(sender.clone()).report();
        ready(())
    });
    let server = server.dispatcher(Dispatcher::Dispatcher("side".into()));
    let app = Supervisor::one_for_one("app").child(server);
    let tree = app.start(&system.build()).await.unwrap();
    clients.send(()).await.unwrap();
    let thread = soon(threads.recv()).await;

    tree.shutdown().await;
    side.shutdown_background();
    assert_eq!(thread.as_deref(), Some("side"));
}
