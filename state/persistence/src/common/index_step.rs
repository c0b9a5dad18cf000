//! The requests about index files that pass through the write queue.

/// A request to the writer.
#[derive(Debug)]
pub(crate) enum Step {
    /// Continues the output of a merge. The first bytes abandon any earlier merge.
    Append {
        id: u64,
        offset: u64,
        bytes: Vec<u8>,
    },
    /// Finishes a merge.
    Replace { inputs: Vec<u64>, tree: Tree },
    /// Abandons an unfinished merge, and removes obsolete files. It fails if a removal or the last
    /// checkpoint has failed.
    Sweep,
}

/// The description of a finished index file.
#[derive(Clone, Debug, Default)]
pub(crate) struct Tree {
    /// A random number.
    pub(crate) id: u64,
    /// The last block.
    pub(crate) root: Pointer,
    /// The number of entries in the leaves, including the tombstones.
    pub(crate) entries: u64,
    pub(crate) tombstones: u64,
}

#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Pointer {
    pub(crate) offset: u64,
    pub(crate) length: u64,
}
