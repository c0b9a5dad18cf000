//! Identical replicas as real processes, on a real PostgreSQL server.

mod allocations;
mod dashboard;
mod fleet;
mod statements;
mod table;

use std::fs;

use treewarden::cluster::node::Key;
use treewarden::persistence::storage::Postgres;
use treewarden_test_support::pooler::Pooler;
use treewarden_test_support::postgres::Server;
use treewarden_test_support::{free_port, http, soak, temp_dir, until_blocking};

use self::fleet::{KEYS, Load, Process, serve_if_replica};

fn server() -> Option<(Server, String)> {
    serve_if_replica();
    let server = Server::start()?;
    let url = server.trusted_url_at(server.port);
    Some((server, url))
}

/// Starts the missing replicas at the same time.
fn grow(replicas: &mut Vec<Process>, url: &str, count: usize) {
    let started: Vec<_> = (replicas.len()..count)
        .map(|_| Process::replica(url))
        .collect();
    replicas.extend(started.into_iter().map(Process::ready));
    replicas[0].until_owners(count);
}

fn replace_oldest(replicas: &mut Vec<Process>, url: &str, load: &Load) {
    replicas.push(Process::replica(url).ready());
    load.route_to(&replicas[1..]);
    replicas.remove(0).stop();
}

#[test]
fn no_request_fails_while_replicas_come_and_go() {
    let Some((server, url)) = server() else {
        return;
    };
    let mut replicas = vec![Process::replica(&url).ready()];
    replicas[0].add_to_all(0);
    let load = Load::start(&replicas);
    replace_oldest(&mut replicas, &url, &load);
    grow(&mut replicas, &url, soak(3, 12));
    // The coordinator is among those that are killed.
    replicas.reverse();
    load.route_to(&replicas[..1]);
    replicas.truncate(1);
    replicas[0].until_owners(1);
    grow(&mut replicas, &url, soak(2, 3));
    for _ in 0..soak(1, 3) {
        replace_oldest(&mut replicas, &url, &load);
    }
    let requests = load.finish();
    assert_eq!(replicas[0].add_to_all(0), requests);
    assert_eq!(
        fs::read_dir(replicas[0].dir.path()).unwrap().count(),
        1,
        "it has only its log"
    );

    server.sql("UPDATE shop.cluster_entry SET ends = ends - interval '1 hour' WHERE ends < now()");
    let rows = "SELECT count(*) FROM shop.cluster_entry WHERE name ~ '^replica/|/node/'";
    until_blocking("the rows of dead replicas are removed", || {
        server.sql(rows) == (2 * replicas.len()).to_string()
    });
}

#[test]
fn replicas_outlast_an_outage_and_a_lossy_failover() {
    let Some((server, url)) = server() else {
        return;
    };
    let mut replicas = Vec::new();
    grow(&mut replicas, &url, 2);
    replicas[0].add_to_all(1);
    server.crash();
    until_blocking("the sessions expire", || {
        replicas
            .iter()
            .all(|replica| replica.log().contains("has expired"))
    });
    server.resume();
    assert_eq!(replicas[1].add_to_all(1), 2 * KEYS);

    // The copy knows nothing of the third replica.
    server.take_copy();
    grow(&mut replicas, &url, 3);
    replicas[2].add_to_all(100);
    server.fail_over_to_copy();
    until_blocking("all replicas have noticed", || {
        replicas.iter().all(|replica| {
            replica
                .log()
                .contains("continuing with the database's data")
        })
    });
    for (replica, total) in replicas.iter().zip(3..) {
        assert_eq!(replica.add_to_all(1), total * KEYS);
    }
}

