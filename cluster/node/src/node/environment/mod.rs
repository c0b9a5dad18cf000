//! Configures a node from environment variables.
//!
//! A mistake in the variables must not silently start a cluster of one, which would run each
//! singleton a second time.

mod secret;
mod variables;

use std::{
    env,
    ffi::OsString,
    fs,
    path::PathBuf,
    sync::{Arc, atomic::Ordering},
};

use treewarden_base::task;
use treewarden_runtime::{Failure, System};

use self::variables::{NODE_FILE, SECRET, SEEDS, Variables};
use super::{Key, Node, NodeConfig};

/// The text of a node's file, as a Kubernetes manifest passes it.
const NODE_TEXT: &str = "NODE_CONFIG";

/// The file that a node creates for `treewarden dev` once it has joined the cluster.
const READY_FILE: &str = "TREEWARDEN_DEV_READY_FILE";

/// The variables that `treewarden dev` sets in case the program is an app.
const SET_BY_DEV: [&str; 3] = [
    "TREEWARDEN__DATA_DIR",
    "TREEWARDEN__LISTEN",
    "TREEWARDEN__OPERATE",
];

/// Kubernetes sets this variable in every pod.
const IN_A_POD: &str = "KUBERNETES_SERVICE_HOST";

impl Node {
    /// Starts the node that the environment describes, in the cluster with the system's name.
    ///
    /// [`NodeConfig::from_env`] lists the variables. Without any, the node is a cluster of one.
    ///
    /// # Errors
    ///
    /// Fails like [`NodeConfig::from_env`] and [`start`](Self::start).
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
    pub async fn from_env(system: &System) -> Result<Arc<Self>, Failure> {
        let config = NodeConfig::from_env(system.name()).await?;
        Ok(Arc::new(Self::start(system, config).await?))
    }

