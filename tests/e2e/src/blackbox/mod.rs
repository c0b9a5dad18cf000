//! A black-box test of a durable sharded cluster, in the style of Jepsen.
//!
//! The driver starts real processes of `test_node`, which use only the public
//! API. Clients read and write through all nodes while the driver injects one fault after another.
//! After each fault, every key must accept a write again and every replica must return. At the end,
//! the driver kills all nodes, reads every key and checks that the recorded history is linearizable.
//! In an app, each append must also have sent one message, fired one timer and reached an outbox and
//! a view.
//!
//! The seed determines the operations, the victims and the damage. It does not determine the timing
//! of the processes, so a rare failure may need several runs to reappear.
//!
//! | file | subject |
//! |---|---|
//! | `protocol` | the messages between the driver and a node |
//! | `driver` | the processes, the clients and the history |
//! | `faults` | the faults, and the recovery that is required after each |
//! | `damage` | damage to files |
//! | `machine` | sick disks and wrong clocks |
//! | `database` | faults of PostgreSQL |
//! | `wire/` | faults between the nodes and PostgreSQL |
//! | `effects` | the checks of an app's effects and idempotency keys |
//! | `checker` | the linearizability check |

mod checker;
mod damage;
mod database;
mod deployment;
mod driver;
mod effects;
mod faults;
mod machine;
mod protocol;
mod wire;

pub use checker::{Anomaly, AnomalyKind, Operation, check};
pub use deployment::Deployment;
pub use driver::{Access, Driver};
pub use effects::KeyedAppend;
pub use faults::{FAULTS, Fault};
pub use protocol::{
    ALONE, Call, DELIVERED_FILE, Effects, FED_FILE, HOLD_FILE, INBOX_SCHEMA, Key, LIST_EXPORT,
    LISTS_FILE, ListStep, MIRROR_EXPORT, Outcome, Request, SAVED_FILE, SLOWDOWN, Step,
    TARGET_CONNECTIONS, TARGET_URL, VOLUMES, has_idempotency_key,
};
