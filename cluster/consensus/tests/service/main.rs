//! What nodes promise to those who use the replicated store: real nodes, sockets and files, in one process.
#![allow(missing_docs)]

mod beginning;
mod calls;
mod damage;
mod kills;
mod lab;
mod operator;
mod readiness;
mod watches;
