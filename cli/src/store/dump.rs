//! Prints the intact events of a store, journal by journal.

use std::io::{self, BufWriter, Write};
use std::ops::ControlFlow;

use serde_json::{Value, json};
use treewarden_persistence::backup::{JournalInfo, StoreView};

use super::args::Wanted;
use super::{Ended, StoreError, text};
use crate::escape;

/// Writes the selected events and snapshots, and then any damage to the log. If a journal cannot be
/// read to its end, this reports the error and continues with the next journal.
///
/// Either problem makes the result [`Ended::WithProblems`].
pub(super) fn write(
    view: &StoreView,
    wanted: &Wanted,
    json: bool,
    out: &mut dyn Write,
) -> Result<Ended, StoreError> {
    let journals = view.journals();
    let exists = |name: &String| journals.iter().any(|journal| *journal.name == **name);
    let mut names = Vec::new();
    for name in &wanted.journals {
        // The name may have been copied from our output, which escapes some characters.
        let mut meanings = [Some(name.clone()), escape::original(name)]
            .into_iter()
            .flatten();
        names.push(meanings.find(exists).ok_or_else(|| {
            let name = text::line(name);
            StoreError::Usage(format!(
                "there is no journal {name}; omit --journal to see them all"
            ))
        })?);
    }

    let mut dump = Dump {
        out: BufWriter::new(out),
        json,
        left: wanted.limit.unwrap_or(u64::MAX),
        ended: Ended::Fine,
    };

    // Without `--journal`, all journals are selected.
    let is_wanted = |name: &str| names.is_empty() || names.iter().any(|wanted| wanted == name);
    let mut wanted_journals = journals.iter().filter(|journal| is_wanted(&journal.name));
    let written = wanted_journals
        .try_for_each(|journal| dump.journal(view, journal, wanted.from))
        .and_then(|()| dump.damages(view))
        .and_then(|()| dump.out.flush());

    match written {
        // The reader, such as `head`, has closed the pipe.
        Err(error) if error.kind() == io::ErrorKind::BrokenPipe => Ok(dump.ended),
        written => Ok(written.map(|()| dump.ended)?),
    }
}

struct Dump<'d> {
    out: BufWriter<&'d mut dyn Write>,
    json: bool,
    /// How many more events `--limit` allows. Snapshots and states do not count.
    left: u64,
    ended: Ended,
}

impl Dump<'_> {
    /// Writes the events of a journal from the sequence number `from`, and then its snapshot unless
    /// that is older. A failure to read becomes a line of output, so only a failure to write is an
    /// error.
    fn journal(&mut self, view: &StoreView, journal: &JournalInfo, from: u64) -> io::Result<()> {
        let name = &*journal.name;
        if self.left == 0 {
            return Ok(());
        }

        // The callback cannot return an error, so it leaves a failure to write in `written`.
        let mut written = Ok(());
        let mut first_unread = from;
        let read = view.read(name, from, |event| {
            if self.left == 0 {
                return ControlFlow::Break(());
            }
            self.left -= 1;
            first_unread = event.sequence + 1;
            let line = Line {
                journal: name,
                sequence: event.sequence,
                kind: "event",
                name: event.name,
                version: event.version,
                payload: event.payload,
            };
            written = self.line(&line);
            match written {
                Ok(()) => ControlFlow::Continue(()),
                Err(_) => ControlFlow::Break(()),
            }
        });
        written?;
        if let Err(error) = read {
            self.stopped(
                name,
                &format!("sequence {first_unread}"),
                &error.to_string(),
            )?;
        }

        // The snapshot may be intact even if the events are not.
        match view.snapshot(name) {
            Ok(Some(snapshot)) if snapshot.sequence >= from => self.line(&Line {
                journal: name,
                sequence: snapshot.sequence,
                // A journal that stores a state instead of events has it in place of a snapshot.
                kind: if journal.is_state {
                    "state"
                } else {
                    "snapshot"
                },
                name: &snapshot.name,
                version: snapshot.version,
                payload: &snapshot.payload,
            }),
            Ok(_) => Ok(()),
            Err(error) => self.stopped(name, "the snapshot", &error.to_string()),
        }
    }

    fn line(&mut self, line: &Line<'_>) -> io::Result<()> {
        let text = if self.json {
            text::json(&line.json())
        } else {
            line.text()
        };
        writeln!(self.out, "{text}")
    }

    fn stopped(&mut self, journal: &str, at: &str, why: &str) -> io::Result<()> {
        self.ended = Ended::WithProblems;
        if self.json {
            let stopped = json!({"stopped": {"journal": journal, "at": at, "why": why}});
            writeln!(self.out, "{}", text::json(&stopped))
        } else {
            writeln!(
                self.out,
                "! {} stops at {at}: {}",
                text::line(journal),
                text::line(why)
            )
        }
    }

    fn damages(&mut self, view: &StoreView) -> io::Result<()> {
        for damage in view.damages() {
            self.ended = Ended::WithProblems;
            let position = view.position();
            if self.json {
                let stopped = json!({"stopped": {"position": position, "why": damage.to_string()}});
                writeln!(self.out, "{}", text::json(&stopped))?;
            } else {
                writeln!(
                    self.out,
                    "! the log can only be read up to position {position}: {damage}"
                )?;
            }
        }
        Ok(())
    }
}

/// An event, a snapshot or a state.
struct Line<'l> {
    journal: &'l str,
    sequence: u64,
    kind: &'l str,
    name: &'l str,
    version: u32,
    payload: &'l [u8],
}

impl Line<'_> {
    fn json(&self) -> Value {
        let mut value = json!({
            "journal": self.journal,
            "sequence": self.sequence,
            "kind": self.kind,
            "name": self.name,
            "version": self.version,
        });
        match text::of_bytes(self.payload) {
            Some(text) => value["text"] = json!(text),
            None => value["hex"] = json!(text::hex(self.payload)),
        }
        value
    }

    fn text(&self) -> String {
        let payload = match text::of_bytes(self.payload) {
            Some(payload) => text::line(payload),
            None => format!("0x{}", text::hex(self.payload)),
        };
        let journal = text::line(self.journal);
        let name = text::line(self.name);
        let Self {
            sequence,
            kind,
            version,
            ..
        } = self;
        let what = match *kind {
            "event" => String::new(),
            kind => format!("{kind} "),
        };
        format!("{journal} {sequence} {what}{name} v{version} {payload}")
    }
}
