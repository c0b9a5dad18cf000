//! The integration tests of this crate. They share one binary, because each further binary would
//! compile the generic code again.

mod links;
