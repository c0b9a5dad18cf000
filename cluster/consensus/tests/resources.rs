//! The directory, the files and the tasks of a voter.

use std::fs;
use std::time::Duration;

use treewarden_supervisor::Supervisor;
use treewarden_test_support::{soon, temp_dir, until, until_some};
use treewarden_testkit::LogCapture;

use crate::lab::{ABC, Part, start};

#[tokio::test]
async fn a_killed_child_releases_everything_although_calls_are_pending() {
    let scratch = temp_dir();
    let a = Part::start("a", &["a"], scratch.path(), &[]).await;
    let runtime = tokio::runtime::Handle::current().metrics();
    let mut tree = a.tree.clone();
    let mut tasks = None;
    for round in 0..3 {
        let key = round.to_string();
        until_some("a write", async || a.consensus.put(&key, "v").await.ok()).await;
        // The long poll of a watch holds the voter.
        let mut watch = a.consensus.watch("unchanged");
        soon(watch.next()).await;
        let mut pending = Box::pin(watch.next());
        assert!(futures_util::poll!(&mut pending).is_pending());

        tree.kill();
        soon(tree.wait()).await;
        let restarted = Supervisor::one_for_one("app").child(a.consensus.child());
        tree = soon(restarted.start(a.node.system())).await.unwrap();
        drop(pending);
        a.until_healthy().await;
        let first = *tasks.get_or_insert_with(|| runtime.num_alive_tasks());
        until("the old tasks to end", || {
            runtime.num_alive_tasks() <= first
        })
        .await;
    }
    assert_eq!(soon(a.consensus.list("")).await.unwrap().len(), 3);
}

#[tokio::test]
async fn unrelated_files_in_the_directory_are_ignored_and_kept() {
    let scratch = temp_dir();
    let strays = [".DS_Store", "log-notes.txt", "log-2024/a", "lost+found/#12"];
    let strays = strays.map(|stray| scratch.path().join(stray));
    for stray in &strays {
        fs::create_dir_all(stray.parent().unwrap()).unwrap();
        fs::write(stray, "unrelated").unwrap();
    }
    let a = Part::start("a", &["a"], scratch.path(), &[]).await;
    a.until_healthy().await;
    assert!(strays.iter().all(|stray| stray.exists()));
}

#[cfg(unix)]
#[tokio::test]
async fn only_the_owner_can_read_the_directory_of_a_voter() {
    use std::os::unix::fs::PermissionsExt;

    let scratch = temp_dir();
    let dir = scratch.path().join("consensus");
    let _a = Part::start("a", &["a"], &dir, &[]).await;
    for path in [dir.join("voter"), dir.join("control"), dir] {
        let mode = fs::metadata(&path).unwrap().permissions().mode();
        assert_eq!(mode & 0o077, 0, "{}: {mode:o}", path.display());
    }
}

#[tokio::test]
async fn the_loss_of_the_majority_is_logged_once() {
    const LOST: &str = "cannot reach a majority";
    let scratch = temp_dir();
    let mut parts = start(&scratch, &ABC).await;
    parts[0].until_healthy().await;
    for part in parts.split_off(1) {
        part.stop().await;
    }
    let logs = LogCapture::start(tracing::Level::WARN);
    let count = || {
        logs.lines()
            .iter()
            .filter(|line| line.message.contains(LOST))
            .count()
    };
    until(LOST, || count() > 0).await;
    tokio::time::sleep(Duration::from_secs(1)).await;
    assert_eq!(count(), 1);
}
