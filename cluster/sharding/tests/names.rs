//! Invalid names are rejected immediately.

use std::sync::Arc;
use std::sync::atomic::AtomicBool;

use treewarden_entities::Kind;
use treewarden_sharding::{Sharding, ShardingConfig};

use crate::lab::{Counter, Lab};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn ambiguous_names_are_rejected_with_the_reason() {
    let lab = Lab::calm();
    let a = lab.start("a", &[]).await;
    let leases = Arc::new(lab.leases.clone());
    for name in ["", "a/b", "a\nb", &"x".repeat(65)] {
        let config = ShardingConfig::by_leases(name, leases.clone());
        let error = Sharding::new(a.node.clone(), config)
            .unwrap_err()
            .to_string();
        assert!(error.contains("1 to 64 bytes"), "{error}");
    }
    let config = lab.config(&Arc::new(AtomicBool::new(false)));
    let sharding = Sharding::new(a.node.clone(), config).unwrap();
    let kind = || {
        Kind::new("twice", |_: &u64| -> Counter {
            unreachable!("nobody writes to it")
        })
    };
    sharding.kind(kind()).unwrap();
    let error = sharding.kind(kind()).unwrap_err().to_string();
    assert!(error.contains("\"twice\" already exists"), "{error}");
}
