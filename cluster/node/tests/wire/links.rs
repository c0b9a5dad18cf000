//! Links between a node and a scripted peer: the handshake, channels, replies and the shutdown.

use std::{sync::Arc, time::Duration};

use chacha20poly1305::{
    XChaCha20Poly1305,
    aead::{Aead, KeyInit, Payload},
};
use serde::{Deserialize, Serialize};
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::{TcpListener, TcpStream},
    time::timeout,
};
use treewarden_cluster::{
    membership::{BootUid, NodeId, NodeName},
    remote::{
        Directory, LinkConfig, LinkCount, LinkIdentity, LinkKeys, Links, Location, OpenRefusal,
        RemoteAskError, RemoteMessage,
        frame::{Decoder, FRAME_BYTES_MAX, Frame, Welcome, WireContext},
    },
    transport::{BINDING_BYTES, Tcp},
};
use treewarden_runtime::{Actor, Context, Failure, Reply, System};

use super::frames::{bytes_of, hello};

/// The timeout that detects a hang. Every step is normally fast.
const SAFETY_NET: Duration = Duration::from_secs(30);

const SECRET: [u8; 32] = [1; 32];
const NONCE: [u8; 24] = [6; 24];

fn id(name: &str, boot: u64) -> NodeId {
    let name = NodeName::new(name).unwrap();
    let boot = BootUid(boot);
    NodeId { name, boot }
}

/// Returns one side's authentication tag over the handshake transcript.
fn proof(side: &str, hello: &[u8], welcome: &[u8]) -> Vec<u8> {
    let cipher = XChaCha20Poly1305::new(&SECRET.into());
    let mut key = cipher
        .encrypt(b"treewarden link key, v1.".into(), &[0; 32][..])
        .unwrap();
    key.truncate(32);
    let length = (hello.len() as u64).to_le_bytes();
    let label = format!("treewarden link proof of the {side}, v1");
    let said = [
        label.as_bytes(),
        &[0; BINDING_BYTES],
        &length,
        hello,
        welcome,
    ]
    .concat();
    let empty = Payload {
        msg: &[],
        aad: &said,
    };
    let tag = XChaCha20Poly1305::new_from_slice(&key)
        .unwrap()
        .encrypt(&NONCE.into(), empty)
        .unwrap();
    [&NONCE[..], &tag].concat()
}

/// The scripted end of a connection.
struct Peer {
    stream: TcpStream,
    decoder: Decoder,
}

impl Peer {
    fn new(stream: TcpStream) -> Self {
        let decoder = Decoder::new();
        Self { stream, decoder }
    }

    /// Connects to a node, and completes the handshake.
    async fn dial(b: &Links) -> Self {
        let mut a = Peer::new(TcpStream::connect(b.local_addr()).await.unwrap());
        a.say(&Frame::Hello(hello())).await;
        let said = postcard::to_vec(&hello()).unwrap();
        let (body, theirs) = a
            .hear(|frame| match frame {
                Frame::Welcome { body, proof } => Some((body.to_vec(), proof.to_vec())),
                _ => None,
            })
            .await;
        let welcome: Welcome = postcard::from_bytes(&body).unwrap();
        assert_eq!(welcome.protocol, 3);
        assert_eq!(theirs.len(), 40);
        a.say(&Frame::Confirm {
            proof: &proof("dialer", &said, &body),
        })
        .await;
        a
    }

    /// Accepts the link of a node, and completes the handshake.
    async fn accept(listener: &TcpListener) -> Self {
        let mut a = Peer::new(listener.accept().await.unwrap().0);
        let said = a
            .hear(|frame| match frame {
                Frame::Hello(hello) => {
                    assert_eq!((hello.protocol_min, hello.protocol_max), (3, 3));
                    Some(postcard::to_vec(hello).unwrap())
                }
                _ => None,
            })
            .await;
        let welcome = Welcome {
            protocol: 3,
            message_bytes_max: 64 << 20,
            challenge: [8; 32],
        };
        let body = postcard::to_vec(&welcome).unwrap();
        let mine = proof("acceptor", &said, &body);
        a.say(&Frame::Welcome {
            body: &body,
            proof: &mine,
        })
        .await;
        a.hear(|frame| matches!(frame, Frame::Confirm { .. }).then_some(()))
            .await;
        a
    }

