//! Records the level of an app's stored formats.
//!
//! Each level above 1 adds a prefix to the stores' layout in the Raft store. A release starts no
//! session without a layout that it can decode, so the same write keeps its nodes from taking ranges
//! if they do not know the level.

use std::collections::BTreeSet;

use tokio::sync::watch;
use treewarden_runtime::Failure;
use treewarden_runtime::wire::codec::take_from_bytes;

use crate::Sharding;
use crate::authority::{AuthorityError, StoredKey};
use crate::stores::Layout;

/// The prefixes of the levels 2 and 3. No layout starts like one, because the number is too long.
/// The prefix of level 3 starts with that of level 2.
const PREFIXES: &[u8] =
    b"\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff\x02\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff\x03";
const PREFIX_BYTES: usize = 11;
/// The revision 0, and no entity types.
const EMPTY_LAYOUT: &[u8] = &[0, 0];

pub(crate) fn layout_key(assignment: &StoredKey, sharding: &str) -> StoredKey {
    StoredKey {
        authority: assignment.authority.clone(),
        key: format!("sharding-stores/{sharding}"),
    }
}

fn prefix_of(level: u32) -> &'static [u8] {
    &PREFIXES[..(level as usize - 1) * PREFIX_BYTES]
}

fn level_of(value: &[u8]) -> u32 {
    let pairs = PREFIXES
        .chunks(PREFIX_BYTES)
        .zip(value.chunks(PREFIX_BYTES));
    1 + pairs.take_while(|(known, found)| known == found).count() as u32
}

/// Splits the value of that key into the prefix, which can be empty, and the layout.
pub(crate) fn split(value: &[u8]) -> (&[u8], &[u8]) {
    value.split_at(prefix_of(level_of(value)).len())
}

/// Not part of the public API.
#[doc(hidden)]
impl Sharding {
    /// Keeps this node from taking ranges until `level` has a value.
    pub fn wait_for_format_level(&self, level: watch::Receiver<Option<u32>>) {
        self.shared.format_level.get_or_init(|| level);
    }

    /// Returns the format level, or `None` if no node has run this sharding.
    pub async fn format_level(&self) -> Result<Option<u32>, Failure> {
        let (assignment, layout) = self.stored_keys()?;
        let read =
            async || Ok::<_, Failure>(layout.read().await?.map(|entry| level_of(&entry.value)));
        match read().await? {
            // Release 0.1.1 writes no layout. The others write it before the assignment.
            None if assignment.read().await?.is_some() => Ok(read().await?.or(Some(1))),
            found => Ok(found),
        }
    }

    /// Returns the entity types of all nodes that have taken part in this sharding. For a new
    /// sharding, returns those in the backup that it will restore.
    pub async fn earlier_kinds(&self) -> Result<BTreeSet<String>, Failure> {
        let mut kinds = BTreeSet::new();
        if let Some(stored) = self.stored_keys()?.1.read().await? {
            let (layout, _) = take_from_bytes::<Layout>(split(&stored.value).1)?;
            kinds = layout.into_kinds();
        }
        if kinds.is_empty() {
            kinds = self.shared.catalog.kinds_to_restore().await;
        }
        Ok(kinds)
    }

    /// Selects the formats of a new sharding, unless another node has been faster.
    pub async fn propose_formats(&self, level: u32) -> Result<(), Failure> {
        let value = [prefix_of(level), EMPTY_LAYOUT].concat();
        match self.stored_keys()?.1.write(value, None).await {
            Ok(_) | Err(AuthorityError::Conflict) => Ok(()),
            Err(error) => Err(error.into()),
        }
    }

    /// Records the upgrade, which is permanent.
    pub async fn upgrade_formats(&self, level: u32) -> Result<(), Failure> {
        let (_, key) = self.stored_keys()?;
        loop {
            let stored = key
                .read()
                .await?
                .ok_or_else(|| Failure::msg("the cluster is still starting"))?;
            if level_of(&stored.value) >= level {
                return Ok(());
            }
            match key
                .write(
                    [prefix_of(level), split(&stored.value).1].concat(),
                    Some(stored.revision),
                )
                .await
            {
                Err(AuthorityError::Conflict) => {}
                written => return Ok(written.map(drop)?),
            }
        }
    }

    fn stored_keys(&self) -> Result<(&StoredKey, StoredKey), Failure> {
        let config = &self.shared.state.config;
        let assignment = config
            .assignment
            .as_ref()
            .ok_or_else(|| Failure::msg("the sharding has no Raft store"))?;
        Ok((assignment, layout_key(assignment, &config.name)))
    }
}
