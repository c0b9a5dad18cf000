//! The stores of two regions. They share one change each, and each has one that the other lacks.

use std::net::SocketAddr;
use std::path::Path;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use treewarden::cluster::NodeConfig;
use treewarden::cluster::node::{Key, Preset};
use treewarden::persistence::Store;
use treewarden::persistence::storage::Files;
use treewarden::prelude::*;
use treewarden::regions::crdt::{Convergent, Counter, Register, Set};
use treewarden::regions::{
    Change, Regions, RegionsConfig, Replicated, ReplicatedEntities, ReplicatedKind,
};

use super::eventually;
use super::store::FILE_LENGTH;

#[derive(Clone, Default, Serialize, Deserialize)]
struct Cart {
    items: Set<String>,
    changes: Counter,
    newest: Register<String>,
}

impl Convergent for Cart {
    fn merge(&mut self, other: &Self) {
        self.items.merge(&other.items);
        self.changes.merge(&other.changes);
        self.newest.merge(&other.newest);
    }
}

impl Replicated for Cart {
    type Key = String;
    /// An item to add, and the reply with the cart as text.
    type Msg = (Option<&'static str>, Reply<String>);

    fn handle(
        &mut self,
        (item, reply): Self::Msg,
        cx: &mut Change<'_, Self>,
    ) -> Result<(), Failure> {
        if let Some(item) = item {
            self.items.insert(cx.replica(), item.into());
            self.changes.add(cx.replica(), 1);
            self.newest.set(cx.replica(), item.into());
        }
        let items: String = self.items.iter().cloned().collect();
        let mut newest: Vec<_> = self.newest.get_all().cloned().collect();
        newest.sort();
        let changes = self.changes.value();
        let newest = newest.concat();
        cx.reply(
            reply,
            format!("{items}, {changes} changes, newest {newest}"),
        );
        Ok(())
    }
}

struct Region {
    regions: Regions,
    store: Store,
    carts: ReplicatedEntities<Cart>,
    tree: Tree,
}

impl Region {
    async fn start(dir: &Path, name: &str, seed: Option<SocketAddr>) -> Result<Self, Failure> {
        let system = System::new(name);
        let world = NodeConfig::new("world", name)
            .preset(Preset::Local)
            .key(Key::from_bytes([7; 32]))
            .plaintext_links_on_loopback()
            .seeds(seed);
        let config = RegionsConfig::new(name, ["eu", "us"]).check_every(Duration::from_millis(200));
        let regions = Regions::join(&system, world, config).await?;
        let store = Store::open(Files::at(dir.join(name)).file_length(FILE_LENGTH)).await?;
        let (carts, child) = regions.kind(ReplicatedKind::new("carts"), &store);
        let tree = Supervisor::one_for_one("shop").child(child);
        Ok(Self {
            tree: tree.start(&system).await?,
            regions,
            store,
            carts,
        })
    }

    async fn start_both(dir: &Path) -> Result<[Self; 2], Failure> {
        let eu = Self::start(dir, "eu", None).await?;
        let us = Self::start(dir, "us", Some(eu.regions.node().local_addr())).await?;
        Ok([eu, us])
    }

    async fn cart(&self, item: Option<&'static str>) -> String {
        let ask = self.carts.ask(&"cart".to_owned(), |reply| (item, reply));
        let cart = ask.timeout(Duration::from_secs(120)).await;
        cart.expect("the cart replies")
    }

    async fn stop(self) -> Result<(), Failure> {
        self.tree.shutdown().await;
        self.regions.node().shutdown().await;
        Ok(self.store.close().await?)
    }
}

/// Writes the stores `eu` and `us` into `dir`.
///
/// # Errors
///
/// Returns the first error of the library.
pub async fn write(dir: &Path) -> Result<(), Failure> {
    let [eu, us] = Region::start_both(dir).await?;
    eu.cart(Some("a")).await;
    eventually("a, 1 changes, newest a".into(), async || {
        us.cart(None).await
    })
    .await;
    us.cart(Some("b")).await;
    eventually("ab, 2 changes, newest b".into(), async || {
        eu.cart(None).await
    })
    .await;
    // Each region records its progress at the next periodic check.
    tokio::time::sleep(Duration::from_secs(2)).await;
    eu.stop().await?;
    us.stop().await?;
    for (name, item) in [("eu", "c"), ("us", "d")] {
        let alone = Region::start(dir, name, None).await?;
        alone.cart(Some(item)).await;
        alone.stop().await?;
    }
    Ok(())
}

/// Asserts that each region has its state, and that the two converge when they meet.
///
/// # Errors
///
/// Returns the first error of the library.
pub async fn verify(dir: &Path) -> Result<(), Failure> {
    for (name, item) in [("eu", "c"), ("us", "d")] {
        let alone = Region::start(dir, name, None).await?;
        let expected = format!("ab{item}, 3 changes, newest {item}");
        assert_eq!(alone.cart(None).await, expected);
        alone.stop().await?;
    }
    let both = Region::start_both(dir).await?;
    for region in &both {
        let merged = "abcd, 4 changes, newest cd".to_owned();
        eventually(merged, async || region.cart(None).await).await;
    }
    for region in both {
        region.stop().await?;
    }
    Ok(())
}
