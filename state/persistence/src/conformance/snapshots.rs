//! Test cases for snapshots, and for states with revisions.

use super::{Case, Reopened};
use crate::{AppendError, Expected, Journal, NewEvent};

pub(super) const CASES: &[Case] = &[
    ("the last two snapshots are kept", snapshots),
    ("a state is replaced only at its expected revision", states),
];

fn newest(journal: &Journal, sequence: u64) -> Option<(u64, Vec<u8>)> {
    let found = journal.snapshot_blocking(sequence).expect("it reads");
    found.map(|snapshot| (snapshot.sequence, snapshot.payload))
}

fn snapshots(reopened: &mut Reopened<'_>) {
    let store = reopened.reopen();
    let journal = store.journal("a");
    let events = [NewEvent::new("counted", 1, b""); 30];
    journal
        .append(Expected::At(0), &events)
        .wait()
        .expect("an append");
    let save = |sequence, payload: &[u8]| {
        let saved = journal.save_snapshot(sequence, NewEvent::new("state", 3, payload));
        saved.wait().expect("a snapshot");
    };
    save(10, b"ten");
    save(20, b"twenty");
    save(30, &[30; 100_000]);
    save(20, b"twenty again");
    for journal in [journal.clone(), reopened.reopen().journal("a")] {
        assert_eq!(newest(&journal, u64::MAX), Some((30, vec![30; 100_000])));
        assert_eq!(newest(&journal, 29), Some((20, b"twenty again".to_vec())));
        assert_eq!(newest(&journal, 19), None);
    }
}

fn states(reopened: &mut Reopened<'_>) {
    let store = reopened.reopen();
    let journal = store.journal("a");
    let put = |journal: &Journal, expected, payload: &[u8]| {
        let put = journal.put(expected, NewEvent::new("state", 1, payload));
        put.wait().map(|appended| appended.sequence)
    };
    assert_eq!(put(&journal, Expected::At(0), b"a").expect("a state"), 1);
    assert_eq!(put(&journal, Expected::At(1), b"b").expect("a state"), 2);
    let stale = put(&journal, Expected::At(1), b"c");
    assert!(matches!(stale, Err(AppendError::Conflict { found: 2, .. })));
    let journal = reopened.reopen().journal("a");
    assert_eq!(newest(&journal, u64::MAX), Some((2, b"b".to_vec())));
    assert_eq!(put(&journal, Expected::At(2), b"d").expect("a state"), 3);
    // Only the latest state can be read.
    assert_eq!(newest(&journal, 2), None);
}
