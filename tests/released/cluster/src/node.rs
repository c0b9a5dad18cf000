//! A node. It reads orders from its input and answers each with a line.
//!
//! | order | answer |
//! |---|---|
//! | `check NAME...` | `ok` once everything [works](crate::checks) with these members, or what did not |
//! | `leave` | `ok` once it has said goodbye; then it ends |

use std::io::BufRead;
use std::sync::Arc;
use std::time::Duration;

use treewarden::cluster::node::{Key, Preset};
use treewarden::cluster::singleton::SingletonConfig;
use treewarden::cluster::transport::Credentials;
use treewarden::cluster::{Node, NodeConfig};
use treewarden::placement::{self, Item, KeeperConfig, Kinds};
use treewarden::prelude::*;
use treewarden::singleton;

use crate::checks::{self, Heard};
use crate::desk::{Desk, Word};

#[tokio::main]
pub async fn run(name: &str, dir: &str, addr: &str, seeds: &[&str]) -> Result<(), Failure> {
    let system = System::new(name);
    let key = std::fs::read_to_string(format!("{dir}/gossip.key"))?;
    let mut addrs = Vec::new();
    for seed in seeds {
        addrs.push(seed.parse::<std::net::SocketAddr>()?);
    }
    let config = NodeConfig::new("upgrade", name)
        .preset(Preset::Local)
        .listen(addr.parse()?)
        .seeds(addrs)
        .key(Key::from_hex(&key)?)
        .credentials(Credentials::from_dir(dir, name)?);
    let node = Arc::new(Node::start(&system, config).await?);

    let desk = system.spawn(Desk::on(name));
    node.expose("desk", &desk)?;
    node.groups().join("desks", &desk)?;
    node.groups().register(&format!("desk of {name}"), &desk)?;
    let tree = start_tree(&system, &node, name).await?;
    let heard = Heard::default();
    tokio::spawn(hear(node.clone(), heard.clone()));

    println!("ok");
    let mut orders = orders();
    while let Some(order) = orders.recv().await {
        let words: Vec<&str> = order.split_whitespace().collect();
        match words.as_slice() {
            ["check", members @ ..] => match checks::all(&node, name, members, &heard).await {
                Ok(()) => println!("ok"),
                Err(why) => println!("{why}"),
            },
            _ => break,
        }
    }
    tree.shutdown().await;
    node.shutdown().await;
    println!("ok");
    Ok(())
}

/// What runs here: children for other nodes, a keeper that wants two more desks in the cluster, and the office, which one node has.
async fn start_tree(system: &System, node: &Arc<Node>, name: &str) -> Result<Tree, Failure> {
    let here = name.to_owned();
    let kinds = Kinds::new().actor::<Word, ()>("desk", move |id, ()| {
        let here = here.clone();
        Child::actor(id, move |_| {
            let desk = Desk::on(&here);
            async { Ok(desk) }
        })
    });
    let wanted = Item::new("kept", "desk", &())
        .map_err(Failure::msg)?
        .replicas(2);
    let margin = Duration::from_millis(300);
    let mut keeping = KeeperConfig::new(margin);
    keeping.pace.settling = Duration::from_millis(500);
    let host = node.clone();
    let here = name.to_owned();
    let office = singleton::child(
        "office",
        node.clone(),
        SingletonConfig::new(margin),
        move |_term| {
            let node = host.clone();
            let here = here.clone();
            let clerk = Child::task("clerk", move |cx| sit(cx, node.clone(), here.clone()));
            Supervisor::one_for_one("office").child(clerk)
        },
    );
    let tree = Supervisor::one_for_one("app")
        .child(placement::host("host", node.clone(), kinds))
        .child(placement::keeper(
            "keeper",
            node.clone(),
            keeping,
            vec![wanted],
        ))
        .child(office)
        .start(system)
        .await?;
    Ok(tree)
}

/// Is found in the group of the office for as long as this node has it.
async fn sit(cx: TaskContext, node: Arc<Node>, here: String) -> Result<(), Failure> {
    let clerk = cx.system().spawn(Desk::on(&here));
    node.groups().join("office", &clerk)?;
    cx.ready();
    cx.cancelled().await;
    node.groups().leave("office", &clerk);
    clerk.stop();
    Ok(())
}

/// Posts a notice now and then, and remembers whose have arrived.
async fn hear(node: Arc<Node>, heard: Heard) {
    let mut notices = node.agent().notices();
    let mut ticks = tokio::time::interval(Duration::from_millis(300));
    loop {
        tokio::select! {
            _ = ticks.tick() => {
                // Refused as long as it is alone.
                let _ = node.agent().post("here", b"hello").await;
            }
            notice = notices.next() => match notice {
                Some(notice) => {
                    let from = notice.origin.name.to_string();
                    heard.lock().unwrap_or_else(|poisoned| poisoned.into_inner()).insert(from);
                }
                None => return,
            },
        }
    }
}

/// Lines of the standard input, read by a thread of their own.
fn orders() -> tokio::sync::mpsc::Receiver<String> {
    let (sender, receiver) = tokio::sync::mpsc::channel(1);
    std::thread::spawn(move || {
        for line in std::io::stdin().lock().lines().map_while(Result::ok) {
            if sender.blocking_send(line).is_err() {
                return;
            }
        }
    });
    receiver
}
