//! Tests of reading, validating, applying and printing a configuration.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use tokio::time::{sleep, timeout};
use treewarden_runtime::{
    Actor, ActorRef, Context, Failure, Mailbox, Overflow, Reply, System, TellError,
};

use super::{Config, ConfigError, Origin, Sources, TreeOnly};
use crate::{Child, Pool, Shutdown, Supervisor, Tree};

#[derive(Debug, PartialEq, Serialize, Deserialize)]
#[serde(default)]
struct Shop {
    listen: String,
    bank: Bank,
    tags: Vec<String>,
    #[serde(skip_serializing)]
    secret: String,
}

#[derive(Debug, PartialEq, Serialize, Deserialize)]
#[serde(default)]
struct Bank {
    #[serde(with = "super::time")]
    timeout: Duration,
    tries: u8,
}

impl Default for Shop {
    fn default() -> Self {
        Self {
            listen: "127.0.0.1:8080".into(),
            bank: Bank::default(),
            tags: Vec::new(),
            secret: String::new(),
        }
    }
}

impl Default for Bank {
    fn default() -> Self {
        Self {
            timeout: Duration::from_secs(2),
            tries: 3,
        }
    }
}

/// An actor whose handler never returns.
struct Busy;

impl Actor for Busy {
    type Msg = Reply<()>;
    type Error = Failure;

    async fn handle(&mut self, _reply: Reply<()>, _: &mut Context<Self>) -> Result<(), Failure> {
        std::future::pending().await
    }
}

fn payments() -> Pool {
    Pool::new("payments", 2, |number| {
        let refuses = Mailbox::bounded(64).overflow(Overflow::Refuse);
        let child = Child::actor(number.to_string(), |_| async { Ok(Busy) });
        child.mailbox(refuses).shutdown(Shutdown::BrutalKill)
    })
}

fn shop() -> Supervisor {
    Supervisor::one_for_one("shop")
        .child(payments().child())
        .child(Supervisor::dynamic("sessions"))
        .child(Child::future("heart-beat", std::future::pending))
}

fn read(toml: &str, variables: &[(&str, &str)]) -> Result<Config<Shop>, ConfigError> {
    let variables = variables.iter().copied();
    Sources::new()
        .text(toml)
        .variables("SHOP", variables)
        .read()
}

fn error(toml: &str, variables: &[(&str, &str)]) -> String {
    read(toml, variables).expect_err("it is wrong").to_string()
}

async fn start(config: &Config<Shop>) -> Result<Tree, String> {
    let started = shop().configured(config).start(&System::new("test")).await;
    started.map_err(|error| error.to_string())
}

#[test]
fn environment_overrides_file_and_file_overrides_defaults() {
    let toml = "listen = \"0.0.0.0:80\"\n[bank]\ntimeout = \"5s\"\ntries = 1\n";
    let variables = [
        ("SHOP__BANK__TRIES", "7"),
        ("SHOP__TAGS", "[\"a\", \"b\"]"),
        // A string that looks like a number.
        ("SHOP__SECRET", "0815"),
        ("SHOP_HOME", "is of no interest"),
        ("HOME", "neither"),
    ];
    let config = read(toml, &variables).expect("it is right");
    let expected = Shop {
        listen: "0.0.0.0:80".into(),
        bank: Bank {
            timeout: Duration::from_secs(5),
            tries: 7,
        },
        tags: vec!["a".into(), "b".into()],
        secret: "0815".into(),
    };
    assert_eq!(*config, expected);
    assert_eq!(*read("", &[]).expect("nothing is right"), Shop::default());
}

/// Strings that TOML would parse as a different value.
const AMBIGUOUS: [&str; 9] = [
    "'s3cret'",
    "\"a\\tb\"",
    " pad ",
    "007",
    "1e3",
    "true",
    "2026-12-26 10:00:00",
    "[1]",
    "{}",
];

