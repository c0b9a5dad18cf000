//! Tests of the state machine with a TTL of 12 seconds. Renewal starts after 4 seconds, and the
//! lease ends after 9 seconds without one.

use std::time::Duration;

use treewarden_base::lease::{LeaseError, Token};

use super::machine::{Change, End, Machine, Next};

const TTL: Duration = Duration::from_secs(12);
const S: fn(u64) -> Duration = Duration::from_secs;
const MS: fn(u64) -> Duration = Duration::from_millis;

fn unavailable() -> LeaseError {
    LeaseError::Unavailable {
        why: "it is down".into(),
    }
}

fn unknown() -> LeaseError {
    LeaseError::Unknown {
        why: "no answer".into(),
    }
}

/// Returns a machine that holds the lease from a request that was sent at time 0.
fn holder() -> Machine {
    let mut machine = Machine::new(TTL);
    assert_eq!(machine.next(S(0)), Next::Ask(S(6)));
    assert_eq!(
        machine.answered(S(1), Ok(Token(7))),
        Change::Began(Token(7))
    );
    machine
}

#[test]
fn all_times_count_from_when_the_request_was_sent() {
    let mut machine = holder();
    assert_eq!(machine.ends_at(), S(9));
    assert_eq!(machine.lapses_at(), MS(11_760), "2 % for slow clocks");
    assert_eq!(machine.next(S(1)), Next::Sleep(S(3)));
    assert_eq!(machine.next(S(4)), Next::Ask(S(4)));
    assert_eq!(machine.answered(S(6), Ok(Token(7))), Change::None);
    assert_eq!(
        (machine.ends_at(), machine.next(S(6))),
        (S(13), Next::Sleep(S(2)))
    );
}

#[test]
fn renewal_response_decides_whether_the_lease_continues() {
    let lost = Change::Ended(End::Lost);
    let table = [
        (Ok(Token(7)), Change::None, "the same token"),
        (Ok(Token(8)), lost, "another token: it was free in between"),
        (Err(LeaseError::Held), lost, "somebody else"),
        (Err(unknown()), Change::None, "one failure is not the end"),
        (Err(unavailable()), Change::None, "nor is this"),
    ];
    for (answer, change, why) in table {
        let mut machine = holder();
        assert_eq!(machine.next(S(4)), Next::Ask(S(4)));
        let answer = answer.as_ref().copied();
        assert_eq!(machine.answered(S(5), answer), change, "{why}");
        assert_eq!(machine.is_done(), change == lost, "{why}");
        if change == lost {
            assert_eq!(machine.lapses_at(), S(0), "it is somebody else's: {why}");
        }
    }
}

#[test]
fn failed_renewals_are_retried_until_the_lease_ends_locally() {
    let mut machine = holder();
    let mut now = S(4);
    let mut asked = 0;
    let end = loop {
        match machine.next(now) {
            // Each request hangs until its timeout.
            Next::Ask(limit) => {
                asked += 1;
                now += limit;
                match machine.answered(now, Err(&unknown())) {
                    Change::None => {}
                    change => break change,
                }
            }
            Next::Sleep(pause) => now += pause,
            Next::Done => panic!("it ended in silence"),
        }
    };
    assert_eq!((end, now), (Change::Ended(End::NotRenewed), S(9)));
    assert_eq!(asked, 2);
    assert_eq!(machine.next(now), Next::Done);
}

#[test]
fn an_answer_that_comes_after_the_end_changes_nothing() {
    let mut machine = holder();
    machine.next(S(4));
    assert_eq!(machine.look(MS(8_999)), None);
    let late = machine.answered(S(9), Ok(Token(7)));
    assert_eq!(late, Change::Ended(End::NotRenewed));
    assert_eq!(machine.answered(S(9), Ok(Token(7))), Change::None);
    assert_eq!(machine.ended(), Some(End::NotRenewed));
}

#[test]
fn first_check_after_a_pause_reports_the_end_once() {
    let mut machine = holder();
    assert_eq!(machine.look(S(3600)), Some(End::NotRenewed));
    assert_eq!(machine.look(S(3601)), None);
    assert_eq!(machine.ended(), Some(End::NotRenewed));
    assert!(machine.lapses_at() < S(3600));
}

#[test]
fn waiter_always_retries_and_ignores_a_nearly_expired_grant() {
    let mut machine = Machine::new(TTL);
    for (at, error) in [
        (S(0), LeaseError::Held),
        (S(1), unavailable()),
        (S(2), unknown()),
    ] {
        assert_eq!(machine.next(at), Next::Ask(S(6)));
        assert_eq!(machine.answered(at, Err(&error)), Change::None);
        assert_eq!(machine.next(at), Next::Sleep(MS(750)), "{error}");
    }
    assert_eq!(machine.next(S(3)), Next::Ask(S(6)));
    // The process was paused for longer than the request's timeout.
    assert_eq!(machine.answered(S(12), Ok(Token(7))), Change::None);
    assert_eq!(machine.next(S(12)), Next::Ask(S(6)), "at once");
    assert_eq!(
        machine.answered(S(13), Ok(Token(7))),
        Change::Began(Token(7))
    );
    assert_eq!(machine.ends_at(), S(21));
}

#[test]
fn release_uses_the_latest_token_even_if_it_came_too_late() {
    let mut machine = holder();
    assert_eq!(machine.latest(), Some(Token(7)));
    machine.next(S(4));
    machine.answered(S(30), Ok(Token(8)));
    assert_eq!(machine.latest(), Some(Token(8)));
    let mut machine = holder();
    machine.close();
    assert_eq!(machine.next(S(5)), Next::Done);
    assert_eq!(
        machine.ended(),
        None,
        "the work goes on until it is released"
    );
}
