//! Three nodes find each other by SWIM gossip, and detect that one of them has crashed.
//!
//! The nodes share a process here, and talk over loopback. The example `chat` runs real processes.
//!
//! ```text
//! $ cargo run -p basics --example gossip --features cluster
//! a has found b and c
//! c crashes
//! a reports that c is unreachable
//! a reports that c is down
//! ```

use treewarden::cluster::membership::Event;
use treewarden::cluster::node::{Key, Preset};
use treewarden::cluster::{Node, NodeConfig};
use treewarden::prelude::*;

/// Starts a node on a free port. A program with one node for each process calls `Node::from_env`
/// instead, and gives all its nodes the same seeds.
async fn start(name: &str, seed: Option<&Node>) -> Result<Node, Failure> {
    // The fixed key and the unencrypted links suit only a demonstration on one machine.
    let config = NodeConfig::new("demo", name)
        .preset(Preset::Local)
        .key(Key::from_bytes([7; 32]))
        .plaintext_links_on_loopback()
        .seeds(seed.map(Node::local_addr));
    Ok(Node::start(&System::new(name), config).await?)
}

#[tokio::main(flavor = "current_thread")]
pub(crate) async fn main() -> Result<(), Failure> {
    let a = start("a", None).await?;
    let mut events = a.events();

    // Node c has only the address of b, so a learns of c by gossip.
    let b = start("b", Some(&a)).await?;
    let c = start("c", Some(&b)).await?;
    while a.members().len() < 2 {
        events.next().await.ok_or(Failure::msg("a has stopped"))?;
    }
    let members = a.members();
    println!(
        "a has found {} and {}",
        members[0].id.name, members[1].id.name
    );

    // The gossip of c stops without a notice to the others, as in a power failure.
    println!("c crashes");
    c.agent().shutdown().await;

    // A member that misses its probes becomes unreachable. The majority then declares it down.
    while let Some(event) = events.next().await {
        match event {
            Event::MemberUnreachable { id, .. } if id == c.id() => {
                println!("a reports that c is unreachable");
            }
            Event::MemberDown { id, .. } if id == c.id() => {
                println!("a reports that c is down");
                break;
            }
            _ => {}
        }
    }

    b.shutdown().await;
    a.shutdown().await;
    Ok(())
}
