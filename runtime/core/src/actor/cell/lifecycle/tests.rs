//! Each test checks one rule for every input in every reachable state.

use super::*;

const NEW: Lifecycle = Lifecycle {
    want: Want::Run,
    phase: Phase::Live,
    is_shutdown: false,
    is_delayed: false,
};

fn inputs() -> impl Iterator<Item = Input> {
    let others = [
        Input::ShutDown { drains: false },
        Input::ShutDown { drains: true },
        Input::Delay,
        Input::Release,
        Input::Replace,
        Input::Replaced,
        Input::Fail,
        Input::Fulfill,
        Input::Exit,
        Input::Reopen,
        Input::Start,
    ];
    WANTS.map(Input::Ask).into_iter().chain(others)
}

fn states() -> Vec<Lifecycle> {
    let mut states = vec![NEW];
    let mut next = 0;
    while let Some(&state) = states.get(next) {
        for successor in inputs().map(|input| state.step(input)) {
            if !states.contains(&successor) {
                states.push(successor);
            }
        }
        next += 1;
    }
    states
}

/// Asserts that `rule` accepts the state before, the input and the state after each step.
#[track_caller]
fn for_each_step(rule: impl Fn(Lifecycle, Input, Lifecycle) -> bool) {
    for before in states() {
        for input in inputs() {
            let after = before.step(input);
            assert!(rule(before, input, after), "{before:?} {input:?} {after:?}");
        }
    }
}

#[test]
fn every_state_survives_its_encoding() {
    assert_eq!(NEW.to_bits(), 0);
    for state in states() {
        assert_eq!(state.to_bits() & !BITS, 0);
        assert_eq!(Lifecycle::from_bits(state.to_bits() | !BITS), state);
    }
}

#[test]
fn request_to_a_live_incarnation_only_rises() {
    for_each_step(|before, input, after| match input {
        _ if before.phase == Phase::Exited => true,
        Input::Ask(want) => after.want >= want && after.want >= before.want,
        Input::Replace => after.want == before.want || before.recycles(),
        Input::Fulfill => after.want == before.want || after.drains(),
        Input::Exit | Input::Start => true,
        _ => after.want >= before.want,
    });
}

#[test]
fn shutdown_ends_the_incarnation_and_cuts_no_drain_short() {
    for_each_step(|before, input, after| match input {
        Input::ShutDown { drains } if before.phase != Phase::Exited => {
            let must_drain = (drains && before.want != Want::StopNow) || before.drains();
            after.is_shutdown && after.drains() == must_drain && after.stops() != must_drain
        }
        _ => !after.is_shutdown || after.stops() || after.drains(),
    });
}

#[test]
fn only_an_unfulfilled_lasting_drain_reaches_the_next_incarnation() {
    for_each_step(|before, input, after| {
        let expected = match before.want {
            Want::LastingDrain if !before.is_shutdown => Want::LastingDrain,
            Want::StopNow if before.phase == Phase::Exited => Want::StopNow,
            _ => Want::Run,
        };
        let is_fresh = after.phase == Phase::Live && !after.is_shutdown;
        input != Input::Start || (is_fresh && after.want == expected)
    });
    for state in states() {
        for last in [Input::Fulfill, Input::ShutDown { drains: true }] {
            assert_eq!(state.step(last).step(Input::Start), NEW, "{state:?}");
        }
    }
}

#[test]
fn stop_between_incarnations_only_cuts_a_drain_short() {
    for_each_step(|before, input, after| {
        let is_late_stop = before.phase == Phase::Exited && input == Input::Ask(Want::StopNow);
        !is_late_stop || after == before || before.want == Want::LastingDrain
    });
}

#[test]
fn any_other_request_overtakes_recycling() {
    for_each_step(|before, _, after| {
        let begins = before.phase != Phase::Replacing && after.phase == Phase::Replacing;
        !begins || (before.recycles() && !before.is_shutdown)
    });
}

#[test]
fn request_during_a_replacement_applies_to_the_new_instance() {
    for_each_step(|before, input, after| {
        input != Input::Replaced
            || (after.want, after.is_shutdown) == (before.want, before.is_shutdown)
    });
}

#[test]
fn drain_that_has_closed_the_mailbox_is_not_delayed_again() {
    for_each_step(|before, _, after| !before.drains() || before.is_delayed || !after.is_delayed);
}
