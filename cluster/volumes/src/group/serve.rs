//! Answers the calls of whoever uses the files.

use std::time::Duration;

use openraft::AsyncRuntime;
use treewarden_cluster::remote::SharedBytes;

use super::{NotDone, Replica};
use crate::files::local::Accept;
use crate::files::state::{Command, Outcome};
use crate::message::{Call, Claimed, Served};

/// How long a reader waits for a copy that does not have everything yet, before it asks another one.
const BEHIND_MAX: Duration = Duration::from_millis(30);
/// How long a majority has to confirm that this copy leads.
const CONFIRM_MAX: Duration = Duration::from_secs(1);
/// Files up to this length come with the answer to a claim, as long as they fit.
const SMALL_FILE: u64 = 64 << 10;
const SMALL_FILES: u64 = 512 << 10;

impl<R: AsyncRuntime> Replica<R> {
    pub(crate) async fn serve(&self, call: Call) -> Result<Served, NotDone> {
        call.check().map_err(NotDone::unknown)?;
        match call {
            Call::Write(command) => {
                let (outcome, seen) = self.write(command).await?;
                Ok(Served::Written { outcome, seen })
            }
            Call::Claim { folder, floor } => self.claim(folder, floor).await.map(Served::Claimed),
            Call::List { folder } => {
                self.0.machine.reached(self.confirm().await?).await;
                let inner = self.0.machine.lock().await;
                let (files, seen) = (inner.state.list(&folder), inner.applied());
                Ok(Served::Files { files, seen })
            }
            Call::Read {
                folder,
                file,
                offset,
                length,
                seen,
            } => {
                let reached = R::timeout(BEHIND_MAX, self.0.machine.reached(seen)).await;
                reached.map_err(|_| NotDone::unknown("its copy is behind"))?;
                let place = (offset, length as usize);
                let bytes = self.read((&folder, &file), place, seen).await?;
                Ok(Served::Bytes(bytes.into()))
            }
        }
    }

    /// Makes sure that this copy leads, without a step. All that was answered so far lies before the index that it returns.
    async fn confirm(&self) -> Result<u64, NotDone> {
        Ok(self.0.group.confirm_leadership(CONFIRM_MAX).await?.index + 1)
    }

    /// Fences whoever wrote to a folder, and says what the next writer will ask for anyway.
    async fn claim(&self, folder: String, floor: u64) -> Result<Claimed, NotDone> {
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
            return Err(NotDone::unknown(format!("a claim ends as {outcome:?}")));
        };
        machine.reached(seen).await;
        let now = machine.lock().await.state.files_of(&folder);
        let files = now.iter().map(|(name, file)| (name.clone(), file.length));
        let files: Vec<_> = files.collect();
        Ok(Claimed {
            epoch,
            small: self.read_small(&folder, &files).await,
            files,
            // Other copies hear only with the next step that the claim counts. To read the files they need not.
            seen: if now == before { unchanged_since } else { seen },
        })
    }

    /// The files of a folder, once everything before `seen` is here.
    #[cfg(test)]
    pub(crate) async fn list(&self, folder: &str, seen: u64) -> Vec<(String, u64)> {
        self.0.machine.reached(seen).await;
        self.0.machine.lock().await.state.list(folder)
    }

    /// Bytes of a file, once everything before `seen` is here. Fewer only at its end.
    ///
    /// The bytes are verified. Damaged blocks are repaired first, or the read fails.
    pub(crate) async fn read(
        &self,
        (folder, file): (&str, &str),
        (offset, length): (u64, usize),
        seen: u64,
    ) -> Result<Vec<u8>, NotDone> {
        let machine = &self.0.machine;
        machine.reached(seen).await;
        let found = machine.lock().await.state.find(folder, file);
        let id = found.ok_or(NotDone::NotFound)?.id;
        let range = offset..offset.saturating_add(length as u64);
        let read = self.0.repairer.read::<R>(id, range).await;
        read.map_err(NotDone::unknown)?.ok_or(NotDone::NotFound)
    }

    /// The small ones of these files, the last first. What can't be read is left out: whoever needs it asks again, and hears why.
    async fn read_small(
        &self,
        folder: &str,
        files: &[(String, u64)],
    ) -> Vec<(String, SharedBytes)> {
        let machine = &self.0.machine;
        let (mut found, mut room) = (Vec::new(), SMALL_FILES);
        let inner = machine.lock().await;
        for (file, length) in files.iter().rev() {
            if (1..=SMALL_FILE.min(room)).contains(length)
                && let Some(state) = inner.state.find(folder, file)
                && let Some(range) = inner.disk.range(state.id, 0..*length)
            {
                room -= length;
                found.push((file.clone(), range, *length as usize));
            }
        }
        drop(inner);
        if found.is_empty() {
            return Vec::new();
        }
        let read = move || {
            let whole = found.into_iter().filter_map(|(file, range, length)| {
                let bytes = range.read(Accept::Verified).ok()?;
                (bytes.len() == length).then(|| (file, bytes.into()))
            });
            whole.collect()
        };
        let read = machine.blocking::<R, _, _>(read).await;
        read.unwrap_or_default()
    }
}
