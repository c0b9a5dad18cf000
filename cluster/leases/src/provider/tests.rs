//! Tests of the provider's rules against a scripted server.

use std::collections::VecDeque;
use std::sync::Mutex;
use std::time::Duration;

use tokio::time::{Instant, sleep};
use treewarden_base::lease::{LeaseError, Token};
use treewarden_base::sync::MutexExt;

use super::{Ask, Failure, Provider, Server};

const TTL: Duration = Duration::from_secs(15);

/// The server's behavior for the next request.
enum Act {
    Answer(Result<Token, Failure>),
    /// Fails in a way that leaves open whether the lease was granted.
    Lose(Failure),
    Hang,
}

#[derive(Default)]
struct Told {
    acts: Mutex<VecDeque<Act>>,
    seen: Mutex<Vec<String>>,
}

impl std::fmt::Debug for Told {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Told")
    }
}

impl Told {
    async fn act(&self, ask: Option<&Ask<'_>>) -> Result<Token, Failure> {
        let act = self
            .acts
            .locked()
            .pop_front()
            .expect("no more requests than acts");
        match act {
            Act::Answer(answer) => answer,
            Act::Lose(failure) => {
                if let Some(ask) = ask {
                    ask.set_uncertain(true);
                }
                Err(failure)
            }
            Act::Hang => {
                sleep(Duration::from_secs(3600)).await;
                panic!("nobody waits for so long");
            }
        }
    }
}

impl Server for Told {
    async fn acquire(&self, ask: &Ask<'_>) -> Result<Token, Failure> {
        self.seen
            .locked()
            .push(format!("acquire above {}", ask.highest));
        self.act(Some(ask)).await
    }

    async fn release(&self, _: &str, _: &str, token: Token) -> Result<(), Failure> {
        self.seen.locked().push(format!("release {token}"));
        self.act(None).await.map(drop)
    }
}

fn provider(acts: impl IntoIterator<Item = Act>) -> Provider<Told> {
    let told = Told::default();
    told.acts.locked().extend(acts);
    Provider::new(told)
}

fn busy() -> Failure {
    Failure::passing("busy")
}

#[tokio::test(start_paused = true)]
async fn a_request_ends_within_a_third_of_the_ttl() {
    for (ttl, least, most) in [(15, 4, 5), (3600, 9, 10)] {
        let provider = provider([Act::Answer(Err(busy())), Act::Hang]);
        let start = Instant::now();
        let asked = provider.acquire("a", "me", Duration::from_secs(ttl)).await;
        let Err(LeaseError::Unavailable { why }) = asked else {
            panic!("{asked:?}");
        };
        assert!(
            why.contains("no answer within") && why.contains("busy"),
            "{why}"
        );
        assert!((least..=most).contains(&start.elapsed().as_secs()));
    }
}

#[tokio::test(start_paused = true)]
async fn only_transient_failures_are_retried() {
    let provider = provider([
        Act::Answer(Err(busy())),
        Act::Answer(Err(busy())),
        Act::Answer(Ok(Token(7))),
        Act::Answer(Err(Failure::Lasting("no right".into()))),
    ]);
    assert_eq!(provider.acquire("a", "me", TTL).await, Ok(Token(7)));
    let why = "no right".into();
    let asked = provider.acquire("a", "me", TTL).await;
    assert_eq!(asked, Err(LeaseError::Unavailable { why }));
}

#[tokio::test(start_paused = true)]
async fn retry_delay_beyond_the_deadline_fails_immediately() {
    let failure = Failure::Passing {
        why: "busy".into(),
        after: TTL,
    };
    let provider = provider([Act::Answer(Err(failure))]);
    let start = Instant::now();
    provider
        .acquire("a", "me", TTL)
        .await
        .expect_err("no answer");
    assert_eq!(start.elapsed(), Duration::ZERO);
}

#[tokio::test(start_paused = true)]
async fn possible_grant_is_reported_as_unknown() {
    let lasting = Failure::Lasting("cut off".into());
    for acts in [vec![Act::Lose(lasting)], vec![Act::Lose(busy()), Act::Hang]] {
        let asked = provider(acts).acquire("a", "me", TTL).await;
        assert!(
            matches!(asked, Err(LeaseError::Unknown { .. })),
            "{asked:?}"
        );
    }
}

#[tokio::test(start_paused = true)]
async fn unconfirmed_release_is_repeated_before_the_next_acquire() {
    let provider = provider([
        Act::Answer(Ok(Token(7))),
        Act::Hang,
        Act::Answer(Ok(Token(0))),
        Act::Answer(Ok(Token(8))),
        Act::Answer(Ok(Token(8))),
    ]);
    provider.acquire("a", "me", TTL).await.expect("a lease");
    let released = provider.release("a", "me", Token(7)).await;
    assert!(matches!(released, Err(LeaseError::Unknown { .. })));
    for _ in 0..2 {
        assert_eq!(provider.acquire("a", "me", TTL).await, Ok(Token(8)));
    }
    let seen = provider.server.seen.locked().join(", ");
    assert_eq!(
        seen,
        "acquire above 0, release 7, release 7, acquire above 7, acquire above 8"
    );
}

#[tokio::test]
async fn grant_with_a_lower_token_is_never_reported() {
    let provider = provider([Act::Answer(Ok(Token(7))), Act::Answer(Ok(Token(6)))]);
    provider.acquire("a", "me", TTL).await.expect("a lease");
    let fallen = provider.acquire("a", "me", TTL).await;
    let Err(LeaseError::Unavailable { why }) = fallen else {
        panic!("{fallen:?}");
    };
    assert!(
        why.contains("restored") && why.contains("tokens_from"),
        "{why}"
    );
}
