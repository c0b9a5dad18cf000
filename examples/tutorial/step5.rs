//! Serves durable entities as one of three nodes.

mod cluster;
mod http;
mod item;

use std::{process::ExitCode, time::Duration};

use cluster::localhost;
use treewarden::operate::{self, logs::Logs};
use treewarden::{prelude::*, supervisor::run};

#[tokio::main]
async fn main() -> ExitCode {
    let (mut logs, mut joined) = (None, None);
    let exit_code = run(async {
        let Some(Ok(number @ 1..=3)) = std::env::args().nth(1).map(|arg| arg.parse()) else {
            return Err(Failure::permanent("expected a node number: 1, 2 or 3"));
        };
        let logger = Logs::builder("stockroom").levels("error,treewarden=info")?;
        logs = Some(logger.install()?);

        let system = System::new("stockroom");
        operate::serve(&system, localhost(9400 + 10 * number))?;
        let (node, cluster, items) = cluster::join(&system, number).await?;
        joined = Some(node);

        let tree = Supervisor::one_for_one("stockroom")
            .child(cluster)
            .child(http::server(&system, localhost(8080 + number), items));
        Ok(tree.start(&system).await?)
    })
    .await;

    // The tree has handed its entities to the other nodes. Now leave the cluster.
    if let Some(node) = joined {
        node.retire(Duration::from_secs(10)).await;
    }
    exit_code
}