#[test]
fn a_string_from_the_environment_arrives_as_written() {
    #[derive(Debug, Serialize, Deserialize)]
    struct Inner {
        port: u16,
        user: String,
        password: String,
    }
    #[derive(Debug, Serialize, Deserialize)]
    struct Outer {
        optional: Option<String>,
        path: std::path::PathBuf,
        map: std::collections::BTreeMap<String, String>,
        #[serde(flatten)]
        inner: Inner,
    }
    for text in AMBIGUOUS {
        let names = ["OPTIONAL", "PATH", "MAP__KEY", "USER", "PASSWORD"];
        let variables = names.map(|name| (format!("A__{name}"), text));
        let variables = variables.into_iter().chain([("A__PORT".into(), "80")]);
        let config = Sources::new().variables("A", variables).read::<Outer>();
        let outer = config.expect(text).into_own();
        let Inner {
            port,
            user,
            password,
        } = outer.inner;
        let path = outer.path.display().to_string();
        let texts = [
            outer.optional.unwrap(),
            path,
            outer.map["key"].clone(),
            user,
            password,
        ];
        assert_eq!((texts, port), ([text; 5].map(String::from), 80));
    }
}

#[test]
fn other_types_from_the_environment_are_read_as_toml() {
    #[derive(Debug, PartialEq, Serialize, Deserialize)]
    enum Mode {
        Fast,
        Named(String),
    }
    #[derive(Debug, Serialize, Deserialize)]
    struct Typed {
        mode: Mode,
        other: Mode,
        bank: Bank,
        listen: std::net::SocketAddr,
    }
    let variables = [
        ("A__MODE", "'Fast'"),
        ("A__OTHER", "{ Named = 'x' }"),
        ("A__BANK", "{ tries = 1 }"),
        ("A__BANK__TIMEOUT", "\"1.5s\""),
        ("A__LISTEN", "'127.0.0.1:80'"),
    ];
    let typed = Sources::new().variables("A", variables).read::<Typed>();
    let typed = typed.expect("it is right").into_own();
    assert_eq!(
        (typed.mode, typed.other),
        (Mode::Fast, Mode::Named("x".into()))
    );
    assert_eq!(
        (typed.bank.tries, typed.bank.timeout.as_millis()),
        (1, 1500)
    );
    assert_eq!(typed.listen.port(), 80);
}

#[test]
fn the_debug_output_of_sources_has_no_values() {
    let sources = Sources::new().text("secret = 's3cret'");
    let shown = format!(
        "{:?}",
        sources.variables("SHOP", [("SHOP__SECRET", "s3cret")])
    );
    assert!(
        shown.contains("SHOP") && !shown.contains("s3cret"),
        "{shown}"
    );
}

