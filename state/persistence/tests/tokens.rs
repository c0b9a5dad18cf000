//! Stores that are opened with the fencing token of a lease. Several storages on one simulated disk
//! act like processes whose file locks do not work.

use treewarden_base::lease::Token;
use treewarden_persistence::backup::Backup;
use treewarden_persistence::follow::{Cursor, Follow};
use treewarden_persistence::storage::SimulatedDisk;
use treewarden_persistence::{AppendError, Expected, NewEvent, OpenError, Store, StoreOptions};

async fn open(disk: &SimulatedDisk, token: u64) -> Result<Store, OpenError> {
    let options = StoreOptions::new().inline().token(Token(token));
    options.open(disk.storage()).await
}

async fn append(store: &Store) -> Result<(), AppendError> {
    let journal = store.journal("orders");
    let event = NewEvent::new("placed", 1, b"7");
    journal.append(Expected::Any, &[event]).await.map(drop)
}

#[tokio::test]
async fn higher_token_fences_a_writer_and_refuses_its_reopen() {
    let disk = SimulatedDisk::seeded(1);
    let first = open(&disk, 7).await.unwrap();
    append(&first).await.unwrap();
    let second = open(&disk, 8).await.unwrap();
    let late = append(&first).await;
    assert!(matches!(late, Err(AppendError::Fenced(_))), "{late:?}");

    // The first writer resumes late, and opens the store with its stale token. The current writer
    // is not disturbed.
    let back = open(&disk, 7).await.map(drop);
    let refused = OpenError::Fenced {
        token: Token(7),
        seen: Token(8),
    };
    assert_eq!(back.unwrap_err().to_string(), refused.to_string());
    append(&second).await.unwrap();
}

#[tokio::test]
async fn fenced_store_does_not_report_its_last_events_as_damaged() {
    // Each further owner removes the segment of the previous one.
    for owners in 1..=3 {
        let disk = SimulatedDisk::seeded(1);
        let first = open(&disk, 7).await.unwrap();
        let mut follower = Follow::all().open(&first, Cursor::start()).unwrap();
        append(&first).await.unwrap();
        follower.next().await.unwrap();
        append(&first).await.unwrap();
        let mut later = Vec::new();
        for _ in 0..owners {
            later.push(open(&disk, 8).await.unwrap());
        }
        assert_eq!(later[owners - 1].journal("orders").last_sequence(), 2);

        let mut replay = first.journal("orders").replay(2..);
        let backup = first
            .backup(Backup::on(SimulatedDisk::seeded(2).storage()))
            .await;
        let errors = [
            replay.next().await.map(drop).unwrap_err().to_string(),
            follower.next().await.map(drop).unwrap_err().to_string(),
            backup.unwrap_err().to_string(),
        ];
        assert!(
            errors.iter().all(|error| error.contains("fenced")),
            "{errors:#?}"
        );
    }
}

#[tokio::test]
async fn fenced_store_does_not_report_its_last_state_as_damaged() {
    let disk = SimulatedDisk::seeded(1);
    let first = open(&disk, 7).await.unwrap();
    let journal = first.journal("ada");
    let state = NewEvent::new("name", 1, b"Ada");
    journal.put(Expected::Any, state).await.unwrap();
    let _second = open(&disk, 8).await.unwrap();
    let error = journal.snapshot(u64::MAX).await.unwrap_err();
    assert!(error.to_string().contains("fenced"), "{error}");
}

#[tokio::test]
async fn same_token_can_reopen_the_store_repeatedly() {
    let disk = SimulatedDisk::seeded(1);
    for _ in 0..5 {
        let store = open(&disk, 7).await.unwrap();
        append(&store).await.unwrap();
        store.close().await.unwrap();
    }
    let next = open(&disk, 8).await.unwrap();
    let event = NewEvent::new("placed", 1, b"8");
    let sixth = next.journal("orders").append(Expected::At(5), &[event]);
    sixth.await.expect("all five are there");
}

#[tokio::test]
async fn accepted_token_survives_a_power_cut() {
    for seed in 0..200 {
        let disk = SimulatedDisk::seeded(seed);
        for token in [3, 7, 8] {
            drop(open(&disk, token).await.unwrap());
            disk.cut_power();
        }
        let late = open(&disk, 7).await.map(drop);
        assert!(
            matches!(late, Err(OpenError::Fenced { seen: Token(8), .. })),
            "seed {seed}: {late:?}"
        );
    }
}

#[tokio::test]
async fn open_without_a_token_fences_the_previous_writer() {
    let disk = SimulatedDisk::seeded(1);
    let first = open(&disk, 7).await.unwrap();
    let options = StoreOptions::new().inline();
    let second = options.open(disk.storage()).await.unwrap();
    assert!(append(&first).await.is_err());
    append(&second).await.unwrap();
}
