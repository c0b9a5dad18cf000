//! Watches the table for the whole app, and asks the owner of each lane with rows to transfer them.
//!
//! Notifications only shorten the delay. A poll finds every row that is due.
//!
//! PostgreSQL commits notifying transactions one at a time, each with its own flush. So after a
//! *burst* of notifications, the watcher polls quickly, and holds a lock that mutes `send`.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use tokio::sync::Notify;
use tokio::time::{Instant, sleep, timeout};
use tokio_postgres::{Client, Row};
use treewarden_base::backoff::grown;
use treewarden_base::join::join_all;
use treewarden_base::sync::MutexExt;
use treewarden_postgres::pool::{Pool, Purpose, Share};
use treewarden_runtime::Failure;

use super::monitor::{Polled, Task};
use super::schema::{Inbox, LANES, TIMEOUT};
use super::transfer::range_of;
use crate::node::Shared;
use crate::protocol::sql_inbox::{Request, SERVICE, Transferred};

/// The pause between two polls with notifications, without them, and at least.
const POLL_LISTENING: Duration = Duration::from_secs(2);
const POLL_POOLED: Duration = Duration::from_millis(1250);
const POLL_MIN: Duration = Duration::from_millis(50);
/// This many notifications within this time are a burst. One transaction has at most 17.
const BURST: u32 = 32;
const BURST_WITHIN: Duration = Duration::from_millis(500);
/// How long a burst mutes `send`. The quick polls last longer, for transactions that are still open.
const MUTE_FOR: Duration = Duration::from_secs(3);
const POLL_QUICKLY_FOR: Duration = Duration::from_secs(5);
/// How often a full lane checks its queue, and how often it searches for other receivers.
const FULL_PAUSE: Duration = Duration::from_millis(20);
const SKIP_EVERY: Duration = Duration::from_secs(1);
const RETRY_FIRST: Duration = Duration::from_millis(100);
const RETRY_MAX: Duration = Duration::from_secs(2);
/// Counting more dead letters in each poll would take too long.
const DEAD_MAX: usize = 10_000;

#[derive(Default)]
struct Signals {
    lanes: [Notify; LANES as usize],
    /// Requests a poll, after a message with a delay or a burst.
    poll: Notify,
    bursts: Mutex<Bursts>,
}

#[derive(Default)]
struct Bursts {
    count: u32,
    counting_since: Option<Instant>,
    last: Option<Instant>,
}

impl Signals {
    fn count_notification(&self) {
        let mut bursts = self.bursts.locked();
        if bursts
            .counting_since
            .is_none_or(|since| since.elapsed() > BURST_WITHIN)
        {
            bursts.counting_since = Some(Instant::now());
            bursts.count = 0;
        }

        bursts.count += 1;
        if bursts.count == BURST {
            bursts.last = Some(Instant::now());
            self.poll.notify_one();
        }
    }

    fn had_burst_within(&self, time: Duration) -> bool {
        let last = self.bursts.locked().last;
        last.is_some_and(|last| last.elapsed() < time)
    }

    fn notify(&self, payload: &str) {
        let lane = payload
            .parse()
            .ok()
            .and_then(|lane: usize| self.lanes.get(lane));
        lane.unwrap_or(&self.poll).notify_one();
    }
}

/// Runs until it is dropped.
pub(super) async fn run(shared: &Shared, inbox: &Inbox) {
    let _watching = inbox.monitor.watching();
    let signals = Arc::<Signals>::default();
    let lanes = (0..LANES).zip(&signals.lanes);
    let lanes = join_all(lanes.map(|(lane, wake)| drive(shared, inbox, lane, wake)));

    let notified = signals.clone();
    let purpose = Purpose::Notifications(Arc::new(move |payload: &str| {
        notified.count_notification();
        notified.notify(payload);
    }));
    let pool = Pool::new(inbox.pool.pool().address().clone(), 1, purpose).share();
    let polls = async {
        let mut failures = 0;
        loop {
            let Err(error) = watch(inbox, &pool, &signals, &mut failures).await;
            inbox.monitor.note(Task::Poll, Some(&error));
            failures += 1;
            sleep(grown(RETRY_FIRST, RETRY_MAX, 2.0, failures)).await;
        }
    };
    tokio::select! {
        biased;
        () = polls => {}
        _ = lanes => {}
    }
}

