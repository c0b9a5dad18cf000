//! A service with a slow outside call and an event stream, for the tests of deploys.
//!
//! Each delivery appends its message to the file that `OUTSIDE` names, and then takes 3 seconds.

use std::convert::Infallible;
use std::io::Write;
use std::process::ExitCode;
use std::time::Duration;

use axum::extract::{Path, State};
use axum::response::{IntoResponse, Sse, sse::Event};
use axum::routing::{get, post};
use futures_util::{StreamExt, stream};
use serde::{Deserialize, Serialize};
use treewarden::app::{
    App, CallError, Context, Delivery, Entities, NotDelivered, ShutdownSignal, Stored,
};

#[derive(Clone, Default, Serialize, Deserialize, Stored)]
#[stored(name = "customer", version = 1)]
struct Customer {
    mails: u64,
}

#[derive(Serialize, Deserialize, Stored)]
#[stored(name = "mail", version = 1)]
struct Mail(u64);

#[treewarden::entity(name = "customers", key = u64)]
impl Customer {
    pub(crate) fn notify(&mut self, number: u64, cx: &mut Context<Self>) {
        self.mails += 1;
        cx.deliver(Mail(number));
    }
}

async fn send(mail: Delivery<Mail>) -> Result<(), NotDelivered> {
    let path = std::env::var_os("OUTSIDE").expect("the test sets it");
    let file = std::fs::File::options().append(true).open(path);
    file.and_then(|mut file| file.write_all(format!("{}\n", mail.message.0).as_bytes()))
        .expect("the test has created the file");
    tokio::time::sleep(Duration::from_secs(3)).await;
    Ok(())
}

/// The call has no idempotency key, so a repeated command would send a second mail.
async fn notify(
    State(customers): State<Entities<Customer>>,
    Path(number): Path<u64>,
) -> Result<(), CallError> {
    customers.of(number % 100).notify(number).await
}

async fn events(shutdown: ShutdownSignal) -> impl IntoResponse {
    Sse::new(stream::pending::<Result<Event, Infallible>>().take_until(shutdown.wait()))
}

#[tokio::main]
pub(crate) async fn run() -> ExitCode {
    App::run("mailer", async |app| {
        app.outbox("mails", send)?;
        let routes = axum::Router::new()
            .route("/mails/{number}", post(notify))
            .route("/events", get(events));
        Ok(routes.with_state(app.entities::<Customer>()?))
    })
    .await
}
