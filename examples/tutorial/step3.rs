//! Overloads an actor and compares three mailboxes.

use std::time::Duration;

use tokio::{task::JoinSet, time::sleep};
use treewarden::prelude::*;
use treewarden::runtime::{Criticality, MessageContext, Shedding};

/// Packs one order in 10 ms, so it can handle 100 orders per second.
struct Packer;

impl Actor for Packer {
    type Msg = Reply<()>;
    type Error = Failure;

    async fn handle(&mut self, reply: Reply<()>, _cx: &mut Context<Self>) -> Result<(), Failure> {
        sleep(Duration::from_millis(10)).await;
        reply.send(());
        Ok(())
    }
}

/// Sends 500 orders per second for 10 seconds. One order in eleven is an express order.
async fn measure(name: &str, mailbox: Mailbox) -> Result<(), Failure> {
    let tree = Supervisor::one_for_one("stockroom")
        .child(Child::actor("packer", |_| async { Ok(Packer) }).mailbox(mailbox))
        .start(&System::new("stockroom"))
        .await?;
    let packer: ActorRef<Reply<()>> = tree.actor("packer")?;

    let mut orders = JoinSet::new();
    for number in 0..5000 {
        let packer = packer.clone();
        let is_express = number % 11 == 0;
        let criticality = if is_express {
            Criticality::Critical
        } else {
            Criticality::Default
        };
        orders.spawn(async move {
            let order = packer
                .ask(|reply| reply)
                .context(MessageContext::new().with_criticality(criticality))
                .timeout(Duration::from_millis(100));
            (is_express, order.await)
        });
        sleep(Duration::from_millis(2)).await;
    }

    let mut packed = 0;
    let mut express = 0;
    let mut rejected = 0;
    let mut late = 0;
    for (is_express, result) in orders.join_all().await {
        match result {
            Ok(()) => (packed, express) = (packed + 1, express + u32::from(is_express)),
            Err(AskError::Refused | AskError::Shed) => rejected += 1,
            Err(AskError::Timeout | AskError::Expired) => late += 1,
            Err(error) => return Err(error.into()),
        }
    }
    println!("{name}: {packed} packed ({express} express), {rejected} rejected, {late} timed out");
    tree.shutdown().await;
    Ok(())
}

// The paused clock skips idle time, so the 30 simulated seconds pass in a moment.
#[tokio::main(flavor = "current_thread", start_paused = true)]
async fn main() -> Result<(), Failure> {
    measure("default", Mailbox::bounded(1024)).await?;
    measure("refuse", Mailbox::bounded(5).overflow(Overflow::Refuse)).await?;
    measure("shed", Mailbox::bounded(1024).shed(Shedding::adaptive())).await
}
