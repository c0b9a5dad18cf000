//! The minimum cost of a message to an actor behind a socket. It includes only plain TCP, encoding
//! and decoding the message of [`treewarden`](super::treewarden), and the actor's mailbox and
//! handler. It has no names, credit, multiplexing or loss notifications. The difference from links
//! is their overhead.
//!
//! There are two variants. One sends as much as the socket buffers accept, which is several
//! megabytes. The other limits the messages in flight to the default window of links, and the
//! receiver acknowledges the messages that the mailbox has accepted.

use std::collections::VecDeque;
use std::error::Error;
use std::sync::Arc;

use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::Mutex;
use treewarden_cluster::remote::{LinkConfig, RemoteMessage, SharedBytes};
use treewarden_runtime::{ActorRef, System};

use super::treewarden::{Msg, Sink};
use crate::load::{Client, Fut};

/// The size of each write and read.
const BATCH_BYTES: usize = 128 * 1024;
const LENGTH_BYTES: usize = 4;
/// The number of parts per window. The receiver acknowledges each part.
const PARTS: u64 = 8;
/// A marker in place of a length. The receiver replies with one byte when all earlier messages are
/// in the mailbox.
const ACKNOWLEDGE: [u8; LENGTH_BYTES] = [0xff; LENGTH_BYTES];

pub(crate) async fn serve() -> Result<(), Box<dyn Error>> {
    let listener = TcpListener::bind("127.0.0.1:0").await?;
    println!("{}", listener.local_addr()?);
    let sink = System::new("server").spawn(Sink(0));
    tokio::spawn(async move {
        while let Ok((stream, _)) = listener.accept().await {
            tokio::spawn(receive(stream, sink.clone()));
        }
    });
    crate::server::until_the_input_ends().await;
    Ok(())
}

/// Serves one connection. An empty frame requests the message count.
async fn receive(mut stream: TcpStream, sink: ActorRef<Msg>) -> std::io::Result<()> {
    stream.set_nodelay(true)?;
    let mut bytes = Vec::with_capacity(2 * BATCH_BYTES);
    let mut messages = VecDeque::new();
    while stream.read_buf(&mut bytes).await? > 0 {
        let mut rest = &bytes[..];
        while let Some((length, frame)) = rest.split_first_chunk::<LENGTH_BYTES>() {
            if *length == ACKNOWLEDGE {
                rest = frame;
                sink.tell_all(messages.drain(..)).await.expect(FAILED);
                stream.write_u8(0).await?;
                continue;
            }
            let length = u32::from_le_bytes(*length) as usize;
            let Some((frame, behind)) = frame.split_at_checked(length) else {
                break;
            };
            rest = behind;
            if length > 0 {
                messages.push_back(Msg::decode(frame).expect(FAILED));
                continue;
            }
            sink.tell_all(messages.drain(..)).await.expect(FAILED);
            let count: u64 = sink.ask(Msg::Count).await.expect(FAILED);
            stream.write_u64_le(count).await?;
        }
        sink.tell_all(messages.drain(..)).await.expect(FAILED);
        let taken = bytes.len() - rest.len();
        bytes.drain(..taken);
        bytes.reserve(BATCH_BYTES);
    }
    Ok(())
}

pub(crate) async fn connect(
    addr: &str,
    has_window: bool,
) -> Result<Arc<dyn Client>, Box<dyn Error>> {
    let stream = TcpStream::connect(addr).await?;
    stream.set_nodelay(true)?;
    let window = u64::from(LinkConfig::default().window.messages);
    Ok(Arc::new(Connected {
        stream: Mutex::new(stream),
        part: if has_window { window / PARTS } else { u64::MAX },
    }))
}

struct Connected {
    stream: Mutex<TcpStream>,
    /// The number of messages after which the client requests an acknowledgement.
    part: u64,
}

const FAILED: &str = "the connection works";

impl Client for Connected {
    fn tell_all(&self, bytes: usize, count: u64) -> Fut<'_, ()> {
        Box::pin(async move {
            let mut stream = self.stream.lock().await;
            let content = SharedBytes::from(vec![7; bytes]);
            let mut batch = Vec::with_capacity(2 * BATCH_BYTES);
            let mut left = self.part;
            let mut unacknowledged = 0;
            for _ in 0..count {
                let message = Msg::Take(content.clone());
                let begin = batch.len();
                batch.extend_from_slice(&[0; LENGTH_BYTES]);
                postcard::to_extend(&message, &mut batch).expect(FAILED);
                let length = (batch.len() - begin - LENGTH_BYTES) as u32;
                batch[begin..begin + LENGTH_BYTES].copy_from_slice(&length.to_le_bytes());
                left -= 1;
                if left == 0 {
                    batch.extend_from_slice(&ACKNOWLEDGE);
                    unacknowledged += 1;
                }
                if left == 0 || batch.len() >= BATCH_BYTES {
                    stream.write_all(&batch).await.expect(FAILED);
                    batch.clear();
                }
                if left == 0 {
                    left = self.part;
                    if unacknowledged == PARTS as usize {
                        let heard = stream.read(&mut [0; PARTS as usize]).await.expect(FAILED);
                        assert!(heard > 0, "{FAILED}");
                        unacknowledged -= heard;
                    }
                }
            }
            batch.extend_from_slice(&[0; LENGTH_BYTES]);
            stream.write_all(&batch).await.expect(FAILED);
            let mut late = vec![0; unacknowledged];
            stream.read_exact(&mut late).await.expect(FAILED);
            stream.read_u64_le().await.expect(FAILED);
        })
    }

    fn ask(&self, _: usize) -> Fut<'_, ()> {
        self.tell_all(0, 0)
    }

    fn send_large(&self, bytes: usize) -> Fut<'_, ()> {
        self.tell_all(bytes, 1)
    }

    fn close(&self) -> Fut<'_, ()> {
        Box::pin(std::future::ready(()))
    }
}
