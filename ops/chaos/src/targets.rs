//! Selects the children that a fault affects. This is a pure function of the matching children and
//! a seed.
//!
//! - The matching children are treated as replicas of each other. At least one stays healthy,
//!   unless the order allows otherwise.
//! - Only a limited share of them may be broken at once, including those that other faults affect.
//! - The same seed selects the same targets from the same children.

use std::{fmt, sync::Arc};

use treewarden_base::random::Random;

/// A child whose path matches the pattern.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Candidate {
    pub(crate) path: Arc<str>,
    pub(crate) state: CandidateState,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum CandidateState {
    /// It is running, and no fault affects it.
    Healthy,
    /// A fault affects it.
    Broken,
    /// It is not running.
    Away,
}

/// The parameters of a selection.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Wanted {
    /// The fraction of the candidates to select, or `None` for one child.
    pub(crate) share: Option<f64>,
    pub(crate) may_hit_last: bool,
    pub(crate) seed: u64,
}

/// The reason why no child was selected.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum NoTargets {
    /// No path matches.
    Nobody,
    /// No candidate is healthy.
    NoneHealthy,
    /// The selection would leave no healthy child.
    LastOne { healthy: usize },
    /// The selection would exceed the largest share that may be broken at once.
    TooMany {
        wanted: usize,
        broken: usize,
        max: usize,
    },
}

impl fmt::Display for NoTargets {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Nobody => f.write_str(
                "no child has this path; find it with `treewarden top --search`, or write * for any name",
            ),
            Self::NoneHealthy => f.write_str("none of the matching children is healthy"),
            Self::LastOne { healthy: 1 } => f.write_str(
                "it is the last healthy one with such a path; add last=true to affect it anyway",
            ),
            Self::LastOne { healthy } => write!(
                f,
                "all {healthy} healthy children would be affected; choose a smaller share, or add last=true"
            ),
            Self::TooMany {
                wanted,
                broken,
                max,
            } => write!(
                f,
                "{wanted} {} would be affected and {broken} already {}, but the limit is {max}; choose a smaller share", if *wanted == 1 { "child" } else { "children" }, if *broken == 1 { "is" } else { "are" }
            ),
        }
    }
}

/// Selects the targets, and returns their paths.
///
/// `share_max` is the largest share of the candidates that faults may affect at once.
/// `may_hit_last` lifts that limit, and also allows the last healthy child to be selected.
pub(crate) fn choose(
    candidates: Vec<Candidate>,
    wanted: Wanted,
    share_max: f64,
) -> Result<Vec<Arc<str>>, NoTargets> {
    let all = candidates.len();
    let count = |state| {
        candidates
            .iter()
            .filter(|candidate| candidate.state == state)
            .count()
    };
    let healthy = count(CandidateState::Healthy);
    let broken = count(CandidateState::Broken);
    if all == 0 {
        return Err(NoTargets::Nobody);
    }
    if healthy == 0 {
        return Err(NoTargets::NoneHealthy);
    }

    // A share is at least one child, so that faults also work on small groups.
    let part = |share: f64| ((all as f64 * share).round() as usize).max(1);
    let number = wanted.share.map_or(1, part).min(healthy);
    let max = part(share_max);
    if !wanted.may_hit_last {
        if number >= healthy {
            return Err(NoTargets::LastOne { healthy });
        }
        if number + broken > max {
            return Err(NoTargets::TooMany {
                wanted: number,
                broken,
                max,
            });
        }
    }

    let is_healthy = |candidate: &Candidate| candidate.state == CandidateState::Healthy;
    let paths = candidates
        .into_iter()
        .filter(is_healthy)
        .map(|candidate| candidate.path);
    let mut paths: Vec<_> = paths.collect();

    // Sorting first makes the choice depend on the seed, and not on the order of the candidates.
    paths.sort_unstable();
    Random::new(wanted.seed).shuffle(&mut paths);
    paths.truncate(number);
    paths.sort_unstable();
    Ok(paths)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn candidates(healthy: usize, broken: usize, away: usize) -> Vec<Candidate> {
        let states = [
            vec![CandidateState::Healthy; healthy],
            vec![CandidateState::Broken; broken],
            vec![CandidateState::Away; away],
        ];
        let states = states.concat().into_iter().enumerate();
        let candidate = |(number, state)| Candidate {
            path: format!("/app/{number}").into(),
            state,
        };
        states.map(candidate).collect()
    }

    fn chosen(
        (healthy, broken, away): (usize, usize, usize),
        share: Option<f64>,
        may_hit_last: bool,
    ) -> Result<usize, NoTargets> {
        let wanted = Wanted {
            share,
            may_hit_last,
            seed: 7,
        };
        choose(candidates(healthy, broken, away), wanted, 0.5).map(|chosen| chosen.len())
    }

    #[test]
    fn last_healthy_child_is_selected_only_if_allowed() {
        assert_eq!(
            chosen((1, 0, 0), None, false),
            Err(NoTargets::LastOne { healthy: 1 })
        );
        assert_eq!(
            chosen((1, 0, 3), None, false),
            Err(NoTargets::LastOne { healthy: 1 })
        );
        assert_eq!(chosen((1, 0, 0), None, true), Ok(1));
        assert_eq!(chosen((3, 0, 0), Some(1.0), true), Ok(3));
        assert_eq!(chosen((2, 0, 0), None, false), Ok(1));
    }

    #[test]
    fn no_more_than_a_share_is_broken_at_once() {
        assert_eq!(chosen((6, 0, 0), Some(0.5), false), Ok(3));
        let too_many = NoTargets::TooMany {
            wanted: 3,
            broken: 1,
            max: 3,
        };
        assert_eq!(chosen((5, 1, 0), Some(0.5), false), Err(too_many));
        assert_eq!(chosen((0, 2, 1), None, true), Err(NoTargets::NoneHealthy));
        assert_eq!(chosen((0, 0, 0), None, true), Err(NoTargets::Nobody));
    }

    #[test]
    fn selection_depends_on_the_seed_and_covers_every_child() {
        let chosen = |seed| {
            let wanted = Wanted {
                share: None,
                may_hit_last: false,
                seed,
            };
            choose(candidates(5, 0, 0), wanted, 0.5).expect("there are enough")
        };
        assert_eq!(chosen(3), chosen(3));
        let mut all: Vec<_> = (0..100).flat_map(chosen).collect();
        all.sort_unstable();
        all.dedup();
        assert_eq!(all.len(), 5);
    }
}
