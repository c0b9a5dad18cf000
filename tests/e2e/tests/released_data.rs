//! Data that a release wrote opens with the current code, with all of its content.

use treewarden_test_support::postgres as server;
use treewarden_test_support::{TempDir, temp_dir};

use std::fs::File;
use std::path::Path;

use flate2::read::GzDecoder;
use treewarden::persistence::backup::{Backup, Moment};
use treewarden::persistence::storage::{Files, Postgres, Storage};
use treewarden::persistence::{Expected, NewEvent, Store};
use treewarden_tests::blackbox::Deployment;
use treewarden_tests::samples::{app, cluster, dump, jobs, regions, sql, steps, store};

/// The releases that have samples of the formats without `App`.
const RELEASES: [&str; 3] = ["0.1.1", "0.1.2", "0.1.7"];
/// The releases that have the samples of [`jobs`].
const JOBS_RELEASES: [&str; 5] = ["0.1.3", "0.1.4", "0.1.5", "0.1.6", "0.1.7"];
/// The releases that have the sample of [`sql`].
const SQL_RELEASES: [&str; 3] = ["0.1.5", "0.1.6", "0.1.7"];
/// The releases that have the sample of [`steps`].
const STEPS_RELEASES: [&str; 2] = ["0.1.6", "0.1.7"];

const NODE: &str = env!("CARGO_BIN_EXE_test_node");

/// Selects the releases of a test that takes about a minute for each. The nightly run has all.
fn latest_or_all<'a>(releases: &'a [&'a str]) -> &'a [&'a str] {
    treewarden_test_support::soak(&releases[releases.len() - 1..], releases)
}

/// Unpacks the samples with these names into one directory for each release.
fn unpack(samples: &[&str]) -> Vec<TempDir> {
    unpack_of(&RELEASES, samples)
}

/// Unpacks a sample of [`app`], which only release 0.1.2 has.
fn unpack_app(deployment: Deployment) -> Vec<TempDir> {
    unpack_of(&["0.1.2"], &[&deployment.to_string()])
}

fn unpack_of(releases: &[&str], samples: &[&str]) -> Vec<TempDir> {
    let unpack_release = |release: &&str| {
        let data =
            Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("../released/{release}/data"));
        let dir = temp_dir();
        for sample in samples {
            let file = File::open(data.join(format!("{sample}.tar.gz"))).unwrap();
            let mut archive = tar::Archive::new(GzDecoder::new(file));
            archive.unpack(dir.path()).unwrap();
        }
        dir
    };
    releases.iter().map(unpack_release).collect()
}

fn files(dir: &TempDir, name: &str) -> Files {
    Files::at(dir.path().join(name)).file_length(store::FILE_LENGTH)
}

async fn verify(storage: impl Storage) {
    let opened = Store::open(storage).await.unwrap();
    store::verify(&opened).await.unwrap();
    opened.close().await.unwrap();
}

