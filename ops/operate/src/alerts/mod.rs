//! Alert rules that work both with and without Prometheus.
//!
//! With Prometheus, load `ops/operate/alerts/treewarden.rules.yml` or the output of
//! [`prometheus_rules`].
//!
//! Without Prometheus, [`Operate::watch_alerts`](crate::Operate::watch_alerts) evaluates the rules
//! in the process, and a `Webhook` (feature `webhook`) delivers the alerts. This skips the rules
//! that need days of history or detect a missing node.
//!
//! Each alert has a section with its name in [Runbook](https://github.com/treewarden/treewarden/blob/main/docs/RUNBOOK.md).
//!
#![doc = include_str!("webhooks.md")]

mod eval;
mod expr;
mod file;
mod history;
mod machine;
mod parse;
mod rules;
mod watch;
#[cfg(feature = "webhook")]
mod webhook;

pub use file::prometheus_rules;
pub use machine::Notice;
#[cfg(feature = "webhook")]
pub use webhook::{Webhook, WebhookCounts, WebhookError};

// Chaos experiments and tests evaluate rules with these items. They are an internal API.
#[doc(hidden)]
pub use self::{
    expr::{Expr, Fold, Operator, Series, series},
    file::runbook_url,
    machine::Evaluator,
    parse::ExprError,
    rules::{Needs, Rule, Severity, rules},
};
