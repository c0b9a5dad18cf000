//! A simulation of several owners whose requests interleave randomly. The server follows its
//! specification, but loses responses and restarts sessions.

use std::collections::HashMap;
use std::time::Duration;

use treewarden_base::random::Random;

use super::{Acquire, Answer, Entry, Next, Release, Request};
use crate::provider::Failure;

const TTL: u64 = 10;
const OWNERS: usize = 3;

/// A server with one entry, and an integer clock.
#[derive(Debug, Default)]
struct Server {
    revision: u64,
    now: u64,
    sessions: HashMap<u64, u64>,
    entry: Option<Entry<u64>>,
}

impl Server {
    fn answer(&mut self, request: Request<u64>) -> Answer<u64> {
        self.revision += 1;
        match request {
            Request::Read => Answer::Entry(self.entry.clone()),
            Request::Open(ttl) => {
                self.sessions
                    .insert(self.revision, self.now + ttl.as_secs());
                Answer::Opened(self.revision)
            }
            Request::Create { owner, session } => match self.entry {
                None if self.sessions.contains_key(&session) => {
                    self.entry = Some(Entry {
                        owner,
                        session: Some(session),
                        revision: self.revision,
                    });
                    Answer::Created(self.revision)
                }
                _ => Answer::Taken,
            },
            Request::Renew { session, ttl } => match self.sessions.get_mut(&session) {
                Some(ends) => {
                    *ends = self.now + ttl.as_secs();
                    Answer::Renewed
                }
                None => Answer::Lost,
            },
            Request::Close(session) => {
                self.end(session);
                Answer::Closed
            }
            Request::Remove { session, revision } => {
                if self
                    .entry
                    .as_ref()
                    .is_some_and(|entry| entry.revision == revision)
                {
                    self.end(session);
                }
                Answer::Removed
            }
        }
    }

    fn end(&mut self, session: u64) {
        self.sessions.remove(&session);
        let is_over = |entry: &mut Entry<u64>| entry.session == Some(session);
        self.entry.take_if(is_over);
    }

    fn pass(&mut self, time: u64) {
        self.now += time;
        let over = self.sessions.iter().filter(|(_, ends)| **ends <= self.now);
        for session in over.map(|(session, _)| *session).collect::<Vec<_>>() {
            self.end(session);
        }
    }
}

/// The current operation of one owner.
enum Doing {
    Nothing,
    Acquiring(Acquire<u64>, Next<u64>, u64),
    Releasing(Release, Request<u64>),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Held {
    token: u64,
    until: u64,
}

#[test]
fn one_owner_and_increasing_tokens_in_any_interleaving() {
    let mut granted = 0;
    for seed in 0..2000 {
        granted += simulate(seed);
    }
    // The checks would be vacuous without grants.
    assert!(granted > 10_000, "{granted}");
}

fn simulate(seed: u64) -> u32 {
    let mut random = Random::new(seed);
    let mut server = Server::default();
    let mut doing: Vec<Doing> = (0..OWNERS).map(|_| Doing::Nothing).collect();
    let mut held: Vec<Option<Held>> = vec![None; OWNERS];
    let mut highest = 0;
    let mut granted = 0;
    for _ in 0..300 {
        let at = random.next_u64() as usize % OWNERS;
        if random.next_u64().is_multiple_of(8) {
            server.pass(random.next_u64() % (TTL / 2));
        }
        let is_lost = random.next_u64().is_multiple_of(16);
        doing[at] = match std::mem::replace(&mut doing[at], Doing::Nothing) {
            Doing::Nothing if held[at].is_some() && random.next_u64().is_multiple_of(4) => {
                let own = held[at].take().expect("it was just there");
                Doing::Releasing(Release::new(at.to_string(), own.token), Request::Read)
            }
            Doing::Nothing => {
                let mut acquire = Acquire::new(at.to_string(), Duration::from_secs(TTL));
                let next = acquire.start();
                Doing::Acquiring(acquire, next, server.now)
            }
            Doing::Acquiring(mut machine, Next::Request(request), since) => {
                let answer = server.answer(request);
                if is_lost {
                    Doing::Nothing
                } else {
                    let next = machine.answered(answer);
                    Doing::Acquiring(machine, next, since)
                }
            }
            Doing::Acquiring(_, Next::Done(Ok(token)), since) => {
                let until = since + TTL;
                let other = (0..OWNERS).filter(|other| *other != at);
                for other in other.filter_map(|other| held[other]) {
                    assert!(
                        other.until <= server.now || until <= server.now,
                        "seed {seed}: two owners"
                    );
                }
                assert!(
                    token >= highest || until <= server.now,
                    "seed {seed}: a token has fallen"
                );
                highest = highest.max(token);
                held[at] = Some(Held { token, until });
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
    granted
}

#[test]
fn retry_after_a_lost_response_returns_the_same_token() {
    let mut server = Server::default();
    let mut ask = || {
        let mut machine = Acquire::new("me".into(), Duration::from_secs(TTL));
        let mut next = machine.start();
        loop {
            next = match next {
                Next::Request(request) => machine.answered(server.answer(request)),
                Next::Done(outcome) => return outcome,
            }
        }
    };
    let lost = ask();
    assert_eq!(ask(), lost);
}
