//! Reads `tests/simulators/otp/suite.txt`, which has the scripts of OTP's `supervisor_SUITE` with their traces.

use std::fmt::Write as _;
use std::path::{Path, PathBuf};

/// Returns the path of the file.
pub fn path() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("otp/suite.txt")
}

/// One case of the suite.
pub struct Case {
    /// The name that the case has in OTP.
    pub name: String,
    /// Whether OTP itself must produce the same traces.
    pub is_otp: bool,
    /// Each script with its expected trace.
    pub scripts: Vec<(String, String)>,
}

/// Returns all cases in the order of the file.
pub fn cases() -> Vec<Case> {
    let file = std::fs::read_to_string(path()).expect("the suite is there");
    let mut cases: Vec<Case> = Vec::new();
    for line in file.lines() {
        if let Some(name) = line.strip_prefix("== ") {
            cases.push(Case {
                name: name.into(),
                is_otp: true,
                scripts: Vec::new(),
            });
            continue;
        }
        let case = cases.last_mut().expect("a name comes first");
        if let Some(script) = line.strip_prefix("> ") {
            case.scripts.push((script.into(), String::new()));
        } else if line.starts_with('#') {
            case.is_otp = false;
        } else if let Some(line) = line.strip_prefix("  ") {
            let (_, trace) = case
                .scripts
                .last_mut()
                .expect("a script comes before its trace");
            writeln!(trace, "{line}").expect("writing to a string");
        }
    }
    cases
}
