//! [`Content`]: the bytes of a simulated file, in the page cache and on the disk (sans-I/O).

use std::collections::BTreeMap;
use std::ops::Range;

use treewarden_base::random::Random;

const PAGE: usize = 4096;
/// A power loss keeps or loses each unsynced sector independently.
const SECTOR: usize = 512;
static ZEROS: [u8; PAGE] = [0; PAGE];

#[derive(Default)]
pub(super) struct Content {
    len: u64,
    /// A missing page has only zeros, so preallocated space takes no memory.
    pages: BTreeMap<u64, Vec<u8>>,
    synced_len: u64,
    /// The synced bytes of each page that has changed since.
    synced_pages: BTreeMap<u64, Vec<u8>>,
    /// The shortest length to which the file has been cut since the last sync.
    cut_to: Option<u64>,
}

/// Splits an access into its pages, with the range in each page and in the caller's buffer.
fn split(offset: u64, len: usize) -> impl Iterator<Item = (u64, Range<usize>, Range<usize>)> {
    let mut done = 0;
    std::iter::from_fn(move || {
        let at = offset + done as u64;
        let start = (at % PAGE as u64) as usize;
        let piece = (len - done).min(PAGE - start);
        done += piece;
        (piece > 0).then(|| (at / PAGE as u64, start..start + piece, done - piece..done))
    })
}

impl Content {
    pub(super) fn len(&self) -> u64 {
        self.len
    }

    pub(super) fn read(&self, into: &mut [u8], offset: u64) -> usize {
        let len = self.len.saturating_sub(offset).min(into.len() as u64) as usize;
        for (number, in_page, in_buffer) in split(offset, len) {
            let page = self.pages.get(&number).map_or(&ZEROS[..], |page| page);
            into[in_buffer].copy_from_slice(&page[in_page]);
        }
        len
    }

    pub(super) fn write(&mut self, bytes: &[u8], offset: u64) {
        self.len = self.len.max(offset + bytes.len() as u64);
        for (number, in_page, in_buffer) in split(offset, bytes.len()) {
            let bytes = &bytes[in_buffer];
            if !ZEROS.starts_with(bytes) || self.pages.contains_key(&number) {
                let page = self.pages.entry(number).or_insert_with(|| ZEROS.to_vec());
                self.synced_pages
                    .entry(number)
                    .or_insert_with(|| page.clone());
                page[in_page].copy_from_slice(bytes);
            }
        }
    }

    pub(super) fn set_len(&mut self, len: u64) {
        if len < self.len {
            self.cut_to = Some(self.cut_to.map_or(len, |earlier| earlier.min(len)));
            let end = len.next_multiple_of(PAGE as u64);
            self.write(&ZEROS[..(end - len) as usize], len);
            for (number, page) in self.pages.split_off(&(end / PAGE as u64)) {
                self.synced_pages.entry(number).or_insert(page);
            }
        }
        self.len = len;
    }

    pub(super) fn sync(&mut self) {
        self.synced_len = self.len;
        self.cut_to = None;
        self.synced_pages.clear();
    }

    /// Loses some or all of the changes since the last sync. A cut takes effect completely or not
    /// at all, as in a journaling file system.
    pub(super) fn lose_power(&mut self, random: &mut Random) {
        let loses_all = random.one_in(2);
        let cut_to = self.cut_to.filter(|_| !loses_all).unwrap_or(u64::MAX);
        for (number, mut synced) in std::mem::take(&mut self.synced_pages) {
            let kept = cut_to.saturating_sub(number * PAGE as u64).min(PAGE as u64);
            synced[kept as usize..].fill(0);
            let written = self.pages.get(&number).map_or(&ZEROS[..], |page| page);
            for (sector, written) in synced.chunks_mut(SECTOR).zip(written.chunks(SECTOR)) {
                if !loses_all && random.one_in(2) {
                    sector.copy_from_slice(written);
                }
            }
            self.pages.insert(number, synced);
        }
        let shortest = self.synced_len.min(cut_to);
        self.set_len(if loses_all {
            self.synced_len
        } else if random.one_in(2) {
            self.len
        } else {
            shortest + random.up_to(self.len - shortest)
        });
        self.sync();
    }

    /// Flips a bit of a byte that is not zero, and returns its offset.
    pub(super) fn corrupt(&mut self, random: &mut Random) -> Option<u64> {
        let chosen = random.below(self.pages.len());
        let (number, page) = self.pages.iter_mut().nth(chosen)?;
        let used: Vec<usize> = (0..PAGE).filter(|&at| page[at] != 0).collect();
        let at = *used.get(random.below(used.len()))?;
        page[at] ^= 1 << random.below(8);
        Some(number * PAGE as u64 + at as u64)
    }
}
