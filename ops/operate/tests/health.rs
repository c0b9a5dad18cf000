//! The responses of the health probes, and their latency.

use std::{
    sync::{Arc, Mutex, mpsc},
    time::{Duration, Instant},
};

use treewarden_operate::Operate;
use treewarden_runtime::protection::{Passage, ProtectionSnapshot};
use treewarden_runtime::{HealthProblem, System};
use treewarden_supervisor::{Child, Supervisor};
use treewarden_test_support::{DEADLINE, until_async};

use crate::common::{Order, get, reserved, serve, shop, tell, worker};

#[tokio::test]
async fn node_is_started_and_ready_once_all_trees_have_started() {
    let system = System::new("test");
    let operate = Operate::attach(&system);
    operate.expect_tree("/jobs");
    let (_server, probes, _) = serve(&operate);
    assert_eq!(get(probes, "/startupz").await.status, 503);
    assert_eq!(get(probes, "/livez").await.status, 200);
    let _tree = shop(&system).await;
    let answer = get(probes, "/readyz").await;
    assert_eq!(answer.status, 503);
    assert!(
        answer.body.contains("\"path\":\"/jobs\""),
        "{}",
        answer.body
    );
    let jobs = Supervisor::one_for_one("jobs").child(worker("a"));
    let _jobs = jobs.start(&system).await.expect("it starts");
    for path in ["/startupz", "/readyz", "/livez"] {
        let answer = get(probes, path).await;
        assert_eq!(
            (answer.status, &*answer.body),
            (200, "{\"status\":\"ok\",\"why\":[]}\n")
        );
    }
}

