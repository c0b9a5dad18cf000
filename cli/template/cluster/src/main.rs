//! Runs one node until SIGTERM or Ctrl-C. The README lists the variables that configure it.

use std::{process::ExitCode, sync::Arc};

use treewarden::{
    cluster::{Node, NodeConfig},
    operate::logs::Logs,
    prelude::*,
    supervisor::run,
};

use my_cluster_service::{NAME, Settings, tree};

#[tokio::main]
async fn main() -> ExitCode {
    let mut logs = None; // Dropping it flushes the log, so it must outlive the tree.
    run(async {
        let mut variables = std::env::vars_os().collect();
        let settings = Settings::take_from(&mut variables)?;
        let log = Logs::builder(NAME).version(env!("CARGO_PKG_VERSION"));
        logs = Some(log.levels(&settings.log)?.install()?);

        let system = System::new(NAME);
        let config = NodeConfig::from_variables(NAME, variables).await?;
        let node = Arc::new(Node::start(&system, config).await?);
        Ok(tree(&settings, &node).start(&system).await?)
    })
    .await
}