fn restore(dir: &TempDir) -> Files {
    let mut backup = Backup::at(dir.path().join("backup"));
    let restored = dir.path().join("restored");
    backup.restore(restored, Moment::Newest).unwrap();
    files(dir, "restored")
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_released_store_opens() {
    for dir in unpack(&["store"]) {
        verify(files(&dir, "store")).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_released_backup_restores() {
    for dir in unpack(&["backup"]) {
        verify(restore(&dir)).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_released_backup_can_be_continued() {
    for dir in unpack(&["store", "backup"]) {
        let opened = Store::open(files(&dir, "store")).await.unwrap();
        let event = NewEvent::new("added", 1, b"later");
        let at_start = Expected::At(0);
        let journal = opened.journal("later");
        journal.append(at_start, &[event]).await.unwrap();
        opened.backup(&*dir.path().join("backup")).await.unwrap();
        opened.close().await.unwrap();

        let restored = Store::open(restore(&dir)).await.unwrap();
        assert_eq!(restored.journal("later").last_sequence(), 1);
        store::verify(&restored).await.unwrap();
        restored.close().await.unwrap();
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn released_postgresql_tables_open() {
    verify_postgresql_dump(false).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn released_postgresql_tables_open_after_a_migration() {
    verify_postgresql_dump(true).await;
}

async fn verify_postgresql_dump(migrates: bool) {
    for dir in unpack(&["postgres"]) {
        let Some(server) = server::Server::start() else {
            return;
        };
        dump::load(&server, &dir.path().join("postgres")).unwrap();
        let format = || server.sql("SELECT format FROM sample.store");
        let released = format();
        let storage = Postgres::at(server.url()).schema("sample");
        if migrates {
            assert_eq!(storage.migrate_blocking().unwrap(), released == "1");
        }
        verify(storage.file_length(64 << 10)).await;
        assert_eq!(format(), if migrates { "2" } else { &released });
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn released_regions_open_and_converge() {
    for dir in unpack(&["regions"]) {
        regions::verify(&dir.path().join("regions")).await.unwrap();
    }
}

#[test]
fn released_voters_volumes_and_ranges_open() {
    for dir in unpack_of(latest_or_all(&RELEASES), &["cluster"]) {
        cluster::verify(&dir.path().join("cluster"), NODE).unwrap();
    }
}

fn verify_app(deployment: Deployment) {
    if deployment.has_database() && server::programs().is_none() {
        return treewarden_test_support::skip("PostgreSQL");
    }
    for dir in unpack_app(deployment) {
        let sample = dir.path().join(deployment.to_string());
        app::verify(&sample, deployment, NODE).unwrap();
    }
}

#[test]
fn released_app_continues_in_a_directory() {
    verify_app(Deployment::Directory);
}

#[test]
fn released_app_continues_on_postgresql() {
    verify_app(Deployment::Postgres);
}

#[test]
fn released_app_continues_on_a_cluster() {
    verify_app(Deployment::Cluster);
}

#[test]
fn released_app_continues_on_a_cluster_with_postgresql() {
    verify_app(Deployment::ClusterOnPostgres);
}

#[test]
fn released_service_backups_restore() {
    for deployment in Deployment::APPS {
        for dir in unpack_app(deployment) {
            app::verify_backup(&dir.path().join(deployment.to_string()), NODE).unwrap();
        }
    }
}

/// Opens the data of a deployment, and then restores its backup.
fn verify_jobs(deployment: Deployment) {
    let name = jobs::name(deployment);
    // The first of these releases has no replicas.
    let all = &JOBS_RELEASES[usize::from(deployment == Deployment::Replicas)..];
    let releases = match deployment {
        Deployment::Directory => all,
        _ => latest_or_all(all),
    };

    for dir in unpack_of(releases, &[&name]) {
        let sample = dir.path().join(&name);
        if deployment.has_database() && server::programs().is_none() {
            treewarden_test_support::skip("PostgreSQL");
        } else {
            jobs::verify(&sample, deployment, NODE).unwrap();
        }
        jobs::verify_backup(&sample, NODE).unwrap();
    }
}

#[test]
fn released_jobs_complete_in_a_directory_and_after_a_restore() {
    verify_jobs(Deployment::Directory);
}

#[test]
fn released_jobs_complete_on_postgresql_and_after_a_restore() {
    verify_jobs(Deployment::Postgres);
}

#[test]
fn released_jobs_complete_on_a_cluster_and_after_a_restore() {
    verify_jobs(Deployment::Cluster);
}

#[test]
fn released_jobs_complete_on_a_cluster_with_postgresql_and_after_a_restore() {
    verify_jobs(Deployment::ClusterOnPostgres);
}

#[test]
fn released_jobs_complete_on_replicas_and_after_a_restore() {
    verify_jobs(Deployment::Replicas);
}

#[test]
fn released_inbox_exports_and_requests_continue() {
    if server::programs().is_none() {
        return treewarden_test_support::skip("PostgreSQL");
    }
    for dir in unpack_of(latest_or_all(&SQL_RELEASES), &[sql::NAME]) {
        sql::verify(&dir.path().join(sql::NAME), NODE).unwrap();
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn released_steps_do_not_run_again_and_the_history_stays() {
    for dir in unpack_of(&STEPS_RELEASES, &[steps::NAME]) {
        steps::verify(&dir.path().join(steps::NAME)).await.unwrap();
    }
}