#[test]
fn errors_name_the_location_and_the_expected_value() {
    for (toml, expected) in [
        (
            "\n[bank]\ntimout = \"1s\"",
            "line 3: bank.timout: there is no such field; did you mean \"timeout\"?",
        ),
        (
            "colour = 1",
            "line 1: colour: there is no such field; there are: bank, listen, secret, tags, tree",
        ),
        (
            "[bank]\ntries = 1000",
            "line 2: bank.tries: invalid value: integer `1000`, expected u8",
        ),
        (
            "tags = [\n'a',\n2]",
            "line 3: tags.1: invalid type: integer `2`, expected a string",
        ),
        (
            "[bank]\ntimeout = \"5M\"",
            "line 2: bank.timeout: \"5M\" is not a duration; the unit M is ambiguous: write m for minutes, or months",
        ),
        (
            "tree = 1",
            "line 1: tree: it has to have a table for each path, such as [tree.\"/shop/payments\"]",
        ),
        (
            "[tree.shop]\nrestarts = 1",
            "line 1: tree.\"shop\": a path starts with a slash, such as \"/shop/payments\"",
        ),
        (
            "[tree.\"/shop\"]\nrestart = 1",
            "line 2: tree.\"/shop\".restart: there is no such field; did you mean \"restarts\"?",
        ),
        (
            "[tree.\"/shop\"]\nworkers = 0",
            "line 2: tree.\"/shop\".workers: it is 0; it has to be from 1 to 4096",
        ),
        (
            "[tree.\"/shop\"]\nwithin = 5",
            "line 2: tree.\"/shop\".within: it has to be a duration such as \"500ms\" or \"2s\", but it is an integer",
        ),
    ] {
        assert_eq!(error(toml, &[]), expected, "{toml}");
    }
    let quoted = error("listen = “0.0.0.0”", &[]);
    assert!(
        quoted.starts_with("line 1: ") && quoted.contains("U+201C"),
        "{quoted}"
    );
    for (variable, value, expected) in [
        (
            "SHOP__BANK__TIMOUT",
            "1s",
            "SHOP__BANK__TIMOUT: bank.timout: there is no such field; did you mean \"timeout\"?",
        ),
        (
            "SHOP__BANK__TRIES",
            "many",
            "SHOP__BANK__TRIES: bank.tries: invalid type: string \"many\", expected u8",
        ),
        (
            "SHOP__LISTEN__PORT",
            "1",
            "SHOP__LISTEN__PORT: listen is not a table, so it has no field port",
        ),
        (
            "SHOP__TREE__SHOP__WORKERS",
            "0",
            "SHOP__TREE__SHOP__WORKERS: it is 0; it has to be from 1 to 4096",
        ),
        (
            "SHOP__TREE__SHOP__WORKES",
            "1",
            "SHOP__TREE__SHOP__WORKES: there is no such field; did you mean \"workers\"?",
        ),
    ] {
        assert_eq!(error("listen = 'x'", &[(variable, value)]), expected);
    }
}

#[test]
fn missing_file_is_named_in_the_error() {
    let read = Sources::new().file("no/such.toml").read::<TreeOnly>();
    let error = read.expect_err("it is not there");
    assert!(
        error
            .to_string()
            .starts_with("no/such.toml: cannot be read: "),
        "{error}"
    );
    assert!(matches!(error.place(), Origin::File { line: 0, .. }));
}

#[test]
fn encoding_and_line_endings_do_not_affect_the_result() {
    let toml = "listen = \"Zürich:80\"\n\n[bank]\ntries = 9";
    let marked = format!("\u{feff}{toml}");
    let utf16 = marked.encode_utf16().flat_map(u16::to_le_bytes).collect();
    let directory = treewarden_test_support::temp_dir();
    let path = directory.path().join("shop.toml");
    for bytes in [
        toml.as_bytes().to_vec(),
        marked.as_bytes().to_vec(),
        utf16,
        toml.replace('\n', "\r\n").into_bytes(),
        format!("{toml}  \n\n").into_bytes(),
    ] {
        std::fs::write(&path, bytes).expect("it can be written");
        let config = Sources::new()
            .file(&path)
            .read::<Shop>()
            .expect("it is right");
        assert_eq!((&*config.listen, config.bank.tries), ("Zürich:80", 9));
    }
}

#[tokio::test(start_paused = true)]
async fn tree_settings_apply_by_path_and_survive_a_resize() {
    let toml = r#"
        [tree."/shop/payments"]
        workers = 3
        restarts = 0
        [tree."/shop/payments/*"]
        mailbox = 1
        [tree."/shop/payments/1"]
        mailbox = 2
    "#;
    let tree = start(&read(toml, &[]).expect("it is right"))
        .await
        .expect("it starts");
    let workers = payments().find::<Reply<()>>(&tree).expect("it is there");
    assert_eq!(workers.count(), 3, "also for whoever looks for them");
    let room = |number: usize| {
        let worker = &workers.all()[number];
        let nobody = || Reply::from_fn(|_| {});
        (0..)
            .take_while(|_| worker.try_tell(nobody()).is_ok())
            .count()
    };
    assert_eq!([room(0), room(1), room(2)], [1, 2, 1]);

    workers.resize(4).await.expect("it grows");
    assert_eq!(room(3), 1, "those that come later are no different");
    // The resize kept the configured `restarts = 0`, so the first crash restarts the whole pool.
    let other = workers.all()[1].clone();
    workers.all()[0].kill();
    let restarted = async {
        while other.incarnation() < 2 {
            sleep(Duration::from_millis(1)).await;
        }
    };
    let restarted = timeout(Duration::from_secs(60), restarted).await;
    restarted.expect("its supervisor gave up");
    tree.shutdown().await;
}

