//! Opens a store that has rows, or creates one. It reads the header and the resident journals.
//!
//! The *marker* is an empty file that shows that a store has rows instead of a log. *Resident*
//! journals are the internal ones that always stay in memory.

use std::future::poll_fn;
use std::pin::pin;
use std::sync::Arc;
use std::task::Poll;

use treewarden_base::lease::Token;

use super::header::{Header, Segment};
use super::integrity::Integrity;
use super::old_log::OldLog;
use super::read::heads;
use super::state::StoreState;
use super::table::Heads;
use super::{Commit, END, RowBackend, RowWriter, Select, Table};
use crate::common::error::OpenError;
use crate::common::files::has_marker;
use crate::common::files::{check, file_of, segment_of};
use crate::common::identity::new_store_id;
use crate::common::token::epoch_floor;
use crate::common::{history, token};
use crate::storage::StorageErrorKind::{Failed, Full, InUse, NotFound};
use crate::storage::closing::{Cancellation, claim_unless};
use crate::storage::{DurableEnd, FileInfo, Reader, Storage, StorageError};

fn is_of_log(file: &FileInfo) -> bool {
    segment_of(&file.name).is_some() || file.name.is_index()
}

fn incomplete(table: &str) -> OpenError {
    let attempt = format!(
        "open the store, because its rows in the table {table} are missing; restore a backup"
    );
    StorageError::new(Failed, attempt).into()
}

impl RowWriter {
    /// Returns whether the store has rows, or is new and should get them. It needs no claim.
    ///
    /// `listed` is an earlier listing of the files, and may be empty. A stale `token` is refused
    /// here, because the claim that follows would fence the current writer.
    pub(crate) async fn is_chosen(
        storage: &mut dyn Storage,
        backend: &dyn RowBackend,
        token: Option<Token>,
        listed: &[FileInfo],
    ) -> Result<bool, OpenError> {
        // A store never goes back from rows to a log, so the caller's listing is enough.
        if has_marker(listed) {
            token.map_or(Ok(()), |token| token::check(listed, token))?;
            return Ok(true);
        }

        // Without the marker, the listing may be outdated or absent. A new store has no files yet.
        let files = match storage.io().list().await {
            Err(error) if error.kind == NotFound => Vec::new(),
            files => files?,
        };
        token.map_or(Ok(()), |token| token::check(&files, token))?;
        if has_marker(&files) {
            return Ok(true);
        }

        // A backup or an unfinished restore must not be taken for a new store.
        check(&files)?;
        // An existing log gets rows only through a conversion.
        if !backend.options().is_default || files.iter().any(is_of_log) {
            return Ok(false);
        }

        // A store with a recorded end has lost its files, which the log reports, unless its
        // previous owner has created it since the listing.
        if storage.io().recorded_end().await?.is_some() {
            return Ok(has_marker(&storage.io().list().await?));
        }

        // The inner error means that an operator must act first. The store works with a log too.
        let created = backend.create_tables().await?;
        if let Err(reason) = &created {
            crate::log_limited!(warn, reason, "a new store gets a log instead of rows");
        }
        Ok(created.is_ok())
    }

