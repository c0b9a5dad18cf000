//! Tests of `treewarden new`.

use std::{fs, path::Path, process::Output};

use treewarden_test_support::temp_dir;

use crate::common;

fn new(dir: &Path, args: &[&str]) -> Output {
    let mut command = common::command();
    command.arg("new").args(args).current_dir(dir);
    command.output().unwrap()
}

#[test]
fn new_service_uses_the_git_revision_and_has_no_placeholders() {
    let scratch = temp_dir();
    let written = new(scratch.path(), &["my-shop", "--rev", "v1"]);
    assert!(written.status.success(), "{written:?}");
    let shop = scratch.path().join("my-shop");
    let manifest = fs::read_to_string(shop.join("Cargo.toml")).unwrap();
    let checkout = Path::new(env!("CARGO_MANIFEST_DIR")).parent().unwrap();
    let line = format!("git = \"file://{}\", rev = \"v1\"", checkout.display());
    assert!(manifest.contains(&line), "{manifest}");
    assert!(shop.join("my-shop.service").exists());
    assert_has_no_placeholders(&shop);
}

#[test]
fn release_build_of_each_template_checks_for_overflow() {
    for template in [None, Some("--durable"), Some("--cluster")] {
        let scratch = temp_dir();
        let args: Vec<_> = ["shop"].into_iter().chain(template).collect();
        let written = new(scratch.path(), &args);
        assert!(written.status.success(), "{written:?}");

        let manifest = fs::read_to_string(scratch.path().join("shop/Cargo.toml")).unwrap();
        let mut tables = manifest.split("\n[");
        let profile = tables.find(|table| table.starts_with("profile.release]"));
        let mut lines = profile.unwrap_or_default().lines();
        assert!(
            lines.any(|line| line == "overflow-checks = true"),
            "{manifest}"
        );
    }
}

#[test]
fn durable_service_uses_app_and_has_its_own_name() {
    let scratch = temp_dir();
    let written = new(scratch.path(), &["my-shop", "--durable"]);
    assert!(written.status.success(), "{written:?}");
    let shop = scratch.path().join("my-shop");
    let manifest = fs::read_to_string(shop.join("Cargo.toml")).unwrap();
    assert!(manifest.contains("features = [\"app\"]"), "{manifest}");
    assert!(manifest.contains("treewarden = { path = "), "{manifest}");
    let main = fs::read_to_string(shop.join("src/main.rs")).unwrap();
    assert!(main.contains("App::run(\"my-shop\""), "{main}");
    assert!(shop.join("my-shop.service").exists());
    assert_has_no_placeholders(&shop);

    for (file, setting) in [
        ("Dockerfile", "\nENV MALLOC_ARENA_MAX=2\n"),
        ("my-shop.service", "\nEnvironment=MALLOC_ARENA_MAX=2\n"),
    ] {
        let text = fs::read_to_string(shop.join(file)).unwrap();
        assert!(text.contains(setting), "{text}");
    }

    // With this setting, the outside effects of two handlers of one entity can overlap.
    for file in ["compose.yaml", "kubernetes-postgres.yaml"] {
        let text = fs::read_to_string(shop.join(file)).unwrap();
        assert!(!text.contains("FAST_FAILOVER"), "{text}");
    }

    let refused = new(scratch.path(), &[&"s".repeat(49), "--durable"]);
    assert_eq!(refused.status.code(), Some(2), "{refused:?}");
}

#[tokio::test]
async fn deployment_of_a_cluster_configures_a_node_and_finds_unready_pods() {
    let scratch = temp_dir();
    let written = new(scratch.path(), &["my_game", "--cluster"]);
    assert!(written.status.success(), "{written:?}");
    let game = scratch.path().join("my_game");
    assert_has_no_placeholders(&game);

    let manifest = fs::read_to_string(game.join("kubernetes.yaml")).unwrap();
    let objects = yaml_rust2::YamlLoader::load_from_str(&manifest).unwrap();
    let is_deployment = |object: &&yaml_rust2::Yaml| object["kind"].as_str() == Some("Deployment");
    let deployment = objects.iter().find(is_deployment).unwrap();
    let variables = &deployment["spec"]["template"]["spec"]["containers"][0]["env"];
    let variables = variables.as_vec().unwrap().iter().map(|variable| {
        // Kubernetes inserts the secret, the pod's name and its address.
        let field = variable["valueFrom"]["fieldRef"]["fieldPath"].as_str();
        let value = variable["value"].as_str().unwrap_or(match field {
            Some("metadata.name") => "my-game-5d8f7c9b6d-x2x9q",
            Some(_) => "192.0.2.7",
            None => "0123456789abcdef0123456789abcdef",
        });
        (variable["name"].as_str().unwrap(), value)
    });
    let variables: Vec<_> = variables.collect();

    let headless = &objects[0];
    let seed = format!("{}:7946", headless["metadata"]["name"].as_str().unwrap());
    assert!(variables.contains(&("TREEWARDEN__CLUSTER_SEEDS", &seed)));
    assert_eq!(
        headless["spec"]["publishNotReadyAddresses"].as_bool(),
        Some(true)
    );

    let config = treewarden_cluster::NodeConfig::from_variables("my_game", variables);
    let config = config.await.unwrap();
    assert_eq!(config.name(), "my-game-5d8f7c9b6d-x2x9q");
    config.check().unwrap();
}

