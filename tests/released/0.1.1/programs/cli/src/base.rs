//! Stands in for `treewarden-base`, whose hidden HTTP client these tests use. The client has moved.

pub use treewarden_chaos::client as page;
