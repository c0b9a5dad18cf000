//! The whole database of a replica of format level 3 that was killed with SIGKILL.
//!
//! It has the table of the replicas with their renewals, the IDs of recent calls, two exports, the
//! cursor of a feed and an SQL inbox. A request and a reply are pending. The inbox has rows that are
//! due, a row that is due in 90 years, a dead letter, and a row whose deletion the database has lost.

use std::collections::BTreeSet;
use std::path::Path;
use std::{fs, io};

use serde_json::json;
use treewarden_test_support::postgres::Server;

use super::dump;
use super::jobs::{ask, expect, run};
use crate::blackbox::{Deployment, Driver, FED_FILE, LISTS_FILE, ListStep, Step};

/// The name of the sample.
pub const NAME: &str = "sql-app-replicas";

/// The keys of the lists.
const CALLED: u64 = 1;
const SENT: u64 = 2;
const WAITS_FOR_RECEIVER: u64 = 3;
const PAUSED_RECEIVER: u64 = 4;
const PAUSED_REQUESTER: u64 = 5;
const HAS_REPLIED: u64 = 6;

/// The IDs of this many calls fill one row, and leave some in the header of their store.
const CALLS: u64 = 20;

/// Runs the app, and writes a dump of its database into `dir`. It needs a C compiler.
///
/// # Errors
///
/// Fails if the app does not work.
pub fn write(dir: &Path, program: &str) -> io::Result<()> {
    let mut driver = prepare(program)?;
    driver.set_clocks_back()?;
    run(&mut driver, write_contents)?;

    // Only its receipt shows that the first row has had its effect.
    let server = database(&driver);
    server.sql(
        "INSERT INTO treewarden.inbox OVERRIDING SYSTEM VALUE TABLE received;
         UPDATE treewarden.inbox_lane SET receipt = 0;
         DROP TABLE received",
    );
    server.sql(&send("201", "NULL"));
    server.sql(&send("202", "now() + '1 s'"));
    server.sql(&send("203", "now() + '90 years'"));

    assert_eq!(server.sql("SELECT format FROM lab.store"), "3");
    for rows in [
        "lab.cluster_entry WHERE name = '$clock'",
        "lab.cluster_renewal WHERE name <> '$clock'",
        "lab.store_history WHERE type = '$gathered'",
        "lab.store_history WHERE type = 'feed-cursor'",
        "lab.store_history WHERE type = 'sql-received'",
        "lab.store_history WHERE position('$request' IN payload) > 0",
        "lab.store_history WHERE position('$answer' IN payload) > 0",
        "treewarden_read_models",
    ] {
        let count = server.sql(&format!("SELECT count(*) FROM {rows}"));
        assert_ne!(count, "0", "the sample lacks {rows}");
    }
    dump::write_all(server, dir)
}

fn write_contents(driver: &mut Driver) -> io::Result<()> {
    expect(driver, Step::FormatLevel, json!(3))?;
    perform(driver, ListStep::CatchUp)?;

    perform(driver, ListStep::Pause(PAUSED_RECEIVER))?;
    perform(driver, ListStep::Pause(PAUSED_REQUESTER))?;
    for (from, to, number) in [
        (WAITS_FOR_RECEIVER, PAUSED_RECEIVER, 300),
        (PAUSED_REQUESTER, HAS_REPLIED, 400),
    ] {
        perform(driver, ListStep::Request { from, to, number })?;
    }
    expect_list(driver, HAS_REPLIED, [400])?;

    let copy = "CREATE TABLE received AS TABLE treewarden.inbox";
    database(driver).sql(&format!("{}; {copy}", send("200", "NULL")));
    database(driver).sql(&send("'no number'", "NULL"));
    expect_list(driver, SENT, [200])?;
    expect_rows(driver, "SELECT count(*) FROM treewarden.inbox", "0")?;

    // The calls go last, because their IDs expire.
    for number in 0..CALLS {
        push(driver, number)?;
    }
    expect_list(driver, CALLED, 0..CALLS)?;
    perform(driver, ListStep::CatchUp)
}

