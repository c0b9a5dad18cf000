//! The faults on the wire. After each, the driver requires full service, so a fault that is never
//! repaired only needs to be injected here.

use std::io;
use std::time::Duration;

use treewarden_base::sync::MutexExt;

use super::rules::{Condition, Effect};
use super::statement::Kind;
use crate::blackbox::database::server;
use crate::blackbox::driver::Driver;
use crate::blackbox::protocol::{INBOX_SCHEMA, LIST_EXPORT};

/// It is long enough for several statements of each pool to time out.
const LOCKED_FOR: Duration = Duration::from_secs(30);
/// The number of statements that noise must hit.
const DISTURBED_MIN: usize = 30;

fn set_condition(driver: &mut Driver, nodes: &[usize], condition: Condition) {
    for node in nodes {
        driver.wire().proxies[*node].rules.locked().condition = condition;
    }
}

fn disturbed(driver: &mut Driver) -> usize {
    let proxies = driver.wire().proxies.iter();
    proxies.map(|proxy| proxy.rules.locked().disturbed).sum()
}

/// Includes a failover and a join, so that noise also hits the claims of ranges.
pub(in crate::blackbox) fn noise(driver: &mut Driver) -> io::Result<()> {
    let nodes = driver.nodes();
    let before = disturbed(driver);
    set_condition(driver, &nodes, Condition::Noisy);
    driver.require_writes(&nodes)?;

    let victim = driver.pick_owner()?;
    driver.send_to_inbox();
    driver.kill(&[victim])?;
    driver.require_writes(&driver.others(&[victim]))?;
    driver.start(&[victim])?;

    while disturbed(driver) < before + DISTURBED_MIN {
        driver.send_to_inbox();
        driver.require_writes(&nodes)?;
    }
    driver.require_inbox()?;

    let count = disturbed(driver) - before;
    driver.note(&format!("  {count} statements were hit"));
    set_condition(driver, &nodes, Condition::Healthy);
    Ok(())
}

/// Silences one connection of each kind in turn. None of them is ever closed.
pub(in crate::blackbox) fn dead_connections(driver: &mut Driver) -> io::Result<()> {
    let mut kinds = [Kind::Commit, Kind::Lease, Kind::Export, Kind::Inbox];
    driver.random.shuffle(&mut kinds);

    for kind in kinds {
        // Only a pooler can end its own connections. While such a statement keeps its locks, a new
        // connection could not commit either.
        let is_unfinished = driver.random.one_in(2) && driver.wire().pooler.is_none();
        let effect = if is_unfinished {
            Effect::Unfinished
        } else {
            Effect::Silence
        };
        driver.note(&format!("  {kind:?}: {effect:?}"));

        // Only the owner of the receiver's range is sure to read the inbox.
        let victims = match kind {
            Kind::Inbox => driver.nodes(),
            _ => vec![driver.pick_owner()?],
        };
        set_condition(driver, &victims, Condition::Once(kind, effect));
        driver.require(|driver| {
            driver.send_to_inbox();
            driver.require_writes(&driver.nodes())?;
            let proxies = &driver.wire().proxies;
            let is_hit =
                |node: &usize| proxies[*node].rules.locked().condition == Condition::Healthy;
            Ok((!victims.iter().any(is_hit))
                .then(|| format!("no statement was of the kind {kind:?}")))
        })?;
        set_condition(driver, &victims, Condition::Healthy);
    }
    Ok(())
}

/// One node renews its session and passes small checks, but cannot commit.
pub(in crate::blackbox) fn lossy_path(driver: &mut Driver) -> io::Result<()> {
    let victim = driver.pick_owner()?;
    let condition = [Condition::LosesLargePackets, Condition::LosesCommits][driver.random.below(2)];
    driver.note(&format!("  {condition:?}"));
    set_condition(driver, &[victim], condition);

    driver.require_writes(&driver.others(&[victim]))?;
    driver.require_health(victim, "cannot commit", |problems| !problems.is_empty())?;
    set_condition(driver, &[victim], Condition::Healthy);
    Ok(())
}

/// Locks a table that every commit and every renewal reads, as `VACUUM FULL` does.
pub(in crate::blackbox) fn locked_stores(driver: &mut Driver) -> io::Result<()> {
    let _lock = server(driver).begin("LOCK lab.log");
    driver.send_to_inbox();
    driver.observe_for(LOCKED_FOR)?;

    for node in driver.nodes() {
        driver.require_health(node, "cannot commit", |problems| !problems.is_empty())?;
    }
    Ok(())
}

/// Locks one export or the inbox, as `CREATE INDEX` does. Everything else must continue.
pub(in crate::blackbox) fn locked_target(driver: &mut Driver) -> io::Result<()> {
    let is_export = driver.random.one_in(2);
    let table = if is_export {
        LIST_EXPORT.to_owned()
    } else {
        format!("{INBOX_SCHEMA}.inbox")
    };
    driver.note(&format!("  {table}"));

    driver.send_to_inbox();
    let _lock = server(driver).begin(&format!("LOCK {table}"));
    driver.observe_for(LOCKED_FOR / 2)?;
    driver.require_writes(&driver.nodes())?;
    if is_export {
        driver.require_inbox()
    } else {
        driver.require_export()
    }
}

/// Makes all open connections read-only, while new ones can write. A client sees the same when its
/// primary has become a standby, and the address leads to the new primary.
pub(in crate::blackbox) fn switchover(driver: &mut Driver) -> io::Result<()> {
    // The setting of the roles takes precedence, but only sessions that start later get it.
    let database = server(driver);
    database.sql("ALTER ROLE ALL SET default_transaction_read_only = off");
    database.sql("ALTER SYSTEM SET default_transaction_read_only = on");
    database.sql("SELECT pg_reload_conf()");
    driver.observe_for(Duration::from_secs(2))?;

    // A switchover has to reconnect a pooler, because its clients cannot do that.
    if driver.wire().pooler.is_some() {
        server(driver).sql(
            "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = 'trusted'",
        );
    }
    Ok(())
}
