//! What the sample `sql` adds to the app: lists with exports, a feed and an SQL inbox.

use std::fs::File;
use std::io::Write;
use std::path::Path;

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use treewarden::app::{
    Admin, App, Context, Deliveries, Entities, Outcome, PostgresTarget, ReadModel, SqlInbox, Stored,
};
use treewarden::prelude::Failure;
use treewarden_tests::blackbox::{FED_FILE, ListStep};

#[derive(Serialize, Deserialize, Stored)]
#[stored(name = "pushed", version = 1)]
pub(crate) struct Pushed(u64);

#[derive(Clone, Default, Serialize, Deserialize, Stored)]
#[stored(name = "list", version = 1)]
pub(crate) struct List(Vec<u64>);

#[treewarden::entity(name = "lists", key = u64, event = Pushed)]
impl List {
    /// Returns the next number.
    pub(crate) fn push(&self, cx: &mut Context<Self>, number: u64) -> u64 {
        cx.persist(Pushed(number));
        number + 1
    }

    pub(crate) fn push_to(&self, cx: &mut Context<Self>, other: u64, number: u64) {
        cx.request(cx.of::<Self>(other).push(number), ListClient::replied);
    }

    pub(crate) fn replied(&self, cx: &mut Context<Self>, outcome: Outcome<u64>) {
        cx.persist(Pushed(outcome.into_result().expect("it has no timeout")));
    }

    pub(crate) fn read(&self) -> Vec<u64> {
        self.0.clone()
    }

    fn apply(&mut self, event: &Pushed) {
        self.0.push(event.0);
    }
}

pub(super) struct Lists {
    all: Entities<List>,
    admin: Admin,
    read_models: [ReadModel; 3],
}

impl Lists {
    pub(super) fn add_to(app: &mut App, outside: &Path) -> Result<Self, Failure> {
        let all = app.entities::<List>()?;
        let target = PostgresTarget::new(&std::env::var("TREEWARDEN__DATABASE_URL")?)?;
        app.sql_inbox(SqlInbox::new(&target).expose(&all, "push"))?;

        let path = outside.join(FED_FILE);
        let feed = app.feed(&all, "numbers", async move |changes| {
            let mut file = File::options().create(true).append(true).open(&path)?;
            for Pushed(number) in changes.into_iter().filter_map(|change| change.event) {
                file.write_all(format!("{number}\n").as_bytes())?;
            }
            Ok(())
        })?;
        let states = app.export(&all, "list-states", &target)?;
        let events = app.export_events(&all, "list-events", &target)?;

        Ok(Self {
            all,
            admin: app.admin(),
            read_models: [feed, states, events],
        })
    }

    pub(super) async fn run(&self, step: ListStep) -> Result<Value, Failure> {
        match step {
            ListStep::Read(key) => return Ok(json!(self.all.of(key).read().await?)),
            ListStep::Push { key, number } => {
                self.all.of(key).push(number).await?;
            }
            ListStep::Request { from, to, number } => {
                let call = self.all.of(from).push_to(to, number);
                call.idempotency_key(number.to_string()).await?;
            }
            ListStep::Pause(key) => {
                self.admin
                    .pause(&Deliveries::to_entity::<List>(key))
                    .await?;
            }
            ListStep::Resume(key) => {
                self.admin
                    .resume(&Deliveries::to_entity::<List>(key))
                    .await?;
            }
            ListStep::CatchUp => {
                for read_model in &self.read_models {
                    read_model.caught_up().await?;
                }
            }
        }
        Ok(Value::Null)
    }
}
