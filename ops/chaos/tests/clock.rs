//! Durable timers keep the right time during a clock fault.

use std::time::Duration;

use tokio::time::sleep;
use treewarden_persistence::{
    Store, StoreOptions,
    actor::{Effects, EventSourced, PersistentChild},
    storage::SimulatedDisk,
    timers::{Due, Timers},
};
use treewarden_runtime::{ActorRef, Failure, Reply};
use treewarden_supervisor::Child;

use crate::common::Service;

const HOUR: Duration = Duration::from_secs(3600);

/// An actor whose state is the number of timers that have fired.
struct Bills {
    timers: Timers<Msg>,
}

enum Msg {
    RemindInAnHour(&'static str, Reply<()>),
    Reminded(Reply<u32>),
    Due(Due),
}

impl EventSourced for Bills {
    type Msg = Msg;
    type Event = ();
    type State = u32;
    type Error = Failure;

    fn apply(reminded: &mut u32, (): &()) {
        *reminded += 1;
    }

    async fn handle(
        &mut self,
        msg: Msg,
        reminded: &u32,
        cx: &mut Effects<'_, Self>,
    ) -> Result<(), Failure> {
        match msg {
            Msg::RemindInAnHour(name, reply) => {
                cx.timer(&mut self.timers, name, HOUR)?;
                cx.reply(reply, ());
            }
            Msg::Reminded(reply) => cx.reply(reply, *reminded),
            Msg::Due(due) => {
                if cx.due(&mut self.timers, due).is_some() {
                    cx.persist(());
                }
            }
        }
        Ok(())
    }
}

async fn bills(service: &Service, store: &Store) -> ActorRef<Msg> {
    let of_timers = store.clone();
    let bills = Child::persistent("bills", store, move |init| {
        let store = of_timers.clone();
        async move {
            let timers = Timers::load(&store, "bills", init.myself(), Msg::Due).await?;
            Ok(Bills { timers })
        }
    });
    service.tree.start_child(bills).await.expect("it starts");
    service.tree.actor("bills").expect("it is there")
}

#[tokio::test(start_paused = true)]
async fn durable_timer_fires_on_time_despite_a_clock_fault() {
    let service = Service::start().await;
    let disk = SimulatedDisk::seeded(7);
    let store = StoreOptions::new().inline().open(disk.storage()).await;
    let bills = bills(&service, &store.expect("it opens")).await;
    let remind = async |name| {
        let set = bills.ask(|reply| Msg::RemindInAnHour(name, reply)).await;
        set.expect("it is set");
    };
    let reminded = async || bills.ask(Msg::Reminded).await.expect("it answers");
    for (number, direction) in (0..).zip(["ahead", "behind"]) {
        remind("before the clock jumps").await;
        let fault = service.begin(&format!("clock {direction}=2h for=5m"));
        let fault = fault.expect("it begins");
        let second = service.begin("clock ahead=1h for=5m");
        let second = second.expect_err("there is one clock").to_string();
        assert!(second.contains("already"), "{second}");
        remind("while it is wrong").await;
        sleep(HOUR / 2).await;
        assert!(service.chaos.end(fault.id), "it jumps back");
        sleep(HOUR / 2 - Duration::from_millis(10)).await;
        assert_eq!(reminded().await, 2 * number, "not early: {direction}");
        sleep(Duration::from_millis(20)).await;
        assert_eq!(reminded().await, 2 * number + 2, "not lost: {direction}");
    }
    let ended = service.heard.of("fault.ended");
    let was_felt = |text: &String| !text.contains("had an effect 0 times");
    assert!(ended.len() == 2 && ended.iter().all(was_felt), "{ended:?}");
}
