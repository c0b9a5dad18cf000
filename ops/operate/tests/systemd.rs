//! Notifications to a socket that plays the part of systemd.

use std::{
    env,
    os::{
        linux::net::SocketAddrExt,
        unix::net::{SocketAddr, UnixDatagram},
    },
    sync::{Arc, Mutex},
};

use treewarden_operate::Operate;
use treewarden_runtime::{Failure, HealthProblem, System};
use treewarden_supervisor::{Child, Shutdown, Supervisor};
use treewarden_test_support::{soon, temp_dir};

use crate::common::{is_child, run_child};

/// Receives datagrams until one contains `wanted`, and returns all of them.
async fn receive(socket: &tokio::net::UnixDatagram, wanted: &str) -> String {
    soon(async {
        let mut all = String::new();
        let mut buffer = [0; 4096];
        while !all.contains(wanted) {
            let length = socket.recv(&mut buffer).await.unwrap();
            all += std::str::from_utf8(&buffer[..length]).unwrap();
        }
        all
    })
    .await
}

#[tokio::test]
async fn systemd_is_notified_of_readiness_liveness_and_shutdown() {
    if !is_child() {
        let dir = temp_dir();
        let path = dir.path().join("notify").display().to_string();
        for socket in [format!("@{path}"), path] {
            run_child(|test| {
                test.env("NOTIFY_SOCKET", socket)
                    .env("WATCHDOG_USEC", "100000")
                    .env_remove("WATCHDOG_PID")
            });
        }
        return;
    }
    let name = env::var("NOTIFY_SOCKET").unwrap();
    let address = match name.strip_prefix('@') {
        Some(name) => SocketAddr::from_abstract_name(name),
        None => SocketAddr::from_pathname(name),
    };
    let socket = UnixDatagram::bind_addr(&address.unwrap()).unwrap();
    socket.set_nonblocking(true).unwrap();
    let socket = Arc::new(tokio::net::UnixDatagram::from_std(socket).unwrap());

    let system = System::new("test");
    Operate::attach(&system).notify_systemd().unwrap();
    let problems = Arc::new(Mutex::new(vec![HealthProblem::not_ready(
        "disk", "is lost",
    )]));
    let current = problems.clone();
    system
        .health()
        .add(move || Some(current.lock().unwrap().clone()));
    let seen_by_child = socket.clone();
    let slow_to_stop = Child::task("server", move |cx| {
        let socket = seen_by_child.clone();
        async move {
            cx.ready();
            cx.cancelled().await;
            receive(&socket, "STOPPING=1").await;
            Ok::<_, Failure>(())
        }
    });
    let tree = Supervisor::one_for_one("app").child(slow_to_stop.shutdown(Shutdown::Infinity));
    let tree = tree.start(&system).await.unwrap();

    let before = receive(&socket, "STATUS=not ready; disk: is lost\n").await;
    assert!(
        before.contains("WATCHDOG=1") && !before.contains("READY=1"),
        "{before}"
    );
    problems.lock().unwrap().clear();
    receive(&socket, "READY=1").await;

    // The service keeps running when one of several trees stops.
    let import = Supervisor::one_for_one("import").start(&system).await;
    import.unwrap().shutdown().await;
    problems
        .lock()
        .unwrap()
        .push(HealthProblem::degraded("mail", "is slow"));
    let running = receive(&socket, "STATUS=degraded; mail: is slow").await;
    assert!(!running.contains("STOPPING"), "{running}");

    let report = tree.shutdown().await;
    assert!(report.is_clean(), "{report}");
}

#[tokio::test]
async fn invalid_notification_settings_are_errors() {
    if !is_child() {
        run_child(|test| test.env("NOTIFY_SOCKET", "relative"));
        run_child(|test| {
            test.env("NOTIFY_SOCKET", "@x")
                .env("WATCHDOG_USEC", "soon")
                .env_remove("WATCHDOG_PID")
        });
        return;
    }
    let error = Operate::attach(&System::new("test")).notify_systemd();
    assert!(error.unwrap_err().to_string().contains("but must"));
}
