//! What `treewarden_postgres` offered, used with the types of then. Written by `tests/released/record`, and never by hand.
use treewarden_postgres::Address as _;
fn f1(_0: & str) -> std::result::Result<treewarden_postgres::Address, treewarden_postgres::AddressError> { <treewarden_postgres::Address>::parse(_0) }
fn f2(_0: treewarden_postgres::Address, _1: std::time::Duration) -> treewarden_postgres::Address { <treewarden_postgres::Address>::default_connect_timeout(_0, _1) }
fn f3<'this>(_0: &'this treewarden_postgres::Address) -> &'this str { <treewarden_postgres::Address>::place(_0) }
fn f4<'this>(_0: &'this treewarden_postgres::Address) -> std::result::Result<(), treewarden_postgres::AddressError> { <treewarden_postgres::Address>::check_files(_0) }
async fn f5<'this>(_0: &'this treewarden_postgres::Address) -> std::result::Result<tokio_postgres::Client, treewarden_postgres::ConnectError> { <treewarden_postgres::Address>::connect(_0).await }
fn f6(it: treewarden_postgres::Address) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_postgres::AddressError as _;
fn f7(it: treewarden_postgres::AddressError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::error::Error + std::fmt::Display { it }
use treewarden_postgres::ConnectError as _;
fn f8<'this>(_0: &'this treewarden_postgres::ConnectError) -> treewarden_postgres::ConnectErrorKind { <treewarden_postgres::ConnectError>::kind(_0) }
fn f9(it: treewarden_postgres::ConnectError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::error::Error + std::fmt::Display { it }
use treewarden_postgres::ConnectErrorKind as _;
fn f10() -> treewarden_postgres::ConnectErrorKind { treewarden_postgres::ConnectErrorKind::Transient {  } }
fn f11() -> treewarden_postgres::ConnectErrorKind { treewarden_postgres::ConnectErrorKind::Certificate {  } }
fn f12() -> treewarden_postgres::ConnectErrorKind { treewarden_postgres::ConnectErrorKind::Denied {  } }
fn f13() -> treewarden_postgres::ConnectErrorKind { treewarden_postgres::ConnectErrorKind::Other {  } }
fn f14(it: treewarden_postgres::ConnectErrorKind) { match it { treewarden_postgres::ConnectErrorKind::Transient { .. } => {}, treewarden_postgres::ConnectErrorKind::Certificate { .. } => {}, treewarden_postgres::ConnectErrorKind::Denied { .. } => {}, treewarden_postgres::ConnectErrorKind::Other { .. } => {} } }
fn f15(it: treewarden_postgres::ConnectErrorKind) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::cmp::PartialOrd + std::cmp::Ord { it }
use treewarden_postgres::describe as _;
fn f16(_0: & tokio_postgres::error::Error) -> std::string::String { treewarden_postgres::describe(_0) }
use treewarden_postgres::is_transient as _;
fn f17(_0: & tokio_postgres::error::Error) -> bool { treewarden_postgres::is_transient(_0) }