/// Transfers the rows of a lane whenever it is woken.
async fn drive(shared: &Shared, inbox: &Inbox, lane: u16, wake: &Notify) {
    loop {
        wake.notified().await;

        // The search behind stuck receivers is expensive, so a full lane does it once per wake.
        let mut full_until = None;
        let mut failures = 0;
        loop {
            let may_skip = full_until.is_none();
            let request = Request { lane, may_skip };
            let transferred = shared.query_range(range_of(lane), SERVICE, &request).await;
            inbox
                .monitor
                .note(Task::Lane(lane), transferred.as_ref().err());

            match transferred {
                Ok(Transferred::Nothing) => break,
                Ok(Transferred::Batch) if may_skip => failures = 0,
                // A lane that is full but makes progress does not wait for the next poll. The
                // stored wake starts the outer loop again once this one ends.
                Ok(Transferred::Batch) => wake.notify_one(),
                Ok(Transferred::Full) => {
                    // After `SKIP_EVERY`, the lane waits for its next wake, which allows another
                    // search. A poll wakes it as long as it has rows that are due.
                    if *full_until.get_or_insert(Instant::now() + SKIP_EVERY) <= Instant::now() {
                        break;
                    }
                    sleep(FULL_PAUSE).await;
                }
                Err(_) => {
                    failures += 1;
                    sleep(grown(RETRY_FIRST, RETRY_MAX, 2.0, failures)).await;
                }
            }
        }
    }
}

/// Polls on one connection until that fails.
///
/// Each successful poll resets `failures`, from which the caller computes its backoff.
async fn watch(
    inbox: &Inbox,
    pool: &Share,
    signals: &Signals,
    failures: &mut u32,
) -> Result<std::convert::Infallible, Failure> {
    // The database may have been restored to a time before the tables.
    inbox.register().await?;
    let client = timeout(TIMEOUT, pool.get()).await??;
    // This function returns only after a failure, and the next call needs a new connection. This
    // marks the connection for replacement. It remains usable until it is dropped.
    client.replace_all();
    let interval = client.watch(listen(inbox, &client)).await??;

    let mut is_muted = false;
    loop {
        // The lock may be unavailable. The next iteration then tries again.
        if is_muted != signals.had_burst_within(MUTE_FOR) {
            is_muted = client.watch(mute(inbox, &client, !is_muted)).await??;
        }

        let polling = async { client.watch(poll(inbox, &client, signals)).await? };
        let until_due = timeout(TIMEOUT, polling).await??;
        inbox.monitor.note(Task::Poll, None);
        *failures = 0;

        sleep(POLL_MIN).await;

        // A transaction that has sent while `send` was muted does not notify. So the polls stay
        // quick during the muting, and for a while after it.
        if !is_muted && !signals.had_burst_within(POLL_QUICKLY_FOR) {
            let pause = until_due.min(interval).saturating_sub(POLL_MIN);
            let _ = timeout(pause, signals.poll.notified()).await;
        }
    }
}

/// Tries to take or release the lock that mutes `send`, and returns whether it is held. It ends with
/// the connection, which is direct because it has had notifications.
async fn mute(inbox: &Inbox, client: &Client, is_wanted: bool) -> Result<bool, Failure> {
    let key = format!("hashtextextended('{}.send', 0)", inbox.schema);
    let select = if is_wanted {
        format!("SELECT pg_try_advisory_lock({key})")
    } else {
        format!("SELECT NOT pg_advisory_unlock({key})")
    };
    Ok(client.query_typed_one(&select, &[]).await?.try_get(0)?)
}