#[test]
fn wait_for_a_dead_peer_after_a_restart_does_not_flood_the_log() {
    let Some((server, url)) = server() else {
        return;
    };
    let replica = Process::replica(&url).ready();
    replica.add_to_all(1);

    // No replica confirms this store after the restart, as if its owner had died.
    server.sql("INSERT INTO shop.log (name, epoch, stamp, home) VALUES ('ranges/999', 1, 1, '')");
    server.stop();
    server.resume();
    let _outcome_unknown = http::request(("127.0.0.1", replica.http), "GET /add/0/1");
    until_blocking("the wait has ended", || {
        replica
            .log()
            .contains("continuing with the database's data")
    });

    let outages = replica.log().matches("unavailable; retrying").count();
    assert!(outages <= 3, "{outages}");
}

#[test]
fn replicas_work_through_a_pooler_with_least_privilege() {
    let Some((server, _)) = server() else { return };
    server.sql("CREATE ROLE service LOGIN");
    let Some(pooler) = Pooler::start(&server, "service") else {
        return;
    };
    let url = server.url_at(pooler.port);
    server.sql(&Postgres::schema_sql("shop", Some("service")).unwrap());
    // This is what release 0.1.3 has created.
    server.sql(
        "DROP TABLE shop.cluster_entry, shop.cluster_renewal; DROP FUNCTION shop.cluster_exchange",
    );
    let refusal = Process::replica(&url).refusal();
    assert!(refusal.contains("store schema --replicas"), "{refusal}");
    server.sql(&format!(
        "SET search_path = shop; {}; GRANT ALL ON cluster_entry TO service",
        table::RELEASED
    ));

    let mut replicas = vec![Process::start(&[
        ("DATABASE_URL", &url),
        ("CLUSTER", "postgres"),
        ("LOG", "debug"),
    ])];
    grow(&mut replicas, &url, 2);
    replicas[0].add_to_all(1);
    // The replicas work with the table of release 0.1.4, and while it is updated.
    assert!(replicas[0].log().contains("store schema --replicas"));
    server.sql(&Postgres::replicas_sql("shop", Some("service")).unwrap());
    assert_eq!(replicas[1].add_to_all(1), 2 * KEYS);
    let key =
        server.sql("SELECT encode(value, 'escape') FROM shop.cluster_entry WHERE name = 'secrets'");
    let key = key.rsplit('"').nth(1).unwrap();
    let log = replicas[0].log();
    assert!(key.len() == 64 && !log.contains(key) && !log.contains("PRIVATE KEY"));
}

#[test]
fn role_that_can_only_read_gets_no_secrets() {
    let Some((server, url)) = server() else {
        return;
    };
    server.sql("CREATE ROLE analyst IN ROLE pg_read_all_data");
    let keys = |role: &str| {
        let counted = server.sql(&format!(
            "SET ROLE {role}; SELECT count(*) FROM shop.cluster_entry \
             WHERE position('PRIVATE KEY'::bytea IN value) > 0"
        ));
        counted.lines().last().unwrap().to_owned()
    };
    let first = Process::replica(&url).ready();
    assert_eq!([keys("NONE"), keys("analyst")], ["1", "0"]);

    // Row security does not cover the samples of the planner, which omit values of this size.
    let samples = "ANALYZE shop.cluster_entry; SELECT count(*) FROM pg_stats WHERE attname = 'value' \
                   AND concat(most_common_vals, histogram_bounds) ~ encode('PRIVATE KEY', 'hex')";
    assert_eq!(server.sql(samples).lines().last(), Some("0"));

    // The table of an earlier release gets the policy while its replicas run.
    server.sql(
        "DROP POLICY secrets ON shop.cluster_entry;
         ALTER TABLE shop.cluster_entry DISABLE ROW LEVEL SECURITY",
    );
    assert_eq!(keys("analyst"), "1");
    let second = Process::replica(&url).ready();
    assert_eq!(keys("analyst"), "0");
    first.add_to_all(1);
    assert_eq!(second.add_to_all(1), 2 * KEYS);
}

