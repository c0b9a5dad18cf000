//! Counts words on a cluster while parts of it crash. The result is exact.
//!
//! A launcher starts several node processes, on loopback or each in its own network namespace. Each
//! has a supervision tree of workers. One node, chosen as the cluster's singleton, also has the
//! coordinator: it reads the files, hands chunks to the workers of all nodes, and adds up the
//! answers.
//!
//! If a worker crashes or a node dies, its chunks go to other workers. If the coordinator's own
//! node dies, a successor starts from the beginning of the input, and reuses the counts that the
//! remaining nodes have kept. With `--lease`, two nodes never coordinate at the same time. With or
//! without a lease, a superseded coordinator's result is rejected by its fencing token.
//!
//! The modules are:
//!
//! - [`words`], [`tally`], [`plain`]: the definition of a word, the summing of counts, and the
//!   single-threaded reference count.
//! - [`input`], [`chunk`], [`output`]: selecting files, splitting them, and writing the counts.
//! - [`ledger`], [`term`], [`archive`], [`chaos`]: sans-I/O state for chunk deliveries, one
//!   coordinator's term, the counts cached for a successor, and the fault schedule.
//! - [`messages`], [`worker`], [`crew`], [`peers`], [`coordinator`]: the actors and the code that
//!   drives them.
//! - [`node`], [`neighbours`], [`node_process`]: a node, its membership view, and its process.
//! - [`leases`], [`results`]: the coordinator's lease, and the check of its fencing token.
//! - [`protocol`], [`processes`], [`hosts`], [`progress`], [`launcher`]: starting, controlling and
//!   monitoring the node processes.
//! - [`cli`], [`story`], [`report`], [`board`], [`console`]: the user interface.
//! - [`netns`]: network namespaces that simulate machines, also used by tests and benchmarks.
#![forbid(unsafe_code)]

pub mod archive;
pub mod blob;
pub mod board;
pub mod chaos;
pub mod chunk;
pub mod cli;
pub mod console;
pub mod coordinator;
pub mod crew;
mod cuts;
pub mod hosts;
pub mod input;
pub mod job_error;
pub mod launcher;
pub mod leases;
pub mod ledger;
pub mod messages;
pub mod neighbours;
pub mod netns;
pub mod node;
pub mod node_process;
pub mod output;
pub mod peers;
pub mod plain;
pub mod processes;
pub mod progress;
pub mod protocol;
mod pulse;
pub mod report;
pub mod results;
mod standstill;
pub mod story;
pub mod tally;
pub mod term;
pub mod words;
pub mod worker;