#[tokio::test(start_paused = true)]
async fn settings_apply_to_dynamically_added_children() {
    let toml = "[tree.\"/shop/sessions/*\"]\nmailbox = 1";
    let tree = start(&read(toml, &[]).expect("it is right"))
        .await
        .expect("it starts");
    let sessions = tree.supervisor("sessions").expect("it is there");
    let session = Child::actor("session", |_| async { Ok(Busy) });
    let session = sessions.start_child(session).await.expect("it starts");
    let session = session.actor::<Reply<()>>().expect("it is an actor");
    assert_eq!(session.mailbox_load().capacity, 1);
    let full = (0..3).find_map(|_| session.try_tell(Reply::from_fn(|_| {})).err());
    assert!(matches!(full, Some(TellError::Full(_))));
    tree.shutdown().await;
}

#[tokio::test]
async fn mailbox_setting_applies_to_an_actor_with_dependencies() {
    let config = read("[tree.\"/shop/api\"]\nmailbox = 3", &[]).expect("it is valid");
    let api = Child::using("store").actor("api", |_, _: ActorRef<Reply<()>>| async { Ok(Busy) });
    let tree = Supervisor::one_for_one("shop")
        .child(Child::actor("store", |_| async { Ok(Busy) }))
        .child(api)
        .configured(&config);
    let tree = tree.start(&System::new("test")).await.expect("it starts");
    let api = tree.actor::<Reply<()>>("api").expect("it is an actor");
    assert_eq!(api.mailbox_load().capacity, 3);
}

#[tokio::test]
async fn unknown_path_or_field_fails_the_start() {
    for (toml, expected) in [
        (
            "[tree.\"/shop/paymnts\"]\nworkers = 3",
            "line 2: tree.\"/shop/paymnts\": there is no such child; did you mean \"/shop/payments\"?",
        ),
        (
            "[tree.\"/shop\"]\nworkers = 3",
            "line 2: tree.\"/shop\": only pools and partitions have workers; /shop has: children_max, restarts, within",
        ),
        (
            "[tree.\"/shop/heart-beat\"]\nmailbox = 3",
            "line 2: tree.\"/shop/heart-beat\": a task has no mailbox; /shop/heart-beat has: restart_delay, restart_delay_max, shutdown, start_timeout",
        ),
    ] {
        let refused = start(&read(toml, &[]).expect("it is right so far")).await;
        let error = refused.expect_err("it does not fit");
        assert_eq!(error, format!("/shop cannot be made: {expected}"));
    }
    let variables = [("SHOP__TREE__SHOP__HEART_BEAT__MAILBOX", "3")];
    let refused = start(&read("", &variables).expect("it is right so far")).await;
    let error = refused.expect_err("it does not fit");
    assert!(
        error.contains("SHOP__TREE__SHOP__HEART_BEAT__MAILBOX: a task has no mailbox"),
        "{error}"
    );
}

#[tokio::test]
async fn shown_settings_have_no_passwords() {
    #[derive(Serialize, Deserialize)]
    struct Connections {
        database: String,
        mirrors: Vec<String>,
        api_token: String,
        secrets: std::collections::BTreeMap<String, String>,
    }
    let toml = "database = 'postgres://app:s3cret@db/shop'
        mirrors = ['https://mirror/?password=s3cret']
        api_token = 's3cret'
        secrets.bank = 's3cret'";

    let config = Sources::new().text(toml).read::<Connections>().unwrap();
    let shown = config.show(&shop()).unwrap();
    assert!(shown.contains("postgres://app:***@db/shop"), "{shown}");
    assert!(!shown.contains("s3cret"), "{shown}");
}

