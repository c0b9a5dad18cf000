//! Tests that a node's configuration file is equivalent to the builder, and that errors name the
//! file, the field and its allowed values.

use std::{
    fs,
    path::{Path, PathBuf},
    time::Duration,
};

use treewarden_certs as certs;
use treewarden_cluster::{
    NodeConfig,
    datagram::Key,
    membership::{Config, Metadata},
    node::{ConsensusSettings, NodeFileError, Preset, Rejoin, Seed, Wrong},
    partition::{KeepMajority, KeepOldest, OfTwo, OnFlapping, StabilityWindow, StaticQuorum},
    remote::LinkConfig,
    transport::Credentials,
};
use treewarden_test_support::{TempDir, temp_dir};
use treewarden_testkit::LogCapture;

/// A temporary directory with the key and the certificates of the nodes `a` and `b`.
struct Folder(
    PathBuf,
    #[expect(dead_code, reason = "it is removed on drop")] TempDir,
);

impl Folder {
    fn new(name: &str) -> Self {
        let directory = temp_dir();
        let dir = directory.path().join(name);
        let plan = certs::Plan {
            dir: dir.join("certs"),
            cluster: Some("prod".to_owned()),
            nodes: vec!["a".to_owned(), "b".to_owned()],
            days: 1,
        };
        certs::write(&plan).unwrap();
        Self(dir, directory)
    }

    fn file(&self, text: &str) -> PathBuf {
        let path = self.0.join("node.toml");
        fs::write(&path, text).unwrap();
        path
    }
}

/// Returns the example file from the documentation.
fn example() -> String {
    let example = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../docs/node.toml");
    fs::read_to_string(example).unwrap()
}

#[test]
fn the_example_in_the_documents_is_valid() {
    let folder = Folder::new("example");
    NodeConfig::from_file(folder.file(&example())).unwrap();
}

#[test]
fn the_example_in_the_documents_shows_every_field() {
    let example = example();
    for (section, needed) in [
        ("", ""),
        ("metadata", ""),
        ("membership", ""),
        ("membership.lifeguard", ""),
        ("links", ""),
        ("partition", ""),
        ("partition", "policy = \"static_quorum\"\nsize = 2"),
        ("partition", "policy = \"keep_oldest\""),
        ("partition", "policy = \"lease_majority\""),
        ("consensus", "voters = [\"a\"]"),
    ] {
        let header = match section {
            "" => String::new(),
            section => format!("[{section}]"),
        };
        let text =
            format!("cluster = \"prod\"\nnode = \"a\"\n{header}\nno-such-field = 1\n{needed}");
        let error = NodeConfig::from_toml(&text).unwrap_err();
        let Wrong::Unknown { known } = &error.wrong else {
            panic!("{section}: {error}");
        };
        for field in known {
            let is_shown = example.lines().any(|line| {
                let line = line.trim_start_matches(['#', ' ']);
                let name = line.split([' ', '=']).next().unwrap_or_default();
                name == *field
                    || line.starts_with(&format!("[{field}]"))
                    || line.ends_with(&format!(".{field}]"))
            });
            assert!(is_shown, "{section}: {field} is not in the example");
        }
    }
}

#[test]
fn documented_example_shows_the_actual_defaults() {
    let folder = Folder::new("defaults");
    let example = example();
    let told: String = example
        .lines()
        .map(|line| {
            let is_no_default = ["alone", "not with", "instead of"];
            let line = if is_no_default.iter().any(|words| line.contains(words)) {
                line
            } else {
                line.trim_start_matches("# ")
            };
            format!("{line}\n")
        })
        .collect();
    assert!(told.contains("\nprobe_interval"), "{told}");
    let [silent, told] =
        [example, told].map(|text| NodeConfig::from_file(folder.file(&text)).unwrap());
    // An explicit default for `rejoin` or `members_min` is equivalent to an unset one.
    let silent = format!("{silent:?}").replace("rejoin: None", "rejoin: Some(Automatically)");
    let silent = silent.replace("members_min: None", "members_min: Some(2)");
    assert_eq!(format!("{told:?}"), silent);
}

