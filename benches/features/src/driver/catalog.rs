//! All rows, with their inputs, peers and budgets.
//!
//! In a cluster, the node `near` makes the calls. The systems `near` and `far` are a `Keyed` on that
//! node, `near-one` and `far-one` are a singleton, and `direct` is a reference to an actor on `far`.

use super::row::{Place, Row};
use crate::worker::cluster::{GROUP_SIZES, TOPIC_SIZES};

const KIB: u64 = 1024;
const MIB: u64 = 1024 * KIB;

/// Returns the rows in the order in which they run.
pub(crate) fn rows() -> Vec<Row> {
    let mut rows = Vec::new();
    calls(&mut rows);
    pools(&mut rows);
    spawns(&mut rows);
    limits(&mut rows);
    monitoring(&mut rows);
    topics(&mut rows);
    calls_in_a_cluster(&mut rows);
    payloads(&mut rows);

    // These are last, because the actors of their keys stay until the round ends.
    new_keys(&mut rows);
    rows
}

fn calls(rows: &mut Vec<Row>) {
    for verb in ["ask", "tell"] {
        for count in [1, 4000] {
            let label = format!("{verb}, {}", counted(count, "caller"));
            let row = Row::new(label, Place::Process, format!("{verb} @ {count}"));
            rows.push(
                row.own(&["client", "remote-client"])
                    .peers(&["tokio", "ractor"]),
            );
        }
    }

    for count in [1, 256] {
        let label = format!("http, {}", counted(count, "connection"));
        let row = Row::new(label, Place::Process, format!("http @ {count}"));
        rows.push(row.own(&["layer", "edge", "edge+logs"]).peers(&["tokio"]));
    }
}

fn pools(rows: &mut Vec<Row>) {
    for count in [4, 1000] {
        let label = format!("pool, {count} workers");
        let mut idle = Row::new(label, Place::Process, format!("pool @ {count}"))
            .own(&["round-robin", "least-loaded", "power-of-two", "by-key"])
            .peers(&["tokio"]);
        let label = format!("pool, {count} busy workers");
        let mut busy = Row::new(label, Place::Process, format!("busy-pool @ {count}"))
            .own(&["least-loaded"])
            .peers(&["round-robin"]);

        if count == 1000 {
            idle = idle.budget("least-loaded", "round-robin", 4.0);
            idle = idle.budget("by-key", "round-robin", 4.0);
            busy = busy.budget("least-loaded", "round-robin", 4.0);
        }
        rows.extend([idle, busy]);
    }

    for count in GROUP_SIZES {
        let label = format!("group router, {count} members");
        let row = Row::new(label, Place::Cluster, format!("group @ {count}"));
        let row = row.own(&["round-robin", "least-loaded", "by-key"]);
        rows.extend(row.erlang("far").and_with_tls());
    }
}

fn spawns(rows: &mut Vec<Row>) {
    for count in [0, 20_000] {
        let label = format!("spawn, beside {count} others");
        let row = Row::new(label, Place::Process, format!("spawn @ {count}"));
        let row = row.own(&["spawn", "spawn-once"]).peers(&["tokio"]);
        rows.push(row.budget("spawn", "tokio", 10.0));
    }

    for count in [0, 4000] {
        let label = format!("connection, beside {count} idle");
        let row = Row::new(label, Place::Process, format!("serve @ {count}"));
        rows.push(row.own(&["serve"]).peers(&["tokio"]));
    }

    let row = Row::new("child's life".into(), Place::Process, "child @".into())
        .own(&[
            "supervised",
            "supervised+fmt",
            "supervised+operate+logs",
            "unsupervised",
        ])
        .peers(&["tokio", "ractor"])
        .budget("supervised", "ractor", 0.5)
        .budget("supervised+operate+logs", "supervised", 1.3);
    rows.push(row);
}

fn limits(rows: &mut Vec<Row>) {
    for name in ["dependency", "admission"] {
        for count in [1, 1000] {
            let label = format!("{name}, {}", counted(count, "caller"));
            let row = Row::new(label, Place::Process, format!("{name} @ {count}"));
            rows.push(
                row.own(&[name])
                    .peers(&["tower"])
                    .budget(name, "tower", 1.5),
            );
        }
    }

    for count in [10, 100_000] {
        let label = format!("rate limit, {count} keys");
        let row = Row::new(label, Place::Process, format!("rate @ {count}"));
        rows.push(row.own(&["per-key"]).peers(&["map"]));
    }
}

fn monitoring(rows: &mut Vec<Row>) {
    let row = Row::new("watched ask".into(), Place::Process, "ask @ 1".into());
    let row = row.own(&["client+operate+logs", "client+spans+fmt", "observed"]);
    rows.push(row.peers(&["tokio+fmt"]));

    let row = Row::new("ask with a span".into(), Place::Process, "ask @ 1".into());
    let row = row.own(&["observed+fmt", "observed+operate+logs"]);
    rows.push(row.peers(&["span+fmt"]));

    for count in [1000, 100_000] {
        let label = format!("one scrape, {count} children");
        let row = Row::new(label, Place::Process, format!("scrape @ {count}"));
        rows.push(row.own(&["/metrics", "/api/state"]));
    }
}

