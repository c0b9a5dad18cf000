//! What `treewarden_testkit` offered, used with the types of then. Written by `tests/released/record`, and never by hand.
use treewarden_testkit::LogCapture as _;
fn f62(_0: tracing_core::metadata::Level) -> treewarden_testkit::LogCapture { <treewarden_testkit::LogCapture>::start(_0) }
fn f63<'this>(_0: &'this treewarden_testkit::LogCapture) -> std::vec::Vec<treewarden_testkit::Logged> { <treewarden_testkit::LogCapture>::take(_0) }
fn f64<'this>(_0: &'this treewarden_testkit::LogCapture) -> std::vec::Vec<treewarden_testkit::Logged> { <treewarden_testkit::LogCapture>::lines(_0) }
fn f65(it: treewarden_testkit::LogCapture) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug { it }
use treewarden_testkit::Logged as _;
fn f66(it: treewarden_testkit::Logged) -> tracing_core::metadata::Level { it.level }
fn f67(it: treewarden_testkit::Logged) -> std::string::String { it.target }
fn f68(it: treewarden_testkit::Logged) -> std::string::String { it.message }
fn f69(it: treewarden_testkit::Logged) -> std::string::String { it.fields }
fn f70(it: treewarden_testkit::Logged) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::fmt::Display + tracing_core::field::Visit { it }
use treewarden_testkit::subscribe as _;
fn f106(_0: (impl tracing_core::subscriber::Subscriber + std::marker::Send + std::marker::Sync + 'static)) -> tracing_core::dispatcher::DefaultGuard { treewarden_testkit::subscribe(_0) }