#[test]
fn later_preset_replaces_only_the_preset_of_a_file() {
    let read = |text: &str| {
        NodeConfig::from_toml(&format!("cluster = 'prod'\nnode = 'a'\n{text}")).unwrap()
    };
    let assert_same = |found: NodeConfig, expected: NodeConfig| {
        assert_eq!(format!("{found:?}"), format!("{expected:?}"));
    };

    for rest in [
        "",
        "[membership]\ngossip_fanout = 9\n[partition]\npolicy = 'keep_oldest'",
        "[partition]\nstable_after = '9s'",
    ] {
        let wan = read(&format!("preset = 'wan'\n{rest}"));
        assert_same(read(rest).preset(Preset::Wan), wan);
    }

    // What the program has set stays too.
    let adjust = |config: NodeConfig| {
        let policy = KeepOldest::new(Duration::from_secs(9));
        config.membership(Config::local()).policy(policy)
    };
    let wan = adjust(read("preset = 'wan'"));
    assert_same(adjust(read("")).preset(Preset::Wan), wan);

    // The file's timeout exceeds the interval of this preset.
    let config = read("plaintext_links_on_loopback = true\n[membership]\nprobe_timeout = '400ms'");
    let config = config.key(crate::key()).preset(Preset::Local);
    assert!(config.check().is_err());
}

#[test]
fn file_is_equivalent_to_the_builder() {
    let mut window = StabilityWindow::new(Duration::from_secs(9));
    window.restless = OnFlapping::DownAll;
    let folder = Folder::new("same");
    let key = fs::read_to_string(folder.0.join("certs/gossip.key")).unwrap();
    let head = "cluster = \"prod\"\nnode = \"a\"\n";
    let plain =
        || NodeConfig::new("prod", "a").policy(KeepMajority::new(Preset::Lan.stable_after()));
    let cases = [
        ("", plain().membership(Config::lan())),
        (
            "preset = \"local\"\nlisten = \"127.0.0.1:7\"\nadvertise = \"127.0.0.1:0\"\nrejoin = \"never\"",
            NodeConfig::new("prod", "a")
                .preset(Preset::Local)
                .membership(Config::local())
                .policy(KeepMajority::new(Preset::Local.stable_after()))
                .listen("127.0.0.1:7".parse().unwrap())
                .advertise("127.0.0.1:0".parse().unwrap())
                .rejoin(Rejoin::Never),
        ),
        (
            "seeds = [\"10.0.0.1:1\", \"seed.example:2\", \"file:list\", \"file:/etc/list\"]",
            plain().membership(Config::lan()).seeds([
                Seed::Addr("10.0.0.1:1".parse().unwrap()),
                Seed::Host("seed.example:2".to_owned()),
                Seed::File(folder.0.join("list")),
                Seed::File("/etc/list".into()),
            ]),
        ),
        (
            "key_file = \"certs/gossip.key\"\nplaintext_links_on_loopback = true",
            plain()
                .membership(Config::lan())
                .key(Key::from_hex(&key).unwrap())
                .plaintext_links_on_loopback(),
        ),
        (
            "listen = \"10.0.0.1:7946\"\ncerts = \"certs\"",
            plain()
                .membership(Config::lan())
                .listen("10.0.0.1:7946".parse().unwrap())
                .credentials(Credentials::from_dir(folder.0.join("certs"), "a").unwrap()),
        ),
        (
            "[metadata]\nzone = \"z\"\nroles = [\"x\", \"y\"]\nhealth_percent = 50\nvalues = { version = \"3\" }",
            plain().membership(Config::lan()).metadata(Metadata {
                zone: "z".to_owned(),
                roles: vec!["x".to_owned(), "y".to_owned()],
                health_percent: 50,
                values: [("version".to_owned(), "3".to_owned())].into(),
                ..Metadata::default()
            }),
        ),
        (
            "[membership]\nprobe_interval = \"2s\"\ngossip_fanout = 4\nsuspicion_alpha = 3\n[membership.lifeguard]\nbuddy = false",
            plain().membership({
                let mut config = Config::lan();
                config.probe_interval = Duration::from_secs(2);
                config.gossip_fanout = 4;
                config.suspicion_alpha = 3.0;
                config.lifeguard.buddy = false;
                config
            }),
        ),
        (
            "[links]\nwindow_messages = 8\nsilence_max = \"1m\"",
            plain().membership(Config::lan()).links({
                let mut links = LinkConfig::default();
                links.window.messages = 8;
                links.silence_max = Duration::from_secs(60);
                links
            }),
        ),
        (
            "[partition]\nstable_after = \"9s\"\nrestless = \"down_all\"\nrole = \"r\"\nof_two = \"keep_oldest\"",
            NodeConfig::new("prod", "a")
                .membership(Config::lan())
                .policy(
                    KeepMajority::new(window)
                        .of_two(OfTwo::KeepOldest)
                        .role("r"),
                ),
        ),
        (
            "[partition]\npolicy = \"static_quorum\"\nsize = 3",
            plain()
                .membership(Config::lan())
                .policy(StaticQuorum::new(3, Preset::Lan.stable_after())),
        ),
        (
            "[partition]\npolicy = \"keep_oldest\"\neven_if_alone = true",
            plain()
                .membership(Config::lan())
                .policy(KeepOldest::new(Preset::Lan.stable_after()).even_if_alone()),
        ),
        (
            "[consensus]\nvoters = [\"a\", \"b\", \"c\"]",
            plain().membership(Config::lan()).consensus(
                ConsensusSettings::new(["a", "b", "c"], folder.0.join("consensus")).unwrap(),
            ),
        ),
        (
            "[consensus]\nvoters = [\"b\"]\ndir = \"/var/lib/votes\"",
            plain()
                .membership(Config::lan())
                .consensus(ConsensusSettings::new(["b"], "/var/lib/votes").unwrap()),
        ),
    ];
    for (text, expected) in cases {
        let found = NodeConfig::from_file(folder.file(&format!("{head}{text}")))
            .unwrap_or_else(|error| panic!("{text}: {error}"));
        assert_eq!(format!("{found:?}"), format!("{expected:?}"), "{text}");
    }
}

