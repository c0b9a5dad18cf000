//! Exports spans over OTLP/HTTP.
//!
//! A finished span goes into a bounded queue, or is dropped and counted if the queue is full. One
//! thread sends batches. A failed batch is dropped and counted, and the thread backs off.

mod batches;
mod convert;
mod http;
mod shell;

pub use shell::{Otlp, OtlpBuilder, OtlpCounts, OtlpError};
