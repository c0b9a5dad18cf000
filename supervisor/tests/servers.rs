//! `Tree::serve` and `Child::server`.

use std::future::pending;
use std::io;
use std::time::Duration;

use tokio::net::{TcpListener, TcpStream};
use tokio::sync::mpsc;
use tokio::time::{Instant, sleep};
use tracing::Level;
use treewarden_supervisor::{Backoff, Child, Listener, Shutdown, Spawned, Supervisor, Tree};
use treewarden_testkit::LogCapture;

use crate::common::{Log, Order, actor, puppet, settle, system};

const SECOND: Duration = Duration::from_secs(1);

async fn start(supervisor: Supervisor) -> Tree {
    supervisor.start(&system()).await.expect("it starts")
}

/// Returns a listener that has the connections `0..count`, and then ends.
fn backlog(count: usize) -> mpsc::Receiver<usize> {
    let (clients, listener) = mpsc::channel(count);
    (0..count).for_each(|number| clients.try_send(number).unwrap());
    listener
}

#[tokio::test]
async fn port_closes_while_a_connection_still_drains() {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    let server = Child::server("tcp", listener, move |socket, stop| async move {
        socket.writable().await?;
        socket.try_write(b"!")?;
        stop.cancelled().await;
        while TcpStream::connect(address).await.is_ok() {}
        io::Result::Ok(())
    });
    let front =
        Supervisor::one_for_one("front").child(server.shutdown(Shutdown::Timeout(60 * SECOND)));
    let tree = start(Supervisor::one_for_one("app").child(front)).await;

    let client = TcpStream::connect(address).await.unwrap();
    assert_eq!(client.peek(&mut [0]).await.unwrap(), 1);
    let report = tree.shutdown().await;
    assert!(report.is_clean(), "{report}");
}

#[cfg(unix)]
#[tokio::test]
async fn unix_socket_is_served() {
    let path = std::env::temp_dir().join(format!("treewarden-serve-{}", std::process::id()));
    let listener = tokio::net::UnixListener::bind(&path).unwrap();
    let client = tokio::net::UnixStream::connect(&path).await.unwrap();
    std::fs::remove_file(path).unwrap();

    let tree = start(Supervisor::dynamic("app")).await;
    tree.serve("unix", listener, |socket, _| async move {
        socket.writable().await?;
        socket.try_write(b"!")
    });
    client.readable().await.unwrap();
    assert_eq!(client.try_read(&mut [0; 8]).unwrap(), 1);
}

#[tokio::test(start_paused = true)]
async fn full_servers_wait_and_refuse_nothing() {
    let tree = start(Supervisor::dynamic("app").children_max(2 + 5)).await;
    let (served, mut has_served) = mpsc::unbounded_channel();
    let clients = ["a", "b"].map(|name| {
        let (clients, listener) = mpsc::channel(50);
        let served = served.clone();
        tree.serve(name, listener, move |(), _| {
            let served = served.clone();
            async move {
                sleep(SECOND).await;
                served.send(())
            }
        });
        clients
    });
    settle().await;

    let began = Instant::now();
    for number in 0..100 {
        clients[number % 2].try_send(()).unwrap();
    }
    for _ in 0..100 {
        has_served.recv().await.unwrap();
    }
    assert_eq!(began.elapsed(), 100 / 5 * SECOND);
}

/// A listener whose process has no file descriptors until the given time.
struct Exhausted(Instant);

impl Listener for Exhausted {
    type Connection = ();

    async fn accept(&mut self) -> io::Result<Option<()>> {
        if Instant::now() < self.0 {
            return Err(io::Error::other("too many open files"));
        }
        Ok(None)
    }
}

#[tokio::test(start_paused = true)]
async fn failing_accepts_neither_grow_a_backoff_nor_flood_the_log() {
    let log = LogCapture::start(Level::WARN);
    let tree = start(Supervisor::one_for_one("app")).await;
    let recovery = Instant::now() + 55 * SECOND;
    let exit = tree
        .serve("tcp", Exhausted(recovery), |(), _| async {})
        .await;
    assert_eq!(exit.kind(), "normal");
    assert!(recovery.elapsed() <= Duration::from_millis(50));
    assert_eq!(log.take().len(), 12);
}

#[tokio::test(start_paused = true)]
async fn panic_in_the_call_of_a_handler_ends_only_its_connection() {
    let tree = start(Supervisor::one_for_one("app")).await;
    tree.serve("tcp", backlog(3), |number, _| {
        assert_ne!(number, 1, "injected");
        pending::<()>()
    });
    settle().await;

    // The server stays with its two other connections.
    assert_eq!(tree.inspect().children.len(), 3);
    assert_eq!(tree.read().totals().exits.panicked, 1);
}

