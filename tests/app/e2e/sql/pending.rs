//! `treewarden pending` decodes a deferred message as its delivery does.

use serde::{Deserialize, Serialize};
use treewarden::app::{App, PostgresTarget, SqlInbox, Stored};
use treewarden::runtime::ActionOrder;
use treewarden::testkit::TestCluster;

use super::*;

#[derive(Clone, Default, Serialize, Deserialize, Stored)]
#[stored(name = "bell", version = 1)]
struct Old {}

#[treewarden::entity(name = "bells", key = u64)]
impl Old {
    pub fn ring(&self) {}
}

#[derive(Clone, Default, Serialize, Deserialize, Stored)]
#[stored(name = "bell", version = 1)]
struct New {}

#[treewarden::entity(name = "bells", key = u64)]
impl New {
    pub fn mute(&self) {}
}

async fn act(system: &System, path: &str, verb: &str, value: &str) -> String {
    let mut actions = system.actions_at(path).into_iter();
    let action = actions.find(|action| action.verb == verb).unwrap();
    let text = action
        .act(ActionOrder::by("eve").value(value))
        .await
        .unwrap();
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}

#[tokio::test]
async fn deferred_message_counts_as_unsupported_only_until_it_decodes() {
    let Some(server) = Server::start() else {
        return;
    };
    let release = |is_new: bool| {
        let url = server.url();
        move |app: &mut App| {
            let inbox = SqlInbox::new(&PostgresTarget::new(&url)?);
            let inbox = if is_new {
                inbox.expose(&app.entities::<New>()?, "mute")
            } else {
                inbox.expose(&app.entities::<Old>()?, "ring")
            };
            app.sql_inbox(inbox)?;
            Ok(())
        }
    };
    let mut app = TestCluster::start(1, release(true)).await.unwrap();
    until_sql(&server, "SELECT to_regproc('treewarden.send') IS NULL", "f").await;
    act(
        app.system(0),
        "app/test/deliveries",
        "pause",
        "entities/bells/1",
    )
    .await;
    app.stop(0).await;
    server.sql("SELECT treewarden.send('bells', '1', 'mute', '{}')");

    for (is_new, line) in [(false, "json:mute 1 1"), (true, "json:mute 1 0")] {
        app.restart_with(0, release(is_new)).await.unwrap();
        until_sql(&server, "SELECT count(*) FROM treewarden.inbox", "0").await;
        let table = act(app.system(0), "app/test/pending", "list", "").await;
        assert!(table.contains(line), "{table}");
        app.stop(0).await;
    }
}
