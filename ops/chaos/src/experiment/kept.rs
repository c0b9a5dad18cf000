//! Reports the last game day of a service to `treewarden audit`.

use std::{
    fs,
    path::{Path, PathBuf},
    time::SystemTime,
};

use serde_json::Value;
use treewarden_base::text;
use treewarden_operate::keys;
use treewarden_runtime::{Setup, System};

/// The size limit of a report file. A report has at most a few thousand events.
const REPORT_BYTES_MAX: u64 = 16 << 20;

/// Lets `treewarden audit` check when the last game day was held, for as long as the system exists.
///
/// `place` is a JSON report or a directory of them. It is read only during an audit.
///
/// A game day is an experiment with a story. A failed one counts, and an inconclusive one does not.
///
/// ```no_run
/// use treewarden_chaos::experiment;
/// use treewarden_runtime::System;
///
/// let system = System::new("shop");
/// experiment::register_reports(&system, "/mnt/reports");
/// ```
pub fn register_reports(system: &System, place: impl Into<PathBuf>) {
    let place = place.into();
    system.setups().add(move || {
        let setup = Setup::new(keys::reports::KIND, "reports")
            .with(keys::reports::PLACE, place.display().to_string())
            .with_some(keys::reports::GAME_DAY, last_game_day(&place));
        Some(vec![setup])
    });
}

fn last_game_day(place: &Path) -> Option<SystemTime> {
    let entries = fs::read_dir(place).into_iter().flatten().flatten();
    let files = entries.map(|entry| entry.path());
    let reports = files
        .chain([place.to_owned()])
        .filter(|file| file.extension().is_some_and(|is| is == "json"));
    reports.filter_map(|file| game_day_in(&file)).max()
}

/// Returns the time of the latest game day in a file, which has one or several reports.
fn game_day_in(file: &Path) -> Option<SystemTime> {
    let bytes = text::read_bytes(file, REPORT_BYTES_MAX).ok()?;
    match serde_json::from_slice(&bytes).ok()? {
        Value::Array(reports) => reports.iter().filter_map(held_at).max(),
        report => held_at(&report),
    }
}

/// Returns the start time, or `None` unless the report is of a conclusive game day.
fn held_at(report: &Value) -> Option<SystemTime> {
    let has_story = report["story"]
        .as_str()
        .is_some_and(|story| !story.is_empty());
    let was_held = matches!(report["verdict"].as_str(), Some("held" | "failed"));
    let begun = report["begun"].as_str()?;
    let begun = humantime::parse_rfc3339(begun).ok()?;
    (has_story && was_held).then_some(begun)
}

#[cfg(test)]
mod tests {
    use std::time::{Duration, UNIX_EPOCH};

    use super::*;

    #[test]
    fn latest_conclusive_game_day_is_reported() {
        let report = |begun: &str, story: &str, verdict: &str| {
            format!(r#"{{"begun":"{begun}","story":"{story}","verdict":"{verdict}"}}"#)
        };
        let directory = treewarden_test_support::temp_dir();
        let place = directory.path().to_owned();
        let put = |name: &str, text: String| {
            fs::write(place.join(name), text).expect("there is room");
        };
        put("monkey.json", report("1970-01-09T00:00:00Z", "", "held"));
        put(
            "what.json",
            report("1970-01-08T00:00:00Z", "x", "inconclusive"),
        );
        put("other.json", "{}".into());
        assert_eq!(last_game_day(&place), None);
        let two = [
            report("1970-01-02T00:00:00Z", "x", "held"),
            report("1970-01-03T00:00:00Z", "x", "failed"),
        ];
        put("days.json", format!("[{}]", two.join(",")));
        put("first.json", report("1970-01-01T00:00:00Z", "x", "held"));
        let day_3 = Some(UNIX_EPOCH + Duration::from_secs(2 * 24 * 3600));
        assert_eq!(last_game_day(&place), day_3);
        assert_eq!(last_game_day(&place.join("days.json")), day_3);
        fs::remove_dir_all(&place).expect("it is there");
        assert_eq!(last_game_day(&place), None);
    }
}
