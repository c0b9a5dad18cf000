//! This crate only selects features; see its manifest.
