//! `treewarden audit`: lists the single points of failure and risky settings of running services.
//!
//! It queries the dashboard API of one or more nodes, merges their findings, and marks those that
//! are accepted.

mod accepted;
mod manifest;
mod report;

use std::{io, path::PathBuf, time::Duration};

use serde_json::Value;
use treewarden_operate::api_client::{self as client, redacted};

pub use self::{
    accepted::{Accepted, AcceptedError},
    report::{Answer, Report},
};

/// The timeout for one node's findings.
const ANSWER_TIME_MAX: Duration = Duration::from_secs(30);

/// The reason why an audit failed.
#[derive(Debug, thiserror::Error)]
pub(crate) enum AuditError {
    /// The request to a node failed.
    #[error(
        "no answer from {addr}: {error}; check that this is the address of the dashboard (by default, the port after the metrics port, on loopback)"
    )]
    Away {
        /// The node's address.
        addr: String,
        /// The cause.
        error: io::Error,
    },
    /// The response is not an audit. The address may not be a dashboard.
    #[error("cannot audit {addr}, because of an unexpected response: {said}")]
    Foreign {
        /// The node's address.
        addr: String,
        /// A description of the response.
        said: String,
    },
    /// The file of accepted findings is invalid.
    #[error("{0}")]
    Accepted(AcceptedError),
    /// The manifest is invalid. The text names the file and the remedy.
    #[error("{0}")]
    Manifest(String),
}

impl AuditError {
    /// Returns whether an input file was invalid.
    pub(crate) fn is_usage(&self) -> bool {
        matches!(self, Self::Accepted(_) | Self::Manifest(_))
    }
}

/// The services to audit, and the files to compare them with.
#[derive(Clone, Debug, Default)]
pub(crate) struct Audit {
    /// The addresses of the dashboards, each as `HOST:PORT` or a URL.
    pub(crate) addrs: Vec<String>,
    /// A file of [`Accepted`] findings.
    pub(crate) accepted: Option<PathBuf>,
    /// A Kubernetes manifest with the service's workload.
    pub(crate) manifest: Option<PathBuf>,
}

/// Audits all nodes concurrently, and marks the accepted findings.
///
/// # Errors
///
/// Fails if a file is invalid, or if any node does not respond, because a partial audit would hide
/// findings. The files are read first.
pub(crate) fn run(audit: &Audit) -> Result<Report, AuditError> {
    let accepted = audit.accepted.as_deref().map(Accepted::from_file);
    let accepted = accepted.transpose().map_err(AuditError::Accepted)?;
    let manifest = audit.manifest.as_deref().map(manifest::query);
    let query = manifest.transpose().map_err(AuditError::Manifest)?;
    let target = format!("/api/audit{}", query.unwrap_or_default());
    let answers: Result<Vec<_>, _> = std::thread::scope(|scope| {
        let looks: Vec<_> = audit
            .addrs
            .iter()
            .map(|addr| scope.spawn(|| look(addr, &target)))
            .collect();
        let looks = looks.into_iter().map(|look| look.join());
        looks
            .map(|looked| looked.unwrap_or_else(|panic| std::panic::resume_unwind(panic)))
            .collect()
    });
    let today = time::OffsetDateTime::now_utc().date();
    Ok(Report::new(&answers?, &accepted.unwrap_or_default(), today))
}

fn look(addr: &str, target: &str) -> Result<Answer, AuditError> {
    let answer = client::request(addr, target, None, ANSWER_TIME_MAX);
    let answer = answer.map_err(|error| AuditError::Away {
        addr: redacted(addr),
        error,
    })?;
    let body = serde_json::from_str::<Value>(&answer.body).ok();
    match body.filter(|body| body["findings"].is_array()) {
        Some(body) => Ok(Answer::new(addr, body)),
        None => Err(AuditError::Foreign {
            addr: redacted(addr),
            said: answer.describe(),
        }),
    }
}
