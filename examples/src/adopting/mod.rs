//! A service as many are, before and after its background loops became children of a tree. `docs/guides/embedding.md` goes through the steps.
//!
//! | file | subject |
//! |---|---|
//! | `before` | the service on tokio alone |
//! | `after` | the same with a tree |
//! | `shop` | what both have in common: the database, the loops, the routes |

pub mod after;
pub mod before;
pub mod shop;
