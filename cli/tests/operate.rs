//! Tests of `treewarden top`, `act`, `audit` and `check`, against a running service and against
//! files in the encodings that editors produce.

use std::{
    io::Write,
    net::SocketAddr,
    path::PathBuf,
    process::{Output, Stdio},
    time::Duration,
};

use treewarden_certs::{Authority, Issued};
use treewarden_chaos::{Chaos, Settings, experiment};
use treewarden_cluster::{
    Node, NodeConfig,
    node::{Key, Preset},
    transport::{Credentials, Identity},
};
use treewarden_entities::{Entity, EntityContext, Kind};
use treewarden_operate::{Listen, Operate};
use treewarden_persistence::{Expected, NewEvent, Store, backup, storage::Files};
use treewarden_runtime::{Action, ActionOrder, Actor, Context, Failure, System};
use treewarden_supervisor::{Child, Shutdown, Supervisor, Tree};
use treewarden_test_support::{temp_dir, until_async};

use crate::common::{self, said};

fn treewarden(arguments: &[&str], answer: &str) -> Output {
    let mut child = common::command()
        .args(arguments)
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .expect("the command starts");
    let mut stdin = child.stdin.take().expect("piped");
    // The command may have exited without prompting.
    let _ = stdin.write_all(answer.as_bytes());
    drop(stdin);
    child.wait_with_output().expect("it ends")
}

struct Idle;

impl Actor for Idle {
    type Msg = ();
    type Error = Failure;

    async fn handle(&mut self, (): (), _: &mut Context<Self>) -> Result<(), Failure> {
        Ok(())
    }
}

async fn service() -> (Tree, String) {
    service_with(Child::future("mail", std::future::pending::<()>)).await
}

async fn service_with(child: Child) -> (Tree, String) {
    let system = System::new("shop");
    let app = Supervisor::one_for_one("app").child(child);
    let server = Operate::attach(&system).serve(SocketAddr::from(([127, 0, 0, 1], 0)));
    let page = server.expect("there are ports").page_addr();
    let tree = app.start(&system).await.expect("it starts");
    (tree, page.expect("there is a page").to_string())
}

async fn run(arguments: &[&str], answer: &'static str) -> (String, Option<i32>) {
    let arguments: Vec<_> = arguments
        .iter()
        .map(|argument| (*argument).to_owned())
        .collect();
    let run = tokio::task::spawn_blocking(move || {
        let arguments: Vec<_> = arguments.iter().map(String::as_str).collect();
        said(&treewarden(&arguments, answer))
    });
    run.await.expect("it does not panic")
}

#[tokio::test]
async fn a_child_is_stopped_only_after_it_was_confirmed() {
    let (tree, page) = service().await;
    let running = async || tree.count_children().await.expect("it runs").active;
    let (text, code) = run(&["act", "/app/mail", "--at", &page], "").await;
    assert!(
        text.contains("/app/mail restart") && code == Some(0),
        "{text}"
    );
    let stop = ["act", "/app/mail", "stop", "--by=eve", "--at", &page];
    let (text, code) = run(&stop, "n\n").await;
    assert!(
        text.contains("Stops it, in order") && text.contains("nothing was done"),
        "{text}"
    );
    assert_eq!((code, running().await), (Some(1), 1));
    let (text, code) = run(&stop, "yes\n").await;
    assert!(text.contains("was stopped by hand"), "{text}");
    assert_eq!((code, running().await), (Some(0), 0));
    // An inapplicable action is rejected without a prompt, and the error lists the valid actions.
    let (text, code) = run(&stop, "yes\n").await;
    assert!(
        text.contains("/app/mail start") && code == Some(2),
        "{text}"
    );
    let (text, code) = run(&["act", "/app/mail", "start", "--yes", "--at", &page], "").await;
    assert!(
        text.contains("was started by hand") && code == Some(0),
        "{text}"
    );
    let (text, _) = run(&["top", "--once", &page], "").await;
    assert!(
        text.contains("ALL WELL") && text.contains("stop, by eve"),
        "{text}"
    );
    let (text, _) = run(&["top", "--once", &page, "127.0.0.1:1"], "").await;
    assert!(
        text.contains("shop") && text.contains("NO ANSWER"),
        "{text}"
    );
}

