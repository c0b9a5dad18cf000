//! Tests of the operator actions that the dashboard and the CLI offer, on real loopback sockets.

use treewarden_cluster::{Node, NodeConfig, membership::State};
use treewarden_runtime::{Action, ActionOrder};
use treewarden_test_node as test_node;
use treewarden_test_node::config;
use treewarden_test_support::{temp_dir, until};

fn offered(node: &Node, path: &str) -> Vec<Action> {
    node.system().actions_at(path)
}

/// Runs an action, and returns its description and its result.
async fn act(node: &Node, path: &str, verb: &str) -> (String, String) {
    let offered = offered(node, path).into_iter();
    let action = offered.into_iter().find(|action| action.verb == verb);
    let action = action.unwrap_or_else(|| panic!("{verb} is not offered for {path}"));
    let said = action.act(ActionOrder::by("eve")).await;
    (action.effect, said.expect("it can be done"))
}

#[tokio::test]
async fn cordon_records_the_operator_and_uncordon_reverts_it() {
    let node = test_node::start_with("a", config("a")).await;
    act(&node, "node", "cordon").await;
    assert_eq!(node.agent().metadata().values["cordon"], "by eve");
    assert!(
        offered(&node, "node")
            .iter()
            .all(|action| action.verb != "cordon")
    );
    act(&node, "node", "uncordon").await;
    assert!(!node.is_cordoned());
    let (_, said) = act(&node, "node", "retire").await;
    assert_eq!(said, "has left the cluster");
}

#[tokio::test]
async fn down_action_downs_a_member_and_is_then_not_offered() {
    let first = test_node::start_with("a", config("a")).await;
    let second = config("b").seeds([first.local_addr()]);
    let second = test_node::start_with("b", second).await;
    until("the first sees the second", || first.member("b").is_some()).await;
    let (effect, _) = act(&first, "member/b", "down").await;
    assert!(effect.contains("which is alive now"), "{effect}");
    until("it is down", || {
        matches!(
            first.member("b").map(|member| member.state),
            Some(State::Down(_))
        )
    })
    .await;
    assert!(offered(&first, "member/b").is_empty());
    drop(second);
}

#[tokio::test]
async fn reload_action_previews_and_applies_changes() {
    let folder = temp_dir();
    let file = folder.path().join("node.toml");
    let write = |rest: &str| {
        let text = format!(
            "cluster = 'test'\nnode = 'a'\nlisten = '127.0.0.1:0'\npreset = 'local'\nplaintext_links_on_loopback = true\n{rest}"
        );
        std::fs::write(&file, text).unwrap();
    };
    write("[metadata]\nroles = ['orders']\n");
    let config = NodeConfig::from_file(&file).unwrap().key(crate::key());
    let node = test_node::start_with("a", config).await;
    write("[metadata]\nroles = ['mail']\n[links]\nasks_max = 7\n");
    let (effect, said) = act(&node, "node", "reload").await;
    let change = "metadata.roles: [\"orders\"] becomes [\"mail\"]";
    assert!(effect.contains(&format!("At once: {change}.")), "{effect}");
    assert!(effect.contains("Not before the next start: links.asks_max: the default becomes 7."));
    let later = "after a restart: links.asks_max: the default becomes 7";
    assert_eq!(said, format!("{change}; {later}"));
    assert_eq!(node.agent().metadata().roles, ["mail"]);
    let (_, said) = act(&node, "node", "reload").await;
    assert_eq!(said, format!("nothing changes now; {later}"));
    // An invalid file changes nothing.
    write("[metadata]\nrolls = ['x']\n");
    let reload = offered(&node, "node")
        .into_iter()
        .find(|action| action.verb == "reload")
        .unwrap();
    assert!(
        reload.effect.contains("metadata.rolls"),
        "{}",
        reload.effect
    );
    assert!(reload.act(ActionOrder::by("eve")).await.is_err());
    assert_eq!(node.agent().metadata().roles, ["mail"]);
}

#[tokio::test]
async fn failed_reload_applies_its_changes_when_it_is_retried() {
    let folder = temp_dir();
    let file = folder.path().join("node.toml");
    let text = "cluster = 'test'\nnode = 'a'\nlisten = '127.0.0.1:0'\npreset = 'local'\nplaintext_links_on_loopback = true\n";
    std::fs::write(&file, text).unwrap();
    let config = NodeConfig::from_file(&file).unwrap().key(crate::key());
    let node = test_node::start_with("a", config).await;
    let agent = node.agent();

    // The program's zone and the file's role fit into a member record only one at a time.
    let long = "x".repeat(255);
    let filled = agent.change_metadata(|metadata| metadata.zone = long.as_str().into());
    filled.await.unwrap();
    std::fs::write(&file, format!("{text}[metadata]\nroles = ['{long}']\n")).unwrap();
    let actions = offered(&node, "node");
    let reload = actions.iter().find(|action| action.verb == "reload");
    assert!(reload.unwrap().act(ActionOrder::by("eve")).await.is_err());

    let cleared = agent.change_metadata(|metadata| metadata.zone = Default::default());
    cleared.await.unwrap();
    act(&node, "node", "reload").await;
    assert_eq!(agent.metadata().roles, [long]);
}

