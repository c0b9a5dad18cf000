//! Assembles the service, and runs its scheduled work.

use serde::{Deserialize, Serialize};
use treewarden::app::{Admin, AdminError, prelude::*};

use super::chat::Chat;
use super::model::{complete, use_tool};
use super::tenant::{Tenant, Webhook};
use super::user::{Name, Status, User};

#[derive(Debug, PartialEq, Serialize, Deserialize)]
pub(crate) enum Refused {
    NotFound,
    NotNow,
    Taken,
}

#[derive(Clone)]
pub(crate) struct Service {
    pub(crate) chats: Entities<Chat>,
    pub(crate) tenants: Entities<Tenant>,
    pub(crate) users: Entities<User>,
    pub(crate) by_login: Index<User, User, (String, String)>,
    pub(crate) office: OfficeClient,
}

/// Registers all entity types and background work with `app`, and returns the handles for callers.
pub(crate) fn build(app: &mut App) -> Result<Service, Failure> {
    let users = app.entities::<User>()?;
    let office = app.entities::<Office>()?.of("main");
    // `Name` entities reserve logins and email addresses. Only `User` entities call them, so the
    // handle is not kept.
    app.entities::<Name>()?;

    // Only active users have a row, so the index of logins finds no others.
    let active = app.view(&users, "active-users", |row, _, user: &User| {
        *row = (user.status == Status::Active).then(|| user.clone());
    })?;

    app.activity("model", complete)?;
    // A tool call is retried without a limit, unlike a model call, because its result must be
    // known.
    app.activity_with("tool", ActivityOptions::new().retry_forever(), use_tool)?;
    app.outbox::<Webhook>("webhooks", async |delivery| {
        tracing::info!(text = delivery.message.0, "calling a webhook");
        Ok(())
    })?;

    // All bulk operations of one name share a rate of 200 per second on each node.
    for name in ["billing", "backfill", "erasure"] {
        app.bulk_shared(name, 200)?;
    }
    schedule_office_work(app, &office)?;

    Ok(Service {
        chats: app.entities()?,
        tenants: app.entities()?,
        by_login: app.index(&active, "login", |user| {
            (user.tenant.clone(), user.login.clone())
        })?,
        users,
        office,
    })
}

/// Schedules the monthly billing and the nightly purge.
fn schedule_office_work(app: &mut App, office: &OfficeClient) -> Result<(), Failure> {
    app.schedule("month", &Schedule::cron("0 0 1 * *", "UTC")?, office.bill())?;

    app.provide(app.admin());
    app.activity("purge", purge)?;
    let nightly = Schedule::cron("0 3 * * *", "UTC")?;
    app.schedule("purge", &nightly, office.purge())?;
    Ok(())
}

/// The work that concerns all tenants.
#[derive(Clone, Default, Serialize, Deserialize, Stored)]
#[stored(name = "office", version = 1)]
pub(crate) struct Office {
    pub(crate) revenue: u64,
    pub(crate) billings: Vec<Outcome<BulkCounts>>,
    last_purge: Option<Outcome<()>>,
}

#[treewarden::entity(name = "office", key = String)]
impl Office {
    pub(crate) fn bill(&self, cx: &mut Context<Self>) {
        let tenants = Selection::<Tenant>::all();
        cx.bulk(
            "billing",
            tenants,
            |tenant| tenant.bill(),
            OfficeClient::billed,
        );
    }

    pub(crate) fn billed(&mut self, outcome: Outcome<BulkCounts>) {
        self.billings.push(outcome);
    }

    pub(crate) fn book(&mut self, cents: u64) {
        self.revenue += cents;
    }

    pub(crate) fn get(&self) -> Office {
        self.clone()
    }

    pub(crate) fn purge(&self, cx: &mut Context<Self>) {
        cx.activity("purge", purge, (), OfficeClient::purged);
    }

    pub(crate) fn purged(&mut self, outcome: Outcome<()>) {
        self.last_purge = Some(outcome);
    }
}

async fn purge(cx: ActivityContext, (): ()) -> Result<(), AdminError> {
    cx.resource::<Admin>().purge().await
}
