//! Bad messages are refused, and the actors of a sharding keep working.

use serde::{Deserialize, Serialize};
use treewarden_cluster::remote::{LinkCount, RemoteMessage};
use treewarden_runtime::TellError;

use crate::lab::{CounterMsg, Lab, PanicsWhenEncoded, Priority, SAFETY_NET, soon, until};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_message_whose_encoder_panics_is_refused_and_does_not_stop_a_move() {
    let lab = Lab::calm();
    let (a, b) = lab.pair(SAFETY_NET).await;
    let unencodable = || CounterMsg::Unencodable(PanicsWhenEncoded);
    let told = soon(b.counters.tell(&7, unencodable())).await;
    assert!(matches!(told, Err(TellError::TooHeavy(_))), "{told:?}");

    // On the owner, the message is encoded only when its range moves.
    let sender = 0;
    let number = 5;
    let count = CounterMsg::Count { sender, number };
    for message in [CounterMsg::Hang, unencodable(), count] {
        soon(a.counters.tell(&7, message)).await.unwrap();
    }
    assert_eq!(a.sharding.drain(SAFETY_NET).await, 0);
    assert_eq!(until(async || lab.record.numbers(7, sender).pop()).await, 5);
    assert_eq!(a.figure("sharding_messages_lost_total", &[]), 1);
    assert_eq!(b.logged("without some messages"), 0);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn message_that_would_arrive_as_another_value_is_returned() {
    let (_a, b) = Lab::calm().pair(SAFETY_NET).await;
    for _ in 0..2 {
        let told = soon(b.counters.tell(&7, CounterMsg::Set(Priority::Low))).await;
        let Err(TellError::TooHeavy(CounterMsg::Set(Priority::Low))) = told else {
            panic!("{told:?}");
        };

        let told = soon(b.counters.tell(&7, CounterMsg::Undecodable)).await;
        assert!(matches!(told, Err(TellError::TooHeavy(_))), "{told:?}");
    }
}

/// The encoding of a message for a `Counter`: a tag, an assignment version, a key and a variant.
#[derive(Serialize, Deserialize)]
struct Raw(u8, u64, u64, u8);

impl RemoteMessage for Raw {
    const NAME: &'static str = CounterMsg::NAME;
    const VERSION: u32 = CounterMsg::VERSION | 1 << 31;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_undecodable_message_is_counted_and_its_range_continues() {
    let (a, b) = Lab::calm().pair(std::time::Duration::MAX).await;
    let name = format!("sharding/test/counters/{}", a.sharding.locate(&7_u64).range);
    let ingress = b.node.remote(&a.node.id(), &name);
    soon(ingress.tell(Raw(0, 0, 7, 99))).await.unwrap();
    let reply = soon(b.counters.ask(&7, CounterMsg::Where)).await;
    assert_eq!(reply.as_deref(), Ok("a"));
    assert_eq!(a.node.counters().count(LinkCount::MessagesUndecodable), 1);
    assert_eq!(a.logged("a variant that the enum lacks"), 1);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_key_of_another_range_is_refused_and_not_forwarded() {
    const NAP: u8 = 3;
    let (a, b) = Lab::calm().pair(SAFETY_NET).await;
    let name = format!(
        "sharding/test/counters/{}",
        a.sharding.locate(&7_u64).range ^ 1
    );
    let ingress = a.node.remote(&b.node.id(), &name);
    soon(ingress.tell(Raw(0, 0, 7, NAP))).await.unwrap();
    until(async || (b.figure("sharding_messages_refused_total", &[]) == 1).then_some(())).await;
}