    async fn say(&mut self, frame: &Frame<'_>) {
        self.stream.write_all(&bytes_of(frame)).await.unwrap();
    }

    /// Passes the next frame to `read`, skipping pings and credit grants.
    async fn hear<T>(&mut self, read: impl Fn(&Frame<'_>) -> Option<T>) -> T {
        let hear = async {
            loop {
                while let Some(frame) = self.decoder.next(FRAME_BYTES_MAX).unwrap() {
                    match read(&frame) {
                        Some(read) => return read,
                        None if frame == Frame::Ping => {}
                        // Periodic credit grants are irrelevant to these tests.
                        None if matches!(frame, Frame::Credit { .. }) => {}
                        None => panic!("it says {frame:?}"),
                    }
                }
                let mut bytes = vec![0; 4096];
                let read = self.stream.read(&mut bytes).await.unwrap();
                assert_ne!(read, 0, "it hung up");
                self.decoder.feed(&bytes[..read]);
            }
        };
        timeout(SAFETY_NET, hear).await.expect("it says nothing")
    }
}

/// A directory with the location of the only other node.
struct At(Location);

impl Directory for At {
    fn locate(&self, _: &NodeId) -> Location {
        self.0
    }
}

async fn links(me: NodeId, other: Location) -> Links {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let identity = LinkIdentity {
        id: me,
        cluster: "prod".into(),
        keys: LinkKeys::derive([SECRET]),
    };
    Links::start(
        Tcp::new(listener),
        identity,
        LinkConfig::default(),
        Arc::new(At(other)),
    )
    .unwrap()
}

#[derive(Serialize, Deserialize)]
enum Sum {
    Add(u64),
    Total(Reply<u64>),
    End,
}

impl RemoteMessage for Sum {
    const NAME: &'static str = "wire/sum";
    const VERSION: u32 = 1;
}

struct Adder(u64);

impl Actor for Adder {
    type Msg = Sum;
    type Error = Failure;

