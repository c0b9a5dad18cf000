//! What `treewarden_cli` offered, used with the types of then. Written by `tests/released/record`, and never by hand.
fn f16(it: treewarden_cli::act::ActError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + std::error::Error + std::fmt::Display { it }
fn f29(it: treewarden_cli::audit::AcceptedError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::error::Error + std::fmt::Display { it }
fn f43(it: treewarden_cli::audit::AuditError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + std::error::Error + std::fmt::Display { it }
fn f54<'this>(_0: &'this treewarden_cli::audit::Report) -> std::string::String { <treewarden_cli::audit::Report>::to_text(_0) }
fn f75(it: treewarden_cli::certs::CertsError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + std::error::Error + std::fmt::Display { it }
fn f95(it: treewarden_cli::chaos::ChaosError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + std::error::Error + std::fmt::Display + std::convert::From<lexopt::Error> { it }
fn f104(it: treewarden_cli::check::CheckError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + std::error::Error + std::fmt::Display { it }
use treewarden_cli::entities::Query as _;
fn f106(it: treewarden_cli::entities::Query) -> std::string::String { it.addr }
fn f107(it: treewarden_cli::entities::Query) -> std::option::Option<std::string::String> { it.kind }
fn f108(it: treewarden_cli::entities::Query) -> std::option::Option<std::string::String> { it.key }
fn f109() -> treewarden_cli::entities::Query { <treewarden_cli::entities::Query>::new() }
fn f110(it: treewarden_cli::entities::Query) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::default::Default { it }
fn f111(_0: & treewarden_cli::entities::Query, _1: & mut (dyn std::io::Write)) -> std::result::Result<(), treewarden_cli::act::ActError> { treewarden_cli::entities::run(_0, _1) }
fn f118(it: treewarden_cli::member::MemberError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + std::error::Error + std::fmt::Display { it }
fn f137(it: treewarden_cli::new::NewError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + std::error::Error + std::fmt::Display { it }
use treewarden_cli::new::write_durable as _;
fn f144(_0: & std::path::Path, _1: & treewarden_cli::new::Source) -> std::result::Result<std::string::String, treewarden_cli::new::NewError> { treewarden_cli::new::write_durable(_0, _1) }
use treewarden_cli::run as _;
fn f145(_0: (impl std::iter::IntoIterator<Item = (impl std::convert::Into<std::ffi::os_str::OsString>)>)) -> std::process::ExitCode { treewarden_cli::run(_0) }
fn f157(it: treewarden_cli::store::StoreError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + std::error::Error + std::fmt::Display + std::convert::From<std::io::Error> + std::convert::From<lexopt::Error> { it }
use treewarden_cli::top::ADDR as _;
fn f159() -> &'static str { treewarden_cli::top::ADDR }
fn f170(it: treewarden_cli::top::TopError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + std::error::Error + std::fmt::Display { it }
use treewarden_cli::top::fetch as _;
fn f171(_0: & treewarden_cli::top::Top) -> std::result::Result<serde_json::value::Value, treewarden_cli::top::TopError> { treewarden_cli::top::fetch(_0) }
use treewarden_cli::top::fetch_all as _;
fn f172(_0: & [treewarden_cli::top::Top]) -> std::vec::Vec<std::result::Result<serde_json::value::Value, treewarden_cli::top::TopError>> { treewarden_cli::top::fetch_all(_0) }
use treewarden_cli::top::render as _;
fn f177(_0: & serde_json::value::Value, _1: & mut treewarden_cli::top::Before) -> std::string::String { treewarden_cli::top::render(_0, _1) }
use treewarden_cli::top::render_all as _;
fn f178(_0: & [treewarden_cli::top::Top], _1: & [std::result::Result<serde_json::value::Value, treewarden_cli::top::TopError>]) -> std::string::String { treewarden_cli::top::render_all(_0, _1) }
fn f194(it: treewarden_cli::voters::VotersError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + std::error::Error + std::fmt::Display + std::convert::From<lexopt::Error> { it }
