//! `SystemBuilder::propagate_spans`: a handler runs in the span of its message's sender.

use std::time::Duration;

use tokio::sync::oneshot;
use tracing::{Instrument, Span, info_span};
use tracing_subscriber::layer::{Identity, SubscriberExt};
use tracing_subscriber::{Registry, registry::LookupSpan};
use treewarden_runtime::{Actor, ActorRef, Context, Failure, Observed, Reply, System};
use treewarden_testkit::subscribe;

/// Returns the names of the current span and its ancestors, the outermost first.
fn spans() -> String {
    let names = Span::current().with_subscriber(|(id, dispatch)| {
        let span = dispatch
            .downcast_ref::<Registry>()
            .unwrap()
            .span(id)
            .unwrap();
        let names: Vec<_> = span.scope().from_root().map(|span| span.name()).collect();
        names.join(":")
    });
    names.unwrap_or_default()
}

struct Witness;

enum Job {
    Spans(Reply<String>),
    Relay(ActorRef<Job>, Reply<String>),
    /// Tells itself this many more times.
    Chain(u32, oneshot::Sender<String>),
    /// Replies from the handler of a task's result.
    Pipe(Reply<String>),
    Panic(#[allow(dead_code)] Reply<()>),
}

impl Actor for Witness {
    type Msg = Job;
    type Error = Failure;

    async fn handle(&mut self, job: Job, cx: &mut Context<Self>) -> Result<(), Failure> {
        tokio::task::yield_now().await;
        match job {
            Job::Spans(reply) => reply.send(spans()),
            Job::Relay(next, reply) => {
                reply.send(next.ask(Job::Spans).instrument(info_span!("relay")).await?);
            }
            Job::Chain(0, done) => done.send(spans()).unwrap(),
            Job::Chain(left, done) => cx.myself().try_tell(Job::Chain(left - 1, done))?,
            Job::Pipe(reply) => {
                cx.pipe(async {}, |()| Job::Spans(reply)).await;
            }
            Job::Panic(_) => panic!("told to"),
        }
        Ok(())
    }
}

fn system() -> System {
    System::builder("test").propagate_spans().build()
}

#[tokio::test(start_paused = true)]
async fn ask_carries_its_span_only_if_the_system_propagates() {
    let _subscriber = subscribe(Registry::default());
    for (system, expected) in [(system(), "request:relay"), (System::new("test"), "")] {
        let last = system.spawn(Witness);
        let first = system.spawn(Witness);
        let ask = first.ask(|reply| Job::Relay(last.clone(), reply));
        let ask = ask.timeout(Duration::from_secs(1));
        assert_eq!(
            ask.instrument(info_span!("request")).await.unwrap(),
            expected
        );
        assert_eq!(last.ask(Job::Spans).await.unwrap(), "");
    }
}

#[tokio::test(start_paused = true)]
async fn chain_of_tells_keeps_the_first_span_without_nesting() {
    let _subscriber = subscribe(Registry::default());
    let actor = system().spawn(Observed::new(Witness));
    let (done, seen) = oneshot::channel();
    info_span!("request").in_scope(|| actor.try_tell(Job::Chain(100, done)).unwrap());
    assert_eq!(seen.await.unwrap(), "request:handle");
}

#[tokio::test(start_paused = true)]
async fn panicking_handler_leaves_the_span() {
    let _subscriber = subscribe(Registry::default());
    let actor = system().spawn(Witness);
    assert!(
        actor
            .ask(Job::Panic)
            .instrument(info_span!("request"))
            .await
            .is_err()
    );
    assert_eq!(spans(), "");
}

#[tokio::test(start_paused = true)]
async fn span_closes_when_the_handler_returns() {
    // A registry removes a closed span only if it has a layer.
    let _subscriber = subscribe(Registry::default().with(Identity::new()));
    let actor = system().spawn(Witness);
    let request = info_span!("request");
    let id = request.id().unwrap();
    actor.ask(Job::Spans).instrument(request).await.unwrap();
    tracing::dispatcher::get_default(|dispatch| {
        assert!(
            dispatch
                .downcast_ref::<Registry>()
                .unwrap()
                .span(&id)
                .is_none()
        );
    });
}

#[tokio::test(start_paused = true)]
async fn observed_actor_handles_a_message_from_the_span_of_another_subscriber() {
    use tracing::instrument::WithSubscriber;

    let _own = subscribe(Registry::default().with(Identity::new()));
    let witness = system().spawn(Observed::new(Witness));
    let request = async {
        let ask = async { witness.ask(Job::Spans).await };
        ask.instrument(info_span!("request")).await
    };
    let spans = request.with_subscriber(Registry::default()).await;
    assert_eq!(spans.unwrap(), "handle");
}

#[tokio::test(start_paused = true)]
async fn result_of_a_task_is_handled_in_the_span_of_its_request() {
    let _subscriber = subscribe(Registry::default());
    let witness = system().spawn(Witness);
    let asking = witness.ask(Job::Pipe).instrument(info_span!("request"));
    assert_eq!(asking.await.unwrap(), "request");
}
