//! The data directories of three `durable_node` processes that were killed with SIGKILL.
//!
//! The voters have a snapshot and a log after it, with the range assignments and the volume table.
//! One volume has passed a checkpoint, and the others are only in the Raft log. `contents.json`
//! records what the release itself read from each key.

use std::io;
use std::path::Path;

use crate::blackbox::{Access, Deployment, Driver, Key, Outcome};
use crate::nodes::node_name;

/// The number and size of the writes that take the Raft store past a snapshot, at 64 MiB of log.
const LARGE_ENTRIES: (usize, usize) = (1100, 63 << 10);

/// Runs a cluster of `program`, and moves its data into `dir`.
///
/// # Errors
///
/// Fails if the cluster does not work, or its history is not linearizable.
pub fn write(dir: &Path, program: &str) -> io::Result<()> {
    let mut driver = Driver::new(Deployment::Assembled, program, 3, 1)?;
    let nodes = driver.nodes();
    let keys = Driver::all_keys();
    driver.start(&nodes)?;
    // The lists take a snapshot after 16 events.
    for _ in 0..18 {
        driver.access(&nodes, &keys, Access::Write(0))?;
    }
    driver.fill_volume(Key::List(0))?;
    for _ in 0..LARGE_ENTRIES.0 {
        driver.access(&nodes, &[Key::Entry(0)], Access::Write(LARGE_ENTRIES.1))?;
    }
    // A failover changes the range assignments, and gives stores a second file.
    driver.kill(&[0])?;
    driver.access(&nodes[1..], &keys, Access::Write(0))?;
    driver.start(&[0])?;
    driver.recover()?;
    let contents = read_all(&mut driver)?;
    driver.kill(&nodes)?;
    if let Some(violation) = driver.violations()?.first() {
        return Err(io::Error::other(violation.clone()));
    }
    std::fs::create_dir_all(dir)?;
    move_data(&driver.dir(), dir)?;
    std::fs::write(dir.join("contents.json"), serde_json::to_vec(&contents)?)
}

/// Asserts that a cluster of `program` finds the recorded contents in `dir`. It then rebuilds the
/// replicas of one node from that data, and asserts that old and new writes survive a restart.
///
/// # Errors
///
/// Fails if the cluster does not work.
pub fn verify(dir: &Path, program: &str) -> io::Result<()> {
    let recorded: Vec<(Key, Outcome)> =
        serde_json::from_slice(&std::fs::read(dir.join("contents.json"))?)?;
    let mut driver = Driver::new(Deployment::Assembled, program, 3, 1)?;
    // Other tests run at the same time.
    driver.set_slowdown(3);
    move_data(dir, &driver.dir())?;
    let result = verify_contents(&mut driver, &recorded);
    let Err(error) = result else { return Ok(()) };
    driver.keep_evidence()?;
    let logs = driver.dir();
    Err(io::Error::other(format!("{error}; see {}", logs.display())))
}

fn verify_contents(driver: &mut Driver, recorded: &[(Key, Outcome)]) -> io::Result<()> {
    let nodes = driver.nodes();
    driver.start(&nodes)?;
    assert_eq!(read_all(driver)?, recorded);

    driver.skip_values_to(1 << 32);
    driver.recover()?;
    driver.kill(&[0])?;
    std::fs::remove_dir_all(driver.dir().join(node_name(0)).join("volumes"))?;
    driver.start(&[0])?;
    driver.recover()?;
    let extended = read_all(driver)?;
    for pair in recorded.iter().zip(&extended) {
        if let ((key, Outcome::List(old)), (_, Outcome::List(new))) = pair {
            assert!(new.starts_with(old), "{key}: {old:?} became {new:?}");
        }
    }
    assert_ne!(extended, recorded);

    driver.kill(&nodes)?;
    driver.start(&nodes)?;
    assert_eq!(read_all(driver)?, extended);
    Ok(())
}

pub(super) fn read_all(driver: &mut Driver) -> io::Result<Vec<(Key, Outcome)>> {
    let keys = Driver::all_keys();
    driver.access(&driver.nodes(), &keys, Access::Read)?;
    let newest_read = |key| {
        let mut history = driver.history().iter();
        let read = history.rfind(|operation| operation.key == key && operation.is_read());
        (key, read.expect("the key was just read").outcome.clone())
    };
    Ok(keys.into_iter().map(newest_read).collect())
}

fn move_data(from: &Path, to: &Path) -> io::Result<()> {
    let mut names = (0..3).map(node_name);
    names.try_for_each(|name| std::fs::rename(from.join(&name), to.join(&name)))
}
