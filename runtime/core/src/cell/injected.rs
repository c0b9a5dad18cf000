//! The next message of a [marked](super::order::INJECT) actor, with what goes wrong with it on purpose.

use std::{panic::resume_unwind, sync::Arc};

use super::{
    handling::{Handling, Interrupted},
    serve::{Instance, admit, begin},
    serve_guard::ServeGuard,
};
use crate::{
    actor::Actor,
    envelope::Envelope,
    injection::{Fate, Injector},
    watchdog::Watch,
};

/// Handles the next message, or does to it what the injector says. The watchdog sees all of it as its handler.
pub(super) async fn handle<A: Actor, W: Watch>(
    serving: &mut ServeGuard<'_, A::Msg, W>,
    instance: &mut Instance<'_, A>,
) -> Result<(), Interrupted<A::Error>> {
    let cell = serving.cell;
    let Instance { actor, cx } = instance;
    cx.message = None;
    serving.inherited = None;
    let Some(mut envelope) = serving.consumer.pop() else {
        return Ok(());
    };
    if envelope.header.get().is_some()
        && let Err(reason) = admit(cell, cx, &mut serving.inherited, &mut envelope.header)
    {
        cell.discard(envelope, reason);
        return Ok(());
    }
    begin(cell, cx, &envelope.message);
    serving.watch.begin(cx.in_handler);
    let Envelope { message, header } = envelope;
    drop(header);
    let injector: Option<Arc<dyn Injector>> = cell.core.system.injector().get().cloned();
    let label = cx.in_handler.unwrap_or_default();
    let injecting = injector
        .as_ref()
        .map(|injector| injector.inject(cell.core.path(), label, cx.message.as_deref()));
    let handler = async move {
        let fate = match injecting {
            Some(injecting) => injecting.await,
            None => Fate::Handled,
        };
        let is_handled = matches!(fate, Fate::Handled);
        if let (false, Some(context)) = (is_handled, &cx.message) {
            // Whoever has a receipt for it sends it again.
            context.settle(false);
        }
        match fate {
            Fate::Handled => return actor.handle(message, cx).await,
            Fate::Dropped => drop(message),
            Fate::Lost => {
                if let Some(injector) = injector {
                    injector.keep(&cx.path(), Box::new(message));
                }
            }
            // Without the panic hook: nobody has to look for a mistake in the code.
            Fate::Panics(why) => resume_unwind(Box::new(why)),
        }
        Ok(())
    };
    Handling { handler, serving }.await
}
