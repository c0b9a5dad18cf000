//! A shop whose payments fail now and then, to try the dashboard on.
//!
//! Run `cargo run -p treewarden-operate --example look`. Then open the URL that it prints, or run
//! `treewarden top`.

use std::{net::SocketAddr, time::Duration};

use treewarden_operate::{Operate, Outcome};
use treewarden_runtime::{Actor, ActorRef, Context, Failure, System, SystemEvent};
use treewarden_supervisor::{Backoff, Child, Supervisor};

struct Worker {
    /// Every nth message fails. With 0, none does.
    fails_each: u64,
    handled: u64,
}

impl Actor for Worker {
    type Msg = ();
    type Error = Failure;

    async fn handle(&mut self, (): (), _: &mut Context<Self>) -> Result<(), Failure> {
        self.handled += 1;
        if self.fails_each > 0 && self.handled.is_multiple_of(self.fails_each) {
            Err(Failure::msg("connection refused (db-2:5432)"))
        } else {
            Ok(())
        }
    }
}

fn worker(id: &str, fails_each: u64) -> Child {
    Child::actor(id, move |_| async move {
        Ok(Worker {
            fails_each,
            handled: 0,
        })
    })
}

#[tokio::main]
async fn main() -> Result<(), Failure> {
    let address = std::env::args().nth(1).unwrap_or("127.0.0.1:9464".into());
    let system = System::new("shop");
    let operate = Operate::attach(&system);
    let server = operate.serve(address.parse::<SocketAddr>()?)?;
    println!("metrics: http://{}/metrics", server.probes_addr());
    println!(
        "dashboard: http://{}/",
        server.page_addr().unwrap_or(server.probes_addr())
    );

    // The high restart intensity keeps the tree alive although `charge` crashes at every 200th
    // message. The backoff keeps `charge` down long enough to see that on the dashboard.
    let tolerant = |supervisor: Supervisor| supervisor.intensity(1000, Duration::from_secs(60));
    let backoff = Backoff::exponential(Duration::from_secs(1), Duration::from_secs(4));
    let payments = tolerant(Supervisor::one_for_one("payments"))
        .child(worker("charge", 200).backoff(backoff))
        .child(worker("refund", 0));
    let sessions = (0..5000).map(|_| worker("session", 0));
    let sessions = Supervisor::dynamic("sessions").children(sessions);
    let app = tolerant(Supervisor::one_for_one("app"))
        .child(worker("mail", 0))
        .child(payments)
        .child(sessions);
    let tree = app.start(&system).await?;
    system.emit_event(|| SystemEvent::new("deploy", "deploy.done", "version 3.2"));

    let shop = operate.requests("shop");
    let charge: ActorRef<()> = tree.actor("payments/charge")?;
    let others: Vec<ActorRef<()>> = vec![
        tree.actor("mail")?,
        tree.actor("payments/refund")?,
        tree.actor("sessions/session#7")?,
    ];
    // The synthetic load has latencies from 0.5 to 8 ms, and at least one error in 97 requests.
    for number in 0..u64::MAX {
        let took = Duration::from_micros(500 + 37 * (number % 200));
        let outcome = match charge.try_tell(()) {
            Ok(()) if !number.is_multiple_of(97) => Outcome::Ok,
            _ => Outcome::Error,
        };
        shop.record(outcome, took);
        for other in &others {
            let _ = other.try_tell(());
        }
        tokio::time::sleep(Duration::from_millis(5)).await;
    }
    Ok(())
}
