//! The entity types and the activity. A repeated or missing effect stays visible in their notes.

use std::path::PathBuf;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use treewarden::app::{ActivityContext, ActivityError, Context, Outcome, Schedule, Stored};
use treewarden_tests::blackbox::{HOLD_FILE, SAVED_FILE};

const HOUR: Duration = Duration::from_secs(3600);
const YEAR: Duration = Duration::from_secs(365 * 24 * 3600);

/// The key of the only inbox.
pub(crate) const INBOX: u64 = 2;

/// The directory that the node shares with its driver.
pub(crate) struct Outside(pub(crate) PathBuf);

#[derive(Serialize, Deserialize, Stored)]
#[stored(name = "job-event", version = 1)]
pub(crate) enum Event {
    Added,
    Noted(String),
}

/// The message of the outbox.
#[derive(Serialize, Deserialize, Stored)]
#[stored(name = "notice", version = 1)]
pub(crate) struct Notice(pub(crate) String);

/// The row of the view: the number of a job's events.
#[derive(Default, Serialize, Deserialize, Stored)]
#[stored(name = "row", version = 1)]
pub(crate) struct Row(pub(crate) u64);

#[derive(Clone, Default, Serialize, Deserialize, Stored)]
#[stored(name = "job", version = 1)]
pub(crate) struct Job {
    count: u64,
    notes: Vec<String>,
}

#[treewarden::entity(name = "jobs", key = u64, event = Event, snapshot_every = 16)]
impl Job {
    pub(crate) fn count_up(&self, cx: &mut Context<Self>) -> u64 {
        cx.persist(Event::Added);
        self.count + 1
    }

    /// A range moves its distant timers to disk once it has 32 of them.
    pub(crate) fn set_timers(&self, cx: &mut Context<Self>) {
        cx.persist(Event::Noted("set".into()));
        for number in 0..48 {
            let name = format!("{number:02}");
            let call = cx.myself().note(name.clone());
            let now = cx.now();
            match number {
                0..32 => cx.timer(name, 2 * HOUR, call),
                32..40 => cx.timer_at(name, now + 2 * HOUR, call),
                _ => cx.timer_at(name, now + 90 * YEAR, call),
            }
        }
    }

    pub(crate) fn cancel_first_timer(&self, cx: &mut Context<Self>) {
        cx.cancel_timer("00");
    }

    pub(crate) fn start_import(&self, cx: &mut Context<Self>) {
        cx.persist(Event::Added);
        cx.persist(Event::Noted("started".into()));
        cx.activity("import", import, 100_u32, JobClient::imported);
        cx.send(cx.of::<Inbox>(INBOX).note("message".to_owned()));
        cx.deliver(Notice("notice".into()));
    }

    pub(crate) fn imported(&self, cx: &mut Context<Self>, outcome: Outcome<u32>) {
        cx.persist(Event::Noted(format!("{:?}", outcome.into_result())));
    }

    pub(crate) fn note(&self, cx: &mut Context<Self>, text: String) {
        cx.persist(Event::Noted(text));
    }

    pub(crate) fn read(&self) -> (u64, Vec<String>) {
        (self.count, sorted(&self.notes))
    }

    fn apply(&mut self, event: &Event) {
        match event {
            Event::Added => self.count += 1,
            Event::Noted(text) => self.notes.push(text.clone()),
        }
    }
}

/// While on hold, it saves its progress and never ends. Otherwise it adds the progress to its input.
pub(crate) async fn import(cx: ActivityContext, input: u32) -> Result<u32, ActivityError> {
    let outside = cx.resource::<Outside>().0.clone();
    if outside.join(HOLD_FILE).exists() {
        cx.save_progress(&7_u32).await?;
        std::fs::write(outside.join(SAVED_FILE), "")?;
        std::future::pending::<()>().await;
    }
    match cx.progress::<u32>()? {
        Some(progress) => Ok(input + progress),
        None => Err(ActivityError::permanent("the progress is missing")),
    }
}

#[derive(Clone, Default, Serialize, Deserialize, Stored)]
#[stored(name = "inbox", version = 1)]
pub(crate) struct Inbox {
    notes: Vec<String>,
}

#[treewarden::entity(name = "inboxes", key = u64)]
impl Inbox {
    pub(crate) fn begin(&mut self, cx: &mut Context<Self>) {
        self.notes.push("begun".into());
        let call = cx.myself().note("timer".to_owned());
        cx.timer("near", Duration::from_secs(1), call);
        let each_second = Schedule::cron("* * * * * *", "Europe/Berlin").expect("it is valid");
        cx.schedule("tick", &each_second, cx.myself().tick());
    }

    /// The second run shows that the stored schedule recurs.
    pub(crate) fn tick(&mut self, cx: &mut Context<Self>) {
        if self.notes.iter().any(|note| note == "tick") {
            cx.cancel_timer("tick");
        }
        self.notes.push("tick".into());
    }

    pub(crate) fn note(&mut self, text: String) {
        self.notes.push(text);
    }

    pub(crate) fn read(&self) -> Vec<String> {
        sorted(&self.notes)
    }
}

fn sorted(notes: &[String]) -> Vec<String> {
    let mut notes = notes.to_vec();
    notes.sort();
    notes
}
