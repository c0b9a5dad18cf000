//! Formats the results of the store commands as text and as JSON.

use std::fmt::Write;
use std::path::Path;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use serde_json::{Value, json};
use treewarden_base::plural::counted;
use treewarden_persistence::backup::{
    BackupInfo, BackupReport, Checked, Drill, Restored, StoreView, Utc,
};
use treewarden_persistence::{Damage, DamageKind, History};

use super::{Ended, text};

/// The result of a command, in both formats.
pub(super) struct Answer {
    pub(super) text: String,
    pub(super) json: Value,
    pub(super) ended: Ended,
}

impl Answer {
    pub(super) fn fine(text: String, json: Value) -> Self {
        Self {
            text,
            json,
            ended: Ended::Fine,
        }
    }
}

fn time(ms: u64) -> String {
    let now = SystemTime::now().duration_since(UNIX_EPOCH);
    let age = now
        .unwrap_or_default()
        .saturating_sub(Duration::from_millis(ms));
    format!("{} ({} ago)", Utc(ms), text::duration(age))
}

fn histories(all: &[History]) -> Value {
    let one =
        |history: &History| json!({"id": format!("{:016x}", history.id), "first": history.first});
    all.iter().map(one).collect()
}

fn damages(all: &[Damage]) -> Value {
    let one = |damage: &Damage| {
        json!({
            "file": damage.file.as_str(),
            "offset": damage.offset,
            "position": damage.position,
            "what": damage.what,
            "kind": match damage.kind {
                DamageKind::Missing => "missing",
                DamageKind::Truncated => "truncated",
                _ => "corrupt",
            },
        })
    };
    all.iter().map(one).collect()
}

/// Describes a store for `treewarden store info`. Known damage makes the command report a problem.
pub(super) fn info(look: &StoreView) -> Answer {
    let journals = look.journals();
    let written = look.written_ms();
    let position = look.position();
    let store = look.store().to_string();
    let files: Vec<_> = look.segments().collect();

    let mut text = format!("store       {store}\n");
    let _ = writeln!(text, "journals    {}", journals.len());
    let _ = writeln!(text, "position    {position}");
    let at = written.map_or("never".to_owned(), time);
    let _ = writeln!(text, "last write  {at}");
    let _ = writeln!(text, "log files   {}", files.len());
    for damage in look.damages() {
        let _ = writeln!(text, "damage      {damage}");
    }

    let file = |file: &treewarden_persistence::backup::SegmentInfo| json!({"file": file.file.as_str(), "position": file.position, "epoch": file.epoch});
    let json = json!({
        "store": store,
        "journals": journals.len(),
        "position": position,
        "written_ms": written,
        "files": files.iter().map(file).collect::<Value>(),
        "histories": histories(look.histories()),
        "damages": damages(look.damages()),
    });

    let ended = if look.damages().is_empty() {
        Ended::Fine
    } else {
        Ended::WithProblems
    };
    Answer { text, json, ended }
}

/// Describes a backup for `treewarden store info`.
pub(super) fn info_of_backup(info: &BackupInfo) -> Answer {
    let size = text::size(info.bytes);
    let mut text = format!("backup of   {}\n", info.store);
    let _ = writeln!(text, "size        {size} in {}", text::files(info.files));

    // A cut is one finished backup run. The text has the latest ten, newest first, and the JSON has
    // all that the backup records.
    for cut in info.cuts.iter().rev().take(10) {
        let at = time(cut.at_ms);
        let position = cut.position;
        let _ = writeln!(text, "made        {at}, up to position {position}");
    }
    if info.cuts.len() > 10 {
        let _ = writeln!(
            text,
            "            and {} before",
            counted(info.cuts.len() as u64 - 10, "time", "times")
        );
    }

    // An unfinished manifest does not make the command fail, because the backup uses the previous
    // one.
    if let Some(file) = &info.broken {
        let _ = writeln!(
            text,
            "unfinished  {file}: a backup was interrupted; the next one cleans up"
        );
    }

    let cut = |cut: &treewarden_persistence::backup::Cut| json!({"position": cut.position, "at_ms": cut.at_ms, "written_ms": cut.written_ms});
    let json = json!({
        "backup_of": info.store.to_string(),
        "bytes": info.bytes,
        "files": info.files,
        "cuts": info.cuts.iter().map(cut).collect::<Value>(),
        "histories": histories(&info.histories),
        "unfinished": info.broken.as_ref().map(|file| file.as_str()),
    });
    Answer::fine(text, json)
}

