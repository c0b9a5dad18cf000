//! Operator actions over HTTP and in a browser: their availability, authorization and audit trail.

use std::net::SocketAddr;

use serde_json::{Value, json};
use treewarden_operate::{
    Cursor, Operate,
    logs::{Logs, Scope},
};
use treewarden_runtime::{Action, ActionOrder, System};
use treewarden_supervisor::Tree;
use treewarden_testkit::LogCapture;

use crate::common::{Answer, Order, ask, authorization, get, serve, shop, tell, worker};

/// Posts an action, with the header lines in `head` in addition to the standard ones.
async fn order(addr: SocketAddr, head: &str, order: &Value) -> Answer {
    let body = order.to_string();
    let length = body.len();
    let head = format!(
        "POST /api/actions HTTP/1.1\r\nConnection: close\r\nContent-Type: application/json\r\nContent-Length: {length}\r\n{head}\r\n"
    );
    ask(addr, &format!("{head}{body}")).await
}

fn own(addr: SocketAddr) -> String {
    format!(
        "Host: {addr}\r\nTreewarden-Action: 1\r\n{}",
        authorization(addr)
    )
}

fn state_of(tree: &Tree, path: &str) -> String {
    let nodes = tree.read().flat_map(|slice| slice.nodes);
    let state = nodes
        .filter(|node| *node.path == *path)
        .map(|node| node.state);
    state
        .last()
        .map_or_else(|| "gone".into(), |state| state.to_string())
}

fn events(operate: &Operate, kind: &str) -> Vec<String> {
    let events = operate.events(Cursor::default()).events;
    let events = events.iter().filter(|event| event.kind == kind);
    events
        .map(|event| format!("{} {}", event.path, event.text))
        .collect()
}

#[tokio::test]
async fn stop_and_start_of_a_child_are_recorded_with_the_operator() {
    let system = System::new("test");
    let operate = Operate::attach(&system);
    let tree = shop(&system).await;
    let (_server, _, page) = serve(&operate);
    let offered = get(page, "/api/actions?path=/app/mail").await;
    let offered: Value = serde_json::from_str(&offered.body).expect("it is JSON");
    let verbs: Vec<_> = offered["actions"]
        .as_array()
        .expect("a list")
        .iter()
        .collect();
    assert_eq!(
        (verbs[0]["verb"].as_str(), verbs[1]["verb"].as_str()),
        (Some("restart"), Some("stop"))
    );
    assert!(
        verbs[0]["effect"]
            .as_str()
            .is_some_and(|effect| effect.contains("Its siblings keep running"))
    );

    let stop = json!({ "path": "/app/mail", "verb": "stop", "by": "eve\n" });
    let answer = order(page, &own(page), &stop).await;
    assert_eq!(answer.status, 200, "{answer:?}");
    assert_eq!(state_of(&tree, "/app/mail"), "stopped");
    assert_eq!(events(&operate, "action.begun"), ["/app/mail stop, by eve"]);
    assert_eq!(
        events(&operate, "action.done"),
        ["/app/mail stop, by eve: was stopped by hand"]
    );
    // A second stop fails, and the response lists the available actions.
    let answer = order(page, &own(page), &stop).await;
    assert_eq!(answer.status, 404);
    assert!(
        answer.body.contains("available actions: start"),
        "{}",
        answer.body
    );
    let start = json!({ "path": "/app/mail", "verb": "start", "by": "eve" });
    assert_eq!(order(page, &own(page), &start).await.status, 200);
    tell(&tree, "mail", Order::Work).await;
    assert_eq!(state_of(&tree, "/app/mail"), "running");
}

#[tokio::test]
async fn result_of_a_run_needs_the_access_of_an_action() {
    let (_server, _, page) = serve(&Operate::attach(&System::new("test")));
    for (head, status) in [(own(page), 410), (format!("Host: {page}\r\n"), 401)] {
        let request =
            format!("POST /api/actions/wait?run=7 HTTP/1.1\r\nConnection: close\r\n{head}\r\n");
        assert_eq!(ask(page, &request).await.status, status);
    }
}

