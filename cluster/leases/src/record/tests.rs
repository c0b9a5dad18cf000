//! A simulation of several owners whose requests interleave randomly. The server loses responses,
//! and occasionally loses the record.

use std::time::Duration;

use tokio::time::Instant;
use treewarden_base::lease::Token;
use treewarden_base::random::Random;

use super::{Acquire, Answer, Next, Record, Release, Request, Sightings, Stored};
use crate::provider::Failure;

const TTL: Duration = Duration::from_secs(10);
const OWNERS: usize = 3;
const FROM: u64 = 1000;

#[derive(Debug, Default)]
struct Server {
    revision: u64,
    stored: Option<Stored<u64>>,
}

impl Server {
    fn answer(&mut self, request: Request<u64>) -> Answer<u64> {
        let store = |server: &mut Self, record| {
            server.revision += 1;
            server.stored = Some(Stored {
                record,
                version: server.revision,
                revision: server.revision,
            });
        };
        match request {
            Request::Read => Answer::Stored(self.stored.clone()),
            Request::Create => {
                if self.stored.is_none() {
                    let free = Record {
                        owner: None,
                        token: Token(0),
                        ttl: TTL,
                    };
                    store(self, free);
                }
                Answer::Created
            }
            Request::Write { record, version } => match &self.stored {
                Some(stored) if stored.version == version => {
                    store(self, record);
                    Answer::Written(self.revision)
                }
                _ => Answer::Changed,
            },
        }
    }
}

enum Doing {
    Nothing,
    Acquiring(Acquire, Next<u64>, Instant),
    Releasing(Release, Request<u64>),
}

#[test]
fn one_owner_and_increasing_tokens_in_any_interleaving() {
    let mut granted = 0;
    let mut taken_over = 0;
    for seed in 0..2000 {
        let (some, others) = simulate(seed);
        granted += some;
        taken_over += others;
    }
    // The checks would be vacuous without grants and takeovers.
    assert!(granted > 10_000, "{granted}");
    assert!(taken_over > 1000, "{taken_over}");
}

fn simulate(seed: u64) -> (u32, u32) {
    let mut random = Random::new(seed);
    let start = Instant::now();
    let mut now = start;
    let mut server = Server::default();
    let mut doing: Vec<Doing> = (0..OWNERS).map(|_| Doing::Nothing).collect();
    let mut sightings: Vec<Sightings<u64>> = (0..OWNERS).map(|_| Sightings::default()).collect();
    let mut held: Vec<Option<(Token, Instant)>> = vec![None; OWNERS];
    let mut highest = Token(0);
    let mut granted = 0;
    let mut taken_over = 0;
    for _ in 0..300 {
        let at = random.next_u64() as usize % OWNERS;
        if random.next_u64().is_multiple_of(8) {
            now += Duration::from_millis(random.next_u64() % 8000);
        }
        // An operator deletes the record, but only while the lease is free. Otherwise there could
        // be two holders.
        let is_free = held.iter().flatten().all(|(_, until)| *until <= now);
        if is_free && random.next_u64().is_multiple_of(64) {
            server.stored = None;
            // A request in flight could still be granted, so the test abandons all of them.
            doing = (0..OWNERS).map(|_| Doing::Nothing).collect();
        }
        let is_lost = random.next_u64().is_multiple_of(16);
        let mut see = |version: &u64| sightings[at].see("x", version, now);
        doing[at] = match std::mem::replace(&mut doing[at], Doing::Nothing) {
            Doing::Nothing if held[at].is_some() && random.next_u64().is_multiple_of(4) => {
                let (token, _) = held[at].take().expect("it was just there");
                Doing::Releasing(Release::new(at.to_string(), token), Request::Read)
            }
            Doing::Nothing => {
                let mut acquire = Acquire::new(at.to_string(), TTL, Token(0), FROM);
                let next = acquire.start();
                Doing::Acquiring(acquire, next, now)
            }
            Doing::Acquiring(mut machine, Next::Request(request), since) => {
                let answer = server.answer(request);
                if is_lost {
                    Doing::Nothing
                } else {
                    let next = machine.answered(answer, &mut see);
                    Doing::Acquiring(machine, next, since)
                }
            }
            Doing::Acquiring(_, Next::Done(Ok(token)), since) => {
                let until = since + TTL;
                for (other, lease) in held.iter().enumerate() {
                    let is_held = other != at && lease.is_some_and(|(_, until)| until > now);
                    assert!(!is_held || until <= now, "seed {seed}: two owners");
                }
                assert!(
                    token >= highest || until <= now,
                    "seed {seed}: a token has fallen"
                );
                taken_over += u32::from(token > highest && held.iter().flatten().next().is_some());
                highest = highest.max(token);
                held[at] = Some((token, until));
                granted += 1;
                Doing::Nothing
            }
            Doing::Acquiring(_, Next::Done(Err(failure)), _) => {
                assert_eq!(failure, Failure::Held);
                held[at] = None;
                Doing::Nothing
            }
            Doing::Releasing(machine, request) => {
                // Responses to a release are not dropped, because a provider retries until it gets
                // one.
                match machine.answered(server.answer(request)) {
                    Some(next) => Doing::Releasing(machine, next),
                    None => Doing::Nothing,
                }
            }
        };
    }
    (granted, taken_over)
}

#[test]
fn foreign_record_without_a_token_is_respected_until_it_expires() {
    let foreign = Stored {
        record: Record {
            owner: Some("another program".into()),
            token: Token(0),
            ttl: TTL,
        },
        version: 7,
        revision: 7,
    };
    let ask = |unchanged| {
        let mut machine = Acquire::new("me".into(), TTL, Token(0), FROM);
        machine.answered(Answer::Stored(Some(foreign.clone())), |_| unchanged)
    };
    let early = TTL - Duration::from_millis(1);
    assert_eq!(ask(early), Next::Done(Err(Failure::Held)));
    let Next::Request(Request::Write { record, version: 7 }) = ask(TTL) else {
        panic!("it is not taken over");
    };
    assert_eq!(record.token, Token(FROM + 8));
}
