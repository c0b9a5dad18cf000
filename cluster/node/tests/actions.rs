//! What people can do to a node that runs, as a page or a terminal offers it. Real sockets on loopback.

use treewarden_cluster::{Node, NodeConfig, membership::State, node::Preset};
use treewarden_runtime::{Action, ActionOrder, System};
use treewarden_test_support::{temp_dir, until};

fn config(name: &str) -> NodeConfig {
    NodeConfig::new("test", name)
        .preset(Preset::Local)
        .key(crate::key())
        .plaintext_links_on_loopback()
}

fn offered(node: &Node, path: &str) -> Vec<Action> {
    node.system().actions_at(path)
}

/// Does it, and returns what was said before and afterwards.
async fn act(node: &Node, path: &str, verb: &str) -> (String, String) {
    let offered = offered(node, path).into_iter();
    let action = offered.into_iter().find(|action| action.verb == verb);
    let action = action.unwrap_or_else(|| panic!("{verb} is not offered for {path}"));
    let said = action.act(ActionOrder::by("eve")).await;
    (action.effect, said.expect("it can be done"))
}

#[tokio::test]
async fn a_node_is_cordoned_with_the_name_of_who_did_it_and_put_back() {
    let node = Node::start(&System::new("a"), config("a")).await.unwrap();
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
async fn a_member_is_declared_down_and_then_there_is_nothing_more_to_do_to_it() {
    let first = Node::start(&System::new("a"), config("a")).await.unwrap();
    let second = config("b").seeds([first.local_addr()]);
    let second = Node::start(&System::new("b"), second).await.unwrap();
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

#[cfg(feature = "file")]
#[tokio::test]
async fn a_file_is_read_again_and_what_changes_is_said_before() {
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
    let node = Node::start(&System::new("a"), config).await.unwrap();
    write("[metadata]\nroles = ['mail']\n[links]\nasks_max = 7\n");
    let (effect, said) = act(&node, "node", "reload").await;
    let change = "metadata.roles: [\"orders\"] becomes [\"mail\"]";
    assert!(effect.contains(&format!("At once: {change}.")), "{effect}");
    assert!(effect.contains("Not before the next start: links.asks_max: the default becomes 7."));
    assert_eq!(said, change);
    assert_eq!(node.agent().metadata().roles, ["mail"]);
    // A file that no node would start with changes nothing.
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
