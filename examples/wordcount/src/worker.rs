//! A worker process: a node with one supervised actor that counts words.

use std::{collections::HashMap, env, ffi::OsStr, io, net::SocketAddr};

use bytes::Bytes;
use treewarden::cluster::{Node, NodeConfig, node::Key};
use treewarden::prelude::*;

/// The group that the counters of all workers join.
pub(crate) const GROUP: &str = "counters";
/// The variable with the cluster's key. Other users could read it in an argument.
pub(crate) const KEY_VARIABLE: &str = "WORDCOUNT_KEY";

/// The number of occurrences of each word. A word is bytes, and need not be valid UTF-8.
pub(crate) type Counts = HashMap<Bytes, u64>;

/// A counter keeps no state, so a crash loses only the replies that the driver still awaits.
pub(crate) struct Counter;

#[treewarden::actor(remote = "wordcount/counter")]
impl Counter {
    #[ask]
    pub(crate) fn count(&self, text: Bytes) -> Counts {
        count_words(&text)
    }
}

pub(crate) fn count_words(text: &[u8]) -> Counts {
    let mut counts = HashMap::<&[u8], u64>::new();
    for word in text.split(is_space).filter(|word| !word.is_empty()) {
        *counts.entry(word).or_default() += 1;
    }

    // A word that shared the buffer of its chunk would keep the whole chunk in memory.
    let copy = |(word, count)| (Bytes::copy_from_slice(word), count);
    counts.into_iter().map(copy).collect()
}

/// Returns whether a byte separates words. `u8::is_ascii_whitespace` lacks the vertical tab.
pub(crate) fn is_space(byte: &u8) -> bool {
    matches!(byte, b' ' | b'\t' | b'\n' | b'\r' | b'\x0b' | b'\x0c')
}

/// Configures a node on a free loopback port. On several machines, use `Node::from_env` instead.
pub(crate) fn node_config(name: &str, key: Key) -> NodeConfig {
    let config = NodeConfig::new("wordcount", name).key(key);
    config.plaintext_links_on_loopback()
}

/// Joins the driver at the address `seed`, and serves it until it exits.
pub(crate) async fn run(name: &OsStr, seed: &OsStr) -> Result<(), Failure> {
    let seed: SocketAddr = seed.to_string_lossy().parse()?;
    let key = Key::from_hex(&env::var(KEY_VARIABLE)?)?;
    let config = node_config(&name.to_string_lossy(), key).seeds([seed]);
    let node = Node::start(&System::new("worker"), config).await?;

    let tree = Supervisor::one_for_one("worker")
        .child(Child::actor("counter", |_init| async { Ok(Counter) }))
        .start(node.system())
        .await?;
    let counter = tree.actor::<CounterMsg>("counter")?;
    node.groups().join(GROUP, &counter)?;

    // The driver holds the other end of this pipe, which closes even if the driver is killed.
    tokio::task::spawn_blocking(|| io::copy(&mut io::stdin(), &mut io::sink())).await??;
    Ok(())
}
