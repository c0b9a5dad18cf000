//! A program of `App::run` prints and checks its settings with `--check-config`.

use std::fs;
use std::process::Command;

use treewarden_test_support::{DEADLINE, built, temp_dir};

/// Returns the exit code and the output. The command must leave its directory unchanged.
fn check(variables: &[(&str, &str)], node_file: &str) -> (Option<i32>, String) {
    run_with("--check-config", variables, node_file)
}

fn run_with(argument: &str, variables: &[(&str, &str)], node_file: &str) -> (Option<i32>, String) {
    let dir = temp_dir();
    fs::write(dir.path().join("node.toml"), node_file).unwrap();
    let output = Command::new("timeout")
        .arg(DEADLINE.as_secs().to_string())
        .args([&built("test_node"), "mailer", argument])
        .current_dir(dir.path())
        .env_clear()
        .envs(variables.iter().copied())
        .output()
        .unwrap();
    assert_eq!(fs::read_dir(dir.path()).unwrap().count(), 1);
    let text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
    assert!(!text.contains("hunter2"), "{text}");
    (output.status.code(), text)
}

#[test]
fn each_secret_can_be_in_a_file() {
    let secrets = temp_dir();
    let files = [
        (
            "TREEWARDEN__DATABASE_URL_FILE",
            "postgres://app@127.0.0.1:1/shop",
        ),
        ("PGPASSWORD_FILE", "hunter2"),
        ("TREEWARDEN_TOKEN_FILE", "hunter2-hunter2-hunter2"),
        ("AWS_ACCESS_KEY_ID_FILE", "hunter2"),
        ("AWS_SECRET_ACCESS_KEY_FILE", "hunter2"),
    ];
    let paths = files.map(|(name, secret)| {
        let path = secrets.path().join(name);
        fs::write(&path, format!("{secret}\n")).unwrap();
        (name, path.display().to_string())
    });
    let mut variables = vec![("TREEWARDEN__BACKUP_DIR", "s3://backups/shop")];
    variables.extend(paths.iter().map(|(name, path)| (*name, path.as_str())));

    let (code, text) = check(&variables, "");
    assert!(
        code == Some(0) && text.contains("127.0.0.1:1/shop"),
        "{text}"
    );

    // A secret in the variable for its file is an error that does not repeat it.
    for index in 1..variables.len() {
        let mut variables = variables.clone();
        variables[index].1 = "hunter2";
        let (code, text) = check(&variables, "");
        assert!(
            code == Some(2) && text.contains(variables[index].0),
            "{text}"
        );
    }
}

#[test]
fn effective_settings_are_printed_without_secrets() {
    let variables = [
        ("TREEWARDEN__ENTITY_MEMORY_MIB", "1.5GiB"),
        ("TREEWARDEN__INDEX_CACHE_KIB", "64 MiB"),
        ("TREEWARDEN__DISK_RESERVE_MIB", "1GB"),
        ("TREEWARDEN__SUSPECTS_WAIT", "yes"),
        ("TREEWARDEN__LISTEN", ":8080"),
        ("TREEWARDEN__OPERATE", "localhost:9000\n"),
        (
            "TREEWARDEN__DATABASE_URL",
            "postgres://app:hunter2@127.0.0.1:1/shop",
        ),
        ("TREEWARDEN_TOKEN", "hunter2-hunter2-hunter2"),
    ];
    let (code, text) = check(&variables, "");
    assert_eq!(code, Some(0), "{text}");
    for line in [
        "entity_memory_mib = 1536\n",
        "index_cache_kib = 65536\n",
        "disk_reserve_mib = 954\n",
        "suspects_wait = true\n",
        "listen = \"0.0.0.0:8080\"\n",
        "operate = \"127.0.0.1:9000\"\n",
        "notice = \"5s\"\n",
        "data_dir = \"data/mailer\"\n",
        "127.0.0.1:1/shop",
    ] {
        assert!(text.contains(line), "{line:?} in {text}");
    }
}

#[test]
fn every_switch_accepts_the_documented_spellings() {
    let (_, defaults) = check(&[], "");
    let switches: Vec<_> = defaults
        .lines()
        .filter_map(|line| line.strip_suffix(" = false"))
        .collect();
    assert!(switches.contains(&"fast_failover"), "{defaults}");

    for switch in switches {
        let variable = format!("TREEWARDEN__{}", switch.to_uppercase());
        for spelling in ["off", "no", "0"] {
            let (code, text) = check(&[(&variable, spelling)], "");
            assert_eq!(code, Some(0), "{variable}={spelling}: {text}");
        }
    }
}

#[test]
fn check_names_the_setting_that_a_start_would_refuse() {
    let node_file = "cluster = 'shop'\nnode = 'a'\n[consensus]\nvoters = ['a']";
    for (name, value, expected) in [
        ("TREEWARDEN__ENTITY_MEMORY_MIB", "half", "ENTITY_MEMORY_MIB"),
        ("TREEWARDEN__ENTITY_MEMORY_MIB", "-1GiB", "512MiB"),
        (
            "TREEWARDEN__ENTITY_MEMORY_MIB",
            "0MiB",
            "entity_memory_mib is 0",
        ),
        ("TREEWARDEN__SUSPECTS_WAIT", "maybe", "true or false"),
        ("TREEWARDEN__LISTEN", "shop:8080", "IP:PORT"),
        ("TREEWARDEN__LISTEN", "127.0.0.1:9464", "operate is"),
        ("TREEWARDEN__LISTEN", ":9465", "operate is"),
        ("TREEWARDEN__LOG", "shop=loud", "shop=loud"),
        (
            "TREEWARDEN__DATABASE_URL",
            "mysql://app:hunter2@127.0.0.1/shop",
            "database_url",
        ),
        (
            "TREEWARDEN__BACKUP_DIR",
            "s3://backups/shop",
            "AWS_ACCESS_KEY_ID",
        ),
        ("TREEWARDEN__NODE_FILE", "node.toml", "no cluster key"),
        ("TREEWARDEN_TOKEN", "hunter2", "TREEWARDEN_TOKEN"),
    ] {
        let (code, text) = check(&[(name, value)], node_file);
        assert!(
            code == Some(2) && text.contains(expected),
            "{name}: {code:?}: {text}"
        );
    }
}

#[test]
fn help_version_and_a_misspelled_check_start_nothing() {
    for (argument, code, part) in [
        ("--help", 0, "--check-config"),
        ("--version", 0, env!("CARGO_PKG_VERSION")),
        ("--check-confg", 2, "did you mean --check-config"),
    ] {
        let (exited, text) = run_with(argument, &[], "");
        assert!(
            exited == Some(code) && text.contains(part),
            "{argument}: {text}"
        );
    }
}
