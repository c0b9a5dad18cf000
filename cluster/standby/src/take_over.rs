//! Failover: fences the previous primary, fetches missing entries, and opens the store.

use std::cmp::Reverse;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use treewarden_cluster::groups::ClusterRef;
use treewarden_cluster::remote::SharedBytes;
use treewarden_cluster::singleton::Term;
use treewarden_persistence::standby::{Source, StandbyError, StoreReplica};
use treewarden_persistence::storage::{Files, StorageError};
use treewarden_persistence::{OpenError, Store, StoreOptions, keep_polled};
use treewarden_placement::singleton::TreeGuard;
use treewarden_runtime::Failure;
use treewarden_supervisor::{Supervisor, TaskContext};

use crate::follow::{close, put_aside};
use crate::message::{LogEnd, Message};
use crate::replica::{Replica, State};

/// A replica that does not reply within this time is ignored.
const GREET_MAX: Duration = Duration::from_secs(1);
/// The timeout for each part of a log that is fetched.
const PIECE_MAX: Duration = Duration::from_secs(10);

/// The reason why this node did not become the primary.
///
/// The replica has lost no data. The previous primary may have been fenced nevertheless.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum TakeOverError {
    /// Another node is the primary in this epoch or in a later one.
    #[error("failed to take over the store: another node writes it in epoch {epoch}")]
    Late {
        /// The epoch of the other node.
        epoch: u64,
    },
    /// Another replica has a longer log, or the log of a later primary, and fetching it failed.
    ///
    /// Retry, or take over on that replica. To continue without its data, stop that replica.
    #[error(
        "failed to take over the store: another replica has a later log, up to position {ahead}, \
         than this one, up to {position}, and it could not be fetched; retry, take over on that \
         replica, or stop it to continue without its data"
    )]
    Behind {
        /// The log position after the last entry of this replica.
        position: u64,
        /// The log position after the last entry of the other replica.
        ahead: u64,
    },
    /// Another replica responds but cannot open its files, which may hold data that this replica
    /// lacks. Retry. To continue without those files, stop that replica.
    #[error(
        "failed to take over the store: another replica cannot open its files, which may hold \
         data that this one lacks; retry, or stop that replica to continue without them"
    )]
    Unopened,
    /// Reading or writing the files of this replica failed.
    #[error("{0}")]
    Copy(#[source] StandbyError),
    /// The store failed to open.
    #[error("{0}")]
    Open(#[source] OpenError),
}

impl Replica {
    /// Makes this node the primary. `epoch` must be higher than all earlier epochs.
    ///
    /// A reachable previous primary is fenced, and entries that this replica lacks are fetched
    /// first. The log of the latest primary wins, and local files that contradict it are renamed
    /// and kept. When the store is closed, this node follows the next primary.
    ///
    /// If some replicas are unreachable in a manual failover, choose the one that has replicated
    /// the most from the last primary.
    ///
    /// # Errors
    ///
    /// See [`TakeOverError`].
    pub async fn open(&self, epoch: u64) -> Result<Store, TakeOverError> {
        self.open_with(epoch, self.inner.options.clone()).await
    }

    /// Implements [`open`](Self::open) with the given options.
    async fn open_with(&self, epoch: u64, options: StoreOptions) -> Result<Store, TakeOverError> {
        let replica = self.clone();
        keep_polled(async move { replica.take_over(epoch, options).await }).await
    }

    async fn take_over(&self, epoch: u64, options: StoreOptions) -> Result<Store, TakeOverError> {
        // The lock is held throughout, so that the follower cannot use the files in between.
        let mut state = self.state().await;

        // The state remains `Writes` after its store has closed, and the position is then 0. A
        // closed store can therefore be opened again in the same epoch.
        if let State::Writes { epoch: other, .. } = *state
            && other >= epoch
            && state.position() > 0
        {
            return Err(TakeOverError::Late { epoch: other });
        }
        // An equal epoch passes, because a failed attempt has already recorded it and may be
        // retried.
        if self.epoch() > epoch {
            let epoch = self.epoch();
            return Err(TakeOverError::Late { epoch });
        }
        self.observe_epoch(&state, epoch);

        // After an error below, the state stays `Idle`, and the follower opens the files again.
        let copy = match std::mem::replace(&mut *state, State::Idle) {
            State::Copies(copy) => *copy,
            _ => self.open_copy().await?,
        };
        // `fetch` also fences the previous primary, if it is reachable. `hand_over` closes the
        // replica, and raises the epoch of its files above those of earlier primaries.
        let copy = self.fetch(copy, epoch).await?;
        blocking(move || copy.hand_over(epoch)).await?;

        let opened = options.open(self.files()).await;
        let store = opened.map_err(TakeOverError::Open)?;

        tracing::info!(
            store = self.inner.name,
            epoch,
            position = store.position(),
            "this node is now the primary of the store"
        );
        *state = State::Writes {
            source: Source::new(&store),
            epoch,
        };
        Ok(store)
    }

    async fn open_copy(&self) -> Result<StoreReplica, TakeOverError> {
        let files = self.files();
        blocking(move || StoreReplica::open(files)).await
    }

    /// Returns the directory for a fetched log that contradicts the local files.
    fn beside(&self) -> PathBuf {
        let mut name = self
            .inner
            .directory
            .components()
            .as_path()
            .as_os_str()
            .to_owned();
        name.push(".fetching");
        name.into()
    }

    /// Fetches the whole log of another replica into a new directory, and returns whether that
    /// worked.
    ///
    /// It fetches up to `end`, and leaves the local files unchanged. Only a failure to prepare the
    /// directory is an error.
    async fn fetch_beside(
        &self,
        other: &ClusterRef<Message>,
        end: LogEnd,
        epoch: u64,
    ) -> Result<bool, TakeOverError> {
        // An earlier attempt may have left a part of another log there.
        let beside = self.beside();
        let mut copy = blocking(move || {
            if beside.exists() {
                let failed =
                    |error| StorageError::io(format!("remove {}", beside.display()), error);
                std::fs::remove_dir_all(&beside).map_err(failed)?;
            }
            StoreReplica::open(Files::at(&beside))
        })
        .await?;

        let is_complete = loop {
            if LogEnd::of(&copy) >= end {
                break true;
            }
            let piece;
            (copy, piece) = fetch_piece(copy, other, epoch).await;
            match piece {
                Piece::Taken => {}
                Piece::Nothing | Piece::Diverged(_) => break false,
                Piece::Failed(error) => {
                    tracing::warn!(%error, "failed to fetch the log of a later primary");
                    break false;
                }
            }
        };
        close(copy).await;
        Ok(is_complete)
    }

    /// Replaces the local files, which diverge at `position`, with the fetched ones.
    async fn replace_files(&self, position: u64) -> Result<StoreReplica, TakeOverError> {
        put_aside(self, position)
            .await
            .map_err(TakeOverError::Copy)?;
        let beside = self.beside();
        let directory = self.inner.directory.clone();
        blocking(move || {
            let failed = |error| StorageError::io(format!("rename {}", beside.display()), error);
            std::fs::rename(&beside, &directory).map_err(failed)?;
            // The rename must be durable before any write is acknowledged.
            #[cfg(unix)]
            {
                let parent = std::fs::File::open(directory.join(".."));
                parent
                    .and_then(|parent| parent.sync_all())
                    .map_err(failed)?;
            }
            StoreReplica::open(Files::at(&directory))
        })
        .await
    }

    /// Announces `epoch` to the other replicas. Returns those that respond with the ends of their
    /// logs, the latest log first.
    async fn greet_others(
        &self,
        epoch: u64,
    ) -> Result<Vec<(ClusterRef<Message>, LogEnd)>, TakeOverError> {
        let mut greeted = Vec::new();
        for other in self.others() {
            let greet = |reply| Message::Greet { epoch, reply };
            let Ok(greeting) = other.ask(greet).timeout(GREET_MAX).await else {
                continue;
            };

            if let Some(other) = greeting.writes_in.filter(|other| *other >= epoch) {
                return Err(TakeOverError::Late { epoch: other });
            }
            if greeting.heard_of > epoch {
                let epoch = greeting.heard_of;
                self.observe_epoch(&State::Idle, epoch);
                return Err(TakeOverError::Late { epoch });
            }

            // Files that a replica cannot open may hold data that no other replica has.
            greeted.push((other, greeting.end.ok_or(TakeOverError::Unopened)?));
        }

        greeted.sort_by_key(|(_, end)| Reverse(*end));
        Ok(greeted)
    }

    /// Fences the previous primary, detaches its standbys, and fetches the entries that others
    /// have.
    ///
    /// Fails with [`TakeOverError::Behind`] if a replica has a later log that cannot be fetched.
    async fn fetch(
        &self,
        mut copy: StoreReplica,
        epoch: u64,
    ) -> Result<StoreReplica, TakeOverError> {
        let greeted = match self.greet_others(epoch).await {
            Ok(greeted) => greeted,
            Err(error) => {
                close(copy).await;
                return Err(error);
            }
        };

        // The latest log that could not be fetched. Another replica may have the same entries.
        let mut ahead = LogEnd::default();
        for (other, end) in greeted {
            let position = end.position;
            let mut was_opened_again = false;

            // The replicas are sorted by their logs, the latest first. Once a log could not be
            // fetched, an earlier one is of no use, because the takeover would still fail.
            while end >= ahead && LogEnd::of(&copy) < end {
                let piece;
                (copy, piece) = fetch_piece(copy, &other, epoch).await;
                let is_of_later_primary = end.epoch > copy.epoch().0;

                match piece {
                    Piece::Taken => {}
                    // The local replica may be in the middle of files that only the lost primary
                    // had. After reopening, it continues from its last complete entry.
                    Piece::Nothing if !was_opened_again => {
                        close(copy).await;
                        copy = self.open_copy().await?;
                        was_opened_again = true;
                    }
                    Piece::Diverged(from) if is_of_later_primary => {
                        // The local files stay until the fetch is complete, because they are the
                        // best remaining data if the other replica is lost now.
                        if self.fetch_beside(&other, end, epoch).await? {
                            close(copy).await;
                            copy = self.replace_files(from).await?;
                        } else {
                            ahead = end;
                        }
                        break;
                    }
                    // The log of a later primary wins, so the takeover must not continue without
                    // it.
                    Piece::Nothing if is_of_later_primary => {
                        ahead = end;
                        break;
                    }
                    Piece::Nothing | Piece::Diverged(_) => {
                        tracing::warn!(
                            position,
                            "ignoring entries of another replica that do not continue the local log"
                        );
                        break;
                    }
                    Piece::Failed(error) => {
                        tracing::warn!(%error, position, "failed to fetch the missing entries from another replica");
                        ahead = end;
                        break;
                    }
                }
            }
        }

        match LogEnd::of(&copy) {
            own if own < ahead => {
                close(copy).await;
                Err(TakeOverError::Behind {
                    position: own.position,
                    ahead: ahead.position,
                })
            }
            _ => Ok(copy),
        }
    }
}

/// Runs `work` on a blocking thread.
async fn blocking<T: Send + 'static>(
    work: impl FnOnce() -> Result<T, StandbyError> + Send + 'static,
) -> Result<T, TakeOverError> {
    let done = tokio::task::spawn_blocking(work).await;
    done.expect("it does not panic")
        .map_err(TakeOverError::Copy)
}

