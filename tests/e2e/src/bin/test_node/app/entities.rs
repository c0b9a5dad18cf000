//! The entity types. No handler removes duplicates, so a repeated or missing effect stays visible.

use std::path::PathBuf;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use treewarden::app::{Context, Stored};
use treewarden_tests::blackbox::Outcome;

/// The path of the [file](treewarden_tests::blackbox::HOLD_FILE) that makes deliveries fail.
pub(crate) struct Hold(pub(crate) PathBuf);

impl Hold {
    /// Fails the handler without the message of a panic, which the driver would report.
    fn check(&self) {
        if self.0.exists() {
            std::panic::resume_unwind(Box::new("deliveries are on hold"));
        }
    }
}

#[derive(Serialize, Deserialize, Stored)]
#[stored(name = "list-event", version = 1)]
pub(crate) enum Event {
    Appended { value: u64, padding: String },
    Fired(u64),
}

/// The message of the outbox.
#[derive(Serialize, Deserialize, Stored)]
#[stored(name = "notice", version = 1)]
pub(crate) struct Notice(pub(crate) u64);

/// The row of the view.
#[derive(Default, Serialize, Deserialize, Stored)]
#[stored(name = "row", version = 1)]
pub(crate) struct Row(pub(crate) Vec<u64>);

#[derive(Clone, Default, Serialize, Deserialize, Stored)]
#[stored(name = "list", version = 1)]
pub(crate) struct List {
    pub(crate) values: Vec<u64>,
    pub(crate) fired: Vec<u64>,
}

/// Returns the key of a list's mirror. It differs from the list's, so that it has another range.
pub(crate) fn mirror_of(list: &str) -> String {
    format!("mirror-of-{list}")
}

#[treewarden::entity(name = "lists", key = String, event = Event, snapshot_every = 16)]
impl List {
    pub(crate) fn append(&self, cx: &mut Context<Self>, value: u64, padding: usize) -> Outcome {
        let padding = "\0".repeat(padding);
        cx.persist(Event::Appended { value, padding });
        cx.send(cx.of::<Mirror>(mirror_of(cx.key())).receive(value));
        let delay = Duration::from_millis(value * 37 % 2000);
        cx.timer(value.to_string(), delay, cx.myself().fire(value));
        cx.deliver_in_order(Notice(value));
        Outcome::Appended(self.values.len() + 1)
    }

    pub(crate) fn fire(&self, cx: &mut Context<Self>, value: u64) {
        cx.resource::<Hold>().check();
        cx.persist(Event::Fired(value));
    }

    pub(crate) fn read(&self) -> List {
        self.clone()
    }

    fn apply(&mut self, event: &Event) {
        match *event {
            Event::Appended { value, .. } => self.values.push(value),
            Event::Fired(value) => self.fired.push(value),
        }
    }
}

/// The receiver of one list's messages.
#[derive(Clone, Default, Serialize, Deserialize, Stored)]
#[stored(name = "mirror", version = 1)]
pub(crate) struct Mirror {
    received: Vec<u64>,
}

#[treewarden::entity(name = "mirrors", key = String)]
impl Mirror {
    pub(crate) fn receive(&mut self, cx: &mut Context<Self>, value: u64) {
        cx.resource::<Hold>().check();
        self.received.push(value);
    }

    pub(crate) fn read(&self) -> Vec<u64> {
        self.received.clone()
    }
}

#[derive(Clone, Default, Serialize, Deserialize, Stored)]
#[stored(name = "register", version = 1)]
pub(crate) struct Register {
    value: u64,
}

#[treewarden::entity(name = "registers", key = String)]
impl Register {
    pub(crate) fn swap(&mut self, from: u64, to: u64) -> Outcome {
        if self.value != from {
            return Outcome::Value(self.value);
        }
        self.value = to;
        Outcome::Swapped
    }

    pub(crate) fn read(&self) -> Outcome {
        Outcome::Value(self.value)
    }
}
