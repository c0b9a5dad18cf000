//! Inactive entities cost disk space only.

use futures_util::future::try_join_all;
use serde::{Deserialize, Serialize};
use treewarden::app::{App, Entities, Stored};
use treewarden::testkit::{TestCluster, TestClusterBuilder};
use treewarden_base::env::fs;
use treewarden_test_support::until_some;

#[derive(Clone, Default, Serialize, Deserialize, Stored)]
#[stored(name = "visits", version = 1)]
struct Visits(u64);

#[treewarden::entity(name = "visits", key = u64)]
impl Visits {
    pub fn add(&mut self) -> u64 {
        self.0 += 1;
        self.0
    }
}

type Service = TestCluster<Entities<Visits>>;

async fn filled(builder: TestClusterBuilder, keys: u64) -> Service {
    let service = builder
        .start(|app: &mut App| Ok(app.entities::<Visits>()?))
        .await
        .unwrap();
    let calls = (0..keys).map(async |key| service.node(0).of(key).add().await);
    try_join_all(calls).await.unwrap();
    service
}

/// Returns the sum of a metric on all running nodes.
fn metric(service: &Service, name: &str) -> u64 {
    let families = service
        .running()
        .into_iter()
        .flat_map(|node| service.system(node).metrics().read());
    let samples = families
        .filter(|family| family.name == name)
        .flat_map(|family| family.samples);
    samples.map(|sample| sample.value as u64).sum()
}

#[test]
fn restart_loads_no_inactive_key_and_a_damaged_index_is_rebuilt() {
    crate::app::simulate_small(async || {
        let mut service = filled(TestClusterBuilder::new(1), 600).await;
        service.stop(0).await;
        service.restart(0).await.unwrap();
        assert_eq!(service.node(0).of(599).add().await, Ok(2));
        assert!((1..30).contains(&metric(&service, "store_loaded_journals")));
        assert_eq!(metric(&service, "store_index_rebuilds_total"), 0);

        let dir = service.data_dir(0).join("store");
        let truncate = async move {
            for file in fs::read_dir(dir).unwrap() {
                let file = file.unwrap();
                if file.file_name().to_string_lossy().starts_with("index-") {
                    fs::File::create(file.path()).unwrap();
                }
            }
        };
        service.spawn(0, truncate).await.unwrap();
        for key in (0..590).step_by(59) {
            let add = async || service.node(0).of(key).add().await.ok();
            assert_eq!(until_some("the entity responds", add).await, 2);
        }
        assert_eq!(metric(&service, "store_index_rebuilds_total"), 1);
    });
}

#[test]
fn new_owner_of_a_range_uses_the_index_of_the_previous_one() {
    crate::app::simulate_small(async || {
        let builder = TestClusterBuilder::new(3).configure(|config| config.index_cache_kib(1024));
        let mut service = filled(builder, 200).await;
        service.rolling_restart().await.unwrap();
        let list = async || service.node(0).keys(None, 1000).await.ok();
        assert_eq!(
            until_some("the keys are listed", list).await.keys.len(),
            200
        );
        assert!(metric(&service, "store_index_bytes") > 0);
        assert!(metric(&service, "store_loaded_journals") < 100);
        assert_eq!(metric(&service, "store_index_rebuilds_total"), 0);
    });
}
