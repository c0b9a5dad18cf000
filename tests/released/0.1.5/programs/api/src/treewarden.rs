//! What `treewarden` offered, used with the types of then. Written by `tests/released/record`, and never by hand.
fn f9(it: treewarden::HealthProblem) -> std::option::Option<(std::string::String,std::string::String,)> { it.action }
fn f13(_0: treewarden::HealthProblem, _1: (impl std::convert::Into<std::string::String>), _2: (impl std::convert::Into<std::string::String>)) -> treewarden::HealthProblem { <treewarden::HealthProblem>::with_action(_0, _1, _2) }
use treewarden::app::EntityChange as _;
use treewarden::app::FeedHandler as _;
use treewarden::app::SqlInbox as _;
use treewarden::app::SqlMessage as _;
use treewarden::app::SqlSender as _;
use treewarden::runtime::BlockingAskError as _;
use treewarden::runtime::BlockingTellError as _;
fn f99() -> treewarden::testkit::NodeFault { treewarden::testkit::NodeFault::NoTcp {  } }
fn f100(_0: usize) -> treewarden::testkit::NodeFault { treewarden::testkit::NodeFault::NoTcpTo { 0: _0 } }
fn f107(_0: std::time::Duration) -> treewarden::testkit::NodeFault { treewarden::testkit::NodeFault::DatabaseSlow { 0: _0 } }
fn f108() -> treewarden::testkit::NodeFault { treewarden::testkit::NodeFault::NoDatabase {  } }
fn f109() -> treewarden::testkit::NodeFault { treewarden::testkit::NodeFault::NoDatabasePool {  } }
async fn f158<'this, T: std::marker::Send + 'static>(_0: &'this treewarden::testkit::TestCluster<T>, _1: usize) -> std::result::Result<treewarden::testkit::TestCluster<T>, treewarden_runtime::Failure> where T:  { <treewarden::testkit::TestCluster<T>>::start_copy(_0, _1).await }
fn f177<'this>(_0: &'this treewarden::testkit::TestDatabase, _1: std::time::Duration) { <treewarden::testkit::TestDatabase>::set_latency(_0, _1) }
fn f178<'this>(_0: &'this treewarden::testkit::TestDatabase, _1: i64) { <treewarden::testkit::TestDatabase>::step_clock(_0, _1) }
