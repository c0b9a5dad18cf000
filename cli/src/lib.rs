//! What the `treewarden` command does, as a library: other programs of a project can make the same files.
//!
//! **Maturity: beta.** It is complete, but still being hardened.
//!
//! | module | command |
//! |---|---|
//! | [`member`] | `treewarden member`: a member of a cluster that prints what it sees |
//! | [`certs`] | `treewarden certs`: an authority, node certificates and a gossip key for a development cluster |
//! | [`check`] | `treewarden check`: reads a node's file of settings as a start would |
//! | [`store`] | `treewarden store`: looks at stores, checks them, backs them up and restores them |
//! | [`voters`] | `treewarden voters`: looks at the voters of a replicated store, and changes them |
//! | [`chaos`] | `treewarden chaos`: breaks a running service on purpose, and reports what came of it |
//! | [`new`] | `treewarden new`: writes a small service that builds |
//! | [`act`] | `treewarden act`: restarts, resizes and changes parts of a running service |
//! | [`audit`] | `treewarden audit`: lists weak places of running services |
//! | [`entities`] | `treewarden entities`: the entities of a running service, and where a key lives |
//! | [`top`] | `treewarden top`: what a service does, in a terminal |

#![forbid(unsafe_code)]

pub mod act;
pub mod audit;
pub mod certs;
pub mod chaos;
pub mod check;
pub mod entities;
pub mod member;
pub mod new;
pub mod store;
pub mod top;
pub mod voters;
mod words;
