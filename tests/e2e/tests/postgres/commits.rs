//! The committer of rows: what a commit costs, and how it is fenced.

use std::collections::BTreeSet;
use std::sync::atomic::Ordering::Relaxed;

use futures_util::future::join_all;
use treewarden_persistence::storage::{AsyncStorage, Epoch, Postgres};
use treewarden_persistence::{
    AppendError, Appending, Expected, Journal, NewEvent, Store, StoreOptions,
};
use treewarden_test_support::{soon, until};

use super::proxy::{Cut, Proxy};
use super::rows::Process;
use super::server::Server;
use super::{Session, payloads};

async fn open(storage: Postgres) -> Store {
    let opening = StoreOptions::new().scrub_rate(0).open(storage);
    soon(opening).await.unwrap()
}

/// Opens the stores one after the other.
async fn ranges(process: &Process, count: usize, connections: usize) -> Vec<Store> {
    let mut stores = Vec::new();
    for range in 0..count {
        let storage = process.storage(true).max_connections(connections);
        stores.push(open(storage.store(format!("ranges/{range}"))).await);
    }
    stores
}

/// Keeps the journals in memory, so that a write needs no read, which would be fenced first.
async fn held(stores: &[Store]) -> Vec<Journal> {
    let journals: Vec<_> = stores.iter().map(|store| store.journal("a")).collect();
    for journal in &journals {
        journal.load().await.unwrap();
    }
    journals
}

fn write(store: &Store, payload: &[u8]) -> Appending {
    let events = [NewEvent::new("written", 1, payload)];
    store.journal("a").append(Expected::Any, &events)
}

async fn write_all(writes: impl Iterator<Item = Appending>) {
    for written in soon(join_all(writes)).await {
        written.unwrap();
    }
}

/// Stops the statements of one process at a trigger, until it is dropped.
struct Stall<'s> {
    server: &'s Server,
    schema: &'static str,
    _lock: Session,
}

impl<'s> Stall<'s> {
    /// Returns the process whose statements are stopped.
    fn process(server: &Server, schema: &'static str) -> Process {
        Process::new(
            format!("{}&application_name={schema}", server.url()),
            schema,
        )
    }

    fn at(server: &'s Server, schema: &'static str, event: &str, each: &str) -> Self {
        let key = format!("hashtext('{schema}')");
        server.sql(&format!(
            "SET search_path = {schema};
             CREATE FUNCTION stall() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
                 WHILE NOT pg_try_advisory_xact_lock_shared({key}) LOOP PERFORM pg_sleep(0.02); END LOOP;
                 RETURN NULL;
             END $$;
             CREATE TRIGGER stall {event} FOR EACH {each}
             WHEN (current_setting('application_name') = '{schema}') EXECUTE FUNCTION stall()"
        ));
        let lock = format!("SELECT pg_advisory_xact_lock({key})");
        Self {
            server,
            schema,
            _lock: Session::holding(server, &server.url(), &lock),
        }
    }

    /// Stops each commit when it has changed its rows.
    fn before_commit(server: &'s Server, schema: &'static str) -> Self {
        Self::at(server, schema, "AFTER INSERT ON store_entry", "ROW")
    }

