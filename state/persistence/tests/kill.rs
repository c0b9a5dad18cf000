//! Repeatedly kills a real process on real files with `kill -9`.

use std::collections::BTreeMap;
use std::path::Path;

use crate::common::killed;
use crate::common::seeds::Random;
use treewarden_persistence::storage::Files;
use treewarden_persistence::{Expected, NewEvent, Store, StoreOptions};
use treewarden_test_support::temp_dir;

const WRITERS: u64 = 8;

fn open(directory: &Path) -> Store {
    let files = Files::at(directory).file_length(256 << 10);
    StoreOptions::new().open_blocking(files).expect("it opens")
}

/// The child process that is killed. It reports each acknowledged event.
#[test]
fn writer() {
    let Some((directory, _)) = killed::order() else {
        return;
    };
    killed::say("opening");
    let store = open(&directory);
    std::thread::scope(|scope| {
        for writer in 0..WRITERS {
            let journal = store.journal(format!("{writer}"));
            scope.spawn(move || {
                let mut last = journal.last_sequence();
                loop {
                    let payload = (last + 1).to_le_bytes().repeat(1 + (last % 40) as usize);
                    let event = [NewEvent::new("written", 1, &payload)];
                    let appended = journal.append(Expected::At(last), &event).wait();
                    last = appended.expect("an append").sequence;
                    killed::say(format_args!("{writer} {last}"));
                }
            });
        }
    });
}

#[test]
fn acknowledged_appends_survive_a_killed_process() {
    let directory = temp_dir();
    let mut random = Random::new(7);
    let mut answered: BTreeMap<String, u64> = BTreeMap::new();
    for run in 0..killed::times() {
        // Some are killed while they open the store.
        let enough = 1 + random.below(4) * random.below(200);
        for said in killed::run_and_kill("kill::writer", directory.path(), run, enough) {
            if let Some((writer, last)) = said.split_once(' ') {
                answered.insert(writer.to_owned(), last.parse().expect("a number"));
            }
        }

        let store = open(directory.path());
        for (writer, &last) in &answered {
            let journal = store.journal(writer.clone());
            let mut replay = journal.replay(..);
            let mut sequence = 0;
            while let Some(events) = replay.next_blocking().expect("it reads") {
                for event in events.iter() {
                    sequence += 1;
                    let mut numbers = event.payload.chunks(8);
                    assert!(numbers.all(|number| number == event.sequence.to_le_bytes()));
                    assert_eq!(event.sequence, sequence);
                }
            }
            assert!(sequence >= last, "writer {writer}: {sequence} of {last}");
        }
        store.close_blocking().expect("it closes");
    }
    assert!(!answered.is_empty(), "otherwise this shows nothing");
}
