//! Records that an app has upgraded its stored formats.
//!
//! The record is a prefix of the stores' layout in the Raft store. Release 0.1.2 starts no session
//! without a layout that it can decode, so the same write keeps its nodes from taking ranges.

use tokio::sync::watch;
use treewarden_runtime::Failure;

use crate::Sharding;
use crate::authority::{AuthorityError, StoredKey};

/// No layout starts like this, because the number is too long.
const UPGRADED: &[u8] = b"\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff\x02";
/// The revision 0, and no entity types.
const EMPTY_LAYOUT: &[u8] = &[0, 0];

pub(crate) fn layout_key(assignment: &StoredKey, sharding: &str) -> StoredKey {
    StoredKey {
        authority: assignment.authority.clone(),
        key: format!("sharding-stores/{sharding}"),
    }
}

/// Splits the value of that key into the prefix, which can be empty, and the layout.
pub(crate) fn split(value: &[u8]) -> (&[u8], &[u8]) {
    value
        .strip_prefix(UPGRADED)
        .map_or((&[], value), |layout| (UPGRADED, layout))
}

/// Not part of the public API.
#[doc(hidden)]
impl Sharding {
    /// Keeps this node from taking ranges until `level` has a value.
    pub fn wait_for_format_level(&self, level: watch::Receiver<Option<u32>>) {
        self.shared.format_level.get_or_init(|| level);
    }

    /// Returns whether the formats are upgraded, or `None` if no node has run this sharding.
    pub async fn has_upgraded_formats(&self) -> Result<Option<bool>, Failure> {
        let (assignment, layout) = self.stored_keys()?;
        let read = async || {
            Ok::<_, Failure>(
                layout
                    .read()
                    .await?
                    .map(|entry| entry.value.starts_with(UPGRADED)),
            )
        };
        match read().await? {
            // Release 0.1.1 writes no layout. The others write it before the assignment.
            None if assignment.read().await?.is_some() => Ok(read().await?.or(Some(false))),
            found => Ok(found),
        }
    }

    /// Selects the formats of a new sharding, unless another node has been faster.
    pub async fn propose_formats(&self, is_upgraded: bool) -> Result<(), Failure> {
        let value = [if is_upgraded { UPGRADED } else { &[] }, EMPTY_LAYOUT].concat();
        match self.stored_keys()?.1.write(value, None).await {
            Ok(_) | Err(AuthorityError::Conflict) => Ok(()),
            Err(error) => Err(error.into()),
        }
    }

    /// Records the upgrade, which is permanent.
    pub async fn upgrade_formats(&self) -> Result<(), Failure> {
        let (_, key) = self.stored_keys()?;
        loop {
            let stored = key
                .read()
                .await?
                .ok_or_else(|| Failure::msg("the cluster is still starting"))?;
            if stored.value.starts_with(UPGRADED) {
                return Ok(());
            }
            match key
                .write([UPGRADED, &stored.value].concat(), Some(stored.revision))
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
