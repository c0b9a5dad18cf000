//! Logs: one JSON line for each event, with the fields of the Elastic Common Schema, so that a trace, a request and an actor are found again.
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
//! A program without other layers writes [`install`](LogsBuilder::install) instead.
//!
//! | field | what |
//! |---|---|
//! | `@timestamp`, `log.level`, `message`, `ecs.version` | first in each line |
//! | `log.logger` | the target: the module that logs |
//! | `service.name`, `service.version`, `service.node.name` | as given to the builder |
//! | `trace.id`, `span.id` | of the innermost span that belongs to a [trace](crate::traces) |
//! | `error.message`, `error.type`, `error.stack_trace` | the fields `error` (or `failure`), `error.type` and `backtrace` of the event |
//! | `treewarden.path`, `treewarden.incarnation`, `treewarden.request_id` | which actor, which life of it, which request |
//! | `labels.NAME` | all other fields of the event and of the spans around it |
//!
//! A thread of its own writes the lines. If the program that reads them stands still, the service goes on: lines beyond
//! [`queue_bytes_max`](LogsBuilder::queue_bytes_max) are dropped and counted, and a line says how many as soon as one can be written.
//!
//! Levels are [changed](Logs::change) while the service runs, for a module or for a subtree of actors, and change back by themselves;
//! people can do that too, if the log is [shown](Logs::show).
//!
//! # Files
//!
//! | file | subject |
//! |---|---|
//! | `line` | an event as a line |
//! | `levels` | which events are written: the decisions |
//! | `layer` | the layer and its filter |
//! | `install` | the log as that of the whole program |
//! | `offer` | levels that people change |
//! | `writer` | the queue and the thread |

mod install;
mod layer;
mod levels;
mod line;
mod offer;
mod writer;

pub use install::InstalledLogs;
pub use layer::{Logs, LogsBuilder, LogsError};
pub use levels::{CHANGES_MAX, ChangeError, LevelChange, Scope};
pub use writer::LogCounts;
