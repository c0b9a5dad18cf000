//! Asks and tells of a small message to one actor. A tell counts once it is handled.

use treewarden::runtime::{Observed, System};

use super::unknown;
use crate::actors::channel::{Channel, Plain};
#[cfg(feature = "ractor")]
use crate::actors::on_ractor;
use crate::actors::{Counter, CounterClient, Sink, SinkClient, WORD, WORD_BYTES};
use crate::run::Run;
use crate::worker::job::{Job, callers, then};
use crate::worker::timer::Timer;

pub(super) async fn ask(timer: Timer, system: &System, on: &str, count: u64) -> Run {
    let job = match on {
        "client" => asks_of_counter(system.spawn(Counter(0)).into(), count),
        "observed" => asks_of_counter(system.spawn(Observed::new(Counter(0))).into(), count),
        "remote-client" => asks_of(system.spawn(Sink::default()).into(), count),
        "tokio" => asks_of_channel(Channel::new(0), count),
        "span" => asks_of_channel(Channel::with_spans(), count),
        #[cfg(feature = "ractor")]
        "ractor" => {
            let peer = on_ractor::spawn().await;
            callers!(count, [peer], |_number| {
                let length = ractor::call!(peer, Plain::Length, WORD.into());
                assert_eq!(length.unwrap(), WORD_BYTES);
            })
        }
        _ => unknown(on),
    };
    timer.measure(job).await
}

pub(super) async fn tell(timer: Timer, system: &System, on: &str, count: u64) -> Run {
    let job = match on {
        "client" => {
            let client = CounterClient::from(system.spawn(Counter(0)));
            let job = callers!(count, [client], |_number| {
                assert!(client.add(WORD.into()).await.is_ok());
            });
            then!(job, [client], |ops| {
                assert_eq!(client.take().await.unwrap(), WORD_BYTES * ops);
            })
        }
        "remote-client" => tells_to(system.spawn(Sink::default()).into(), count),
        "tokio" => {
            let channel = Channel::new(0);
            let job = callers!(count, [channel], |_number| {
                channel.tell(Plain::Add(WORD.into())).await;
            });
            then!(job, [channel], |ops| {
                assert_eq!(channel.ask(Plain::Take).await, WORD_BYTES * ops);
            })
        }
        #[cfg(feature = "ractor")]
        "ractor" => {
            let peer = on_ractor::spawn().await;
            let job = callers!(count, [peer], |_number| {
                assert!(peer.cast(Plain::Add(WORD.into())).is_ok());
            });
            then!(job, [peer], |ops| {
                assert_eq!(ractor::call!(peer, Plain::Take).unwrap(), WORD_BYTES * ops);
            })
        }
        _ => unknown(on),
    };
    timer.measure(job).await
}

/// Returns the asks of `count` callers to a sink on any node.
pub(super) fn asks_of(sink: SinkClient, count: u64) -> Job {
    callers!(count, [sink], |_number| {
        assert_eq!(sink.length(WORD.into()).await.unwrap(), WORD_BYTES);
    })
}

/// Returns the tells of `count` callers to a sink on any node.
pub(super) fn tells_to(sink: SinkClient, count: u64) -> Job {
    let job = callers!(count, [sink], |_number| {
        assert!(sink.add(WORD.into()).await.is_ok());
    });
    then!(job, [sink], |ops| {
        assert_eq!(sink.take().await.unwrap(), WORD_BYTES * ops);
    })
}

fn asks_of_counter(client: CounterClient, count: u64) -> Job {
    callers!(count, [client], |_number| {
        assert_eq!(client.length(WORD.into()).await.unwrap(), WORD_BYTES);
    })
}

fn asks_of_channel(channel: Channel, count: u64) -> Job {
    callers!(count, [channel], |_number| {
        assert_eq!(channel.length().await, WORD_BYTES);
    })
}
