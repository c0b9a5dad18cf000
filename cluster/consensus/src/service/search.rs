//! Which voter a call goes to: [`Search`], the machine of one call. It's told what each voter said, and says whom to ask next, how long to wait,
//! or that there is no use in going on.
//!
//! - The leader answers. Whoever isn't the leader says who is, if it knows.
//! - While there is an election, the call waits: that takes one to two seconds.
//! - When no voter that can be reached sees a majority, the call ends at once: it isn't known when that changes.

use std::time::Duration;

use super::error::Unserved;

/// Between two rounds, at first and at most.
const PAUSE_MIN: Duration = Duration::from_millis(5);
const PAUSE_MAX: Duration = Duration::from_millis(40);
/// A voter that can't be reached is asked in one of so many rounds, as long as others answer. Each attempt waits for its node to be dialled again, which
/// would take longer than the election of another leader.
const ROUNDS_WITHOUT: u32 = 42;

/// What a voter said that didn't serve the call.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Said {
    /// It isn't the leader; perhaps it knows who is.
    Follows { leader: Option<String> },
    /// It sees no majority.
    NoMajority {
        since: Duration,
        waiting_for: Vec<String>,
    },
    /// It's not ready to vote, and says why.
    NotReady { why: String },
    /// It can't be reached.
    Unreachable {
        why: String,
        /// Membership says so as well, so it will take a while.
        is_lost: bool,
    },
}

/// What to do next.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Step {
    Ask(String),
    Pause(Duration),
    GiveUp(Unserved),
}

#[derive(Debug)]
struct Voter {
    name: String,
    /// What it said last, in this round or an earlier one.
    said: Option<Said>,
    /// Whether it was asked in this round.
    is_asked: bool,
}

impl Voter {
    fn new(name: String) -> Self {
        Self {
            name,
            said: None,
            is_asked: false,
        }
    }
}

/// The way of one call.
#[derive(Debug)]
pub(crate) struct Search {
    /// In the order in which they are asked.
    voters: Vec<Voter>,
    /// Somebody says that this is the leader, and it wasn't asked since.
    leader: Option<String>,
    pause: Duration,
    rounds: u32,
}

impl Search {
    /// Asks `first` before all others: whoever answered the last call.
    pub(crate) fn new(voters: impl IntoIterator<Item = String>, first: Option<String>) -> Self {
        Self {
            voters: voters.into_iter().map(Voter::new).collect(),
            leader: first,
            pause: PAUSE_MIN,
            rounds: 0,
        }
    }

    /// What a voter said to this call.
    pub(crate) fn heard(&mut self, voter: &str, said: Said) {
        if let Said::Follows {
            leader: Some(leader),
        } = &said
            && leader != voter
        {
            let is_gone = |said: &Option<Said>| matches!(said, Some(Said::Unreachable { .. }));
            let mut voters = self.voters.iter();
            let refuted =
                voters.any(|one| one.name == *leader && one.is_asked && is_gone(&one.said));
            // A follower believes in a leader that has died until it misses it.
            self.leader = (!refuted).then(|| leader.clone());
        }
        let place = self.voters.iter().position(|one| one.name == voter);
        // The leader can be a voter that isn't in this node's settings.
        let place = place.unwrap_or_else(|| {
            self.voters.push(Voter::new(voter.to_owned()));
            self.voters.len() - 1
        });
        self.voters[place].said = Some(said);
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
        let is_gone = |voter: &Voter| matches!(voter.said, Some(Said::Unreachable { .. }));
        let asks_all =
            self.rounds.is_multiple_of(ROUNDS_WITHOUT) || self.voters.iter().all(is_gone);
        for voter in &mut self.voters {
            voter.is_asked = !asks_all && is_gone(voter);
        }
        let pause = self.pause;
        self.pause = (pause * 2).min(PAUSE_MAX);
        Step::Pause(pause)
    }

    /// What all of them said together, if there is no use in asking again soon: one of them sees no majority and the others can't be reached, or
    /// membership has lost them all.
    fn verdict(&self) -> Option<Unserved> {
        let all = || self.voters.iter().filter_map(|one| one.said.as_ref());
        let is_minority = |said: &Said| matches!(said, Said::NoMajority { .. });
        let is_hopeless = match all().any(is_minority) {
            true => all().all(|said| is_minority(said) || matches!(said, Said::Unreachable { .. })),
            false => all().all(|said| matches!(said, Said::Unreachable { is_lost: true, .. })),
        };
        is_hopeless.then(|| self.trouble())
    }