#[test]
fn error_names_the_file_field_and_allowed_values() {
    let folder = Folder::new("wrong");
    fs::write(folder.0.join("short.key"), "abc").unwrap();
    let head = "cluster = \"prod\"\nnode = \"a\"\n";
    let long = format!("[metadata]\nzone = \"{}\"", "z".repeat(256));
    let large = format!("[metadata]\nroles = [\"{0}\", \"{0}\"]", "r".repeat(250));
    for (text, field, bound) in [
        // Invalid TOML, and values of the wrong type.
        ("= 3", "", "line 3"),
        ("node = \"b\"", "", "line 3"),
        ("preset =\u{a0}\"lan\"", "", "the line has U+00A0"),
        ("preset = \u{201c}lan\u{201d}", "", "the line has U+201C"),
        (
            "listen = 7946",
            "listen",
            "it has to be a string, but it is an integer",
        ),
        ("seeds = \"10.0.0.1:1\"", "seeds", "a list of strings"),
        ("seeds = [1]", "seeds", "a list of strings"),
        ("links = 3", "links", "a table"),
        (
            "plaintext_links_on_loopback = 1",
            "plaintext_links_on_loopback",
            "true or false",
        ),
        (
            "[links]\nasks_max = \"many\"",
            "links.asks_max",
            "a whole number",
        ),
        (
            "[membership]\nsuspicion_beta = \"2\"",
            "membership.suspicion_beta",
            "a number",
        ),
        (
            "[links]\nping_interval = 2",
            "links.ping_interval",
            "\"500ms\" or \"2s\"",
        ),
        (
            "[metadata]\nvalues = { a = 1 }",
            "metadata.values.a",
            "it has to be a string, but it is an integer",
        ),
        (
            "[metadata]\nvalues = 1",
            "metadata.values",
            "a table of strings",
        ),
        // Unknown fields.
        (
            "listens = \"10.0.0.1:1\"",
            "listens",
            "did you mean \"listen\"?",
        ),
        ("[link]", "link", "links"),
        ("[links]\nping = \"1s\"", "links.ping", "ping_interval"),
        (
            "[membership.lifeguard]\nbudy = true",
            "membership.lifeguard.budy",
            "buddy",
        ),
        ("[partition]\nsize = 3", "partition.size", "of_two"),
        (
            "[partition]\npolicy = \"down_all\"\nrole = \"r\"",
            "partition.role",
            "stable_after",
        ),
        // Values outside their bounds.
        ("listen = \"10.0.0.1\"", "listen", "an address with a port"),
        ("advertise = \"host:1\"", "advertise", "\"host:1\""),
        (
            "seeds = [\"10.0.0.1:1\", \"x\"]",
            "seeds",
            "\"x\"; it has to be address:port, host:port or file:path",
        ),
        ("members_min = 0", "members_min", "from 1 to"),
        ("preset = \"moon\"", "preset", "one of local, lan, wan"),
        (
            "rejoin = \"maybe\"",
            "rejoin",
            "one of automatically, never",
        ),
        (
            "[links]\nmessage_bytes_max = 1",
            "links.message_bytes_max",
            "from 4096 to 1073741824",
        ),
        ("[links]\nasks_max = 0", "links.asks_max", "from 1 to"),
        (
            "[links]\nwindow_messages = -1",
            "links.window_messages",
            "-1; it has to be from 1 to",
        ),
        (
            "[links]\nping_interval = \"5M\"",
            "links.ping_interval",
            "from 1ms to 30d",
        ),
        (
            "[links]\nping_interval = \"0s\"",
            "links.ping_interval",
            "from 1ms to 30d",
        ),
        (
            "[links]\nclose_timeout = \"31d\"",
            "links.close_timeout",
            "from 1ms to 30d",
        ),
        (
            "[membership]\ngossip_fanout = 0",
            "membership.gossip_fanout",
            "from 1 to 255",
        ),
        (
            "[membership]\npacket_bytes_max = 1000",
            "membership.packet_bytes_max",
            "to 65000",
        ),
        (
            "[membership]\nsuspicion_beta = 0.5",
            "membership.suspicion_beta",
            "from 1 to 1000",
        ),
        (
            "[membership]\nsuspicion_alpha = nan",
            "membership.suspicion_alpha",
            "NaN",
        ),
        (
            "[metadata]\nhealth_percent = 101",
            "metadata.health_percent",
            "from 0 to 100",
        ),
        (&long, "metadata", "at most 255 bytes"),
        (&large, "metadata", "at most 512"),
        (&large, "metadata", "reserved for the longest addresses"),
        (
            "[partition]\npolicy = \"none\"",
            "partition.policy",
            "one of keep_majority, static_quorum",
        ),
        (
            "[partition]\npolicy = \"static_quorum\"",
            "partition.size",
            "needed",
        ),
        (
            "[partition]\npolicy = \"static_quorum\"\nsize = 0",
            "partition.size",
            "from 1 to",
        ),
        (
            "[partition]\nof_two = \"x\"",
            "partition.of_two",
            "ask_operator",
        ),
        ("[consensus]", "consensus.voters", "needed"),
        ("consensus = true", "consensus", "a table"),
        (
            "[consensus]\nvoters = \"a,b,c\"",
            "consensus.voters",
            "a list of strings",
        ),
        (
            "[consensus]\nvoters = [\"a\", \"b\"]",
            "consensus.voters",
            "a list of 2; it has to be a list of 3 or 5",
        ),
        (
            "[consensus]\nvoters = [\"a\", \"b\", \"a\"]",
            "consensus.voters",
            "with \"a\" twice",
        ),
        (
            "[consensus]\nvoters = [\"a\", \"b\", \"\"]",
            "consensus.voters",
            "names of nodes",
        ),
        (
            "[consensus]\nvoters = [\"a\"]\ndirs = \"x\"",
            "consensus.dirs",
            "did you mean \"dir\"?",
        ),
        // Values that do not fit together.
        (
            "[membership]\nprobe_timeout = \"1s\"",
            "membership",
            "probe_timeout has to be below probe_interval",
        ),
        (
            "[links]\nsilence_max = \"2s\"",
            "links",
            "silence_max has to be above ping_interval",
        ),
        (
            "[links]\nbackoff_max = \"1ms\"",
            "links",
            "backoff_max is below backoff_min",
        ),
        (
            "plaintext_links_on_loopback = true\nlisten = \"10.0.0.1:1\"",
            "plaintext_links_on_loopback",
            "10.0.0.1:1 is not there",
        ),
        (
            "plaintext_links_on_loopback = true\ncerts = \"certs\"",
            "plaintext_links_on_loopback",
            "together with certs",
        ),
        // Referenced files that are missing or invalid.
        ("key_file = \"no.key\"", "key_file", "no.key"),
        ("key_file = \"short.key\"", "key_file", "short.key"),
        ("certs = \"nowhere\"", "certs", "ca.pem"),
    ] {
        complains(&folder, &format!("{head}{text}"), field, bound);
    }
    for (text, field, bound) in [
        ("node = \"a\"", "cluster", "needed"),
        ("cluster = \"prod\"", "node", "needed"),
        ("cluster = \"\"\nnode = \"a\"", "cluster", "a name"),
        ("cluster = \"prod\"\nnode = \"\"", "node", "1 to 64 bytes"),
        (
            "cluster = \"test\"\nnode = \"a\"\ncerts = \"certs\"",
            "certs",
            "treewarden://prod/a",
        ),
        (
            "cluster = \"prod\"\nnode = \"c\"\ncerts = \"certs\"",
            "certs",
            "c.pem",
        ),
    ] {
        complains(&folder, text, field, bound);
    }
}

