//! The SQL function through which replicas coordinate, without any replica.

use treewarden::persistence::storage::Postgres;
use treewarden_test_support::postgres::Server;
use treewarden_test_support::{until, until_blocking};

/// The table and the function of release 0.1.4.
pub(super) const RELEASED: &str = include_str!("released.sql");
const HOUR: u32 = 3_600_000;

/// A schema of the shared server.
struct Table(&'static Server, &'static str);

impl Table {
    fn create(schema: &'static str) -> Option<Self> {
        let server = Server::shared()?;
        server.sql(&Postgres::schema_sql(schema, None).unwrap());
        Some(Self(server, schema))
    }

    fn sql(&self, statements: &str) -> String {
        self.0
            .sql(&format!("SET search_path = {}; {statements}", self.1))
    }

    /// Returns the call for one request, whose name and value are SQL expressions.
    fn call(&self, timeline: u32, verb: &str, name: &str, value: &str, millis: u32) -> String {
        format!(
            "cluster_exchange('{}', true, {timeline}, 0, ARRAY['{verb}'], ARRAY[{name}], \
             ARRAY[({value})::bytea], ARRAY[NULL::bigint], ARRAY[{millis}::bigint])",
            self.1
        )
    }

    fn revision(&self, call: &str) -> Option<u64> {
        let select = format!("SELECT entry_revision FROM {call} WHERE request = 1");
        self.sql(&select).lines().last()?.parse().ok()
    }

    fn acquire(&self, name: &str, holder: &str, millis: u32) -> Option<u64> {
        let name = format!("'{name}'");
        self.revision(&self.call(1, "Acquire", &name, &format!("'{holder}'"), millis))
    }

    /// Registers a replica whose session lasts for two hours, and can be evicted after one.
    fn join(&self, name: &str) -> Option<u64> {
        self.revision(&self.call(1, "Announce", &format!("'replica/{name}'"), "''", 2 * HOUR));
        let holder = format!("{name}#1/1 evictable:{HOUR}");
        self.acquire(&format!("sharding/shop/node/{name}"), &holder, 2 * HOUR)
    }

    fn evict(&self, timeline: u32, name: &str) -> Option<u64> {
        let row = format!("'replica/{name}'");
        self.revision(&self.call(timeline, "Release", &row, &format!("'{name}#1/'"), 0))
    }

    /// Returns the milliseconds until all evicted sessions would have expired.
    fn evicted_for(&self, timeline: u32) -> Option<u32> {
        let read = self.call(timeline, "Read", "'eviction'", "''", 0);
        let select = format!("SELECT encode(entry_value, 'escape') FROM {read} WHERE request = 1");
        self.sql(&select).lines().last()?.parse().ok()
    }

    fn pass_an_hour(&self) {
        self.sql(
            "UPDATE cluster_entry SET ends = ends - interval '1 hour';
             UPDATE cluster_renewal SET ends = ends - interval '1 hour'",
        );
    }

    /// Has the effect of setting the server's clock back, or of a standby whose clock is behind.
    fn step_back(&self, by: &str) {
        self.sql(&format!(
            "UPDATE cluster_entry SET ends = ends + '{by}', \
                 revision = revision + (name <> '$clock')::int * extract(epoch FROM interval '{by}') * 1000;
             UPDATE cluster_renewal SET ends = ends + '{by}'"
        ));
    }
}

#[test]
fn leases_keep_their_length_when_the_clock_steps_back() {
    let Some(table) = Table::create("clock") else {
        return;
    };
    table.acquire("long", "a", HOUR).unwrap();
    table.acquire("short", "a", 300).unwrap();
    table.acquire("short", "a", 300).unwrap();
    table.step_back("30 days");
    let token = table.sql("SELECT max(revision) FROM cluster_entry");
    let token: u64 = token.lines().last().unwrap().parse().unwrap();
    until_blocking("the lease expires", || {
        table.acquire("short", "b", HOUR).is_some()
    });
    assert_eq!(table.acquire("long", "b", HOUR), None);
    // Tokens rise even if the rows with the earlier ones are gone.
    table.sql("DELETE FROM cluster_entry WHERE name <> '$clock'");
    assert!(table.acquire("other", "b", HOUR) > Some(token));
}

