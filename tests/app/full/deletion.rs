//! Deleting, listing and inspecting entities, and purging their bytes.

use crate::app::simulate_small;
use std::path::Path;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use treewarden::app::{
    Admin, AdminError, App, Context, DurableEntity, Entities, EntityRef, Snapshots, Stored, View,
};
use treewarden::runtime::{ActionOrder, Failure};
use treewarden::testkit::TestCluster;
use treewarden_base::env::fs;
use treewarden_test_support::until_async;

pub(super) const SECRET: &str = "secret-of-alice";
const HOUR: Duration = Duration::from_secs(3600);

#[derive(Clone, Default, Serialize, Deserialize, Stored)]
#[stored(name = "notes", version = 1)]
struct Notes(Vec<String>);

#[derive(Serialize, Deserialize, Stored)]
#[stored(name = "noted", version = 1)]
struct Noted {
    text: String,
}

#[derive(Serialize, Deserialize)]
enum Command {
    Note(String),
    NoteAfter(Duration, String),
    /// Sends each text to an entity. An empty text deletes that entity.
    Send(String, Vec<String>),
    /// Sets a timer, and then deletes the entity.
    Close,
    Read,
}

impl DurableEntity for Notes {
    const NAME: &'static str = "notes";
    type Key = String;
    type Command = Command;
    type Event = Noted;
    type Client = EntityRef<Self>;

    fn apply(&mut self, event: &Noted) {
        self.0.push(event.text.clone());
    }

    async fn handle(&self, command: Command, cx: &mut Context<Self>) -> Result<(), Failure> {
        match command {
            Command::Note(text) => cx.persist(Noted { text }),
            Command::NoteAfter(delay, text) => {
                cx.timer(text.clone(), delay, cx.myself().call(Command::Note(text)));
            }
            Command::Send(to, texts) => {
                for text in texts {
                    let command = if text.is_empty() {
                        Command::Close
                    } else {
                        Command::Note(text)
                    };
                    cx.send(cx.of::<Self>(&to).call(command));
                }
            }
            Command::Close => {
                let late = cx.myself().call(Command::Note("late".into()));
                cx.timer("late", Duration::ZERO, late);
                cx.delete();
            }
            Command::Read => cx.reply(&self.0),
        }
        Ok(())
    }

    fn snapshots() -> Snapshots<Self> {
        Snapshots::every(2)
    }
}

struct Service {
    notes: Entities<Notes>,
    view: View<Notes, Notes>,
    admin: Admin,
}

fn build(app: &mut App) -> Result<Service, Failure> {
    let notes = app.entities::<Notes>()?;
    let update = |row: &mut Option<Notes>, _: &String, event: &Noted| {
        row.get_or_insert_default().0.push(event.text.clone());
    };
    let view = app.view(&notes, "all-notes", update)?;
    app.index_many(&view, "texts", |row| row.0.clone())?;
    let admin = app.admin();
    Ok(Service { notes, view, admin })
}

impl Service {
    async fn run(&self, key: &str, command: Command) {
        self.notes.of(key).call::<()>(command).await.unwrap();
    }

    async fn note(&self, key: &str, text: &str) {
        self.run(key, Command::Note(text.into())).await;
    }

    async fn read(&self, key: &str) -> Vec<String> {
        self.notes.of(key).call(Command::Read).await.unwrap()
    }

    async fn until_notes(&self, key: &str, expected: &[&str]) {
        until_async("the notes arrive", async || {
            self.read(key).await == expected
        })
        .await;
    }

    async fn until_row(&self, key: &str, expected: &[&str]) {
        let has_row = async || {
            let row = self.view.get(key).await;
            row.is_ok_and(|row| row.unwrap_or_default().0 == expected)
        };
        until_async("the view follows", has_row).await;
    }
}

/// Returns the files under `path` that contain the secret.
pub(super) fn files_with_secret(path: &Path) -> Vec<String> {
    if let Ok(entries) = fs::read_dir(path) {
        let paths = entries.flatten().map(|entry| entry.path());
        return paths.flat_map(|path| files_with_secret(&path)).collect();
    }
    let bytes = fs::read(path).unwrap_or_default();
    let has_secret = String::from_utf8_lossy(&bytes).contains(SECRET);
    has_secret
        .then(|| path.display().to_string())
        .into_iter()
        .collect()
}

