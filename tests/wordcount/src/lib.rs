//! Counts words on a cluster while parts of it crash. The result is exact.
//!
//! A launcher starts several node processes, on loopback or each in its own network namespace. Each has a supervision
//! tree of workers. One node, chosen as the cluster's singleton, also has the coordinator: it reads the files, hands
//! chunks to the workers of all nodes, and adds up the answers.
//!
//! If a worker crashes or a node dies, its chunks go to other workers. If the coordinator's own node dies, another one
//! starts from the beginning of the input, and reuses the counts that the remaining nodes have kept. With `--lease` no
//! two coordinate at the same time, and in any case the result of whoever comes too late is refused by its token.
//!
//! | module | what |
//! |---|---|
//! | [`words`], [`tally`], [`plain`] | what a word is, how counts are added, and the plain count to compare with |
//! | [`input`], [`chunk`], [`output`] | which files, how they are cut, and where the counts go |
//! | [`ledger`], [`term`], [`archive`], [`chaos`] | pure: where every chunk is; what one coordinator knows; what nodes keep for the next one; what is broken when |
//! | [`messages`], [`worker`], [`crew`], [`peers`], [`coordinator`] | the actors, and who drives them |
//! | [`node`], [`neighbours`], [`node_process`] | one node, what it sees of the others, and its program |
//! | [`leases`], [`results`] | who grants the lease of the coordinator, and what checks its token |
//! | [`protocol`], [`processes`], [`hosts`], [`progress`], [`launcher`] | the processes, where they live, and who starts, kills and hears them |
//! | [`cli`], [`story`], [`report`], [`board`], [`console`] | what a person types and sees |
//! | [`netns`] | network namespaces as machines, also for tests and benchmarks |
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