    /// Creates `ready_file` when the node knows another member, or at once if it expects none.
    pub(super) fn report_to_dev(&self, ready_file: PathBuf, has_peers: bool) {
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

impl NodeConfig {
    /// Reads the configuration from the environment, so that the program can adjust it before it
    /// starts the node.
    ///
    /// One of these variables selects the source:
    ///
    /// | Variable | The configuration is |
    /// |---|---|
    /// | `TREEWARDEN__CLUSTER_SECRET` | derived from this secret and the variables below |
    /// | `TREEWARDEN__CLUSTER_SECRET_FILE` | the same, with the secret in this file |
    /// | `TREEWARDEN__NODE_FILE` | the [file](Self::from_file) at this path, which `treewarden dev` writes |
    /// | `NODE_CONFIG`, without the others | the [text](Self::from_toml) of such a file |
    /// | none | that of a cluster of one, with a free loopback port and a random key |
    ///
    /// With a secret, the node belongs to `cluster`, and all nodes can have the same variables:
    ///
    /// | Variable | Default | Meaning |
    /// |---|---|---|
    /// | `TREEWARDEN__CLUSTER_SEEDS` | required | the [seeds](Self::seeds), separated by commas |
    /// | `TREEWARDEN__CLUSTER_MEMBERS_MIN` | 2 | the [members](Self::members_min) to reach before the node is ready |
    /// | `TREEWARDEN__NODE_NAME` | the address and the port | a name that no other running node has |
    /// | `TREEWARDEN__CLUSTER_LISTEN` | the interface to the seeds, and the advertised port or else theirs | the `IP:PORT` or `:PORT` to listen on |
    /// | `TREEWARDEN__CLUSTER_ADVERTISE` | the listening address | the `IP` or `IP:PORT` at which other nodes reach this one |
    ///
    /// If no seed resolves yet, the node listens on the address of its machine's host name. If that
    /// address is on loopback, the start fails, so that a process manager tries again. Behind a
    /// mapping to another port, set both the advertised and the listening address.
    ///
    /// A node with another secret joins nothing. Its log names the secret as the cause if the other
    /// nodes have it among their seeds, and otherwise as one reason why its seeds are silent.
    ///
    /// A warning names each other variable that starts with `TREEWARDEN__`, and suggests the
    /// nearest one, so install the logger first.
    ///
    /// # Errors
    ///
    /// Returns a [permanent](Failure::permanent) failure if a variable or the file is invalid, and
    /// an ordinary one if the node's own address is needed and cannot be found.
    ///
    /// # Examples
    ///
    /// ```
    /// # use treewarden_cluster::{Node, NodeConfig};
    /// # use treewarden_runtime::{Failure, System};
    /// # #[tokio::main(flavor = "current_thread")]
    /// # async fn main() -> Result<(), Failure> {
    /// let config = NodeConfig::from_env("game").await?.value("version", "1.4.0");
    /// let node = Node::start(&System::new("game"), config).await?;
    /// # Ok(())
    /// # }
    /// ```
    pub async fn from_env(cluster: &str) -> Result<Self, Failure> {
        Self::from_variables(cluster, env::vars_os().collect::<Vec<_>>()).await
    }

    /// Like [`from_env`](Self::from_env), with these variables instead of the environment. A program
    /// that reads some `TREEWARDEN__` variables itself passes the others.
    ///
    /// # Errors
    ///
    /// See [`from_env`](Self::from_env).
    pub async fn from_variables(
        cluster: &str,
        variables: impl IntoIterator<Item = (impl Into<OsString>, impl Into<OsString>)>,
    ) -> Result<Self, Failure> {
        let mut variables = Variables::new(variables);
        let ready_file = variables.take(READY_FILE).map(PathBuf::from);
        if ready_file.is_some() {
            for name in SET_BY_DEV {
                variables.take(name);
            }
        }

        // A misspelled variable often explains an error, so the warnings are logged in both cases.
        let config = from_source(cluster, &mut variables).await;
        variables.warn_of_unused();

        let mut config = config?;
        config.ready_file = ready_file;
        Ok(config)
    }
}

/// Reads the configuration from the source that the variables select.
async fn from_source(cluster: &str, variables: &mut Variables) -> Result<NodeConfig, Failure> {
    match (variables.take(NODE_FILE), variables.secret(SECRET)?) {
        (Some(_), Some(_)) => Err(Failure::permanent(format!(
            "both {NODE_FILE} and {SECRET} are set; unset one of them"
        ))),
        (Some(path), None) if path.is_empty() => Err(Failure::permanent(format!(
            "{NODE_FILE} is empty; set it to the path of the node's file, or unset it"
        ))),
        (Some(path), None) => {
            if variables.take(NODE_TEXT).is_some() {
                tracing::warn!("the node ignores {NODE_TEXT}, because {NODE_FILE} is set");
            }
            NodeConfig::from_file(path).map_err(Failure::permanent)
        }

        (None, Some(secret)) => {
            if variables.take(NODE_TEXT).is_some() {
                tracing::warn!("the node ignores {NODE_TEXT}, because {SECRET} is set");
            }
            secret::config(cluster, &secret, variables).await
        }

        (None, None) => match variables.text(NODE_TEXT)? {
            Some(text) => NodeConfig::from_toml(&text)
                .map_err(|error| Failure::permanent(format!("{NODE_TEXT}: {error}"))),
            None => cluster_of_one(cluster, variables),
        },
    }
}

/// Returns the configuration of a node that no other can join, unless the variables were clearly
/// meant to configure a cluster.
fn cluster_of_one(cluster: &str, variables: &mut Variables) -> Result<NodeConfig, Failure> {
    for right in [NODE_FILE, SECRET, SEEDS] {
        let wrong = right.replacen("__", "_", 1);
        if variables.take(&wrong).is_some() {
            return Err(Failure::permanent(format!(
                "{wrong} is not a setting; the variable is {right}, with two underscores"
            )));
        }
    }
    if variables.take(SEEDS).is_some() {
        return Err(Failure::permanent(format!(
            "{SEEDS} is set without {SECRET}; `treewarden secret` generates one, which all nodes share"
        )));
    }

    // Tests run in pods too, so a pod is no reason for an error.
    let notice = format!(
        "neither {SECRET} nor {NODE_FILE} is set, so this node is a cluster of one on loopback"
    );
    if variables.take(IN_A_POD).is_some() {
        tracing::warn!("{notice}; each pod runs its own singletons");
    } else {
        tracing::info!("{notice}");
    }
    let config = NodeConfig::new(cluster, "local").key(Key::generate()?);
    Ok(config.plaintext_links_on_loopback())
}
