//! Delivers the records of each queue: messages, timers, outbox calls and activities.
//!
//! A [`dispatcher`] drives the scheduler of each queue. Everything that is particular to a kind of
//! work is in one file of [`kinds`].

mod activity;
mod attempt;
pub(crate) mod census;
mod compaction;
mod dispatcher;
mod endings;
mod handover;
pub(crate) mod kinds;
pub(crate) mod listing;
pub(crate) mod monitor;
mod replies;
mod schedules;
mod slots;
#[cfg(test)]
mod tests;
mod worker;

use std::sync::Arc;

use self::attempt::Departure;
use self::kinds::work_of;
use crate::deployment::Wiring;
use crate::entity::{Functions, Outboxes};
use crate::tables::{Declarations, Messaging, Schedules};

/// The work that a program has added.
#[derive(Default)]
pub(crate) struct Program {
    pub(crate) outboxes: Outboxes,
    pub(crate) functions: Functions,
    pub(crate) schedules: Schedules,
}

/// Adds the tables, their workers, the metrics and the health check to an app.
pub(crate) fn install(wiring: &mut Wiring, program: Program) {
    let shared = wiring.shared.clone();
    let functions = Arc::new(program.functions);
    let outboxes = Arc::new(program.outboxes);
    let declared = Declarations {
        queues: outboxes.queues().chain(functions.queues()).collect(),
        outcomes: functions.outcomes(),
        schedules: program.schedules,
    };
    let policy_of = |kind| work_of(kind).policy();
    let messaging = Messaging::new(&shared, &wiring.config.settings, declared, policy_of);
    crate::tables::install(wiring, &messaging);
    monitor::register(&shared, &messaging, functions.clone());
    wiring.provide(outboxes);
    wiring.provide(functions);
    attempt::serve(wiring);
    handover::serve(wiring);
    kinds::activities::serve(wiring);
    replies::serve(wiring);
    slots::serve(wiring);
    schedules::install(wiring, &messaging.declared.schedules);
    let work = move |ranges, store, leaving| {
        worker::serve(shared.clone(), ranges, store, Departure(leaving))
    };
    wiring
        .deployment
        .for_each_store_gracefully("messaging", work);
}
