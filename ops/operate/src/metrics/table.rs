//! Which figure has which name.

use std::borrow::Cow;

use treewarden_runtime::{
    Criticality, MetricFamily,
    protection::{Figure, ProtectionSnapshot},
};

use crate::reading::{GroupReading, ProcessReading, Reading, WorkersReading};

type Label = (&'static str, Cow<'static, str>);

pub(super) fn families(reading: &Reading) -> Vec<MetricFamily> {
    let mut families = groups(&reading.groups);
    families.push(dead_letters(reading));
    families.push(single(
        MetricFamily::gauge(
            "handlers_hung",
            "Handlers that were given up and still hold a thread.",
        ),
        reading.handlers_hung as f64,
    ));
    families.push(single(
        MetricFamily::gauge(
            "ready",
            "Whether this node wants new work: 1 if /readyz says so.",
        ),
        f64::from(u8::from(reading.ready)),
    ));
    families.push(health_problems(reading));
    families.push(single(
        MetricFamily::counter(
            "events_total",
            "Events of trees, links, members and guards of calls.",
        ),
        reading.events as f64,
    ));
    families.push(single(
        MetricFamily::counter(
            "events_lost_total",
            "Events that were forgotten to make room for others.",
        ),
        reading.events_forgotten as f64,
    ));
    families.extend(reading.workers.iter().flat_map(workers));
    families.extend(reading.process.iter().flat_map(process));
    families.extend(reading.parts.iter().cloned());
    families.extend(protections(&reading.protections));
    families
}

fn health_problems(reading: &Reading) -> MetricFamily {
    let mut family = MetricFamily::gauge("health_problems", "Problems that health checks report.");
    for (status, blocks) in [("not_ready", true), ("degraded", false)] {
        let problems = reading.problems.iter();
        let count = problems.filter(|problem| problem.blocks_readiness == blocks);
        family.push([("status", status.into())], count.count() as f64);
    }
    family
}

/// Figures of the scrape itself.
pub(super) fn own(reading: &Reading, series: usize, left_out: usize) -> [MetricFamily; 3] {
    [
        single(
            MetricFamily::gauge("scrape_seconds", "How long it took to read these figures."),
            reading.took.as_secs_f64(),
        ),
        single(
            MetricFamily::gauge("series", "How many series this scrape has."),
            series as f64,
        ),
        single(
            MetricFamily::gauge(
                "series_left_out",
                "How many series were left out: there are more than 1000.",
            ),
            left_out as f64,
        ),
    ]
}

fn single(family: MetricFamily, value: f64) -> MetricFamily {
    family.sample([], value)
}

fn groups(groups: &[GroupReading]) -> Vec<MetricFamily> {
    let label = |group: &GroupReading| -> Label { ("group", group.name.to_string().into()) };
    let of = |mut family: MetricFamily, value: &dyn Fn(&GroupReading) -> f64| {
        for group in groups {
            family.push([label(group)], value(group));
        }
        family
    };
    let by = |mut family: MetricFamily,
              name: &'static str,
              values: &dyn Fn(&GroupReading) -> Vec<(&'static str, u64)>| {
        for group in groups {
            for (value, count) in values(group) {
                family.push([label(group), (name, value.into())], count as f64);
            }
        }
        family
    };
    vec![
        by(
            MetricFamily::gauge("children", "Children of supervisors, by what they do."),
            "state",
            &|group| {
                vec![
                    ("running", group.running),
                    ("waiting", group.waiting),
                    ("stopped", group.stopped),
                ]
            },
        ),
        of(
            MetricFamily::counter("handled_total", "Messages that were taken into a handler."),
            &|group| group.totals.handled as f64,
        ),
        of(
            MetricFamily::counter("restarts_total", "Restarts of children."),
            &|group| group.totals.restarts as f64,
        ),
        by(
            MetricFamily::counter(
                "exits_total",
                "Ends of children other than in order, by reason.",
            ),
            "reason",
            &|group| group.totals.exits.by_reason().to_vec(),
        ),
        of(
            MetricFamily::counter(
                "escalations_total",
                "How often a supervisor gave up, because its children failed too often.",
            ),
            &|group| group.totals.escalations as f64,
        ),
        of(
            MetricFamily::counter(
                "overruns_total",
                "Handlers that took longer than their budget.",
            ),
            &|group| group.totals.overruns as f64,
        ),
        of(
            MetricFamily::gauge("queued", "Messages that wait in mailboxes."),
            &|group| group.queued as f64,
        ),
        of(
            MetricFamily::gauge(
                "queue_fullness_ratio",
                "The fullest mailbox of a child: 1 is full.",
            ),
            &|group| group.queue_fullness,
        ),
        of(
            MetricFamily::gauge(
                "oldest_wait_seconds",
                "How long the oldest message has waited, in mailboxes that shed.",
            ),
            &|group| group.oldest_wait.as_secs_f64(),
        ),
        by(
            MetricFamily::counter(
                "given_up_total",
                "Messages that a mailbox refused or shed, by class.",
            ),
            "class",
            &|group| {
                let shed = group.totals.shed;
                vec![
                    ("sheddable", shed.sheddable),
                    ("default", shed.default),
                    ("critical", shed.critical),
                ]
            },
        ),
    ]
}

