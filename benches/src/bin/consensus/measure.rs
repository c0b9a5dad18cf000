//! Runs the rounds, alternating between the systems.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use treewarden_bench_support::stats::median;

use crate::cli::Plan;
use crate::etcd::Etcd;
use crate::load::{Figures, Kind, Outcome, System, drive};
use crate::report::{Row, Unit};
use crate::treewarden::Treewarden;

const CLIENTS: [usize; 3] = [1, 64, 256];
const RENEWING: usize = 64;

/// The key of a row, which sorts in report order: workload, clients, unit, system.
pub(crate) type Key = (Kind, usize, Unit, System);

pub(crate) fn run(plan: &Plan) -> Outcome<Vec<Row>> {
    let runtime = tokio::runtime::Builder::new_multi_thread()
        .worker_threads(2)
        .enable_all()
        .build()?;
    runtime.block_on(measure(plan))
}

async fn measure(plan: &Plan) -> Outcome<Vec<Row>> {
    let directory =
        tempfile::TempDir::with_prefix_in("consensus-", std::env::temp_dir().canonicalize()?)?;
    let is_wanted = |system| plan.system.is_none_or(|wanted| wanted == system);
    let mut treewarden = if is_wanted(System::Treewarden) {
        Some(Treewarden::start().await?)
    } else {
        None
    };
    let mut etcd = None;
    if is_wanted(System::Etcd) {
        match Etcd::start(directory.path()).await {
            Ok(started) => etcd = Some(started),
            Err(why) => println!("etcd is left out: {why}"),
        }
    }
    let time = Duration::from_millis(if plan.quick { 1000 } else { 2000 });
    let is_asked_for = |kind| plan.only.is_none_or(|only| only == kind);
    let mut found: BTreeMap<Key, Vec<f64>> = BTreeMap::new();
    let mut add = |kind, clients, system, figures: &[(Unit, f64)]| {
        for (unit, value) in figures {
            let key = (kind, clients, *unit, system);
            found.entry(key).or_default().push(*value);
        }
    };
    for round in 1..=plan.rounds {
        eprintln!("round {round} of {}", plan.rounds);
        for (kind, clients) in loads().filter(|(kind, _)| is_asked_for(*kind)) {
            if let Some(treewarden) = &treewarden {
                let figures = drive(treewarden.clients(clients), kind, time).await?;
                add(kind, clients, System::Treewarden, &units(figures));
            }
            if let Some(etcd) = &etcd {
                let figures = drive(etcd.clients(clients).await?, kind, time).await?;
                add(kind, clients, System::Etcd, &units(figures));
            }
        }
        if is_asked_for(Kind::Idle) {
            let processes = treewarden
                .iter()
                .map(|cluster| (System::Treewarden, cluster.processes()));
            let processes: Vec<_> = processes
                .chain(
                    etcd.iter()
                        .map(|cluster| (System::Etcd, cluster.processes())),
                )
                .collect();
            // Let the work from earlier requests finish.
            tokio::time::sleep(Duration::from_millis(500)).await;
            let before: Vec<f64> = processes.iter().map(|(_, all)| busy_ms(all)).collect();
            let begun = Instant::now();
            tokio::time::sleep(time).await;
            for ((system, all), before) in processes.iter().zip(before) {
                let busy = busy_ms(all) - before;
                let share = busy / all.len() as f64 / begun.elapsed().as_secs_f64() / 10.0;
                add(Kind::Idle, 0, *system, &[(Unit::PercentOfACore, share)]);
            }
        }
        if is_asked_for(Kind::Failover) {
            if let Some(treewarden) = &mut treewarden {
                let took = treewarden.failover().await?.as_secs_f64() * 1e3;
                add(Kind::Failover, 0, System::Treewarden, &[(Unit::P50, took)]);
            }
            if let Some(etcd) = &mut etcd {
                let took = etcd.failover().await?.as_secs_f64() * 1e3;
                add(Kind::Failover, 0, System::Etcd, &[(Unit::P50, took)]);
            }
        }
    }
    Ok(rows(found))
}

fn loads() -> impl Iterator<Item = (Kind, usize)> {
    let puts = CLIENTS.map(|clients| (Kind::Put, clients));
    let leases = CLIENTS.map(|clients| (Kind::Lease, clients));
    puts.into_iter()
        .chain(leases)
        .chain([(Kind::Renew, RENEWING)])
}

fn units(figures: Figures) -> [(Unit, f64); 3] {
    [
        (Unit::PerSecond, figures.per_second),
        (Unit::P50, figures.p50_ms),
        (Unit::P99, figures.p99_ms),
    ]
}

/// Returns the total CPU time of all threads of these processes.
fn busy_ms(processes: &[u32]) -> f64 {
    let of_one = |process: &u32| -> f64 {
        let Ok(threads) = std::fs::read_dir(format!("/proc/{process}/task")) else {
            return 0.0;
        };
        let run_ns = threads.flatten().filter_map(|thread| {
            let account = std::fs::read_to_string(thread.path().join("schedstat")).ok()?;
            account.split(' ').next()?.parse::<f64>().ok()
        });
        run_ns.sum::<f64>() / 1e6
    };
    processes.iter().map(of_one).sum()
}

fn rows(found: BTreeMap<Key, Vec<f64>>) -> Vec<Row> {
    let medians: BTreeMap<Key, f64> = found
        .into_iter()
        .map(|(key, values)| (key, median(values).expect("each key has a value")))
        .collect();
    let row = |(&(kind, clients, unit, system), &median): (&Key, &f64)| {
        let etcd = medians.get(&(kind, clients, unit, System::Etcd));
        let ratio = etcd.map(|etcd| median / etcd);
        Row::new((kind, clients, unit, system), median, ratio)
    };
    medians.iter().map(row).collect()
}