#[test]
fn addresses_sizes_and_switches_have_several_spellings() {
    let read = |text: &str| {
        let config = NodeConfig::from_toml(&format!("cluster = 'prod'\nnode = 'a'\n{text}"));
        format!("{:?}", config.unwrap())
    };
    for (text, same) in [
        ("listen = ':7946'", "listen = '0.0.0.0:7946'"),
        ("advertise = 'localhost:1'", "advertise = '127.0.0.1:1'"),
        (
            "links.window_bytes = '2 MiB'",
            "links.window_bytes = 2097152",
        ),
        (
            "membership.stream_fallback = 'no'",
            "membership.stream_fallback = false",
        ),
    ] {
        assert_eq!(read(text), read(same));
        assert_ne!(read(text), read(""));
    }
}

#[test]
fn mistyped_lists_sizes_and_addresses_are_refused_by_name() {
    let folder = Folder::new("mistyped");
    for (field, value, bound) in [
        ("consensus.voters", "['a,b,c']", "its own quotes"),
        ("consensus.voters", "['a b c']", "its own quotes"),
        ("consensus.voters", "['a', ' b', ' c']", "\" b\""),
        ("metadata.roles", "['orders, mail']", "its own quotes"),
        ("metadata.roles", "['orders', ' mail']", "without blanks"),
        ("links.window_bytes", "'2GiB'", "to 1073741824 bytes"),
        ("advertise", "':7946'", "an address with a port"),
    ] {
        let text = format!("cluster = 'prod'\nnode = 'a'\n{field} = {value}");
        complains(&folder, &text, field, bound);
    }
    let unusual = "cluster = 'prod'\nnode = 'a 1'\nconsensus.voters = ['a 1', 'a 2', 'a 3']";
    NodeConfig::from_toml(unusual).unwrap();
}

