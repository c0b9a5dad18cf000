//! An audit that finds single points of failure and risky settings in a running service.
//!
//! The audit applies rules to the [setup](treewarden_runtime::Setup) that components report. It
//! changes nothing. A finding names the component, the reason, the consequence and a remedy.
//! Missing information never produces a finding.
//!
#![doc = include_str!("coverage.md")]

pub(crate) mod inventory;
mod load;
mod rules;
#[cfg(test)]
mod tests;

use std::time::SystemTime;

use treewarden_base::task;
use treewarden_runtime::Setup;

use crate::Operate;

pub(crate) use inventory::Inventory;
pub use rules::{Rule, rules};

/// The maximum number of findings per rule.
const FINDINGS_MAX: usize = 50;

/// The severity of a finding, in increasing order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Risk {
    /// It can prolong an outage.
    Low,
    /// It causes harm in combination with another fault.
    Medium,
    /// A single fault causes an outage or data loss.
    High,
}

impl Risk {
    /// Returns `low`, `medium` or `high`.
    #[must_use]
    pub fn kind(self) -> &'static str {
        match self {
            Self::Low => "low",
            Self::Medium => "medium",
            Self::High => "high",
        }
    }
}

/// A single point of failure or a risky setting.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Finding {
    /// The violated rule, with the consequence and the remedy.
    pub rule: &'static Rule,
    /// The affected component: the path of a child, `singleton/cron` or `backup/orders`.
    pub path: String,
    /// Why the rule applies, with the relevant values.
    pub reason: String,
}

/// The result of an audit.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Audit {
    /// When the audit ran.
    pub at: SystemTime,
    /// The findings, the most serious first.
    pub findings: Vec<Finding>,
    /// The number of findings that were omitted because of the limit of 50 per rule.
    pub left_out: usize,
}

impl Audit {
    /// Applies all rules to the description of a service.
    pub(crate) fn of(inventory: &Inventory) -> Self {
        let mut findings = Vec::new();
        let mut left_out = 0;
        for rule in rules() {
            let mut found = (rule.find)(inventory);
            found.sort();
            found.dedup_by(|a, b| a.0 == b.0);
            left_out += found.len().saturating_sub(FINDINGS_MAX);
            let told = found.into_iter().take(FINDINGS_MAX);
            findings.extend(told.map(|(path, reason)| Finding { rule, path, reason }));
        }
        findings.sort_by_key(|finding| std::cmp::Reverse(finding.rule.risk));
        Self {
            at: inventory.now,
            findings,
            left_out,
        }
    }
}

impl Operate {
    /// Finds single points of failure and risky settings, as `treewarden audit` does.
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

    /// Runs the audit with additional information from the caller.
    pub(crate) async fn audit_with(&self, known: Option<Setup>) -> Audit {
        let operate = self.clone();
        let look = move || {
            let system = operate.system();
            let mut setups = system.read_setups();
            let figures = system.metrics().read();
            setups.extend(known);
            setups.extend(load::of(&operate));
            Audit::of(&Inventory::of(&setups, &figures, operate.core_children()))
        };
        match task::spawn_blocking(look).await {
            Ok(audit) => audit,
            Err(error) => std::panic::resume_unwind(error.into_panic()),
        }
    }
}