    async fn until_stopped(&self, statements: usize) {
        let count = format!(
            "SELECT count(*) FROM pg_stat_activity WHERE application_name = '{}' AND wait_event = 'PgSleep'",
            self.schema
        );
        until("stopped statements", || {
            self.server.sql(&count) == statements.to_string()
        })
        .await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn commit_changes_two_rows_and_is_not_planned_again() {
    let Some(server) = Server::shared() else {
        return;
    };
    let proxy = Proxy::to(server.port);
    // The client then asks for TLS, also when it looks for a pooler.
    let url = server.trusted_url_at(proxy.port);
    let process = Process::new(url.replace("=disable", "=prefer"), "commit_cost");
    let stores = ranges(&process, 8, 1).await;
    let journals = held(&stores).await;
    let round = || write_all(stores.iter().map(|store| write(store, b"")));
    round().await;
    round().await;
    let sql = |text: &str| server.sql(&format!("SET search_path = commit_cost; {text}"));
    // A lock or an update would leave its transaction in xmax.
    let others = "SELECT xmin, xmax FROM log UNION ALL SELECT xmin, xmax FROM store_journal";
    let rows = "SELECT sum(commits) + (SELECT count(*) FROM store_entry) FROM store_head";
    let others_before = sql(others);
    let rows_before: usize = sql(rows).parse().unwrap();
    proxy.parsed.store(0, Relaxed);

    for _ in 0..40 {
        round().await;
    }
    assert_eq!(proxy.parsed.load(Relaxed), 0);
    assert_eq!(sql(others), others_before);
    assert_eq!(sql(rows), (rows_before + 2 * 8 * 40).to_string());
    assert!(journals.iter().all(|journal| payloads(journal).len() == 42));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn up_to_four_statements_are_in_flight_and_reads_keep_a_connection() {
    let Some(server) = Server::shared() else {
        return;
    };
    for (schema, connections, slots) in [("commit_four", 10, 4), ("commit_two", 3, 2)] {
        let stores = ranges(&Stall::process(server, schema), 10, connections).await;
        let _journals = held(&stores).await;
        let stall = Stall::before_commit(server, schema);
        let mut writes = Vec::new();
        for store in &stores {
            writes.push(write(store, b""));
            stall.until_stopped(slots.min(writes.len())).await;
        }
        let other = vec!["other".into()];
        soon(stores[0].states(other)).await.unwrap();
        stall.until_stopped(slots).await;
        drop(stall);
        write_all(writes.into_iter()).await;
        let statements = format!("SELECT count(DISTINCT xmin::text) FROM {schema}.store_entry");
        let statements: usize = server.sql(&statements).parse().unwrap();
        assert!(statements <= slots + 2, "{statements} statements");
    }
}

#[tokio::test]
async fn claim_or_the_end_of_a_timeline_stops_commits_at_once() {
    let Some(server) = Server::shared() else {
        return;
    };
    let stores = ranges(&Process::new(server.url(), "commit_claimed"), 3, 1).await;
    let _journals = held(&stores).await;
    write_all(stores.iter().map(|store| write(store, b"kept"))).await;
    let successor = Postgres::at(server.url()).schema("commit_claimed");
    let mut successor = successor.store("ranges/0");
    successor.claim(Epoch(0)).await.unwrap();
    let late = join_all(stores[..2].iter().map(|store| write(store, b"late"))).await;
    assert!(
        matches!(late[..], [Err(AppendError::Fenced(_)), Ok(_)]),
        "{late:?}"
    );
    server.sql("UPDATE commit_claimed.log SET stamp = 0 WHERE name = 'ranges/2'");
    write(&stores[2], b"late").await.unwrap_err();
    let written = "SELECT store FROM commit_claimed.store_history WHERE payload = 'late'";
    assert_eq!(server.sql(written), "ranges/1");
}

#[tokio::test]
async fn statement_that_began_before_a_takeover_has_no_effect_after_it() {
    let Some(server) = Server::shared() else {
        return;
    };
    let schema = "commit_overtaken";
    let old = open(Stall::process(server, schema).storage(true)).await;
    let stall = Stall::at(server, schema, "BEFORE UPDATE ON store_head", "STATEMENT");
    let late = write(&old, b"late");
    stall.until_stopped(1).await;
    let new = open(Process::new(server.url(), schema).storage(true)).await;
    drop(stall);
    let late = soon(late).await;
    assert!(matches!(late, Err(AppendError::Fenced(_))), "{late:?}");
    write(&new, b"kept").await.unwrap();
    assert_eq!(payloads(&new.journal("a")), [b"kept"]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn takeover_on_a_full_disk_includes_a_statement_that_began_before() {
    let Some(server) = Server::shared() else {
        return;
    };
    let schema = "commit_full";
    let old = open(Stall::process(server, schema).storage(true)).await;
    let stall = Stall::at(server, schema, "BEFORE UPDATE ON store_head", "STATEMENT");
    server.sql(
        "SET search_path = commit_full;
         CREATE FUNCTION no_room() RETURNS trigger LANGUAGE plpgsql
         AS $$ BEGIN RAISE 'no space' USING ERRCODE = 'disk_full'; END $$;
         CREATE TRIGGER no_room BEFORE UPDATE ON store_head FOR EACH STATEMENT
         WHEN (current_setting('application_name') = 'commit_heir') EXECUTE FUNCTION no_room()",
    );
    let last = write(&old, b"last");
    stall.until_stopped(1).await;
    let url = format!("{}&application_name=commit_heir", server.url());
    let opening = tokio::spawn(async move {
        let new = [open(Process::new(url, schema).storage(true)).await];
        (held(&new).await, new)
    });
    let last_poll = "SELECT max(query_start) FROM pg_stat_activity \
                     WHERE application_name = 'commit_heir' AND query LIKE '%pg_locks%'";
    let mut polls = BTreeSet::new();
    until("the successor keeps waiting", || {
        polls.insert(server.sql(last_poll));
        polls.len() > 3 || opening.is_finished()
    })
    .await;
    drop(stall);
    let (journals, _new) = opening.await.unwrap();
    let acknowledged = soon(last).await.iter().count();
    assert_eq!(journals[0].last_sequence(), acknowledged as u64);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn takeover_waits_for_a_commit_in_progress_and_includes_it() {
    let Some(server) = Server::shared() else {
        return;
    };
    let schema = "commit_awaited";
    let old = open(Stall::process(server, schema).storage(true)).await;
    let stall = Stall::before_commit(server, schema);
    let last = write(&old, b"last");
    stall.until_stopped(1).await;
    let url = format!("{}&application_name=commit_successor", server.url());
    let opening = tokio::spawn(open(Process::new(url, schema).storage(true)));
    let waiting = "SELECT count(*) FROM pg_stat_activity \
                   WHERE application_name = 'commit_successor' AND wait_event_type = 'Lock'";
    until("the successor's commit", || {
        server.sql(waiting) == "1" || opening.is_finished()
    })
    .await;
    drop(stall);
    let new = opening.await.unwrap();
    // On a slow machine, the successor has terminated the commit.
    let acknowledged = soon(last).await.iter().count();
    assert_eq!(payloads(&new.journal("a")), vec![b"last"; acknowledged]);
    write(&new, b"next").await.unwrap();
}

#[tokio::test]
async fn takeover_terminates_a_commit_that_is_stuck() {
    let Some(server) = Server::shared() else {
        return;
    };
    let schema = "commit_stuck";
    let old = open(Stall::process(server, schema).storage(true)).await;
    let stall = Stall::before_commit(server, schema);
    let stuck = write(&old, b"stuck");
    stall.until_stopped(1).await;
    let new = open(Process::new(server.url(), schema).storage(true)).await;
    let stuck = soon(stuck).await;
    assert!(matches!(stuck, Err(AppendError::Fenced(_))), "{stuck:?}");
    assert!(payloads(&new.journal("a")).is_empty());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn rejected_or_locked_store_does_not_affect_its_statement() {
    let Some(server) = Server::shared() else {
        return;
    };
    let proxy = Proxy::to(server.port);
    let process = Process::new(server.trusted_url_at(proxy.port), "commit_mixed");
    let stores = ranges(&process, 5, 1).await;
    let _journals = held(&stores).await;
    write_all(stores.iter().map(|store| write(store, b"first"))).await;
    server.sql(
        "SET search_path = commit_mixed;
         CREATE FUNCTION no_room() RETURNS trigger LANGUAGE plpgsql
         AS $$ BEGIN RAISE 'no space' USING ERRCODE = 'disk_full'; END $$;
         CREATE TRIGGER no_room BEFORE INSERT ON store_entry
         FOR EACH ROW WHEN (NEW.payload = 'full') EXECUTE FUNCTION no_room()",
    );
    let lock = "SELECT FROM commit_mixed.store_head WHERE name = 'ranges/4' FOR UPDATE";
    let session = Session::holding(server, &server.url(), lock);
    // The other commits gather while the first one is in flight.
    proxy.latency_ms.store(20, Relaxed);
    let writes = stores.iter().zip(["a", "b", "full", "c", "locked"]);
    let mut writes: Vec<_> = writes
        .map(|(store, payload)| write(store, payload.as_bytes()))
        .collect();
    let locked = writes.pop().unwrap();
    let results = soon(join_all(writes)).await;
    assert!(
        matches!(
            results[..],
            [Ok(_), Ok(_), Err(AppendError::Full(_)), Ok(_)]
        ),
        "{results:?}"
    );
    drop(session);
    write_all([locked, write(&stores[2], b"d")].into_iter()).await;
    let entries = "SELECT count(*) FROM commit_mixed.store_entry";
    assert_eq!(server.sql(entries), "10");
}

#[tokio::test]
async fn prepared_commit_whose_connection_breaks_is_written_once() {
    let Some(server) = Server::shared() else {
        return;
    };
    let proxy = Proxy::to(server.port);
    let process = Process::new(server.trusted_url_at(proxy.port), "commit_cuts");
    let store = ranges(&process, 1, 1).await.remove(0);
    let journal = store.journal("a");
    journal.load().await.unwrap();
    for cut in [Cut::After, Cut::Before] {
        for _ in 0..3 {
            write(&store, b"").await.unwrap();
        }
        proxy.cut(cut);
        write(&store, b"").await.unwrap();
    }
    assert_eq!(proxy.broken.load(Relaxed), 2);
    assert_eq!(payloads(&journal).len(), 8);
}

#[tokio::test]
async fn full_disk_in_the_retry_of_a_commit_leaves_its_outcome_unknown() {
    let Some(server) = Server::shared() else {
        return;
    };
    for (schema, has_rows, table, column) in [
        ("doubt_in_rows", true, "store_entry", "payload"),
        ("doubt_in_log", false, "chunk", "bytes"),
    ] {
        let proxy = Proxy::to(server.port);
        let process = Process::new(server.trusted_url_at(proxy.port), schema);
        let store = open(process.storage(has_rows)).await;
        let journal = store.journal("a");
        journal.load().await.unwrap();
        write(&store, b"first").await.unwrap();

        // The disk is full for each attempt that follows the successful one.
        server.sql(&format!(
            "CREATE FUNCTION {schema}.no_room() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
                 PERFORM pg_advisory_xact_lock(hashtext('{schema}'));
                 IF EXISTS (SELECT FROM {schema}.{table} WHERE position('in doubt' IN {column}) > 0) THEN
                     RAISE 'no space' USING ERRCODE = 'disk_full';
                 END IF;
                 RETURN NULL;
             END $$;
             CREATE TRIGGER no_room BEFORE INSERT ON {schema}.{table} EXECUTE FUNCTION {schema}.no_room()"
        ));
        proxy.cut(Cut::After);
        let error = soon(write(&store, b"in doubt")).await.unwrap_err();

        server.sql(&format!("DROP TRIGGER no_room ON {schema}.{table}"));
        let reopened = open(process.storage(has_rows)).await;
        assert_eq!(payloads(&reopened.journal("a")).len(), 2, "{schema}");
        assert!(
            matches!(error, AppendError::Unknown(_)),
            "{schema}: {error}"
        );
    }
}

#[tokio::test]
async fn commits_continue_if_the_session_loses_its_statements() {
    let Some(server) = Server::shared() else {
        return;
    };
    let process = Stall::process(server, "commit_forgetful");
    let store = ranges(&process, 1, 1).await.remove(0);
    let journal = store.journal("a");
    journal.load().await.unwrap();
    server.sql(
        "SET search_path = commit_forgetful;
         CREATE FUNCTION forget() RETURNS trigger LANGUAGE plpgsql
         AS $$ BEGIN EXECUTE 'DEALLOCATE ALL'; RETURN NULL; END $$;
         CREATE TRIGGER forget AFTER INSERT ON store_entry EXECUTE FUNCTION forget()",
    );
    for number in 0..5 {
        write(&store, &[number]).await.unwrap();
    }
    assert_eq!(payloads(&journal), [[0], [1], [2], [3], [4]]);
}

#[tokio::test]
async fn commit_overrides_the_settings_of_its_role() {
    let Some(server) = Server::shared() else {
        return;
    };
    let url = format!("{}&options=-csynchronous_commit%3Doff", server.url());
    let storage = Process::new(url, "commit_durable").storage(true);
    let store = open(storage).await;
    server.sql(
        "SET search_path = commit_durable;
         CREATE TABLE seen (settings text);
         CREATE FUNCTION see() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
             INSERT INTO commit_durable.seen VALUES (concat_ws(' ', current_setting('synchronous_commit'),
                 current_setting('lock_timeout'), current_setting('client_min_messages')));
             RETURN NULL;
         END $$;
         CREATE TRIGGER see AFTER INSERT ON store_entry EXECUTE FUNCTION see()",
    );
    for _ in 0..3 {
        write(&store, b"").await.unwrap();
    }
    let seen = "SELECT settings, count(*) FROM commit_durable.seen GROUP BY 1";
    assert_eq!(server.sql(seen), "on 100ms warning|3");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn caller_that_blocks_the_only_worker_gets_its_commit() {
    let Some(server) = Server::shared() else {
        return;
    };
    let stores = ranges(&Process::new(server.url(), "commit_blocked"), 2, 10).await;
    let blocking = tokio::spawn(async move {
        let other = write(&stores[0], b"");
        write(&stores[1], b"").wait().unwrap();
        other.await.unwrap();
    });
    soon(blocking).await.unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn commit_without_a_response_is_written_once_on_a_new_connection() {
    let Some(server) = Server::shared() else {
        return;
    };
    let check = async |schema, cuts: &[Cut]| {
        let proxy = Proxy::to(server.port);
        let process = Process::new(server.trusted_url_at(proxy.port), schema);
        let stores = ranges(&process, 1, 3).await;
        let journals = held(&stores).await;
        // A statement is prepared at its first use, and the first one also creates the journal.
        for payload in [b"1", b"2"] {
            write(&stores[0], payload).await.unwrap();
        }

        cuts.iter().for_each(|cut| proxy.cut(*cut));
        soon(write(&stores[0], b"3")).await.unwrap();
        assert_ne!(proxy.broken.load(Relaxed), 0);
        assert_eq!(payloads(&journals[0]), [b"1", b"2", b"3"]);
    };
    // On a slow network, each attempt is silent for longer than the first limit.
    let slow_network = [Cut::Delayed(std::time::Duration::from_millis(4500)); 100];
    tokio::join!(
        check("commit_silent", &[Cut::Silent]),
        check("commit_unfinished", &[Cut::Unfinished]),
        check("commit_delayed", &slow_network),
    );
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn locks_of_a_dead_connection_are_freed_after_a_failed_probe() {
    let Some(server) = Server::shared() else {
        return;
    };
    let proxy = Proxy::to(server.port);
    let process = Process::new(server.trusted_url_at(proxy.port), "commit_orphan");
    let stores = ranges(&process, 1, 3).await;
    let journals = held(&stores).await;
    for payload in [b"1", b"2"] {
        write(&stores[0], payload).await.unwrap();
    }

    proxy.cut(Cut::Unfinished);
    proxy.cuts_termination.store(true, Relaxed);
    soon(write(&stores[0], b"3")).await.unwrap();
    assert_eq!(proxy.broken.load(Relaxed), 2);
    assert_eq!(payloads(&journals[0]), [b"1", b"2", b"3"]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn slow_commit_does_not_hold_up_other_stores_after_a_burst() {
    let Some(server) = Server::shared() else {
        return;
    };
    let schema = "commit_overdue";
    let stores = ranges(&Stall::process(server, schema), 20, 3).await;
    let _journals = held(&stores).await;
    // Only the first store creates a journal during the stall.
    let burst = || write_all(stores[1..].iter().map(|store| write(store, b"")));
    burst().await;
    let stall = Stall::at(server, schema, "AFTER INSERT ON store_journal", "ROW");
    let slow = write(&stores[0], b"");
    stall.until_stopped(1).await;

    burst().await;
    soon(write(&stores[1], b"")).await.unwrap();
    drop(stall);
    soon(slow).await.unwrap();
}
