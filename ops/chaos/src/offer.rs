//! Registers the fault metrics, and the actions at the path `faults`.
//!
//! Operators use `start` to start a fault, and `stop` to end all faults. Experiments use `plan`,
//! `begin`, `renew` and `end` for the faults of a run, which they must keep renewing.

use std::{future::ready, sync::Arc};

use treewarden_runtime::{Action, ActionOrder, Failure, MetricFamily, System};

use crate::{attached::BeginError, effect, keeper::Shared, order::Order};

/// The path of the actions.
pub(crate) const PATH: &str = "faults";

pub(crate) fn offer(system: &System, shared: &Arc<Shared>) {
    register_metrics(system, shared);
    register_actions(system, shared);
}

fn register_metrics(system: &System, shared: &Arc<Shared>) {
    let figures = Arc::downgrade(shared);
    system.metrics().add(move || {
        let mut active = MetricFamily::gauge("faults_active", "Injected faults that are active.");
        let mut effects = MetricFamily::counter(
            "faults_felt_total",
            "Times that an injected fault had an effect.",
        );
        for (kind, count, times) in figures.upgrade()?.figures() {
            active.push([("fault", kind.into())], count as f64);
            effects.push([("fault", kind.into())], times as f64);
        }
        Some(vec![active, effects])
    });
}

fn register_actions(system: &System, shared: &Arc<Shared>) {
    let offered = Arc::downgrade(shared);
    // The system calls this closure whenever it needs the actions, so the texts show the faults
    // that are active at that time.
    system.actions().add(move || {
        let shared = offered.upgrade()?;
        let active = shared.active();
        let (current_value, under_way) = match active.len() {
            0 => ("none".to_owned(), "None is active.".to_owned()),
            _ => (active.join("; "), format!("Active: {}.", active.join("; "))),
        };

        let start = action(
            &shared,
            "start",
            "Injects a fault. It expires automatically, and `stop` ends it immediately.",
            start,
        );
        let start = start.input(
            "a fault, such as: slow path=/app/mail by=200ms for=60s",
            &current_value,
        );

        let stop = format!("Ends all faults immediately. {under_way}");
        let stop = action(&shared, "stop", stop, |shared, _| {
            // `None` includes the faults of running experiments.
            Ok(match shared.end_all(None) {
                0 => "there was no fault".into(),
                count => format!("ended {count}"),
            })
        });

        // Experiments call these four, and operators do not see them, so they need no description.
        // `renew` and `end` take the ID of a run, and return the number of its faults.
        let plan = action(&shared, "plan", "", plan).for_programs();
        let begin = action(&shared, "begin", "", start_of_run).for_programs();
        let renew = action(&shared, "renew", "", |shared, order| {
            Ok(shared.renew(&order.value).to_string())
        });
        let end = action(&shared, "end", "", |shared, order| {
            Ok(shared.end_all(Some(&order.value)).to_string())
        });

        Some(vec![
            start,
            stop,
            plan,
            begin,
            renew.for_programs(),
            end.for_programs(),
        ])
    });
}

type Do = fn(&Arc<Shared>, &ActionOrder) -> Result<String, Failure>;

fn action(shared: &Arc<Shared>, verb: &'static str, effect: impl Into<String>, act: Do) -> Action {
    let shared = shared.clone();
    Action::new(PATH, verb, effect, move |order| ready(act(&shared, &order)))
}

fn start(shared: &Arc<Shared>, order: &ActionOrder) -> Result<String, Failure> {
    let wanted: Order = order.value.parse()?;
    if wanted.run.is_some() {
        return Err(Failure::msg("run: only experiments may set this field"));
    }
    begin(shared, &wanted, &order.by)
}

fn start_of_run(shared: &Arc<Shared>, order: &ActionOrder) -> Result<String, Failure> {
    let wanted: Order = order.value.parse()?;
    match wanted.run {
        Some(_) => begin(shared, &wanted, &order.by),
        None => Err(Failure::msg(
            "run: it is missing; an experiment has to renew its faults",
        )),
    }
}

fn begin(shared: &Arc<Shared>, wanted: &Order, by: &str) -> Result<String, Failure> {
    let begun = shared.begin(&system(shared)?, wanted, by)?;
    Ok(begun.text)
}

fn plan(shared: &Arc<Shared>, order: &ActionOrder) -> Result<String, Failure> {
    let wanted: Order = order.value.parse()?;
    let plan = effect::plan(shared, &system(shared)?, &wanted).map_err(BeginError::Refused)?;
    Ok(plan.text)
}

fn system(shared: &Shared) -> Result<System, Failure> {
    let gone = || Failure::msg("the system is gone");
    shared.system.upgrade().ok_or_else(gone)
}