    /// The clearest word on why the call isn't served: for whoever gives up.
    pub(crate) fn trouble(&self) -> Unserved {
        let all = || self.voters.iter().map(|one| (&one.name, &one.said));
        let minority = all().find_map(|(_, said)| match said {
            Some(Said::NoMajority { since, waiting_for }) => Some(Unserved::NoMajority {
                since: *since,
                waiting_for: waiting_for.clone(),
            }),
            _ => None,
        });
        let not_ready = all().find_map(|(voter, said)| match said {
            Some(Said::NotReady { why }) => Some(Unserved::NotReady {
                voter: voter.clone(),
                why: why.clone(),
            }),
            _ => None,
        });
        let is_there = all().any(|(_, said)| matches!(said, Some(Said::Follows { .. })));
        if let Some(known) = minority.or(not_ready) {
            return known;
        }
        match is_there {
            true => Unserved::NoLeader,
            false => {
                let tried = all().map(|(voter, said)| {
                    let why = match said {
                        Some(Said::Unreachable { why, .. }) => why.clone(),
                        _ => "no answer yet".to_owned(),
                    };
                    (voter.clone(), why)
                });
                Unserved::Unreachable {
                    tried: tried.collect(),
                }
            }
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

    fn follows(leader: Option<&str>) -> Said {
        Said::Follows {
            leader: leader.map(str::to_owned),
        }
    }

    fn lost() -> Said {
        Said::Unreachable {
            why: "down".into(),
            is_lost: true,
        }
    }

    fn minority() -> Said {
        Said::NoMajority {
            since: Duration::from_secs(3),
            waiting_for: vec!["b".into(), "c".into()],
        }
    }

    #[test]
    fn a_follower_shows_the_way_to_the_leader() {
        let mut search = search(None);
        assert_eq!(search.next(), ask("a"));
        search.heard("a", follows(Some("c")));
        assert_eq!(search.next(), ask("c"));
    }

    #[test]
    fn a_leader_that_is_on_no_list_is_asked_too() {
        let mut search = search(None);
        search.next();
        search.heard("a", follows(Some("d")));
        assert_eq!(search.next(), ask("d"));
        search.heard("d", follows(None));
        assert_eq!(search.next(), ask("b"));
    }

    #[test]
    fn a_call_outlasts_an_election() {
        let mut search = search(Some("a"));
        assert_eq!(search.next(), ask("a"));
        search.heard("a", lost());
        // They don't miss it yet.
        assert_eq!(search.next(), ask("b"));
        search.heard("b", follows(Some("a")));
        assert_eq!(search.next(), ask("c"));
        search.heard("c", follows(Some("a")));
        let mut pauses = Duration::ZERO;
        for _ in 1..ROUNDS_WITHOUT {
            let Step::Pause(pause) = search.next() else {
                panic!("it gives up");
            };
            pauses += pause;
            // Nobody waits for a meanwhile, whoever still believes in it.
            assert_eq!(search.next(), ask("b"));
            search.heard("b", follows(Some("a")));
            assert_eq!(search.next(), ask("c"));
            search.heard("c", follows(None));
        }
        assert!((1..2).contains(&pauses.as_secs()), "{pauses:?}");
        // It may be back, and lead again.
        assert!(matches!(search.next(), Step::Pause(_)));
        assert_eq!(search.next(), ask("a"));
        search.heard("a", lost());
        for voter in ["b", "c"] {
            assert_eq!(search.next(), ask(voter));
            search.heard(voter, follows(None));
        }
        assert_eq!(search.trouble(), Unserved::NoLeader);
    }

    #[test]
    fn a_minority_ends_the_call_at_once() {
        let mut search = search(Some("a"));
        for voter in ["a", "b", "c"] {
            assert_eq!(search.next(), ask(voter));
            let said = match voter {
                "a" => minority(),
                "b" => lost(),
                // Membership hasn't noticed yet.
                _ => Said::Unreachable {
                    why: "refused".into(),
                    is_lost: false,
                },
            };
            search.heard(voter, said);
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
        search.heard("a", minority());
        assert_eq!(search.next(), ask("b"));
        search.heard("b", follows(None));
        assert_eq!(search.next(), ask("c"));
        search.heard("c", lost());
        assert!(matches!(search.next(), Step::Pause(_)));
    }

    #[test]
    fn without_any_voter_the_call_ends_with_what_is_known_of_each() {
        let mut search = search(None);
        for voter in ["a", "b", "c"] {
            search.next();
            search.heard(voter, lost());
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
    fn nodes_that_were_not_met_yet_are_waited_for() {
        let mut search = search(None);
        for voter in ["a", "b", "c"] {
            search.next();
            let why = "not met yet".to_owned();
            search.heard(
                voter,
                Said::Unreachable {
                    why,
                    is_lost: false,
                },
            );
        }
        assert!(matches!(search.next(), Step::Pause(_)));
    }
}
