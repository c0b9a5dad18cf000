//! What `treewarden_postgres` offered, used with the types of then. Written by `tests/released/record`, and never by hand.
async fn f7<'this>(_0: &'this treewarden_postgres::Address) -> std::option::Option<std::net::IpAddr> { <treewarden_postgres::Address>::local_ip(_0).await }
use treewarden_postgres::SHOW_WARNINGS as _;
fn f18() -> &'static str { treewarden_postgres::SHOW_WARNINGS }
use treewarden_postgres::ends_session as _;
fn f20(_0: & tokio_postgres::error::Error) -> bool { treewarden_postgres::ends_session(_0) }
