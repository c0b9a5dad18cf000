//! Starts a node from its environment variables.

use std::{
    env,
    ffi::OsString,
    fs,
    path::PathBuf,
    sync::{Arc, atomic::Ordering},
};

use treewarden_base::task;
use treewarden_runtime::{Failure, System};

use super::{Key, Node, NodeConfig};

/// The path of the node's configuration file. An app reads the same variable.
const NODE_FILE: &str = "TREEWARDEN__NODE_FILE";

/// The likely misspelling of [`NODE_FILE`].
const NODE_FILE_MISSPELLED: &str = "TREEWARDEN_NODE_FILE";

/// The file that a node creates for `treewarden dev` once it has joined the cluster.
const READY_FILE: &str = "TREEWARDEN_DEV_READY_FILE";

impl Node {
    /// Starts the node that the environment describes.
    ///
    /// The variable `TREEWARDEN__NODE_FILE` names the node's [configuration
    /// file](NodeConfig::from_file), and `treewarden dev` sets it for each node of a local cluster.
    /// Without that variable, the node is a cluster of one. It listens on a free loopback port and
    /// has a random key, so no other node can join it.
    ///
    /// # Errors
    ///
    /// Returns a [permanent](Failure::permanent) failure if the variable or the file is invalid.
    /// Otherwise it fails like [`start`](Self::start).
    ///
    /// # Examples
    ///
    /// ```
    /// # use treewarden_cluster::Node;
    /// # use treewarden_runtime::{Failure, System};
    /// # #[tokio::main(flavor = "current_thread")]
    /// # async fn main() -> Result<(), Failure> {
    /// let node = Node::from_env(&System::new("chat")).await?;
    /// assert!(node.local_addr().ip().is_loopback());
    /// # Ok(())
    /// # }
    /// ```
    #[cfg(feature = "file")]
    pub async fn from_env(system: &System) -> Result<Arc<Self>, Failure> {
        let config = config_from(system.name(), |name| env::var_os(name))?;
        let has_peers = !config.seeds.is_empty();
        let node = Self::start(system, config).await?;

        if let Some(ready_file) = env::var_os(READY_FILE) {
            node.report_to_dev(ready_file.into(), has_peers);
        }
        Ok(Arc::new(node))
    }

    /// Creates `ready_file` when the node knows another member, or at once if it expects none.
    fn report_to_dev(&self, ready_file: PathBuf, has_peers: bool) {
        // The command lists voters in case the program is an app, so unused ones need no warning.
        if let Some(consensus) = &self.inner.consensus {
            consensus.is_wanted.store(true, Ordering::Relaxed);
        }

        let mut events = self.events();
        let agent = self.agent().clone();
        task::detach(async move {
            while has_peers && agent.members().is_empty() {
                if events.next().await.is_none() {
                    return;
                }
            }
            if let Err(error) = fs::write(&ready_file, "") {
                tracing::warn!(file = %ready_file.display(), %error, "failed to report that the node is ready");
            }
        });
    }
}

/// Returns the configuration for these variables. A mistake in them must not start a cluster of one,
/// which would run each singleton a second time.
fn config_from(
    cluster: &str,
    variable: impl Fn(&str) -> Option<OsString>,
) -> Result<NodeConfig, Failure> {
    match variable(NODE_FILE) {
        Some(path) if path.is_empty() => Err(Failure::permanent(format!(
            "{NODE_FILE} is empty; set it to the path of the node's file, or unset it"
        ))),
        Some(path) => NodeConfig::from_file(path).map_err(Failure::permanent),
        None if variable(NODE_FILE_MISSPELLED).is_some() => Err(Failure::permanent(format!(
            "{NODE_FILE_MISSPELLED} is not a setting; the variable is {NODE_FILE}, with two underscores"
        ))),
        None => {
            tracing::info!("{NODE_FILE} is not set, so this node is a cluster of one on loopback");
            let config = NodeConfig::new(cluster, "local").key(Key::generate()?);
            Ok(config.plaintext_links_on_loopback())
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn error_for(name: &str, value: &str) -> String {
        let config = config_from("chat", |asked| (asked == name).then(|| value.into()));
        config.unwrap_err().to_string()
    }

    #[test]
    fn node_without_settings_is_alone_on_loopback() {
        let config = config_from("chat", |_| None).unwrap();
        assert!(config.listen.ip().is_loopback());
        assert!(config.seeds.is_empty());
    }

    #[test]
    fn mistake_in_the_variable_starts_no_cluster_of_one() {
        assert!(error_for(NODE_FILE, "").contains("is empty"));
        assert!(error_for(NODE_FILE, "missing.toml").contains("missing.toml"));
        assert!(error_for(NODE_FILE_MISSPELLED, "n1.toml").contains("two underscores"));
    }
}