#[tokio::test(start_paused = true)]
async fn setting_of_the_handle_applies_to_earlier_connections() {
    let tree = start(Supervisor::one_for_one("app")).await;
    let server = tree.serve("tcp", backlog(1), |_, _| sleep(20 * SECOND));
    settle().await;
    server.shutdown(Shutdown::Timeout(30 * SECOND));
    assert_eq!(
        tree.shutdown().await.to_string(),
        "ended (shutdown) after 20s"
    );
}

#[tokio::test(start_paused = true)]
async fn listed_server_keeps_its_listener_when_its_supervisor_restarts() {
    let (clients, listener) = mpsc::channel(1);
    let front = Supervisor::one_for_one("front")
        .intensity(0, SECOND)
        .child(puppet("room", &Log::default()))
        .child(Child::server("tcp", listener, |(), _| pending::<()>()));
    let tree = start(Supervisor::one_for_one("app").child(front)).await;
    actor(&tree, "front/room").tell(Order::Fail).await.unwrap();
    sleep(SECOND).await;

    clients.send(()).await.unwrap();
    settle().await;
    assert!(tree.inspect().to_string().contains("tcp-connection#1"));
}

#[tokio::test(start_paused = true)]
async fn connections_outlive_their_listener_until_the_shutdown() {
    let log = Log::default();
    let noted = log.clone();
    let tree = start(Supervisor::one_for_one("app")).await;
    let server = tree.serve("jobs", backlog(1), move |_, stop| {
        let log = noted.clone();
        async move {
            stop.cancelled().await;
            log.note("cancelled");
        }
    });
    server.await;
    sleep(SECOND).await;
    assert_eq!(log.take(), "");

    assert!(tree.shutdown().await.is_clean());
    assert_eq!(log.take(), "cancelled");
}

#[tokio::test(start_paused = true)]
async fn setting_applies_to_a_server_with_a_slash_in_its_name() {
    let tree = start(Supervisor::dynamic("app")).await;
    let (clients, listener) = mpsc::channel(1);
    let time = 20 * SECOND;
    tree.serve("api/v1", listener, move |(), _| sleep(time))
        .shutdown(Shutdown::Timeout(2 * time));
    clients.send(()).await.unwrap();
    settle().await;
    let report = tree.shutdown().await;
    assert!(report.is_clean(), "{report}");
}

#[tokio::test(start_paused = true)]
async fn open_connections_get_the_shutdown_time_of_a_change() {
    let (clients, listener) = mpsc::channel(1);
    let server = Child::server("api", listener, |(), _| sleep(20 * SECOND));
    let app = |time| {
        let server = server.clone().shutdown(Shutdown::Timeout(time));
        Supervisor::one_for_one("app").child(server)
    };
    let tree = start(app(SECOND)).await;
    clients.send(()).await.unwrap();
    settle().await;

    tree.change(app(60 * SECOND)).await.unwrap();
    let report = tree.shutdown().await;
    assert!(report.is_clean(), "{report}");
}

#[tokio::test(start_paused = true)]
async fn busy_servers_take_turns_at_the_free_slots() {
    let tree = start(Supervisor::one_for_one("app").children_max(3 + 4)).await;
    let log = Log::default();
    let names = ["a", "b", "c"];
    let clients = names.map(|name| {
        let (clients, listener) = mpsc::channel(1000);
        let log = log.clone();
        tree.serve(name, listener, move |millis, _| {
            log.note(name);
            sleep(Duration::from_millis(millis))
        });
        clients
    });
    settle().await;

    // The first connections differ in length, so that the slots become free one at a time.
    for number in 0..1000 {
        for clients in &clients {
            clients.try_send((3 + 3 * number).min(12)).unwrap();
        }
    }
    sleep(SECOND).await;
    let accepted = log.take();
    let counts = names.map(|name| accepted.matches(name).count());
    assert!(counts.iter().all(|count| *count > 50), "{counts:?}");
}

#[tokio::test(start_paused = true)]
async fn copy_of_a_server_stops_while_it_waits_for_the_listener() {
    let (_clients, listener) = mpsc::channel::<()>(1);
    let server = Child::server("tcp", listener, |(), _| async {});
    let copies = ["a", "b"].map(|id| Supervisor::one_for_one(id).child(server.clone()));
    let tree = start(Supervisor::one_for_one("app").children(copies.map(Child::from))).await;
    let report = tree.shutdown().await;
    assert!(report.is_clean(), "{report}");
}

#[tokio::test(start_paused = true)]
async fn server_does_not_warn_of_a_dispatcher_that_it_inherits() {
    let log = LogCapture::start(Level::WARN);
    let server = Child::server("tcp", backlog(1), |_, _| async {});
    let sub = Child::from(Supervisor::one_for_one("sub").child(server));
    let sub = sub.dispatcher(treewarden_runtime::Dispatcher::OwnThread);
    start(Supervisor::one_for_one("app").child(sub)).await;
    assert!(log.take().is_empty());
}