/// Asserts that an app has all data in `dir`, and completes the pending work.
///
/// # Errors
///
/// Fails if the app does not work, or if an effect is lost or repeated.
pub fn verify(dir: &Path, program: &str) -> io::Result<()> {
    let mut driver = prepare(program)?;
    dump::load(database(&driver), dir)?;
    run(&mut driver, |driver| {
        verify_entities(driver)?;
        verify_read_models(driver)
    })?;

    // A range serves without the IDs of its calls if it cannot read them.
    let log = driver.log_of(0)?;
    assert!(!log.contains("are not repeated"), "{log}");
    Ok(())
}

fn verify_entities(driver: &mut Driver) -> io::Result<()> {
    expect_list(driver, CALLED, 0..CALLS)?;
    push(driver, CALLS)?;

    expect_list(driver, SENT, 200..=202)?;
    let waiting = "SELECT arguments FROM treewarden.inbox";
    expect_rows(driver, waiting, r#"{"number": 203}"#)?;
    let dead = "SELECT arguments FROM treewarden.inbox_dead";
    expect_rows(driver, dead, r#"{"number": "no number"}"#)?;
    database(driver).sql(&send("204", "NULL"));
    expect_list(driver, SENT, [200, 201, 202, 204])?;

    for key in [PAUSED_RECEIVER, PAUSED_REQUESTER] {
        expect_list(driver, key, [])?;
        perform(driver, ListStep::Resume(key))?;
    }
    expect_list(driver, PAUSED_RECEIVER, [300])?;
    expect_list(driver, WAITS_FOR_RECEIVER, [301])?;
    expect_list(driver, PAUSED_REQUESTER, [401])?;
    expect_list(driver, HAS_REPLIED, [400])
}

fn verify_read_models(driver: &mut Driver) -> io::Result<()> {
    perform(driver, ListStep::CatchUp)?;

    let states = "SELECT sum(jsonb_array_length(state)) FROM list_states";
    let events = "SELECT count(*) FROM list_events";
    for count in [states, events] {
        expect_rows(driver, count, &(CALLS + 9).to_string())?;
    }

    // A feed that has lost its cursor would repeat the earlier numbers.
    let fed = fs::read_to_string(driver.dir().join(FED_FILE))?;
    let fed: BTreeSet<u64> = fed.lines().flat_map(str::parse).collect();
    assert_eq!(fed, [CALLS, 201, 202, 204, 300, 301, 401].into());
    Ok(())
}

fn prepare(program: &str) -> io::Result<Driver> {
    let mut driver = Driver::new(Deployment::Replicas, program, 1, 1)?;
    driver.subcommand = "jobs";
    fs::write(driver.dir().join(LISTS_FILE), "")?;
    Ok(driver)
}

fn database(driver: &Driver) -> &Server {
    driver.database.as_ref().expect("replicas have a database")
}

/// Returns the statement that sends a number to [`SENT`]. The arguments are SQL expressions.
fn send(number: &str, due: &str) -> String {
    let arguments = format!("jsonb_build_object('number', {number})");
    format!("SELECT treewarden.send('lists', '{SENT}', 'push', {arguments}, {due})")
}

fn perform(driver: &mut Driver, step: ListStep) -> io::Result<()> {
    ask(driver, 0, Step::Lists(step)).map(drop)
}

fn push(driver: &mut Driver, number: u64) -> io::Result<()> {
    let key = CALLED;
    perform(driver, ListStep::Push { key, number })
}

fn expect_list(
    driver: &mut Driver,
    key: u64,
    numbers: impl IntoIterator<Item = u64>,
) -> io::Result<()> {
    let read = Step::Lists(ListStep::Read(key));
    expect(driver, read, numbers.into_iter().collect())
}

fn expect_rows(driver: &mut Driver, query: &str, expected: &str) -> io::Result<()> {
    driver.until_solved(|driver| {
        let rows = database(driver).sql(query);
        Ok((rows != expected).then(|| format!("{query} returns {rows} instead of {expected}")))
    })
}
