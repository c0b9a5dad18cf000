//! The steps of an edge's graceful shutdown.

use std::{
    net::SocketAddr,
    sync::{Arc, Mutex},
    time::Duration,
};

use axum::{Router, extract::State, http::StatusCode, routing::get, serve::Listener};
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::TcpStream,
    sync::Semaphore,
    task::JoinHandle,
    time::timeout,
};
use treewarden_operate::{Operate, edge::Edge};
use treewarden_runtime::{Actor, ActorRef, Context, Failure, MessageContext, Reply, System};
use treewarden_supervisor::{Child, Supervisor, TaskContext};
use treewarden_test_support::{DEADLINE, soon, until_async};

async fn serve(edge: &Edge, router: Router) -> (SocketAddr, JoinHandle<std::io::Result<()>>) {
    let port = edge.listen("127.0.0.1:0").await.unwrap();
    let address = port.local_addr().unwrap();
    let server = axum::serve(port, router.layer(edge.layer())).with_graceful_shutdown(edge.left());
    (address, tokio::spawn(server.into_future()))
}

async fn ask(stream: &mut TcpStream) -> String {
    stream
        .write_all(b"GET / HTTP/1.1\r\nhost: test\r\n\r\n")
        .await
        .unwrap();
    let mut answer = String::new();
    let mut buffer = [0; 1024];
    while !answer.ends_with("done") {
        let read = timeout(DEADLINE, stream.read(&mut buffer))
            .await
            .unwrap()
            .unwrap();
        assert!(read > 0, "the connection ended: {answer:?}");
        answer += std::str::from_utf8(&buffer[..read]).unwrap();
    }
    answer.to_lowercase()
}

#[tokio::test]
async fn leaving_edge_keeps_serving_and_closes_after_each_response() {
    let told = Arc::new(Mutex::new(Vec::new()));
    let of_leaving = told.clone();
    let of_answers = told.clone();
    let edge = Edge::new()
        .notice(Duration::from_secs(3600))
        .on_leave(move || of_leaving.lock().unwrap().push("leaves".to_owned()))
        .on_answer(move |status, _| of_answers.lock().unwrap().push(status.to_string()));
    let (address, server) = serve(&edge, Router::new().route("/", get(async || "done"))).await;
    let mut kept = TcpStream::connect(address).await.unwrap();
    let mut idle = TcpStream::connect(address).await.unwrap();
    assert!(!ask(&mut kept).await.contains("connection: close"));

    let leaving = tokio::spawn({
        let edge = edge.clone();
        async move { edge.leave().await }
    });
    until_async("the edge is leaving", async || edge.is_leaving()).await;
    // New connections are also served and then closed, as are those without a request so far.
    let mut new = TcpStream::connect(address).await.unwrap();
    for stream in [&mut new, &mut kept, &mut idle] {
        assert!(ask(stream).await.contains("connection: close"));
        assert_eq!(
            stream.read(&mut [0; 1]).await.unwrap(),
            0,
            "and it is closed"
        );
    }
    // A second call without notice continues where the first one was cancelled.
    leaving.abort();
    let left = soon(edge.clone().notice(Duration::ZERO).leave()).await;
    assert_eq!(left.connections_left, 0);
    timeout(DEADLINE, server).await.unwrap().unwrap().unwrap();
    assert!(
        TcpStream::connect(address).await.is_err(),
        "the port is closed"
    );
    assert_eq!(
        *told.lock().unwrap(),
        ["200", "leaves", "200", "200", "200"]
    );
}

#[tokio::test]
async fn drain_times_out_but_a_running_request_gets_its_response() {
    let edge = Edge::new()
        .notice(Duration::ZERO)
        .drain_timeout(Duration::from_millis(300));
    let [arrived, goes_on] = [(); 2].map(|()| Arc::new(Semaphore::new(0)));
    let slow = {
        let arrived = arrived.clone();
        let goes_on = goes_on.clone();
        move || {
            let arrived = arrived.clone();
            let goes_on = goes_on.clone();
            async move {
                arrived.add_permits(1);
                goes_on.acquire().await.unwrap().forget();
                "done"
            }
        }
    };
    let (address, server) = serve(&edge, Router::new().route("/", get(slow))).await;
    let _silent = TcpStream::connect(address).await.unwrap();
    let asking =
        tokio::spawn(async move { ask(&mut TcpStream::connect(address).await.unwrap()).await });
    let came = timeout(DEADLINE, arrived.acquire()).await;
    came.unwrap().unwrap().forget();
    // Both connections stay open until the edge has left.
    let left = soon(edge.leave()).await;
    assert_eq!(left.connections_left, 2);
    goes_on.add_permits(1);
    assert!(
        timeout(DEADLINE, asking)
            .await
            .unwrap()
            .unwrap()
            .starts_with("http/1.1 200")
    );
    timeout(DEADLINE, server).await.unwrap().unwrap().unwrap();
}