#[tokio::test]
async fn every_command_takes_the_logged_url_and_ignores_proxy_variables() {
    let (tree, page) = sound().await;
    let (_carts, child) = Kind::new("carts", |_: &String| Cart).child();
    tree.start_child(child).await.expect("it starts");
    Chaos::attach(tree.system(), Settings::on());
    let url = format!("http://{page}/");
    for words in [
        &["top", "--once"][..],
        &["audit"],
        &["act"],
        &["entities"],
        &["chaos", "stop"],
    ] {
        let mut command = common::command();
        command.args(words).args(["--at", &url]);
        command.envs(
            ["ALL_PROXY", "HTTP_PROXY", "http_proxy"].map(|name| (name, "http://127.0.0.1:1")),
        );
        command.env_remove("NO_PROXY").env_remove("no_proxy");
        let output = tokio::task::spawn_blocking(move || command.output()).await;
        let output = output.expect("no panic").expect("it starts");
        assert!(
            output.stderr.is_empty() && !output.stdout.is_empty(),
            "{words:?}: {output:?}"
        );
    }
}

#[tokio::test]
async fn an_action_reaches_exactly_the_named_target() {
    let (tree, page) = service().await;
    let names = ["a b", "a\tb", "a%20b", "a+b", "a/b?c#d&e"];
    tree.system().actions().add(move || {
        let action = |name| {
            let identify = move |_| async move { Ok(format!("{name:?}")) };
            Action::new(
                format!("test/{name}"),
                "identify",
                "Nothing changes.",
                identify,
            )
        };
        Some(names.map(action).into())
    });
    let (listed, _) = run(&["act", "--at", &page], "").await;
    let printed = listed
        .lines()
        .filter_map(|line| line.strip_suffix(" identify"));
    let printed: Vec<_> = printed.collect();
    assert_eq!(printed.len(), names.len(), "{listed}");
    for (name, printed) in names.iter().zip(printed) {
        for path in [&format!("test/{name}"), printed] {
            let done = run(&["act", path, "identify", "--yes", "--at", &page], "").await;
            assert_eq!(done, (format!("{name:?}\n"), Some(0)));
        }
    }
    let (text, code) = run(&["act", "", "identify", "--yes", "--at", &page], "").await;
    assert!(
        text.contains("the path is empty") && code == Some(2),
        "{text}"
    );
}

#[tokio::test]
async fn help_of_an_action_names_the_current_value_only_if_it_has_one() {
    let (tree, page) = service().await;
    let action = |verb| Action::new("test", verb, "", async |_| Ok(String::new()));
    let actions = [
        action("resize").input("workers", 4),
        action("find").input("its key", ""),
    ];
    tree.system().actions().add(move || Some(actions.to_vec()));
    let (text, _) = run(&["act", "test", "--at", &page], "").await;
    assert!(text.contains("resize VALUE (workers; now 4)\n"), "{text}");
    assert!(text.contains("find VALUE (its key)\n"), "{text}");
    let (text, _) = run(&["act", "test", "find", "--at", &page], "").await;
    assert!(text.ends_with("find needs a value: its key\n"), "{text}");
}

/// Returns a service with no audit findings, and its dashboard address.
async fn sound() -> (Tree, String) {
    let (tree, page) = service().await;
    endure(&tree).await;
    (tree, page)
}

/// Applies the runbook's fix for a tree that tolerates too few crashes.
async fn endure(tree: &Tree) {
    let often = Supervisor::one_for_one("app").intensity(100, Duration::from_secs(10));
    tree.change(often).await.expect("it takes it");
}

