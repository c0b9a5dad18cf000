//! `#[treewarden::entity]`, through a real app. Under the workspace's lints, this module also shows
//! that the generated code causes no warnings.

use crate::app::simulate_small;
use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering::Relaxed;

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use treewarden::app::{Context, DurableEntity, Entities, Stored};
use treewarden::persistence::actor::{CodecError, cbor};
use treewarden::runtime::AskError;
use treewarden::testkit::TestCluster;

#[derive(Clone, Default, Serialize, Deserialize, Stored)]
#[stored(name = "counter", version = 1)]
struct Counter {
    total: u64,
    label: String,
}

#[derive(Debug, PartialEq, Serialize, Deserialize)]
struct TooLarge;

#[treewarden::entity(name = "counters", key = String)]
impl Counter {
    const STEP: u64 = 10;

    /// Adds `n`, and returns the same value as [`Self::total`].
    pub fn add(&mut self, n: u64) -> u64 {
        self.total += n;
        self.total
    }

    pub fn total(&self) -> u64 {
        self.total
    }

    pub(crate) async fn add_and_decline(&mut self, mut n: u64) -> Result<(), TooLarge> {
        tokio::task::yield_now().await;
        n = Self::doubled(n);
        self.total += n;
        Err(TooLarge)
    }

    pub fn add_and_panic(&mut self) {
        self.total += 1;
        panic!("on purpose");
    }

    pub fn relabel(&mut self, label: &str, digits: &[u8], cx: &Context<Self>) -> &str {
        self.label = format!("{} {label} {digits:?}", cx.key());
        &self.label
    }

    #[command(name = "advance", alias = "step", alias = "bump")]
    pub fn forward(
        &mut self,
        #[command(alias = "count")] times: u64,
        #[command(default = Self::STEP)] by: u64,
        #[command(default)] _note: &str,
        limit: Option<u64>,
    ) -> u64 {
        self.total = (self.total + times * by).min(limit.unwrap_or(u64::MAX));
        self.total
    }

    pub fn reset(&mut self, to: Option<u64>) {
        self.total = to.unwrap_or(0);
    }

    pub fn snapshot(&self) -> Self {
        Clone::clone(self)
    }

    fn doubled(n: u64) -> u64 {
        2 * n
    }
}

/// Uses the names that the generated code and the client use too.
#[derive(Default, Clone, Serialize, Deserialize, Stored)]
#[stored(name = "names", version = 1)]
pub(crate) struct Names;

#[allow(clippy::should_implement_trait)]
#[treewarden::entity(name = "names", key = u8, command = NamesRequest, client = NamesHandle)]
impl Names {
    pub fn key(&self, cx: &mut Context<Self>) -> u8 {
        *cx.key()
    }

    pub fn call(&mut self, cx: u8, command: u8, next: u8, reply: u8) -> [u8; 4] {
        [cx, command, next, reply]
    }

    pub fn clone(&self) -> &'static str {
        "clone"
    }

    pub fn handle(&self, #[command(name = "pair")] (a, b): (u8, u8)) -> u8 {
        a - b
    }

    pub fn apply(&mut self) {}

    pub fn r#type(&self, r#in: u8, #[cfg(any())] gone: Missing, #[cfg(test)] kept: u8) -> u8 {
        r#in + kept
    }

    #[cfg(any())]
    pub fn platform(&self, #[command(default)] gone: Missing) -> Missing {}

    #[cfg(test)]
    pub fn platform(&self) -> bool {
        true
    }
}

#[derive(Serialize, Deserialize, Stored)]
#[stored(name = "order", version = 1)]
enum OrderEvent {
    Paid { cents: u64 },
}

#[derive(Clone, Default, Serialize, Deserialize, Stored)]
#[stored(name = "order-snapshot", version = 1)]
struct Order {
    paid: u64,
    /// The number of events that this activation has applied.
    #[serde(skip)]
    applied: u64,
}

#[treewarden::entity(name = "orders", key = u64, event = OrderEvent, snapshot_every = 3)]
impl Order {
    fn apply(&mut self, OrderEvent::Paid { cents }: &OrderEvent) {
        self.paid += cents;
        self.applied += 1;
    }

