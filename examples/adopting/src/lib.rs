//! A typical service, [`before`] and [`after`] its background loops became children of a
//! supervision tree. Both versions use the database, loops and routes in [`shop`].
//!
//! [Embedding in a tokio application](https://github.com/treewarden/treewarden/blob/main/docs/guides/embedding.md)
//! explains each step.

pub mod after;
pub mod before;
pub mod shop;
