//! Runs scripts on the supervisor of a real Erlang/OTP, and compares its traces with ours.
//!
//! `TREEWARDEN_OTP_SCRIPTS` sets the number of random scripts, and `TREEWARDEN_SEED` the first seed.
//! `tests/simulators` makes the same comparison with recorded traces, without Erlang.

use treewarden_test_simulators::supervision::suite::cases;
use treewarden_test_simulators::supervision::{difference, generate, machine, otp};
use treewarden_test_support::skip;

#[test]
fn otp_itself_agrees() {
    let Some(erlang) = otp::Erlang::find() else {
        skip("Erlang with the source of its supervisor");
        return;
    };
    let scripts: Vec<_> = cases()
        .into_iter()
        .filter(|case| case.is_otp)
        .flat_map(|case| case.scripts)
        .collect();
    let traces = erlang.run(
        &scripts
            .iter()
            .map(|(script, _)| script.clone())
            .collect::<Vec<_>>(),
    );
    for ((script, expected), trace) in scripts.iter().zip(traces) {
        if let Some(difference) = difference(script, ("OTP", &trace), ("the suite", expected)) {
            panic!("{difference}");
        }
    }
}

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
