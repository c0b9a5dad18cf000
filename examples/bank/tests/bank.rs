//! Tests of the bank's command line.

use std::process::{Command, Output};

use treewarden_test_support::{TempDir, temp_dir};

struct Data(TempDir);

impl Data {
    fn run(&self, arguments: &[&str]) -> Output {
        let mut bank = Command::new(env!("CARGO_BIN_EXE_bank"));
        bank.arg("--data").arg(self.0.path()).args(arguments);
        bank.output().expect("it starts")
    }

    /// Returns the output of a successful command.
    fn ok(&self, arguments: &[&str]) -> String {
        let output = self.run(arguments);
        let errors = String::from_utf8_lossy(&output.stderr);
        assert!(output.status.success(), "{arguments:?}: {errors}");
        String::from_utf8(output.stdout).expect("it is text")
    }

    /// Returns the error message for an invalid request.
    fn refused(&self, arguments: &[&str]) -> String {
        let output = self.run(arguments);
        assert_eq!(output.status.code(), Some(2), "{arguments:?}");
        String::from_utf8(output.stderr).expect("it is text")
    }
}

#[test]
fn a_transfer_that_is_repeated_with_its_id_happens_once() {
    let bank = Data(temp_dir());
    bank.ok(&["open", "anna", "100"]);
    bank.ok(&["open", "$(reboot) & 猫", "0.50"]);
    for _ in 0..3 {
        let pay = ["pay", "anna", "$(reboot) & 猫", "12.50", "--id", "rent"];
        assert!(
            bank.ok(&pay)
                .contains("anna has paid 12.50 to $(reboot) & 猫, and has 87.50 left")
        );
    }
    let list = bank.ok(&["list"]);
    let balances: Vec<_> = list
        .lines()
        .map(|line| line.split("  ").collect::<String>())
        .collect();
    assert!(
        balances[0].ends_with("13.00") && balances[1].ends_with("87.50"),
        "{list}"
    );
    assert!(list.ends_with("100.50  as much as was paid in\n"), "{list}");
}

#[test]
fn invalid_requests_are_explained_and_change_nothing() {
    let bank = Data(temp_dir());
    for name in ["anna", "ben"] {
        bank.ok(&["open", name, "100"]);
    }
    bank.ok(&["pay", "anna", "ben", "1", "--id", "rent"]);
    let check = |arguments: &[&str], expected: &str| {
        let error = bank.refused(arguments);
        assert!(error.contains(expected), "{arguments:?}: {error}");
    };
    check(&["open", "anna", "100"], "already");
    check(&["open", "a/b", "100"], "slash");
    check(&["pay", "anna", "ben", "99.01"], "has only 99.00");
    check(&["pay", "anna", "carla", "1"], "no account \"carla\"");
    check(&["pay", "anna", "anna", "1"], "itself");
    check(&["pay", "anna", "ben", "much"], "\"much\" is not an amount");
    check(
        &["pay", "anna", "ben", "2", "--id", "rent"],
        "another transfer",
    );
    check(&["pay", "anna"], "pay FROM TO AMOUNT");
    check(
        &["pay", "anna", "ben", "1", "--id", "\u{1b}[2J"],
        "control character",
    );
    check(&["rob"], "\"rob\" is not a command");
    check(&["--times", "x", "kill"], "x");
    assert!(
        bank.ok(&["list"])
            .contains("200.00  as much as was paid in")
    );
}

#[test]
#[cfg(unix)]
fn total_balance_is_preserved_across_repeated_kills() {
    let bank = Data(temp_dir());
    let report = bank.ok(&["kill", "--times", "5"]);
    assert!(
        report.contains("acknowledged transfers is recorded exactly once"),
        "{report}"
    );
    assert!(!report.contains(" 0 answered"), "{report}");
    assert_eq!(report.matches(" 5000.00\n").count(), 5, "{report}");
}
