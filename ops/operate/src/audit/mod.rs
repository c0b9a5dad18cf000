//! The audit: single points of failure and careless settings of a running service, found before they are felt.
//!
//! Pure but for the reading: what parts say of how they are [set up](treewarden_runtime::Setup) becomes a typed `Picture`, and each rule is a function
//! of that. Nothing is tried out, and nothing changes.
//!
//! Rules. A finding names one part, why it is one, what will happen, and what to do. What a service does not know of itself is never guessed: no finding
//! then. A rule that most services would break by intent is none.
//!
//! | file | subject |
//! |---|---|
//! | `picture` | what is known of a service |
//! | `load` | how busy this node was |
//! | `rules/` | all rules: of trees, calls, clusters, backups, deployments and practice |

mod load;
mod picture;
mod rules;
#[cfg(test)]
mod tests;

use std::time::SystemTime;

use treewarden_runtime::Setup;

use crate::Operate;

pub(crate) use picture::Picture;
pub use rules::{Rule, rules};

/// How many findings of one rule are told.
const FINDINGS_MAX: usize = 50;

/// How much is at stake, the least first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Risk {
    /// It makes an outage longer.
    Low,
    /// One more thing has to go wrong.
    Medium,
    /// One fault is enough for an outage, or for data that is lost.
    High,
}

impl Risk {
    /// One word: `low`, `medium`, `high`.
    #[must_use]
    pub fn kind(self) -> &'static str {
        match self {
            Self::Low => "low",
            Self::Medium => "medium",
            Self::High => "high",
        }
    }
}

/// A weak place of a service.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Finding {
    /// Which rule has found it: what follows, and what to do.
    pub rule: &'static Rule,
    /// Whom it is about: the path of a child, `singleton/cron`, `backup/orders`.
    pub path: String,
    /// Why it is one, with its figures.
    pub reason: String,
}

/// What an audit has found.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Audit {
    /// When.
    pub at: SystemTime,
    /// The worst first.
    pub findings: Vec<Finding>,
    /// How many more there are: of each rule, at most 50 are told.
    pub left_out: usize,
}

impl Audit {
    /// Judges what is known.
    pub(crate) fn of(picture: &Picture) -> Self {
        let (mut findings, mut left_out) = (Vec::new(), 0);
        for rule in rules() {
            let mut found = (rule.find)(picture);
            found.sort();
            found.dedup_by(|a, b| a.0 == b.0);
            left_out += found.len().saturating_sub(FINDINGS_MAX);
            let told = found.into_iter().take(FINDINGS_MAX);
            findings.extend(told.map(|(path, reason)| Finding { rule, path, reason }));
        }
        findings.sort_by_key(|finding| std::cmp::Reverse(finding.rule.risk));
        Self {
            at: picture.now,
            findings,
            left_out,
        }
    }
}

impl Operate {
    /// Looks for single points of failure and careless settings: what `treewarden audit` shows.
    ///
    /// ```no_run
    /// # async fn run(operate: treewarden_operate::Operate) {
    /// for finding in operate.audit().await.findings {
    ///     println!("{} {}: {}", finding.rule.name, finding.path, finding.rule.remedy);
    /// }
    /// # }
    /// ```
    pub async fn audit(&self) -> Audit {
        self.audit_with(None).await
    }

    /// The same with what somebody else knows of this process.
    pub(crate) async fn audit_with(&self, known: Option<Setup>) -> Audit {
        let operate = self.clone();
        let look = move || {
            let system = operate.system();
            let (mut setups, figures) = (system.read_setups(), system.metrics().read());
            setups.extend(known);
            setups.extend(load::of(&operate));
            Audit::of(&Picture::of(&setups, &figures, operate.core_children()))
        };
        match tokio::task::spawn_blocking(look).await {
            Ok(audit) => audit,
            Err(error) => std::panic::resume_unwind(error.into_panic()),
        }
    }
}
