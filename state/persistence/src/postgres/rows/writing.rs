//! The attempts of one commit. It carries a tag, so a repeated one is recognized and has no effect.

use std::sync::Arc;

use tokio_postgres::error::SqlState;
use treewarden_base::sync::MutexExt;

use super::committer::Reply;
use super::statement::{Draft, Form, Target, call_function, unexpected};
use super::{PostgresRows, tables};
use crate::postgres::failure::Failure;
use crate::postgres::link::{Attempt, Link};
use crate::postgres::right::{HEAD_ROW, new_stamp, terminate_stuck_writer};
use crate::rows::Commit;
use crate::storage::StorageErrorKind::InUse;

impl PostgresRows {
    pub(super) async fn commit(&self, commit: Commit) -> Result<(), Failure> {
        let earlier = *self.last_tag.locked();
        let tag = earlier.map_or_else(new_stamp, |tag| Ok(tag.wrapping_add(1)))?;
        *self.last_tag.locked() = Some(tag);
        let form = if earlier.is_none() || commit.is_beside_log || commit.creates_marker {
            Form::Function
        } else {
            Form::Plain
        };
        let draft = Arc::new(Draft {
            store: self.link.store.clone(),
            right: self.member().acknowledged().0,
            options: self.options,
            commit,
            tag,
            is_first: earlier.is_none(),
        });
        // The first attempt nearly always succeeds, and needs no task.
        match in_batch(&self.link, &draft, form).await {
            Some(Ok(())) => {}
            first => Box::pin(finish(&self.link, draft.clone(), first)).await?,
        }
        self.member().record_commits(draft.commit.version);
        Ok(())
    }
}

fn target(link: &Link) -> Result<Target, Failure> {
    Ok(Target {
        schema: link.schema.clone(),
        guard: link.guard_of_rows()?,
    })
}

/// Returns `None` if nothing was changed, and the commit needs another kind of statement.
async fn in_batch(link: &Link, draft: &Arc<Draft>, form: Form) -> Option<Result<(), Failure>> {
    let target = target(link).ok().filter(|_| !link.is_failing())?;
    let committer = &link.server.committer;
    match committer.commit(target, form, draft.clone()).await {
        Reply::Finished(result) => Some(result),
        Reply::Skipped => None,
        Reply::Rejected => {
            link.suspect();
            None
        }
    }
}

/// Commits in a dedicated statement, so that an error reaches only the store that causes it.
async fn alone(link: &Link, draft: Arc<Draft>) -> Result<(), Failure> {
    let _turn = link.server.batches.isolate().await;
    let target = target(link)?;
    let connection = link.server.pool.get().await?;
    let drafts = [draft];
    let calling = call_function(&connection, &target, &drafts);
    let verdict = link.record(connection.watch(calling).await)?.pop();
    verdict.flatten().ok_or_else(|| unexpected("no outcome"))?
}

/// Repeats a commit while the server is unavailable or the store is locked.
async fn finish(
    link: &Arc<Link>,
    draft: Arc<Draft>,
    mut first: Option<Result<(), Failure>>,
) -> Result<(), Failure> {
    let is_takeover = draft.is_first && !draft.commit.is_beside_log && !draft.commit.creates_marker;
    let repeating = link.request(move |attempt| again(attempt, draft.clone(), first.take()));
    match repeating.await {
        // The store opens for reads without this commit, which would have fenced earlier statements.
        Err(failure) if is_takeover && failure.is(&SqlState::DISK_FULL) => {
            outlast_statements(link).await?;
            let text = "the last commit of the previous writer may have come first; retry";
            Err(Failure::found(InUse, text))
        }
        result => result,
    }
}

/// Waits for the end of the commits that are running now. A statement locks its tables before it
/// takes its snapshot, so any other one reads the current epochs.
async fn outlast_statements(link: &Arc<Link>) -> Result<(), Failure> {
    let running = link.request(|attempt| tables::writers(attempt.link));
    let running: Arc<[String]> = running.await?.into();
    let waiting = link.request(move |attempt| {
        let earlier = running.clone();
        async move {
            let current = tables::writers(attempt.link).await?;
            if current.iter().any(|writer| earlier.contains(writer)) {
                return Err(Failure::Locked);
            }
            Ok(())
        }
    });
    waiting.await
}

async fn again(
    attempt: Attempt,
    draft: Arc<Draft>,
    first: Option<Result<(), Failure>>,
) -> Result<(), Failure> {
    if let Some(result) = first {
        return result;
    }
    let result = match in_batch(&attempt.link, &draft, Form::Function).await {
        Some(result) => result,
        None => alone(&attempt.link, draft.clone()).await,
    };
    if draft.is_first && result.as_ref().is_err_and(Failure::is_locked) {
        terminate_stuck_writer(&attempt, HEAD_ROW).await?;
    }
    result
}