#[test]
fn leases_are_renewed_and_expire_on_a_full_disk() {
    let Some(table) = Table::create("no_space") else {
        return;
    };
    let token = table.acquire("kept", "a", HOUR);
    table.acquire("kept", "a", HOUR).unwrap();
    table.acquire("abandoned", "a", 300).unwrap();
    table.sql(
        "CREATE FUNCTION no_room() RETURNS trigger LANGUAGE plpgsql
         AS $$ BEGIN RAISE 'no space' USING ERRCODE = 'disk_full'; END $$;
         CREATE TRIGGER no_room BEFORE INSERT OR UPDATE ON cluster_renewal
         FOR EACH ROW EXECUTE FUNCTION no_room()",
    );
    until_blocking("the lease expires", || {
        table.acquire("abandoned", "b", HOUR).is_some()
    });
    assert_eq!(table.acquire("kept", "a", 3 * HOUR), token);
    table.sql("DROP TRIGGER no_room ON cluster_renewal");
    // Two hours pass.
    table.sql(
        "UPDATE cluster_entry SET ends = ends - interval '2 hours';
         UPDATE cluster_renewal SET ends = ends - interval '2 hours'",
    );
    assert_eq!(table.acquire("kept", "b", HOUR), None);
    assert_eq!(table.acquire("kept", "a", HOUR), token);
}

#[test]
fn rows_of_another_timeline_are_not_listed() {
    let Some(table) = Table::create("timelines") else {
        return;
    };
    let announce = |timeline| table.call(timeline, "Announce", "'replica/a'", "''", HOUR);
    let listed = |timeline| table.revision(&table.call(timeline, "List", "'replica/'", "''", HOUR));
    let revision = table.revision(&announce(1));
    assert!(revision.is_some());
    assert_eq!((listed(1), listed(2)), (revision, None));
    table.revision(&announce(2));
    assert_eq!(listed(2), revision);
}

#[test]
fn retained_versions_and_more_replicas_add_little_cost() {
    let Some(table) = Table::create("cost") else {
        return;
    };
    let rounds = |replicas: u32, count: u32| {
        let own = format!("i % {replicas}");
        format!(
            "DO $$ BEGIN FOR i IN 1 .. {count} LOOP PERFORM FROM {}; PERFORM FROM {}; PERFORM FROM {}; END LOOP; END $$;",
            table.call(1, "Acquire", &format!("'session/' || {own}"), "''", HOUR),
            table.call(1, "Announce", &format!("'replica/' || {own}"), "''", HOUR),
            table.call(1, "List", "'replica/'", "''", HOUR),
        )
    };
    let blocks = "SELECT sum(pg_stat_get_xact_blocks_fetched(oid)) FROM pg_class \
                  WHERE relnamespace = 'cost'::regnamespace;";
    // A transaction keeps all versions that it writes, like a snapshot.
    let measure = |replicas, retained| {
        let before = rounds(replicas, retained);
        let measured = rounds(replicas, 60);
        let output = table.sql(&format!(
            "BEGIN; {before} {blocks} {measured} {blocks} ROLLBACK"
        ));
        let counts: Vec<u64> = output.lines().flat_map(str::parse).collect();
        counts[1] - counts[0]
    };
    let fresh = measure(3, 3);
    for (replicas, retained) in [(3, 1500), (30, 30)] {
        table.sql("TRUNCATE cluster_entry, cluster_renewal");
        let cost = measure(replicas, retained);
        assert!(cost < 2 * fresh, "{cost} blocks instead of {fresh}");
    }
}

#[test]
fn update_keeps_the_leases_and_the_privileges_of_a_release() {
    let Some(server) = Server::shared() else {
        return;
    };
    server.sql(&Postgres::schema_sql("released", None).unwrap());
    let table = Table(server, "released");
    table.sql(&format!(
        "DROP TABLE cluster_renewal; {RELEASED}; CREATE ROLE running;
         GRANT USAGE ON SCHEMA released TO running; GRANT ALL ON cluster_entry TO running"
    ));
    let token = table.acquire("lease", "a", HOUR);
    assert!(token.is_some());
    server.sql(&Postgres::replicas_sql("released", None).unwrap());
    assert_eq!(table.acquire("lease", "b", HOUR), None);
    let renew = table.call(1, "Acquire", "'lease'", "'a'", 2 * HOUR);
    let renewed = table.sql(&format!(
        "SET ROLE running; SELECT entry_revision FROM {renew} WHERE request = 1"
    ));
    assert_eq!(renewed.lines().last().unwrap().parse().ok(), token);
}

