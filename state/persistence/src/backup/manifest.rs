//! The manifest, a short human-readable text that lists the contents of a backup. Sans-I/O.
//!
//! ```text
//! treewarden backup, format 1
//! store 9eaf775e8939eaccdd92df66aedc2107
//! history 44b2b7d777bce77b from 0
//! file log-0000000001 positions 0 12 bytes 4608 checksum 1a2b3c4d latest 1766304000123
//! cut 12 at 1766304000456 written 1766304000123
//! end 5d6e7f80
//! ```
//!
//! Each frame of a log contains the checksum of the previous frame, so the checksum of the last
//! frame covers the whole file. The last line has the checksum of all lines before it.

use std::fmt::Write;

use crate::common::files::{file_of, segment_of};
use crate::common::identity::{History, StoreId};
use crate::log::format::header::Header;
use crate::log::scan::Expected;
use crate::storage::FileName;

const FIRST_LINE: &str = "treewarden backup, format ";
/// The format that this version writes, and the newest that it reads.
pub(super) const VERSION: u32 = 1;
/// The manifest lists only this many of the newest cuts. Unlisted points can still be restored.
const CUTS_MAX: usize = 1000;

/// The contents of a backup.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Manifest {
    pub(super) store: StoreId,
    pub(super) histories: Vec<History>,
    /// The segments in log order. Those that the store has retired stay in the list, because
    /// earlier restore points need them.
    pub(super) segments: Vec<Kept>,
    pub(super) cuts: Vec<Cut>,
}

/// The part of a segment that the backup has.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Kept {
    pub(super) segment: u64,
    /// The position of the segment's first entry.
    pub(super) first: u64,
    /// The end of the last frame that was copied.
    pub(super) end: Expected,
    /// The latest timestamp of its frames, in Unix milliseconds.
    pub(super) latest_ms: u64,
}

/// One finished backup run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Cut {
    /// The backup has every entry before this position.
    pub position: u64,
    /// When the run finished, in Unix milliseconds.
    pub at_ms: u64,
    /// When the last event of the run was written, in Unix milliseconds.
    pub written_ms: u64,
}

/// The reason why a manifest cannot be decoded.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Unreadable {
    /// It was never finished, or is damaged.
    Damaged,
    Newer {
        needs: u32,
    },
}

impl Manifest {
    pub(super) fn new(header: &Header) -> Self {
        Self {
            store: header.store,
            histories: header.histories.clone(),
            segments: Vec::new(),
            cuts: Vec::new(),
        }
    }

    /// Returns the position after the last entry.
    pub(super) fn position(&self) -> u64 {
        self.segments.last().map_or(0, |last| last.end.position)
    }

    pub(super) fn bytes(&self) -> u64 {
        self.segments.iter().map(|kept| kept.end.offset).sum()
    }

    pub(super) fn find(&self, segment: u64) -> Option<&Kept> {
        let at = self
            .segments
            .binary_search_by_key(&segment, |kept| kept.segment);
        at.ok().map(|at| &self.segments[at])
    }

    /// Adds a segment, or replaces the record of a segment that has grown.
    pub(super) fn put(&mut self, new: Kept) {
        let number = |kept: &Kept| kept.segment;
        match self.segments.binary_search_by_key(&new.segment, number) {
            Ok(at) => self.segments[at] = new,
            Err(at) => self.segments.insert(at, new),
        }
    }

    /// Returns the text of the manifest, with only the newest [`CUTS_MAX`] cuts.
    pub(super) fn encode(&self) -> String {
        let mut text = format!("{FIRST_LINE}{VERSION}\nstore {}\n", self.store);
        // Writing to a string does not fail.
        for History { id, first } in &self.histories {
            let _ = writeln!(text, "history {id:016x} from {first}");
        }

        for kept in &self.segments {
            // `kept.end` describes the frame that would come next, so its `previous` is the
            // checksum of the last frame that was copied.
            let Expected {
                offset,
                position,
                previous,
            } = kept.end;
            let file = file_of(kept.segment);
            let first = kept.first;
            let latest = kept.latest_ms;
            let _ = writeln!(
                text,
                "file {file} positions {first} {position} bytes {offset} checksum {previous:08x} latest {latest}"
            );
        }

        let older = self.cuts.len().saturating_sub(CUTS_MAX);
        for cut in &self.cuts[older..] {
            let position = cut.position;
            let at = cut.at_ms;
            let written = cut.written_ms;
            let _ = writeln!(text, "cut {position} at {at} written {written}");
        }

        // The checksum comes last, so it also reveals a manifest that was written only in part.
        let checksum = crc32c::crc32c(text.as_bytes());
        let _ = writeln!(text, "end {checksum:08x}");
        text
    }

