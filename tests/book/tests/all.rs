//! Runs the README's programs, and tests the helpers that the other tests share.

mod readme;
mod support;