#[tokio::test]
async fn audit_fails_until_its_findings_are_accepted_or_fixed() {
    let mail = Child::actor("mail", |_| async { Ok(Idle) });
    let (tree, page) = service_with(mail).await;
    let (text, code) = run(&["audit", &page], "").await;
    assert!(
        text.starts_with("HIGH CrashesEndAll\n  /app/mail: 2 crashes in a row end the tree /app\n"),
        "{text}"
    );
    assert_eq!(code, Some(1));
    let (text, code) = run(&["audit", "--json", &page, &page], "").await;
    let said: serde_json::Value = serde_json::from_str(&text).expect("it is JSON");
    assert_eq!(
        said["findings"][0]["nodes"].as_array().map(Vec::len),
        Some(2)
    );
    assert_eq!(code, Some(1));

    let folder = temp_dir();
    let file = folder.path().join("accepted.toml");
    let accept = async |text: &[u8]| {
        std::fs::write(&file, text).expect("it can be written");
        let file = file.display().to_string();
        run(&["audit", &page, "--accepted", &file], "").await
    };
    let good = "[[accepted]]\nfinding = 'CrashesEndAll'\npath = '/app/mail'\nreason = 'a test'\nuntil = 2999-12-31\n";
    let marked = format!("\u{feff}{}", good.replace('\n', "\r\n"));
    let wide: Vec<u8> = marked.encode_utf16().flat_map(u16::to_le_bytes).collect();
    for text in [
        good.as_bytes(),
        good.trim_end().as_bytes(),
        marked.as_bytes(),
        &wide,
    ] {
        let expected = "No audit findings; 1 accepted.\n".to_owned();
        assert_eq!(accept(text).await, (expected, Some(0)));
    }
    let (text, code) = accept(good.replace("2999-12-31", "2001-01-01").as_bytes()).await;
    assert!(text.contains("it was accepted until 2001-01-01"), "{text}");
    assert_eq!(code, Some(1));
    let (text, code) = accept(good.replace("2999-12-31", "'soon'").as_bytes()).await;
    assert!(
        text.contains("accepted.toml: line 5: until: it is \"soon\"; write"),
        "{text}"
    );
    assert_eq!(code, Some(2));

    endure(&tree).await;
    let expected = "No audit findings.\n".to_owned();
    assert_eq!(run(&["audit", &page], "").await, (expected, Some(0)));
    let (text, code) = run(&["audit", "127.0.0.1:1"], "").await;
    assert!(text.contains("no answer from 127.0.0.1:1"), "{text}");
    assert_eq!(code, Some(1));
}

#[tokio::test]
async fn commands_reach_a_dashboard_over_tls_with_a_token() {
    let folder = temp_dir();
    let made = rcgen::generate_simple_self_signed(["localhost".to_owned()]).expect("it signs");
    let certificate = folder.path().join("page.pem");
    let key = folder.path().join("page-key.pem");
    std::fs::write(&certificate, made.cert.pem()).expect("there is room");
    std::fs::write(&key, made.signing_key.serialize_pem()).expect("there is room");
    let anywhere = SocketAddr::from(([127, 0, 0, 1], 0));
    let listen = Listen::from(anywhere)
        .tls(&certificate, &key)
        .token("0123456789abcdef");
    let system = System::new("shop");
    let server = Operate::attach(&system).serve(listen.page(anywhere));
    let page = server.expect("there are ports").page_addr();
    let app = Supervisor::one_for_one("app").child(Child::future("mail", || async {
        std::future::pending::<()>().await
    }));
    let _tree = app.start(&system).await.expect("it starts");
    let page = format!("https://localhost:{}", page.expect("there is one").port());
    let ask = async |arguments: &[&str], authority: Option<&PathBuf>| {
        let mut command = common::command();
        command.args(arguments);
        command.env("TREEWARDEN_TOKEN", "0123456789abcdef\n");
        command.envs(authority.map(|file| ("TREEWARDEN_CA", file)));
        let output = tokio::task::spawn_blocking(move || command.output()).await;
        said(&output.expect("no panic").expect("it starts"))
    };
    let (text, _) = ask(&["top", "--once", &page], Some(&certificate)).await;
    assert!(text.contains("ALL WELL"), "{text}");
    let stop = ["act", "/app/mail", "stop", "--yes", "--at", &page];
    let (text, code) = ask(&stop, Some(&certificate)).await;
    assert!(text.contains("was stopped by hand"), "{text}");
    assert_eq!(code, Some(0));
    // Without the CA, the server's certificate is not trusted.
    let (text, code) = ask(&["top", "--once", &page], None).await;
    assert!(text.contains("no answer from https://localhost"), "{text}");
    assert_eq!(code, Some(1));
}

/// Asserts that the audit reports only `finding`, or nothing if it is `None`.
async fn expect(page: &str, finding: Option<&str>) {
    let (text, code) = run(&["audit", page], "").await;
    match finding {
        Some(name) => {
            assert!(
                text.contains(name) && text.contains("One audit finding"),
                "{text}"
            );
        }
        None => assert_eq!(code, Some(0), "{text}"),
    }
}

