//! A node reports a `[consensus]` section that its program does not use.

use std::time::Duration;

use tracing::Level;
use treewarden_cluster::{
    Node, NodeConfig,
    node::{ConsensusSettings, Key},
};
use treewarden_runtime::System;
use treewarden_testkit::LogCapture;

async fn warned_of(is_used: bool) -> String {
    let log = LogCapture::start(Level::WARN);
    let config = NodeConfig::new("test", "a")
        .key(Key::from_bytes([7; 32]))
        .plaintext_links_on_loopback()
        .consensus(ConsensusSettings::new(["a"], "nowhere").unwrap());
    let node = Node::start(&System::new("a"), config).await.unwrap();
    if is_used {
        let settings = node.consensus_settings().unwrap();
        assert_eq!(settings.voters(), ["a"]);
    }
    tokio::time::pause();
    tokio::time::sleep(Duration::from_secs(11)).await;
    format!("{log:?}")
}

#[tokio::test]
async fn settings_for_consensus_that_a_program_leaves_unused_are_warned_of() {
    let warned = warned_of(false).await;
    assert!(warned.contains("this program does not use it"), "{warned}");
    tokio::time::resume();
    let warned = warned_of(true).await;
    assert!(!warned.contains("does not use it"), "{warned}");
}
