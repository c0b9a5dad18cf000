//! [`Engine`]: writes the commits of a store, to a log or to rows.

use std::borrow::Borrow;

use crate::common::transaction::{Ended, Outcome, Transaction};
use crate::log::Log;
use crate::rows::RowWriter;
use crate::storage::{Epoch, StorageError};

/// [`Log`] documents the methods.
pub(crate) enum Engine {
    Log(Box<Log>),
    Rows(Box<RowWriter>),
}

impl Engine {
    pub(super) fn epoch(&self) -> Epoch {
        match self {
            Self::Log(log) => log.epoch(),
            Self::Rows(rows) => rows.epoch,
        }
    }

    pub(super) fn position(&self) -> u64 {
        match self {
            Self::Log(log) => log.position(),
            Self::Rows(rows) => rows.position(),
        }
    }

    pub(super) fn has_failed(&self) -> bool {
        match self {
            Self::Log(log) => log.has_failed(),
            Self::Rows(rows) => matches!(rows.ended, Some(Ended::Failed(_) | Ended::Fenced(_))),
        }
    }

    pub(super) fn fence(&mut self, error: &StorageError) {
        match self {
            Self::Log(log) => log.fence(error),
            Self::Rows(rows) => _ = rows.ended.get_or_insert_with(|| Ended::new(error.clone())),
        }
    }

    pub(super) fn take_finished(&mut self) -> bool {
        match self {
            Self::Log(log) => log.take_finished(),
            Self::Rows(rows) => std::mem::take(&mut rows.is_sweep_due),
        }
    }

    pub(super) async fn commit<T: Borrow<Transaction>>(&mut self, all: &[T]) -> Vec<Outcome> {
        match self {
            Self::Log(log) => log.commit(all).await,
            Self::Rows(rows) => rows.commit(all).await,
        }
    }

    pub(super) async fn close(&mut self) -> Result<(), StorageError> {
        match self {
            Self::Log(log) => log.close().await,
            Self::Rows(rows) => match rows.ended.get_or_insert(Ended::Closed) {
                Ended::Closed => Ok(()),
                Ended::Failed(error) | Ended::Fenced(error) => Err(error.clone()),
            },
        }
    }

    pub(super) fn has_idle_work(&self) -> bool {
        match self {
            Self::Log(log) => log.is_unproven(),
            Self::Rows(rows) => rows.has_old_log(),
        }
    }

    pub(super) async fn do_idle_work(&mut self) {
        match self {
            Self::Log(log) => log.seal().await,
            Self::Rows(rows) => rows.remove_old_log(1).await,
        }
    }

    pub(super) fn release_idle(&mut self) {
        if let Self::Log(log) = self {
            log.release_idle();
        }
    }
}