/// Describes the result of `treewarden store check`. `is_backup` means that the checked files are a
/// backup and not a store, which changes the advice.
pub(super) fn check(checked: &Checked, is_backup: bool) -> Answer {
    let size = text::size(checked.bytes);
    let mut text = String::new();
    for damage in &checked.damages {
        let _ = writeln!(text, "{damage}");

        // The position is that of the first entry that cannot be trusted. If it is 0, no data
        // precedes it.
        if let Some(position) = damage.position.filter(|position| *position > 0) {
            let _ = writeln!(text, "  the data before position {position} is intact");
        }
    }

    if checked.damages.is_empty() {
        let _ = writeln!(
            text,
            "no damage found: verified {size} in {}",
            text::files(checked.files)
        );
    } else if is_backup {
        text.push_str(
            "What to do: make a new backup in another directory now, while the store is intact.\n",
        );
    } else {
        text.push_str(if checked.opens {
            "The store opens. Journals with events in the damaged part cannot be read, and their actors do not start.\n"
        } else {
            "The store does not open.\n"
        });
        text.push_str(
            "What to do: keep these files as they are, and restore a backup into a new directory: treewarden store restore.\n\
             To read the intact events, use treewarden store dump.\n",
        );
    }

    if checked.torn > 0 {
        let _ = writeln!(
            text,
            "{} bytes at the end belong to an unfinished append, which is not damage",
            checked.torn
        );
    }

    let json = json!({
        "bytes": checked.bytes,
        "files": checked.files,
        "opens": checked.opens,
        "unfinished_bytes": checked.torn,
        "damages": damages(&checked.damages),
    });

    let ended = if checked.damages.is_empty() {
        Ended::Fine
    } else {
        Ended::WithProblems
    };
    Answer { text, json, ended }
}

pub(super) fn check_of_rows(checked: &Checked) -> Answer {
    let text = match &checked.damages[..] {
        [] => format!(
            "no damage found: verified {} in rows\n",
            text::size(checked.bytes)
        ),
        damages => damages
            .iter()
            .map(|damage| damage.what.clone() + "\n")
            .collect(),
    };
    Answer {
        text,
        ..check(checked, false)
    }
}

pub(super) fn backup(report: &BackupReport) -> Answer {
    let new = text::size(report.bytes);
    let all = text::size(report.bytes_all);
    let took = text::duration(report.took);
    let position = report.cut.position;
    let text = format!(
        "copied {new} in {took}; the backup has {all} in {}, up to position {position}\n",
        text::files(report.files)
    );
    let json = json!({
        "position": position,
        "at_ms": report.cut.at_ms,
        "written_ms": report.cut.written_ms,
        "new_bytes": report.bytes,
        "bytes": report.bytes_all,
        "files": report.files,
        "took_ms": report.took.as_millis() as u64,
    });
    Answer::fine(text, json)
}

fn restored(report: &Restored) -> Value {
    json!({
        "store": report.store.to_string(),
        "position": report.position,
        "written_ms": report.written_ms,
        "bytes": report.bytes,
        "took_ms": report.took.as_millis() as u64,
        "unfinished": report.broken.as_ref().map(|file| file.as_str()),
    })
}

pub(super) fn restore(report: &Restored, directory: &Path) -> Answer {
    let size = text::size(report.bytes);
    let took = text::duration(report.took);
    let mut text = format!("restored {size} in {took} into {}\n", directory.display());
    let _ = writeln!(text, "last event  {}", time(report.written_ms));
    let _ = writeln!(text, "position    {}", report.position);
    let _ = writeln!(text, "store       {} (a new identity)", report.store);
    if let Some(file) = &report.broken {
        let _ = writeln!(
            text,
            "{file} is unfinished or damaged, so the previous backup was restored"
        );
    }
    Answer::fine(text, restored(report))
}

/// Describes a restore drill: how long a recovery takes, and which data it would lose.
pub(super) fn drill(drill: &Drill) -> Answer {
    let report = &drill.restored;
    let mut text = "the backup can be restored\n".to_owned();
    let parts = [report.took, drill.open, drill.replay].map(text::duration);
    let [restore, open, replay] = &parts;
    let _ = writeln!(
        text,
        "recovery time   {}: restoring {} {restore}, opening {open}, reading {} of {} {replay}",
        text::duration(drill.recovery()),
        text::size(report.bytes),
        counted(drill.events, "event", "events"),
        counted(drill.journals as u64, "journal", "journals")
    );

    // `live` is set if the drill has compared the backup with the live store. Otherwise only the
    // time of the backup's last write is known.
    let _ = match &drill.live {
        Some(live) if live.missing == 0 => {
            writeln!(
                text,
                "recovery point  the backup has all that the store has"
            )
        }
        Some(live) => writeln!(
            text,
            "recovery point  the backup lacks {} of the last {}",
            counted(live.missing, "entry", "entries"),
            text::duration(live.behind)
        ),
        None => writeln!(text, "recovery point  {}", time(report.written_ms)),
    };

    let live = drill.live.map(|live| {
        json!({
            "position": live.position,
            "missing": live.missing,
            "behind_ms": live.behind.as_millis() as u64,
        })
    });
    let json = json!({
        "restored": restored(report),
        "recovery_ms": drill.recovery().as_millis() as u64,
        "open_ms": drill.open.as_millis() as u64,
        "replay_ms": drill.replay.as_millis() as u64,
        "journals": drill.journals,
        "events": drill.events,
        "live": live,
    });
    Answer::fine(text, json)
}
