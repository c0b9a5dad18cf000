//! The SQL inbox: messages that the user's own PostgreSQL transactions send to entities.
//!
//! The function `send` of `scripts::inbox` inserts a row into one of 16 *lanes*, by its key. Each lane
//! belongs to a range, whose owner [moves](transfer) the rows to that range's queue of messages. From
//! there on they are ordinary messages. The owner of range 0 [watches](watcher) the table for all.

mod api;
mod commands;
mod monitor;
mod receipts;
mod schema;
mod transfer;
mod watcher;

use std::sync::Arc;
use std::time::Duration;

use tokio::time::{Instant, sleep, timeout};
use treewarden_base::random::fresh_seed;
use treewarden_postgres::pool::{Pool, Purpose};
use treewarden_runtime::Failure;
use treewarden_supervisor::{Child, TaskContext};

pub use self::api::{SqlInbox, SqlMessage, SqlSender};
use self::monitor::Task;
use self::schema::Inbox;
use crate::base::{AppError, Range};
use crate::deployment::{StartOrder, Wiring};
use crate::features::read_models::postgres::{Ownership, Rivals, keep_claim};
use crate::protocol::sql_inbox::{DeferredDecoder, SERVICE};

/// The connections of a process, apart from the watcher's. Read models cannot take them.
const CONNECTIONS: usize = 4;
/// How long a start and a stop wait for the database.
const START_TIMEOUT: Duration = Duration::from_secs(3);
const STOP_TIMEOUT: Duration = Duration::from_secs(1);
/// The pause after a registration that has succeeded, and after one that has failed.
const RENEW_EVERY: Duration = Duration::from_secs(300);
const RETRY_PAUSE: Duration = Duration::from_secs(1);
/// The pause between registrations while another task of the inbox is failing.
const REPAIR_EVERY: Duration = Duration::from_secs(5);

/// Adds an inbox to an app. It is inlined so that only a program with an inbox compiles its tasks.
#[inline]
pub(crate) fn install(
    wiring: &mut Wiring,
    rivals: Rivals,
    settings: SqlInbox,
) -> Result<SqlSender, AppError> {
    let sender = settings.sender()?;
    let address = settings.target.pool.address().clone();
    let pool = Pool::new(address, CONNECTIONS, Purpose::Statements);
    let inbox = Arc::new(Inbox {
        app: wiring.shared.name.clone(),
        schema: format!("\"{}\"", settings.schema),
        process: fresh_seed().cast_signed(),
        ownership: Ownership::new(wiring, "inbox", &pool, &settings.target.spare),
        layout: wiring.shared.profile.layout,
        pool: pool.share(),
        commands: settings.commands.clone(),
        monitor: monitor::register(&wiring.shared),
    });
    keep_claim(wiring, rivals, inbox.clone());

    // A row that only another release can decode waits in the queue as a *deferred* command. The
    // queue tries to decode it again with this function.
    let exposed = settings.commands;
    let decoder = DeferredDecoder(Box::new(move |receiver, command, arguments| {
        commands::decode_deferred(&exposed, receiver, command, arguments)
    }));
    wiring.provide(Arc::new(decoder));

    let shared = wiring.shared.clone();
    let served = inbox.clone();
    let serve =
        move |_, store, request| transfer::run(shared.clone(), served.clone(), store, request);
    wiring.services.add(SERVICE, serve);

    let shared = wiring.shared.clone();
    let watched = inbox.clone();
    wiring
        .deployment
        .for_each_store("SQL inbox", move |ranges, _| {
            let shared = shared.clone();
            let inbox = watched.clone();
            async move {
                // Range 0 has one owner at a time, so the app has one watcher.
                if ranges.home() == Range(0) {
                    Box::pin(watcher::run(&shared, &inbox)).await;
                }
                Ok(())
            }
        });

    let child = Child::task("$sql-inbox", move |cx| stay_registered(inbox.clone(), cx));
    // It starts before the children of the program, which may send at once.
    wiring.add_child(StartOrder::Disk, child);
    Ok(sender)
}

/// Keeps the commands of this process in the database. The app starts once `send` accepts them, or
/// without the database if that is unavailable.
async fn stay_registered(inbox: Arc<Inbox>, cx: TaskContext) -> Result<(), Failure> {
    let renew = async {
        loop {
            let registered = inbox.register().await;
            inbox
                .monitor
                .note(Task::Register, registered.as_ref().err());

            // The app also starts after a failure, which the health check reports.
            cx.ready();

            // Whatever fails may need an object that the script restores.
            let next = Instant::now() + RENEW_EVERY;
            sleep(RETRY_PAUSE).await;
            while registered.is_ok() && Instant::now() < next {
                sleep(REPAIR_EVERY).await;
                if inbox.monitor.is_failing() {
                    break;
                }
            }
        }
    };

    // This bounds the start if the first registration hangs. It must not end before the
    // cancellation, because that would also end `renew`.
    let start = async {
        sleep(START_TIMEOUT).await;
        cx.ready();
        cx.cancelled().await;
    };
    tokio::select! {
        biased;
        () = cx.cancelled() => {}
        () = start => {}
        () = renew => {}
    }
    // Otherwise the commands expire.
    drop(timeout(STOP_TIMEOUT, inbox.retire()).await);
    Ok(())
}
