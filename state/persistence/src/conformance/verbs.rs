//! Test cases for the operations of a storage, without a store on top.

use super::Open;
use crate::storage::{DurableEnd, Epoch, FileInfo, FileName, Storage, StorageErrorKind};

/// A named test case for the storage alone.
type Case = (&'static str, fn(Open<'_>));

pub(super) const CASES: &[Case] = &[
    ("what was synced is there when it is opened again", kept),
    ("an epoch only rises", rising),
    ("only the last claimant can write", fenced),
    ("a file is cut, written on, and removed", cut),
    ("a file is created once", created_once),
    ("a high-water mark is one that was recorded", marked),
    ("an idle writer keeps its claim and its bytes", idle),
];

fn name(name: &str) -> FileName {
    FileName::new(name).expect("a valid name")
}

fn read(storage: &dyn Storage, file: &FileName, offset: u64, length: usize) -> Vec<u8> {
    let mut bytes = vec![0xEE; length];
    let read = storage.reader().read(file, offset, &mut bytes);
    bytes.truncate(read.expect("it reads"));
    bytes
}

fn kept(open: Open<'_>) {
    let a = name("a");
    let b = name("b-2.x");
    let mut storage = open();
    storage.claim(Epoch(0)).expect("a claim");
    assert_eq!(storage.list().expect("a list"), []);
    for file in [&a, &b] {
        assert!(storage.create(file).expect("a new file") > 0);
        storage.append(file, 0, b"one").expect("an append");
        storage.append(file, 3, &[7; 5000]).expect("an append");
    }
    assert_eq!(read(&*storage, &a, 2, 2), [b'e', 7]);
    storage.sync().expect("a sync");
    drop(storage);

    let mut storage = open();
    let names = |files: Vec<FileInfo>| files.into_iter().map(|file| file.name).collect::<Vec<_>>();
    assert_eq!(names(storage.list().expect("a list")), [a, b.clone()]);
    assert_eq!(read(&*storage, &b, 5002, 1), [7]);
    // Preallocated bytes read as zeros.
    assert!(read(&*storage, &b, 5003, 100).iter().all(|&byte| byte == 0));
}

fn rising(open: Open<'_>) {
    let mut last = Epoch(0);
    for _ in 0..3 {
        let mut storage = open();
        let epoch = storage.claim(Epoch(0)).expect("a claim");
        assert!(epoch > last);
        last = storage.claim(Epoch(epoch.0 + 10)).expect("a second claim");
        assert!(last.0 > epoch.0 + 10);
    }
}

fn fenced(open: Open<'_>) {
    let file = name("a");
    let mut first = open();
    first.claim(Epoch(0)).expect("a claim");
    first.create(&file).expect("a new file");
    first.append(&file, 0, b"first").expect("an append");
    first.sync().expect("a sync");
    let mut second = open();
    match second.claim(Epoch(0)) {
        // The storage has detected that the first writer is still running.
        Err(error) => {
            assert_eq!(error.kind, StorageErrorKind::InUse);
            first.append(&file, 5, b"!").expect("it was not disturbed");
            first.sync().expect("it was not disturbed");
        }
        Ok(_) => {
            let late = first.append(&file, 5, b"!").and_then(|()| first.sync());
            let error = late.expect_err("it was fenced");
            assert_eq!(error.kind, StorageErrorKind::Fenced);
        }
    }
}

fn cut(open: Open<'_>) {
    let file = name("a");
    let mut storage = open();
    storage.claim(Epoch(0)).expect("a claim");
    storage.create(&file).expect("a new file");
    storage.append(&file, 0, &[1; 2000]).expect("an append");
    storage.sync().expect("a sync");
    storage.truncate(&file, 1000).expect("a cut");
    let length = storage.list().expect("a list")[0].length;
    assert_eq!(length, 1000);
    storage.append(&file, 1000, b"end").expect("an append");
    storage.sync().expect("a sync");
    assert_eq!(read(&*storage, &file, 999, 10), [1, b'e', b'n', b'd']);
    storage.remove(&file).expect("a removal");
    storage.sync().expect("a sync");
    assert_eq!(storage.list().expect("a list"), []);
    let missing = storage.reader().read(&file, 0, &mut [0]);
    assert_eq!(
        missing.expect_err("it is gone").kind,
        StorageErrorKind::NotFound
    );
}

fn created_once(open: Open<'_>) {
    let file = name("a");
    let mut storage = open();
    storage.claim(Epoch(0)).expect("a claim");
    storage.create(&file).expect("a new file");
    storage.append(&file, 0, b"kept").expect("an append");
    storage.create(&file).expect_err("it exists");
    assert_eq!(read(&*storage, &file, 0, 4), b"kept");
}

fn marked(open: Open<'_>) {
    let file = name("a");
    let mut storage = open();
    storage.claim(Epoch(0)).expect("a claim");
    assert_eq!(storage.recorded_end().expect("it reads"), None);
    storage.create(&file).expect("a new file");
    let marks = [1, 2].map(|length| DurableEnd::new(file.clone(), length));
    for mark in &marks {
        storage
            .append(&file, mark.length - 1, b"x")
            .expect("an append");
        storage.sync().expect("a sync");
        storage.record_end(mark).expect("a mark");
    }
    assert_eq!(storage.list().expect("a list").len(), 1, "it is not listed");
    drop(storage);
    // A storage may keep no marks, and a mark may lag.
    let found = open().recorded_end().expect("it reads");
    assert!(found.is_none_or(|found| marks.contains(&found)));
}

fn idle(open: Open<'_>) {
    let file = name("a");
    let mut storage = open();
    storage.claim(Epoch(0)).expect("a claim");
    storage.create(&file).expect("a new file");
    for (offset, bytes) in [(0, b"one"), (3, b"two")] {
        storage.append(&file, offset, bytes).expect("an append");
        storage.sync().expect("a sync");
        storage.release_idle(&file, offset + 3).expect("a release");
    }
    assert_eq!(read(&*storage, &file, 0, 6), b"onetwo");
    drop(storage);
    assert_eq!(read(&*open(), &file, 0, 6), b"onetwo");
}
