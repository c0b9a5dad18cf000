//! Fault injection for the next message of a [marked](super::command::INJECT) actor.

use std::{panic::resume_unwind, sync::Arc};

use super::{
    handling::{Handling, Interrupted},
    serve::{Instance, admit, begin},
    serve_guard::ServeGuard,
};
use crate::{
    actor::{
        Actor,
        injection::{Fate, Injector},
        watchdog::Watch,
    },
    message::envelope::Envelope,
};

/// Handles the next message, or applies the injector's fault to it. The watchdog treats both as the
/// message's handler.
pub(super) async fn handle<A: Actor, W: Watch>(
    serving: &mut ServeGuard<'_, A::Msg, W>,
    instance: &mut Instance<'_, A>,
) -> Result<(), Interrupted<A::Error>> {
    let cell = serving.cell;
    let Instance { actor, cx } = instance;
    // The caller settles `cx.message` even if no handler runs.
    cx.message = None;
    serving.inherited = None;

    let Some(mut envelope) = serving.consumer.pop() else {
        return Ok(());
    };
    if let Err(reason) = admit(cell, cx, &mut serving.inherited, &mut envelope.header) {
        cell.discard(envelope, reason);
        return Ok(());
    }

    begin(cell, cx, &envelope.message);
    serving.watch.begin(cx.in_handler);
    let Envelope { message, header } = envelope;
    drop(header);

    // Without an installed injector, the message is handled normally.
    let injector: Option<Arc<dyn Injector>> = cell.core.system.injector().get().cloned();
    let label = cx.in_handler.unwrap_or_default();
    let injecting = injector
        .as_ref()
        .map(|injector| injector.inject(cell.core.path(), label, cx.message.as_deref()));

    // The injection runs as part of the handler, so the watchdog and a kill also apply to it.
    let handler = async move {
        let fate = match injecting {
            Some(injecting) => injecting.await,
            None => Fate::Handled,
        };
        let is_handled = matches!(fate, Fate::Handled);
        if let (false, Some(context)) = (is_handled, &cx.message) {
            // Settle the receipt as unhandled, so that its holder sends the message again.
            context.settle(false);
        }

        match fate {
            Fate::Handled => return actor.handle(message, cx).await,
            Fate::Dropped => drop(message),
            // Dropping the message would fail its ask at once. While the injector keeps it, the
            // asker waits as it does for a message that is really lost.
            Fate::Lost => {
                if let Some(injector) = injector {
                    injector.keep(&cx.path(), Box::new(message));
                }
            }
            // Skip the panic hook, because this panic is not a bug that needs investigating.
            Fate::Panics(why) => resume_unwind(Box::new(why)),
        }
        Ok(())
    };
    Handling { handler, serving }.await
}
