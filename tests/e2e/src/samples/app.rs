//! The data of `app_node` processes that were killed with SIGKILL, and a backup of their service.
//!
//! Each deployment has a sample with events, snapshots, states, a view and idempotency keys. Some
//! messages, timers and outbox deliveries are finished, and others are pending. `contents.json`
//! records what the release itself read from each key, and its replies to the calls with keys.
//!
//! Release 0.1.2 wrote these samples. Later releases write those of [`jobs`](super::jobs).

use std::path::Path;
use std::{fs, io};

use super::cluster::read_all;
use super::dump;
use crate::blackbox::{DELIVERED_FILE, Deployment, Driver, Key, KeyedAppend, Outcome};
use crate::nodes::node_name;

type Contents = (Vec<(Key, Outcome)>, Vec<KeyedAppend>);

fn prepare(deployment: Deployment, program: &str) -> io::Result<Driver> {
    let mut driver = Driver::new(deployment, program, 3, 1)?;
    // Other tests run at the same time.
    driver.set_slowdown(3);
    Ok(driver)
}

/// Asserts that an app continues with the data in `dir`.
///
/// # Errors
///
/// Fails if the app does not work, or if an effect is lost or repeated.
pub fn verify(dir: &Path, deployment: Deployment, program: &str) -> io::Result<()> {
    let driver = prepare(deployment, program)?;
    if let Some(server) = &driver.database {
        dump::load(server, dir)?;
    }
    move_data(&driver.nodes(), dir, &driver.dir())?;
    verify_or_keep_evidence(driver, dir)
}

/// Like [`verify`], but restores the sample's backup into a new directory.
///
/// # Errors
///
/// See [`verify`].
pub fn verify_backup(dir: &Path, program: &str) -> io::Result<()> {
    let mut driver = prepare(Deployment::Directory, program)?;
    driver.configure("RESTORE_FROM", dir.join("backup").display());
    move_data(&[], dir, &driver.dir())?;
    verify_or_keep_evidence(driver, dir)
}

fn verify_or_keep_evidence(mut driver: Driver, dir: &Path) -> io::Result<()> {
    let contents = serde_json::from_slice(&fs::read(dir.join("contents.json"))?)?;
    let Err(error) = verify_contents(&mut driver, &contents) else {
        return Ok(());
    };
    driver.keep_evidence()?;
    Err(io::Error::other(format!(
        "{error}; see {}",
        driver.dir().display()
    )))
}

fn verify_contents(driver: &mut Driver, (recorded, appends): &Contents) -> io::Result<()> {
    driver.start(&driver.nodes())?;
    assert_eq!(&read_all(driver)?, recorded);
    assert!(!appends.is_empty());
    driver.check_repeats(appends)?;
    driver.skip_values_to(1 << 32);
    driver.recover()?;
    driver.check_effects()
}

fn move_data(nodes: &[usize], from: &Path, to: &Path) -> io::Result<()> {
    let names = nodes.iter().copied().map(node_name);
    let mut names = names.chain([DELIVERED_FILE.to_owned()]);
    names.try_for_each(|name| fs::rename(from.join(&name), to.join(&name)))
}
