//! The guarantees of the JSON logger.

use std::{
    io::{self, Write},
    num::NonZeroU64,
    sync::{Arc, Mutex, mpsc},
    time::Duration,
};

use serde_json::Value;
use tracing::{debug, error, info, info_span, level_filters::LevelFilter};
use tracing_subscriber::layer::SubscriberExt;
use treewarden_operate::{
    logs::{Logs, Scope},
    traces::Traces,
};
use treewarden_runtime::{
    Actor, Context, Failure, MessageContext, Observed, Reply, SpawnOptions, System,
};
use treewarden_test_support::{DEADLINE, until_blocking};

#[derive(Clone, Default)]
pub(crate) struct Lines(Arc<Mutex<Vec<u8>>>);

impl Write for Lines {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.0.lock().unwrap().extend(bytes);
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

impl Lines {
    /// Flushes the log, and removes and returns all lines as parsed JSON.
    pub(crate) fn take(&self, logs: &Logs) -> Vec<Value> {
        assert!(logs.flush(DEADLINE));
        let bytes = std::mem::take(&mut *self.0.lock().unwrap());
        let text = String::from_utf8(bytes).expect("it is text");
        text.lines()
            .map(|line| {
                serde_json::from_str(line).unwrap_or_else(|error| panic!("{error}: {line}"))
            })
            .collect()
    }
}

struct Till;

impl Actor for Till {
    type Msg = Reply<()>;
    type Error = Failure;

