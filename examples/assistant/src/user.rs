//! A user, whose login and email address are unique within a tenant.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use treewarden::app::prelude::*;

use super::chat::{Chat, ChatKey};
use super::service::Refused;
use super::tenant::Tenant;

#[derive(Clone, Serialize, Deserialize, EntityKey)]
pub(crate) struct UserKey {
    pub(crate) tenant: String,
    pub(crate) user: u64,
}

/// The user who has a name. A key can outlast an erasure in logs and backups, so a real service
/// would hash the name.
#[derive(Clone, Default, Serialize, Deserialize, Stored)]
#[stored(name = "name", version = 1)]
pub(crate) struct Name(Option<u64>);

#[treewarden::entity(name = "names", key = String)]
impl Name {
    pub(crate) fn claim(&mut self, user: u64) -> bool {
        *self.0.get_or_insert(user) == user
    }

    pub(crate) fn release(&self, cx: &mut Context<Self>, user: u64) {
        if self.0 == Some(user) {
            cx.delete();
        }
    }
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(crate) enum Status {
    #[default]
    Missing,
    Claiming,
    Rejected,
    Active,
    Erasing,
}

#[derive(Clone, Default, Serialize, Deserialize, Stored)]
#[stored(name = "user", version = 1)]
pub(crate) struct User {
    pub(crate) status: Status,
    /// An index sees only its row, and not the key.
    pub(crate) tenant: String,
    pub(crate) login: String,
    email: String,
    pub(crate) locale: Option<String>,
    /// The number of chats that are being opened.
    opening: u32,
}

#[treewarden::entity(name = "users", key = UserKey)]
impl User {
    pub(crate) fn register(&mut self, cx: &mut Context<Self>, login: String, email: String) {
        if self.status == Status::Missing {
            self.status = Status::Claiming;
            self.tenant = cx.key().tenant.clone();
            self.login = login;
            self.email = email;
            let claims = self.names(cx).map(|name| name.claim(cx.key().user));
            cx.request_all(claims, UserClient::claimed);
        }
    }

    pub(crate) fn claimed(&mut self, cx: &mut Context<Self>, outcome: Outcome<Vec<bool>>) {
        if outcome == Outcome::Done(vec![true, true]) {
            self.status = Status::Active;
            return self.notify(cx, "registered");
        }
        self.status = Status::Rejected;
        self.release_names(cx);
        cx.timer("forget", Duration::from_secs(600), cx.myself().forget());
    }

    pub(crate) fn open_chat(
        &mut self,
        cx: &mut Context<Self>,
        key: ChatKey,
    ) -> Result<(), Refused> {
        if self.status != Status::Active {
            return Err(Refused::NotFound);
        }
        self.opening += 1;
        cx.request(cx.of::<Chat>(key).open(), UserClient::opened);
        Ok(())
    }

    pub(crate) fn opened(&mut self, _outcome: Outcome<()>) {
        self.opening -= 1;
    }

    pub(crate) fn default_locale(&mut self, locale: &str) {
        self.locale.get_or_insert_with(|| locale.into());
    }

    /// A chat that is still being opened could be missed, so it delays the erasure.
    pub(crate) fn erase(&mut self, cx: &mut Context<Self>) -> Result<(), Refused> {
        if self.status != Status::Active || self.opening > 0 {
            return Err(Refused::NotNow);
        }
        self.status = Status::Erasing;
        let chats = Selection::<Chat>::prefix(ChatKey::user_prefix(&self.tenant, cx.key().user));
        cx.bulk("erasure", chats, |chat| chat.erase(), UserClient::erased);
        Ok(())
    }

    pub(crate) fn erased(&mut self, cx: &mut Context<Self>, outcome: Outcome<BulkCounts>) {
        if !outcome
            .into_result()
            .is_ok_and(|summary| summary.discarded == 0)
        {
            self.status = Status::Active;
            return self.notify(cx, "not erased, because an operator has intervened");
        }
        self.release_names(cx);
        self.notify(cx, "erased");
        cx.delete();
    }

    pub(crate) fn forget(&self, cx: &mut Context<Self>) {
        cx.delete();
    }

    fn names(&self, cx: &Context<Self>) -> [NameClient; 2] {
        let key = |name: &str| UserKey::tenant_prefix(&self.tenant) + &name.to_lowercase();
        [&self.login, &self.email].map(|name| cx.of::<Name>(key(name)))
    }

    fn release_names(&self, cx: &mut Context<Self>) {
        for name in self.names(cx) {
            cx.send(name.release(cx.key().user));
        }
    }

    fn notify(&self, cx: &mut Context<Self>, what: &str) {
        let text = format!("user {} {what}", cx.key().user);
        cx.send(cx.of::<Tenant>(&self.tenant).notify(text));
    }
}