    pub async fn pay(&self, cx: &mut Context<Self>, cents: u64) -> Result<(), TooLarge> {
        if cents > 1000 {
            return Err(TooLarge);
        }
        cx.persist(OrderEvent::Paid { cents });
        Ok(())
    }

    pub fn paid_and_applied(&self) -> (u64, u64) {
        (self.paid, self.applied)
    }
}

/// The commands of `Counter` in an earlier release, before `forward` had its name and defaults.
#[derive(Clone, Default, Serialize, Deserialize, Stored)]
#[stored(name = "counter", version = 1)]
struct EarlierCounter {
    total: u64,
    label: String,
}

#[treewarden::entity(name = "counters", key = String)]
impl EarlierCounter {
    pub fn step(&mut self, count: u64) {
        self.total += count;
    }

    pub fn advance(&mut self, times: u64) {
        self.total += times;
    }

    pub fn reset(&mut self) {
        self.total = 0;
    }
}

/// Counts how often it is cloned and encoded.
#[derive(Default)]
struct Observed;

static CLONES: AtomicUsize = AtomicUsize::new(0);
static WRITES: AtomicUsize = AtomicUsize::new(0);

impl Clone for Observed {
    fn clone(&self) -> Self {
        CLONES.fetch_add(1, Relaxed);
        Self
    }
}

impl Stored for Observed {
    fn format(&self) -> (&'static str, u32) {
        ("observed", 1)
    }

    fn encode(&self, _: &mut Vec<u8>) -> Result<(), CodecError> {
        WRITES.fetch_add(1, Relaxed);
        Ok(())
    }

    fn decode(_: &str, _: u32, _: &[u8]) -> Result<Self, CodecError> {
        Ok(Self)
    }
}

#[treewarden::entity(name = "observed", key = u8)]
impl Observed {
    pub fn read(&self) {}

    pub fn write(&mut self) {}
}

/// Cannot be decoded while `lines` is empty.
#[derive(Clone, Default, Serialize, Deserialize, Stored)]
#[stored(name = "fragile", version = 1)]
struct Fragile {
    #[serde(skip_serializing_if = "Vec::is_empty")]
    lines: Vec<u8>,
}

macro_rules! fragile {
    ($ty:ty, $method:ident, $argument:ident: $of:ty) => {
        #[treewarden::entity(name = "fragile", key = u8)]
        impl $ty {
            pub fn $method(&mut self, $argument: $of) {
                self.lines = $argument.to_vec();
            }

            pub fn lines(&self) -> &[u8] {
                &self.lines
            }
        }
    };
}

fragile!(Fragile, set, lines: &[u8]);

async fn start<E: DurableEntity>() -> TestCluster<Entities<E>> {
    TestCluster::start(1, |app| Ok(app.entities()?))
        .await
        .unwrap()
}

async fn restart<E: DurableEntity>(app: &mut TestCluster<Entities<E>>) {
    app.stop(0).await;
    app.restart(0).await.unwrap();
}

/// Decodes a command as another release does.
fn resend<T: DeserializeOwned>(command: impl Serialize) -> Result<T, CodecError> {
    let mut bytes = Vec::new();
    cbor::encode(&command, &mut bytes)?;
    cbor::decode(&bytes)
}

#[test]
fn mutating_method_stores_the_state_of_its_key() {
    simulate_small(async || {
        let mut app = start::<Counter>().await;
        assert_eq!(app.node(0).of("a").add(2).await, Ok(2));
        assert_eq!(app.node(0).of("a").add(3).await, Ok(5));
        let label = app.node(0).of("a").relabel("is", &[1, 2]).await;
        assert_eq!(label.unwrap(), "a is [1, 2]");
        restart(&mut app).await;
        let state = app.node(0).of("a").snapshot().await.unwrap();
        assert_eq!((state.total, &*state.label), (5, "a is [1, 2]"));
        assert_eq!(app.node(0).of("b").total().await, Ok(0));
    });
}

