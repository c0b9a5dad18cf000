//! The data of `app_node` processes that were killed with SIGKILL, and a backup of their service.
//!
//! Each deployment has a sample with events, snapshots, states, a view and idempotency keys. Some
//! messages, timers and outbox deliveries are finished, and others are pending. `contents.json`
//! records what the release itself read from each key, and its replies to the calls with keys.

use std::path::Path;
use std::{fs, io};

use super::cluster::read_all;
use super::dump;
use crate::blackbox::{
    Access, DELIVERED_FILE, Deployment, Driver, HOLD_FILE, Key, KeyedAppend, Outcome,
};
use crate::nodes::node_name;

type Contents = (Vec<(Key, Outcome)>, Vec<KeyedAppend>);

fn prepare(deployment: Deployment, program: &str) -> io::Result<Driver> {
    let mut driver = Driver::new(deployment, program, 3, 1)?;
    // Other tests run at the same time.
    driver.set_slowdown(3);
    Ok(driver)
}

/// Runs an app, and moves its data into `dir`.
///
/// # Errors
///
/// Fails if the app does not work, or its history is not linearizable.
pub fn write(dir: &Path, deployment: Deployment, program: &str) -> io::Result<()> {
    fs::create_dir_all(dir)?;
    let mut driver = prepare(deployment, program)?;
    driver.configure("BACKUP_DIR", dir.join("backup").display());
    driver.configure("BACKUP_EVERY", "10s");
    let (nodes, keys) = (driver.nodes(), Driver::all_keys());
    driver.start(&nodes)?;
    // An append causes two events, and the lists take a snapshot after 16.
    for _ in 0..9 {
        driver.access(&nodes, &keys, Access::Write(0))?;
    }
    driver.check_effects()?;
    fs::write(driver.dir().join(HOLD_FILE), "")?;
    for _ in 0..2 {
        driver.access(&nodes, &keys, Access::Write(0))?;
    }
    let contents: Contents = (read_all(&mut driver)?, driver.keyed_appends());
    // The next backup to finish may have started before the last write.
    let enough = count_backups(dir)? + 2;
    driver.until_solved(|_| Ok((count_backups(dir)? < enough).then(|| "no backup".into())))?;
    driver.kill(&nodes)?;
    if let Some(violation) = driver.violations()?.first() {
        return Err(io::Error::other(violation.clone()));
    }
    if let Some(server) = &driver.database {
        dump::write(server, "lab", dir)?;
    }
    move_data(&nodes, &driver.dir(), dir)?;
    fs::write(dir.join("contents.json"), serde_json::to_vec(&contents)?)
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

fn count_backups(dir: &Path) -> io::Result<usize> {
    let mut count = 0;
    for entry in fs::read_dir(dir)? {
        let path = entry?.path();
        count += match path.is_dir() {
            true => count_backups(&path)?,
            false => usize::from(path.extension().is_some_and(|it| it == "manifest")),
        };
    }
    Ok(count)
}

fn move_data(nodes: &[usize], from: &Path, to: &Path) -> io::Result<()> {
    let names = nodes.iter().copied().map(node_name);
    let mut names = names.chain([DELIVERED_FILE.to_owned()]);
    names.try_for_each(|name| fs::rename(from.join(&name), to.join(&name)))
}