/// The result of requesting the next part of another replica's log.
enum Piece {
    Taken,
    Nothing,
    /// The logs differ from this position on.
    Diverged(u64),
    Failed(Failure),
}

async fn fetch_piece(
    mut copy: StoreReplica,
    other: &ClusterRef<Message>,
    epoch: u64,
) -> (StoreReplica, Piece) {
    let before = copy.ask();
    let ask = SharedBytes(before.clone().into());
    let next = |reply| Message::Next { epoch, ask, reply };
    let answer = match other.ask(next).timeout(PIECE_MAX).await {
        Ok(Ok(answer)) => answer,
        Ok(Err(error)) => return (copy, Piece::Failed(Failure::msg(error))),
        Err(error) => return (copy, Piece::Failed(Failure::from(error))),
    };
    let write = move || {
        let taken = copy.take(&answer);
        (copy, taken)
    };
    let (copy, taken) = tokio::task::spawn_blocking(write)
        .await
        .expect("it does not panic");
    let piece = match taken {
        Ok(()) if copy.ask() == before => Piece::Nothing,
        Ok(()) => Piece::Taken,
        Err(StandbyError::Diverged { position }) => Piece::Diverged(position),
        Err(error) => Piece::Failed(Failure::from(error)),
    };
    (copy, piece)
}

/// Runs the store and its tree while this node is the primary.
pub(crate) async fn serve(
    cx: TaskContext,
    replica: Replica,
    (term, is_exclusive): (Term, bool),
    make: Arc<impl Fn(&Store, Term) -> Supervisor>,
) -> Result<(), Failure> {
    let options = replica.inner.options.clone();
    let options = if is_exclusive {
        options.token(term.token())
    } else {
        // Without a lease the epoch may decrease, and the store would then reject it permanently.
        options
    };
    let store = tokio::select! {
        store = replica.open_with(term.epoch, options) => store.map_err(Failure::from)?,
        () = cx.cancelled() => return Ok(()),
    };

    // A deposed primary that drained would overlap with its successor.
    let supervisor = make(&store, term).without_default_drain();
    let mut tree = TreeGuard::new(supervisor.launch_owned(cx.system())?);
    cx.ready();
    let ended = tokio::select! {
        reason = tree.ended() => {
            Err(Failure::msg(format!("the tree of the store has stopped: {reason}")))
        }
        () = cx.cancelled() => Ok(()),
    };
    tree.close().await;
    store.close().await.map_err(Failure::from)?;
    ended
}
