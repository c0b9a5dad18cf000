//! Runs the same scripts against our state machine and Erlang/OTP's supervisor. Their observable
//! behavior must agree.
//!
//! OTP's `supervisor.erl` is taken from the installation (Debian: `erlang-src`) and compiled as a
//! temporary copy, with another name and a virtual clock. Its children are processes of
//! `tests/simulators/otp/tw_driver.erl`. Time passes in whole seconds, and the shutdown timeouts of stubborn
//! children are scaled down to milliseconds.
//!
//! This test replays traces that were recorded from OTP, and `cargo e2e otp::` uses OTP itself. The
//! traces are in `tests/simulators/otp/recorded.txt`, which `TREEWARDEN_BLESS=1` regenerates.
//!
//! [Planted bugs](../../planted/run) verify that the comparison detects mistakes.
//!
//! The deliberate differences are listed at [`treewarden_test_simulators::supervision`].

use std::fmt::Write as _;
use std::path::Path;

use treewarden_test_simulators::supervision::{difference, generate, machine, otp};

const RECORDED: &str = "otp/recorded.txt";
const RECORDED_SCRIPTS: u64 = 150;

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