#[test]
fn neither_a_returned_error_nor_a_panic_stores_anything() {
    simulate_small(async || {
        let mut app = start::<Counter>().await;
        let counter = app.node(0).of("a");
        assert_eq!(counter.add_and_decline(2).await, Ok(Err(TooLarge)));
        let crashed = AskError::CrashedWhileHandling.into();
        assert_eq!(counter.add_and_panic().await, Err(crashed));
        restart(&mut app).await;
        assert_eq!(app.node(0).of("a").total().await, Ok(0));
    });
}

#[test]
fn reading_method_neither_clones_nor_writes_the_state() {
    simulate_small(async || {
        let app = start::<Observed>().await;
        let counts = || (CLONES.load(Relaxed), WRITES.load(Relaxed));
        app.node(0).of(1).read().await.unwrap();
        assert_eq!(counts(), (0, 0));
        app.node(0).of(1).write().await.unwrap();
        assert_eq!(counts(), (1, 1));
    });
}

#[test]
fn event_sourced_entity_recovers_from_a_snapshot_and_events() {
    simulate_small(async || {
        let mut app = start::<Order>().await;
        let order = app.node(0).of(7);
        for cents in [100, 200, 300, 400] {
            assert_eq!(order.pay(cents).await, Ok(Ok(())));
        }
        assert_eq!(order.pay(1001).await, Ok(Err(TooLarge)));
        assert_eq!(order.paid_and_applied().await, Ok((1000, 4)));
        // A snapshot is saved in the background, and is due again if a stop has interrupted it.
        let (paid, applied) = treewarden_test_support::soon(async {
            loop {
                restart(&mut app).await;
                let recovered = app.node(0).of(7).paid_and_applied().await.unwrap();
                if recovered.1 < 3 {
                    return recovered;
                }
                app.node(0).of(7).pay(0).await.unwrap().unwrap();
            }
        })
        .await;
        assert_eq!(paid, 1000, "after {applied} events");
    });
}

