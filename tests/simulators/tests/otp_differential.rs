//! Runs the same scripts against our state machine and Erlang/OTP's supervisor. Their observable
//! behavior must agree.
//!
//! OTP's `supervisor.erl` is taken from the installation (Debian: `erlang-src`) and compiled as a
//! temporary copy, with another name and a virtual clock. Its children are processes of
//! `tests/otp/tw_driver.erl`. Time passes in whole seconds, and the shutdown timeouts of stubborn
//! children are scaled down to milliseconds.
//!
//! ```text
//! TREEWARDEN_OTP_SCRIPTS=10000 TREEWARDEN_SEED=1 cargo test --release -p treewarden-test-simulators --test all otp_differential
//! ```
//!
//! If `erl` is missing, traces that were recorded from OTP are still replayed. They are in
//! `tests/otp/recorded.txt`, which `TREEWARDEN_BLESS=1` regenerates.
//!
//! [Planted bugs](../../planted/run) verify that the comparison detects mistakes.
//!
//! The deliberate differences are listed at [`treewarden_test_simulators::supervision`].

use std::fmt::Write as _;
use std::path::Path;

use treewarden_test_simulators::supervision::{difference, generate, machine, otp};
use treewarden_test_support::skip;

const RECORDED: &str = "../otp/recorded.txt";
const RECORDED_SCRIPTS: u64 = 150;

fn number_from_environment(name: &str, default: u64) -> u64 {
    std::env::var(name)
        .ok()
        .and_then(|value| value.parse().ok())
        .unwrap_or(default)
}

#[test]
fn random_scripts_agree_with_otp() {
    let count = number_from_environment("TREEWARDEN_OTP_SCRIPTS", 500);
    let seed = number_from_environment("TREEWARDEN_SEED", 1);
    let Some(erlang) = otp::Erlang::find() else {
        skip("Erlang with the source of its supervisor");
        return;
    };
    println!(
        "{count} scripts from seed {seed}; TREEWARDEN_OTP_SCRIPTS and TREEWARDEN_SEED choose others"
    );
    let scripts: Vec<_> = (0..count)
        .map(|number| generate::script(seed.wrapping_add(number)))
        .collect();
    let traces = erlang.run(&scripts);
    let mut differing = 0;
    for (number, (script, otp)) in scripts.iter().zip(&traces).enumerate() {
        if let Some(difference) = difference(
            script,
            ("the machine", &machine::trace(script)),
            ("OTP", otp),
        ) {
            differing += 1;
            if differing <= 3 {
                println!(
                    "=== seed {}:\n{difference}",
                    seed.wrapping_add(number as u64)
                );
            }
        }
    }
    assert_eq!(differing, 0, "{differing} of {count} scripts differ");
}

#[test]
fn recorded_traces_of_otp_agree() {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join(RECORDED);
    if std::env::var_os("TREEWARDEN_BLESS").is_some() {
        let erlang = otp::Erlang::find().expect("only the real OTP can be recorded");
        let scripts: Vec<_> = (0..RECORDED_SCRIPTS)
            .map(|number| generate::script(1_000_000 + number))
            .collect();
        let mut recorded = String::new();
        for (script, trace) in scripts.iter().zip(erlang.run(&scripts)) {
            write!(recorded, "== {script}\n{trace}").expect("writing to a string");
        }
        std::fs::write(&path, recorded).expect("the recording can be written");
    }
    let recorded = std::fs::read_to_string(&path).expect("the recording is there");
    let mut replayed = 0;
    for case in recorded.split("== ").skip(1) {
        let (script, otp) = case.split_once('\n').expect("a script and its trace");
        replayed += 1;
        if let Some(difference) = difference(
            script,
            ("the machine", &machine::trace(script)),
            ("OTP", otp),
        ) {
            panic!("{difference}");
        }
    }
    assert_eq!(replayed, RECORDED_SCRIPTS);
}
