//! Feeds whose function fails.

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex};

use treewarden::app::{App, EntityChange, ReadModel};
use treewarden::prelude::Failure;
use treewarden::testkit::TestCluster;
use treewarden_test_support::until;

use crate::app::fixtures::accounts::{Profile, retry};
use crate::app::simulate_small;

#[derive(Default)]
struct SearchIndex {
    keys: BTreeSet<u64>,
    /// Whether a write takes effect, and then fails.
    times_out: bool,
}

impl SearchIndex {
    fn write(&mut self, changes: Vec<EntityChange<u64, Profile>>) -> Result<(), Failure> {
        for change in changes {
            match change.event {
                Some(_) => self.keys.insert(change.key),
                None => self.keys.remove(&change.key),
            };
        }
        if self.times_out {
            return Err(Failure::msg("the response is late"));
        }
        Ok(())
    }
}

#[test]
fn deletion_reaches_a_new_feed_whose_first_batch_is_repeated() {
    for restarts in [false, true] {
        simulate_small(async || {
            let without = |app: &mut App| Ok((app.entities::<Profile>()?, None::<ReadModel>));
            let mut app = TestCluster::start(1, without).await.unwrap();
            for key in [1, 2] {
                app.node(0).0.of(key).rename("ann".into()).await.unwrap();
            }

            let index = Arc::<Mutex<SearchIndex>>::default();
            index.lock().unwrap().times_out = true;
            let target = index.clone();
            app.stop(0).await;
            let restarting = app.restart_with(0, move |app| {
                let index = target.clone();
                let profiles = app.entities::<Profile>()?;
                let feed = app.feed(&profiles, "search", async move |changes| {
                    index.lock().unwrap().write(changes)
                })?;
                Ok((profiles, Some(feed)))
            });
            restarting.await.unwrap();
            let has_first = || index.lock().unwrap().keys.contains(&1);
            until("the first batch", has_first).await;
            app.node(0).0.delete(1).await.unwrap();

            if restarts {
                app.kill(0);
                app.restart(0).await.unwrap();
            }
            index.lock().unwrap().times_out = false;
            let feed = app.node(0).1.as_ref().unwrap();
            retry(|| feed.caught_up()).await;
            assert_eq!(index.lock().unwrap().keys, [2].into());
        });
    }
}
