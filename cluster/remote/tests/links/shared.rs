//! Tests of zero-copy `SharedBytes` in messages.

use serde::{Deserialize, Serialize};
use treewarden_certs::Authority;
use treewarden_remote::{RemoteMessage, RemoteRef, SharedBytes};
use treewarden_runtime::{Actor, Context, Failure, Reply};

use super::{support::*, tls::credentials_of};

#[derive(Serialize, Deserialize)]
enum Parcel {
    /// Stores two buffers, each followed by another field.
    Put(SharedBytes, u32, SharedBytes, String),
    /// Verifies the stored buffers, and replies with their total size.
    Checked(Reply<Result<usize, String>>),
}

impl RemoteMessage for Parcel {
    const NAME: &'static str = "test/parcel";
    const VERSION: u32 = 1;
}

#[derive(Default)]
struct Shelf(Vec<(SharedBytes, u32, SharedBytes, String)>);

impl Actor for Shelf {
    type Msg = Parcel;
    type Error = Failure;

    async fn handle(&mut self, msg: Parcel, _: &mut Context<Self>) -> Result<(), Failure> {
        match msg {
            Parcel::Put(first, number, second, text) => self.0.push((first, number, second, text)),
            Parcel::Checked(reply) => {
                let mut bytes = 0;
                let wrong = (0..)
                    .zip(&self.0)
                    .find(|(n, (first, number, second, text))| {
                        bytes += first.len() + second.len();
                        let expected = (content(*n, first.len()), content(*n + 1, second.len()));
                        (number, first, second) != (n, &expected.0, &expected.1) || text != "end"
                    });
                reply.send(match wrong {
                    Some((n, _)) => Err(format!("the parcel of number {n}")),
                    None => Ok(bytes),
                });
            }
        }
        Ok(())
    }
}

fn content(number: u32, length: usize) -> SharedBytes {
    let byte = |i| (i % 251) as u8 ^ number as u8;
    (0..length).map(byte).collect::<Vec<_>>().into()
}

/// Sizes around each threshold: copied, in a dedicated receive buffer, and fragmented.
const LENGTHS: [usize; 12] = [
    0, 100, 8191, 8192, 20_000, 32_768, 65_536, 65_537, 120_000, 131_072, 140_000, 1_500_000,
];

async fn check(a: &Node, b: &Node) {
    let shelf = b.system.spawn(Shelf::default());
    b.links.expose("shelf", &shelf).unwrap();
    let r: RemoteRef<Parcel> = a.links.remote(&b.id, "shelf");
    let mut number = 0;
    let mut bytes = 0;
    for first in LENGTHS {
        for second in [0, 9000, first] {
            let one = content(number, first);
            let two = content(number + 1, second);
            bytes += first + second;
            let put = Parcel::Put(one, number, two, "end".into());
            soon(r.tell(put)).await.unwrap();
            number += 1;
        }
    }
    assert_eq!(soon(r.ask(Parcel::Checked)).await, Ok(Ok(bytes)));
}

#[tokio::test]
async fn shared_bytes_of_any_size_arrive_and_stay_intact() {
    let (a, b, _) = pair().await;
    check(&a, &b).await;
}

#[tokio::test]
async fn shared_bytes_arrive_intact_under_tls() {
    let world = World::default();
    let authority = Authority::generate("test", 1).unwrap();
    let spec = |name| Spec {
        credentials: Some(credentials_of(&authority, "test", name)),
        ..Spec::default()
    };
    let a = Node::start_with(&world, id("a", 1), spec("a")).await;
    let b = Node::start_with(&world, id("b", 1), spec("b")).await;
    check(&a, &b).await;
}

#[test]
fn shared_bytes_are_decoded_from_a_string() {
    #[derive(serde::Deserialize)]
    struct Upload {
        body: treewarden_remote::SharedBytes,
    }
    let upload: Upload = toml::from_str("body = 'abc'").unwrap();
    assert_eq!(upload.body[..], *b"abc");
}
