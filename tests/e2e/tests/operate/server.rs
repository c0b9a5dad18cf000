//! The servers under abuse: killed children, idle clients and exhausted file descriptors.

use std::{sync::Arc, time::Duration};

use axum::{Router, routing};
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::TcpStream,
};
use treewarden_chaos::{Chaos, Settings};
use treewarden_operate::{Listen, Operate};
use treewarden_runtime::System;
use treewarden_supervisor::Supervisor;
use treewarden_test_support::{soon, until_async};

use crate::operate::common::{get, reserved};

/// Kills a child, and waits until it has been restarted.
async fn kill(system: &System, path: &str) {
    let chaos = Chaos::attach(system, Settings::on());
    let crash = format!("crash path={path} last=true").parse().unwrap();
    chaos.begin(&crash, "a test").unwrap();
    until_async("it runs again", async || {
        let mut nodes = system.read().flat_map(|slice| slice.nodes);
        nodes
            .any(|node| *node.path == *path && node.state == "running" && node.totals.restarts == 1)
    })
    .await;
}

#[tokio::test]
async fn killed_operate_child_releases_its_ports_and_connections() {
    let system = System::new("test");
    let probes = reserved();
    let page = reserved();
    let child = treewarden_operate::child(Listen::from(probes).page(page));
    // The default intensity allows no second attempt.
    let tree = Supervisor::one_for_one("app").child(child);
    let tree = tree.start(&system).await.unwrap();
    let mut stream = TcpStream::connect(page).await.unwrap();
    let token = crate::operate::common::authorization(page);
    let request = format!("GET /api/stream HTTP/1.1\r\nHost: localhost\r\n{token}\r\n");
    stream.write_all(request.as_bytes()).await.unwrap();
    soon(stream.read_u8()).await.unwrap();

    kill(&system, "/app/operate").await;
    assert_eq!(get(probes, "/livez").await.status, 200);
    assert_eq!(get(page, "/api/state").await.status, 200);
    // The endless response ends only when the old server's runtime is gone.
    let _ = soon(stream.read_to_end(&mut Vec::new())).await;

    tree.kill();
    tree.wait().await;
    until_async("the ports are free", async || {
        [probes, page]
            .iter()
            .all(|addr| std::net::TcpListener::bind(addr).is_ok())
    })
    .await;
}

#[tokio::test]
async fn killed_edge_child_releases_its_port_connections_and_handlers() {
    let system = System::new("test");
    let address = reserved();
    let operate = Operate::attach(&system);
    let handlers = Arc::new(());
    let weak = Arc::downgrade(&handlers);
    let hangs = move || {
        let running = weak.upgrade();
        async move {
            let _running = running;
            std::future::pending::<()>().await;
        }
    };
    let routes = Router::new()
        .route("/", routing::get(async || "done"))
        .route("/hangs", routing::get(hangs));
    let edge = operate.edge("shop").notice(Duration::ZERO);
    let http = edge.child("http", address, move |_| {
        std::future::ready(Ok(routes.clone()))
    });
    let tree = Supervisor::one_for_one("app").child(http);
    let _tree = tree.start(&system).await.unwrap();
    let mut busy = TcpStream::connect(address).await.unwrap();
    let request = b"GET /hangs HTTP/1.1\r\nHost: test\r\n\r\n";
    busy.write_all(request).await.unwrap();
    until_async("the handler runs", async || {
        Arc::strong_count(&handlers) == 2
    })
    .await;

    kill(&system, "/app/http").await;
    until_async("the handler is dropped", async || {
        Arc::strong_count(&handlers) == 1
    })
    .await;
    assert!(soon(busy.read_u8()).await.is_err());
    assert_eq!(get(address, "/").await.body, "done");
    assert!(operate.ready().await.is_ready());
}

mod limits {
    use std::{fs::File, io::Write, process::Command};

    use tokio::net::TcpSocket;
    use treewarden_test_support::skip;

    use super::*;
    use crate::operate::common::{is_child, run_child, serve};

    /// Runs the current test in a process that may open at most `files` files.
    fn run_with_file_limit(files: u32) {
        let ulimit = format!("ulimit -n {files}");
        if !Command::new("sh")
            .args(["-c", &ulimit])
            .status()
            .unwrap()
            .success()
        {
            return skip(&format!("a limit of {files} open files"));
        }
        run_child(|test| {
            let mut shell = Command::new("sh");
            shell.args(["-c", &format!("{ulimit}; exec \"$0\" \"$@\"")]);
            shell.arg(test.get_program()).args(test.get_args());
            *test = shell;
            test
        });
    }

    #[tokio::test]
    async fn probes_respond_despite_two_thousand_idle_and_slow_clients() {
        // The clients need 2000, so the server cannot keep all their connections.
        if !is_child() {
            return run_with_file_limit(2400);
        }
        let (_server, probes, _) = serve(&Operate::attach(&System::new("test")));
        let mut clients = Vec::new();
        for number in 0..2000 {
            let mut client = std::net::TcpStream::connect(probes).unwrap();
            let sent = [
                "",
                "GET /livez HTTP/1.1\r\nHos",
                "GET /livez HTTP/1.1\r\n\r\n",
            ];
            // The server may have evicted it already.
            let _ = client.write_all(sent[number % 3].as_bytes());
            clients.push(client);
            if number % 250 == 0 {
                assert_eq!(get(probes, "/livez").await.status, 200);
            }
        }
        for path in ["/livez", "/metrics"] {
            assert_eq!(get(probes, path).await.status, 200);
        }
    }

    #[tokio::test]
    async fn probes_respond_when_the_process_has_no_free_file_descriptor() {
        if !is_child() {
            return run_with_file_limit(256);
        }
        let (_server, probes, _) = serve(&Operate::attach(&System::new("test")));
        let sockets = [(); 10].map(|()| TcpSocket::new_v4().unwrap());
        let mut files = Vec::new();
        let mut streams = Vec::new();
        files.extend(std::iter::from_fn(|| File::open("/dev/null").ok()));
        // There are more probes than reserved descriptors.
        for socket in sockets {
            let mut stream = socket.connect(probes).await.unwrap();
            stream
                .write_all(b"GET /livez HTTP/1.0\r\n\r\n")
                .await
                .unwrap();
            let mut response = String::new();
            soon(stream.read_to_string(&mut response)).await.unwrap();
            assert!(response.contains("200 OK"), "{response}");
            streams.push(stream);
        }
    }
}