fn topics(rows: &mut Vec<Row>) {
    for count in TOPIC_SIZES {
        for bytes in [16, KIB] {
            let input = format!("{}, {}", counted(count, "subscriber"), size(bytes));
            let template = format!("topic @ {count} {bytes}");
            let row = Row::new(format!("topic, {input}"), Place::Process, template);
            rows.push(row.own(&["topic"]).peers(&["tokio"]));

            let template = format!("fanout @ {count} {bytes}");
            let row = Row::new(format!("cluster topic, {input}"), Place::Cluster, template);
            rows.extend(row.own(&["topic"]).erlang("far").and_with_tls());
        }
    }

    for (count, bytes) in [(1, 16), (1000, KIB)] {
        let label = format!("presence, {}, {}", counted(count, "member"), size(bytes));
        let row = Row::new(label, Place::Cluster, format!("presence @ {count} {bytes}"));
        rows.extend(row.own(&["watch"]).and_with_tls());
    }
}

fn calls_in_a_cluster(rows: &mut Vec<Row>) {
    let row = |label: &str, template: &str| Row::new(label.into(), Place::Cluster, template.into());

    for count in [1, 64] {
        let callers = counted(count, "caller");
        let keyed = format!("keyed @ {count}");
        let near = row(&format!("keyed ask, same node, {callers}"), &keyed).own(&["near"]);
        let near = near
            .erlang("near")
            .peer_in("tokio", Place::Process, "tokio");
        rows.push(near.budget("near", "Erlang", 0.5));
        let far = row(&format!("keyed ask, other node, {callers}"), &keyed);
        rows.extend(far.own(&["far"]).erlang("far").and_with_tls());

        let named = format!("named @ {count}");
        let near = row(&format!("singleton ask, same node, {callers}"), &named);
        rows.push(near.own(&["near-one"]).erlang("near"));
        let far = row(&format!("singleton ask, other node, {callers}"), &named);
        rows.extend(far.own(&["far-one", "direct"]).erlang("far").and_with_tls());
    }

    let tells = [
        ("keyed tell", "keyed-tell @", "near", "far"),
        ("singleton tell", "named-tell @", "near-one", "far-one"),
    ];
    for (name, template, near, far) in tells {
        let near = row(&format!("{name}, same node"), template).own(&[near]);
        rows.push(near.erlang("near"));
        let far = row(&format!("{name}, other node"), template).own(&[far]);
        rows.extend(far.erlang("far").and_with_tls());
    }
}

fn payloads(rows: &mut Vec<Row>) {
    for kind in ["text", "vec", "bytes", "rows", "json", "tagged"] {
        for bytes in [16, KIB, 64 * KIB, MIB] {
            let row = |name: &str, workload: &str| {
                let label = format!("{name}, {kind}, {}", size(bytes));
                Row::new(
                    label,
                    Place::Cluster,
                    format!("{workload} @ {kind} {bytes}"),
                )
            };
            let mut tell = row("remote tell", "send").own(&["direct"]);
            let mut echo = row("remote echo", "echo").own(&["direct", "far"]);

            if bytes == 64 * KIB {
                echo = echo.own(&["far-one"]);
                echo = echo
                    .budget("far", "direct", 1.2)
                    .budget("far-one", "direct", 1.2);
            }
            if bytes == MIB && matches!(kind, "text" | "vec") {
                tell = tell.budget("direct", "Erlang", 1.0);
            }
            if bytes >= KIB && matches!(kind, "json" | "tagged") {
                tell = tell.budget("direct", "tcp", 1.3);
                echo = echo.budget("direct", "tcp", 1.3);
            }

            // TLS does not depend on the type of a payload, so the cheapest to encode shows it best.
            for row in [tell, echo] {
                let row = row.peers(&["tcp"]).erlang("far");
                if kind == "bytes" {
                    rows.extend(row.and_with_tls());
                } else {
                    rows.push(row);
                }
            }

            if bytes == KIB || bytes == 64 * KIB {
                rows.push(
                    row("keyed echo, same node", "echo")
                        .own(&["near"])
                        .erlang("near"),
                );
            }
        }
    }
}

fn new_keys(rows: &mut Vec<Row>) {
    for count in [10_000, 100_000] {
        let mut row = Row::new(
            format!("{count} keys"),
            Place::Process,
            format!("many @ {count}"),
        )
        .own(&["keyed"])
        .peer_in("Erlang", Place::ErlangProcess, "near")
        .peers(&["tokio"]);
        row.shows_memory = true;
        if count == 10_000 {
            row = row.budget("keyed", "Erlang", 1.0);
        }
        rows.push(row);
    }

    for (count, bytes) in [(20_000, 16), (2000, 64 * KIB)] {
        let label = format!("handoff, {count} keys, {}", size(bytes));
        let row = Row::new(label, Place::Process, format!("handoff @ {count} {bytes}"));
        rows.extend(row.own(&["leave"]).and_with_tls());
    }

    for count in [1, 64] {
        let row = |node: &str, place: &str| {
            let label = format!("first call, {place}, {}", counted(count, "caller"));
            let row = Row::new(label, Place::Cluster, format!("first @ {count}"));
            let row = row.own(&[node]).erlang(node);
            if count > 1 {
                return row;
            }
            row.peer_in(
                "Erlang global",
                Place::ErlangCluster,
                &format!("{node} global"),
            )
        };
        rows.push(row("near", "same node").peer_in("tokio", Place::Process, "tokio"));
        rows.extend(row("far", "other node").and_with_tls());
    }
}

fn counted(count: u64, noun: &str) -> String {
    match count {
        1 => format!("1 {noun}"),
        _ => format!("{count} {noun}s"),
    }
}

fn size(bytes: u64) -> String {
    match bytes {
        MIB.. => format!("{} MiB", bytes / MIB),
        KIB..MIB => format!("{} KiB", bytes / KIB),
        _ => format!("{bytes} B"),
    }
}
