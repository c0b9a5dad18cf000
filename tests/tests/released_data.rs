//! Data that a release wrote opens with the current code, with all of its content.

use treewarden_test_support::postgres as server;
use treewarden_test_support::{TempDir, temp_dir, write_file};

use std::fs::File;
use std::path::Path;

use flate2::read::GzDecoder;
use treewarden::persistence::backup::{Backup, Moment};
use treewarden::persistence::storage::{Files, Postgres, Storage};
use treewarden::persistence::{Expected, NewEvent, Store};
use treewarden_tests::samples::{cluster, regions, store};

/// The releases that have a `data` directory.
const RELEASES: [&str; 1] = ["8f7e94e"];

/// Unpacks the samples with these names into one directory for each release.
fn unpack(samples: &[&str]) -> Vec<TempDir> {
    let unpack_release = |release: &str| {
        let data = Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("released/{release}/data"));
        let dir = temp_dir();
        for sample in samples {
            let file = File::open(data.join(format!("{sample}.tar.gz"))).unwrap();
            let mut archive = tar::Archive::new(GzDecoder::new(file));
            archive.unpack(dir.path()).unwrap();
        }
        dir
    };
    RELEASES.map(unpack_release).into()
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
        // Older versions of psql do not know the commands `\restrict` and `\unrestrict`.
        let dump = std::fs::read_to_string(dir.path().join("postgres/dump.sql")).unwrap();
        let dump = dump
            .replace("\n\\restrict ", "\n-- ")
            .replace("\n\\unrestrict ", "\n-- ");
        let dump = write_file(dir.path(), "portable.sql", dump.as_bytes());
        let mut psql = server.program("psql");
        psql.args(["-X", "-q", "-v", "ON_ERROR_STOP=1", "--file"]);
        let loaded = psql.arg(dump).output().unwrap();
        assert!(loaded.status.success(), "{loaded:?}");
        let storage = Postgres::at(server.url()).schema("sample");
        if migrates {
            assert!(storage.migrate_blocking().unwrap());
        }
        verify(storage.file_length(64 << 10)).await;
        let format = server.sql("SELECT format FROM sample.store");
        assert_eq!(format, if migrates { "2" } else { "1" });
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
    for dir in unpack(&["cluster"]) {
        let node = env!("CARGO_BIN_EXE_durable_node");
        cluster::verify(&dir.path().join("cluster"), node).unwrap();
    }
}
