//! [`Names`]: a Bloom filter that shows without a query that a journal is new. Sans-I/O.
//!
//! The writer adds the journals that it creates, and a pass of the scrubber adds the older ones.
//! The filter has no false negatives from then on, because a store has only one writer.

use std::hash::{DefaultHasher, Hasher};

const FIRST_WORDS: usize = 64;
const NAMES_PER_WORD: usize = 4;
/// Each name sets this many bits of one word.
const BITS: usize = 5;

#[derive(Default)]
pub(super) struct Names {
    /// Each is four times as large as its predecessor.
    layers: Vec<Vec<u64>>,
    /// The number of names in the last layer.
    count: usize,
    /// No layer is added beyond this size. The last one then fills up, so more journals are read.
    bytes_max: usize,
    pub(super) is_complete: bool,
}

/// Returns the number that selects the word of a name, and its bits.
fn locate(name: &str) -> (usize, u64) {
    let mut hasher = DefaultHasher::new();
    hasher.write(name.as_bytes());
    let hash = hasher.finish();
    let bits = (0..BITS).fold(0, |bits, nth| bits | 1 << (hash >> (6 * nth) & 63));
    ((hash >> (6 * BITS)) as usize, bits)
}

impl Names {
    pub(super) fn new(bytes_max: usize, is_complete: bool) -> Self {
        Self {
            bytes_max,
            is_complete,
            ..Self::default()
        }
    }

    fn has(&self, (word, bits): (usize, u64)) -> bool {
        let mut layers = self.layers.iter();
        layers.any(|layer| layer[word % layer.len()] & bits == bits)
    }

    /// Returns whether the store certainly has no journal with this name.
    #[cfg_attr(
        not(feature = "actors"),
        allow(dead_code, reason = "only actors recover")
    )]
    pub(super) fn lacks(&self, name: &str) -> bool {
        self.is_complete && !self.has(locate(name))
    }

    pub(super) fn add(&mut self, name: &str) {
        let (word, bits) = locate(name);
        if self.has((word, bits)) {
            return;
        }
        let words = self.layers.last().map_or(0, Vec::len);
        let may_grow = 4 * words * size_of::<u64>() <= self.bytes_max;
        if self.count >= NAMES_PER_WORD * words && may_grow {
            self.layers.push(vec![0; FIRST_WORDS.max(4 * words)]);
            self.count = 0;
        }
        let layer = self.layers.last_mut().expect("the first layer always fits");
        let word = word % layer.len();
        layer[word] |= bits;
        self.count += 1;
    }
}
