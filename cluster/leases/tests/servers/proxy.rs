//! A way to a server on which answers get lost.

use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;

use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use treewarden_base::lease::{Lease, LeaseError, Token};

use crate::eventually;

/// Answers are lost after this many.
const LET_THROUGH: std::ops::Range<u32> = 0..12;

/// Lets some answers through, and then ends each connection instead of answering. Requests still arrive.
async fn proxy(server: u16, answers: u32) -> u16 {
    let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
    let port = listener.local_addr().expect("an address").port();
    let left = Arc::new(AtomicU32::new(answers));
    tokio::spawn(async move {
        while let Ok((client, _)) = listener.accept().await {
            tokio::spawn(forward(client, server, left.clone()));
        }
    });
    port
}

async fn forward(mut client: TcpStream, server: u16, left: Arc<AtomicU32>) -> Option<()> {
    let server = TcpStream::connect(("127.0.0.1", server)).await;
    let mut server = server.ok()?;
    let (mut request, mut answer) = ([0; 16 << 10], [0; 16 << 10]);
    loop {
        tokio::select! {
            read = client.read(&mut request) => {
                let length = read.ok().filter(|length| *length > 0)?;
                server.write_all(&request[..length]).await.ok()?;
            }
            read = server.read(&mut answer) => {
                let length = read.ok().filter(|length| *length > 0)?;
                let take = |left: u32| left.checked_sub(1);
                left.fetch_update(Ordering::Relaxed, Ordering::Relaxed, take).ok()?;
                client.write_all(&answer[..length]).await.ok()?;
            }
        }
    }
}

/// A way on which it takes a while until a connection leads anywhere.
pub(crate) async fn slow_to_connect(server: u16, delay: Duration) -> u16 {
    let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
    let port = listener.local_addr().expect("an address").port();
    tokio::spawn(async move {
        while let Ok((mut client, _)) = listener.accept().await {
            tokio::spawn(async move {
                tokio::time::sleep(delay).await;
                let mut server = TcpStream::connect(("127.0.0.1", server)).await?;
                tokio::io::copy_bidirectional(&mut client, &mut server).await
            });
        }
    });
    port
}

/// Asks again while a busy server gives no answer in time.
async fn answer(
    leases: &dyn Lease,
    name: &str,
    owner: &str,
    ttl: Duration,
) -> Result<Token, LeaseError> {
    for _ in 0..20 {
        if let answer @ (Ok(_) | Err(LeaseError::Held)) = leases.acquire(name, owner, ttl).await {
            return answer;
        }
    }
    leases.acquire(name, owner, ttl).await
}

/// Whatever answer gets lost, the error says the truth, and asking again gives one token.
pub(crate) async fn answers_get_lost(
    server: u16,
    ttl: Duration,
    client: impl Fn(u16) -> Arc<dyn Lease>,
) {
    let direct = client(server);
    // With the first lease come tables and folders.
    eventually(&*direct, "first").await;
    let lost = LET_THROUGH.map(async |answers| {
        let (name, client) = (
            format!("lost {answers}"),
            client(proxy(server, answers).await),
        );
        let asked = client.acquire(&name, "me", ttl).await;
        match &asked {
            Ok(_) => {}
            Err(LeaseError::Unknown { .. }) => {}
            Err(LeaseError::Unavailable { .. }) => {
                let other = answer(&*direct, &name, "somebody else", ttl).await;
                other.unwrap_or_else(|error| panic!("{name}: {asked:?}, and yet {error}"));
                return false;
            }
            Err(error) => panic!("{name}: {error}"),
        }
        let token = answer(&*direct, &name, "me", ttl).await.expect("an answer");
        let again = answer(&*direct, &name, "me", ttl).await;
        assert_eq!(again, Ok(token));
        if let Ok(first) = asked {
            assert_eq!(first, token, "{name}");
            return false;
        }
        true
    });
    let unknown = futures_util::future::join_all(lost).await;
    assert!(unknown.contains(&true), "no answer that mattered was lost");
}