#[test]
fn deleted_entity_loses_its_state_timers_and_row_and_starts_again() {
    simulate_small(async || {
        let mut app = TestCluster::start(1, build).await.unwrap();
        let service = app.node(0);
        for text in ["a", "b", "c"] {
            service.note("alice", text).await;
        }
        service.until_row("alice", &["a", "b", "c"]).await;
        service.run("alice", Command::Close).await;
        service.until_row("alice", &[]).await;
        // The timers of an entity fire in order, so a surviving one would come first.
        let soon = Command::NoteAfter(Duration::from_millis(50), "new".into());
        service.run("alice", soon).await;
        service.until_notes("alice", &["new"]).await;
        service.until_row("alice", &["new"]).await;
        app.kill(0);
        app.restart(0).await.unwrap();
        assert_eq!(app.node(0).read("alice").await, ["new"]);
    });
}

#[test]
fn messages_and_repeated_calls_take_effect_once_around_a_deletion() {
    simulate_small(async || {
        let mut app = TestCluster::start(1, build).await.unwrap();
        let once = |service: &Service| {
            let note = service
                .notes
                .of("alice")
                .call::<()>(Command::Note("once".into()));
            note.idempotency_key("request-1")
        };
        once(app.node(0)).await.unwrap();
        let texts = ["old", "", "new", "newer"].map(String::from).into();
        app.node(0)
            .run("bob", Command::Send("alice".into(), texts))
            .await;
        app.node(0).notes.delete("bob").await.unwrap();
        app.kill(0);
        app.restart(0).await.unwrap();
        app.node(0).until_notes("alice", &["new", "newer"]).await;
        once(app.node(0)).await.unwrap();
        assert_eq!(app.node(0).read("alice").await, ["new", "newer"]);
    });
}

#[test]
fn keys_and_events_are_listed_in_pages() {
    simulate_small(async || {
        let app = TestCluster::start(1, build).await.unwrap();
        let service = app.node(0);
        let notes = &app.node(0).notes;
        for key in ["b", "", "a/\n", "gone", "é", "b", "b"] {
            service.note(key, "hi").await;
        }
        notes.delete("gone").await.unwrap();
        let first = notes.keys(None, 3).await.unwrap();
        assert_eq!(first.keys, ["", "a/\n", "b"]);
        let second = notes.keys(first.next.as_deref(), 3).await.unwrap();
        assert_eq!((second.keys, second.next), (vec!["é".to_owned()], None));
        assert_eq!(notes.keys(None, 0).await, Err(AdminError::InvalidLimit(0)));

        let page = notes.events("b", 1, 2).await.unwrap();
        assert_eq!((page.events.len(), page.next), (2, Some(3)));
        let act = async |verb: &str, value: &str| {
            let mut actions = app.system(0).actions().all().into_iter();
            let action =
                actions.find(|action| &*action.path == "entities/notes" && action.verb == verb);
            action
                .unwrap()
                .act(ActionOrder::by("test").value(value))
                .await
        };
        assert_eq!(
            act("events", r#"["b",3]"#).await.unwrap(),
            r#"{"sequence":3,"name":"noted","version":1,"data":{"text":"hi"}}"#
        );
        act("delete", "b").await.unwrap();
        act("events", "b").await.unwrap_err();
        assert_eq!(act("keys", "").await.unwrap(), "\"\"\n\"a/\\n\"\n\"é\"");
    });
}

async fn purge_removes_the_secret(nodes: usize) {
    let mut app = TestCluster::start(nodes, build).await.unwrap();
    let service = app.node(0);
    service.note("bob", "kept").await;
    service.note(SECRET, SECRET).await;
    service
        .run(SECRET, Command::NoteAfter(HOUR, SECRET.into()))
        .await;
    let send = Command::Send(SECRET.into(), vec![SECRET.into()]);
    service.run("bob", send).await;
    service.until_row(SECRET, &[SECRET, SECRET]).await;
    let found = async |node| {
        let dir = app.data_dir(node);
        app.spawn(node, async move { files_with_secret(&dir) })
            .await
            .unwrap()
    };
    for node in 0..nodes {
        let has_secret = async || !found(node).await.is_empty();
        until_async("the replica has the secret", has_secret).await;
    }
    assert_eq!(
        service.notes.keys(None, 9).await.unwrap().keys,
        ["bob", SECRET]
    );

    service.notes.delete(SECRET).await.unwrap();
    service.admin.purge().await.unwrap();
    for node in 0..nodes {
        assert_eq!(found(node).await, [""; 0]);
    }
    app.kill(0);
    app.restart(0).await.unwrap();
    app.ready().await;
    app.node(0).until_row("bob", &["kept"]).await;
}

#[tokio::test]
async fn purge_removes_a_deleted_entity_from_the_directory() {
    purge_removes_the_secret(1).await;
}

#[test]
fn purge_removes_a_deleted_entity_from_all_nodes() {
    simulate_small(async || {
        purge_removes_the_secret(3).await;
    });
}
