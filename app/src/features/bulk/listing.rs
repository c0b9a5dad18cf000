//! [`Listing`]: reads the keys of a selection, one page at a time.

use std::collections::VecDeque;
use std::sync::Arc;

use treewarden_persistence::shortcuts;
use treewarden_runtime::Failure;

use super::marks::Marks;
use crate::features::admin::inspect;
use crate::features::read_models::keys_in_range;
use crate::node::Shared;
use crate::protocol::{Bulk, Selected};

const PAGE: usize = 1000;

/// The selected keys that have not been sent.
#[derive(Default)]
pub(super) struct Listing {
    pub(super) keys: VecDeque<String>,
    /// The key after which the next page starts.
    after: Option<String>,
    is_complete: bool,
}

impl Listing {
    pub(super) fn has_ended(&self) -> bool {
        self.is_complete && self.keys.is_empty()
    }

    pub(super) fn skip_past(&mut self, last: &Option<String>) {
        match self.keys.iter().position(|key| Some(key) == last.as_ref()) {
            Some(at) => drop(self.keys.drain(..=at)),
            None => {
                *self = Self {
                    after: last.clone(),
                    ..Self::default()
                }
            }
        }
    }

    /// Reads pages until it has a key or has reached the end.
    pub(super) async fn fill(
        &mut self,
        shared: &Arc<Shared>,
        bulk: &Bulk,
        marks: &mut Marks,
    ) -> Result<(), Failure> {
        while self.keys.is_empty() && !self.is_complete {
            let (keys, next) = match &bulk.selected {
                Selected::Index(range) => keys_in_range(shared, range, self.after.take()).await?,
                Selected::Prefix(prefix) => {
                    // A listing starts after a key, and the prefix itself can be a key. So the
                    // first page starts just below the prefix, and can have keys that do not match.
                    let after = self.after.take().or_else(|| inspect::just_below(prefix));
                    let mut page = inspect::keys(
                        shared,
                        &bulk.entity_type,
                        after.as_deref(),
                        shortcuts::sized(PAGE),
                    )
                    .await?;
                    page.keys.retain(|key| key.starts_with(prefix));
                    // Keys are sorted, so no key after the end of the prefix can match.
                    let next = page
                        .next
                        .filter(|key| key < prefix || key.starts_with(prefix));
                    (page.keys, next)
                }
            };

            let keys = marks.filter(shared, &bulk.entity_type, keys, next.is_some());
            let keys = keys.await?;
            self.keys = keys.into();
            self.is_complete = next.is_none();
            self.after = next;
        }
        Ok(())
    }
}
