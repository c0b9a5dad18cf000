//! Cancels the handler of an entity on the node that runs it.

use std::sync::{Arc, Weak};

use treewarden_runtime::{Action, ActionOrder, Failure};

use super::{Admin, AdminError, unavailable};
use crate::base::Range;
use crate::node::{RangeServices, Shared};
use crate::protocol::CANCEL;
use crate::supervision::{Supervision, requests_of};

impl Admin {
    /// Cancels the command that an entity is handling, on any node. Returns a description of the
    /// command, such as `call pay`, or `None` if no handler of the entity is running.
    ///
    /// The command has no effect, except for the calls that its handler has already made. A caller
    /// gets [`CallError::Cancelled`](crate::CallError::Cancelled). A message or a timer is retried
    /// until it succeeds or is discarded. A handler that blocks its thread keeps its entity until
    /// it returns or awaits.
    ///
    /// # Errors
    ///
    /// Fails if the type or the key is invalid, or if the entity's node cannot be reached.
    pub async fn cancel(&self, entity_type: &str, key: &str) -> Result<Option<String>, AdminError> {
        let Some(requests) = requests_of(&self.shared, entity_type) else {
            return Err(AdminError::Unsupported(format!(
                "the app has no entity type {entity_type:?}"
            )));
        };
        let Some(key) = requests.parse_key(key) else {
            return Err(AdminError::Unsupported(format!(
                "{key:?} is not a valid key of {entity_type}"
            )));
        };
        let range = Range::of(&key);
        let request = (entity_type, &key);
        let cancelled = self.shared.call_range(range, CANCEL, &request).await;
        cancelled.map_err(|cause| unavailable("cancel a command", &cause))
    }
}

pub(super) fn serve(services: &mut RangeServices, shared: Arc<Shared>) {
    services.add(CANCEL, move |_, _, (entity_type, key): (String, String)| {
        let entity_type = shared.get::<Supervision>().types.get(&*entity_type);
        let command = entity_type.and_then(|entity_type| entity_type.handlers.cancel(&key));
        std::future::ready(Ok(command.map(|command| command.to_string())))
    });
}

pub(super) fn action(admin: &Weak<Admin>, entity_type: &'static str) -> Action {
    let admin = admin.clone();
    let cancel = move |order: ActionOrder| {
        let admin = admin.upgrade();
        async move {
            let admin = admin.ok_or_else(|| Failure::msg("the service has stopped"))?;
            Ok(match admin.cancel(entity_type, &order.value).await? {
                Some(command) => format!("the {command} is cancelled, and stores nothing"),
                None => "the entity is not handling a command".into(),
            })
        }
    };
    let effect = "Cancels the command that an entity is handling. A message or a timer is retried.";
    Action::new(format!("entities/{entity_type}"), "cancel", effect, cancel).input("its key", "")
}
