//! Values just below the size limit of a transaction.

use serde::{Deserialize, Serialize};
use treewarden::app::{App, Stored};
use treewarden::testkit::TestClusterBuilder;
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
        let (to, from) = (dir.path().to_owned(), dir.path().to_owned());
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