#[test]
fn any_method_and_argument_names_work() {
    simulate_small(async || {
        let app = start::<Names>().await;
        let names: NamesHandle = Clone::clone(&app.node(0).of(9));
        assert_eq!(names.key().await, Ok(9));
        assert_eq!(names.call(1, 2, 3, 4).await, Ok([1, 2, 3, 4]));
        assert_eq!(names.clone().await.unwrap(), "clone");
        assert_eq!(names.handle((5, 3)).await, Ok(2));
        assert_eq!(names.apply().await, Ok(()));
        assert_eq!(names.r#type(1, 2).await, Ok(3));
        assert_eq!(names.platform().await, Ok(true));
        assert_eq!(names.as_ref().call(NamesRequest::Key {}).await, Ok(9));
        assert_eq!(format!("{names:?}"), "NamesHandle(EntityRef(names/9))");
    });
}

#[test]
fn commands_are_encoded_with_method_and_argument_names() {
    let json = |command| resend::<serde_json::Value>(command).unwrap().to_string();
    let command = NamesRequest::Type { r#in: 1, kept: 2 };
    assert_eq!(json(command), r#"{"type":{"in":1,"kept":2}}"#);
    let command = NamesRequest::Handle { argument_0: (1, 2) };
    assert_eq!(json(command), r#"{"handle":{"pair":[1,2]}}"#);
    assert_eq!(json(NamesRequest::Platform {}), r#"{"platform":{}}"#);
}

#[test]
fn earlier_command_decodes_through_aliases_and_defaults() {
    simulate_small(async || {
        let app = start::<Counter>().await;
        let command = resend(EarlierCounterCommand::Step { count: 2 }).unwrap();
        assert_eq!(app.node(0).of("a").as_ref().call(command).await, Ok(20));
        assert_eq!(app.node(0).of("a").forward(2, 3, "x", None).await, Ok(26));
        assert_eq!(
            app.node(0).of("a").forward(1, 10, "", Some(30)).await,
            Ok(30)
        );
    });
}

#[test]
fn earlier_release_rejects_a_new_argument_unless_it_is_none() {
    let forward = CounterCommand::Forward {
        times: 2,
        by: Counter::STEP,
        _note: String::new(),
        limit: None,
    };
    let rejected = resend::<EarlierCounterCommand>(forward);
    let error = rejected.err().unwrap().to_string();
    assert!(error.contains("unknown field `by`"), "{error}");

    let reset = |to| resend::<EarlierCounterCommand>(CounterCommand::Reset { to });
    assert!(matches!(reset(None), Ok(EarlierCounterCommand::Reset {})));
    let error = reset(Some(1)).err().unwrap().to_string();
    assert!(error.contains("unknown field `to`"), "{error}");
}

#[test]
fn state_that_could_not_be_recovered_is_not_stored() {
    simulate_small(async || {
        let mut app = start::<Fragile>().await;
        app.node(0).of(1).set(&[1]).await.unwrap();
        let rejected = app.node(0).of(1).set(&[]).await;
        assert_eq!(rejected, Err(AskError::NotEncoded.into()));
        assert_eq!(app.node(0).of(1).lines().await, Ok(vec![1]));
        restart(&mut app).await;
        assert_eq!(app.node(0).of(1).lines().await, Ok(vec![1]));
    });
}

/// Keeps its last verdict, and returns it by reference.
#[derive(Clone, Serialize, Deserialize, Stored)]
#[stored(name = "judge", version = 1)]
struct Judge {
    verdict: Result<u8, String>,
}

impl Default for Judge {
    fn default() -> Self {
        Self { verdict: Ok(0) }
    }
}

#[treewarden::entity(name = "judges", key = u8)]
impl Judge {
    pub fn decide(&mut self, verdict: Result<u8, String>) -> &Result<u8, String> {
        self.verdict = verdict;
        &self.verdict
    }

    pub fn verdict(&self) -> Option<u8> {
        self.verdict.clone().ok()
    }
}

#[test]
fn error_that_is_returned_by_reference_is_rolled_back() {
    simulate_small(async || {
        let app = start::<Judge>().await;
        let judge = app.node(0).of(1);
        assert_eq!(judge.decide(Ok(7)).await, Ok(Ok(7)));
        assert_eq!(judge.decide(Err("no".into())).await, Ok(Err("no".into())));
        assert_eq!(judge.verdict().await, Ok(Some(7)));
    });
}

/// Names its type and the facade through `$crate`, and allows lints for the generated code.
#[deny(deprecated, non_snake_case)]
pub(crate) mod exported {
    use serde::{Deserialize, Serialize};
    pub(crate) use treewarden as facade;
    use treewarden::app::Stored;

    #[deprecated]
    #[derive(Default, Serialize, Deserialize)]
    pub(crate) struct Legacy(u8);

    type Note = Option<String>;

    #[derive(Clone, Default, Serialize, Deserialize, Stored)]
    #[stored(name = "exported", version = 1)]
    pub(crate) struct Exported;

    macro_rules! exported {
        () => {
            #[treewarden::entity(name = "exported", key = u8, crate = $crate::app::macros::exported::facade)]
            impl $crate::app::macros::exported::Exported {
                pub fn note(&self, #[command(default)] _note: Note) {}
            }

            #[derive(treewarden::app::EntityKey)]
            #[entity_key(crate = $crate::app::macros::exported::facade)]
            struct SeatKey {
                row: u8,
                seat: u8,
            }
        };
    }
    exported!();

    #[derive(Clone, Default, Serialize, Deserialize, Stored)]
    #[stored(name = "lenient", version = 1)]
    struct Lenient;

    #[treewarden::entity(name = "lenient", key = u8)]
    #[allow(non_snake_case)]
    impl Lenient {
        #[allow(deprecated)]
        pub fn echo(&self, #[command(default)] Old: Legacy) -> Legacy {
            Old
        }
    }

    #[test]
    fn key_names_the_facade() {
        let key: SeatKey = "3/7".parse().unwrap();
        assert_eq!(key.to_string(), "3/7");
    }

    #[test]
    fn argument_that_equals_its_default_is_written() {
        let command = ExportedCommand::Note { _note: None };
        let json = super::resend::<serde_json::Value>(command).unwrap();
        assert_eq!(json.to_string(), r#"{"note":{"note":null}}"#);
    }
}
