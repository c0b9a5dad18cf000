//! Concurrent changes of a node's metadata.

use std::pin::pin;
use std::task::{Context, Poll, Waker};

use treewarden_membership::agent::{Agent, AgentCallError, AgentConfig, Preset};
use treewarden_membership::datagram::Key;
use treewarden_test_support::soon;

#[tokio::test]
async fn abandoned_change_neither_blocks_nor_is_undone_by_the_next_one() {
    for is_dropped in [true, false] {
        let bind = ([127, 0, 0, 1], 0).into();
        let config = AgentConfig::new("test", "a", bind, Key::from_bytes([1; 32]), Preset::Local);
        let agent = Agent::start(config).await.unwrap();

        let mut first = Box::pin(agent.change_metadata(|metadata| metadata.health_percent = 7));
        let mut cx = Context::from_waker(Waker::noop());
        assert!(first.as_mut().poll(&mut cx).is_pending());
        let _paused = (!is_dropped).then_some(first);

        let second = agent.change_metadata(|metadata| metadata.stream_addr = Some(bind));
        soon(second).await.unwrap();
        let metadata = agent.metadata();
        assert_eq!(
            (metadata.health_percent, metadata.stream_addr),
            (7, Some(bind))
        );
    }
}

/// The closure runs after the change has reserved its place in the agent's queue, and before it is
/// queued. Another thread can stop the agent at that point of any call.
#[test]
fn call_that_races_with_the_stop_returns_stopped() {
    for is_orderly in [true, false] {
        let mut builder = tokio::runtime::Builder::new_current_thread();
        let runtime = builder.enable_all().build().unwrap();
        let bind = ([127, 0, 0, 1], 0).into();
        let config = AgentConfig::new("test", "a", bind, Key::from_bytes([1; 32]), Preset::Local);
        let agent = runtime.block_on(Agent::start(config)).unwrap();

        let change = pin!(agent.change_metadata(|_| {
            if is_orderly {
                runtime.block_on(agent.shutdown());
            }
            drop(runtime);
        }));
        let outcome = change.poll(&mut Context::from_waker(Waker::noop()));
        assert_eq!(outcome, Poll::Ready(Err(AgentCallError::Stopped)));
    }
}
