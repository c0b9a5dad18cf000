//! Limits the nesting of CBOR while it is written.
//!
//! The check runs during the encoding, so a very deep value fails before it overflows the stack.
//! Each level takes at least one byte, so a short value is never scanned.

use std::io;

use super::DEPTH_MAX;

/// The number of remaining items in a collection that ends with a break instead.
const INDEFINITE: u64 = u64::MAX;

pub(super) struct LimitedWriter<'a> {
    bytes: &'a mut Vec<u8>,
    start: usize,
    /// The offset of the next header. It is beyond the end while a string is being written.
    scanned: usize,
    /// The number of items that have not started yet, for each open collection or tag.
    open: Vec<u64>,
}

impl<'a> LimitedWriter<'a> {
    pub(super) fn new(bytes: &'a mut Vec<u8>) -> Self {
        let start = bytes.len();
        Self {
            bytes,
            start,
            scanned: start,
            open: Vec::new(),
        }
    }

    pub(super) fn finish(mut self) -> io::Result<()> {
        if self.bytes.len() - self.start > DEPTH_MAX {
            self.scan()
        } else {
            Ok(())
        }
    }

    fn scan(&mut self) -> io::Result<()> {
        while let Some(header) = self.bytes.get(self.scanned..).and_then(Header::read) {
            self.scanned += header.length;
            while self.open.pop_if(|remaining| *remaining == 0).is_some() {}
            if let (7, None) = (header.major, header.argument) {
                self.open.pop();
                continue;
            }
            if let Some(remaining) = self.open.last_mut() {
                *remaining -= 1;
            }
            match (header.major, header.argument) {
                (2 | 3, Some(length)) => self.scanned += length as usize,
                (2..=5, None) => self.open.push(INDEFINITE),
                (4, Some(items)) => self.open.push(items),
                (5, Some(entries)) => self.open.push(entries.saturating_mul(2)),
                (6, _) => self.open.push(1),
                _ => {}
            }
            if self.open.len() > DEPTH_MAX {
                return Err(io::Error::other(format!(
                    "the value is nested more than {DEPTH_MAX} levels deep"
                )));
            }
        }
        Ok(())
    }
}

impl io::Write for LimitedWriter<'_> {
    #[inline]
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.write_all(bytes).map(|()| bytes.len())
    }

    #[inline]
    fn write_all(&mut self, bytes: &[u8]) -> io::Result<()> {
        self.bytes.extend_from_slice(bytes);
        if self.bytes.len() > self.scanned + DEPTH_MAX {
            self.scan()
        } else {
            Ok(())
        }
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// The start of a data item (RFC 8949, section 3).
pub(super) struct Header {
    pub(super) major: u8,
    /// `None` for an indefinite length or a break.
    pub(super) argument: Option<u64>,
    pub(super) length: usize,
}

impl Header {
    /// Returns `None` if the header is incomplete.
    pub(super) fn read(bytes: &[u8]) -> Option<Self> {
        let (first, rest) = bytes.split_first()?;
        let (argument, width) = match first & 31 {
            small @ 0..24 => (Some(small.into()), 0),
            code @ 24..28 => {
                let width = 1 << (code - 24);
                let digits = rest.get(..width)?.iter();
                (
                    Some(digits.fold(0, |n, digit| n << 8 | u64::from(*digit))),
                    width,
                )
            }
            _ => (None, 0),
        };
        Some(Self {
            major: first >> 5,
            argument,
            length: 1 + width,
        })
    }
}