#[tokio::test]
async fn request_id_is_in_the_context_and_the_response() {
    let edge = Edge::new();
    let number = async || {
        let context = MessageContext::inherited().ok_or(StatusCode::INTERNAL_SERVER_ERROR)?;
        let id = context
            .request_id()
            .ok_or(StatusCode::INTERNAL_SERVER_ERROR)?;
        Ok::<_, StatusCode>(format!("id {id} done"))
    };
    let (address, _server) = serve(&edge, Router::new().route("/", get(number))).await;
    let answer = ask(&mut TcpStream::connect(address).await.unwrap()).await;
    let (head, body) = answer.split_once("\r\n\r\n").unwrap();
    let id = body.split(' ').nth(1).unwrap();
    assert!(head.contains(&format!("x-request-id: {id}")), "{answer}");
}

#[tokio::test]
async fn server_child_finishes_its_requests_before_the_tree_stops() {
    let system = System::new("test");
    let operate = Operate::attach(&system);
    let edge = operate.edge("shop").notice(Duration::ZERO);
    let [arrived, goes_on] = [(); 2].map(|()| Arc::new(Semaphore::new(0)));
    let routes = {
        let arrived = arrived.clone();
        let goes_on = goes_on.clone();
        move |_: TaskContext| {
            let arrived = arrived.clone();
            let goes_on = goes_on.clone();
            let handler = move || {
                let arrived = arrived.clone();
                let goes_on = goes_on.clone();
                async move {
                    arrived.add_permits(1);
                    goes_on.acquire().await.unwrap().forget();
                    "done"
                }
            };
            std::future::ready(Ok(Router::new().route("/", get(handler))))
        }
    };
    let http = edge.child("http", "127.0.0.1:0", routes);
    let tree = Supervisor::one_for_one("shop").child(http);
    let tree = tree.start(&system).await.unwrap();
    assert!(operate.ready().await.is_ready());
    let address = edge.address().unwrap();
    let asking =
        tokio::spawn(async move { ask(&mut TcpStream::connect(address).await.unwrap()).await });
    let came = timeout(DEADLINE, arrived.acquire()).await;
    came.unwrap().unwrap().forget();

    let stopping = tokio::spawn(async move { tree.shutdown().await });
    until_async("it is not ready", async || {
        !operate.ready().await.is_ready()
    })
    .await;
    goes_on.add_permits(1);
    let answer = timeout(DEADLINE, asking).await.unwrap().unwrap();
    assert!(answer.starts_with("http/1.1 200"), "{answer}");
    assert!(answer.contains("connection: close"), "{answer}");
    let report = timeout(DEADLINE, stopping).await.unwrap().unwrap();
    assert!(report.is_clean(), "{report}");
}

#[tokio::test]
async fn a_server_in_a_tree_is_ready_again_after_a_restart() {
    let system = System::new("test");
    let operate = Operate::attach(&system);
    let edge = operate.edge("shop").notice(Duration::ZERO);
    let routes = async |_| Ok(Router::new().route("/", get(async || "done")));
    let http = edge.child("http", "127.0.0.1:0", routes);
    let tree = Supervisor::one_for_one("shop").child(http);
    let tree = tree.start(&system).await.unwrap();
    for _ in 0..2 {
        tree.terminate_child("http").await.unwrap();
        assert!(!operate.ready().await.is_ready());
        tree.restart_child("http").await.unwrap();
        assert!(operate.ready().await.is_ready());
        let mut stream = TcpStream::connect(edge.address().unwrap()).await.unwrap();
        let answer = ask(&mut stream).await;
        assert!(!answer.contains("connection: close"), "{answer}");
    }
}

