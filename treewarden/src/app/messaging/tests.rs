//! Tests of the sans-I/O state machines.
