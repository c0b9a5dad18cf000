use treewarden_base::random::Random;

use super::AnomalyKind::*;
use super::*;

fn operation(key: Key, times: (u64, u64), call: Call, outcome: Outcome) -> Operation {
    Operation {
        key,
        node: 0,
        call,
        outcome,
        invoked_us: times.0,
        completed_us: Some(times.1),
    }
}

fn append(times: (u64, u64), value: u64, outcome: Outcome) -> Operation {
    operation(Key::List(0), times, Call::Append(value), outcome)
}

fn appended(times: (u64, u64), value: u64, length: usize) -> Operation {
    append(times, value, Outcome::Appended(length))
}

fn read(times: (u64, u64), values: &[u64]) -> Operation {
    let outcome = Outcome::List(values.to_vec());
    operation(Key::List(0), times, Call::Read, outcome)
}

fn swap(times: (u64, u64), from: u64, to: u64, outcome: Outcome) -> Operation {
    operation(Key::Register(0), times, Call::Swap { from, to }, outcome)
}

fn get(times: (u64, u64), value: u64) -> Operation {
    operation(Key::Register(0), times, Call::Read, Outcome::Value(value))
}

fn unknown() -> Outcome {
    Outcome::Unknown("timeout".into())
}

fn kinds(history: &[Operation]) -> Vec<AnomalyKind> {
    check(history).iter().map(|anomaly| anomaly.kind).collect()
}

#[test]
fn a_read_during_a_write_may_see_either_state() {
    let history = [
        appended((0, 9), 1, 1),
        read((1, 8), &[]),
        read((2, 3), &[1]),
    ];
    assert_eq!(kinds(&history), []);
}

#[test]
fn a_write_of_unknown_outcome_may_apply_late_or_never() {
    let history = [
        append((0, 1), 1, unknown()),
        append((0, 1), 2, unknown()),
        appended((2, 3), 3, 1),
        read((4, 5), &[3]),
        read((6, 7), &[3, 1]),
    ];
    assert_eq!(kinds(&history), []);
}

#[test]
fn a_lost_append_is_rejected() {
    let history = [
        appended((0, 1), 1, 1),
        appended((2, 3), 2, 1),
        read((4, 5), &[2]),
    ];
    assert_eq!(kinds(&history), [LostWrite]);
    let emptied = [appended((0, 1), 1, 1), read((2, 3), &[])];
    assert_eq!(kinds(&emptied), [LostWrite]);
}

#[test]
fn two_successful_swaps_of_one_value_are_rejected() {
    let history = [
        swap((0, 3), 0, 1, Outcome::Swapped),
        swap((0, 3), 0, 2, Outcome::Swapped),
        get((4, 5), 2),
    ];
    assert_eq!(kinds(&history), [LostWrite]);
}

#[test]
fn a_stale_read_is_rejected() {
    let list = [
        appended((0, 1), 1, 1),
        read((2, 3), &[]),
        read((4, 5), &[1]),
    ];
    assert_eq!(kinds(&list), [StaleRead]);
    let written = swap((0, 1), 0, 1, Outcome::Swapped);
    let register = [written.clone(), get((2, 3), 0), get((4, 5), 1)];
    assert_eq!(kinds(&register), [StaleRead]);
    let declined = swap((2, 3), 1, 2, Outcome::Value(0));
    assert_eq!(kinds(&[written, declined, get((4, 5), 1)]), [StaleRead]);
}

#[test]
fn a_value_that_was_read_must_not_disappear() {
    let history = [
        append((0, 1), 1, unknown()),
        read((2, 3), &[1]),
        read((4, 5), &[]),
    ];
    assert_eq!(kinds(&history), [StaleRead]);
}

#[test]
fn a_duplicate_is_rejected() {
    let history = [append((0, 1), 1, unknown()), read((2, 3), &[1, 1])];
    assert_eq!(kinds(&history), [Duplicate]);
}

#[test]
fn a_value_that_no_client_wrote_is_rejected() {
    assert_eq!(kinds(&[read((0, 1), &[7])]), [UnwrittenValue]);
    assert_eq!(kinds(&[get((0, 1), 7)]), [UnwrittenValue]);
}

#[test]
fn a_rejected_write_must_not_apply() {
    let rejected = append((0, 1), 1, Outcome::Rejected("no owner".into()));
    let history = [rejected, read((2, 3), &[1])];
    assert_eq!(kinds(&history), [RejectedWriteApplied]);
}

#[test]
fn a_read_of_a_later_write_is_rejected() {
    let history = [read((0, 1), &[1]), appended((2, 3), 1, 1)];
    assert_eq!(kinds(&history), [Reordered]);
}

#[test]
fn a_write_without_a_later_read_does_not_pass() {
    let history = [read((0, 1), &[]), appended((2, 3), 1, 1)];
    assert_eq!(kinds(&history), [Unchecked]);
}

/// Tries every order of the operations, as the definition of linearizability does.
fn is_linearizable(rest: &[Operation], state: &[u64]) -> bool {
    let is_optional = |operation: &Operation| matches!(operation.outcome, Outcome::Unknown(_));
    if rest.iter().all(is_optional) {
        return true;
    }
    (0..rest.len()).any(|index| {
        let mut others = rest.to_vec();
        let next = others.remove(index);
        let mut state = state.to_vec();
        let outcome = apply(next.key, next.call, &mut state);
        others
            .iter()
            .all(|other| other.deadline_us() >= next.invoked_us)
            && (is_optional(&next) || outcome == next.outcome)
            && is_linearizable(&others, &state)
    })
}

fn apply(key: Key, call: Call, state: &mut Vec<u64>) -> Outcome {
    let current = state.last().copied().unwrap_or(0);
    match (key, call) {
        (_, Call::Append(value)) => {
            state.push(value);
            Outcome::Appended(state.len())
        }
        (_, Call::Swap { from, to }) if from == current => {
            state.push(to);
            Outcome::Swapped
        }
        (Key::List(_), _) => Outcome::List(state.clone()),
        _ => Outcome::Value(current),
    }
}

/// Runs a few operations on an object that sometimes loses its newest value, with jittered times.
fn random_history(random: &mut Random) -> Vec<Operation> {
    let key = [Key::List(0), Key::Register(0)][random.below(2)];
    let mut state = Vec::new();
    let mut history = Vec::new();
    for value in 1..=5 {
        let call = match key {
            _ if random.one_in(3) => Call::Read,
            Key::List(_) => Call::Append(value),
            _ => Call::Swap {
                from: random.up_to(value - 1),
                to: value,
            },
        };
        let mut outcome = apply(key, call, &mut state);
        if random.one_in(4) {
            outcome = unknown();
        }
        if random.one_in(10) {
            state.pop();
        }
        let invoked = value * 2 + random.up_to(8);
        let times = (invoked, invoked + random.up_to(5));
        history.push(operation(key, times, call, outcome));
    }
    let last = apply(key, Call::Read, &mut state);
    history.push(operation(key, (100, 101), Call::Read, last));
    history
}

#[test]
fn the_verdict_equals_that_of_an_exhaustive_search() {
    let mut accepted = 0;
    for seed in 0..2000 {
        let history = random_history(&mut Random::new(seed));
        let expected = is_linearizable(&history, &[]);
        let anomalies = check(&history);
        let context = format!("seed {seed}: {history:#?} {anomalies:?}");
        assert_eq!(anomalies.is_empty(), expected, "{context}");
        accepted += usize::from(expected);
    }
    assert!((400..1600).contains(&accepted), "{accepted} were accepted");
}
