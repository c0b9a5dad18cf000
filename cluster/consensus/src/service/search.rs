//! Decides which voter a call goes to (sans-I/O).
//!
//! A [`Search`] receives each voter's rejection, and returns the next voter to ask, a pause, or the
//! decision to give up.
//!
//! - The leader serves the call. Other voters name the leader if they know it.
//! - During an election, which takes one to two seconds, the call waits.
//! - If no reachable voter has a majority, the call fails immediately, because that may last for a
//!   long time.

use std::time::Duration;

use super::error::Unserved;

/// The shortest and the longest pause between two rounds.
const PAUSE_MIN: Duration = Duration::from_millis(5);
const PAUSE_MAX: Duration = Duration::from_millis(40);
/// While other voters respond, an unreachable voter is asked only once in this many rounds. Each
/// attempt waits for a new connection, which takes longer than an election.
const RETRY_UNREACHABLE_EVERY: u32 = 42;

/// The reason why one voter did not serve the call.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Rejection {
    /// The voter is not the leader, but may know it.
    Follows { leader: Option<String> },
    /// The voter cannot reach a majority.
    NoMajority {
        since: Duration,
        waiting_for: Vec<String>,
    },
    /// The voter is not ready to vote.
    NotReady { why: String },
    /// The voter is unreachable.
    Unreachable {
        why: String,
        /// Whether membership agrees, in which case the voter will not be back soon.
        is_lost: bool,
    },
}

/// The next step of a call.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Step {
    Ask(String),
    Pause(Duration),
    GiveUp(Unserved),
}

#[derive(Debug)]
struct Voter {
    name: String,
    /// Its last rejection, in this round or an earlier one.
    rejection: Option<Rejection>,
    /// Whether it was asked in this round.
    is_asked: bool,
}

impl Voter {
    fn new(name: String) -> Self {
        Self {
            name,
            rejection: None,
            is_asked: false,
        }
    }
}

/// The state of one call.
#[derive(Debug)]
pub(crate) struct Search {
    /// In the order in which they are asked.
    voters: Vec<Voter>,
    /// A voter that was named as the leader and has not been asked since.
    leader: Option<String>,
    pause: Duration,
    rounds: u32,
}

impl Search {
    /// Creates a search that starts with `first`, the voter that served the last call.
    pub(crate) fn new(voters: impl IntoIterator<Item = String>, first: Option<String>) -> Self {
        Self {
            voters: voters.into_iter().map(Voter::new).collect(),
            leader: first,
            pause: PAUSE_MIN,
            rounds: 0,
        }
    }

    /// Records the rejection of a voter.
    pub(crate) fn record(&mut self, voter: &str, rejection: Rejection) {
        if let Rejection::Follows {
            leader: Some(leader),
        } = &rejection
            && leader != voter
        {
            let is_gone = |rejection: &Option<Rejection>| {
                matches!(rejection, Some(Rejection::Unreachable { .. }))
            };
            let mut voters = self.voters.iter();
            let refuted =
                voters.any(|one| one.name == *leader && one.is_asked && is_gone(&one.rejection));
            // A follower names a dead leader until its election timeout passes.
            self.leader = (!refuted).then(|| leader.clone());
        }
        let place = self.voters.iter().position(|one| one.name == voter);
        // The leader may be a voter that this node's configuration does not list.
        let place = place.unwrap_or_else(|| {
            self.voters.push(Voter::new(voter.to_owned()));
            self.voters.len() - 1
        });
        self.voters[place].rejection = Some(rejection);
        self.voters[place].is_asked = true;
    }

    pub(crate) fn next(&mut self) -> Step {
        if let Some(leader) = self.leader.take() {
            return Step::Ask(leader);
        }
        if let Some(next) = self.voters.iter().find(|one| !one.is_asked) {
            return Step::Ask(next.name.clone());
        }
        if let Some(unserved) = self.verdict() {
            return Step::GiveUp(unserved);
        }
        self.rounds += 1;
        let is_gone =
            |voter: &Voter| matches!(voter.rejection, Some(Rejection::Unreachable { .. }));
        let asks_all =
            self.rounds.is_multiple_of(RETRY_UNREACHABLE_EVERY) || self.voters.iter().all(is_gone);
        for voter in &mut self.voters {
            voter.is_asked = !asks_all && is_gone(voter);
        }
        let pause = self.pause;
        self.pause = (pause * 2).min(PAUSE_MAX);
        Step::Pause(pause)
    }

    /// Returns an error if retrying soon is pointless: either every reachable voter lacks a
    /// majority, or membership has lost all voters.
    fn verdict(&self) -> Option<Unserved> {
        let all = || self.voters.iter().filter_map(|one| one.rejection.as_ref());
        let is_minority = |rejection: &Rejection| matches!(rejection, Rejection::NoMajority { .. });
        let is_hopeless = if all().any(is_minority) {
            all().all(|rejection| {
                is_minority(rejection) || matches!(rejection, Rejection::Unreachable { .. })
            })
        } else {
            all().all(|rejection| matches!(rejection, Rejection::Unreachable { is_lost: true, .. }))
        };
        is_hopeless.then(|| self.best_error())
    }

