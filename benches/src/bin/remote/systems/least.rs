//! The least that a message for an actor behind a socket costs: plain TCP, the message of [`treewarden`](super::treewarden) encoded and
//! decoded, its actor's mailbox and handler, and nothing else. No names, no credit, no other messages on the same connection, nobody is told
//! when something is lost. What links do on top of that is the difference.
//!
//! It comes in two kinds. One sends as far ahead as the buffers of the sockets take, which is some megabytes. The other keeps to the number of messages
//! that links promise not to exceed by default, and hears from the receiver how many the mailbox has taken.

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

/// As much is written at once, and read.
const BATCH_BYTES: usize = 128 * 1024;
const LENGTH_BYTES: usize = 4;
/// In so many writes a window is sent, and as often the receiver says what it has taken.
const PARTS: u64 = 8;
/// In place of a length: the receiver is to say so, with a byte, when its mailbox has all that came before.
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

/// An empty frame asks for the count.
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
    /// After so many messages it asks for an acknowledgement.
    part: u64,
}

const FAILED: &str = "the connection works";

impl Client for Connected {
    fn tell_all(&self, bytes: usize, count: u64) -> Fut<'_, ()> {
        Box::pin(async move {
            let mut stream = self.stream.lock().await;
            let content = SharedBytes::from(vec![7; bytes]);
            let mut batch = Vec::with_capacity(2 * BATCH_BYTES);
            let (mut left, mut unacknowledged) = (self.part, 0);
            for _ in 0..count {
                let message = Msg::Take(content.clone());
                let begin = batch.len();
                batch.extend_from_slice(&[0; LENGTH_BYTES]);
                batch = postcard::to_extend(&message, batch).expect(FAILED);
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
