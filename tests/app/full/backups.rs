//! Backups of an app with money in flight, and restores into every deployment.

use crate::app::simulate_small;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::time::Duration;

use crate::app::fixtures::bank::*;
use treewarden::app::AppConfig;
use treewarden::persistence::Store;
use treewarden::persistence::backup::service::{Archive, RestoreSource};
use treewarden::persistence::storage::Files;
use treewarden_test_support::{soak, temp_dir, until_async};

#[test]
fn backups_during_moves_and_a_crash_have_the_exact_total() {
    simulate_small(async || {
        let dir = temp_dir();
        let mut bank = start_and_back_up_to(3, dir.path()).await;
        let system = bank.system(0).clone();
        let is_moving = AtomicBool::new(true);
        let taking = async {
            back_up(&system).await;
            while is_moving.load(Relaxed) {
                back_up(&system).await;
            }
        };
        let moving = async {
            bank.stop(2).await;
            bank.restart(2).await.unwrap();
            bank.ready().await;
            is_moving.store(false, Relaxed);
        };
        tokio::join!(taking, moving);

        // The node dies while it takes a backup.
        let started = act(bank.system(1), "start", "full").await.unwrap();
        let progress = async || {
            act(
                bank.system(1),
                "progress.json",
                started.rsplit(' ').next().unwrap(),
            )
            .await
        };
        until_async("the copy has started", async || {
            !progress().await.unwrap().contains("copied 0 of 0 ranges")
        })
        .await;
        bank.kill(1);
        back_up(&system).await;
        drop(bank);

        let mut ids = Archive::at(dir.path()).list().await.unwrap();
        if soak(true, false) {
            ids = ids
                .iter()
                .rev()
                .step_by(ids.len().div_ceil(3))
                .cloned()
                .collect();
        }
        for id in ids {
            let from = from(dir.path());
            check(
                &start((1, false), move |config| from(config).restore_id(&id))
                    .await
                    .unwrap(),
            )
            .await;
        }
    });
}

#[test]
fn one_process_moves_to_a_cluster_and_back() {
    simulate_small(async || {
        let first = temp_dir();
        let second = temp_dir();
        back_up(start_and_back_up_to(1, first.path()).await.system(0)).await;
        let restore = from(first.path());
        let dir = second.path().to_owned();
        let nodes = soak(3, 5);
        let cluster = start((nodes, false), move |config| {
            restore(config).backup_dir(&dir)
        })
        .await
        .unwrap();
        check(&cluster).await;
        back_up(cluster.system(2)).await;
        drop(cluster);

        let mut single = start((1, false), from(second.path())).await.unwrap();
        check(&single).await;
        // The setting stays, and the backup is gone.
        drop(second);
        single.kill(0);
        single.restart(0).await.unwrap();
        check(&single).await;
    });
}

#[tokio::test]
async fn requested_or_unfinished_restore_needs_no_setting_and_data_is_never_overwritten() {
    let dir = temp_dir();
    let data = temp_dir();
    let mut bank = start_and_back_up_to(1, dir.path()).await;
    back_up(bank.system(0)).await;
    bank.stop(0).await;
    let restore = from(dir.path());
    let used = bank.data_dir(0);
    let source = RestoreSource::new(dir.path());
    source.request_in(&used).unwrap_err();
    let error = start((1, false), move |config| restore(config).data_dir(&used))
        .await
        .unwrap_err();
    assert!(
        format!("{error:#}").contains("never overwrites"),
        "{error:#}"
    );

    let [requested, unfinished] = ["requested", "unfinished"].map(|name| data.path().join(name));
    source.request_in(&requested).unwrap();
    std::fs::create_dir(&unfinished).unwrap();
    let store = Store::open(Files::at(unfinished.join("store")))
        .await
        .unwrap();
    source
        .open("test")
        .await
        .unwrap()
        .claim(&store)
        .await
        .unwrap();
    store.close().await.unwrap();
    for dir in [requested, unfinished] {
        check(
            &start((1, false), move |config| config.data_dir(&dir))
                .await
                .unwrap(),
        )
        .await;
    }
}

#[test]
fn app_without_a_backup_directory_reports_that() {
    simulate_small(async || {
        let bank = start((1, false), |config| config).await.unwrap();
        let error = act(bank.system(0), "start", "full").await.unwrap_err();
        assert!(error.to_string().contains("set backup_dir"), "{error}");
        let setups = bank.system(0).read_setups();
        let backup = setups.iter().find(|setup| setup.kind == "backup").unwrap();
        assert_eq!(backup.moment("newest"), None);

        let hourly = |config: AppConfig| config.backup_every(Duration::from_secs(3600));
        let error = start((1, false), hourly).await.unwrap_err();
        assert!(
            error.to_string().contains("backup_dir is missing"),
            "{error}"
        );
    });
}
