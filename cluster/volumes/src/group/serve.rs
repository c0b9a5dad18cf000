//! Serves the calls of stores.

use std::time::Duration;

use openraft::AsyncRuntime;
use treewarden_cluster::remote::SharedBytes;

use super::{Replica, ReplicaError};
use crate::files::local::Accept;
use crate::files::state::{Command, Outcome, SharedCommand};
use crate::message::{Call, Claimed, Served};

/// How long a read waits for a lagging replica before the client tries another one.
const BEHIND_MAX: Duration = Duration::from_millis(30);
/// The timeout for confirming the leadership with a majority.
const CONFIRM_MAX: Duration = Duration::from_secs(1);
/// Files up to the first size are returned with a claim, up to the second size in total.
const SMALL_FILE: u64 = 64 << 10;
const SMALL_FILES: u64 = 512 << 10;

impl<R: AsyncRuntime> Replica<R> {
    /// Serves one call. A read works on any replica, and all other calls need the leader.
    ///
    /// `seen` is a log index: a replica that has applied all entries before it has the state that
    /// the caller knows. The caller gets it with a result, and passes it to later reads.
    pub(crate) async fn serve(&self, call: Call) -> Result<Served, ReplicaError> {
        // The client checks the limits too, but an entry that cannot be stored or applied would
        // stop every replica of the volume.
        call.check().map_err(ReplicaError::unknown)?;

        match call {
            Call::Write(command) => {
                let (outcome, seen) = self.write(command).await?;
                Ok(Served::Written { outcome, seen })
            }
            Call::Writes(commands) => self.write_all(commands).await.map(Served::AllWritten),
            Call::Claim { folder, floor } => self.claim(folder, floor).await.map(Served::Claimed),
            Call::List { folder } => {
                // A listing must include every acknowledged write, so it needs a confirmed leader.
                self.0.machine.reached(self.confirm().await?).await;
                let inner = self.0.machine.lock().await;
                let files = inner.state.list(&folder);
                let seen = inner.applied();
                Ok(Served::Files { files, seen })
            }
            Call::Read {
                folder,
                file,
                offset,
                length,
                seen,
            } => {
                // Any replica can serve a read, once it has applied what the caller has seen.
                let reached = R::timeout(BEHIND_MAX, self.0.machine.reached(seen)).await;
                reached.map_err(|_| ReplicaError::unknown("its replica is behind"))?;
                let place = (offset, length as usize);
                let bytes = self.read((&folder, &file), place, seen).await?;
                Ok(Served::Bytes(bytes.into()))
            }
        }
    }

    /// Commits commands together. Small ones share log entries.
    pub(super) async fn write_all(
        &self,
        commands: Vec<SharedCommand>,
    ) -> Result<Vec<(Outcome, u64)>, ReplicaError> {
        let mut written = Vec::with_capacity(commands.len());
        let entries = Command::batches(commands);
        for (outcome, at) in self.0.group.write_all(entries).await? {
            let seen = at.index + 1;
            match outcome {
                Outcome::Batch(all) => written.extend(all.into_iter().map(|one| (one, seen))),
                one => written.push((one, seen)),
            }
        }
        Ok(written)
    }

    /// Confirms that this replica leads. All acknowledged writes precede the returned index.
    async fn confirm(&self) -> Result<u64, ReplicaError> {
        Ok(self.0.group.confirm_leadership(CONFIRM_MAX).await?.index + 1)
    }

    /// Fences the previous writer of a folder, and returns what the next writer needs to open it.
    async fn claim(&self, folder: String, floor: u64) -> Result<Claimed, ReplicaError> {
        let machine = &self.0.machine;
        let (before, unchanged_since) = {
            let inner = machine.lock().await;
            (inner.state.files_of(&folder), inner.applied())
        };
        let claim = Command::Claim {
            folder: folder.clone(),
            floor,
        };
        let (outcome, seen) = self.write(claim).await?;
        let Outcome::Claimed { epoch } = outcome else {
            return Err(ReplicaError::unknown(format!(
                "unexpected outcome of a claim: {outcome:?}"
            )));
        };
        machine.reached(seen).await;
        let now = machine.lock().await.state.files_of(&folder);
        let files = now.iter().map(|(name, file)| (name.clone(), file.length));
        let files: Vec<_> = files.collect();
        Ok(Claimed {
            epoch,
            small: self.read_small(&folder, &files).await,
            files,
            // Followers learn of this commit only with the next request. They can serve unchanged
            // files without it.
            seen: if now == before { unchanged_since } else { seen },
        })
    }

    /// Returns the files of a folder, once all entries before `seen` are applied.
    #[cfg(test)]
    pub(crate) async fn list(&self, folder: &str, seen: u64) -> Vec<(String, u64)> {
        self.0.machine.reached(seen).await;
        self.0.machine.lock().await.state.list(folder)
    }

    /// Reads from a file, once all entries before `seen` are applied. The result is shorter than
    /// requested only at the end of the file.
    ///
    /// The bytes are verified. Damaged blocks are repaired first, or the read fails.
    pub(crate) async fn read(
        &self,
        (folder, file): (&str, &str),
        (offset, length): (u64, usize),
        seen: u64,
    ) -> Result<Vec<u8>, ReplicaError> {
        let machine = &self.0.machine;
        machine.reached(seen).await;
        let found = machine.lock().await.state.find(folder, file);
        let id = found.ok_or(ReplicaError::NotFound)?.id;
        let range = offset..offset.saturating_add(length as u64);
        let read = self.0.repairer.read::<R>(id, range).await;
        read.map_err(ReplicaError::unknown)?
            .ok_or(ReplicaError::NotFound)
    }

    /// Reads the small ones among these files, newest first. Unreadable files are left out, and a
    /// later read reports their error.
    ///
    /// The contents go into the response to a claim, which saves the new writer a call for each
    /// file. `files` has the names and lengths. Unlike `read`, this repairs no damaged block.
    async fn read_small(
        &self,
        folder: &str,
        files: &[(String, u64)],
    ) -> Vec<(String, SharedBytes)> {
        let machine = &self.0.machine;
        let mut selected = Vec::new();
        let mut bytes_left = SMALL_FILES;

        let inner = machine.lock().await;
        for (file, length) in files.iter().rev() {
            // An empty file is skipped, because the writer needs no call to read it.
            if (1..=SMALL_FILE.min(bytes_left)).contains(length)
                && let Some(state) = inner.state.find(folder, file)
                && let Some(range) = inner.disk.range(state.id, 0..*length)
            {
                bytes_left -= length;
                selected.push((file.clone(), range, *length as usize));
            }
        }
        drop(inner);
        if selected.is_empty() {
            return Vec::new();
        }

        // The lock has been released, so writes continue while the disk is read.
        let read = move || {
            let whole = selected.into_iter().filter_map(|(file, range, length)| {
                let bytes = range.read(Accept::Verified).ok()?;
                // The content must have the length that the claim reports for the file.
                (bytes.len() == length).then(|| (file, bytes.into()))
            });
            whole.collect()
        };
        let read = machine.blocking::<R, _, _>(read).await;
        read.unwrap_or_default()
    }
}