#[tokio::test]
async fn a_dynamic_child_and_a_whole_subtree_can_be_stopped() {
    let system = System::new("test");
    let operate = Operate::attach(&system);
    let tree = shop(&system).await;
    let sessions = tree.supervisor("sessions").expect("it is there");
    let session = sessions
        .start_child(worker("session"))
        .await
        .expect("it starts");
    let by = || treewarden_runtime::ActionOrder::by("eve");
    operate
        .act(session.path(), "stop", by())
        .await
        .expect("it is stopped");
    assert!(operate.actions(session.path()).is_empty());
    operate
        .act("/app/carts", "restart", by())
        .await
        .expect("it is restarted");
    tell(&tree, "carts/a", Order::Work).await;
    assert!(
        operate.actions("/app").is_empty(),
        "a tree belongs to no supervisor"
    );
}

#[tokio::test]
async fn cross_origin_action_is_rejected_and_logged() {
    let system = System::new("test");
    let operate = Operate::attach(&system);
    let tree = shop(&system).await;
    let (_server, _, page) = serve(&operate);
    let stop = json!({ "path": "/app/mail", "verb": "stop", "by": "eve" });
    let host = format!("Host: {page}\r\n{}", authorization(page));
    for (head, status) in [
        // The requests that a cross-origin form and a cross-origin script would send.
        (host.clone(), 403),
        (
            format!("{host}Treewarden-Action: 1\r\nOrigin: http://evil.example\r\n"),
            403,
        ),
        // DNS rebinding: the attacker's host name resolves to this machine.
        (
            "Host: evil.example\r\nOrigin: http://evil.example\r\nTreewarden-Action: 1\r\n"
                .to_owned(),
            421,
        ),
        // A request through a proxy without TLS.
        (format!("{}X-Forwarded-For: 10.0.0.9\r\n", own(page)), 403),
    ] {
        let answer = order(page, &head, &stop).await;
        assert_eq!(answer.status, status, "{head}{answer:?}");
    }
    // The CORS preflight that a browser sends before it lets a page set the header.
    let asked = format!(
        "OPTIONS /api/actions HTTP/1.1\r\n{host}Origin: http://evil.example\r\nAccess-Control-Request-Method: POST\r\n\
         Access-Control-Request-Headers: treewarden-action\r\nConnection: close\r\n\r\n"
    );
    let answer = ask(page, &asked).await;
    assert!(
        !answer
            .head
            .to_ascii_lowercase()
            .contains("access-control-allow")
    );
    assert_eq!(state_of(&tree, "/app/mail"), "running");
    assert_eq!(events(&operate, "action.refused").len(), 2, "by reason");
    assert!(events(&operate, "action.begun").is_empty());
}

#[tokio::test]
async fn invalid_action_request_is_rejected_with_a_reason() {
    let system = System::new("test");
    let operate = Operate::attach(&system);
    let (_server, _, page) = serve(&operate);
    for (order_, status, why) in [
        (json!({ "path": "/app" }), 422, "verb"),
        (
            json!({ "path": "/app", "verb": "stop", "force": true }),
            422,
            "force",
        ),
        (
            json!({ "path": "/gone", "verb": "stop" }),
            404,
            "nothing can",
        ),
        (
            json!({ "path": "x".repeat(20_000), "verb": "stop" }),
            413,
            "length limit",
        ),
    ] {
        let answer = order(page, &own(page), &order_).await;
        assert_eq!(answer.status, status, "{answer:?}");
        assert!(answer.body.contains(why), "{answer:?}");
    }
}