#[tokio::test]
async fn route_can_read_the_address_of_its_client() {
    use axum::extract::ConnectInfo;
    let peer = async |ConnectInfo(peer): ConnectInfo<std::net::SocketAddr>| format!("{peer} done");
    let edge = Edge::new();
    let http = edge.child("http", "127.0.0.1:0", move |_| async move {
        Ok(Router::new().route("/", get(peer)))
    });
    let system = System::new("test");
    let _tree = Supervisor::one_for_one("shop")
        .child(http)
        .start(&system)
        .await
        .unwrap();
    let mut stream = TcpStream::connect(edge.address().unwrap()).await.unwrap();
    let answer = ask(&mut stream).await;
    assert!(
        answer.contains(&stream.local_addr().unwrap().to_string()),
        "{answer}"
    );
}

#[tokio::test]
async fn address_in_use_is_named_in_the_start_error() {
    let taken = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = taken.local_addr().unwrap();
    let http = Edge::new().child("http", address, async |_| Ok(Router::new()));
    let tree = Supervisor::one_for_one("shop").child(http);
    let error = tree.start(&System::new("test")).await.unwrap_err();
    let error = error.to_string();
    assert!(
        error.contains(&format!("cannot listen on {address}")),
        "{error}"
    );
}

#[tokio::test]
async fn server_receives_its_siblings_and_a_wrong_name_fails_the_start() {
    struct Greeter;
    impl Actor for Greeter {
        type Msg = Reply<&'static str>;
        type Error = Failure;
        async fn handle(&mut self, reply: Self::Msg, _: &mut Context<Self>) -> Result<(), Failure> {
            reply.send("done");
            Ok(())
        }
    }
    async fn greet(State(greeter): State<ActorRef<Reply<&'static str>>>) -> &'static str {
        greeter.ask(|reply| reply).await.unwrap()
    }
    let system = System::new("test");
    let edge = Operate::attach(&system).edge("shop").notice(Duration::ZERO);
    let tree = |name| {
        let http = edge
            .using(name)
            .child("http", "127.0.0.1:0", async |_, greeter| {
                Ok(Router::new().route("/", get(greet)).with_state(greeter))
            });
        let greeter = Child::actor("greeter", |_| async { Ok(Greeter) });
        Supervisor::one_for_one("shop").child(greeter).child(http)
    };
    let wrong = tree("greter").start(&system).await.unwrap_err().to_string();
    assert!(wrong.contains("greter"), "{wrong}");
    let tree = tree("greeter").start(&system).await.unwrap();
    let mut stream = TcpStream::connect(edge.address().unwrap()).await.unwrap();
    assert!(ask(&mut stream).await.starts_with("http/1.1 200"));
    drop(stream);
    let report = tree.shutdown().await;
    assert!(report.is_clean(), "{report}");
}

#[tokio::test]
async fn tracestate_is_forwarded_with_a_valid_traceparent() {
    let forwarded = async || {
        let (mut of_edge, mut of_layer) = Default::default();
        treewarden_operate::edge::trace_headers(&mut of_edge);
        treewarden_runtime::http::outgoing_headers(&mut of_layer);
        assert_eq!(of_edge.get("tracestate"), of_layer.get("tracestate"));
        of_edge
            .get("tracestate")
            .map(|state| state.as_bytes().to_vec())
            .unwrap_or_default()
    };
    let routes = Router::new().route("/", get(forwarded));
    let routes = routes.layer(treewarden_runtime::http::RequestLayer::new());
    let (with_edge, _server) = serve(&Edge::new(), routes.clone()).await;
    let port = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let without_edge = port.local_addr().unwrap();
    tokio::spawn(axum::serve(port, routes).into_future());

    let valid = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01";
    let too_long = format!("d={}", "x".repeat(510));
    for (parent, expected) in [(valid, "a=1,b=2,c=3"), ("invalid", "")] {
        let request = format!(
            "GET / HTTP/1.0\r\ntraceparent: {parent}\r\ntracestate: a=1, b=2\r\ntracestate: c=3,{too_long}\r\n\r\n"
        );
        for address in [with_edge, without_edge] {
            assert_eq!(crate::common::ask(address, &request).await.body, expected);
        }
    }
}