#[tokio::test]
async fn a_manifest_is_compared_with_what_the_service_needs() {
    let (tree, page) = sound().await;
    let patient = Child::future("patient", || async { std::future::pending::<()>().await });
    let patient = patient.shutdown(Shutdown::Timeout(Duration::from_secs(40)));
    tree.start_child(patient).await.expect("it starts");
    let folder = temp_dir();
    let file = folder.path().join("shop.yaml").display().to_string();
    let sample = concat!(
        env!("CARGO_MANIFEST_DIR"),
        "/../ops/operate/deploy/kubernetes.yaml"
    );
    let sample = std::fs::read_to_string(sample).expect("it is there");
    let audit = async |manifest: &str| {
        std::fs::write(&file, manifest).expect("there is room");
        run(&["audit", &page, "--manifest", &file], "").await
    };
    assert_eq!(audit(&sample).await.1, Some(0));
    let generated = include_str!("../template/durable/kubernetes.yaml");
    assert_eq!(audit(generated).await.1, Some(0));
    let replicas = include_str!("../template/durable/kubernetes-postgres.yaml");
    assert_eq!(audit(replicas).await.1, Some(0));
    for (from, to, found) in [
        (
            "terminationGracePeriodSeconds: 120",
            "terminationGracePeriodSeconds: 30",
            "ShortGrace\n  /app/patient: it has 40 s to stop, and the process is killed after 30 s",
        ),
        ("path: /livez", "path: /readyz", "StrictLiveness"),
        (
            "failureThreshold: 6",
            "failureThreshold: 1",
            "StrictLiveness",
        ),
    ] {
        let (text, code) = audit(&sample.replace(from, to)).await;
        assert!(text.contains(found) && code == Some(1), "{text}");
    }
    let (text, code) = audit("kind: Service\n").await;
    assert!(text.contains("shop.yaml: no container in it"), "{text}");
    assert_eq!(code, Some(2));
}

#[tokio::test]
async fn backup_and_drill_clear_the_backup_findings() {
    let (tree, page) = sound().await;
    let folder = temp_dir();
    let at = |name: &str| folder.path().join(name).display().to_string();
    let data = at("data");
    let backups = at("backups");
    let newest = at("backups/week-51");
    let store = Store::open(Files::at(&data)).await.expect("it is new");
    let event = NewEvent::new("ordered", 1, b"tea");
    let appended = store.journal("order-7").append(Expected::At(0), &[event]);
    appended.await.expect("there is room");
    backup::register(tree.system(), "orders", &backups);
    expect(&page, Some("BackupOld")).await;
    let (text, code) = run(&["store", "backup", &data, &newest], "").await;
    assert_eq!(code, Some(0), "{text}");
    expect(&page, Some("BackupUnproven")).await;
    let scratch = at("scratch");
    let (text, code) = run(&["store", "drill", &newest, "--scratch", &scratch], "").await;
    assert_eq!(code, Some(0), "{text}");
    expect(&page, None).await;
    // A later backup keeps the record of the drill.
    let (text, code) = run(&["store", "backup", &data, &newest], "").await;
    assert_eq!(code, Some(0), "{text}");
    expect(&page, None).await;
}

#[tokio::test]
async fn renewal_and_restart_clear_the_certificate_expiry_finding() {
    let (tree, page) = sound().await;
    let folder = temp_dir();
    let certs = folder.path().join("certs").display().to_string();
    let file = folder.path().join("node.toml");
    std::fs::write(&file, "cluster = 'prod'\nnode = 'a'\nlisten = '127.0.0.1:0'\nkey_file = 'certs/gossip.key'\ncerts = 'certs'\n")
        .expect("it can be written");
    let issue = async |days: &str| {
        let order = [
            "certs",
            &certs,
            "--nodes=a",
            "--cluster=prod",
            "--days",
            days,
        ];
        let (text, code) = run(&order, "").await;
        assert_eq!(code, Some(0), "{text}");
    };
    let start = async || {
        let config = NodeConfig::from_file(&file).expect("it is right");
        let node = Node::start(tree.system(), config).await;
        node.expect("it starts")
    };
    issue("20").await;
    let node = start().await;
    expect(&page, Some("CertificateEnds")).await;
    for name in ["a.pem", "a-key.pem"] {
        std::fs::remove_file(folder.path().join("certs").join(name)).expect("it is there");
    }
    issue("365").await;
    node.shutdown().await;
    drop(node);
    let _node = start().await;
    expect(&page, None).await;
}