#[tokio::test]
async fn shown_settings_read_back_as_the_same_configuration() {
    let toml = "listen = \"0.0.0.0:80\"\n[tree.\"/shop/payments\"]\nworkers = 3\n";
    let variables = [
        ("SHOP__BANK__TRIES", "7"),
        ("SHOP__SECRET", "hidden"),
        ("SHOP__TREE__SHOP__PAYMENTS__ANY__MAILBOX", "5"),
    ];
    let config = read(toml, &variables).expect("it is right");
    let shown = config.show(&shop()).expect("the tree fits");
    let expected = r#"listen = "0.0.0.0:80"                    # line 1
# tags = []

[bank]
# timeout = "2s"
tries = 7                                # SHOP__BANK__TRIES

[tree."/shop"]
# restarts = 1
# within = "5s"
# children_max: no limit

[tree."/shop/payments"]
# shutdown: no limit
# start_timeout: no limit
# restart_delay: none
# restart_delay_max: the same as restart_delay
workers = 3                              # line 3
# restarts: one for each child
# within = "5s"
# children_max: no limit

[tree."/shop/payments/*"]
mailbox = 5                              # SHOP__TREE__SHOP__PAYMENTS__ANY__MAILBOX
# shutdown = "0s"
# start_timeout: no limit
# restart_delay: none
# restart_delay_max: the same as restart_delay

[tree."/shop/sessions"]
# shutdown: no limit
# start_timeout: no limit
# restart_delay: none
# restart_delay_max: the same as restart_delay
# restarts: one for each child
# within = "5s"
# children_max: no limit

[tree."/shop/heart-beat"]
# shutdown = "5s"
# start_timeout: no limit
# restart_delay: none
# restart_delay_max: the same as restart_delay
"#;
    assert_eq!(shown, expected);
    // Only the overridden values are uncommented, so the output reads back as the same settings.
    let again = read(&shown, &[]).expect("it can be read");
    assert_eq!((&*again.listen, again.bank.tries), ("0.0.0.0:80", 7));
    let shown_again = again.show(&shop()).expect("the tree fits");
    let fields = |text: &str| -> Vec<String> {
        let lines = text
            .lines()
            .map(|line| line.split("  ").next().unwrap_or("").to_owned());
        lines.collect()
    };
    assert_eq!(fields(&shown_again), fields(&shown));
}

#[tokio::test(start_paused = true)]
async fn settings_apply_to_spawned_futures_and_override_their_handles() {
    let toml = "[tree.\"/shop/sessions/sweeper\"]\nshutdown = \"20s\"";
    let config = read(toml, &[]).expect("it is valid");
    let tree = start(&config).await.expect("it starts");
    let sessions = tree.supervisor("sessions").expect("it is there");
    let sweeper = sessions.spawn("sweeper", std::future::pending::<()>);
    let _sweeper = sweeper.shutdown(Shutdown::BrutalKill);
    assert_eq!(tree.shutdown().await.took, Duration::from_secs(20));
}

#[tokio::test(start_paused = true)]
async fn restart_delay_keeps_the_healthy_time_of_the_program() {
    const SECOND: Duration = Duration::from_secs(1);

    // Each run is long enough to count as healthy, so the limit is never reached.
    let backoff = crate::Backoff::exponential(SECOND, 60 * SECOND);
    let child = Child::future("poller", || sleep(10 * SECOND))
        .backoff(backoff.reset_after(5 * SECOND).max_consecutive(1));
    let config = read("[tree.\"/shop/poller\"]\nrestart_delay = \"2s\"", &[]);
    let tree = Supervisor::one_for_one("shop").child(child);
    let tree = tree.configured(&config.expect("it is valid"));
    let tree = tree.start(&System::new("test")).await.expect("it starts");
    assert!(timeout(100 * SECOND, tree.wait()).await.is_err());
}

