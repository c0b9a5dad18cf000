//! Tests of `treewarden chaos`, against nodes in separate processes.

use std::{
    fs,
    io::{BufRead, BufReader},
    process::{Child, Command, Stdio},
    time::Duration,
};

use treewarden_chaos::{Chaos, Settings};
use treewarden_operate::{Operate, api_client as client};
use treewarden_runtime::{Actor, Context, Failure, Reply, System};
use treewarden_supervisor::Supervisor;
use treewarden_test_support::{TempDir, temp_dir, this_test, until_blocking as until};

use crate::common::{self, path_in, said};

/// Makes a test process run a node instead of its test.
const IS_NODE: &str = "TREEWARDEN_TEST_NODE";

struct Worker;

impl Actor for Worker {
    type Msg = Reply<()>;
    type Error = Failure;

    async fn handle(&mut self, reply: Reply<()>, _: &mut Context<Self>) -> Result<(), Failure> {
        reply.send(());
        Ok(())
    }
}

/// Runs a node with three busy workers until the standard input is closed.
fn run_node() -> ! {
    let runtime = tokio::runtime::Builder::new_multi_thread()
        .worker_threads(2)
        .enable_all()
        .build()
        .expect("it starts");
    runtime.block_on(async {
        let system = System::new("node");
        let anywhere = std::net::SocketAddr::from(([127, 0, 0, 1], 0));
        let server = Operate::attach(&system).serve(anywhere);
        let page = server.expect("there are ports").page_addr();
        Chaos::attach(&system, Settings::on());
        let worker = |id| treewarden_supervisor::Child::actor(id, |_| async { Ok(Worker) });
        let app = Supervisor::one_for_one("app")
            .intensity(1000, Duration::from_secs(1))
            .children([worker("a"), worker("b"), worker("c")]);
        let tree = app.start(&system).await.expect("it starts");
        for id in ["a", "b", "c"] {
            let worker = tree.actor::<Reply<()>>(id).expect("it is there");
            tokio::spawn(async move {
                loop {
                    let _ = worker
                        .ask(|reply| reply)
                        .timeout(Duration::from_secs(1))
                        .await;
                    tokio::time::sleep(Duration::from_millis(20)).await;
                }
            });
        }
        println!("page {}", page.expect("there is a page"));
        let ended = tokio::task::spawn_blocking(|| std::io::stdin().read_line(&mut String::new()));
        let _ = ended.await;
    });
    std::process::exit(0);
}

/// A child process that is killed on drop.
struct Process(Child);

