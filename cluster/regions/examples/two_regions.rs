//! One cart in two regions. Both change it during a partition, and converge when it heals.
//!
//! `cargo run -p treewarden-regions --example two_regions`
//!
//! The regions share one process and use simulated disks. In production, use `Files::at(..)`,
//! certificates and `Preset::Wan`.

use std::net::SocketAddr;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use treewarden_cluster::NodeConfig;
use treewarden_cluster::node::{Key, Preset};
use treewarden_cluster::transport::Gate;
use treewarden_persistence::Store;
use treewarden_persistence::storage::SimulatedDisk;
use treewarden_regions::crdt::{Convergent, Register, Set};
use treewarden_regions::{
    Change, Regions, RegionsConfig, Replicated, ReplicatedEntities, ReplicatedKind,
};
use treewarden_runtime::{Failure, Reply, System};
use treewarden_supervisor::{Supervisor, Tree};

#[derive(Clone, Default, Serialize, Deserialize)]
struct Cart {
    items: Set<String>,
    address: Register<String>,
}

impl Convergent for Cart {
    fn merge(&mut self, other: &Self) {
        self.items.merge(&other.items);
        self.address.merge(&other.address);
    }
}

enum Order {
    Add(&'static str),
    Remove(&'static str),
    SendTo(&'static str),
    Show,
}

impl Replicated for Cart {
    type Key = String;
    type Msg = (Order, Reply<String>);

    fn handle(
        &mut self,
        (order, reply): Self::Msg,
        cx: &mut Change<'_, Self>,
    ) -> Result<(), Failure> {
        match order {
            Order::Add(item) => self.items.insert(cx.replica(), item.into()),
            Order::Remove(item) => drop(self.items.remove(item)),
            Order::SendTo(address) => self.address.set(cx.replica(), address.into()),
            Order::Show => {}
        }
        let items: Vec<_> = self.items.iter().collect();
        let addresses: Vec<_> = self.address.get_all().collect();
        cx.reply(reply, format!("{items:?} to {addresses:?}"));
        Ok(())
    }
}

struct Region {
    regions: Regions,
    carts: ReplicatedEntities<Cart>,
    tree: Tree,
}

impl Region {
    async fn start(name: &str, seed: Option<SocketAddr>, cable: &Gate) -> Result<Self, Failure> {
        let system = System::new(name);
        let world = NodeConfig::new("world", name)
            .preset(Preset::Local)
            .key(Key::from_bytes([7; 32]))
            .plaintext_links_on_loopback()
            .seeds(seed)
            .gate(cable.clone());
        let regions = Regions::join(&system, world, RegionsConfig::new(name, ["eu", "us"])).await?;
        let store = Store::open(SimulatedDisk::seeded(1).storage()).await?;
        let (carts, child) = regions.kind(ReplicatedKind::new("carts"), &store);
        let tree = Supervisor::one_for_one("shop")
            .child(child)
            .start(&system)
            .await?;
        Ok(Self {
            regions,
            carts,
            tree,
        })
    }

    async fn ask(&self, order: Order) -> Result<String, Failure> {
        Ok(self
            .carts
            .ask(&"alice".to_owned(), |reply| (order, reply))
            .await?)
    }
}

async fn agree(eu: &Region, us: &Region) -> Result<(), Failure> {
    while eu.ask(Order::Show).await? != us.ask(Order::Show).await? {
        tokio::time::sleep(Duration::from_millis(10)).await;
    }
    println!("both: {}", eu.ask(Order::Show).await?);
    Ok(())
}

#[tokio::main]
async fn main() -> Result<(), Failure> {
    let cable = Gate::new();
    let eu = Region::start("eu", None, &cable).await?;
    let us = Region::start("us", Some(eu.regions.node().local_addr()), &cable).await?;
    eu.ask(Order::Add("apples")).await?;
    us.ask(Order::Add("pears")).await?;
    agree(&eu, &us).await?;

    println!("\nthe cable is cut");
    for region in [&eu, &us] {
        cable.cut(region.regions.node().local_addr());
    }
    eu.ask(Order::Remove("pears")).await?;
    us.ask(Order::Add("plums")).await?;
    println!("eu:   {}", eu.ask(Order::SendTo("Berlin")).await?);
    println!("us:   {}", us.ask(Order::SendTo("Boston")).await?);

    // The partition lasts a while, so that the report shows a lag.
    tokio::time::sleep(Duration::from_secs(3)).await;
    print!("eu reports of {}", eu.regions.report());

    println!("\nit is mended");
    cable.heal_all();
    agree(&eu, &us).await?;

    // The register has kept both concurrent addresses. A later write replaces them.
    println!("alice chooses an address");
    us.ask(Order::SendTo("Boston")).await?;
    agree(&eu, &us).await?;

    for region in [eu, us] {
        region.tree.shutdown().await;
        region.regions.node().shutdown().await;
    }
    Ok(())
}