#[tokio::test(start_paused = true)]
async fn full_copy_of_a_server_leaves_the_listener_to_another() {
    let log = Log::default();
    let accepted = log.clone();
    let server = Child::server("server", backlog(2), move |number, _| {
        accepted.note(number.to_string());
        sleep(10 * SECOND)
    });
    let copy = |id| {
        Supervisor::one_for_one(id)
            .children_max(2)
            .child(server.clone())
    };
    let _tree = start(
        Supervisor::one_for_one("app")
            .child(copy("a"))
            .child(copy("b")),
    )
    .await;
    sleep(SECOND).await;
    assert_eq!(log.take(), "0 1");
}

/// Serves connections that run until they are told to stop. Returns their clients and the handle.
fn serve_until_stopped(tree: &Tree, log: &Log) -> (mpsc::Sender<()>, Spawned) {
    let (clients, listener) = mpsc::channel(4);
    let log = log.clone();
    let served = tree.serve("served", listener, move |(), stop| {
        let log = log.clone();
        async move {
            log.note("opened");
            stop.cancelled().await;
            log.note("closed");
        }
    });
    (clients, served)
}

#[tokio::test(start_paused = true)]
async fn connections_of_an_ended_listener_are_stopped_by_name() {
    let log = Log::default();
    let tree = Supervisor::one_for_one("app")
        .start(&system())
        .await
        .unwrap();
    let (clients, served) = serve_until_stopped(&tree, &log);
    clients.send(()).await.unwrap();
    drop(clients);

    // The handle does not wait for the connections.
    let ended = tokio::time::timeout(SECOND, served).await;
    assert!(ended.unwrap().is_orderly());
    sleep(SECOND).await;
    tree.terminate_child("served").await.unwrap();
    assert_eq!(log.take(), "opened closed");

    sleep(SECOND).await;
    assert!(tree.which_children().await.unwrap().is_empty());
}

#[tokio::test(start_paused = true)]
async fn cancelled_group_restart_keeps_served_and_spawned_children() {
    let log = Log::default();
    let backoff = Backoff::constant(5 * SECOND);
    let db = puppet("db", &Log::default()).backoff(backoff);
    let app = Supervisor::one_for_all("app")
        .intensity(9, SECOND)
        .child(db);
    let tree = app.start(&system()).await.unwrap();
    let (clients, served) = serve_until_stopped(&tree, &log);
    let aborted = tree.spawn("aborted", pending::<()>);
    sleep(SECOND).await;
    actor(&tree, "db").tell(Order::Fail).await.unwrap();
    sleep(SECOND).await;
    tree.terminate_child("db").await.unwrap();
    clients.send(()).await.expect("the listener is open");

    aborted.abort();
    tokio::time::timeout(SECOND, aborted).await.unwrap();

    tree.restart_child("db").await.unwrap();
    actor(&tree, "db").tell(Order::Fail).await.unwrap();
    sleep(10 * SECOND).await;
    assert_eq!(log.take(), "opened");
    assert!(!served.is_finished());
    assert_eq!(tree.which_children().await.unwrap().len(), 2);
}

#[tokio::test(start_paused = true)]
async fn group_restart_removes_a_killed_server_whose_listener_ended() {
    let tree = start(Supervisor::one_for_all("app").child(puppet("db", &Log::default()))).await;
    tree.serve("served", backlog(1), |_, _| pending::<()>())
        .shutdown(Shutdown::BrutalKill);
    sleep(SECOND).await;

    let log = LogCapture::start(Level::INFO);
    actor(&tree, "db").tell(Order::Fail).await.unwrap();
    sleep(SECOND).await;
    let lines = log.take();
    let is_of_server = lines.iter().any(|line| line.message.contains("served"));
    assert!(!is_of_server, "{lines:?}");
    assert_eq!(tree.which_children().await.unwrap().len(), 1);
}

#[tokio::test(start_paused = true)]
async fn clients_stay_in_the_backlog_if_the_last_slot_is_taken_later() {
    let log = Log::default();
    let served = log.clone();
    let (clients, listener) = mpsc::channel(2);
    let server = Child::server("server", listener, move |name: &'static str, _| {
        let served = served.clone();
        async move {
            sleep(SECOND).await;
            served.note(name);
        }
    });
    let app = Supervisor::one_for_all("app").children_max(3);
    let tree = start(app.child(puppet("db", &Log::default())).child(server)).await;
    settle().await;

    // The server already waits for a client when the job takes the last slot.
    tree.spawn_once("job", pending::<()>());
    clients.try_send("a").unwrap();
    clients.try_send("b").unwrap();
    settle().await;
    assert_eq!(clients.capacity(), 0);

    // The group restart drops the job.
    actor(&tree, "db").tell(Order::Fail).await.unwrap();
    sleep(60 * SECOND).await;
    assert_eq!(log.take(), "a b");
}
