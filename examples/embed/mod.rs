//! A supervision tree inside a web service that has its own `main`, runtime and signals.
//!
//! The service counts visits. A supervised actor holds the count, and a supervised task reports it.
//! If either crashes, only its current work is lost and the service keeps running. The tree needs
//! no macro around `main`, and installs no runtime, signal handler or logger.
//!
//! The order of the shutdown matters. First the server stops accepting requests. Then it finishes
//! the requests in flight, while the actor can still reply. Finally the tree stops in reverse start
//! order, so the reporter can ask the actor one last time.

use std::{io, time::Duration};

use axum::{
    Router,
    extract::State,
    http::StatusCode,
    routing::{get, post},
};
use tokio::{net::TcpListener, time::sleep};
use treewarden::{prelude::*, supervisor::ShutdownReport};

/// How long a request may wait for the count.
const COUNT_TIME_MAX: Duration = Duration::from_secs(1);

/// How long a slow request takes.
const SLOW: Duration = Duration::from_secs(1);

/// How often the reporter reports.
const REPORT_INTERVAL: Duration = Duration::from_secs(10);

/// Counts visits.
struct Visits {
    count: u64,
}

enum VisitsMsg {
    /// Counts a visit and replies with the new total.
    Visit(Reply<u64>),
    /// Replies with the total.
    Count(Reply<u64>),
    /// Crashes.
    Crash,
}

impl Actor for Visits {
    type Msg = VisitsMsg;
    type Error = Failure;

    async fn handle(&mut self, msg: VisitsMsg, _cx: &mut Context<Self>) -> Result<(), Failure> {
        match msg {
            VisitsMsg::Visit(reply) => {
                self.count += 1;
                reply.send(self.count);
            }
            VisitsMsg::Count(reply) => reply.send(self.count),
            VisitsMsg::Crash => return Err(Failure::msg("a client requested a crash")),
        }
        Ok(())
    }
}

/// Prints the number of visits periodically, and once more when it is stopped.
async fn report(cx: TaskContext, visits: ActorRef<VisitsMsg>) -> Result<(), Failure> {
    cx.ready();
    loop {
        let is_last = tokio::select! {
            () = sleep(REPORT_INTERVAL) => false,
            () = cx.cancelled() => true,
        };
        let count = visits.ask(VisitsMsg::Count).timeout(COUNT_TIME_MAX).await?;
        println!("{count} visits");
        if is_last {
            return Ok(());
        }
    }
}

/// The state that the request handlers share.
#[derive(Clone)]
struct App {
    system: System,
    visits: ActorRef<VisitsMsg>,
}

async fn visit(State(app): State<App>) -> Result<String, (StatusCode, String)> {
    let visit = app.visits.ask(VisitsMsg::Visit).timeout(COUNT_TIME_MAX);
    match visit.await {
        Ok(count) => Ok(format!("visit {count}\n")),
        // The timeout keeps requests from piling up behind a slow actor.
        Err(error) => Err((StatusCode::SERVICE_UNAVAILABLE, format!("{error}\n"))),
    }
}

async fn slow(state: State<App>) -> Result<String, (StatusCode, String)> {
    println!("a slow request begins");
    sleep(SLOW).await;
    visit(state).await
}

async fn crash(State(app): State<App>) -> StatusCode {
    match app.visits.try_tell(VisitsMsg::Crash) {
        Ok(()) => StatusCode::ACCEPTED,
        Err(_) => StatusCode::SERVICE_UNAVAILABLE,
    }
}

async fn tree(State(app): State<App>) -> String {
    app.system.snapshot().to_string()
}

/// Serves on `listener` until `stop` resolves, and then shuts down gracefully.
///
/// | request | |
/// |---|---|
/// | `GET /` | counts a visit |
/// | `GET /slow` | counts a visit, a second later |
/// | `POST /crash` | crashes the actor that counts; its supervisor restarts it, from 0 |
/// | `GET /tree` | shows the supervision tree |
///
/// # Errors
///
/// Fails if the tree cannot start or gives up, or if the listener fails. The tree is stopped before
/// this returns.
pub async fn serve(
    listener: TcpListener,
    stop: impl Future<Output = ()> + Send + 'static,
) -> Result<ShutdownReport, Failure> {
    let system = System::new("embed");
    let tree = Supervisor::one_for_one("app")
        .intensity(5, Duration::from_secs(10))
        .child(Child::actor("visits", |_| async {
            Ok(Visits { count: 0 })
        }))
        // The reporter gets the address of "visits". It starts after that actor, and so stops
        // before it.
        .child(
            Child::using("visits")
                .task("reporter", report)
                .restart(Restart::Transient),
        )
        .start(&system)
        .await?;
    let app = App {
        visits: tree.actor("visits")?,
        system,
    };
    let router = Router::new()
        .route("/", get(visit))
        .route("/slow", get(slow))
        .route("/crash", post(crash))
        .route("/tree", get(self::tree))
        .with_state(app);

    // The tree stops after the server. If it gives up earlier, the server is dropped. An error of
    // the server is kept in `served`, and returned once the tree has stopped.
    let mut served = Ok(());
    let serving = async {
        served = axum::serve(listener, router)
            .with_graceful_shutdown(async {
                stop.await;
                println!("stopping: no new requests");
            })
            .await;
        println!("all requests are answered");
    };
    let report = tree.run_until(serving).await?;
    println!("the tree {report}");
    served
        .map_err(|error: io::Error| error.into())
        .map(|()| report)
}
