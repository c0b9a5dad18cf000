//! The operator's actions: `keys`, `events` and `delete` of each entity type, and `purge`.
//!
//! A page has one line of JSON for each entry. If there is another page, its last line is
//! `next: VALUE`, with the value that requests it.

use std::sync::{Arc, Weak};

use serde_json::Value;
use treewarden_runtime::{Action, ActionOrder, Failure};

use super::inspect::{self, PAGE_MAX};
use super::{Admin, StoredEvent};
use crate::app::entity::delete;

/// Offers the actions for as long as `admin` exists.
pub(super) fn offer(admin: &Arc<Admin>, entity_types: Vec<&'static str>) {
    let weak = Arc::downgrade(admin);
    admin.shared.system.actions().add(move || {
        let path = format!("app/{}", weak.upgrade()?.shared.name);
        let effect = "Removes deleted data from the disks of all nodes. Rewrites all live data.";
        let mut actions = vec![action(&weak, (&path, "purge", effect), purge)];
        for &name in &entity_types {
            let path = format!("entities/{name}");
            let effect = "Lists the keys of the stored entities. Changes nothing.";
            let list = move |admin, value| keys(admin, name, value);
            let list = action(&weak, (&path, "keys", effect), list);
            actions.push(list.input("nothing, or the last key of the previous page", ""));
            let effect = "Shows the stored events of an entity. Changes nothing.";
            let show = move |admin, value| events(admin, name, value);
            actions.push(action(&weak, (&path, "events", effect), show).input("its key", ""));
            let effect = "Permanently deletes an entity, with its events, snapshots and timers.";
            let erase = move |admin, key| delete_one(admin, name, key);
            actions.push(action(&weak, (&path, "delete", effect), erase).input("its key", ""));
        }
        Some(actions)
    });
}

fn action<F>(
    admin: &Weak<Admin>,
    (path, verb, effect): (&str, &'static str, &str),
    act: impl Fn(Arc<Admin>, String) -> F + Send + Sync + 'static,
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
                None => Err(Failure::msg("the app has stopped")),
            }
        }
    })
}

async fn purge(admin: Arc<Admin>, _: String) -> Result<String, Failure> {
    admin.purge().await?;
    Ok("the deleted data has been purged".into())
}

/// The value is empty, or a key with or without JSON quotes.
async fn keys(admin: Arc<Admin>, name: &'static str, value: String) -> Result<String, Failure> {
    let after = Some(value).filter(|value| !value.is_empty());
    let after = after.map(|value| serde_json::from_str::<String>(&value).unwrap_or(value));
    let page = inspect::keys(&admin.shared, name, after.as_deref(), PAGE_MAX).await?;
    let lines = page
        .keys
        .into_iter()
        .map(|key| Value::from(key).to_string());
    Ok(text(lines.collect(), page.next.map(Value::from)))
}

/// The value is a key, or the JSON array of a key and a sequence number.
async fn events(admin: Arc<Admin>, name: &'static str, value: String) -> Result<String, Failure> {
    let (key, from) = serde_json::from_str::<(String, u64)>(&value).unwrap_or((value, 1));
    let page = inspect::events(&admin.shared, name, key.clone(), from, PAGE_MAX).await?;
    if page.events.is_empty() && from <= 1 {
        return Err(Failure::msg(format!("{name} has no stored entity {key:?}")));
    }
    let lines = page.events.iter().map(StoredEvent::to_json).collect();
    let next = page.next.map(|next| vec![Value::from(key), next.into()]);
    Ok(text(lines, next.map(Value::Array)))
}

async fn delete_one(admin: Arc<Admin>, name: &'static str, key: String) -> Result<String, Failure> {
    let stored = inspect::events(&admin.shared, name, key.clone(), 1, 1).await?;
    delete(&admin.shared, name, &key).await?;
    Ok(match stored.events.is_empty() {
        true => "the entity had no stored events; its timers are cancelled".into(),
        false => "the entity is deleted; the action purge removes its bytes from the disks".into(),
    })
}

fn text(mut lines: Vec<String>, next: Option<Value>) -> String {
    lines.extend(next.map(|next| format!("next: {next}")));
    lines.join("\n")
}
