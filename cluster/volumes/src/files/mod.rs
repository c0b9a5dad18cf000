//! The content of a volume: append-only files, in folders that have one writer each.
//!
//! | file | subject |
//! |---|---|
//! | `state` | the replicated state: names, lengths and writers (sans-I/O) |
//! | `checksums` | the checksums of one file on one replica (sans-I/O) |
//! | `tally` | which bytes replace a block that failed verification (sans-I/O) |
//! | `local` | one file on the disk of a replica |
//! | `suspects` | the blocks that await repair or confirmation (sans-I/O) |
//! | `disk` | all files of a replica |

pub(crate) mod checksums;
pub(crate) mod disk;
pub(crate) mod local;
pub(crate) mod state;
pub(crate) mod suspects;
pub(crate) mod tally;