#[tokio::test]
async fn renewal_staggers_certificates_that_expire_together() {
    let (tree, page) = sound().await;
    let folder = temp_dir();
    let certs = folder.path().join("certs");
    let place = certs.display().to_string();
    let issue = ["certs", &place, "--nodes=a,b", "--cluster=prod"];
    let (text, code) = run(&issue, "").await;
    assert_eq!(code, Some(0), "{text}");
    // Issue both certificates at once, so that they expire together.
    let read = |name: &str| std::fs::read_to_string(certs.join(name)).expect("it is there");
    let authority = Authority::from_pem(Issued {
        certificate: read("ca.pem"),
        key: read("ca-key.pem"),
    });
    let authority = authority.expect("it was made just now");
    for name in ["a", "b"] {
        let identity = Identity::new("prod", name).expect("it is a name");
        let issued = authority.issue(&identity, 300).expect("it signs");
        let put = |name: String, text| std::fs::write(certs.join(name), text).expect("room");
        put(format!("{name}.pem"), issued.certificate);
        put(format!("{name}-key.pem"), issued.key);
    }
    let start = async |system: &System, name: &str, seeds: &[&Node]| {
        let credentials = Credentials::from_dir(&certs, name).expect("they are right");
        let config = NodeConfig::new("prod", name)
            .preset(Preset::Local)
            .key(Key::from_bytes([7; 32]))
            .credentials(credentials)
            .seeds(seeds.iter().map(|seed| seed.local_addr()));
        let node = Node::start(system, config).await;
        node.expect("it starts")
    };
    let becomes = async |expected: &[&str]| {
        let found = async || {
            let findings = Operate::attach(tree.system()).audit().await.findings;
            let names = findings.iter().map(|finding| finding.rule.name);
            names.collect::<Vec<_>>()
        };
        let knows_b = || {
            let mut setups = tree.system().read_setups().into_iter();
            setups.any(|setup| {
                &*setup.path == "member/b" && setup.moment("certificate_ends").is_some()
            })
        };
        let is_found = async || knows_b() && found().await == expected;
        until_async(&format!("the findings {expected:?}"), is_found).await;
    };
    let a = start(tree.system(), "a", &[]).await;
    let b = start(&System::new("shop"), "b", &[&a]).await;
    becomes(&["CertificatesTogether"]).await;
    expect(&page, Some("CertificatesTogether")).await;
    b.shutdown().await;
    std::fs::remove_file(certs.join("b.pem")).expect("it is there");
    let (text, code) = run(&issue, "").await;
    assert_eq!(code, Some(0), "{text}");
    let _b = start(&System::new("shop"), "b", &[&a]).await;
    becomes(&[]).await;
}

#[tokio::test]
async fn game_day_report_clears_the_game_day_finding() {
    let (tree, page) = sound().await;
    Chaos::attach(tree.system(), Settings::on());
    let folder = temp_dir();
    let at = |name: &str| folder.path().join(name).display().to_string();
    experiment::register_reports(tree.system(), folder.path());
    expect(&page, Some("NoGameDay")).await;
    let day = r#"
before = "100ms"
after = "100ms"

[[steady]]
measure = "up"
equals = 1

[[fault]]
kind = "crash"
path = "/app/mail"
last = true

[expect]
events = ["child.exited"]

[day]
story = "No letter has arrived since this morning."
"#;
    std::fs::write(at("day.toml"), day).expect("there is room");
    let day = at("day.toml");
    let report = at("day.json");
    let hold = ["chaos", "run", &day, "--at", &page, "--report", &report];
    let (text, code) = run(&hold, "").await;
    assert_eq!(code, Some(0), "{text}");
    expect(&page, None).await;
}

