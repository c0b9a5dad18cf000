//! The token that protects the dashboard's read API.

use treewarden_operate::Operate;
use treewarden_runtime::System;

use crate::common::{anywhere, ask, get};

const TOKEN: &str = "s3cret-s3cret-s3cret";

#[tokio::test]
async fn required_token_protects_the_api_but_not_the_probes() {
    let operate = Operate::attach(&System::new("test"));
    // As an editor on Windows saves it.
    let listen = anywhere()
        .token(format!("\u{feff}{TOKEN}\r\n"))
        .require_token();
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