    /// Returns the writer, and the state for its readers, which `new_state` creates.
    pub(crate) async fn open<S: StoreState + Clone + 'static>(
        cancellation: &Cancellation,
        mut storage: Box<dyn Storage>,
        backend: Arc<dyn RowBackend>,
        token: Option<Token>,
        new_state: fn(&Header, Arc<dyn Reader>, Arc<Table>) -> S,
    ) -> Result<(Self, S), OpenError> {
        let epoch = claim_unless(cancellation, &mut *storage, epoch_floor(token)).await?;
        let (files, stored) = both(storage.io().list(), Header::read(&*backend)).await;
        let files = files?;

        // Before the claim, `is_chosen` has checked the token and that there is no log. Another
        // process may have opened the store since, so both checks are repeated.
        token.map_or(Ok(()), |token| token::check(&files, token))?;
        let is_new = !has_marker(&files);
        if is_new && files.iter().any(is_of_log) {
            let attempt = "create the store, because another process has created it; retry";
            return Err(StorageError::new(InUse, attempt).into());
        }

        // The heads are read after the header, so the opening commit proves that both are current.
        let mut header = header_to_open(stored?, is_new)?;
        let recording = async {
            match token {
                Some(token) => token::record(&mut *storage, &files, token).await,
                None => Ok(()),
            }
        };
        let (recorded, heads) = both(recording, resident(&*backend, &header)).await;
        recorded?;
        let mut heads = heads?;

        // The opening commit starts a new history if the store is a copy. The read of the settings
        // beside it only saves later queries, so the retry below omits it.
        let is_copy = storage.is_copy();
        let opening = record_opening(&*backend, &mut header, is_new, is_copy);
        let (committed, ()) = both(opening, heads.fetch_settings(&*backend)).await;
        match committed {
            // The previous owner had begun a commit before the claim. It can make no other one.
            Err(OpenError::Storage(error)) if error.kind == InUse => {
                header = header_to_open(Header::read(&*backend).await?, is_new)?;
                heads = resident(&*backend, &header).await?;
                record_opening(&*backend, &mut header, is_new, is_copy).await?;
            }
            committed => committed?,
        }
        if is_new {
            // A reader that misses the marker then reports a lost log instead of starting one.
            storage
                .io()
                .record_end(&DurableEnd::new(file_of(1), 1))
                .await?;
        }

        // This makes the storage stop reporting a copy, so it must follow the commit of the new
        // history.
        storage.io().settle().await?;

        let table = Arc::new(Table {
            backend,
            key: header.key,
            heads: heads.into(),
            integrity: Integrity::new(&header),
            swept: header.swept.into(),
            deleted: Default::default(),
            latest: Default::default(),
            fenced: Default::default(),
        });
        let shared = new_state(&header, storage.reader(), table.clone());

        // The files of a converted log are obsolete, because the conversion has verified the rows
        // before it created the marker. A small log is removed here. The writer later removes the
        // rest of a large one, and the fencing tokens of earlier owners.
        let tokens = token.map_or_else(Vec::new, |token| token::below(&files, token));
        let log = files.into_iter().filter(is_of_log).collect();
        let mut old_log = OldLog::new(storage, log, tokens);
        old_log
            .remove(4 * table.backend.options().segment_bytes)
            .await?;
        let writer = Self::new(Box::new(shared.clone()), table, epoch, header, old_log);
        Ok((writer, shared))
    }
}

/// Runs two requests at the same time. Without its features, this crate has no library for that.
async fn both<A, B>(first: impl Future<Output = A>, second: impl Future<Output = B>) -> (A, B) {
    let mut first = pin!(first);
    let mut second = pin!(second);
    let mut early = Poll::Pending;
    let polling = poll_fn(|cx| {
        if early.is_pending() {
            early = second.as_mut().poll(cx);
        }
        first.as_mut().poll(cx)
    });

    let first = polling.await;
    match early {
        Poll::Ready(second) => (first, second),
        Poll::Pending => (first, second.await),
    }
}

/// Returns the stored header, or that of a new store.
fn header_to_open(stored: Option<Header>, is_new: bool) -> Result<Header, OpenError> {
    match stored {
        Some(_) if is_new => Err(incomplete("file")),
        Some(header) if !header.segments.is_empty() => Ok(header),
        None if is_new => Ok(Header {
            segments: vec![Segment::new(1, 1)],
            totals: Some(Default::default()),
            ..Header::new(new_store_id()?, 1)?
        }),
        _ => Err(incomplete("store_head")),
    }
}

/// Commits the opening. That fails if the previous owner has made a commit since the header was
/// read, and otherwise prevents that.
async fn record_opening(
    backend: &dyn RowBackend,
    header: &mut Header,
    is_new: bool,
    is_copy: bool,
) -> Result<(), OpenError> {
    let start = (header.position, is_new || is_copy);
    history::open(&mut header.histories, start, history::ROW_OPENINGS)?;
    let commit = Commit {
        creates_marker: is_new,
        ..header.next_commit()
    };
    match backend.write(commit).await {
        // A full database still serves reads, and the next commit records the opening.
        Err(error) if error.kind == Full && !start.1 => header.version -= 1,
        written => written?,
    }
    Ok(())
}

async fn resident(backend: &dyn RowBackend, header: &Header) -> Result<Heads, OpenError> {
    let mut loaded = Heads::new(backend.options(), header.journals == 0);
    if header.journals > 0 {
        let found = heads(backend, Select::Resident, END).await?;
        found
            .into_iter()
            .for_each(|(row, head)| loaded.set(&row.name, Some(head)));
    }
    Ok(loaded)
}
