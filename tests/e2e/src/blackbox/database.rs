//! Faults of an app's PostgreSQL database.

use std::io;

use treewarden_test_support::postgres::Server;

use super::deployment::Deployment;
use super::driver::{Access, Driver};

/// Text that the error for a schema of another service contains.
const REFUSAL: &str = "belongs to";

pub(super) fn server(driver: &Driver) -> &Server {
    driver
        .database
        .as_ref()
        .expect("the fault needs a database")
}

pub(super) fn crash(driver: &mut Driver) -> io::Result<()> {
    server(driver).crash();
    driver.hold(2, 8)?;
    server(driver).resume();
    Ok(())
}

/// Promotes a copy of the database that lacks acknowledged writes to every key in use. Only those
/// writes may be lost, each together with its effects.
pub(super) fn lossy_failover(driver: &mut Driver) -> io::Result<()> {
    let copied_us = driver.now_us();
    server(driver).take_copy();
    for _ in 0..3 {
        driver.access(&driver.nodes(), &Driver::hot_keys(), Access::Write(0))?;
    }
    server(driver).fail_over_to_copy();
    let promoted_us = driver.now_us();
    driver.recover()?;
    driver.excuse_rollback(copied_us, promoted_us);
    Ok(())
}

/// Starts a cluster with the same names and other secrets on the same schema.
pub(super) fn second_cluster(driver: &mut Driver) -> io::Result<()> {
    let mut second = Driver::new(Deployment::Cluster, &driver.program, 3, 1)?;
    second.configure("DATABASE_URL", server(driver).url());
    second.start(&second.nodes())?;
    driver.until_solved(|_| {
        let mut logs = String::new();
        for node in second.nodes() {
            logs += &second.log_of(node)?;
        }
        Ok((!logs.contains(REFUSAL)).then(|| "the second cluster was not refused".into()))
    })?;
    driver.recover()
}
