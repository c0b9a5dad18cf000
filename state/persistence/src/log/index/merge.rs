//! Merges index files, so that their number stays logarithmic and deleted entries leave the disk.
//!
//! A merge runs beside the writer, and passes its output to the writer in small [`Step`]s.

use std::sync::{Arc, Mutex};

use treewarden_base::sync::MutexExt;

use super::Index;
use super::files::{Files, Walk};
use super::tree::Builder;
use super::writing::new_builder;
use crate::common::index_step::Step;
use crate::common::index_step::Tree;
use crate::common::transaction::Submit;
use crate::common::transaction::Transaction;
use crate::log::Shared;
use crate::log::tidy::Stopped;
use crate::storage::StorageError;

/// Fewer files are merged only to remove tombstones.
const FILES_MIN: usize = 4;
/// The approximate number of blocks that are read for one step.
const STEP_BLOCKS: usize = 64;

/// Returns the first of the files that should be merged with all newer ones.
fn first_due(trees: &[Arc<Tree>]) -> Option<usize> {
    let sum =
        |trees: &[Arc<Tree>], of: fn(&Tree) -> u64| trees.iter().map(|tree| of(tree)).sum::<u64>();
    if 4 * sum(trees, |tree| tree.tombstones) > sum(trees, |tree| tree.entries) {
        return Some(0);
    }
    let is_outweighed = |at: &usize| trees[*at].length() <= sum(&trees[at + 1..], Tree::length);
    (0..=trees.len().checked_sub(FILES_MIN)?).find(is_outweighed)
}

pub(super) struct Merge {
    /// `None` when all entries have been read.
    walk: Option<Walk>,
    /// The IDs of the input files. It is empty after the last step.
    inputs: Vec<u64>,
    builder: Builder,
    /// Whether older files remain, whose entries the tombstones hide.
    keeps_tombstones: bool,
}

impl Merge {
    /// Starts the merge that is due, or one of all files.
    pub(super) async fn start(
        index: &Mutex<Index>,
        of_all: bool,
    ) -> Result<Option<Self>, StorageError> {
        let files = index.locked().paging.files.clone();
        let Some(Files { disk, trees, .. }) = files.filter(|files| files.trees.len() > 1) else {
            return Ok(None);
        };
        let Some(first) = of_all.then_some(0).or_else(|| first_due(&trees)) else {
            return Ok(None);
        };
        let files = Files::new(&disk, trees[first..].to_vec()).for_one_pass();
        let walk = files.seek(&[], false).await?;
        Ok(Some(Self {
            inputs: walk.files.trees.iter().map(|tree| tree.id).collect(),
            walk: Some(walk),
            builder: new_builder(&disk)?,
            keeps_tombstones: first > 0,
        }))
    }

    pub(super) async fn next(&mut self) -> Result<Option<Step>, StorageError> {
        let builder = &mut self.builder;
        let Some(walk) = &mut self.walk else {
            let inputs = std::mem::take(&mut self.inputs);
            let tree = builder.tree.clone();
            return Ok((!inputs.is_empty()).then_some(Step::Replace { inputs, tree }));
        };
        let id = builder.tree.id;
        let offset = builder.tree.length();
        let mut left = STEP_BLOCKS * walk.files.disk.cache.block_bytes();
        while left > 0 {
            let Some(found) = walk.next().await? else {
                builder.finish();
                self.walk = None;
                break;
            };
            let key = found.key();
            let value = found.value();
            if self.keeps_tombstones || !value.is_empty() {
                builder.add(key, value);
            }
            left = left.saturating_sub(key.len() + value.len());
        }
        let bytes = std::mem::take(&mut builder.output);
        Ok(Some(Step::Append { id, offset, bytes }))
    }
}

/// Runs the merge that is due, or one of all files. The caller holds the compaction lock.
pub(crate) async fn merge(
    shared: &Shared,
    of_all: bool,
    submit: &mut impl Submit,
) -> Result<(), Stopped> {
    if let Some(mut merge) = Merge::start(&shared.index, of_all).await? {
        while let Some(step) = merge.next().await? {
            submit.submit(Transaction::Index(Box::new(step))).await?;
        }
    }
    Ok(())
}
