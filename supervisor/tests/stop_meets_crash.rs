//! A child that is being stopped waits for a sibling whose restart waits for that stop.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use tokio::time::{Instant, sleep, timeout};
use treewarden_runtime::{Actor, ActorRef, AskError, Context, ExitReason, Failure, Mailbox, Reply};
use treewarden_supervisor::{Backoff, Child, Recycle, Shutdown, Supervisor, Tree};

use crate::common::system;

const MILLI: Duration = Duration::from_millis(1);
const SECOND: Duration = Duration::from_secs(1);

/// The results of the asks that the children have sent.
type Results = Arc<Mutex<Vec<Result<(), AskError>>>>;

enum Msg {
    /// Fails after this time.
    Crash(Duration),
    /// Is counted by the incarnation.
    Note,
    Notes(Reply<u32>),
    Ping(Reply<()>),
    /// Pings the first actor after 10 ms, which passes the request on to the others.
    Relay(Vec<ActorRef<Msg>>, Reply<()>),
    /// Pings this actor from a task.
    PingInTask(ActorRef<Msg>),
    /// Pings this actor in the cleanup.
    PingAtStop(ActorRef<Msg>),
    /// Sends five notes to this actor after 10 ms.
    Flood(ActorRef<Msg>),
}

#[derive(Default)]
struct Member {
    notes: u32,
    pinged_at_stop: Option<ActorRef<Msg>>,
    results: Results,
}

async fn ping(target: ActorRef<Msg>, results: Results) {
    let result = target.ask(Msg::Ping).await;
    results.lock().unwrap().push(result);
}

impl Actor for Member {
    type Msg = Msg;
    type Error = Failure;

    async fn handle(&mut self, msg: Msg, cx: &mut Context<Self>) -> Result<(), Failure> {
        match msg {
            Msg::Crash(delay) => {
                sleep(delay).await;
                return Err(Failure::msg("told to"));
            }
            Msg::Note => self.notes += 1,
            Msg::Notes(reply) => reply.send(self.notes),
            Msg::Ping(reply) => reply.send(()),
            Msg::Relay(mut route, reply) => {
                if !route.is_empty() {
                    sleep(10 * MILLI).await;
                    let next = route.remove(0);
                    let result = next.ask(|reply| Msg::Relay(route, reply)).await;
                    self.results.lock().unwrap().push(result);
                }
                reply.send(());
            }
            Msg::PingInTask(target) => {
                cx.spawn(ping(target, self.results.clone())).await;
            }
            Msg::PingAtStop(target) => self.pinged_at_stop = Some(target),
            Msg::Flood(target) => {
                sleep(10 * MILLI).await;
                for _ in 0..5 {
                    target.tell(Msg::Note).await.expect("the note is accepted");
                }
            }
        }
        Ok(())
    }

    async fn stopped(&mut self, _: &ExitReason, _: &mut Context<Self>) {
        if let Some(target) = self.pinged_at_stop.take() {
            ping(target, self.results.clone()).await;
        }
    }
}

fn member(id: &'static str, results: &Results) -> Child {
    let results = results.clone();
    let child = Child::actor(id, move |_| {
        let member = Member {
            results: results.clone(),
            ..Member::default()
        };
        async { Ok(member) }
    });
    child.shutdown(Shutdown::Infinity)
}

/// Returns the supervisors that stop their other children before they restart the first one.
fn groups() -> [Supervisor; 3] {
    [
        Supervisor::rest_for_one("sub"),
        Supervisor::one_for_all("sub"),
        Supervisor::one_for_one("sub").intensity(0, SECOND),
    ]
}

async fn start(sub: Supervisor) -> Tree {
    let app = Supervisor::one_for_one("app").child(sub);
    app.start(&system()).await.expect("it starts")
}

fn at(tree: &Tree, path: &str) -> ActorRef<Msg> {
    tree.actor(path).unwrap()
}

fn relay(first: &ActorRef<Msg>, route: Vec<ActorRef<Msg>>) {
    let first = first.clone();
    tokio::spawn(async move { first.ask(|reply| Msg::Relay(route, reply)).await });
}

/// Crashes an actor after `delay`, and returns the number of notes that its successor has handled
/// when it answers an outside caller.
async fn crash(db: &ActorRef<Msg>, delay: Duration) -> u32 {
    db.tell(Msg::Crash(delay)).await.unwrap();
    let answer = timeout(SECOND, db.ask(Msg::Notes)).await;
    answer.expect("the restart is not delayed").unwrap()
}