#[tokio::test]
async fn application_authorizes_actions_on_its_dashboard() {
    let system = System::new("test");
    let operate = Operate::attach(&system);
    let _tree = shop(&system).await;
    let who = |head: &axum::http::HeaderMap| Some(head.get("x-user")?.to_str().ok()?.to_owned());
    let application = axum::Router::new()
        .nest("/all/", operate.page_router([]))
        .nest("/ops/", operate.page_router_for([], who));
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0")
        .await
        .expect("there is a port");
    let addr = listener.local_addr().expect("it has one");
    tokio::spawn(async move { axum::serve(listener, application).await });
    let restart =
        json!({ "path": "/app/mail", "verb": "restart", "by": "somebody else" }).to_string();
    let send = async |path: &str, user: &str| {
        let length = restart.len();
        let request = format!(
            "POST {path}api/actions HTTP/1.1\r\n{}{user}Content-Type: application/json\r\nContent-Length: {length}\r\nConnection: close\r\n\r\n{restart}",
            own(addr)
        );
        ask(addr, &request).await.status
    };
    assert_eq!(send("/all/", "X-User: eve\r\n").await, 403);
    assert_eq!(send("/ops/", "").await, 401);
    assert_eq!(send("/ops/", "X-User: eve\r\n").await, 200);
    assert_eq!(
        events(&operate, "action.begun"),
        ["/app/mail restart, by eve"]
    );
}

#[tokio::test]
async fn operator_changes_a_log_level_and_ends_the_change_early() {
    let system = System::new("test");
    let operate = Operate::attach(&system);
    let logs = Logs::builder("shop").to(std::io::sink()).start();
    let logs = logs.expect("it starts");
    logs.register(&system);
    let effect = || {
        let offered = operate.actions("log").pop();
        offered.map(|action| action.effect)
    };
    let act = async |value: &str| {
        let order = treewarden_runtime::ActionOrder::by("eve").value(value);
        let said = operate.act("log", "level", order).await;
        said.map_err(|error| error.to_string())
    };
    let said = act("/app/payments=debug 10m").await;
    assert_eq!(said.as_deref(), Ok("writes up to debug for 10m"));
    assert_eq!(
        logs.changes()[0].scope,
        Scope::Subtree("/app/payments".into())
    );
    let told = effect().expect("it is offered");
    assert!(
        told.contains("Changed at present: /app/payments=debug."),
        "{told}"
    );
    assert!(act("/app/payments=default").await.is_ok() && logs.changes().is_empty());
    for wrong in [
        "",
        "debug",
        "/app=",
        "/app=loud",
        "/app=3",
        "/app=debug soon",
        "=debug",
        "/app=default",
    ] {
        assert!(act(wrong).await.is_err(), "{wrong}");
    }
}

#[tokio::test]
async fn description_of_an_action_does_not_make_it_read_only() {
    let system = System::new("test");
    system.actions().add(|| {
        let effect = "Deletes the user. Changes nothing.";
        let delete = Action::new("users", "delete", effect, async |_| Ok(String::new()));
        Some(vec![delete])
    });
    let operate = Operate::attach(&system);
    let (_server, _, page) = serve(&operate);

    for (path, is_read_only) in [("users", false), ("/", true)] {
        let offered = get(page, &format!("/api/actions?path={path}")).await;
        let offered: Value = serde_json::from_str(&offered.body).expect("it is JSON");
        assert_eq!(
            offered["actions"][0]["is_read_only"], is_read_only,
            "{path}"
        );
    }
}

#[tokio::test]
async fn json_form_of_an_action_is_recorded_like_the_action() {
    let system = System::new("test");
    system.actions().add(|| {
        let action = |verb| Action::new("entities/users", verb, "", async |_| Ok("secret".into()));
        let hidden =
            ["keys.json", "progress", "progress.json"].map(|verb| action(verb).for_programs());
        Some([action("keys")].into_iter().chain(hidden).collect())
    });
    let operate = Operate::attach(&system);
    let log = LogCapture::start(tracing::Level::INFO);

    for verb in ["progress.json", "keys.json"] {
        let acting = operate.act("entities/users", verb, ActionOrder::by("eve"));
        assert_eq!(acting.await.unwrap(), "secret");
    }
    let log = format!("{log:?}");
    assert!(log.contains("keys, by eve"), "{log}");
    assert!(
        !log.contains("progress") && !log.contains("secret"),
        "{log}"
    );
}
