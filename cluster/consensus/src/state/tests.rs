use std::time::Duration;

use treewarden_base::lease::Token;
use treewarden_base::random::Random;

use super::*;

const TTL: Duration = Duration::from_secs(10);

fn grant(name: &str, owner: &str) -> Command {
    Command::Grant {
        name: name.into(),
        owner: owner.into(),
        ttl: TTL,
    }
}

fn put(key: &str, value: &[u8], expected: Expected) -> Command {
    Command::Put {
        key: key.into(),
        value: value.into(),
        expected,
    }
}

#[test]
fn renewal_never_shortens_the_ttl() {
    let mut state = State::default();
    for (index, ttl, kept) in [(1, TTL, TTL), (2, TTL / 10, TTL), (3, TTL * 2, TTL * 2)] {
        let grant = Command::Grant {
            name: "x".into(),
            owner: "a".into(),
            ttl,
        };
        state.apply(index, &grant);
        assert_eq!(state.lease("x").unwrap().ttl, kept);
    }
}

#[test]
fn a_lease_has_one_owner_at_a_time_and_each_gets_a_higher_token() {
    let mut state = State::default();
    state.raise_token_base(1000);
    let first = Token(1003);
    assert_eq!(
        state.apply(3, &grant("job", "a")),
        Outcome::Granted { token: first }
    );
    let held = Outcome::Held {
        owner: "a".into(),
        token: first,
    };
    assert_eq!(state.apply(4, &grant("job", "b")), held);
    // The owner retries after a lost response.
    assert_eq!(
        state.apply(5, &grant("job", "a")),
        Outcome::Granted { token: first }
    );
    let release = Command::Release {
        name: "job".into(),
        owner: "a".into(),
        token: first,
    };
    state.apply(6, &release);
    assert_eq!(
        state.apply(7, &grant("job", "b")),
        Outcome::Granted { token: Token(1007) }
    );
    // This is too late, because another owner holds the lease.
    state.apply(8, &release);
    assert_eq!(state.lease("job").unwrap().owner, "b");
}

#[test]
fn an_expiry_that_was_decided_before_a_renewal_changes_nothing() {
    let mut state = State::default();
    state.apply(1, &grant("job", "a"));
    state.apply(2, &grant("job", "a"));
    let expire = |touched| Command::Expire {
        name: "job".into(),
        touched,
    };
    state.apply(3, &expire(1));
    assert!(state.lease("job").is_some());
    state.apply(4, &expire(2));
    assert!(state.lease("job").is_none());
}

#[test]
fn map_changes_only_if_the_precondition_holds() {
    let mut state = State::default();
    let outcome = state.apply(1, &put("k", b"1", Expected::Absent));
    assert_eq!(outcome, Outcome::Written { revision: 1 });
    let taken = Outcome::Changed { revision: Some(1) };
    assert_eq!(state.apply(2, &put("k", b"2", Expected::Absent)), taken);
    assert_eq!(
        state.apply(3, &put("k", b"2", Expected::Revision(7))),
        taken
    );
    let outcome = state.apply(4, &put("k", b"2", Expected::Revision(1)));
    assert_eq!(outcome, Outcome::Written { revision: 4 });
    assert_eq!(state.get("k").unwrap().value, b"2");
    let delete = |expected| Command::Delete {
        key: "k".into(),
        expected,
    };
    assert_eq!(
        state.apply(5, &delete(Expected::Revision(1))),
        Outcome::Changed { revision: Some(4) }
    );
    state.apply(6, &delete(Expected::Revision(4)));
    assert_eq!((state.get("k"), state.revision()), (None, 6));
    // Deleting a missing key does not change the revision.
    state.apply(7, &delete(Expected::Any));
    assert_eq!(state.revision(), 6);
}

#[test]
fn command_over_a_limit_is_rejected_and_changes_nothing() {
    let mut state = State::default();
    let value = vec![0; VALUE_MAX];
    let mut index = 0;
    let mut outcome = Outcome::Nothing;
    while !matches!(outcome, Outcome::Full(_)) {
        index += 1;
        outcome = state.apply(index, &put(&format!("k{index}"), &value, Expected::Any));
    }
    assert_eq!(outcome, Outcome::Full(Limit::Bytes));
    assert_eq!(state.revision(), index - 1);
    // The same key with a shorter value fits.
    let outcome = state.apply(index + 1, &put("k1", b"", Expected::Any));
    assert!(matches!(outcome, Outcome::Written { .. }));
}

#[test]
fn keys_are_listed_by_prefix() {
    let mut state = State::default();
    for (index, key) in ["a", "b/1", "b/2", "c"].into_iter().enumerate() {
        state.apply(index as u64 + 1, &put(key, b"", Expected::Any));
    }
    let keys: Vec<_> = state.items("b/").map(|(key, _)| key).collect();
    assert_eq!(keys, ["b/1", "b/2"]);
}

#[test]
fn invariants_hold_and_replicas_agree_in_random_histories() {
    for seed in 0..50 {
        let mut random = Random::new(seed);
        let mut state = State::default();
        let mut copy = State::default();
        let mut highest = std::collections::BTreeMap::new();
        let mut index = 0;
        for _ in 0..300 {
            index += 1 + random.up_to(2);
            let name = ["x", "y", "z"][random.below(3)].to_owned();
            let owner = ["a", "b"][random.below(2)].to_owned();
            let token = Token(random.up_to(index));
            let command = match random.below(6) {
                0 | 1 => grant(&name, &owner),
                2 => Command::Release { name, owner, token },
                3 => Command::Expire {
                    touched: state.lease(&name).map_or(0, |lease| lease.touched),
                    name,
                },
                4 => put(&name, owner.as_bytes(), Expected::Any),
                _ => Command::Delete {
                    key: name,
                    expected: Expected::Any,
                },
            };
            if random.one_in(40) {
                let base = state.token_base() + random.up_to(9);
                state.raise_token_base(base);
                copy.raise_token_base(base);
            }
            let outcome = state.apply(index, &command);
            assert_eq!(copy.apply(index, &command), outcome, "seed {seed}");
            if let (Command::Grant { name, owner, .. }, Outcome::Granted { token }) =
                (&command, outcome)
            {
                let (before, by) = highest
                    .insert(name.clone(), (token, owner.clone()))
                    .unwrap_or_default();
                assert!(
                    token > before || (token, owner) == (before, &by),
                    "seed {seed}"
                );
            }
            state.check(index);
        }
        assert_eq!(state, copy, "seed {seed}");
    }
}

#[test]
fn shortened_value_frees_its_memory() {
    let mut state = State::default();
    state.apply(1, &put("k", &[1; 60_000], Expected::Absent));
    state.apply(2, &put("k", b"done", Expected::Revision(1)));
    assert_eq!(state.items["k"].value.capacity(), 4);
}
