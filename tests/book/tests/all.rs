//! Tests the helpers that the other tests share.

mod support;
