//! Drills for `docs/RUNBOOK.md`. Each one creates the situation of a section in a small real
//! service, follows the documented steps, and checks that the service recovers.

mod alerts;
mod commands;
mod database;
mod deliveries;
mod events;
mod findings;
mod health;
mod replication;
mod stores;
mod watch;

use crate::operate::common::read;

/// The files that contain drills. Drills that need certificates, stores or faults are next to the
/// code that sets those up.
const FILES: [&str; 10] = [
    "tests/e2e/tests/operate/drills/commands.rs",
    "tests/e2e/tests/operate/drills/database.rs",
    "tests/e2e/tests/operate/drills/deliveries.rs",
    "tests/e2e/tests/operate/drills/health.rs",
    "tests/e2e/tests/operate/drills/stores.rs",
    "tests/e2e/tests/operate/drills/replication.rs",
    "tests/e2e/tests/operate/drills/alerts.rs",
    "tests/e2e/tests/operate/drills/findings.rs",
    "cli/tests/operate.rs",
    "ops/chaos/tests/faults.rs",
];

#[test]
fn each_alert_and_each_finding_has_a_drill() {
    let drills = FILES.map(read).concat();
    let alerts = treewarden_operate::alerts::rules();
    let findings = treewarden_operate::audit::rules();
    let names = alerts.iter().map(|rule| rule.name);
    for name in names.chain(findings.iter().map(|rule| rule.name)) {
        assert!(
            drills.contains(&format!("\"{name}")),
            "no drill makes the situation of {name}"
        );
    }
}