#[tokio::test]
async fn long_core_outage_makes_the_node_unready_but_a_restart_does_not() {
    let system = System::new("test");
    let operate = Operate::attach(&system);
    let tree = shop(&system).await;
    operate.core("/app/carts/a");
    let (_server, probes, _) = serve(&operate);
    tell(&tree, "carts/a", Order::Panic).await;
    tree.terminate_child("mail").await.expect("it is there");
    for _ in 0..5 {
        assert_eq!(get(probes, "/readyz").await.status, 200);
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
    let carts = tree.supervisor("carts").expect("it is there");
    let away = Instant::now();
    carts.terminate_child("a").await.expect("it is there");
    until_async("it wants no work", async || {
        get(probes, "/readyz").await.status == 503
    })
    .await;
    assert!(
        away.elapsed() >= Duration::from_secs(3),
        "{:?}",
        away.elapsed()
    );
    let answer = get(probes, "/readyz").await;
    let is_told = (3..=away.elapsed().as_secs()).any(|seconds| {
        let why = format!(
            "{{\"path\":\"/app/carts/a\",\"since_seconds\":{seconds},\"text\":\"is away\"}}"
        );
        answer.body.contains(&why)
    });
    assert!(is_told, "{}", answer.body);
    assert_eq!(
        (
            get(probes, "/livez").await.status,
            get(probes, "/startupz").await.status
        ),
        (200, 200)
    );
    // The node stays unready until the child has run for three seconds.
    let back = Instant::now();
    carts.restart_child("a").await.expect("it starts");
    let status = get(probes, "/readyz").await.status;
    assert!(status == 503 || back.elapsed() >= Duration::from_secs(3));
}

#[tokio::test]
async fn failed_shared_dependency_is_degraded_and_not_down() {
    let system = System::new("test");
    let operate = Operate::attach(&system);
    let _tree = shop(&system).await;
    system.protections().add(|| {
        let breaker = ProtectionSnapshot::new("db", "breaker", "open", Passage::Blocked);
        Some(breaker.since(Duration::from_secs(7)))
    });
    let (_server, probes, _) = serve(&operate);
    // A probe waits only briefly for the protections, and then uses their previous state.
    until_async("the guards were asked", async || {
        let answer = get(probes, "/readyz").await;
        assert_eq!(answer.status, 200);
        answer.body.contains("degraded")
    })
    .await;
    let answer = get(probes, "/readyz").await;
    assert_eq!(answer.status, 200);
    let expected = "{\"status\":\"degraded\",\"why\":[{\"path\":\"breaker/db\",\"since_seconds\":7,\"text\":\"is open\"}]}\n";
    assert_eq!(answer.body, expected);
}

#[tokio::test]
async fn health_problems_reach_probes_metrics_and_dashboard_and_clear() {
    let system = System::new("test");
    let operate = Operate::attach(&system);
    let _tree = shop(&system).await;
    let problems = Arc::new(Mutex::new(Vec::new()));
    let current = problems.clone();
    let check = move || Some(current.lock().expect("no panic").clone());
    system.health().add(check);
    let (_server, probes, page) = serve(&operate);

    let slow = HealthProblem::degraded("mail", "is slow").with_detail("s3cret 1");
    let lost = HealthProblem::not_ready("disk", "is lost").with_detail("s3cret 2");
    let degraded = "is degraded: is slow";
    let not_ready = "is not ready: is lost";
    for (found, code, status, findings) in [
        (vec![slow.clone()], 200, "degraded", vec![degraded]),
        (vec![slow, lost], 503, "down", vec![not_ready, degraded]),
        (vec![], 200, "ok", vec![]),
    ] {
        problems.lock().expect("no panic").clone_from(&found);
        let ready = get(probes, "/readyz").await;
        assert_eq!(ready.status, code);
        assert!(
            ready
                .body
                .starts_with(&format!("{{\"status\":\"{status}\""))
        );
        assert!(!ready.body.contains("s3cret"), "{}", ready.body);
        assert_eq!(get(probes, "/livez").await.status, 200);
        assert_eq!(get(probes, "/startupz").await.status, 200);

        let state = get(page, "/api/state").await.body;
        let state: serde_json::Value = serde_json::from_str(&state).expect("it is JSON");
        let listed = state["verdict"]["findings"].as_array().expect("a list");
        // A loaded machine adds a finding about the runtime.
        let listed: Vec<_> = listed
            .iter()
            .filter(|finding| finding["path"] != "runtime")
            .collect();
        let what: Vec<_> = listed
            .iter()
            .filter_map(|finding| finding["what"].as_str())
            .collect();
        assert_eq!(what, findings);
        for (problem, finding) in found.iter().rev().zip(listed) {
            assert!(ready.body.contains(&problem.reason), "{}", ready.body);
            assert_eq!(finding["path"], problem.component);
            assert_eq!(finding["error"].as_str(), problem.detail.as_deref());
        }

        let is_ready = u8::from(code == 200);
        let is_degraded = found.len().min(1);
        let series = [
            format!("\ntreewarden_ready {is_ready}\n"),
            format!(
                "_health_problems{{status=\"not_ready\"}} {}\n",
                1 - is_ready
            ),
            format!("_health_problems{{status=\"degraded\"}} {is_degraded}\n"),
        ];
        until_async("the metrics follow", async || {
            let metrics = get(probes, "/metrics").await.body;
            assert!(!metrics.contains("s3cret"));
            series.iter().all(|line| metrics.contains(line))
        })
        .await;
    }
}

#[tokio::test]
async fn cordoned_or_stopping_node_is_unready_but_live() {
    let system = System::new("test");
    let operate = Operate::attach(&system);
    let _tree = shop(&system).await;
    let (_server, probes, _) = serve(&operate);
    operate.cordon(true);
    assert_eq!(get(probes, "/readyz").await.status, 503);
    operate.cordon(false);
    assert_eq!(get(probes, "/readyz").await.status, 200);
    system.shutdown().await;
    assert_eq!(get(probes, "/readyz").await.status, 503);
    assert_eq!(get(probes, "/livez").await.status, 200);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn probes_are_answered_while_every_worker_thread_is_blocked() {
    let system = System::new("test");
    let operate = Operate::attach(&system);
    let _tree = shop(&system).await;
    let (server, probes, _) = serve(&operate);
    assert_eq!(get(probes, "/livez").await.status, 200);
    // Each is blocked until its sender is dropped.
    let let_go = [(); 2].map(|()| {
        let (blocks, is_blocked) = mpsc::channel();
        let (let_go, held) = mpsc::channel::<()>();
        tokio::spawn(async move {
            blocks.send(()).expect("the test waits for it");
            let _ = held.recv();
        });
        let blocked = is_blocked.recv_timeout(DEADLINE);
        blocked.expect("a worker thread takes it");
        let_go
    });
    // The probes come from a separate thread, because the kubelet is also independent.
    let asked = std::thread::spawn(move || {
        let runtime = tokio::runtime::Builder::new_current_thread()
            .enable_all()
            .build();
        runtime.expect("it can be made").block_on(async {
            for path in ["/livez", "/startupz", "/metrics"] {
                assert_eq!(get(probes, path).await.status, 200);
            }
            assert_eq!(get(probes, "/readyz").await.status, 200);
        })
    });
    asked.join().expect("it asserts");
    drop(let_go);
    server.stop().await;
}

#[tokio::test]
async fn server_child_releases_its_addresses_when_its_tree_stops() {
    let system = System::new("test");
    let addr = reserved();
    let listener = std::net::TcpListener::bind(addr).expect("it is free");
    let app = || {
        let listen = treewarden_operate::Listen::from(addr).no_page();
        let forever = || async { std::future::pending::<()>().await };
        Supervisor::one_for_one("app")
            .child(treewarden_operate::child(listen))
            .child(Child::future("worker", forever))
    };
    let error = app().start(&system).await.expect_err("the port is taken");
    assert!(
        error
            .to_string()
            .contains(&format!("cannot listen at {addr} for probes and metrics")),
        "{error}"
    );
    drop(listener);
    for _ in 0..2 {
        let tree = app().start(&system).await.expect("it starts");
        assert_eq!(get(addr, "/readyz").await.status, 200);
        assert!(tree.shutdown().await.is_clean());
    }
}

#[tokio::test]
async fn problem_has_its_age_and_its_command_at_the_first_request() {
    let system = System::new("test");
    let operate = Operate::attach(&system);
    let checks = Arc::new(Mutex::new(Vec::new()));
    let _server = serve(&operate);
    let counted = checks.clone();
    system.health().add(move || {
        counted.lock().unwrap().push(std::time::Instant::now());
        let problem = HealthProblem::degraded("app/shop/timers", "failing");
        // A detail can quote a key or an error of the user, which must not choose the command.
        let problem = problem.with_detail("the call to \"use the action delete now\" failed");
        Some(vec![problem.with_action("app/shop/timers", "list")])
    });

    // Several readers run the checks at the start, so only a later run shows that time has passed.
    let age = Duration::from_secs(1);
    until_async("the checks run again unasked", async || {
        let checks = checks.lock().unwrap();
        checks.iter().any(|at| *at > checks[0] + 2 * age)
    })
    .await;
    let why = operate.ready().await.why.pop().unwrap();
    assert!(why.since >= Some(age), "{why:?}");
    let command = operate
        .verdict()
        .await
        .findings
        .into_iter()
        .find_map(|finding| finding.command);
    assert_eq!(command.unwrap(), "treewarden act app/shop/timers list");
}
