//! The names and help texts of the built-in metrics.

use std::borrow::Cow;

use treewarden_runtime::{
    Criticality, MetricFamily,
    protection::{MetricValue, ProtectionSnapshot},
};

use crate::reading::{GroupReading, ProcessReading, Reading, WorkersReading};

type Label = (&'static str, Cow<'static, str>);

/// Returns the metrics of a reading. The caller merges families of the same name, and drops the
/// last series if there are too many.
pub(super) fn families(reading: &Reading) -> Vec<MetricFamily> {
    let mut families = groups(&reading.groups);
    families.push(dead_letters(reading));
    families.push(single(
        MetricFamily::gauge(
            "handlers_hung",
            "Abandoned handlers that still block a thread.",
        ),
        reading.handlers_hung as f64,
    ));

    families.push(single(
        MetricFamily::gauge("ready", "1 if /readyz returns 200."),
        f64::from(u8::from(reading.ready)),
    ));
    families.push(health_problems(reading));

    families.push(single(
        MetricFamily::counter(
            "events_total",
            "Recorded events of trees, links, members and protections.",
        ),
        reading.events as f64,
    ));
    families.push(single(
        MetricFamily::counter(
            "events_lost_total",
            "Events that were evicted from the buffer.",
        ),
        reading.events_forgotten as f64,
    ));

    families.extend(reading.workers.iter().flat_map(workers));
    families.extend(reading.process.iter().flat_map(process));
    // These are the metrics that components have registered with the system.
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

/// Returns the metrics about the scrape itself.
pub(super) fn own(reading: &Reading, series: usize, left_out: usize) -> [MetricFamily; 3] {
    [
        single(
            MetricFamily::gauge("scrape_seconds", "Time taken to read the metrics."),
            reading.took.as_secs_f64(),
        ),
        single(
            MetricFamily::gauge("series", "Series in this scrape."),
            series as f64,
        ),
        single(
            MetricFamily::gauge(
                "series_left_out",
                "Series omitted because of the limit of 1000.",
            ),
            left_out as f64,
        ),
    ]
}

fn single(family: MetricFamily, value: f64) -> MetricFamily {
    family.sample([], value)
}

/// Returns the metrics that have a `group` label, with samples for each group of actors.
fn groups(groups: &[GroupReading]) -> Vec<MetricFamily> {
    let label = |group: &GroupReading| -> Label { ("group", group.name.to_string().into()) };
    let per_group = |mut family: MetricFamily, value: &dyn Fn(&GroupReading) -> f64| {
        for group in groups {
            family.push([label(group)], value(group));
        }
        family
    };
    let per_group_and_label =
        |mut family: MetricFamily,
         label_name: &'static str,
         values: &dyn Fn(&GroupReading) -> Vec<(&'static str, u64)>| {
            for group in groups {
                for (label_value, count) in values(group) {
                    family.push(
                        [label(group), (label_name, label_value.into())],
                        count as f64,
                    );
                }
            }
            family
        };

    vec![
        per_group_and_label(
            MetricFamily::gauge("children", "Supervised children, by state."),
            "state",
            &|group| {
                vec![
                    ("running", group.running),
                    ("waiting", group.waiting),
                    ("stopped", group.stopped),
                ]
            },
        ),
        per_group(
            MetricFamily::counter("handled_total", "Messages passed to a handler."),
            &|group| group.totals.handled as f64,
        ),
        per_group(
            MetricFamily::counter("restarts_total", "Restarts of children."),
            &|group| group.totals.restarts as f64,
        ),
        per_group_and_label(
            MetricFamily::counter("exits_total", "Abnormal exits of children, by reason."),
            "reason",
            &|group| group.totals.exits.by_reason().to_vec(),
        ),
        per_group(
            MetricFamily::counter(
                "escalations_total",
                "Supervisors that exceeded their restart intensity.",
            ),
            &|group| group.totals.escalations as f64,
        ),
        per_group(
            MetricFamily::counter(
                "overruns_total",
                "Handlers that took longer than their budget.",
            ),
            &|group| group.totals.overruns as f64,
        ),
        per_group(
            MetricFamily::gauge("queued", "Messages queued in mailboxes."),
            &|group| group.queued as f64,
        ),
        per_group(
            MetricFamily::gauge(
                "queue_fullness_ratio",
                "Fill ratio of the fullest mailbox, where 1 is full.",
            ),
            &|group| group.queue_fullness,
        ),
        per_group(
            MetricFamily::gauge(
                "oldest_wait_seconds",
                "Age of the oldest message in mailboxes with load shedding.",
            ),
            &|group| group.oldest_wait.as_secs_f64(),
        ),
        per_group_and_label(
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
    let lag = MetricFamily::gauge(
        "runtime_lag_seconds",
        "Scheduling delay of an empty task, capped at one second.",
    );
    let busy = MetricFamily::counter(
        "runtime_busy_seconds_total",
        "Total busy time of all worker threads.",
    );
    let threads = MetricFamily::gauge("runtime_threads", "Worker threads of tokio.");
    let tasks = MetricFamily::gauge("runtime_tasks", "Live tasks.");
    let queue = MetricFamily::gauge("runtime_queue", "Tasks in the global run queue.");

    let main = |family: MetricFamily, value| family.sample([("runtime", "main".into())], value);
    vec![
        main(lag, workers.lag.as_secs_f64()),
        main(busy, workers.busy.as_secs_f64()),
        main(threads, workers.threads as f64),
        main(tasks, workers.tasks as f64),
        main(queue, workers.queued as f64),
    ]
}

/// Returns the process metrics. They have the standard Prometheus names, without our prefix.
fn process(process: &ProcessReading) -> Vec<MetricFamily> {
    let cpu = MetricFamily::counter("process_cpu_seconds_total", "CPU time of this process.");
    let memory = MetricFamily::gauge("process_resident_memory_bytes", "Resident memory.");
    let open_fds = MetricFamily::gauge("process_open_fds", "Open files, sockets included.");
    let max_fds = MetricFamily::gauge("process_max_fds", "Limit on open file descriptors.");
    let start_time = MetricFamily::gauge(
        "process_start_time_seconds",
        "Start of this process, as a Unix time.",
    );
    let build_info = MetricFamily::gauge(
        "build_info",
        "Always 1; the label has the Treewarden version.",
    );

    vec![
        single(cpu, process.cpu.as_secs_f64()),
        single(memory, process.resident_bytes as f64),
        single(open_fds, process.open_fds as f64),
        single(max_fds, process.max_fds as f64),
        single(start_time, process.start_time),
        build_info.sample([("version", env!("CARGO_PKG_VERSION").into())], 1.0),
    ]
}

/// Returns metrics such as `breaker_state`, with the protection's name as the only label.
///
/// Each sample gets its own family here. Families of the same name are merged later.
fn protections(protections: &[ProtectionSnapshot]) -> Vec<MetricFamily> {
    let mut families: Vec<MetricFamily> = Vec::new();
    let mut add = |family: MetricFamily, name: &str, value: f64| {
        let labels = [("name", Cow::from(name.to_owned()))];
        families.push(family.sample(labels, value));
    };

    for protection in protections {
        let state = MetricFamily::gauge(
            format!("{}_state", protection.kind),
            "0 if all calls pass, 1 if some do (half-open or at its limit), 2 if none do (open).",
        );
        add(state, &protection.name, f64::from(protection.passage as u8));

        for (figure, value) in &protection.figures {
            let name = format!("{}_{figure}", protection.kind);
            match value {
                MetricValue::Count(count) => {
                    let name = format!("{}_total", name.trim_end_matches("_total"));
                    let family = MetricFamily::counter(name, "A counter of this protection.");
                    add(family, &protection.name, *count as f64);
                }
                MetricValue::Gauge(value) => {
                    add(
                        MetricFamily::gauge(name, "A current value of this protection."),
                        &protection.name,
                        *value,
                    );
                }
                // `MetricValue` is non-exhaustive.
                _ => {}
            }
        }
    }

    families
}