    pub(super) fn decode(bytes: &[u8]) -> Result<Self, Unreadable> {
        let text = std::str::from_utf8(bytes).map_err(|_| Unreadable::Damaged)?;
        let version = text.strip_prefix(FIRST_LINE).and_then(|rest| {
            let (version, _) = rest.split_once('\n')?;
            version.parse().ok()
        });
        // Zeros may follow if the power failed before the file was truncated.
        let text = text.trim_end_matches('\0');
        let lines = text
            .rfind("\nend ")
            .map(|end| text.split_at(end + 1))
            .filter(|(lines, end)| {
                *end == format!("end {:08x}\n", crc32c::crc32c(lines.as_bytes()))
            });
        let Some((lines, _)) = lines else {
            return Err(Unreadable::Damaged);
        };
        match version {
            Some(VERSION) => parse(lines).ok_or(Unreadable::Damaged),
            Some(needs) if needs > VERSION => Err(Unreadable::Newer { needs }),
            _ => Err(Unreadable::Damaged),
        }
    }
}

fn parse(text: &str) -> Option<Manifest> {
    let mut manifest = Manifest {
        store: StoreId(0),
        histories: Vec::new(),
        segments: Vec::new(),
        cuts: Vec::new(),
    };

    // The first line has the format, which the caller has checked.
    for line in text.lines().skip(1) {
        let words: Vec<&str> = line.split(' ').collect();
        match words[..] {
            ["store", id] => manifest.store = StoreId(u128::from_str_radix(id, 16).ok()?),
            ["history", id, "from", first] => manifest.histories.push(History {
                id: u64::from_str_radix(id, 16).ok()?,
                first: first.parse().ok()?,
            }),
            ["file", ..] => manifest.segments.push(parse_file(&words)?),
            ["cut", position, "at", at, "written", written] => manifest.cuts.push(Cut {
                position: position.parse().ok()?,
                at_ms: at.parse().ok()?,
                written_ms: written.parse().ok()?,
            }),
            _ => return None,
        }
    }
    Some(manifest)
}

/// Parses the words of a line that describes a segment.
fn parse_file(words: &[&str]) -> Option<Kept> {
    let [
        "file",
        file,
        "positions",
        first,
        position,
        "bytes",
        offset,
        "checksum",
        checksum,
        "latest",
        latest,
    ] = words[..]
    else {
        return None;
    };

    Some(Kept {
        segment: segment_of(&FileName::new(file)?)?,
        first: first.parse().ok()?,
        end: Expected {
            offset: offset.parse().ok()?,
            position: position.parse().ok()?,
            previous: u32::from_str_radix(checksum, 16).ok()?,
        },
        latest_ms: latest.parse().ok()?,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn manifest() -> Manifest {
        let kept = |segment, first, position| Kept {
            segment,
            first,
            end: Expected {
                offset: 4608,
                position,
                previous: 0xA0,
            },
            latest_ms: 99,
        };
        Manifest {
            store: StoreId(u128::MAX / 3),
            histories: vec![History { id: 7, first: 0 }, History { id: 8, first: 9 }],
            segments: vec![kept(1, 0, 12), kept(3, 12, 20)],
            cuts: vec![Cut {
                position: 20,
                at_ms: 101,
                written_ms: 99,
            }],
        }
    }

    #[test]
    fn manifest_round_trips_even_with_trailing_zeros() {
        let mut bytes = manifest().encode().into_bytes();
        assert_eq!(Manifest::decode(&bytes), Ok(manifest()));
        bytes.extend_from_slice(&[0; 100]);
        assert_eq!(Manifest::decode(&bytes), Ok(manifest()));
    }

    #[test]
    fn a_changed_or_missing_byte_is_noticed() {
        let bytes = manifest().encode().into_bytes();
        for at in 0..bytes.len() {
            let mut changed = bytes.clone();
            changed[at] ^= 2;
            assert_eq!(
                Manifest::decode(&changed),
                Err(Unreadable::Damaged),
                "byte {at}"
            );
            assert_eq!(Manifest::decode(&bytes[..at]), Err(Unreadable::Damaged));
        }
    }

    #[test]
    fn later_format_is_reported_with_its_version() {
        let text = manifest().encode().replace("format 1", "format 2");
        let (lines, _) = text.rsplit_once("end ").expect("an end");
        let text = format!("{lines}end {:08x}\n", crc32c::crc32c(lines.as_bytes()));
        let newer = Err(Unreadable::Newer { needs: 2 });
        assert_eq!(Manifest::decode(text.as_bytes()), newer);
    }

    #[test]
    fn manifest_lists_only_the_newest_cuts() {
        let mut many = manifest();
        let cut = |position| Cut {
            position,
            at_ms: 0,
            written_ms: 0,
        };
        many.cuts = (0..1500).map(cut).collect();
        let read = Manifest::decode(many.encode().as_bytes()).expect("a manifest");
        assert_eq!(read.cuts.len(), CUTS_MAX);
        assert_eq!(read.cuts.last(), many.cuts.last());
    }
}