#[cfg(unix)]
#[test]
fn container_listens_on_the_port_of_its_platform() {
    let scratch = temp_dir();
    // Name the service `printenv`, so that the entry point prints its environment variable.
    assert!(
        new(scratch.path(), &["printenv", "--durable"])
            .status
            .success()
    );
    let file = fs::read_to_string(scratch.path().join("printenv/Dockerfile")).unwrap();
    let entry: Vec<String> =
        serde_json::from_str(file.split_once("ENTRYPOINT").unwrap().1).unwrap();
    for (variable, address) in [
        (("PORT", ""), "0.0.0.0:8080\n"),
        (("PORT", "90"), "0.0.0.0:90\n"),
        (("TREEWARDEN__LISTEN", "[::]:70"), "[::]:70\n"),
    ] {
        let mut command = std::process::Command::new(&entry[0]);
        command
            .args(&entry[1..])
            .arg("TREEWARDEN__LISTEN")
            .envs([variable]);
        assert_eq!(command.output().unwrap().stdout, address.as_bytes());
    }
}

#[test]
fn image_has_ca_certificates_and_copies_no_build_output_or_keys() {
    let scratch = temp_dir();
    for args in [
        &["plain"][..],
        &["durable", "--durable"],
        &["cluster", "--cluster"],
    ] {
        assert!(new(scratch.path(), args).status.success());
        let file = fs::read_to_string(scratch.path().join(args[0]).join("Dockerfile")).unwrap();
        let (_, last_stage) = file.rsplit_once("\nFROM ").unwrap();
        let (as_root, _) = last_stage.split_once("\nUSER ").unwrap();
        let installs = |line: &str| line.starts_with("RUN ") && line.contains(" ca-certificates");
        assert!(as_root.lines().any(installs), "{file}");
    }
    let checkout = Path::new(env!("CARGO_MANIFEST_DIR")).join("..");
    for context in [checkout, scratch.path().join("durable")] {
        let [git, docker] = [".gitignore", ".dockerignore"]
            .map(|name| fs::read_to_string(context.join(name)).unwrap());
        for pattern in git.lines().chain([".git", "certs"]) {
            let is_same =
                |line: &str| line.trim_start_matches("**/") == pattern.trim_start_matches('/');
            assert!(docker.lines().any(is_same), "{pattern} in {context:?}");
        }
    }
}

fn assert_has_no_placeholders(shop: &Path) {
    let files = [shop.to_owned(), shop.join("src"), shop.join("tests")];
    let files = files
        .iter()
        .flat_map(|folder| fs::read_dir(folder).unwrap());
    let files: Vec<_> = files.map(|file| file.unwrap().path()).collect();
    assert!(files.contains(&shop.join("Dockerfile")), "{files:?}");
    for file in files.iter().filter(|file| file.is_file()) {
        let text = fs::read_to_string(file).unwrap();
        for word in [
            "my-service",
            "my_service",
            "my_durable_service",
            "my_cluster_service",
            "MY_SERVICE",
            "__treewarden",
            "__docker",
            "__dnsname",
        ] {
            assert!(!text.contains(word), "{word} in {}", file.display());
        }
    }
}

#[test]
fn existing_paths_and_invalid_arguments_are_rejected() {
    let scratch = temp_dir();
    fs::create_dir(scratch.path().join("full")).unwrap();
    fs::write(scratch.path().join("full/notes"), "mine").unwrap();
    fs::create_dir(scratch.path().join("empty")).unwrap();
    for (args, expected) in [
        (&["full"][..], "exists already"),
        (&["empty"], "exists already"),
        (&["."], "exists already"),
        (&["full/notes"], "exists already"),
        (&["tokio"], "try \"my-tokio\""),
        (&["My Shop"], "try \"my-shop\""),
        (&["läden"], "lowercase letters"),
        (&["2shops"], "lowercase letter"),
        (&["test"], "uses this word"),
        (&["core"], "uses this word"),
        (&["fn"], "uses this word"),
        (&[" "], "lowercase letter"),
        (&[""], "<DIR>"),
        (
            &["shop", "--path", "full"],
            "there is no Treewarden in full",
        ),
        (
            &["shop", "--path", ".", "--rev", "v1"],
            "cannot be used with",
        ),
        (&[], "<DIR>"),
    ] {
        let refused = new(scratch.path(), args);
        let errors = String::from_utf8_lossy(&refused.stderr);
        assert_eq!(refused.status.code(), Some(2), "{args:?}: {errors}");
        assert!(errors.contains(expected), "{args:?}: {errors}");
    }
    let left = fs::read_dir(scratch.path()).unwrap().count();
    assert_eq!(left, 2, "nothing was written");
    assert_eq!(
        fs::read(scratch.path().join("full/notes")).unwrap(),
        b"mine"
    );
}

#[test]
fn a_service_that_cannot_be_written_leaves_nothing_behind() {
    let scratch = temp_dir();
    fs::write(scratch.path().join("file"), "mine").unwrap();
    let failed = new(scratch.path(), &["file/shop"]);
    let errors = String::from_utf8_lossy(&failed.stderr);
    assert_eq!(failed.status.code(), Some(1), "{errors}");
    assert!(errors.contains("cannot write"), "{errors}");
    assert_eq!(fs::read_dir(scratch.path()).unwrap().count(), 1);
}

#[test]
fn service_inside_a_workspace_gets_its_own_workspace() {
    let scratch = temp_dir();
    fs::write(scratch.path().join("Cargo.toml"), "[workspace]\n").unwrap();
    for arguments in [&["shop"][..], &["bank", "--durable"]] {
        assert!(new(scratch.path(), arguments).status.success());
        let path = scratch.path().join(arguments[0]).join("Cargo.toml");
        let manifest = fs::read_to_string(path).unwrap();
        assert!(manifest.ends_with("\n[workspace]\n"), "{manifest}");
    }
}