#[tokio::test(start_paused = true)]
async fn ask_to_a_crashed_sibling_fails_and_its_queue_survives() {
    for sub in groups() {
        let results = Results::default();
        let sub = sub.child(member("db", &results));
        let tree = start(sub.child(member("w", &results))).await;
        let db = at(&tree, "sub/db");
        relay(&at(&tree, "sub/w"), vec![db.clone()]);
        db.tell(Msg::Crash(MILLI)).await.unwrap();
        db.tell(Msg::Note).await.unwrap();

        assert_eq!(db.ask(Msg::Notes).timeout(SECOND).await, Ok(1));
        assert_eq!(*results.lock().unwrap(), [Err(AskError::Dead)]);
    }
}

#[tokio::test(start_paused = true)]
async fn ask_from_before_the_crash_is_safe_to_retry_only_if_unsent() {
    for (capacity, error) in [(8, AskError::Timeout), (1, AskError::Dead)] {
        for sub in groups() {
            let results = Results::default();
            let db = member("db", &results).mailbox(Mailbox::bounded(capacity));
            let tree = start(sub.child(db).child(member("w", &results))).await;
            let db = at(&tree, "sub/db");
            relay(&at(&tree, "sub/w"), vec![db.clone()]);

            crash(&db, 20 * MILLI).await;
            assert_eq!(*results.lock().unwrap(), [Err(error)]);
        }
    }
}

#[tokio::test(start_paused = true)]
async fn ask_through_a_sibling_that_stops_later_does_not_delay_a_restart() {
    for sub in groups() {
        let results = Results::default();
        let inner = Supervisor::one_for_one("inner").child(member("repo", &results));
        let sub = sub.child(member("db", &results)).child(inner);
        let tree = start(sub.child(member("api", &results))).await;
        let db = at(&tree, "sub/db");
        let route = vec![at(&tree, "sub/inner/repo"), db.clone()];
        relay(&at(&tree, "sub/api"), route);

        crash(&db, MILLI).await;
        assert_eq!(*results.lock().unwrap(), [Err(AskError::Dead), Ok(())]);
    }
}

#[tokio::test(start_paused = true)]
async fn tells_overdraw_the_full_mailbox_of_a_crashed_sibling() {
    for delay in [MILLI, 20 * MILLI] {
        for sub in groups() {
            let results = Results::default();
            let db = member("db", &results).mailbox(Mailbox::bounded(2));
            let tree = start(sub.child(db).child(member("w", &results))).await;
            let db = at(&tree, "sub/db");
            let flood = Msg::Flood(db.clone());
            at(&tree, "sub/w").tell(flood).await.unwrap();

            crash(&db, delay).await;
            assert_eq!(db.ask(Msg::Notes).await, Ok(5));
        }
    }
}

#[tokio::test(start_paused = true)]
async fn cleanups_and_tasks_do_not_wait_for_a_crashed_sibling() {
    for sub in groups() {
        let results = Results::default();
        let task = Child::using("db").task("task", {
            let results = results.clone();
            move |cx, db: ActorRef<Msg>| {
                let results = results.clone();
                async move {
                    cx.ready();
                    cx.cancelled().await;
                    ping(db, results).await;
                    Ok::<_, Failure>(())
                }
            }
        });
        let sub = sub.child(member("db", &results)).child(task);
        let tree = start(sub.child(member("w", &results))).await;
        let db = at(&tree, "sub/db");
        let w = at(&tree, "sub/w");
        w.tell(Msg::PingAtStop(db.clone())).await.unwrap();
        db.tell(Msg::Crash(MILLI)).await.unwrap();
        w.tell(Msg::PingInTask(db.clone())).await.unwrap();

        assert_eq!(db.ask(Msg::Ping).timeout(SECOND).await, Ok(()));
        let expected = [AskError::Timeout, AskError::Dead, AskError::Dead];
        assert_eq!(*results.lock().unwrap(), expected.map(Err));
    }
}

#[tokio::test(start_paused = true)]
async fn termination_does_not_wait_for_a_sibling_that_crashes_during_it() {
    for sub in groups() {
        let results = Results::default();
        let sub = sub.child(member("db", &results));
        let tree = start(sub.child(member("w", &results))).await;
        let db = at(&tree, "sub/db");
        let ping = Msg::PingAtStop(db.clone());
        at(&tree, "sub/w").tell(ping).await.unwrap();
        db.tell(Msg::Crash(20 * MILLI)).await.unwrap();
        sleep(MILLI).await;

        let sub = tree.supervisor("sub").unwrap();
        let terminated = timeout(SECOND, sub.terminate_child("w")).await;
        assert!(terminated.is_ok());
        assert_eq!(*results.lock().unwrap(), [Err(AskError::Timeout)]);
    }
}

