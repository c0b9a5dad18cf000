//! `treewarden check`: validates a node's configuration file without starting the node.

use std::path::Path;

use treewarden_cluster::{
    NodeConfig,
    agent::AgentError,
    node::{NodeError, NodeFileError},
};

/// The reason why a node would not start.
#[derive(Debug, thiserror::Error)]
pub(crate) enum CheckError {
    /// The file, or one that it names, cannot be used.
    #[error("{0}")]
    File(NodeFileError),
    /// The fields are valid, but the configuration as a whole is not.
    #[error("{file}: {}", describe(error))]
    Node {
        /// The file's path.
        file: String,
        /// The cause.
        error: NodeError,
    },
}

fn describe(error: &NodeError) -> String {
    match error {
        NodeError::KeyNeeded => {
            "key_file: it is missing; create the key with `treewarden certs`".into()
        }
        NodeError::LinkSecurityNeeded => {
            "certs: it is missing; create certificates with `treewarden certs`, or set \
            plaintext_links_on_loopback for a cluster on one machine"
                .into()
        }
        error => error.to_string(),
    }
}

/// Validates a node's configuration file, and returns the message to print.
///
/// # Errors
///
/// Returns the error that starting the node would return.
pub(crate) fn file(path: &Path) -> Result<String, CheckError> {
    let config = NodeConfig::from_file(path).map_err(CheckError::File)?;
    let file = path.display().to_string();
    match config.check() {
        Ok(()) => Ok(format!("{file}: a node would start with it\n")),
        // A lease can only be set in code.
        Err(NodeError::Agent(AgentError::LeaseNeeded)) => Ok(format!(
            "{file}: a node would start with it, if its program provides the lease that the partition policy needs\n"
        )),
        Err(error) => Err(CheckError::Node { file, error }),
    }
}