    async fn handle(&mut self, sum: Sum, cx: &mut Context<Self>) -> Result<(), Failure> {
        match sum {
            Sum::Add(number) => self.0 += number,
            Sum::Total(reply) => reply.send(self.0),
            Sum::End => cx.stop(),
        }
        Ok(())
    }
}

#[tokio::test]
async fn scripted_peer_can_tell_ask_and_monitor() {
    let b = links(id("b", 2), Location::Unknown).await;
    let system = System::new("b");
    b.expose("sum", &system.spawn(Adder(0))).unwrap();

    let mut a = Peer::dial(&b).await;
    let channel = 1;
    let target = "sum";
    a.say(&Frame::Open {
        channel,
        target,
        message: Sum::NAME,
        version: Sum::VERSION,
    })
    .await;
    a.say(&Frame::Tell {
        channel,
        payload: &[0, 40],
    })
    .await;
    let total = &[1, 5];
    let context = WireContext {
        remaining_us: Some(30_000_000),
        criticality: 1,
        ..WireContext::default()
    };
    a.say(&Frame::Tell {
        channel,
        payload: &[0, 2],
    })
    .await;
    a.say(&Frame::TellWith {
        channel,
        context,
        payload: total,
    })
    .await;
    let answer = a
        .hear(|frame| match frame {
            Frame::Reply { number: 5, payload } => Some(payload.to_vec()),
            _ => None,
        })
        .await;
    assert_eq!(answer, [42]);

    a.say(&Frame::Monitor { number: 9, target }).await;
    a.say(&Frame::Tell {
        channel,
        payload: &[2],
    })
    .await;
    let kind = a
        .hear(|frame| match frame {
            Frame::Down { number: 9, exit } => Some(exit.kind.to_owned()),
            _ => None,
        })
        .await;
    assert_eq!(kind, "normal");

    // The notice of a shutdown counts all messages below a marker bit, and those with a context.
    let notice = a.hear(|frame| match *frame {
        Frame::Credit {
            channel: 0xffff_fffe,
            messages,
            bytes,
        } => Some((messages, bytes)),
        _ => None,
    });
    let (read, ()) = tokio::join!(notice, b.shutdown());
    assert_eq!(read, (0x8000_0004, 1));
}

#[tokio::test]
async fn node_sends_only_known_frames() {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let there = Location::At(listener.local_addr().unwrap());
    let b = links(id("b", 2), there).await;
    let sum = b.remote::<Sum>(&id("a", 1), "sum");
    let asked = tokio::spawn(async move {
        sum.tell(Sum::Add(40)).await.unwrap();
        sum.ask(Sum::Total).timeout(SAFETY_NET).await
    });

    let mut a = Peer::accept(&listener).await;
    let channel = a
        .hear(|frame| match frame {
            Frame::Open {
                channel,
                target: "sum",
                message: "wire/sum",
                version: 1,
            } => Some(*channel),
            _ => None,
        })
        .await;
    a.say(&Frame::Credit {
        channel,
        messages: 100,
        bytes: 10_000,
    })
    .await;
    // Short messages may share a frame.
    let number = loop {
        let told: Vec<Vec<u8>> = a
            .hear(|frame| match frame {
                Frame::Tell { payload, .. } | Frame::TellWith { payload, .. } => {
                    Some(vec![payload.to_vec()])
                }
                Frame::Tells { messages, .. } => {
                    Some(messages.iter().map(<[u8]>::to_vec).collect())
                }
                _ => None,
            })
            .await;
        let last = told.last().expect("one at least");
        if let [1, number @ ..] = &last[..] {
            break postcard::from_bytes::<u64>(number).unwrap();
        }
        assert_eq!(told, [[0, 40]]);
    };
    a.say(&Frame::Reply {
        number,
        payload: &[40],
    })
    .await;
    assert_eq!(asked.await.unwrap(), Ok(40));
    b.shutdown().await;
}

#[tokio::test]
async fn each_message_to_an_unknown_name_gets_its_own_refusal() {
    let b = links(id("b", 2), Location::Unknown).await;
    let mut a = Peer::dial(&b).await;
    let channel = 1;
    a.say(&Frame::Open {
        channel,
        target: "sum",
        message: Sum::NAME,
        version: Sum::VERSION,
    })
    .await;
    for payload in [&[0, 40], &[0, 2]] {
        a.say(&Frame::Tell { channel, payload }).await;
    }
    a.say(&Frame::Close { channel }).await;

    let reason = OpenRefusal::UnknownTarget;
    let refusal = Frame::OpenRefused { channel, reason };
    for expected in [&refusal, &refusal, &Frame::Closed { channel }] {
        a.hear(|frame| (frame == expected).then_some(())).await;
    }
    assert_eq!(b.counters().count(LinkCount::MessagesMisdirected), 2);
}

#[tokio::test]
async fn each_refusal_fails_one_message_of_a_channel() {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let b = links(id("b", 2), Location::At(listener.local_addr().unwrap())).await;
    let sum = b.remote::<Sum>(&id("a", 1), "sum");
    sum.try_tell(Sum::Add(40)).unwrap();
    sum.try_tell(Sum::Add(2)).unwrap();

    let reason = OpenRefusal::UnknownTarget;
    let refuse = async {
        let mut a = Peer::accept(&listener).await;
        let open = |frame: &Frame<'_>| match frame {
            Frame::Open { channel, .. } => Some(*channel),
            _ => None,
        };
        let channel = a.hear(open).await;
        for _ in 0..3 {
            a.say(&Frame::OpenRefused { channel, reason }).await;
        }
        a
    };
    let (asked, _a) = tokio::join!(biased; sum.ask(Sum::Total).timeout(SAFETY_NET), refuse);

    assert_eq!(asked, Err(RemoteAskError::NotOpened(reason)));
    assert_eq!(b.counters().count(LinkCount::MessagesNacked), 3);
}
