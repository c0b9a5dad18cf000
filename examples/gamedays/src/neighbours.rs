//! A custom fault: a second cluster with the same name, gossip key and CA merges with the shop.
//!
//! The first neighbor starts as a separate cluster. The second has the addresses of both clusters,
//! which merges them. The neighbors exit when the fault ends or their parent process exits.

use std::{
    fs::{self, OpenOptions},
    io::Write,
    path::{Path, PathBuf},
    process::{Child, Command, Stdio},
    time::Duration,
};

use treewarden::{chaos::Chaos, cluster::Node, prelude::*};

use crate::node;

pub(crate) const NAMES: [&str; 2] = ["next-1", "next-2"];

/// How long the first neighbor stays alone.
const ALONE: Duration = Duration::from_secs(1);

/// Processes that are killed when this value is dropped.
struct Neighbours(Vec<Child>);

impl Drop for Neighbours {
    fn drop(&mut self) {
        for process in &mut self.0 {
            // The process may have exited already.
            let _ = process.kill();
            let _ = process.wait();
        }
    }
}

pub(crate) fn offer(chaos: &Chaos, dir: &Path) -> Result<(), Failure> {
    let program = std::env::current_exe()?;
    let dir = dir.to_owned();
    let effect = "merges another cluster that has the same name and key with this one";
    chaos.add("neighbours", effect, move || {
        // If no neighbor starts, no member joins, and the experiment reports that.
        let _ = fs::write(seeds(&dir), "");
        let start = |name: &str| {
            let mut command = Command::new(&program);
            command.args(["--neighbour", name, "--dir"]).arg(&dir);
            command.stdin(Stdio::piped()).stdout(Stdio::null()).spawn()
        };
        Neighbours(NAMES.iter().flat_map(|name| start(name)).collect())
    });
    Ok(())
}

fn seeds(dir: &Path) -> PathBuf {
    dir.join("neighbours")
}

/// Runs a neighbor until its standard input closes.
pub(crate) async fn run(name: &str, dir: &Path) -> Result<(), Failure> {
    let mut lists = vec![seeds(dir)];
    if name != NAMES[0] {
        // The first neighbor is a separate cluster until the second one joins both.
        tokio::time::sleep(ALONE).await;
        lists.push(node::seeds(dir));
    }
    let system = System::new(name);
    let node = Node::start(&system, node::config(name, dir, &lists)?).await?;
    let mut list = OpenOptions::new().append(true).open(seeds(dir))?;
    writeln!(list, "{}", node.local_addr())?;
    // The parent process holds the other end of the pipe.
    tokio::task::spawn_blocking(|| std::io::stdin().read_line(&mut String::new())).await??;
    Ok(())
}
