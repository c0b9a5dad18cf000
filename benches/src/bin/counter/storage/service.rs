//! The service whose storage is measured. A request applies one load within the process.

use std::process::ExitCode;

use axum::extract::Path;
use axum::http::StatusCode;
use axum::{Router, routing::post};
use futures_util::{StreamExt, TryStreamExt, stream};
use serde::{Deserialize, Serialize};
use treewarden::app::{App, Context, Entities, Stored, View};
use treewarden::runtime::{Failure, System};

use crate::backup::back_up;

pub(super) const EVENT_BYTES: usize = 1000;
pub(super) const STATE_BYTES: usize = 8000;
/// The service has a view if this variable is set.
pub(super) const HAS_VIEW: &str = "COUNTER_HAS_VIEW";
const CALLERS: usize = 128;

#[derive(Serialize, Deserialize, Stored)]
#[stored(name = "line", version = 1)]
struct Line(String);

#[derive(Default)]
struct Diary(u64);

#[treewarden::entity(name = "diaries", key = u64, event = Line)]
impl Diary {
    fn apply(&mut self, _: &Line) {
        self.0 += 1;
    }

    pub(crate) fn append(&self, cx: &mut Context<Self>) {
        cx.persist(Line("x".repeat(EVENT_BYTES)));
    }

    pub(crate) fn lines(&self) -> u64 {
        self.0
    }
}

#[derive(Clone, Default, Serialize, Deserialize, Stored)]
#[stored(name = "page", version = 1)]
struct Page {
    revision: u64,
    text: String,
}

#[treewarden::entity(name = "pages", key = u64)]
impl Page {
    pub(crate) fn replace(&mut self) {
        (self.revision, self.text) = (self.revision + 1, "x".repeat(STATE_BYTES));
    }
}

#[derive(Default, Serialize, Deserialize, Stored)]
#[stored(name = "lines", version = 1)]
struct Lines(u64);

#[derive(Clone)]
struct Service {
    system: System,
    diaries: Entities<Diary>,
    pages: Entities<Page>,
    view: Option<View<Diary, Lines>>,
}

impl Service {
    /// Returns the number of events that the operation has found.
    async fn apply(&self, operation: &str, key: u64) -> Result<u64, Failure> {
        match (operation, &self.view) {
            ("lines", _) => return Ok(self.diaries.of(key).lines().await?),
            ("append", _) => self.diaries.of(key).append().await?,
            ("replace", _) => self.pages.of(key).replace().await?,
            ("backup", _) => back_up(&self.system).await?,
            ("view", Some(view)) => {
                view.caught_up().await?;
                return Ok(view.get(key).await?.map_or(0, |row| row.0));
            }
            _ => return Err(Failure::msg("the operation is unknown")),
        }
        Ok(0)
    }
}

#[tokio::main]
pub(super) async fn serve() -> ExitCode {
    App::run("storage", async |app| {
        let diaries = app.entities::<Diary>()?;
        let view = std::env::var_os(HAS_VIEW).map(|_| {
            app.view(&diaries, "lines", |row: &mut Option<Lines>, _, _| {
                row.get_or_insert_default().0 += 1;
            })
        });
        let service = Service {
            system: app.system().clone(),
            pages: app.entities()?,
            view: view.transpose()?,
            diaries,
        };
        let load = move |Path((operation, start, end)): Path<(String, u64, u64)>| async move {
            let calls = stream::iter(start..end).map(|key| service.apply(&operation, key));
            let found = calls
                .buffer_unordered(CALLERS)
                .try_collect::<Vec<_>>()
                .await;
            found
                .map(|found| found.iter().sum::<u64>().to_string())
                .map_err(|error| {
                    eprintln!("{operation}: {error:#}");
                    StatusCode::SERVICE_UNAVAILABLE
                })
        };
        Ok(Router::new().route("/{operation}/{start}/{end}", post(load)))
    })
    .await
}