#[test]
fn variable_finds_a_field_whose_name_has_other_characters() {
    #[derive(Debug, Serialize, Deserialize)]
    #[serde(rename_all = "kebab-case")]
    struct Renamed {
        listen_port: u16,
        bank_limits: std::collections::BTreeMap<String, u32>,
    }

    let variables = [
        ("SHOP__LISTEN_PORT", "80"),
        ("SHOP__BANK_LIMITS__BIG_BANK", "2"),
    ];
    let sources = Sources::new().text("[bank-limits]\nBig-Bank = 1");
    let config = sources.variables("SHOP", variables).read::<Renamed>();
    let config = config.expect("it is valid");
    assert_eq!(config.listen_port, 80);
    assert_eq!(config.bank_limits, [("Big-Bank".into(), 2)].into());
}

#[tokio::test(start_paused = true)]
async fn dynamic_children_with_one_id_are_shown_once() {
    let room = || Child::future("room", std::future::pending::<()>);
    let tree = Supervisor::dynamic("shop").children([room(), room()]);
    let config = read("[tree.\"/shop/room\"]\nshutdown = \"9s\"", &[]).expect("it is valid");
    let shown = config.show(&tree).expect("the tree fits");
    assert_eq!(shown.matches("shutdown =").count(), 1, "{shown}");
}

#[tokio::test(start_paused = true)]
async fn show_says_why_it_omits_the_settings_of_the_program() {
    #[derive(Serialize, Deserialize)]
    struct Unlimited {
        #[serde(default = "no_limit")]
        limit: u64,
    }

    fn no_limit() -> u64 {
        u64::MAX
    }

    let config = Sources::new().read::<Unlimited>().expect("it is valid");
    let shown = config.show(&shop()).expect("the tree fits");
    assert!(shown.starts_with("# the program's settings"), "{shown}");
}

#[tokio::test(start_paused = true)]
async fn configured_size_keeps_other_children_and_survives_a_change() {
    let config = read("[tree.\"/shop/payments\"]\nworkers = 7", &[]).unwrap();
    let cache = Child::future("cache", std::future::pending::<()>);
    let pool = payments().with(|pool| pool.child(cache));
    let shop = Supervisor::one_for_one("shop").child(pool.child());
    let tree = shop.configured(&config).start(&System::new("test")).await;
    let tree = tree.unwrap();
    let supervisor = tree.supervisor("payments").unwrap();
    assert_eq!(supervisor.count_children().await.unwrap().active, 8);

    let tolerant = Supervisor::one_for_one("payments").intensity(100, Duration::from_secs(1));
    supervisor.change(tolerant).await.unwrap();
    assert_eq!(pool.find::<Reply<()>>(&tree).unwrap().count(), 7);
}

#[tokio::test(start_paused = true)]
async fn show_includes_children_with_a_slash_in_their_id() {
    let leaf = Child::future("a/b", std::future::pending::<()>);
    let tree = Supervisor::one_for_one("shop").child(Supervisor::one_for_one("x/y").child(leaf));
    let shown = read("", &[]).unwrap().show(&tree).unwrap();
    for path in ["/shop/x/y", "/shop/x/y/a/b"] {
        let header = format!("[tree.{path:?}]");
        assert_eq!(shown.matches(&header).count(), 1, "{shown}");
    }
}

