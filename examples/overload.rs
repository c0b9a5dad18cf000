//! A service that gets ten times the load it can handle, and keeps serving. It refuses or sheds the rest, least
//! critical first.
//!
//! Run `cargo run -p basics --example overload`. Time is simulated, so two seconds of load take only a moment.

use std::time::Duration;

use tokio::time::sleep;
use treewarden::prelude::*;
use treewarden::runtime::{Criticality, MessageContext, Shedding};

/// Renders one page at a time in two milliseconds, so it can serve 500 pages per second.
struct Pages;

/// The number of the page, and the reply channel.
struct Render(u64, Reply<String>);

impl Actor for Pages {
    type Msg = Render;
    type Error = Failure;

    async fn handle(
        &mut self,
        Render(page, reply): Render,
        _: &mut Context<Self>,
    ) -> Result<(), Failure> {
        sleep(Duration::from_millis(2)).await;
        reply.send(format!("page {page}"));
        Ok(())
    }
}

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<(), Failure> {
    tokio::time::pause();
    let system = System::new("shop");
    let tree = Supervisor::one_for_one("shop")
        .child(
            Child::actor("pages", |_| async { Ok(Pages) })
                .mailbox(Mailbox::bounded(1024).shed(Shedding::adaptive())),
        )
        .start(&system)
        .await?;
    let pages: ActorRef<Render> = tree.actor("pages")?;

    // The load is 5000 requests per second for two seconds. Of every twenty requests, one is a
    // checkout, five are page views and fourteen are prefetches.
    let mut requests = Vec::new();
    for number in 0..10_000_u64 {
        let criticality = match number % 20 {
            0 => Criticality::Critical,
            1..=5 => Criticality::Default,
            _ => Criticality::Sheddable,
        };
        let pages = pages.clone();
        // Each request is a task, so that a slow service does not reduce the load.
        requests.push(tokio::spawn(async move {
            let asking = pages
                .ask(|reply| Render(number, reply))
                .context(MessageContext::new().with_criticality(criticality))
                .timeout(Duration::from_millis(100));
            (criticality, asking.await)
        }));
        // Five requests in each millisecond make 5000 per second.
        if number % 5 == 4 {
            sleep(Duration::from_millis(1)).await;
        }
    }

    let mut outcomes = Vec::new();
    for request in requests {
        outcomes.push(request.await?);
    }
    for class in [
        Criticality::Critical,
        Criticality::Default,
        Criticality::Sheddable,
    ] {
        let of_class = outcomes
            .iter()
            .filter(|(criticality, _)| *criticality == class);
        let count = |wanted: fn(&Result<String, AskError>) -> bool| {
            of_class
                .clone()
                .filter(|(_, outcome)| wanted(outcome))
                .count()
        };
        // A refused request never entered the mailbox, and a shed one was discarded from it. An
        // expired one reached its deadline before it was handled.
        let served = count(Result::is_ok);
        let refused = count(|outcome| matches!(outcome, Err(AskError::Refused)));
        let shed = count(|outcome| matches!(outcome, Err(AskError::Shed)));
        let late = count(|outcome| matches!(outcome, Err(AskError::Timeout | AskError::Expired)));
        println!(
            "{class:?}: {served} served, {refused} refused at once, {shed} shed, {late} too late"
        );
    }
    print!("{}", system.snapshot());
    tree.shutdown().await;
    Ok(())
}
