//! A multi-tenant AI chat: streamed answers, tools that need approval, quotas, unique logins, monthly
//! billing, webhooks and erasure. Its model is a fake that repeats the question.
//!
//! Run it, and open <http://127.0.0.1:8080>. The same program runs on PostgreSQL and under
//! `treewarden dev`. Start reading at `chat.rs`. It has no authentication.

mod chat;
mod http;
mod model;
mod service;
mod tenant;
mod user;

use std::process::ExitCode;

use treewarden::app::App;

#[tokio::main]
async fn main() -> ExitCode {
    App::run("assistant", async |app| {
        Ok(http::routes(service::build(app)?))
    })
    .await
}
