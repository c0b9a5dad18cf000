//! A node reports a `[consensus]` section that its program does not use.

use std::time::Duration;

use tracing::Level;
use treewarden_cluster::node::ConsensusSettings;
use treewarden_test_node as test_node;
use treewarden_testkit::LogCapture;

async fn warned_of(is_used: bool) -> String {
    let log = LogCapture::start(Level::WARN);
    let config =
        test_node::config("a").consensus(ConsensusSettings::new(["a"], "nowhere").unwrap());
    let node = test_node::start_with("a", config).await;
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
