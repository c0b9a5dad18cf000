//! Cargo requires a target, but this package only selects features; see its manifest.

fn main() {}
