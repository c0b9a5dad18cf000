//! Streams the changed sections to an open dashboard, until the browser disconnects.
//!
//! Events are polled every second. Metrics and the tree are read less often the longer that takes,
//! so that a dashboard is cheap even with many actors. The metrics have a longest interval, because
//! the verdict depends on them.

use std::{
    convert::Infallible,
    sync::{
        Arc,
        atomic::{AtomicUsize, Ordering},
    },
    time::{Duration, Instant, SystemTime},
};

use axum::{
    extract::{Query, State},
    http::{HeaderMap, StatusCode},
    response::{
        IntoResponse, Response,
        sse::{Event, Sse},
    },
};
use futures_util::stream;
use serde_json::{Map, Value};
use treewarden_base::task;

use super::{EVENTS_MAX, View, bad, json};
use crate::{
    Cursor, Diagnosis, Operate, Point, Reading,
    rows::{Lookout, Wanted},
    service::Service,
};

/// The maximum number of concurrent viewers.
const VIEWERS_MAX: usize = 32;
/// The interval at which events are polled.
const TICK: Duration = Duration::from_secs(1);
/// The minimum interval between readings.
const FIGURES_EVERY: Duration = Duration::from_secs(1);
/// The maximum interval between readings, which are slow on a busy machine.
const FIGURES_AT_LEAST_EVERY: Duration = Duration::from_secs(3);
/// The minimum interval between reads of the tree.
const ROWS_EVERY: Duration = Duration::from_secs(2);
/// The maximum interval between verdicts.
const VERDICT_EVERY: Duration = Duration::from_secs(2);

static VIEWERS: AtomicUsize = AtomicUsize::new(0);

/// A permit for one viewer, which is released on drop.
struct ViewerPermit;

impl ViewerPermit {
    fn take() -> Option<Self> {
        let taken = VIEWERS.fetch_add(1, Ordering::Relaxed);
        let place = Self;
        (taken < VIEWERS_MAX).then_some(place)
    }
}

impl Drop for ViewerPermit {
    fn drop(&mut self) {
        VIEWERS.fetch_sub(1, Ordering::Relaxed);
    }
}

/// Responds with server-sent events, each of which has the changed sections as a JSON object.
pub(super) async fn stream(
    State(operate): State<Operate>,
    Query(view): Query<View>,
    head: HeaderMap,
) -> Response {
    let wanted = match view.wanted() {
        Ok(wanted) => wanted,
        Err(wrong) => return bad(wrong),
    };
    let Some(permit) = ViewerPermit::take() else {
        let text = "32 dashboards are already open; close one\n";
        return (StatusCode::SERVICE_UNAVAILABLE, text).into_response();
    };

    // A browser that reconnects resumes from its last event.
    let last = head.get("last-event-id").and_then(|id| id.to_str().ok());
    let cursor = last.and_then(|id| id.parse().ok());
    let viewer = Viewer::new(operate, wanted, cursor);

    // The stream owns the permit, which is therefore released when the browser disconnects.
    let updates = stream::unfold((viewer, permit), async |(mut viewer, permit)| {
        // Each call after the first sleeps for a tick. The comment tells the browser that its data is
        // still current. A timer could send one even while the readings hang.
        let sections = viewer.next().await;
        let event = if sections.is_empty() {
            Event::default().comment("")
        } else {
            let event = Event::default().id(viewer.cursor.to_string());
            event.data(Value::from(sections).to_string())
        };
        Some((Ok::<_, Infallible>(event), (viewer, permit)))
    });
    Sse::new(updates).into_response()
}

/// The state of one open dashboard.
pub(super) struct Viewer {
    operate: Operate,
    wanted: Wanted,
    cursor: Cursor,
    is_first: bool,
    /// Whether the counters had changed at the previous reading.
    has_changed: bool,
    /// The last value that was sent for each section.
    told: Map<String, Value>,
    reading: Option<Arc<Reading>>,
    figures_due: Instant,
    lookout: Option<Lookout>,
    rows_due: Instant,
    verdict_due: Instant,
    service: Service,
    service_due: Instant,
}

impl Viewer {
    pub(super) fn new(operate: Operate, wanted: Wanted, cursor: Option<Cursor>) -> Self {
        let now = Instant::now();
        Self {
            operate,
            wanted,
            cursor: cursor.unwrap_or_default(),
            is_first: true,
            has_changed: false,
            told: Map::new(),
            reading: None,
            figures_due: now,
            lookout: Some(Lookout::default()),
            rows_due: now,
            verdict_due: now,
            service: Service::default(),
            service_due: now,
        }
    }

