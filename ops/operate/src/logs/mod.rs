//! Structured logs: one JSON line per event, with the fields of the Elastic Common Schema.
//!
//! ```
//! use tracing_subscriber::layer::SubscriberExt;
//! use treewarden_operate::{logs::Logs, traces::Traces};
//!
//! # fn main() -> Result<(), Box<dyn std::error::Error>> {
//! let logs = Logs::builder("shop").levels("info,treewarden_remote=debug")?.start()?;
//! let subscriber = tracing_subscriber::registry().with(Traces::new()).with(logs.layer());
//! # tracing::subscriber::with_default(subscriber, || ());
//! # Ok(()) }
//! ```
//!
//! If you need no other layers, call [`install`](LogsBuilder::install) instead of `start`.
//!
//! | Field | Content |
//! |---|---|
//! | `@timestamp`, `log.level`, `message`, `ecs.version` | The first fields of each line |
//! | `log.logger` | The event's target, usually its module |
//! | `service.name`, `service.version`, `service.node.name` | The values given to the builder |
//! | `trace.id`, `span.id` | The innermost span that belongs to a [trace](crate::traces) |
//! | `error.message`, `error.type`, `error.stack_trace` | The event's `error` (or `failure`), `error.type` and `backtrace` |
//! | `treewarden.path`, `treewarden.incarnation`, `treewarden.request_id` | The actor, its incarnation and the request |
//! | `labels.NAME` | All other fields of the event and its enclosing spans |
//!
//! A dedicated thread writes the lines, so a blocked reader does not block the service. Lines
//! beyond [`queue_bytes_max`](LogsBuilder::queue_bytes_max) are dropped, and their number is logged
//! later.
//!
//! The level of a module or a subtree of actors can be [changed](Logs::change) temporarily at run
//! time. Operators can do that too, once the logger is [registered](Logs::register).
//!
//! A search by `treewarden.path` with `/*` appended finds a subtree. If you add the layer to your
//! own subscriber, call [`Logs::flush`] before the program exits.
//!
#![doc = include_str!("messages.md")]

mod filter;
mod install;
mod layer;
mod levels;
mod line;
mod offer;
mod span_fields;
mod writer;

pub use install::InstalledLogs;
pub use layer::{Logs, LogsBuilder, LogsError};
pub use levels::{ChangeError, LevelChange, Scope};
pub use writer::LogCounts;