#[test]
fn check_validates_a_config_file_as_startup_does() {
    let folder = temp_dir();
    let certs = folder.path().join("certs").display().to_string();
    let made = treewarden(&["certs", &certs, "--nodes=a", "--cluster=prod"], "");
    assert!(made.status.success(), "{made:?}");
    let file = folder.path().join("node.toml");
    let check = |text: &[u8]| {
        std::fs::write(&file, text).expect("it can be written");
        said(&treewarden(&["check", &file.display().to_string()], ""))
    };
    let good = "cluster = 'prod'\nnode = 'a'\nlisten = '127.0.0.1:7946'\nkey_file = 'certs/gossip.key'\ncerts = 'certs'\n";
    let marked = format!("\u{feff}{}", good.replace('\n', "\r\n"));
    let wide: Vec<u8> = marked.encode_utf16().flat_map(u16::to_le_bytes).collect();
    for text in [
        good.as_bytes(),
        marked.as_bytes(),
        good.trim_end().as_bytes(),
        &wide,
    ] {
        let (text, code) = check(text);
        assert!(
            text.contains("a node would start with it") && code == Some(0),
            "{text}"
        );
    }
    for (wrong, why) in [
        // These cover an invalid field, invalid combinations, and errors found only at startup.
        (
            format!("{good}[links]\nasks_max = 0\n"),
            "links.asks_max: it is 0",
        ),
        (good.replace("node = 'a'", "node = 'b'"), "b.pem"),
        (
            good.replace("key_file = 'certs/gossip.key'\n", ""),
            "key_file: it is missing",
        ),
        (
            good.replace("certs = 'certs'\n", ""),
            "certs: it is missing",
        ),
        (good.replace("127.0.0.1:7946", "0.0.0.0:7946"), "advertise"),
    ] {
        let (text, code) = check(wrong.as_bytes());
        assert!(
            text.contains(why) && text.contains("node.toml") && code == Some(2),
            "{why}: {text}"
        );
    }
    let (text, code) = said(&treewarden(&["check"], ""));
    assert!(
        text.contains("check needs a file") && code == Some(2),
        "{text}"
    );
}

struct Cart;

impl Entity for Cart {
    type Key = String;
    type Msg = ();
    type Error = Failure;

    async fn handle(&mut self, (): (), _: &mut EntityContext<Self>) -> Result<(), Failure> {
        Ok(())
    }
}

#[tokio::test]
async fn entities_are_listed_and_each_key_is_found() {
    let (tree, page) = service().await;
    let (text, code) = run(&["entities", "--at", &page], "").await;
    assert_eq!(
        (text.contains("has no entities"), code),
        (true, Some(2)),
        "{text}"
    );
    let (carts, child) = Kind::new("carts", |_: &String| Cart).child();
    tree.start_child(child).await.expect("it starts");
    carts
        .tell(&"käse; rm".into(), ())
        .await
        .expect("it takes it");
    let (text, code) = run(&["entities", "--at", &page], "").await;
    assert!(
        text.starts_with("carts: 1 active") && code == Some(0),
        "{text}"
    );
    let (text, code) = run(&["entities", "carts", "käse; rm", "--at", &page], "").await;
    let expected = "/app/carts/käse; rm: in /app/carts/";
    assert!(
        text.starts_with(expected) && text.ends_with("; idle\n"),
        "{text}"
    );
    assert_eq!(code, Some(0));
    let (text, code) = run(&["entities", "orders", "--at", &page], "").await;
    assert!(text.contains("it has: carts") && code == Some(2), "{text}");
    tree.shutdown().await;
}

#[tokio::test]
async fn entities_on_several_nodes_are_found_with_their_node() {
    let (tree, page) = service().await;
    let (_carts, child) = Kind::new("carts", |_: &String| Cart).child();
    tree.start_child(child).await.expect("it starts");
    // Add the actions that `treewarden-sharding` provides.
    let report = |_| async { Ok("a  256".to_owned()) };
    let locate = |order: ActionOrder| async move { Ok(format!("{} is on b", order.value)) };
    tree.system().actions().add(move || {
        let effect = "Nothing changes.";
        let locate = Action::new("sharding/shop/carts", "locate", effect, locate);
        let report = Action::new("sharding/shop", "report", effect, report);
        Some(vec![report, locate.input("its key", "")])
    });
    let (text, code) = run(&["entities", "--at", &page], "").await;
    assert!(text.ends_with("\nsharding shop:\na  256\n"), "{text}");
    assert_eq!(code, Some(0));
    let (text, code) = run(&["entities", "carts", "<b>&7", "--at", &page], "").await;
    assert!(text.ends_with("\n<b>&7 is on b\n"), "{text}");
    assert_eq!(code, Some(0));
    let operate = Operate::attach(tree.system());
    let text = operate.act("/", "snapshot", ActionOrder::by("eve")).await;
    let text = text.expect("it is offered");
    let of_carts = "\nentities/carts:\n0 active, 0 of them wait in a handler; 0.0 MB;";
    assert!(text.contains(of_carts), "{text}");
    assert!(text.ends_with("\nsharding/shop:\na  256\n"), "{text}");
    tree.shutdown().await;
}