#[tokio::test]
async fn reload_ends_a_drain_only_if_the_file_has_begun_it() {
    let folder = temp_dir();
    let file = folder.path().join("node.toml");
    let write = |health: u8| {
        let text = format!(
            "cluster = 'test'\nnode = 'a'\nplaintext_links_on_loopback = true\n[metadata]\nhealth_percent = {health}"
        );
        std::fs::write(&file, text).unwrap();
    };
    write(100);
    let config = NodeConfig::from_file(&file).unwrap().key(crate::key());
    let node = test_node::start_with("a", config).await;
    let reload = async |health| {
        write(health);
        act(&node, "node", "reload").await;
        node.agent().metadata().health_percent
    };
    assert_eq!(reload(0).await, 0);
    assert_eq!(reload(100).await, 100);

    let agent = node.agent();
    let drained = agent.change_metadata(|metadata| metadata.health_percent = 0);
    drained.await.unwrap();
    assert_eq!(reload(50).await, 0);

    write(60);
    let (effect, said) = act(&node, "node", "reload").await;
    let change = "metadata.health_percent: 50 becomes 60";
    let preview = format!("again. After an uncordon: {change}.");
    assert!(effect.ends_with(&preview), "{effect}");
    assert_eq!(
        said,
        format!("nothing changes now; after an uncordon: {change}")
    );
    node.uncordon().await.unwrap();
    assert_eq!(agent.metadata().health_percent, 60);
}

#[tokio::test]
async fn uncordon_restores_the_configured_health() {
    let folder = temp_dir();
    let file = folder.path().join("node.toml");
    let text = |health: u8| {
        format!(
            "cluster = 'test'\nnode = 'a'\nplaintext_links_on_loopback = true\n[metadata]\nhealth_percent = {health}"
        )
    };
    let after_drain = async |node: &Node| {
        let agent = node.agent();
        let drained = agent.change_metadata(|metadata| metadata.health_percent = 0);
        drained.await.unwrap();
        node.uncordon().await.unwrap();
        agent.metadata().health_percent
    };

    let config = NodeConfig::from_toml(&text(30)).unwrap().key(crate::key());
    let node = test_node::start_with("a", config).await;
    assert_eq!(after_drain(&node).await, 30);

    std::fs::write(&file, text(30)).unwrap();
    let config = NodeConfig::from_file(&file).unwrap().key(crate::key());
    let node = test_node::start_with("a", config).await;
    for (reloaded, expected) in [(60, 60), (0, 100)] {
        std::fs::write(&file, text(reloaded)).unwrap();
        act(&node, "node", "reload").await;
        assert_eq!(after_drain(&node).await, expected);
    }
}

const FILE_HEAD: &str = "cluster = 'test'\nnode = 'a'\nplaintext_links_on_loopback = true\n";

/// Returns a pipe with this content, and its path, like the process substitution of a shell.
#[cfg(target_os = "linux")]
fn pipe_with(content: &str) -> (std::io::PipeReader, String) {
    use std::{io::Write, os::fd::AsRawFd};

    let (reader, mut writer) = std::io::pipe().unwrap();
    writer.write_all(content.as_bytes()).unwrap();
    let path = format!("/dev/fd/{}", reader.as_raw_fd());
    (reader, path)
}

#[cfg(target_os = "linux")]
#[tokio::test]
async fn reload_does_not_read_a_key_from_a_pipe_again() {
    let (_pipe, key_file) = pipe_with(&crate::key().to_hex());
    let folder = temp_dir();
    let file = folder.path().join("node.toml");
    std::fs::write(&file, format!("{FILE_HEAD}key_file = '{key_file}'")).unwrap();

    let node = test_node::start_with("a", NodeConfig::from_file(&file).unwrap()).await;
    let (effect, _) = act(&node, "node", "reload").await;
    assert!(effect.contains("Nothing in it has changed"), "{effect}");
}

#[cfg(target_os = "linux")]
#[tokio::test]
async fn configuration_from_a_pipe_has_no_reload_action() {
    let (_pipe, file) = pipe_with(FILE_HEAD);
    let config = NodeConfig::from_file(file).unwrap().key(crate::key());
    let node = test_node::start_with("a", config).await;
    let actions = offered(&node, "node");
    assert!(actions.iter().all(|action| action.verb != "reload"));
}

#[tokio::test]
async fn node_finds_its_files_after_a_change_of_directory() {
    if !treewarden_test_support::in_own_process() {
        return;
    }
    let seed = test_node::start("seed", &[]).await;
    let folder = temp_dir();
    std::env::set_current_dir(folder.path()).unwrap();
    std::fs::write("node.toml", format!("{FILE_HEAD}seeds = ['file:seeds']")).unwrap();
    std::fs::write("seeds", seed.local_addr().to_string()).unwrap();
    let config = NodeConfig::from_file("node.toml").unwrap();

    let elsewhere = temp_dir();
    std::env::set_current_dir(elsewhere.path()).unwrap();
    let node = test_node::start_with("a", config.key(crate::key())).await;
    act(&node, "node", "reload").await;
    until("the seed is found", || node.member("seed").is_some()).await;
}
