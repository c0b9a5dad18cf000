//! Large states, up to the size limit of a transaction.

use serde::{Deserialize, Serialize};
use treewarden::app::{App, AppConfig, Stored};
use treewarden::prelude::{Supervisor, System};
use treewarden::testkit::{LogCapture, TestClusterBuilder};
use treewarden_test_support::{temp_dir, until_some};

#[derive(Clone, Default, Serialize, Deserialize, Stored)]
#[stored(name = "text", version = 1)]
struct Text(String);

#[treewarden::entity(name = "texts", key = String)]
impl Text {
    pub fn fill(&mut self, bytes: usize) {
        self.0 = "x".repeat(bytes);
    }

    pub fn bytes(&self) -> usize {
        self.0.len()
    }
}

#[test]
fn largest_state_is_replicated_purged_and_restored() {
    crate::app::simulate_small(async || {
        let build = |app: &mut App| Ok((app.entities::<Text>()?, app.admin()));
        let dir = temp_dir();
        let to = dir.path().to_owned();
        let from = dir.path().to_owned();
        let cluster = TestClusterBuilder::new(3).configure(move |config| config.backup_dir(&to));
        let mut cluster = cluster.start(build).await.unwrap();

        // Both entities are in one store, so that compaction copies them together.
        let keys = (0..).map(|key: u32| key.to_string());
        let keys = keys.filter(|key| treewarden::sharding::range_of(key) == 0);
        let sizes: Vec<_> = keys.zip([150_000, (16 << 20) - 1000]).collect();
        let (texts, admin) = cluster.node(0);
        for (key, bytes) in &sizes {
            until_some("the state is stored", async || {
                texts.of(key).fill(*bytes).await.ok()
            })
            .await;
        }
        until_some("the purge succeeds", async || admin.purge().await.ok()).await;

        let owner = until_some("an owner", async || cluster.owner(&sizes[1].0)).await;
        cluster.stop(owner).await;
        let mut others = cluster.running().into_iter();
        let other = others.find(|node| cluster.owner(&sizes[1].0) != Some(*node));
        crate::app::fixtures::bank::back_up(cluster.system(other.unwrap())).await;
        drop(cluster);

        let restored =
            TestClusterBuilder::new(1).configure(move |config| config.restore_from(&from));
        let restored = restored.start(build).await.unwrap();
        for (key, bytes) in sizes {
            assert_eq!(restored.node(0).0.of(key).bytes().await, Ok(bytes));
        }
    });
}

#[tokio::test]
async fn large_state_that_is_written_again_is_logged_once_for_each_doubling() {
    let log = LogCapture::start(tracing::Level::WARN);
    let dir = temp_dir();
    let system = System::new("test");
    let config = AppConfig::new("test").data_dir(dir.path());
    let mut app = App::open(&system, config).await.unwrap();
    let text = app.entities::<Text>().unwrap().of("hall");
    let tree = Supervisor::one_for_one("test").child(app.child());
    let tree = tree.start(&system).await.unwrap();
    for (bytes, warnings) in [
        (60_000, 0),
        (60_001, 0),
        (100_000, 0),
        (100_001, 1),
        (100_002, 0),
        (250_000, 1),
    ] {
        text.fill(bytes).await.unwrap();
        let lines = log.take().into_iter().map(|line| line.to_string());
        let named = lines.filter(|line| line.contains("texts/hall") && line.contains("split it"));
        assert_eq!(named.count(), warnings, "{bytes}");
    }
    tree.shutdown().await;
}
