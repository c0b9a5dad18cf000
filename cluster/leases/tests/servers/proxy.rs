//! TCP proxies that lose responses or delay connections.

use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::{Duration, Instant};

use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use treewarden_base::lease::{Lease, LeaseError, Token};
use treewarden_test_support::until_some;

use super::eventually;

/// The numbers of responses that the proxy forwards before it starts to lose them.
const LET_THROUGH: std::ops::Range<u32> = 0..12;

/// Starts a proxy that forwards `answers` responses, and then closes each connection instead of
/// responding. Requests still reach the server.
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

/// Starts a proxy that waits for `delay` before it connects to the server.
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

/// Retries until the server grants or refuses the lease.
async fn answer(
    leases: &dyn Lease,
    name: &str,
    owner: &str,
    ttl: Duration,
) -> Result<Token, LeaseError> {
    until_some(name, async || {
        let result = leases.acquire(name, owner, ttl).await;
        matches!(result, Ok(_) | Err(LeaseError::Held)).then_some(result)
    })
    .await
}

/// Asserts that whichever response is lost, the error is truthful and a retry yields one token.
///
/// A slow machine can make a round inconclusive. It is then repeated with twice the TTL.
pub(crate) async fn answers_get_lost(
    server: u16,
    ttl: Duration,
    client: impl Fn(u16) -> Arc<dyn Lease>,
) {
    let direct = client(server);
    // The first lease creates the tables or parent nodes.
    eventually(&*direct, "first").await;
    for ttl in [1, 2, 4, 8].map(|factor| ttl * factor) {
        let lost = LET_THROUGH.map(async |answers| {
            let name = format!("lost {answers} of {ttl:?}");
            let (client, start) = (client(proxy(server, answers).await), Instant::now());
            let asked = client.acquire(&name, "me", ttl).await;
            assert_ne!(asked, Err(LeaseError::Held), "{name}");
            if let Err(LeaseError::Unavailable { .. }) = asked {
                let other = answer(&*direct, &name, "another owner", ttl).await;
                other.unwrap_or_else(|error| panic!("{name}: {asked:?}, and yet {error}"));
                return false;
            }
            let token = answer(&*direct, &name, "me", ttl).await.expect("a lease");
            let again = answer(&*direct, &name, "me", ttl).await;
            if start.elapsed() >= ttl {
                return false;
            }
            assert_eq!(again, Ok(token), "{name}");
            asked
                .inspect(|first| assert_eq!(*first, token, "{name}"))
                .is_err()
        });
        if futures_util::future::join_all(lost).await.contains(&true) {
            return;
        }
    }
    panic!("the response to a grant was never lost");
}