    /// Returns the most informative reason why the call has not been served.
    pub(crate) fn best_error(&self) -> Unserved {
        let all = || self.voters.iter().map(|one| (&one.name, &one.rejection));

        // These two rejections state a cause, so they take precedence over a missing leader or
        // response, which may be only its effect.
        let minority = all().find_map(|(_, rejection)| match rejection {
            Some(Rejection::NoMajority { since, waiting_for }) => Some(Unserved::NoMajority {
                since: *since,
                waiting_for: waiting_for.clone(),
            }),
            _ => None,
        });
        let not_ready = all().find_map(|(voter, rejection)| match rejection {
            Some(Rejection::NotReady { why }) => Some(Unserved::NotReady {
                voter: voter.clone(),
                why: why.clone(),
            }),
            _ => None,
        });
        if let Some(known) = minority.or(not_ready) {
            return known;
        }

        // A follower has responded, so the store is reachable, but no leader has served the call.
        let has_follower =
            all().any(|(_, rejection)| matches!(rejection, Some(Rejection::Follows { .. })));
        if has_follower {
            return Unserved::NoLeader;
        }

        let tried = all().map(|(voter, rejection)| {
            let why = match rejection {
                Some(Rejection::Unreachable { why, .. }) => why.clone(),
                // All other rejections were handled above, so this voter has not been asked.
                _ => "no response yet".to_owned(),
            };
            (voter.clone(), why)
        });
        Unserved::Unreachable {
            tried: tried.collect(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn search(first: Option<&str>) -> Search {
        let voters = ["a", "b", "c"].map(str::to_owned);
        Search::new(voters, first.map(str::to_owned))
    }

    fn ask(voter: &str) -> Step {
        Step::Ask(voter.to_owned())
    }

    fn follows(leader: Option<&str>) -> Rejection {
        Rejection::Follows {
            leader: leader.map(str::to_owned),
        }
    }

    fn lost() -> Rejection {
        Rejection::Unreachable {
            why: "down".into(),
            is_lost: true,
        }
    }

    fn minority() -> Rejection {
        Rejection::NoMajority {
            since: Duration::from_secs(3),
            waiting_for: vec!["b".into(), "c".into()],
        }
    }

    #[test]
    fn follower_redirects_the_call_to_the_leader() {
        let mut search = search(None);
        assert_eq!(search.next(), ask("a"));
        search.record("a", follows(Some("c")));
        assert_eq!(search.next(), ask("c"));
    }

    #[test]
    fn unlisted_leader_is_asked_too() {
        let mut search = search(None);
        search.next();
        search.record("a", follows(Some("d")));
        assert_eq!(search.next(), ask("d"));
        search.record("d", follows(None));
        assert_eq!(search.next(), ask("b"));
    }

    #[test]
    fn a_call_outlasts_an_election() {
        let mut search = search(Some("a"));
        assert_eq!(search.next(), ask("a"));
        search.record("a", lost());
        // The followers have not noticed the failure yet.
        assert_eq!(search.next(), ask("b"));
        search.record("b", follows(Some("a")));
        assert_eq!(search.next(), ask("c"));
        search.record("c", follows(Some("a")));
        let mut pauses = Duration::ZERO;
        for _ in 1..RETRY_UNREACHABLE_EVERY {
            let Step::Pause(pause) = search.next() else {
                panic!("it gives up");
            };
            pauses += pause;
            // The dead leader is skipped, although a follower still names it.
            assert_eq!(search.next(), ask("b"));
            search.record("b", follows(Some("a")));
            assert_eq!(search.next(), ask("c"));
            search.record("c", follows(None));
        }
        assert!((1..2).contains(&pauses.as_secs()), "{pauses:?}");
        // The dead leader may have returned and been elected again.
        assert!(matches!(search.next(), Step::Pause(_)));
        assert_eq!(search.next(), ask("a"));
        search.record("a", lost());
        for voter in ["b", "c"] {
            assert_eq!(search.next(), ask(voter));
            search.record(voter, follows(None));
        }
        assert_eq!(search.best_error(), Unserved::NoLeader);
    }

    #[test]
    fn call_fails_immediately_without_a_majority() {
        let mut search = search(Some("a"));
        for voter in ["a", "b", "c"] {
            assert_eq!(search.next(), ask(voter));
            let rejection = match voter {
                "a" => minority(),
                "b" => lost(),
                // Membership hasn't noticed yet.
                _ => Rejection::Unreachable {
                    why: "refused".into(),
                    is_lost: false,
                },
            };
            search.record(voter, rejection);
        }
        let waiting_for = vec!["b".to_owned(), "c".to_owned()];
        let since = Duration::from_secs(3);
        assert_eq!(
            search.next(),
            Step::GiveUp(Unserved::NoMajority { since, waiting_for })
        );
    }

    #[test]
    fn a_voter_that_is_cut_off_does_not_hide_the_majority() {
        let mut search = search(Some("a"));
        search.next();
        search.record("a", minority());
        assert_eq!(search.next(), ask("b"));
        search.record("b", follows(None));
        assert_eq!(search.next(), ask("c"));
        search.record("c", lost());
        assert!(matches!(search.next(), Step::Pause(_)));
    }

    #[test]
    fn call_without_reachable_voters_reports_each_reason() {
        let mut search = search(None);
        for voter in ["a", "b", "c"] {
            search.next();
            search.record(voter, lost());
        }
        let tried = ["a", "b", "c"].map(|voter| (voter.to_owned(), "down".to_owned()));
        assert_eq!(
            search.next(),
            Step::GiveUp(Unserved::Unreachable {
                tried: tried.into()
            })
        );
    }

    #[test]
    fn call_waits_for_nodes_that_are_not_yet_known() {
        let mut search = search(None);
        for voter in ["a", "b", "c"] {
            search.next();
            let why = "not met yet".to_owned();
            search.record(
                voter,
                Rejection::Unreachable {
                    why,
                    is_lost: false,
                },
            );
        }
        assert!(matches!(search.next(), Step::Pause(_)));
    }
}