    async fn handle(&mut self, reply: Reply<()>, _: &mut Context<Self>) -> Result<(), Failure> {
        debug!("counting");
        info!(amount = 12, "paid");
        reply.send(());
        Ok(())
    }
}

#[tokio::test]
async fn line_has_ecs_fields_and_identifies_actor_and_request() {
    let lines = Lines::default();
    let logs = Logs::builder("shop")
        .version("1.2")
        .node("a")
        .to(lines.clone())
        .start()
        .unwrap();
    let subscriber = tracing_subscriber::registry()
        .with(Traces::new())
        .with(logs.layer());
    let _guard = treewarden_testkit::subscribe(subscriber);
    let system = System::new("test");
    let options = SpawnOptions::new().name("till");
    let till = system.spawn_with(options, Observed::new(Till)).unwrap();
    let context = MessageContext::new()
        .with_request_id(NonZeroU64::new(7).unwrap())
        .with_trace_parent("00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01");
    till.ask(|reply| reply).context(context).await.unwrap();

    let all = lines.take(&logs);
    let line = all
        .iter()
        .find(|line| line["message"] == "paid")
        .expect("it is written");
    for (field, expected) in [
        ("log.level", "info"),
        ("log.logger", module_path!()),
        ("service.name", "shop"),
        ("service.version", "1.2"),
        ("service.node.name", "a"),
        ("trace.id", "4bf92f3577b34da6a3ce929d0e0e4736"),
        ("treewarden.path", "/till"),
    ] {
        assert_eq!(line[field], expected, "{field} in {line}");
    }
    assert_eq!(line["treewarden.request_id"], 7);
    assert_eq!(line["treewarden.incarnation"], 1);
    assert_eq!(line["labels.amount"], 12);
    let span = line["span.id"].as_str().unwrap();
    assert!(
        span.len() == 16 && span != "00f067aa0ba902b7",
        "its own span: {span}"
    );
    let time = line["@timestamp"].as_str().unwrap();
    assert!(time.ends_with('Z') && time.as_bytes()[10] == b'T', "{time}");
    assert!(line["ecs.version"].is_string());
}

#[test]
fn openraft_is_logged_only_if_the_levels_name_it() {
    for (levels, expected) in [("info", 1), ("info,openraft=error", 2)] {
        let lines = Lines::default();
        let logs = Logs::builder("shop").levels(levels).unwrap();
        let logs = logs.to(lines.clone()).start().unwrap();
        let _guard =
            treewarden_testkit::subscribe(tracing_subscriber::registry().with(logs.layer()));
        error!(target: "openraft::replication", "failed to reach a follower");
        info!(target: "treewarden_consensus", "the Raft store has a leader");
        assert_eq!(lines.take(&logs).len(), expected, "{levels}");
    }
}

#[test]
fn user_text_is_escaped_and_errors_use_ecs_fields() {
    let lines = Lines::default();
    let logs = Logs::builder("shop").to(lines.clone()).start().unwrap();
    let _guard = treewarden_testkit::subscribe(tracing_subscriber::registry().with(logs.layer()));
    let evil = "a\"}\n{\"log.level\":\"none\" \u{1b}[31m \u{0} ä";
    let failure = io::Error::other("no such table");
    error!(
        error = &failure as &dyn std::error::Error,
        name = evil,
        a.b = 1,
        "{evil}"
    );
    let all = lines.take(&logs);
    assert_eq!(all.len(), 1);
    assert_eq!(all[0]["message"], evil);
    assert_eq!(all[0]["labels.name"], evil);
    assert_eq!(all[0]["labels.a_b"], 1);
    assert_eq!(all[0]["error.message"], "no such table");
    assert_eq!(all[0]["log.level"], "error");
}

/// A pipe that blocks writes until the test unblocks it.
struct Blocked(mpsc::Receiver<()>, Lines, bool);

impl Write for Blocked {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        if !self.2 {
            // The sender lives until the test ends.
            let _ = self.0.recv();
            self.2 = true;
        }
        self.1.write(bytes)
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

#[test]
fn blocked_pipe_does_not_block_and_dropped_lines_are_logged() {
    let (open, opened) = mpsc::channel();
    let lines = Lines::default();
    let logs = Logs::builder("shop")
        .to(Blocked(opened, lines.clone(), false))
        .queue_bytes_max(10_000)
        .start()
        .unwrap();
    let _guard = treewarden_testkit::subscribe(tracing_subscriber::registry().with(logs.layer()));
    for number in 0..10_000 {
        info!(number, "busy");
    }
    assert!(!logs.flush(Duration::from_millis(10)));
    let dropped = logs.counts().dropped;
    assert!(dropped > 9_000);
    open.send(()).unwrap();
    let all = lines.take(&logs);
    let missing = format!("{dropped} lines of the log are missing here");
    let told = all
        .iter()
        .filter(|line| line["message"].as_str().unwrap().starts_with(&missing));
    assert_eq!(told.count(), 1);
    let written = all.iter().filter(|line| line["message"] == "busy").count() as u64;
    assert_eq!(written + dropped, 10_000);
}

#[test]
fn subtree_level_changes_at_run_time_and_expires() {
    let lines = Lines::default();
    let logs = Logs::builder("shop").to(lines.clone()).start().unwrap();
    let _guard = treewarden_testkit::subscribe(tracing_subscriber::registry().with(logs.layer()));
    let work = |path: &str| {
        info_span!("handle", path).in_scope(|| debug!("in {path}"));
        debug!(path, "about {path}");
    };
    let written = || {
        work("/app/pay/1");
        work("/app/payments");
        let lines = lines.take(&logs);
        let messages = lines
            .iter()
            .map(|line| line["message"].as_str().unwrap().to_owned());
        messages.collect::<Vec<_>>()
    };
    assert!(written().is_empty());
    let subtree = Scope::Subtree("/app/pay".into());
    logs.change(subtree.clone(), LevelFilter::DEBUG, 10 * DEADLINE)
        .unwrap();
    assert_eq!(written(), ["in /app/pay/1", "about /app/pay/1"]);
    assert_eq!(logs.changes()[0].scope, subtree);
    // This replaces the previous change of the scope.
    let lasts = Duration::from_millis(300);
    logs.change(subtree, LevelFilter::DEBUG, lasts).unwrap();
    until_blocking("the change has expired", || logs.changes().is_empty());
    assert!(written().is_empty());
}

/// A pipe that accepts one write for each message from the test.
struct Paced(mpsc::Receiver<()>);

impl Write for Paced {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.0.recv().map_err(io::Error::other)?;
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

#[test]
fn level_change_expires_while_the_queue_is_never_empty() {
    let (accept, accepted) = mpsc::sync_channel(0);
    let logs = Logs::builder("shop").to(Paced(accepted)).start().unwrap();
    let _guard = treewarden_testkit::subscribe(tracing_subscriber::registry().with(logs.layer()));
    // The writer stays this one line behind.
    info!("busy");
    let scope = Scope::Target("shop".into());
    let lasts = Duration::from_millis(100);
    logs.change(scope, LevelFilter::DEBUG, lasts).unwrap();
    until_blocking("the change has expired", || {
        info!("busy");
        accept.send(()).unwrap();
        logs.changes().is_empty()
    });
}

#[test]
fn module_level_changes_and_invalid_settings_are_rejected() {
    let lines = Lines::default();
    let logs = Logs::builder("shop")
        .levels("warn")
        .unwrap()
        .to(lines.clone())
        .start()
        .unwrap();
    let _guard = treewarden_testkit::subscribe(tracing_subscriber::registry().with(logs.layer()));
    let work = || {
        debug!(target: "shop::pay", "one");
        debug!(target: "shop::payments", "two");
    };
    work();
    let module = Scope::Target("shop::pay".into());
    logs.change(module.clone(), LevelFilter::DEBUG, DEADLINE)
        .unwrap();
    work();
    assert!(logs.end_change(&module));
    work();
    let all = lines.take(&logs);
    assert_eq!(all.len(), 1, "{all:?}");
    assert_eq!(all[0]["message"], "one");

    let wrong = logs.change(Scope::Subtree("app".into()), LevelFilter::DEBUG, DEADLINE);
    assert!(wrong.unwrap_err().to_string().contains("begin with \"/\""));
    let wrong = Logs::builder("shop")
        .levels("info,x=loud")
        .unwrap_err()
        .to_string();
    assert!(
        wrong.contains("\"info,x=loud\"") && wrong.contains("info,treewarden_remote=debug"),
        "{wrong}"
    );
}

#[tokio::test]
async fn inspection_is_logged_at_any_level_and_its_data_is_not_kept() {
    use treewarden_runtime::{Action, ActionOrder};

    let lines = Lines::default();
    let logs = Logs::builder("shop").levels("off").unwrap();
    let logs = logs.to(lines.clone()).start().unwrap();
    let _default =
        tracing::subscriber::set_default(tracing_subscriber::registry().with(logs.layer()));
    let operate = treewarden_operate::Operate::attach(&System::new("test"));
    let show = Action::new("entities/notes", "events", "", async |_| {
        Ok("private".into())
    });
    operate
        .system()
        .actions()
        .add(move || Some(vec![show.clone()]));
    let shown = operate.act("entities/notes", "events", ActionOrder::by("eve"));
    assert_eq!(shown.await.unwrap(), "private");
    assert_eq!(lines.take(&logs)[0]["message"], "events, by eve");
    let events = format!("{:?}", operate.events(Default::default()));
    assert!(
        events.contains("by eve") && !events.contains("private"),
        "{events}"
    );
}

#[test]
fn level_change_expires_while_the_pipe_is_blocked() {
    let (_open, opened) = mpsc::channel();
    let pipe = Blocked(opened, Lines::default(), false);
    let logs = Logs::builder("shop").to(pipe).start().unwrap();
    let _guard = treewarden_testkit::subscribe(tracing_subscriber::registry().with(logs.layer()));
    info!("this line blocks the writer");

    let scope = Scope::Target("shop".into());
    let lasts = Duration::from_millis(10);
    logs.change(scope, LevelFilter::DEBUG, lasts).unwrap();
    until_blocking("the change expires", || logs.changes().is_empty());
}
