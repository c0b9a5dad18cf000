use std::time::Instant;

use super::*;
use crate::testing::{for_seeds, ms, secs};

fn config() -> DegradationConfig {
    DegradationConfig::default()
        .feature("core", Importance::Core)
        .feature("first", Importance::NonCore { off_at: 1 })
        .feature("second", Importance::NonCore { off_at: 2 })
}

/// Runs a script of (second, pressure, expected level) steps.
#[track_caller]
fn check(script: &[(u64, f64, u8)]) {
    let degradation = config().build().unwrap();
    let epoch = Instant::now();
    for (at_s, pressure, expected) in script {
        let before = degradation.level();
        let change = degradation.observe(*pressure, epoch + secs(*at_s));
        assert_eq!(degradation.level(), *expected, "at {at_s} s of {script:?}");
        let expected = LevelChange {
            from: before,
            to: *expected,
        };
        assert_eq!(change, (expected.from != expected.to).then_some(expected));
    }
}

#[test]
fn a_level_is_entered_after_the_hold_and_not_by_a_spike() {
    check(&[(0, 0.79, 0), (9, 0.79, 0)]);
    check(&[(0, 0.8, 0), (1, 0.8, 1)]);
    check(&[(0, 0.9, 0), (0, 0.5, 0), (1, 0.9, 0), (2, 0.9, 1)]);
}

#[test]
fn level_can_rise_by_several_steps_at_once() {
    check(&[(0, 2.0, 0), (1, 2.0, 2)]);
    check(&[(0, 0.9, 0), (1, 2.0, 1), (2, 2.0, 2)]);
}

#[test]
fn between_leave_and_enter_nothing_changes() {
    check(&[
        (0, 0.9, 0),
        (1, 0.9, 1),
        (2, 0.6, 1),
        (99, 0.79, 1),
        (999, 0.6, 1),
    ]);
}

#[test]
fn level_falls_one_step_per_hold_time() {
    check(&[
        (0, 2.0, 0),
        (1, 2.0, 2),
        (2, 0.1, 2),
        (11, 0.1, 2),
        (12, 0.1, 1),
        (13, 0.1, 1),
        (22, 0.1, 1),
        (23, 0.1, 0),
    ]);
    check(&[
        (0, 2.0, 0),
        (1, 2.0, 2),
        (2, 0.1, 2),
        (8, 0.8, 2),
        (9, 0.1, 2),
        (18, 0.1, 2),
        (19, 0.1, 1),
    ]);
}

#[test]
fn nan_pressure_is_ignored() {
    check(&[
        (0, 0.9, 0),
        (1, f64::NAN, 0),
        (1, 0.9, 1),
        (50, f64::NAN, 1),
    ]);
}

#[test]
fn level_disables_only_non_core_features() {
    let degradation = config().build().unwrap();
    let on = || ["core", "first", "second"].map(|name| degradation.feature(name).unwrap().is_on());
    assert_eq!(on(), [true, true, true]);
    degradation.fix(1);
    assert_eq!(on(), [true, false, true]);
    degradation.fix(2);
    assert_eq!(on(), [true, false, false]);
}

#[test]
fn an_operator_can_switch_any_feature_and_fix_the_level() {
    let degradation = config().build().unwrap();
    let now = Instant::now();
    let feature = |name| degradation.feature(name).unwrap();
    assert_eq!(degradation.fix(200), Some(LevelChange { from: 0, to: 2 }));
    assert_eq!(degradation.observe(0.0, now), None);
    assert_eq!(degradation.observe(0.0, now + secs(999)), None);
    feature("first").switch(Switch::On);
    feature("core").switch(Switch::Off);
    assert!(feature("first").is_on() && !feature("core").is_on());
    feature("core").switch(Switch::Auto);
    assert!(feature("core").is_on());
    degradation.release();
    degradation.observe(0.0, now + secs(1000));
    assert!(degradation.observe(0.0, now + secs(1010)).is_some());
    let unknown = degradation.feature("frist").unwrap_err();
    assert!(unknown.to_string().contains("\"frist\""));
}

/// The features add to the load, so without hysteresis the level would flap.
#[test]
fn hysteresis_prevents_flapping() {
    let degradation = config().build().unwrap();
    let mut now = Instant::now();
    let mut changes = 0;
    for _ in 0..36_000 {
        now += ms(100);
        let load = 0.7 + if degradation.level() == 0 { 0.15 } else { 0.0 };
        changes += u32::from(degradation.observe(load, now).is_some());
    }
    assert_eq!((changes, degradation.level()), (1, 1));
}

#[test]
fn it_never_changes_more_often_than_the_holds_allow() {
    for_seeds(100, |random| {
        let degradation = config().build().unwrap();
        let mut now = Instant::now();
        let mut up = None;
        let mut down = None;
        for _ in 0..2000 {
            now += ms(random.below(700));
            let pressure =
                random.below(120) as f64 / 100.0 * if random.chance(0.5) { 0.1 } else { 1.0 };
            let Some(LevelChange { from, to }) = degradation.observe(pressure, now) else {
                continue;
            };
            assert!(to <= 2 && (to > from || to + 1 == from));
            let last = [up, down].into_iter().flatten().max();
            if to < from {
                assert!(
                    last.is_none_or(|last: Instant| now - last >= secs(10)),
                    "down too soon"
                );
            }
            *if to > from { &mut up } else { &mut down } = Some(now);
        }
    });
}

#[test]
fn out_of_range_config_is_rejected_by_field_name() {
    let new = DegradationConfig::new;
    let many = (1..=17).fold(new(), |config, level| config.level(f64::from(level), 0.0));
    let bad = [
        ("number of levels", new()),
        ("number of levels", many),
        ("level(enter)", new().level(0.0, 0.0)),
        ("level(enter)", new().level(f64::NAN, 0.0)),
        ("level(enter)", new().level(0.8, 0.6).level(0.8, 0.6)),
        ("level(leave)", new().level(0.8, 0.9)),
        ("level(leave)", new().level(0.8, 0.6).level(0.9, 0.5)),
        ("hold_up", config().hold_up(secs(3601))),
        ("hold_down", config().hold_down(secs(3601))),
        ("feature(name)", config().feature("core", Importance::Core)),
        (
            "feature(off_at)",
            config().feature("third", Importance::NonCore { off_at: 3 }),
        ),
        (
            "feature(off_at)",
            config().feature("never", Importance::NonCore { off_at: 0 }),
        ),
    ];
    for (field, config) in bad {
        assert_eq!(config.build().unwrap_err().field, field);
    }
}

#[test]
fn release_of_a_level_that_is_not_fixed_keeps_the_hold() {
    let degradation = config().build().unwrap();
    let epoch = Instant::now();
    degradation.fix(2);
    for at_s in 0..600 {
        degradation.release();
        degradation.observe(0.0, epoch + secs(at_s));
    }
    assert_eq!(degradation.level(), 0);
}
