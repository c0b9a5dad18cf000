//! Calls to the keys of a `Keyed`. The floor is a map of channels behind a lock.

use std::collections::HashMap;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex};

use treewarden::keyed::KeyedHandle;

use super::unknown;
use crate::actors::channel::Channel;
use crate::actors::{SinkClient, SinkMsg, WORD, WORD_BYTES};
use crate::run::Run;
use crate::worker::cluster::{Cluster, ROOMS, host, room, running_keys};
use crate::worker::job::{Job, callers, then};
use crate::worker::security::Security;
use crate::worker::timer::Timer;

/// A run of tells has at least this many, which hides the asks of its check.
const TELLS_MIN: u64 = 20 * ROOMS;

/// Asks the running keys in turn.
pub(super) async fn ask(timer: Timer, cluster: &Cluster, on: &str, count: u64) -> Run {
    let keys = running_keys(&cluster.node, on).await;
    let job = callers!(count, [keys], |number| {
        let length = room(&keys, number).length(WORD.into()).await.unwrap();
        assert_eq!(length, WORD_BYTES);
    });
    timer.measure(job).await
}

/// Returns the floor of [`ask`].
pub(super) fn asks_of_channels(count: u64) -> Job {
    let rooms = (0..ROOMS).map(|key| (format!("room-{key}"), Channel::new(0)));
    let rooms = Arc::new(Mutex::new(HashMap::<String, Channel>::from_iter(rooms)));
    let find =
        move |number: u64| rooms.lock().unwrap()[&format!("room-{}", number % ROOMS)].clone();
    callers!(count, [find], |number| {
        assert_eq!(find(number).length().await, WORD_BYTES);
    })
}

/// Tells the running keys in turn.
pub(super) async fn tell(timer: Timer, cluster: &Cluster, on: &str) -> Run {
    let keys = running_keys(&cluster.node, on).await;
    let tells = callers!(1, [keys], |number| {
        assert!(room(&keys, number).add(WORD.into()).await.is_ok());
    });

    let total = Arc::new(AtomicU64::new(0));
    let gather = Arc::new(callers!(250, [keys, total], |number| {
        let taken = room(&keys, number).take().await.unwrap();
        total.fetch_add(taken, Ordering::Relaxed);
    }));
    let checked = then!(tells, [gather, total], |ops| {
        gather(ROOMS).await;
        assert_eq!(total.swap(0, Ordering::Relaxed), WORD_BYTES * ops);
    });

    let job: Job = Box::new(move |count: u64| checked(count.max(TELLS_MIN)));
    timer.measure(job).await
}

/// Asks a new key in each call, which starts its actor.
pub(super) async fn first_call(timer: Timer, cluster: &Cluster, on: &str, count: u64) -> Run {
    let keys = running_keys(&cluster.node, on).await;
    timer.measure(new_keys(keys, count)).await
}

/// Starts a fixed number of keys in a new process, which also shows their memory.
pub(super) async fn many(timer: Timer, on: &str, count: u64) -> Run {
    const CALLERS: u64 = 50;

    match on {
        "keyed" => {
            let node = Security::Plaintext.start_node("near", None).await;
            host(&node, "near").await;
            let keys = running_keys(&node, "near").await;
            timer.measure_once(new_keys(keys, CALLERS), count).await
        }
        "tokio" => timer.measure_once(new_channels(CALLERS), count).await,
        _ => unknown(on),
    }
}

fn new_keys(keys: KeyedHandle<SinkMsg>, count: u64) -> Job {
    callers!(count, [keys], |_number| {
        let sink = SinkClient::from(keys.of(unused_key()));
        assert_eq!(sink.length(WORD.into()).await.unwrap(), WORD_BYTES);
    })
}

/// Returns the floor of [`first_call`].
pub(super) fn new_channels(count: u64) -> Job {
    let rooms = Arc::new(Mutex::new(HashMap::<String, Channel>::new()));
    let find = move |key: String| {
        let mut rooms = rooms.lock().unwrap();
        rooms.entry(key).or_insert_with(|| Channel::new(0)).clone()
    };
    callers!(count, [find], |_number| {
        assert_eq!(find(unused_key()).length().await, WORD_BYTES);
    })
}

fn unused_key() -> String {
    static NEXT: AtomicU64 = AtomicU64::new(0);
    format!("new-{}", NEXT.fetch_add(1, Ordering::Relaxed))
}
