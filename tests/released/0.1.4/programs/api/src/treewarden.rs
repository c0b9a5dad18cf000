//! What `treewarden` offered, used with the types of then. Written by `tests/released/record`, and never by hand.
use treewarden::app::Broadcast as _;
use treewarden::app::Broadcasts as _;
use treewarden::app::BulkCounts as _;
use treewarden::app::History as _;
use treewarden::app::HistoryPage as _;
use treewarden::app::KeyError as _;
use treewarden::app::Repeatable as _;
use treewarden::app::Selection as _;
use treewarden::app::prelude::Broadcast as _;
use treewarden::app::prelude::BulkCounts as _;
use treewarden::app::prelude::Selection as _;
use treewarden::chaos::experiment::Preview as _;
use treewarden::operate::address as _;
use treewarden::operate::address::deserialize as _;
use treewarden::operate::address::parse as _;
use treewarden::operate::address::serialize as _;
use treewarden::operate::report_progress as _;
fn f107(_0: treewarden::testkit::Simulation, _1: std::ops::Range<u64>) -> treewarden::testkit::Simulation { <treewarden::testkit::Simulation>::seed_range(_0, _1) }
fn f113() { <treewarden::testkit::Simulation>::forbid_panics() }
async fn f156<'this, T: std::marker::Send + 'static>(_0: &'this mut treewarden::testkit::TestCluster<T>, _1: std::time::Duration, _2: (impl std::ops::AsyncFn(& T) -> std::result::Result<(), treewarden_runtime::Failure>)) where T:  { <treewarden::testkit::TestCluster<T>>::harsh_faults(_0, _1, _2).await }
fn f162(_0: treewarden::testkit::TestClusterBuilder, _1: (impl std::convert::Into<std::string::String>)) -> treewarden::testkit::TestClusterBuilder { <treewarden::testkit::TestClusterBuilder>::cluster_on_postgres(_0, _1) }
fn f170<'this>(_0: &'this treewarden::testkit::TestDatabase) -> u64 { <treewarden::testkit::TestDatabase>::requests(_0) }