#[tokio::test]
async fn unfinished_statement_of_a_dead_replica_loses_its_locks() {
    let Some(table) = Table::create("unfinished") else {
        return;
    };
    table.acquire("lease", "dead", 300).unwrap();
    let address = treewarden_postgres::Address::parse(&table.0.url()).unwrap();
    let dead = address.connect().await.unwrap();
    let operator = address.connect().await.unwrap();
    operator
        .batch_execute("BEGIN; SELECT txid_current()")
        .await
        .unwrap();

    let renew = table.call(1, "Acquire", "'lease'", "'dead'", HOUR);
    let renew = format!(r#"SELECT * FROM "unfinished".{renew}"#);
    dead.batch_execute("BEGIN").await.unwrap();
    dead.batch_execute(&renew).await.unwrap();
    until("the statement is ended", || {
        table.acquire("other", "survivor", HOUR).unwrap();
        dead.is_closed()
    })
    .await;

    assert!(table.acquire("lease", "survivor", HOUR).is_some());
    operator.batch_execute("COMMIT").await.unwrap();
}

#[test]
fn only_a_silent_session_that_allows_it_is_evicted() {
    let Some(table) = Table::create("evictions") else {
        return;
    };
    let coordinate = |holder| table.acquire("sharding/shop/planner", holder, 3 * HOUR);
    let token = table.join("a");
    coordinate("a#1/2 evictable:0").unwrap();
    table
        .acquire("sharding/shop/node/b", "b#1/1 evictable:0", 3 * HOUR)
        .unwrap();
    assert_eq!(table.evict(1, "a"), None);
    table.pass_an_hour();
    assert_eq!(table.join("a"), token);
    assert_eq!(table.evict(1, "a"), None);

    table.join("c").unwrap();
    table.pass_an_hour();
    assert_eq!(table.evict(1, "b"), None);
    assert_eq!(table.evict(2, "a"), None, "a standby can lack renewals");
    assert_eq!(table.evicted_for(1), None);
    assert!(table.evict(1, "c").is_some());
    assert_eq!(coordinate("b#1/2 evictable:0"), None);
    assert_eq!(table.evict(1, "a"), token);

    assert!(coordinate("b#1/2 evictable:0").is_some());
    assert_eq!(
        table.revision(&table.call(1, "List", "'replica/'", "''", HOUR)),
        None
    );
    assert!(table.join("a") > token);
    for timeline in [1, 2] {
        assert!((HOUR / 2..=HOUR).contains(&table.evicted_for(timeline).unwrap()));
    }
}

#[test]
fn stored_function_without_evictions_ignores_the_request() {
    let Some(table) = Table::create("no_evictions") else {
        return;
    };
    table.sql(RELEASED);
    let token = table.join("b");
    table.pass_an_hour();
    assert_eq!(table.evict(1, "b"), None);
    assert_eq!(table.join("b"), token);
}

#[tokio::test]
async fn renewal_that_has_not_committed_yet_prevents_an_eviction() {
    let Some(table) = Table::create("racing_eviction") else {
        return;
    };
    let token = table.join("a");
    table.pass_an_hour();
    let address = treewarden_postgres::Address::parse(&table.0.url()).unwrap();
    let owner = address.connect().await.unwrap();
    let holder = format!("'a#1/1 evictable:{HOUR}'");
    let renew = table.call(1, "Acquire", "'sharding/shop/node/a'", &holder, 2 * HOUR);
    let renew = format!("BEGIN; SELECT FROM racing_eviction.{renew}");

    owner.batch_execute(&renew).await.unwrap();
    assert_eq!(table.evict(1, "a"), None);
    owner.batch_execute("COMMIT").await.unwrap();
    assert_eq!(table.join("a"), token);
}
