//! Starts bulk operations. `features/bulk/` has the activity that runs them.

use bytes::Bytes;
use futures_util::future::BoxFuture;
use treewarden_persistence::Store;
use treewarden_runtime::Failure;

use super::encode;
use super::start::Named;
use crate::entity::{Call, Context, DurableEntity, EntityRef};
use crate::protocol::{Bulk, BulkCounts, DELETE, IndexRange, Outcome, Selected, Selection};

/// A whole window of commands must fit into one transaction.
const COMMAND_BYTES_MAX: usize = 16 << 10;

/// Returns whether the entity with a key is in a range, after all its earlier writes to this store.
pub(crate) type IndexCheck = Box<
    dyn Fn(Store, String, IndexRange) -> BoxFuture<'static, Result<bool, Failure>> + Send + Sync,
>;

/// The name and the check of each view.
#[derive(Default)]
pub(crate) struct IndexChecks(pub(crate) Vec<(String, IndexCheck)>);

impl IndexChecks {
    /// Runs the check. The entity must handle no other command in the meantime.
    pub(crate) async fn is_in_range(
        &self,
        store: Store,
        key: String,
        range: IndexRange,
    ) -> Result<bool, Failure> {
        let Some((_, check)) = self.0.iter().find(|(view, _)| *view == range.view) else {
            return Err(Failure::msg(format!(
                "this program has no view {}",
                range.view
            )));
        };
        check(store, key, range).await
    }
}

impl<E: DurableEntity> Context<E> {
    /// Runs a command once on each selected entity:
    /// `cx.bulk("billing", Selection::<Tenant>::all(), |tenant| tenant.bill(month),
    /// BillingClient::billed)`.
    ///
    /// `name` must be [registered](crate::App::bulk). The operation is an [activity](Self::activity)
    /// with that name and no timeout, so it survives crashes, and can be listed, paused and
    /// cancelled. It sends each command as a [message](Self::send), in the order of the keys' text,
    /// and its outcome has the counts. The replies are dropped.
    ///
    /// An entity that is selected throughout gets the command exactly once, and any other at most
    /// once. No entity is created. A failing command is retried until an operator discards it, and
    /// the operation waits while 128 commands are unfinished. Those still run after a cancellation.
    /// The operation ends even if new entities keep arriving.
    ///
    /// With an index query, each entity checks its current row just before its command, and is
    /// skipped unless that still matches.
    ///
    /// If the command deletes this entity itself, the operation continues as a
    /// [cleanup](Self::delete), and has no outcome.
    ///
    /// `command` is called once, with a client that has no key. Its result can have up to 16 KiB.
    pub fn bulk<T: DurableEntity, R>(
        &mut self,
        name: impl Into<String>,
        selection: Selection<T>,
        command: impl FnOnce(&T::Client) -> Call<T, R>,
        then: impl FnOnce(&E::Client, Outcome<BulkCounts>) -> Call<E, ()>,
    ) {
        let any = EntityRef::new(self.identity.shared.clone(), String::new());
        match command(&any.into()).into_stored() {
            Ok((_, command)) => self.start(
                name.into(),
                Named::Bulk,
                input(T::NAME, selection.selected, command),
                then,
            ),
            Err(cause) => self.draft.reject(cause),
        }
    }

    /// Like [`bulk`](Self::bulk), and [deletes](crate::Entities::delete) each entity without a handler.
    pub fn bulk_delete<T: DurableEntity>(
        &mut self,
        name: impl Into<String>,
        selection: Selection<T>,
        then: impl FnOnce(&E::Client, Outcome<BulkCounts>) -> Call<E, ()>,
    ) {
        self.start(
            name.into(),
            Named::Bulk,
            input(T::NAME, selection.selected, DELETE),
            then,
        );
    }
}

fn input(entity_type: &str, selected: Selected, command: Bytes) -> Result<Bytes, String> {
    if command.len() > COMMAND_BYTES_MAX {
        return Err(format!(
            "has a command of {} bytes; the limit is {COMMAND_BYTES_MAX}",
            command.len()
        ));
    }
    encode(&Bulk {
        entity_type: entity_type.into(),
        selected,
        command,
    })
}
