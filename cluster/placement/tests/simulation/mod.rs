//! A seeded simulation of whole nodes that run plain actors, through the public API.
//!
//! | File | Subject |
//! |---|---|
//! | `program` | The program on each node: a singleton with a name, and an actor in a group |
//! | `cluster` | Starts, stops and faults, and the checks that go with them |
//! | `cases` | One test for each rule |
//! | `calls` | Calls through the handle of a `Singleton` while it moves |
//! | `cycles`, `receptions` | Handovers of singletons that wait for their own callers |
//! | `floods` | Actors that wait for a sender on another node, which fills their mailboxes |
//! | `elections` | Candidacies that compete with the metadata for room, and lease providers that panic |
//! | `keyed` | The actors of a `Keyed`: their lives, their moves, and calls between them |
//! | `handoffs`, `tallies` | The state and the unhandled tells of an actor that moves; the actor for that |
//! | `topics`, `directory` | Topics across nodes; snapshots and watches of names and groups |
//! | `routes` | Group routers and names beside nodes that are dead or hang, and other types |
//! | `needless_waits` | Calls by name that no change of the directory could help |
//! | `leaves` | Tells through remote references, from and to a node that leaves |
//! | `stop_order` | The order in which singletons and placed children stop |
//! | `scale` | Many names, members and monitors on one node |
//! | `histories` | Random sequences of operations and faults |
//! | `holders` | Which nodes are ready and hold work, under broken links, pauses and failing starts |
//! | `quorum` | Founding, holding and yielding for singletons, keys and items, and the time of a failover |
//! | `hosts` | Hosts and keepers through shutdowns and deploys, and with many items |
//! | `keepers` | Keepers whose items are slow to start or stop, or fail |
//! | `trees` | A tree as a singleton, which exits, fails to start or hangs |
//! | `rooms` | Items that a keeper places, for those tests |
//! | `warnings` | The log of the simulated processes |
//! | `ledger` | Random calls over every route, and the rules for how each of them ends |
//!
//! The network and the processes are those of the test kit.

mod calls;
mod cases;
mod cluster;
mod cycles;
mod directory;
mod elections;
mod floods;
mod handoffs;
mod histories;
mod holders;
mod host_replies;
mod hosts;
mod keepers;
mod keyed;
mod leaves;
mod ledger;
mod needless_waits;
mod presence;
mod program;
mod quorum;
mod receptions;
mod rooms;
mod routes;
mod scale;
mod stop_order;
mod tallies;
mod topic_gaps;
mod topics;
mod trees;
mod warnings;

use treewarden_testkit::machines::process;
