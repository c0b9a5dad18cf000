//! The token that protects the dashboard's API.

use treewarden_operate::{Operate, token_file};
use treewarden_runtime::System;
use treewarden_test_support::until;
use treewarden_testkit::LogCapture;

use crate::common::{anywhere, ask, get, reserved};

const TOKEN: &str = "s3cret-s3cret-s3cret";

#[tokio::test]
async fn given_token_protects_the_api_but_not_the_probes() {
    let operate = Operate::attach(&System::new("test"));
    // As an editor on Windows saves it.
    let listen = anywhere().token(format!("\u{feff}{TOKEN}\r\n"));
    assert!(!format!("{listen:?}").contains("s3cret"));
    let server = operate.serve(listen).unwrap();
    let page = server.page_addr().unwrap();
    let status = async |request: &str, token: &str| {
        let head = format!("Host: localhost\r\nConnection: close\r\nAuthorization: Bearer {token}");
        ask(page, &format!("{request} HTTP/1.1\r\n{head}\r\n\r\n"))
            .await
            .status
    };
    for path in ["state", "events", "audit", "actions", "stream"] {
        let path = format!("/api/{path}");
        assert_eq!(get(page, &path).await.status, 401, "{path}");
        assert_eq!(status(&format!("GET {path}"), &TOKEN[1..]).await, 401);
        assert_eq!(status(&format!("HEAD {path}"), TOKEN).await, 200);
    }
    assert_eq!(status("POST /api/actions", "").await, 401);
    for addr in [page, server.probes_addr()] {
        assert_eq!(get(addr, "/livez").await.status, 200);
        assert_eq!(get(addr, "/metrics").await.status, 200);
    }
}

#[tokio::test]
async fn requiring_an_unusable_token_is_an_error() {
    let operate = Operate::attach(&System::new("test"));
    for listen in [
        anywhere(),
        anywhere().token("s3cret"),
        anywhere().token(format!("ä{TOKEN}")),
    ] {
        let error = operate
            .serve(listen.require_token())
            .unwrap_err()
            .to_string();
        assert!(
            error.contains("Listen::token") && !error.contains("s3cret"),
            "{error}"
        );
    }
}

#[tokio::test]
async fn token_is_generated_kept_in_its_file_and_never_logged() {
    let logs = LogCapture::start(tracing::Level::INFO);
    let operate = Operate::attach(&System::new("test"));
    let page = reserved();
    let server = operate.serve(anywhere().page(page)).unwrap();
    let token = token_file::read(page.port()).unwrap();

    let anonymous = "GET /api/state HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n";
    assert_eq!(ask(page, anonymous).await.status, 401);
    assert_eq!(get(page, "/api/state").await.status, 200);
    let logged = format!("{:?}", logs.lines());
    assert!(
        logged.contains(".token") && !logged.contains(&token),
        "{logged}"
    );

    std::fs::remove_file(token_file::path(page.port())).unwrap();
    let is_back = || token_file::read(page.port()).as_ref() == Some(&token);
    until("the file is written again", is_back).await;
    server.stop().await;
}

#[tokio::test]
async fn dashboard_stays_closed_if_its_token_cannot_be_written() {
    let logs = LogCapture::start(tracing::Level::INFO);
    let operate = Operate::attach(&System::new("test"));
    let page = reserved();
    operate.serve(anywhere()).unwrap().stop().await;

    // Even root cannot write to a directory.
    let file = token_file::path(page.port());
    let _ = std::fs::remove_file(&file);
    std::fs::create_dir(&file).unwrap();
    let server = operate.serve(anywhere().page(page));
    std::fs::remove_dir(&file).unwrap();

    let server = server.unwrap();
    assert_eq!(server.page_addr(), None);
    assert!(std::net::TcpStream::connect(page).is_err());
    assert_eq!(get(server.probes_addr(), "/livez").await.status, 200);
    assert!(format!("{:?}", logs.lines()).contains("the dashboard is closed"));
}
