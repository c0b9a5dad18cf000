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
    "tests/tests/operate/drills/commands.rs",
    "tests/tests/operate/drills/database.rs",
    "tests/tests/operate/drills/deliveries.rs",
    "tests/tests/operate/drills/health.rs",
    "tests/tests/operate/drills/stores.rs",
    "tests/tests/operate/drills/replication.rs",
    "tests/tests/operate/drills/alerts.rs",
    "tests/tests/operate/drills/findings.rs",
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