#[test]
fn replicas_start_together_with_any_default_isolation() {
    let Some((server, url)) = server() else {
        return;
    };
    server.sql(&Postgres::schema_sql("shop", None).unwrap());
    // The first replica commits its secrets only once the second one waits to store its own.
    server.sql(
        "CREATE FUNCTION slowly() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
             WHILE NOT EXISTS (SELECT FROM pg_locks WHERE NOT granted) AND clock_timestamp() < now() + '2 s'
             LOOP PERFORM pg_sleep(0.02); END LOOP;
             RETURN NULL;
         END $$;
         CREATE TRIGGER slowly AFTER INSERT ON shop.cluster_entry
         FOR EACH ROW WHEN (NEW.name = 'secrets') EXECUTE FUNCTION slowly();
         ALTER ROLE ALL SET default_transaction_isolation = serializable",
    );
    let mut replicas = Vec::new();
    grow(&mut replicas, &url, 2);
    replicas[0].add_to_all(1);
    assert_eq!(replicas[1].add_to_all(1), 2 * KEYS);
}

#[test]
fn replica_with_other_secrets_gets_no_range() {
    let Some((server, url)) = server() else {
        return;
    };
    let first = Process::replica(&url).ready();
    let dir = temp_dir();
    for (field, file) in [
        ("ca", "ca.pem"),
        ("ca_key", "ca-key.pem"),
        ("gossip_key", "gossip.key"),
    ] {
        let select = format!(
            "SELECT convert_from(value, 'utf8')::json ->> '{field}' FROM shop.cluster_entry WHERE name = 'secrets'"
        );
        fs::write(dir.path().join(file), server.sql(&select)).unwrap();
    }
    let start = |port: u16| {
        Process::start(&[
            ("DATABASE_URL", &url),
            ("CLUSTER", "postgres"),
            ("CLUSTER_SECRETS", dir.path().to_str().unwrap()),
            ("CLUSTER_ADVERTISE", &format!("127.0.0.1:{port}")),
        ])
    };
    let same = start(free_port()).ready();
    fs::write(
        dir.path().join("gossip.key"),
        Key::generate().unwrap().to_hex(),
    )
    .unwrap();
    let port = free_port();
    let mut other = start(port);
    until_blocking("both sides name the port", || {
        [&first, &other].iter().all(|replica| {
            replica
                .log()
                .lines()
                .any(|line| line.contains("no contact") && line.contains(&format!(":{port}")))
        })
    });
    assert!(!other.is_ready());
    first.until_owners(2);
    assert_eq!(same.add_to_all(1), KEYS);
}

#[test]
fn cluster_with_voters_switches_by_a_take_over_and_back() {
    let Some((_server, url)) = server() else {
        return;
    };
    let dir = temp_dir();
    let file = dir.path().join("node.toml");
    fs::write(
        dir.path().join("gossip.key"),
        Key::generate().unwrap().to_hex(),
    )
    .unwrap();
    let settings = "cluster = 'old'\nnode = 'a'\nlisten = '127.0.0.1:0'\nkey_file = 'gossip.key'\n\
                    plaintext_links_on_loopback = true\n[consensus]\nvoters = ['a']";
    fs::write(&file, settings).unwrap();
    let voter = || {
        Process::start(&[
            ("DATABASE_URL", &url),
            ("NODE_FILE", file.to_str().unwrap()),
        ])
    };
    let replica = || Process::replica(&url);
    let take_over = |cluster| {
        Postgres::at(&*url)
            .schema("shop")
            .take_over_blocking("shop", Some(cluster))
            .unwrap()
    };
    let serve = |owner: Process, other: &dyn Fn() -> Process, total: u64| {
        let owner = owner.ready();
        assert_eq!(owner.add_to_all(1), total * KEYS);
        let refusal = other().refusal();
        assert!(refusal.contains("treewarden store take-over"), "{refusal}");
        owner.stop();
    };
    serve(voter(), &replica, 1);
    take_over("postgres");
    serve(replica(), &voter, 2);
    take_over("old");
    serve(voter(), &replica, 3);
}