impl Drop for Process {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

/// Starts a node in a copy of this test's process, and returns it with its dashboard address.
///
/// Call it first: the copy runs the test up to this call.
fn node() -> (Process, String) {
    if std::env::var_os(IS_NODE).is_some() {
        run_node();
    }
    let mut node = this_test()
        .env(IS_NODE, "1")
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .spawn()
        .expect("it starts");
    let lines = BufReader::new(node.stdout.take().expect("piped")).lines();
    let mut said = lines.map_while(Result::ok);
    let page = said.find_map(|line| Some(line.split_once("page ")?.1.to_owned()));
    (Process(node), page.expect("it says where its page is"))
}

fn metric(addr: &str, name: &str) -> f64 {
    let answer = client::request(addr, "/metrics", None, Duration::from_secs(60));
    let text = answer.expect("the node answers").body;
    let line = text.lines().find(|line| line.starts_with(name));
    let value = line.and_then(|line| line.rsplit_once(' ')?.1.parse().ok());
    value.unwrap_or_else(|| panic!("no {name} in {text}"))
}

fn write(directory: &TempDir, name: &str, text: &str) -> String {
    let path = path_in(directory, name);
    fs::write(&path, text).expect("there is room");
    path
}

fn command(arguments: &[&str]) -> Command {
    let mut command = common::command();
    command.arg("chaos").args(arguments);
    command
}

fn run(arguments: &[&str]) -> (String, Option<i32>) {
    said(&command(arguments).output().expect("it starts"))
}

const STEADY: &str = r#"
before = "1s"
after = "1s"

[[steady]]
name = "children that run"
measure = 'min(children{group="/app", state="running"})'
above = 0
grace = "1m"
"#;

#[test]
fn killed_experiment_leaves_no_fault_on_any_node() {
    let nodes = [node(), node()];
    let scratch = temp_dir();
    let [a, b] = [&nodes[0].1, &nodes[1].1];
    let file = format!(
        "{STEADY}\n[nodes]\na = {a:?}\nb = {b:?}\n\n[[fault]]\nkind = \"hang\"\npath = \"/app/*\"\nfor = \"5m\"\non = \"all\"\n"
    );
    let file = write(&scratch, "hang.toml", &file);
    let experiment = command(&["run", &file]).stdout(Stdio::null()).spawn();
    let mut experiment = Process(experiment.expect("it starts"));
    let active = |addr: &str| metric(addr, "treewarden_faults_active{fault=\"hang\"}");
    until("both nodes have a fault", || active(a) + active(b) == 2.0);
    // SIGKILL gives the experiment no chance to clean up.
    experiment.0.kill().expect("it runs");
    experiment.0.wait().expect("it ends");
    until("neither node has one", || active(a) + active(b) == 0.0);
    let (text, code) = run(&["--at", a, "stop", "--at", &format!("b=http://{b}/")]);
    assert_eq!(text.matches("there was no fault").count(), 2, "{text}");
    assert_eq!(code, Some(0));
}

#[test]
fn plan_fails_if_any_fault_would_not_start() {
    let (_node, page) = node();
    let scratch = temp_dir();
    let [wrong, right] =
        [("wrong.toml", "/shop/*"), ("right.toml", "/app/*")].map(|(name, path)| {
            let text = format!("{STEADY}\n[[fault]]\nkind = \"crash\"\npath = {path:?}\n");
            write(&scratch, name, &text)
        });
    let (text, code) = run(&["plan", &wrong, &right, "--at", &page]);
    assert!(
        text.contains("would not start") && text.contains("crashes /app/"),
        "{text}"
    );
    assert_eq!(code, Some(1));
}

#[test]
fn an_experiment_is_planned_run_and_reported() {
    let (_node, page) = node();
    let scratch = temp_dir();
    let file = format!(
        "name = \"a worker crashes\"\n{STEADY}\n[[fault]]\nkind = \"crash\"\npath = \"/app/*\"\n\n[expect]\nevents = [\"child.exited\"]\n"
    );
    let file = write(&scratch, "crash.toml", &file);
    let (plan, code) = run(&["plan", &file, "--at", &page]);
    assert!(plan.contains("crashes /app/") && code == Some(0), "{plan}");
    assert_eq!(
        metric(&page, "treewarden_restarts_total{group=\"/app\"}"),
        0.0
    );

    let markdown = path_in(&scratch, "report.md");
    let json = path_in(&scratch, "report.json");
    let reports = ["--report", &markdown, "--report", &json];
    let arguments = [&["run", &file, "--at", &page, "--by", "eve"][..], &reports].concat();
    let (text, code) = run(&arguments);
    assert!(
        text.ends_with("a worker crashes: held\n") && code == Some(0),
        "{text}"
    );
    let restarts = "treewarden_restarts_total{group=\"/app\"}";
    until("it was restarted", || metric(&page, restarts) == 1.0);
    let markdown = fs::read_to_string(markdown).expect("it was written");
    assert!(
        markdown.contains("**held**") && markdown.contains("child.exited"),
        "{markdown}"
    );
    let json = fs::read_to_string(json).expect("it was written");
    let json: serde_json::Value = serde_json::from_str(&json).expect("it is JSON");
    assert_eq!(json["verdict"], "held");
    assert_eq!(json["by"], "eve");
    assert_eq!(json["faults"][0]["order"], "crash path=/app/*");
}

#[test]
fn ineffective_fault_is_inconclusive_and_bad_input_is_rejected() {
    let (_node, page) = node();
    let scratch = temp_dir();
    let unfelt = format!(
        "{STEADY}\n[[fault]]\nkind = \"fail\"\npath = \"/app/*\"\nlabel = \"nobody sends this\"\nfor = \"1s\"\n\n[expect]\nwell_again_within = \"1s\"\n"
    );
    let unfelt = write(&scratch, "unfelt.toml", &unfelt);
    let (text, code) = run(&["run", &unfelt, "--at", &page]);
    assert!(
        text.contains("inconclusive: the steady state held, but nothing was affected by")
            && code == Some(1),
        "{text}"
    );

    let wrong = write(
        &scratch,
        "wrong.toml",
        "[[steady]]\nmeasure = \"ready\"\nequals = \"yes\"\n",
    );
    let (text, code) = run(&["run", &unfelt, &wrong, "--at", &page]);
    let place = format!("{wrong}:3: equals: it is \"yes\"; it has to be a number");
    assert!(text.contains(&place) && !text.contains("waits"), "{text}");
    assert_eq!(code, Some(2));
    let (text, code) = run(&["run", &unfelt, "--at", "127.0.0.1:1"]);
    assert!(
        text.contains("no fault was injected") && text.contains("--at"),
        "{text}"
    );
    assert_eq!(code, Some(1));
    for arguments in [
        &["run"][..],
        &["break", "x"],
        &[],
        &["run", "x", "--fast", "0"],
    ] {
        assert_eq!(run(arguments).1, Some(2), "{arguments:?}");
    }
}

/// Returns the Linux state of a process, which is `T` if it is stopped.
#[cfg(target_os = "linux")]
fn state(process: &Process) -> String {
    let stat = fs::read_to_string(format!("/proc/{}/stat", process.0.id()));
    let stat = stat.expect("the process is there");
    let (_, after) = stat.rsplit_once(") ").expect("it has a name");
    after[..1].to_owned()
}

#[cfg(target_os = "linux")]
#[test]
fn paused_process_stops_and_resumes_automatically() {
    let (node, page) = node();
    let start = ["act", "faults", "start", "pause for=5s last=true"];
    let started = common::command()
        .args(start)
        .args(["--yes", "--at", &page])
        .output();
    let (text, code) = said(&started.expect("it starts"));
    assert!(
        text.contains("this process for 5 s") && code == Some(0),
        "{text}"
    );
    until("it stands still", || state(&node) == "T");
    until("it goes on", || state(&node) != "T");
    let active = "treewarden_faults_active{fault=\"pause\"}";
    until("the fault is over", || metric(&page, active) == 0.0);
}

#[test]
fn monkey_runs_experiments_within_its_time_window() {
    let (_node, page) = node();
    let scratch = temp_dir();
    let file =
        format!("name = \"a crash\"\n{STEADY}\n[[fault]]\nkind = \"crash\"\npath = \"/app/*\"\n");
    let file = write(&scratch, "crash.toml", &file);
    let monkey = [
        "monkey", &file, "--at", &page, "--every", "1s", "--times", "2",
    ];
    let at_work = [&monkey[..], &["--window", "Mon-Sun 00:00-24:00"]].concat();
    let (text, code) = run(&at_work);
    assert!(
        text.matches("  held").count() == 2 && code == Some(0),
        "{text}"
    );
    let (text, code) = run(&["monkey", &file, "--every", "5M"]);
    assert!(text.contains("m for minutes") && code == Some(2), "{text}");
    let (text, code) = run(&["monkey", &file, "--window", "always"]);
    assert!(
        text.contains("Mon-Fri 09:00-16:00") && code == Some(2),
        "{text}"
    );
}
