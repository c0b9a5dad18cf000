//! Test cases for events: order, ranges, group commit, deletion and sizes.

use super::{Case, Reopened, event, texts};
use crate::{AppendError, Expected, NewEvent, ReadError};

pub(super) const CASES: &[Case] = &[
    ("events are replayed in order, in any range", ranges),
    ("an unknown journal is empty", unknown),
    ("journals do not see each other's events", apart),
    (
        "another last sequence than expected is a conflict",
        conflict,
    ),
    (
        "a transaction over several journals is written as a whole",
        together,
    ),
    (
        "deleted events are gone, and their numbers are not used again",
        deleted,
    ),
    ("payloads have any size up to the limit", sizes),
    ("many events fill many files", many),
];

fn ranges(reopened: &mut Reopened<'_>) {
    let store = reopened.reopen();
    let journal = store.journal("a");
    for (at, group) in [["one", "two"], ["three", "four"]].iter().enumerate() {
        let expected = Expected::At(2 * at as u64);
        let events = group.map(event);
        let appended = journal.append(expected, &events).wait().expect("an append");
        assert_eq!(appended.sequence, 2 * at as u64 + 2);
    }
    let check = |journal: &crate::Journal| {
        assert_eq!(texts(journal, ..), ["1:one", "2:two", "3:three", "4:four"]);
        assert_eq!(texts(journal, 2..), ["2:two", "3:three", "4:four"]);
        assert_eq!(texts(journal, 2..=3), ["2:two", "3:three"]);
        assert_eq!(texts(journal, ..=3), ["1:one", "2:two", "3:three"]);
        assert!(texts(journal, 3..3).is_empty());
        assert!(texts(journal, 5..).is_empty());
        assert_eq!(journal.last_sequence(), 4);
    };
    check(&journal);
    check(&reopened.reopen().journal("a"));
}

fn unknown(reopened: &mut Reopened<'_>) {
    let store = reopened.reopen();
    let journal = store.journal("nobody wrote here");
    assert!(texts(&journal, ..).is_empty());
    assert_eq!(journal.last_sequence(), 0);
    assert!(journal.snapshot_blocking(u64::MAX).expect("none").is_none());
}

fn apart(reopened: &mut Reopened<'_>) {
    let store = reopened.reopen();
    let long = "ü".repeat(512);
    let names = ["a", "A", "a ", "", "日本/../\0", &long];
    for name in names {
        let appended = store.journal(name).append(Expected::At(0), &[event(name)]);
        assert_eq!(appended.wait().expect("an append").sequence, 1);
    }
    let store = reopened.reopen();
    for name in names {
        assert_eq!(texts(&store.journal(name), ..), [format!("1:{name}")]);
    }
    let too_long = store.journal("x".repeat(1025));
    let refused = too_long.append(Expected::Any, &[event("no")]).wait();
    assert!(matches!(refused, Err(AppendError::TooLarge { .. })));
}

fn conflict(reopened: &mut Reopened<'_>) {
    let store = reopened.reopen();
    let journal = store.journal("a");
    let append = |expected, text| journal.append(expected, &[event(text)]).wait();
    append(Expected::At(0), "one").expect("an append");
    let refused = append(Expected::At(0), "another one");
    assert!(matches!(
        refused,
        Err(AppendError::Conflict {
            expected: 0,
            found: 1,
            ..
        })
    ));
    append(Expected::Any, "two").expect("an append");
    assert_eq!(texts(&journal, ..), ["1:one", "2:two"]);
}

fn together(reopened: &mut Reopened<'_>) {
    let store = reopened.reopen();
    let a = store.journal("a");
    let b = store.journal("b");
    let refused = store
        .transaction()
        .append(&a, Expected::At(0), &[event("no")])
        .append(&b, Expected::At(7), &[event("no")])
        .commit();
    assert!(matches!(
        refused.wait(),
        Err(AppendError::Conflict { found: 0, .. })
    ));
    let written = store
        .transaction()
        .append(&a, Expected::At(0), &[event("yes")])
        .append(&b, Expected::Any, &[event("yes"), event("and yes")])
        .commit();
    assert_eq!(written.wait().expect("a transaction").sequence, 2);
    let store = reopened.reopen();
    assert_eq!(texts(&store.journal("a"), ..), ["1:yes"]);
    assert_eq!(texts(&store.journal("b"), ..), ["1:yes", "2:and yes"]);
}

fn deleted(reopened: &mut Reopened<'_>) {
    let store = reopened.reopen();
    let journal = store.journal("a");
    let all = ["one", "two", "three"].map(event);
    journal
        .append(Expected::At(0), &all)
        .wait()
        .expect("an append");
    journal.delete_to(2).wait().expect("a deletion");
    assert_eq!(texts(&journal, 3..), ["3:three"]);
    let gone = journal.replay(1..).next_blocking().map(drop);
    assert!(
        matches!(gone, Err(ReadError::Gone { first: 3 })),
        "{gone:?}"
    );

    let journal = reopened.reopen().journal("a");
    assert_eq!(texts(&journal, 3..), ["3:three"]);
    journal.delete_to(3).wait().expect("a deletion");
    let journal = reopened.reopen().journal("a");
    assert_eq!(journal.last_sequence(), 3);
    let appended = journal.append(Expected::At(3), &[event("four")]).wait();
    assert_eq!(appended.expect("an append").sequence, 4);
    assert_eq!(texts(&journal, 4..), ["4:four"]);
}

fn sizes(reopened: &mut Reopened<'_>) {
    let store = reopened.reopen();
    let journal = store.journal("a");
    let sizes = [0, 1, 511, 512, 513, 4097, 70_000, 3 << 20];
    for size in sizes {
        let payload: Vec<u8> = (0..size).map(|at| at as u8).collect();
        let event = NewEvent::new("sized", size as u32, &payload);
        journal
            .append(Expected::Any, &[event])
            .wait()
            .expect("an append");
    }
    let too_large = vec![0; 16 << 20];
    let event = NewEvent::new("sized", 0, &too_large);
    let refused = journal.append(Expected::Any, &[event]).wait();
    assert!(matches!(refused, Err(AppendError::TooLarge { .. })));
    let journal = reopened.reopen().journal("a");
    let mut replay = journal.replay(..);
    let mut left = sizes.iter();
    while let Some(events) = replay.next_blocking().expect("it reads") {
        for event in events.iter() {
            let size = *left.next().expect("no more than were written");
            assert_eq!((event.payload.len(), event.version), (size, size as u32));
            let is_same = |(at, &byte): (usize, &u8)| byte == at as u8;
            assert!(event.payload.iter().enumerate().all(is_same));
        }
    }
    assert_eq!(left.len(), 0);
}

fn many(reopened: &mut Reopened<'_>) {
    const COUNT: u64 = 600;
    let store = reopened.reopen();
    let text = "some text that takes room ".repeat(20);
    let appends: Vec<_> = (0..COUNT)
        .map(|at| {
            store
                .journal(format!("{}", at % 7))
                .append(Expected::Any, &[event(&text)])
        })
        .collect();
    for append in appends {
        append.wait().expect("an append");
    }
    for store in [store, reopened.reopen()] {
        let found = (0..7).map(|name| texts(&store.journal(format!("{name}")), ..).len() as u64);
        assert_eq!(found.sum::<u64>(), COUNT);
    }
}
