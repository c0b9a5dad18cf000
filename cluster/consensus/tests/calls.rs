//! Leases and the map, from each node.

use std::sync::{Arc, LazyLock};
use std::time::Duration;

use treewarden_base::lease::LeaseError;
use treewarden_cluster::transport::Gate;
use treewarden_consensus::{Consensus, ConsensusConfig, ConsensusError, Unserved};
use treewarden_runtime::Failure;
use treewarden_supervisor::{Child, Shutdown, Supervisor};
use treewarden_test_node as test_node;
use treewarden_test_support::{soon, temp_dir, until_some};

use crate::lab::{ABC, Options, Part, start};

const TTL: Duration = Duration::from_secs(30);

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn voters_and_clients_use_the_same_leases_and_the_same_map() {
    let scratch = temp_dir();
    let parts = start(&scratch, &["a", "b", "c", "d"]).await;
    let first = soon(parts[3].consensus.leases().acquire("job", "d", TTL))
        .await
        .unwrap();
    for part in &parts {
        let leases = part.consensus.leases();
        assert_eq!(
            soon(leases.acquire("job", "other", TTL)).await,
            Err(LeaseError::Held)
        );
        let again = soon(leases.acquire("job", "d", TTL)).await;
        assert_eq!(again, Ok(first), "the same owner keeps its token");
    }
    soon(parts[0].consensus.leases().release("job", "d", first))
        .await
        .unwrap();
    let next = soon(parts[1].consensus.leases().acquire("job", "other", TTL))
        .await
        .unwrap();
    assert!(next > first, "{next} after {first}");

    let mut revision = None;
    for (number, part) in parts.iter().enumerate() {
        let map = &part.consensus;
        assert_eq!(
            soon(map.put_if("k", "x", Some(1))).await,
            Err(ConsensusError::Conflict { found: revision })
        );
        let put = soon(map.put_if("k", number.to_string(), revision))
            .await
            .unwrap();
        assert!(Some(put) > revision);
        revision = Some(put);
        let found = soon(map.get("k")).await.unwrap().unwrap();
        assert_eq!(
            (found.value, found.revision),
            (number.to_string().into_bytes(), put)
        );
    }
    soon(parts[3].consensus.put("kind", "y")).await.unwrap();
    assert_eq!(soon(parts[2].consensus.list("k")).await.unwrap().len(), 2);
    soon(parts[3].consensus.delete_if("k", revision.unwrap()))
        .await
        .unwrap();
    assert_eq!(soon(parts[0].consensus.get("k")).await, Ok(None));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn invalid_request_is_rejected_with_the_limit() {
    let scratch = temp_dir();
    let parts = start(&scratch, &["a", "b", "c", "d"]).await;
    for (key, bytes, limit) in [
        ("", 1, "1 to 512 bytes"),
        ("k", 100_000, "at most 65536 bytes"),
    ] {
        let refused = soon(parts[3].consensus.put(key, vec![0; bytes])).await;
        let Err(ConsensusError::Invalid { why }) = refused else {
            panic!("{refused:?}");
        };
        assert!(why.contains(limit), "{why}");
    }
}

#[tokio::test]
async fn oversized_input_is_rejected_without_asking_a_voter() {
    let scratch = temp_dir();
    let client = Part::start("d", &["a"], scratch.path(), &[]).await;
    let store = client.consensus.within(Duration::MAX);
    let long = "k".repeat(513);
    for (error, limit) in [
        (soon(store.put("k", vec![0; 65_537])).await.err(), "65536"),
        (soon(store.get(&long)).await.err(), "512"),
        (soon(store.list(&long)).await.err(), "512"),
        (soon(store.delete(&long)).await.err(), "512"),
    ] {
        let is_named =
            matches!(&error, Some(ConsensusError::Invalid { why }) if why.contains(limit));
        assert!(is_named, "{error:?}");
    }
    let lease = soon(store.leases().acquire("job", "d", Duration::ZERO)).await;
    assert!(lease.unwrap_err().to_string().contains("100ms"));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn calls_wait_for_the_next_leader_and_tokens_increase() {
    let scratch = temp_dir();
    let mut parts = start(&scratch, &["a", "b", "c", "d"]).await;
    let client = parts[3].consensus.clone();
    let first = soon(client.leases().acquire("job", "one", TTL))
        .await
        .unwrap();
    let leader = until_some("a leader", || async { client.report().await.ok()?.leader }).await;
    let place = parts
        .iter()
        .position(|part| part.node.id().name.as_str() == leader);
    let stopped = parts.remove(place.unwrap());
    let (_, kept) = tokio::join!(stopped.stop(), async {
        soon(client.leases().acquire("job", "one", TTL)).await
    });
    assert_eq!(kept, Ok(first), "a new leader takes nobody's lease");
    let other = soon(client.leases().acquire("other", "one", TTL))
        .await
        .unwrap();
    assert!(other > first);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn minority_fails_fast_and_names_the_missing_voters() {
    let scratch = temp_dir();
    let mut parts = start(&scratch, &["a", "b", "c", "d"]).await;
    soon(parts[3].consensus.put("k", "v")).await.unwrap();
    let d = parts.pop().unwrap();
    let c = parts.pop().unwrap();
    c.stop().await;
    parts.pop().unwrap().stop().await;
    let a = &parts[0];
    // The voter must first detect that the others are gone.
    until_some("the loss of the majority", || async {
        a.consensus.report().await.ok()?.no_majority_for
    })
    .await;
    for part in [a, &d] {
        // A call that waited for its timeout would outlast the deadline of `soon`.
        let client = part.consensus.within(Duration::from_secs(3600));
        let refused = soon(client.put("k", "w")).await;
        let Err(ConsensusError::Unserved(Unserved::NoMajority { waiting_for, .. })) = &refused
        else {
            panic!("{refused:?}");
        };
        assert_eq!(waiting_for, &["b", "c"]);
        let lease = soon(part.consensus.leases().acquire("job", "x", TTL)).await;
        let Err(LeaseError::Unavailable { why }) = lease else {
            panic!("{lease:?}");
        };
        assert!(why.contains("waiting for b, c"), "{why}");
    }
}

#[tokio::test]
async fn idle_client_sends_nothing_and_has_no_task() {
    let scratch = temp_dir();
    let a = Part::start("a", &["a"], &scratch.path().join("a"), &[]).await;
    let metrics = tokio::runtime::Handle::current().metrics();
    let d = Part::start("d", &["a"], &scratch.path().join("d"), &[&a]).await;
    until_some("the member", || async { d.node.member("a") }).await;
    // The child has exited normally, so only its supervisor remains.
    let children = d.tree.count_children().await.unwrap();
    assert_eq!(children.active, 0);
    // The voter's newest actor is the one that receives requests.
    let asked = || {
        let roots = a.node.system().snapshot().roots;
        let actor = roots.iter().rfind(|root| root.kind == "actor");
        actor.and_then(|actor| actor.handled).unwrap()
    };
    let before = asked();
    tokio::time::sleep(Duration::from_millis(300)).await;
    let tasks = metrics.num_alive_tasks();
    let handles: Vec<_> = (0..100).map(|_| d.consensus.clone().leases()).collect();
    tokio::time::sleep(Duration::from_millis(300)).await;
    assert!(metrics.num_alive_tasks() < tasks + handles.len());
    assert_eq!(asked(), before);
    assert!(!scratch.path().join("d").exists(), "only voters write");
    soon(d.consensus.put("k", "v")).await.unwrap();
    assert!(asked() > before);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_client_with_a_broken_link_to_the_leader_calls_through_a_follower() {
    static GATE: LazyLock<Gate> = LazyLock::new(Gate::new);
    let scratch = temp_dir();
    let voters = start(&scratch, &ABC).await;
    let options = Options {
        node: |config| config.gate(GATE.clone()),
        ..Options::default()
    };
    let seeds: Vec<&Part> = voters.iter().collect();
    let client = Part::with(options, "d", &ABC, &scratch.path().join("d"), &seeds).await;
    let store = &client.consensus;
    let leader = until_some("a leader", async || store.report().await.ok()?.leader).await;
    let leader = voters
        .iter()
        .find(|part| part.node.id().name.as_str() == leader);
    GATE.cut(leader.unwrap().node.local_addr());

    until_some("a write", async || store.put("key", "value").await.ok()).await;
    let entry = until_some("a read", async || store.get("key").await.ok()).await;
    assert_eq!(*entry.unwrap().value, *b"value");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn only_a_waiting_candidate_on_a_voter_has_its_refusal_delayed() {
    const DAY: Duration = Duration::from_secs(24 * 3600);
    let scratch = temp_dir();
    let parts = start(&scratch, &["a", "b", "c", "d"]).await;
    let [first, second, client] = [0, 1, 3].map(|node| parts[node].consensus.candidacy());
    let token = soon(first.acquire("job", "a", DAY)).await.unwrap();
    let refused = Err(LeaseError::Held);
    assert_eq!(soon(client.acquire("job", "d", DAY)).await, refused);

    // A refusal is immediate until the candidate's replica has applied the grant.
    let waiting = soon(async {
        loop {
            let mut request = second.acquire("job", "b", DAY);
            match tokio::time::timeout(Duration::from_millis(500), &mut request).await {
                Ok(result) => assert_eq!(result, refused),
                Err(_) => break Some(request),
            }
        }
    })
    .await;
    soon(first.release("job", "a", token)).await.unwrap();
    // A slow request may reach the leader only after the release.
    let woken = soon(waiting.unwrap()).await;
    assert!(woken == refused || woken.is_ok(), "{woken:?}");
    assert!(soon(second.acquire("job", "b", DAY)).await.unwrap() > token);
    assert_eq!(soon(first.acquire("job", "a", DAY)).await, refused);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn voter_serves_other_nodes_until_a_system_shutdown_reaches_it() {
    let scratch = temp_dir();
    let client = Part::start("d", &["a"], &scratch.path().join("d"), &[]).await;
    let config = test_node::config("a").seeds([client.node.local_addr()]);
    let node = Arc::new(test_node::start_with("a", config).await);
    let config = ConsensusConfig::new(["a"], scratch.path().join("a"));
    let voter = Consensus::new(node.clone(), config).unwrap();

    let (report, mut reports) = tokio::sync::mpsc::unbounded_channel();
    let remote = client.consensus.clone();
    let stops_first = Child::task("stops-first", move |cx| {
        let report = report.clone();
        let remote = remote.clone();
        async move {
            cx.ready();
            cx.cancelled().await;
            report.send(remote.put("k", "last").await).unwrap();
            Ok::<_, Failure>(())
        }
    });
    let tree = Supervisor::one_for_one("app")
        .child(voter.child())
        .child(stops_first.shutdown(Shutdown::Infinity));
    let _tree = tree.start(node.system()).await.unwrap();
    until_some("the voter serves the client", async || {
        client.consensus.put("k", "first").await.ok()
    })
    .await;

    soon(node.system().shutdown()).await;
    reports.try_recv().unwrap().unwrap();
}
