//! `treewarden audit`: weak places of running services, the worst first, without those that somebody has accepted.
//!
//! It asks the page's listener of `treewarden-operate`, of one node or of several. What several nodes say alike is told once.
//!
//! | file | subject |
//! |---|---|
//! | `accepted` | the file of findings that are accepted, with a reason and a date |
//! | `manifest` | what Kubernetes is told of the process |
//! | `report` | what is told, as text and as JSON |

mod accepted;
mod manifest;
mod report;

use std::{fmt, io, path::PathBuf, time::Duration};

use serde_json::Value;
use treewarden_chaos::client::{self, redacted};

pub use self::{
    accepted::{Accepted, AcceptedError},
    report::{Answer, Finding, Report},
};

/// A process that stands still is to be heard of, too.
const ANSWER_TIME_MAX: Duration = Duration::from_secs(30);

/// Why there is no report.
#[derive(Debug)]
#[non_exhaustive]
pub enum AuditError {
    /// Nobody answers there.
    Away {
        /// Where.
        addr: String,
        /// Why.
        error: io::Error,
    },
    /// Somebody answers who does not know this question: no page of a service, or an older one.
    Foreign {
        /// Where.
        addr: String,
        /// The beginning of what was said.
        said: String,
    },
    /// The file of accepted findings cannot be used.
    Accepted(AcceptedError),
    /// The manifest cannot be used: file, and what to do.
    Manifest(String),
}

impl AuditError {
    /// Whether another command would have worked.
    pub fn is_usage(&self) -> bool {
        matches!(self, Self::Accepted(_) | Self::Manifest(_))
    }
}

impl fmt::Display for AuditError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Away { addr, error } => write!(
                f,
                "no answer from {addr}: {error}. It has to be the address of the page, by default the port after that of the metrics, on \
                 the machine itself"
            ),
            Self::Foreign { addr, said } => write!(
                f,
                "{addr} cannot be audited: it says {said:?}. It is no page of a service, or has an older version"
            ),
            Self::Accepted(error) => error.fmt(f),
            Self::Manifest(error) => f.write_str(error),
        }
    }
}

impl std::error::Error for AuditError {}

/// What to look at, and what is known of it.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct Audit {
    /// Where the pages are: `127.0.0.1:9465`.
    pub addrs: Vec<String>,
    /// A file with findings that may stay for a time.
    pub accepted: Option<PathBuf>,
    /// A manifest of Kubernetes with the workload of this service.
    pub manifest: Option<PathBuf>,
}

/// Looks at all services at once, and compares with what is accepted. One that does not answer is an error: an audit that has not seen all says nothing.
///
/// # Errors
///
/// See [`AuditError`]. Files are read first.
pub fn run(audit: &Audit) -> Result<Report, AuditError> {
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