#[tokio::test(start_paused = true)]
async fn show_includes_the_rules_for_future_dynamic_children() {
    let lobby = Child::future("lobby", std::future::pending::<()>);
    let rooms = Supervisor::dynamic("chat-rooms").child(lobby);
    let tree = Supervisor::one_for_one("shop").child(rooms);
    let toml = r#"
        [tree."/shop/chat-rooms/*"]
        shutdown = "7s"
        [tree."/shop/chat-rooms/lobby"]
        shutdown = "8s"
        [tree."/shop/chat-rooms/late"]
        shutdown = "9s"
        mailbox = 3
    "#;
    let variables = [("SHOP__TREE__SHOP__CHAT_ROOMS__LATE__MAILBOX", "5")];
    let shown = read(toml, &variables).unwrap().show(&tree).unwrap();
    let shown_again = read(&shown, &[]).unwrap().show(&tree).unwrap();

    for text in [shown, shown_again] {
        let table: toml::Table = toml::from_str(&text).unwrap();
        let section = |id: &str| &table["tree"][format!("/shop/chat-rooms/{id}")];
        assert_eq!(section("*")["shutdown"].as_str(), Some("7s"));
        assert_eq!(section("lobby")["shutdown"].as_str(), Some("8s"));
        assert_eq!(section("late")["shutdown"].as_str(), Some("9s"));
        assert_eq!(section("late")["mailbox"].as_integer(), Some(5));
    }
}

#[tokio::test]
async fn show_accepts_a_named_dispatcher() {
    let named = || treewarden_runtime::Dispatcher::Dispatcher("io".into());
    let actor = Child::actor("busy", |_| async { Ok(Busy) });
    let tree = shop().child(actor.dispatcher(named()));
    let tree = tree.child(Child::from(Supervisor::dynamic("sub")).dispatcher(named()));
    read("", &[]).unwrap().show(&tree).unwrap();
}

#[tokio::test]
async fn variable_overrides_the_section_of_a_future_child() {
    let toml = "[tree.\"/shop/sessions/a-b\"]\nmailbox = 1\n";
    let config = read(toml, &[("SHOP__TREE__SHOP__SESSIONS__A_B__MAILBOX", "7")]).unwrap();
    let shown = config.show(&shop()).unwrap();
    let (_, section) = shown.split_once("a-b\"]\n").unwrap();
    assert!(section.starts_with("mailbox = 7"), "{shown}");
    assert_eq!(section.lines().count(), 1, "{shown}");
}

#[tokio::test(start_paused = true)]
async fn variable_reaches_an_id_that_ends_with_a_number() {
    let config = read("", &[("SHOP__TREE__SHOP__SHARD_1__SHUTDOWN", "1s")]).expect("it is right");
    let shard = Child::future("shard#1", std::future::pending::<()>);
    let root = Supervisor::one_for_one("shop")
        .child(shard)
        .configured(&config);
    root.start(&System::new("test")).await.expect("it starts");
}

#[tokio::test(start_paused = true)]
async fn configuration_of_a_subtree_is_reported_as_ignored() {
    let log = treewarden_testkit::LogCapture::start(tracing::Level::WARN);
    let config = read("", &[]).expect("it is right");
    let root = Supervisor::one_for_one("shop").child(payments().child().configured(&config));
    root.start(&System::new("test")).await.expect("it starts");
    assert!(format!("{:?}", log.lines()).contains("is ignored"));
}

#[tokio::test(start_paused = true)]
async fn show_includes_the_rules_for_future_workers() {
    let toml = "[tree.\"/shop/payments\"]\nworkers = 1\n[tree.\"/shop/payments/*\"]\nmailbox = 5";
    let shown = read(toml, &[]).unwrap().show(&shop()).unwrap();
    assert!(shown.contains("/payments/*\"]\nmailbox = 5"), "{shown}");
}

#[tokio::test(start_paused = true)]
async fn variable_reaches_ids_with_any_characters() {
    for (parent, id, names) in [
        ("db::pool", "a", "DB__POOL__A"),
        ("sub", "db::pool", "ANY__DB__POOL"),
        ("sub", "a - b", "SUB__A___B"),
        ("List<u8>", "Map<u8>", "LIST_U8___MAP_U8_"),
        ("sub", "::a", "SUB____A"),
        ("sub", "v1/x", "SUB__V1__X"),
    ] {
        let variable = format!("SHOP__TREE__SHOP__{names}__SHUTDOWN");
        let config = read("", &[(&variable, "7s")]).expect("it is right");
        let child = Child::future(id, std::future::pending::<()>);
        let subtree = Supervisor::one_for_one(parent).child(child);
        let tree = Supervisor::one_for_one("shop").child(subtree);
        let shown = config.show(&tree).expect("the child exists");
        let (_, section) = shown.split_once(&format!("/{parent}/{id}\"]")).unwrap();
        assert!(section.contains(&variable), "{shown}");
        assert_eq!(shown.matches(&variable).count(), 1, "{shown}");
    }
}

