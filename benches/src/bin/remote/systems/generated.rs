//! Treewarden's links, called through the client that `#[actor(remote = "..")]` generates.

use bytes::Bytes;
use treewarden_cluster::remote::{Links, SharedBytes};

use crate::load::{Client, Fut};

const FAILED: &str = "the link works";

/// An actor that counts messages.
pub(super) struct Sink(pub(super) u64);

#[treewarden::actor(remote = "bench/sink", vis = pub(super))]
impl Sink {
    #[tell]
    fn take(&mut self, _content: SharedBytes) {
        self.0 += 1;
    }

    #[ask]
    fn echo(&self, content: Bytes) -> Bytes {
        content
    }

    #[ask]
    fn count(&self) -> u64 {
        self.0
    }
}

pub(super) struct Connected {
    pub(super) sink: SinkClient,
    pub(super) bulk: SinkClient,
    pub(super) links: Links,
}

impl Client for Connected {
    fn tell_all(&self, bytes: usize, count: u64) -> Fut<'_, ()> {
        Box::pin(async move {
            let before = self.sink.count().await.expect(FAILED);
            let content = SharedBytes::from(vec![7; bytes]);
            for _ in 0..count {
                self.sink.take(content.clone()).await.expect(FAILED);
            }
            let after = self.sink.count().await.expect(FAILED);
            assert_eq!(after - before, count, "all were handled");
        })
    }

    fn ask(&self, bytes: usize) -> Fut<'_, ()> {
        Box::pin(async move {
            let answer = self.sink.echo(vec![7; bytes].into()).await.expect(FAILED);
            assert_eq!(answer.len(), bytes);
        })
    }

    fn send_large(&self, bytes: usize) -> Fut<'_, ()> {
        Box::pin(async move {
            self.bulk
                .take(vec![7; bytes - 64].into())
                .await
                .expect(FAILED);
            self.bulk.count().await.expect(FAILED);
        })
    }

    fn close(&self) -> Fut<'_, ()> {
        Box::pin(self.links.shutdown())
    }
}