    /// Returns the sections that have changed. The first call returns all sections.
    pub(super) async fn next(&mut self) -> Map<String, Value> {
        let mut sections = Map::new();
        if std::mem::take(&mut self.is_first) {
            let name = self.operate.system().name();
            sections.insert("system".into(), name.into());
            let since = json::time(self.operate.shared.since);
            sections.insert("boot".into(), since.into());
            // The latest point is sent with the metrics.
            let history = self.operate.history();
            sections.insert("history".into(), history.iter().map(json::point).collect());
        } else {
            tokio::time::sleep(TICK).await;
        }
        self.look_at_figures(&mut sections).await;
        // The verdict includes the problems of the other nodes, which this collects.
        self.poll_service(&mut sections).await;
        self.look_at_events(&mut sections).await;
        self.look_at_rows(&mut sections).await;
        sections
    }

    /// Adds a section if its value differs from the last one that was sent.
    fn tell(&mut self, sections: &mut Map<String, Value>, name: &str, value: Value) {
        if self.told.get(name) != Some(&value) {
            sections.insert(name.into(), value.clone());
            self.told.insert(name.into(), value);
        }
    }

    async fn look_at_figures(&mut self, sections: &mut Map<String, Value>) {
        if Instant::now() < self.figures_due {
            return;
        }
        let reading = self.operate.reading().await;
        let pause = json::pause(reading.took, 250, FIGURES_EVERY);
        self.figures_due = Instant::now() + pause.min(FIGURES_AT_LEAST_EVERY);
        let point = Point::of(&reading);
        let before = self.reading.as_deref().map(Point::of);
        // The dashboard advances the time axis without an update.
        let has_changed = before.is_none_or(|before| {
            (before.handled, before.crashes, before.requests)
                != (point.handled, point.crashes, point.requests)
        });
        // One more point is sent after the activity stops, so that the chart drops to zero.
        if std::mem::replace(&mut self.has_changed, has_changed) || has_changed {
            sections.insert("point".into(), json::point(&point));
        }
        self.tell(sections, "cluster", json::cluster(&reading));
        self.tell(sections, "summary", json::summary(&reading));
        self.reading = Some(reading);
    }

    async fn look_at_events(&mut self, sections: &mut Map<String, Value>) {
        let page = self.operate.events(self.cursor);
        let is_new = page.next != self.cursor;
        self.cursor = page.next;
        if is_new {
            let skipped = page.events.len().saturating_sub(EVENTS_MAX);
            let latest = page.events[skipped..].iter().map(json::event);
            let events = latest.collect::<Vec<_>>();
            sections.insert(
                "events".into(),
                serde_json::json!({ "events": events, "missed": page.missed, "skipped": skipped }),
            );
        }
        // Time and metrics also change the verdict, but less urgently.
        if !is_new && Instant::now() < self.verdict_due {
            return;
        }
        self.verdict_due = Instant::now() + VERDICT_EVERY;
        let Some(reading) = &self.reading else { return };
        let ready = self.operate.ready().await;
        let all = self.operate.events(Cursor::default()).events;
        let verdict = Diagnosis::of(reading, &all, &ready, SystemTime::now());
        let mut verdict = json::verdict(&verdict);
        self.service.complete(&mut verdict);
        self.tell(sections, "verdict", verdict);
    }

    async fn poll_service(&mut self, sections: &mut Map<String, Value>) {
        if Instant::now() < self.service_due {
            return;
        }
        self.service = self.operate.service().await;
        if self.service.has_peers() {
            self.verdict_due = Instant::now();
        }
        let service = serde_json::json!(self.service);
        // It takes a reading, so it must not be due before the next one.
        self.service_due = self.figures_due.max(Instant::now() + ROWS_EVERY);
        self.tell(sections, "service", service);
    }

    async fn look_at_rows(&mut self, sections: &mut Map<String, Value>) {
        if Instant::now() < self.rows_due {
            return;
        }
        let Some(mut lookout) = self.lookout.take() else {
            return;
        };
        let system = self.operate.system().clone();
        let wanted = self.wanted.clone();
        let begin = Instant::now();
        let looked = task::spawn_blocking(move || {
            let rows = lookout.look(&system, &wanted);
            (lookout, rows)
        });
        // This panics only if a child's metrics do. The tree is then no longer updated.
        if let Ok((lookout, rows)) = looked.await {
            self.lookout = Some(lookout);
            self.rows_due = Instant::now() + json::pause(begin.elapsed(), 300, ROWS_EVERY);
            self.tell(sections, "tree", json::rows(&rows));
        }
    }
}