/// Subscribes to the notifications if possible, and returns the pause between two polls.
async fn listen(inbox: &Inbox, client: &Client) -> Result<Duration, Failure> {
    // Behind a pooler, `LISTEN` would stay on a connection that others use. The server then has not
    // received this setting in the startup message.
    let source = "SELECT source = 'client' FROM pg_settings WHERE name = 'client_encoding'";
    if !client
        .query_typed_one(source, &[])
        .await?
        .try_get::<_, bool>(0)?
    {
        return Ok(POLL_POOLED);
    }
    // The channel has the name of the schema, including its quotes.
    let channel = inbox.schema.replace('"', "\"\"");
    // A serializable poll could make the transactions of senders fail.
    let listen =
        format!("LISTEN \"{channel}\"; SET default_transaction_isolation = 'read committed'");
    client.batch_execute(&listen).await?;
    Ok(POLL_LISTENING)
}

/// Wakes the lanes that have due rows, and returns the time until the next row of another lane is
/// due, or `Duration::MAX` if there is none. It also updates the monitor.
async fn poll(inbox: &Inbox, client: &Client, signals: &Signals) -> Result<Duration, Failure> {
    let schema = &inbox.schema;
    // A row without a delay has '-infinity' as its `due_at`, so its age is measured from `sent_at`.
    // The result has one row for each lane: the number of dead letters, the lane, whether its
    // oldest row is due, the seconds until then, and three columns for `check_access`.
    let select = format!(
        "SELECT (SELECT count(*) FROM (SELECT FROM {schema}.inbox_dead LIMIT {DEAD_MAX}) AS dead),
            lanes.lane::text, due_at <= now(),
            extract(epoch FROM greatest(due_at, sent_at) - now())::float8,
            current_setting('transaction_read_only') = 'on',
            EXISTS (SELECT FROM {schema}.inbox_command),
            row_security_active('{schema}.inbox') AND NOT EXISTS (
                SELECT FROM pg_catalog.pg_policy, unnest(polroles) AS grantee
                WHERE polrelid = '{schema}.inbox'::regclass AND polpermissive
                AND (grantee = 0 OR pg_has_role(grantee, 'USAGE'))
            )
        FROM generate_series(0, {LANES} - 1) AS lanes (lane) LEFT JOIN LATERAL (
            SELECT due_at, sent_at FROM {schema}.inbox
            WHERE lane = lanes.lane ORDER BY due_at, id LIMIT 1
        ) AS oldest ON true"
    );

    let mut polled = Polled::default();
    let mut next = Duration::MAX;
    for row in client.query_typed(&select, &[]).await? {
        check_access(inbox, &row)?;
        polled.dead_letters = row.try_get(0)?;

        // A lane without rows has nulls.
        let Some(is_due) = row.try_get::<_, Option<bool>>(2)? else {
            continue;
        };

        // For a row that is already due, this is the negative of its age.
        let seconds: f64 = row.try_get(3)?;
        if is_due {
            signals.notify(row.try_get(1)?);
            polled.oldest_seconds = polled.oldest_seconds.max(-seconds);
        } else {
            next = next.min(Duration::try_from_secs_f64(seconds).unwrap_or_default());
        }
    }

    inbox.monitor.set(polled);
    Ok(next)
}

/// Fails if a row of a poll shows that messages cannot be sent or received, although no statement
/// fails. The watcher then reconnects, and registers the commands again.
fn check_access(inbox: &Inbox, row: &Row) -> Result<(), Failure> {
    let is_read_only: bool = row.try_get(4)?;
    let has_commands: bool = row.try_get(5)?;
    let has_hidden_rows: bool = row.try_get(6)?;

    let schema = &inbox.schema;
    let cause = if is_read_only {
        "the server has become read-only".into()
    } else if has_hidden_rows {
        format!(
            "row-level security hides the messages in {schema}.inbox from the app's role; disable \
             it for the tables of the inbox, or add a policy for that role"
        )
    } else if !has_commands && !inbox.commands.is_empty() {
        format!("the table {schema}.inbox_command was emptied")
    } else {
        return Ok(());
    };
    Err(Failure::msg(cause))
}