#[tokio::test(start_paused = true)]
async fn id_with_two_underscores_in_a_variable_counts_as_one_name() {
    let toml = "[tree.\"/shop/db::pool\"]\nshutdown = \"3s\"";
    let config = read(toml, &[("SHOP__TREE__ANY__DB__POOL__SHUTDOWN", "7s")]).unwrap();
    let tree = shop().child(Child::future("db::pool", std::future::pending::<()>));
    let shown = config.show(&tree).expect("the child exists");
    assert!(
        shown.contains("\"3s\"") && !shown.contains("\"7s\""),
        "{shown}"
    );
}

#[tokio::test]
async fn wildcard_for_future_children_may_miss_the_listed_ones() {
    let task = Child::future("task", std::future::pending::<()>);
    let tree = Supervisor::dynamic("app").child(task);
    let wildcard = read("[tree.\"/app/*\"]\nmailbox = 8", &[]).unwrap();
    let shown = wildcard
        .show(&tree)
        .expect("a future child may be an actor");
    assert!(shown.contains("/app/*\"]\nmailbox = 8"), "{shown}");

    let by_name = read("[tree.\"/app/task\"]\nmailbox = 8", &[]).unwrap();
    by_name.show(&tree).expect_err("a task has no mailbox");
}

#[tokio::test]
async fn show_lists_a_dynamic_subtree_once_and_without_its_number() {
    let sub = |id| Supervisor::one_for_one(id).child(Child::actor("x", |_| async { Ok(Busy) }));
    let dynamic = Supervisor::dynamic("d").child(sub("sub"));
    let tree = Supervisor::one_for_one("app").child(dynamic);
    let tree = tree.child(sub("shard")).child(sub("shard#1"));
    let config = read("[tree.\"/app/d/sub/x\"]\nmailbox = 7", &[]).unwrap();

    let shown = config.show(&tree).unwrap();
    let table: toml::Table = toml::from_str(&shown).unwrap();
    let mut paths: Vec<_> = table["tree"].as_table().unwrap().keys().collect();
    paths.sort();
    let expected = [
        "/app",
        "/app/d",
        "/app/d/sub",
        "/app/d/sub/x",
        "/app/shard",
        "/app/shard#1",
        "/app/shard#1/x",
        "/app/shard/x",
    ];
    assert_eq!(paths, expected);
    assert!(!shown.contains("this path"), "{shown}");
}

#[tokio::test]
async fn show_lists_the_differing_values_of_children_with_one_path() {
    let worker =
        |capacity| Child::actor("w", |_| async { Ok(Busy) }).mailbox(Mailbox::bounded(capacity));
    let tree = Supervisor::dynamic("app").child(worker(5)).child(worker(9));
    let shown = read("", &[]).unwrap().show(&tree).unwrap();
    assert!(shown.contains("# mailbox = 5\n"), "{shown}");
    assert!(shown.contains("this path has mailbox = 9\n"), "{shown}");
    assert_eq!(shown.matches("another child").count(), 1, "{shown}");
}

#[tokio::test]
async fn show_marks_a_rule_for_the_number_of_a_dynamic_child() {
    let config = read("[tree.\"/app/s#1\"]\nshutdown = \"1s\"", &[]).unwrap();
    let shown = config.show(&Supervisor::dynamic("app")).unwrap();
    assert!(shown.contains("write \"/app/s\""), "{shown}");
}
