//! A tenant: its quota, its invoices and its webhooks.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use treewarden::app::prelude::*;

use super::chat::ChatKey;
use super::service::Office;
use super::user::{User, UserKey};

/// The tokens that are held back for each running turn.
const RESERVE: u64 = 100;
const BASE_CENTS: u64 = 2000;

#[derive(Serialize, Deserialize, Stored)]
#[stored(name = "webhook", version = 1)]
pub(crate) struct Webhook(pub(crate) String);

#[derive(Clone, Default, Serialize, Deserialize, Stored)]
#[stored(name = "tenant", version = 1)]
pub(crate) struct Tenant {
    quota: u64,
    pub(crate) running: BTreeSet<ChatKey>,
    /// The tokens since the last invoice.
    pub(crate) tokens: u64,
    pub(crate) invoices: Vec<u64>,
}

#[treewarden::entity(name = "tenants", key = String)]
impl Tenant {
    pub(crate) fn set_quota(&mut self, tokens: u64) {
        self.quota = tokens;
    }

    pub(crate) fn get(&self) -> Tenant {
        self.clone()
    }

    pub(crate) fn reserve(&mut self, chat: ChatKey) -> bool {
        let needed = self.tokens + RESERVE * (self.running.len() as u64 + 1);
        needed <= self.quota && self.running.insert(chat)
    }

    pub(crate) fn settle(&mut self, chat: ChatKey, tokens: u64) {
        self.running.remove(&chat);
        self.tokens += tokens;
    }

    pub(crate) fn bill(&mut self, cx: &mut Context<Self>) {
        let cents = BASE_CENTS + std::mem::take(&mut self.tokens);
        self.invoices.push(cents);
        self.notify(cx, format!("invoice of {cents} cents"));
        cx.send(cx.of::<Office>("main").book(cents));
    }

    /// Gives a locale to the users of the first release, which stored none.
    pub(crate) fn backfill(&self, cx: &mut Context<Self>, locale: &str) {
        let users = Selection::<User>::prefix(UserKey::tenant_prefix(cx.key()));
        cx.bulk(
            "backfill",
            users,
            |user| user.default_locale(locale),
            TenantClient::backfilled,
        );
    }

    pub(crate) fn backfilled(&self, cx: &mut Context<Self>, outcome: Outcome<BulkCounts>) {
        self.notify(cx, format!("backfill: {outcome:?}"));
    }

    pub(crate) fn notify(&self, cx: &mut Context<Self>, text: String) {
        cx.deliver_in_order(Webhook(format!("{}: {text}", cx.key())));
    }
}
