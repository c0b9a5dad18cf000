//! Spans on their way to a collector, over OTLP/HTTP.
//!
//! Rules. Whoever ends a span puts it into a bounded queue and goes on; if there is no room, the span is dropped and counted. One thread takes
//! batches out and sends them. A batch that the collector does not take is dropped and counted, and the thread pauses, longer each time.
//!
//! | file | subject |
//! |---|---|
//! | `batches` | when which spans are sent: the decisions |
//! | `shell` | the queue, the thread, the counters |
//! | `convert` | spans as the protocol has them |
//! | `http` | the protocol's requests by way of our client |

mod batches;
mod convert;
mod http;
mod shell;

pub use shell::{Otlp, OtlpBuilder, OtlpCounts, OtlpError};
