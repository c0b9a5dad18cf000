//! One entry point for durable services.
