//! The operator's actions: `keys`, `events` and `delete` of each entity type, and `purge`.
//!
//! A page has one line of JSON for each entry. If there is another page, its last line is
//! `next: VALUE`, with the value that requests it. For programs, `keys.json` and `events.json`
//! return a page as an object.

use std::sync::{Arc, Weak};

use futures_util::TryFutureExt;
use serde_json::{Value, json};
use treewarden_runtime::{Action, ActionOrder, Failure};

use super::pages::PAGE_MAX;
use super::{AdminError, EventPage, KeyPage, StoredEvent};

/// The operations behind the actions, of a sharding or of an app.
pub trait Operations: Send + Sync + 'static {
    /// Returns a page of the keys of an entity type.
    fn keys(
        self: Arc<Self>,
        kind: String,
        after: Option<String>,
        limit: usize,
    ) -> impl Future<Output = Result<KeyPage, AdminError>> + Send;

    /// Returns a page of the events of an entity.
    fn events(
        self: Arc<Self>,
        kind: String,
        key: String,
        from: u64,
        limit: usize,
    ) -> impl Future<Output = Result<EventPage, AdminError>> + Send;

    /// Deletes an entity.
    fn delete(
        self: Arc<Self>,
        kind: String,
        key: String,
    ) -> impl Future<Output = Result<(), Failure>> + Send;

    /// Removes deleted data from the disks.
    fn purge(self: Arc<Self>) -> impl Future<Output = Result<(), AdminError>> + Send;
}

/// The entries of a page as lines of JSON, and the value that requests the next page.
struct Page {
    lines: Vec<String>,
    next: Option<Value>,
}

impl Page {
    fn into_text(mut self) -> String {
        self.lines
            .extend(self.next.map(|next| format!("next: {next}")));
        self.lines.join("\n")
    }

    fn into_json(self) -> String {
        let next = self.next.map(|next| next.to_string());
        json!({ "lines": self.lines, "next": next }).to_string()
    }
}

/// Returns the actions of one entity type.
pub fn entity_actions<O: Operations>(admin: &Weak<O>, kind: &str) -> [Action; 5] {
    let path = format!("entities/{kind}");
    let list = |verb, format: fn(Page) -> String| {
        let effect = "Lists the keys of the stored entities. Changes nothing.";
        let name = kind.to_owned();
        action(admin, (&path, verb, effect), move |admin, value| {
            keys(admin, name.clone(), value).map_ok(format)
        })
        .read_only()
    };
    let show = |verb, format: fn(Page) -> String| {
        let effect = "Shows the stored events of an entity. Changes nothing.";
        let name = kind.to_owned();
        action(admin, (&path, verb, effect), move |admin, value| {
            events(admin, name.clone(), value).map_ok(format)
        })
        .read_only()
    };

    let effect = "Permanently deletes an entity, with its events, snapshots and timers.";
    let name = kind.to_owned();
    let erase = move |admin, key| delete(admin, name.clone(), key);
    let erase = action(admin, (&path, "delete", effect), erase);
    [
        list("keys", Page::into_text)
            .optional_input("nothing, or the last key of the previous page"),
        show("events", Page::into_text).input("its key", ""),
        erase.input("its key, without quotes", "").destructive(),
        list("keys.json", Page::into_json).for_programs(),
        show("events.json", Page::into_json).for_programs(),
    ]
}

/// Returns the action `purge` for the subject `path`.
pub fn purge_action<O: Operations>(admin: &Weak<O>, path: &str) -> Action {
    let effect = "Removes deleted data from the disks of all nodes. Rewrites all live data.";
    action(admin, (path, "purge", effect), |admin, _| async move {
        admin.purge().await?;
        Ok("the deleted data has been purged".into())
    })
    .destructive()
}

fn action<O: Operations, F>(
    admin: &Weak<O>,
    (path, verb, effect): (&str, &'static str, &str),
    act: impl Fn(Arc<O>, String) -> F + Send + Sync + 'static,
) -> Action
where
    F: Future<Output = Result<String, Failure>> + Send + 'static,
{
    let admin = admin.clone();
    Action::new(path, verb, effect, move |order: ActionOrder| {
        let acting = admin.upgrade().map(|admin| act(admin, order.value));
        async move {
            match acting {
                Some(acting) => acting.await,
                None => Err(Failure::msg("the service has stopped")),
            }
        }
    })
}

/// The value is empty, or a key with or without JSON quotes.
async fn keys<O: Operations>(admin: Arc<O>, kind: String, value: String) -> Result<Page, Failure> {
    let after = Some(value).filter(|value| !value.is_empty());
    let after = after.map(|value| serde_json::from_str::<String>(&value).unwrap_or(value));
    let page = admin.keys(kind, after, PAGE_MAX).await?;
    let keys = page.keys.into_iter();
    let lines = keys.map(|key| visible_json(&key));
    Ok(Page {
        lines: lines.collect(),
        next: page.next.map(Value::from),
    })
}

/// Returns a key as a JSON string, with escapes for the characters that would make it look like
/// another key.
fn visible_json(key: &str) -> String {
    let mut visible = String::new();
    for c in Value::from(key).to_string().chars() {
        if treewarden_base::escape::is_visible(c) {
            visible.push(c);
        } else {
            let units = c.encode_utf16(&mut [0; 2]).to_vec();
            visible.extend(units.iter().map(|unit| format!("\\u{unit:04x}")));
        }
    }
    visible
}

/// The value is a key, or the JSON array of a key and a sequence number.
async fn events<O: Operations>(
    admin: Arc<O>,
    kind: String,
    value: String,
) -> Result<Page, Failure> {
    let (key, from) = serde_json::from_str::<(String, u64)>(&value).unwrap_or((value, 1));
    let page = admin.events(kind.clone(), key.clone(), from, PAGE_MAX);
    let page = page.await?;
    if page.events.is_empty() && from <= 1 {
        return Err(Failure::msg(format!("{kind} has no stored entity {key:?}")));
    }
    let lines = page.events.iter().map(StoredEvent::to_json).collect();
    let next = page.next.map(|next| vec![Value::from(key), next.into()]);
    Ok(Page {
        lines,
        next: next.map(Value::Array),
    })
}

async fn delete<O: Operations>(
    admin: Arc<O>,
    kind: String,
    key: String,
) -> Result<String, Failure> {
    let stored = admin.clone().events(kind.clone(), key.clone(), 1, 1).await;
    admin.delete(kind, key).await?;
    // An entity whose events are damaged can be deleted too.
    Ok(if stored.is_ok_and(|page| page.events.is_empty()) {
        "the entity had no stored events; its timers are cancelled".into()
    } else {
        "the entity is deleted; the action purge removes its bytes from the disks".into()
    })
}