fn complains(folder: &Folder, text: &str, field: &str, bound: &str) {
    let file = folder.file(text);
    let error = match NodeConfig::from_file(&file) {
        Ok(_) => panic!("{text}: taken"),
        Err(error) => error,
    };
    assert_eq!(error.file.as_ref(), Some(&file), "{text}");
    assert_eq!(error.field, field, "{text}: {error}");
    let said = error.to_string();
    let head = match field {
        "" => format!("{}: ", file.display()),
        field => format!("{}: {field}: ", file.display()),
    };
    assert!(said.starts_with(&head), "{text}: {said}");
    assert!(said.contains(bound), "{text}: {said}");
    assert!(!said.contains('\n'), "{text}: {said}");
}

#[test]
fn a_file_that_is_not_there_is_named() {
    let error: NodeFileError = NodeConfig::from_file("/nowhere/node.toml").unwrap_err();
    assert!(matches!(error.wrong, Wrong::Unreadable { .. }), "{error:?}");
    assert!(error.to_string().contains("/nowhere/node.toml"), "{error}");
}

#[test]
fn config_and_key_files_accept_common_encodings() {
    let folder = Folder::new("saved");
    let key_file = folder.0.join("certs/gossip.key");
    let key = fs::read_to_string(&key_file).unwrap();
    let text = "cluster = \"prod\"\nnode = \"a\"\nkey_file = \"certs/gossip.key\"\n[metadata]\nzone = \"Zürich\"\n";
    let expected = format!("{:?}", NodeConfig::from_file(folder.file(text)).unwrap());
    let utf16 = |text: &str, bytes_of: fn(u16) -> [u8; 2]| -> Vec<u8> {
        text.encode_utf16().flat_map(bytes_of).collect()
    };
    type Save<'s> = &'s dyn Fn(&str) -> Vec<u8>;
    let savings: [Save<'_>; 8] = [
        &|text| format!("\u{feff}{text}").into(),
        &|text| text.replace('\n', "\r\n").into(),
        &|text| text.replace('\n', "\r").into(),
        &|text| text.trim_end().into(),
        &|text| text.replace('\n', " \t\n\n").into(),
        &|text| utf16(&format!("\u{feff}{text}"), u16::to_le_bytes),
        &|text| utf16(&format!("\u{feff}{text}"), u16::to_be_bytes),
        &|text| utf16(text, u16::to_le_bytes),
    ];
    for (number, save) in savings.iter().enumerate() {
        fs::write(&key_file, save(&key.to_uppercase())).unwrap();
        let file = folder.0.join("node.toml");
        fs::write(&file, save(text)).unwrap();
        let found = NodeConfig::from_file(file).map_err(|error| error.to_string());
        assert_eq!(
            found.map(|found| format!("{found:?}")),
            Ok(expected.clone()),
            "{number}"
        );
    }
}