#[tokio::test(start_paused = true)]
async fn child_that_another_group_stops_waits_through_a_restart() {
    let results = Results::default();
    let db = member("db", &results).backoff(Backoff::constant(SECOND));
    let sub = Supervisor::one_for_all("sub").child(db);
    let other = Supervisor::one_for_all("other").child(member("a", &results));
    let app = Supervisor::one_for_one("app").child(sub);
    let app = app.child(other.child(member("b", &results)));
    let tree = app.start(&system()).await.unwrap();
    let db = at(&tree, "sub/db");
    let a = at(&tree, "other/a");
    let ping = Msg::PingAtStop(db.clone());
    at(&tree, "other/b").tell(ping).await.unwrap();

    let began = Instant::now();
    db.tell(Msg::Crash(MILLI)).await.unwrap();
    a.tell(Msg::Crash(2 * MILLI)).await.unwrap();
    assert_eq!(a.ask(Msg::Ping).timeout(2 * SECOND).await, Ok(()));
    assert!(began.elapsed() > SECOND / 2);
    assert_eq!(*results.lock().unwrap(), [Ok(())]);
}

#[tokio::test(start_paused = true)]
async fn child_that_a_subtree_restarts_during_a_group_stop_does_not_wait() {
    let results = Results::default();
    let inner = Supervisor::one_for_one("inner").child(member("repo", &results));
    let sub = Supervisor::one_for_all("sub").child(member("db", &results));
    let tree = start(sub.child(inner).child(member("api", &results))).await;
    let db = at(&tree, "sub/db");
    let repo = at(&tree, "sub/inner/repo");

    // The repository restarts while the group waits for the handler that is about to ask it.
    relay(&at(&tree, "sub/api"), vec![repo.clone(), db.clone()]);
    repo.tell(Msg::Crash(5 * MILLI)).await.unwrap();

    crash(&db, MILLI).await;
    assert_eq!(*results.lock().unwrap(), [Err(AskError::Dead), Ok(())]);
}

#[tokio::test(start_paused = true)]
async fn child_that_is_recycled_during_a_group_stop_does_not_wait() {
    for sub in groups() {
        let results = Results::default();
        let other = start(Supervisor::one_for_one("sub").child(member("slow", &results))).await;
        let repo = member("repo", &results).recycle(Recycle::new().age(10 * SECOND));
        let sub = sub.children([member("db", &results), repo, member("api", &results)]);
        let tree = start(sub).await;
        let db = at(&tree, "sub/db");
        let repo = at(&tree, "sub/repo");

        // The cleanup of the recycled repository lasts until the group has begun to stop.
        let slow = at(&other, "sub/slow");
        slow.tell(Msg::Crash(11 * SECOND)).await.unwrap();
        repo.tell(Msg::PingAtStop(slow)).await.unwrap();
        sleep(11 * SECOND - 100 * MILLI).await;
        relay(&at(&tree, "sub/api"), vec![repo, db.clone()]);

        crash(&db, MILLI).await;
        let expected = [Ok(()), Err(AskError::Dead), Ok(())];
        assert_eq!(*results.lock().unwrap(), expected);
    }
}

#[tokio::test(start_paused = true)]
async fn start_does_not_wait_for_a_crash_through_an_undeclared_sibling() {
    for sub in [Supervisor::rest_for_one, Supervisor::one_for_all].map(|new| new("sub")) {
        let results = Results::default();
        let sub = sub.children([member("db", &results), member("repo", &results)]);
        let tree = start(sub).await;
        let db = at(&tree, "sub/db");
        let user = Child::task("user", {
            let db = db.clone();
            let repo = at(&tree, "sub/repo");
            move |cx| {
                let route = vec![db.clone()];
                let repo = repo.clone();
                async move {
                    repo.ask(|reply| Msg::Relay(route, reply)).await?;
                    cx.ready();
                    cx.cancelled().await;
                    Ok::<_, Failure>(())
                }
            }
        });
        let sub = tree.supervisor("sub").unwrap();
        tokio::spawn(async move { sub.start_child(user).await.is_ok() });

        crash(&db, MILLI).await;
        assert_eq!(results.lock().unwrap()[0], Err(AskError::Dead));
    }
}
