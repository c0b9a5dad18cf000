//! [`Broadcaster`]: sends the broadcasts of one attempt to its entity's owner.

use std::time::Duration;

use treewarden_base::random::fresh_seed;

use super::Reporter;
use crate::base::Range;
use crate::protocol::ActivityTimer;
use crate::protocol::broadcasts::{Item, PUBLISH, Publish, Publisher};

const TIMEOUT: Duration = Duration::from_secs(1);

#[derive(Default)]
pub(super) struct Broadcaster {
    attempt: Option<u64>,
    has_started: bool,
    has_gap: bool,
}

impl Broadcaster {
    pub(super) async fn send(
        &mut self,
        Reporter {
            shared, started, ..
        }: &Reporter,
        item: Item,
    ) {
        let timer = ActivityTimer::parse(&started.timer).expect("an activity has such a timer");
        let start = (!self.has_started).then(|| Item::Started {
            activity: timer.shown_name().into(),
        });
        // The flag stays set if this future is dropped.
        let gap = std::mem::replace(&mut self.has_gap, true).then_some(Item::Gap);
        let request = Publish {
            entity: started.entity.clone(),
            from: Some(Publisher {
                activity: timer.key as u64,
                attempt: *self.attempt.get_or_insert_with(fresh_seed),
            }),
            items: start.into_iter().chain(gap).chain([item]).collect(),
        };
        let (_, key) = started.entity.split_once('/').unwrap_or_default();
        let sending =
            shared.call_range_within::<()>(Range::of(&key.into()), PUBLISH, &request, TIMEOUT);
        if sending.await.is_ok() {
            self.has_started = true;
            self.has_gap = false;
        }
    }
}