#[test]
fn texts_passed_to_the_api_are_read_as_tolerantly_as_files() {
    let saved = |text: &str| format!("\u{feff}{}", text.replace('\n', "\r"));
    let hex = "ab".repeat(32);
    assert_eq!(
        Key::from_hex(&saved(&format!("{hex}\n"))).unwrap().to_hex(),
        hex
    );
    assert_eq!(saved("db:1\n").parse(), Ok(Seed::Host("db:1".into())));
    let text = "cluster = \"prod\"\nnode = \"a\"\n";
    let [plain, saved] = [text, &saved(text)].map(|text| NodeConfig::from_toml(text).unwrap());
    assert_eq!(format!("{saved:?}"), format!("{plain:?}"));
}

#[test]
fn legacy_encoding_is_rejected_with_the_line_and_a_remedy() {
    let folder = Folder::new("latin");
    let file = folder.0.join("node.toml");
    fs::write(
        &file,
        b"cluster = \"prod\"\nnode = \"a\"\nmetadata.zone = \"Z\xfcrich\"",
    )
    .unwrap();
    let said = NodeConfig::from_file(&file).unwrap_err().to_string();
    for part in ["node.toml", "line 3", "save the file as UTF-8"] {
        assert!(said.contains(part), "{said}");
    }
}

#[test]
fn mistyped_partition_role_is_accepted_with_a_warning() {
    let warnings = |role: &str| {
        let logs = LogCapture::start(tracing::Level::WARN);
        let text = format!("cluster = 'prod'\nnode = 'a'\npartition.role = '{role}'");
        NodeConfig::from_toml(&text).unwrap();
        logs.lines().len()
    };
    assert_eq!(["a,b", "a;b", " a", "a ", ""].map(warnings), [1; 5]);
    assert_eq!(["orders", "order desk"].map(warnings), [0; 2]);
}
