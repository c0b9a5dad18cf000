//! A full disk, which is a small file system in a private mount namespace.

use std::fs::File;
use std::io::Write;
use std::path::{Path, PathBuf};
use std::process::Command as Program;

use treewarden::testkit::TestClusterBuilder;
use treewarden_test_support::{skip, temp_dir, until};

use super::fixtures::uploads::*;

/// The size of the disk.
const REAL: usize = 128 << 20;

/// Runs the current test again with a small disk. Returns the disk in that process.
fn small_disk() -> Option<PathBuf> {
    const ROOT: &str = "TREEWARDEN_SMALL_DISK";
    if let Some(root) = std::env::var_os(ROOT) {
        return Some(root.into());
    }
    let mount = format!(r#"mount -t tmpfs -o size={REAL} none "$0" && exec "$@""#);
    let root = temp_dir();
    let mounted = || {
        let mut program = Program::new("unshare");
        program
            .args(["--mount", "sh", "-c", &mount])
            .arg(root.path());
        program
    };
    if !mounted()
        .arg("true")
        .output()
        .is_ok_and(|output| output.status.success())
    {
        skip("`unshare`, and permission to mount a tmpfs");
        return None;
    }
    let mut test = mounted();
    test.arg(std::env::current_exe().unwrap())
        .env(ROOT, root.path());
    test.args(["--exact", std::thread::current().name().unwrap()]);
    let output = String::from_utf8(test.output().unwrap().stdout).unwrap();
    assert!(output.contains("1 passed"), "{output}");
    None
}

async fn start_on(disk: &Path) -> Service {
    let dir = disk.join("data");
    start(TestClusterBuilder::new(1).configure(move |config| config.data_dir(&dir))).await
}

fn fill(disk: &Path) {
    let filler = File::options()
        .create(true)
        .append(true)
        .open(disk.join("filler"));
    let mut filler = filler.unwrap();
    while filler.write_all(&[0; 64 << 10]).is_ok() {}
}

#[tokio::test]
async fn full_process_restarts_deletes_and_purges() {
    if let Some(disk) = small_disk() {
        full_service_restarts_deletes_and_purges(start_on(&disk).await, REAL, &|_| fill(&disk))
            .await;
    }
}

#[tokio::test]
async fn process_starts_after_another_program_took_the_released_space() {
    let Some(disk) = small_disk() else {
        return;
    };
    let mut app = start_on(&disk).await;
    call(&app, 0, Command::Upload(1)).await.unwrap();
    fill(&disk);
    until("a report", || reports(&app, 0, "the disk is full")).await;
    app.stop(0).await;
    fill(&disk);
    app.restart(0).await.unwrap();
    assert_eq!(call(&app, 0, Command::Delete).await, Ok(1));
}

#[tokio::test]
async fn process_that_filled_its_disk_recovers_by_deleting() {
    if let Some(disk) = small_disk() {
        service_recovers_from_its_own_data(start_on(&disk).await, REAL).await;
    }
}
