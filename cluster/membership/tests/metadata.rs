//! Concurrent changes of a node's metadata.

use std::task::{Context, Waker};

use treewarden_membership::agent::{Agent, AgentConfig, Preset};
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
