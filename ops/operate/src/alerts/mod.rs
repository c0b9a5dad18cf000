//! Alerts: the same rules for Prometheus and for services without it.
//!
//! - **With Prometheus**: take `ops/operate/alerts/treewarden.rules.yml`, or what [`prometheus_rules`] returns.
//! - **Without**: [`Operate::watch_alerts`](crate::Operate::watch_alerts) says which alerts begin and end, and a `Webhook` (feature `webhook`) sends them
//!   on. Rules that need days of history, or notice that a node is gone, need Prometheus. Below it is an [`Evaluator`], which also takes the figures of
//!   several nodes.
//!
//! Each alert has a section of its name in `docs/RUNBOOK.md`.
//!
//! # Files
//!
//! | file | subject |
//! |---|---|
//! | `rules` | all rules |
//! | `expr`, `parse` | what is measured, and how Prometheus writes it |
//! | `history`, `eval` | the same, evaluated here |
//! | `machine` | which alerts fire |
//! | `file` | the rules for Prometheus |
//! | `watch` | the shell: reads, judges, tells |
//! | `webhook/` | sends alerts to an address |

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

pub use expr::{Expr, Fold, Operator, Series, series};
pub use file::{prometheus_rules, runbook_url};
pub use machine::{Evaluator, Notice};
pub use parse::ExprError;
pub use rules::{Needs, Rule, Severity, rules};
#[cfg(feature = "webhook")]
pub use webhook::{Webhook, WebhookCounts, WebhookError};