fn dead_letters(reading: &Reading) -> MetricFamily {
    let mut family = MetricFamily::counter(
        "dead_letters_total",
        "Messages that were not handled, by reason and class.",
    );
    for (reason, class, count) in &reading.dead_letters {
        let class = match class {
            Criticality::Sheddable => "sheddable",
            Criticality::Default => "default",
            Criticality::Critical => "critical",
        };
        let labels = [("reason", reason.kind().into()), ("class", class.into())];
        family.push(labels, *count as f64);
    }
    family
}

fn workers(workers: &WorkersReading) -> Vec<MetricFamily> {
    let main = |family: MetricFamily, value| family.sample([("runtime", "main".into())], value);
    vec![
        main(
            MetricFamily::gauge(
                "runtime_lag_seconds",
                "How long an empty task waited to be polled; a second at most.",
            ),
            workers.lag.as_secs_f64(),
        ),
        main(
            MetricFamily::counter(
                "runtime_busy_seconds_total",
                "How long all worker threads together were busy.",
            ),
            workers.busy.as_secs_f64(),
        ),
        main(
            MetricFamily::gauge("runtime_threads", "Worker threads of tokio."),
            workers.threads as f64,
        ),
        main(
            MetricFamily::gauge("runtime_tasks", "Tasks that exist."),
            workers.tasks as f64,
        ),
        main(
            MetricFamily::gauge(
                "runtime_queue",
                "Tasks that wait for a thread, in the common queue.",
            ),
            workers.queued as f64,
        ),
    ]
}

/// With the names that all programs have for them, and so without our prefix.
fn process(process: &ProcessReading) -> Vec<MetricFamily> {
    vec![
        single(
            MetricFamily::counter(
                "process_cpu_seconds_total",
                "Processor time of this process.",
            ),
            process.cpu.as_secs_f64(),
        ),
        single(
            MetricFamily::gauge("process_resident_memory_bytes", "Memory in use."),
            process.resident_bytes as f64,
        ),
        single(
            MetricFamily::gauge("process_open_fds", "Open files, sockets included."),
            process.open_fds as f64,
        ),
        single(
            MetricFamily::gauge("process_max_fds", "How many files may be open."),
            process.max_fds as f64,
        ),
        single(
            MetricFamily::gauge(
                "process_start_time_seconds",
                "When this process began, since 1970.",
            ),
            process.start_time,
        ),
        MetricFamily::gauge("build_info", "1, with the version of Treewarden.")
            .sample([("version", env!("CARGO_PKG_VERSION").into())], 1.0),
    ]
}

/// `breaker_state`, `limiter_in_flight`, ...: by kind and figure, with the name as the only label.
fn protections(protections: &[ProtectionSnapshot]) -> Vec<MetricFamily> {
    let mut families: Vec<MetricFamily> = Vec::new();
    let mut add = |family: MetricFamily, name: &str, value: f64| {
        let labels = [("name", Cow::from(name.to_owned()))];
        families.push(family.sample(labels, value));
    };
    for seen in protections {
        let state = MetricFamily::gauge(
            format!("{}_state", seen.kind),
            "What it lets pass: 0 all, 1 some (half-open, at its limit), 2 nothing (open).",
        );
        add(state, &seen.name, f64::from(seen.passage as u8));
        for (figure, value) in &seen.figures {
            let name = format!("{}_{figure}", seen.kind);
            match value {
                Figure::Count(count) => {
                    let name = format!("{}_total", name.trim_end_matches("_total"));
                    let family = MetricFamily::counter(name, "Since the start.");
                    add(family, &seen.name, *count as f64);
                }
                Figure::Gauge(value) => {
                    add(
                        MetricFamily::gauge(name, "As it is now."),
                        &seen.name,
                        *value,
                    );
                }
                _ => {}
            }
        }
    }
    families
}
