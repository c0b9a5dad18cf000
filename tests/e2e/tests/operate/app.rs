//! A small durable service: carts with a timer, an outbox and a read model.

use std::{
    sync::{Arc, Mutex},
    time::Duration,
};

use serde::{Deserialize, Serialize};
use treewarden::app::{App, Context, Delivery, Entities, NotDelivered, Stored};
use treewarden_runtime::Failure;

#[derive(Clone, Default, Serialize, Deserialize, Stored)]
#[stored(name = "cart", version = 1)]
pub(crate) struct Cart {
    items: u32,
}

#[derive(Serialize, Deserialize, Stored)]
#[stored(name = "added", version = 1)]
pub(crate) struct Added;

#[derive(Serialize, Deserialize, Stored)]
#[stored(name = "mail", version = 1)]
struct Mail;

#[treewarden::entity(name = "carts", key = String, event = Added)]
impl Cart {
    pub(crate) fn apply(&mut self, _: &Added) {
        self.items += 1;
    }

    pub(crate) fn add(&self, cx: &mut Context<Self>) {
        cx.persist(Added);
        cx.deliver(Mail);
        cx.timer(
            "reminder",
            Duration::from_secs(86_400),
            cx.myself().remind(),
        );
    }

    pub(crate) fn remind(&self, cx: &mut Context<Self>) {
        cx.deliver(Mail);
    }
}

/// The state of the mail server that the outbox `mail` delivers to.
#[derive(Clone, Copy, Default)]
pub(crate) enum MailServer {
    #[default]
    Up,
    Down,
    Rejecting,
    /// The next call hangs, and the server is then `Down`.
    Hanging,
}

pub(crate) fn build(
    app: &mut App,
    server: Arc<Mutex<MailServer>>,
) -> Result<Entities<Cart>, Failure> {
    let carts = app.entities::<Cart>()?;
    app.view(&carts, "all-carts", |row, _, event| {
        Cart::apply(row.get_or_insert_default(), event);
    })?;
    app.outbox("mail", async move |_: Delivery<Mail>| {
        let state = *server.lock().unwrap();
        match state {
            MailServer::Hanging => {
                *server.lock().unwrap() = MailServer::Down;
                std::future::pending().await
            }
            MailServer::Up => Ok(()),
            MailServer::Down => Err(NotDelivered::transient("the mail server is down")),
            MailServer::Rejecting => Err(NotDelivered::permanent("the address is unknown")),
        }
    })?;
    Ok(carts)
}
