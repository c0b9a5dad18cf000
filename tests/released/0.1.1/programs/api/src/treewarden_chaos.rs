//! What `treewarden_chaos` offered, used with the types of then. Written by `tests/released/record`, and never by hand.
use treewarden_chaos::BeginError as _;
fn f1() -> treewarden_chaos::BeginError { treewarden_chaos::BeginError::Off {  } }
fn f2(_0: std::string::String) -> treewarden_chaos::BeginError { treewarden_chaos::BeginError::Refused { 0: _0 } }
fn f3(it: treewarden_chaos::BeginError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::fmt::Display + std::error::Error { it }
use treewarden_chaos::Begun as _;
fn f4(it: treewarden_chaos::Begun) -> treewarden_chaos::FaultId { it.id }
fn f5(it: treewarden_chaos::Begun) -> std::string::String { it.text }
fn f6(it: treewarden_chaos::Begun) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_chaos::Chaos as _;
fn f7(_0: & treewarden_runtime::System, _1: treewarden_chaos::Settings) -> treewarden_chaos::Chaos { <treewarden_chaos::Chaos>::attach(_0, _1) }
fn f8<'this, G: std::marker::Send + 'static>(_0: &'this treewarden_chaos::Chaos, _1: (impl std::convert::Into<std::string::String>), _2: (impl std::convert::Into<std::string::String>), _3: (impl std::ops::Fn() -> G + std::marker::Send + std::marker::Sync + 'static)) { <treewarden_chaos::Chaos>::add::<G>(_0, _1, _2, _3) }
fn f9<'this>(_0: &'this treewarden_chaos::Chaos) -> bool { <treewarden_chaos::Chaos>::is_on(_0) }
fn f10<'this>(_0: &'this treewarden_chaos::Chaos, _1: & treewarden_chaos::Order, _2: & str) -> std::result::Result<treewarden_chaos::Begun, treewarden_chaos::BeginError> { <treewarden_chaos::Chaos>::begin(_0, _1, _2) }
fn f11<'this>(_0: &'this treewarden_chaos::Chaos, _1: & treewarden_chaos::Order) -> std::result::Result<std::string::String, treewarden_chaos::BeginError> { <treewarden_chaos::Chaos>::plan(_0, _1) }
fn f12<'this>(_0: &'this treewarden_chaos::Chaos, _1: treewarden_chaos::FaultId) -> bool { <treewarden_chaos::Chaos>::end(_0, _1) }
fn f13<'this>(_0: &'this treewarden_chaos::Chaos) -> usize { <treewarden_chaos::Chaos>::end_all(_0) }
fn f14<'this>(_0: &'this treewarden_chaos::Chaos) -> std::vec::Vec<std::string::String> { <treewarden_chaos::Chaos>::active(_0) }
fn f15<'this>(_0: &'this treewarden_chaos::Chaos, _1: treewarden_cluster::NodeConfig) -> treewarden_cluster::NodeConfig { <treewarden_chaos::Chaos>::gated(_0, _1) }
fn f16<'this>(_0: &'this treewarden_chaos::Chaos, _1: & treewarden_cluster::Node) { <treewarden_chaos::Chaos>::node(_0, _1) }
fn f17<'this>(_0: &'this treewarden_chaos::Chaos, _1: & str, _2: (impl treewarden_persistence::storage::Storage)) -> std::boxed::Box<(dyn treewarden_persistence::storage::Storage)> { <treewarden_chaos::Chaos>::storage(_0, _1, _2) }
fn f18(it: treewarden_chaos::Chaos) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_chaos::Experiment as _;
fn f19(_0: (impl std::convert::AsRef<std::path::Path>)) -> std::result::Result<treewarden_chaos::Experiment, treewarden_chaos::experiment::FileError> { <treewarden_chaos::Experiment>::from_file(_0) }
fn f20(_0: & str) -> std::result::Result<treewarden_chaos::Experiment, treewarden_chaos::FieldError> { <treewarden_chaos::Experiment>::from_toml(_0) }
fn f21<'this>(_0: &'this treewarden_chaos::Experiment) -> std::result::Result<std::string::String, treewarden_chaos::experiment::RunError> { <treewarden_chaos::Experiment>::plan(_0) }
fn f22<'this>(_0: &'this treewarden_chaos::Experiment, _1: & str, _2: & mut (dyn std::ops::FnMut(& str))) -> std::result::Result<treewarden_chaos::experiment::Report, treewarden_chaos::experiment::RunError> { <treewarden_chaos::Experiment>::run(_0, _1, _2) }
fn f23<'this>(_0: &'this treewarden_chaos::Experiment) -> &'this str { <treewarden_chaos::Experiment>::name(_0) }
fn f24(_0: treewarden_chaos::Experiment, _1: u64) -> treewarden_chaos::Experiment { <treewarden_chaos::Experiment>::seed(_0, _1) }
fn f25<N: std::convert::Into<std::string::String>>(_0: treewarden_chaos::Experiment, _1: (impl std::iter::IntoIterator<Item = (std::option::Option<std::string::String>,N,)>)) -> std::result::Result<treewarden_chaos::Experiment, std::string::String> { <treewarden_chaos::Experiment>::at::<N>(_0, _1) }
fn f26(_0: treewarden_chaos::Experiment, _1: u32) -> treewarden_chaos::Experiment { <treewarden_chaos::Experiment>::faster(_0, _1) }
fn f27(it: treewarden_chaos::Experiment) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_chaos::FaultId as _;
fn f28(it: treewarden_chaos::FaultId) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::cmp::PartialOrd + std::cmp::Ord + std::hash::Hash + std::fmt::Display { it }
use treewarden_chaos::FieldError as _;
fn f29(_line: std::option::Option<usize>, _field: std::string::String, _why: std::string::String) -> treewarden_chaos::FieldError { treewarden_chaos::FieldError { line: _line, field: _field, why: _why } }
fn f30(it: treewarden_chaos::FieldError) -> std::option::Option<usize> { it.line }
fn f31(it: treewarden_chaos::FieldError) -> std::string::String { it.field }
fn f32(it: treewarden_chaos::FieldError) -> std::string::String { it.why }
fn f33(it: treewarden_chaos::FieldError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::fmt::Display + std::error::Error { it }
use treewarden_chaos::Monkey as _;
fn f34(_0: std::vec::Vec<treewarden_chaos::Experiment>) -> treewarden_chaos::Monkey { <treewarden_chaos::Monkey>::new(_0) }
fn f35(_0: treewarden_chaos::Monkey, _1: treewarden_chaos::Window) -> treewarden_chaos::Monkey { <treewarden_chaos::Monkey>::window(_0, _1) }
fn f36(_0: treewarden_chaos::Monkey, _1: std::time::Duration) -> treewarden_chaos::Monkey { <treewarden_chaos::Monkey>::every(_0, _1) }
fn f37(_0: treewarden_chaos::Monkey, _1: u64) -> treewarden_chaos::Monkey { <treewarden_chaos::Monkey>::seed(_0, _1) }
fn f38(_0: treewarden_chaos::Monkey, _1: u32) -> treewarden_chaos::Monkey { <treewarden_chaos::Monkey>::times(_0, _1) }
fn f39<'this>(_0: &'this treewarden_chaos::Monkey, _1: & str, _2: & mut (dyn std::ops::FnMut(& str)), _3: & mut (dyn std::ops::FnMut(treewarden_chaos::experiment::Report))) -> std::result::Result<(), treewarden_chaos::MonkeyError> { <treewarden_chaos::Monkey>::run(_0, _1, _2, _3) }
fn f40(it: treewarden_chaos::Monkey) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug { it }
use treewarden_chaos::MonkeyError as _;
fn f41() -> treewarden_chaos::MonkeyError { treewarden_chaos::MonkeyError::Nothing {  } }
fn f42(_0: treewarden_chaos::experiment::RunError) -> treewarden_chaos::MonkeyError { treewarden_chaos::MonkeyError::Run { 0: _0 } }
fn f43(it: treewarden_chaos::MonkeyError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::fmt::Display + std::error::Error { it }
use treewarden_chaos::Order as _;
fn f44(it: treewarden_chaos::Order) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::str::FromStr<Err = treewarden_chaos::FieldError> + std::fmt::Display + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq { it }
use treewarden_chaos::Settings as _;
fn f45() -> treewarden_chaos::Settings { <treewarden_chaos::Settings>::on() }
fn f46() -> treewarden_chaos::Settings { <treewarden_chaos::Settings>::off() }
fn f47() -> std::result::Result<treewarden_chaos::Settings, treewarden_chaos::SettingsError> { <treewarden_chaos::Settings>::from_env() }
fn f48(_0: treewarden_chaos::Settings, _1: usize) -> treewarden_chaos::Settings { <treewarden_chaos::Settings>::faults_max(_0, _1) }
fn f49(_0: treewarden_chaos::Settings, _1: std::time::Duration) -> treewarden_chaos::Settings { <treewarden_chaos::Settings>::time_max(_0, _1) }
fn f50(_0: treewarden_chaos::Settings, _1: f64) -> treewarden_chaos::Settings { <treewarden_chaos::Settings>::share_max(_0, _1) }
fn f51(it: treewarden_chaos::Settings) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_chaos::SettingsError as _;
fn f52(it: treewarden_chaos::SettingsError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::fmt::Display + std::error::Error { it }
use treewarden_chaos::Window as _;
fn f53<'this>(_0: &'this treewarden_chaos::Window) -> bool { <treewarden_chaos::Window>::is_open(_0) }
fn f54(it: treewarden_chaos::Window) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::fmt::Display + std::str::FromStr<Err = treewarden_chaos::WindowError> { it }
use treewarden_chaos::WindowError as _;
fn f55() -> treewarden_chaos::WindowError { treewarden_chaos::WindowError }
fn f56(it: treewarden_chaos::WindowError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::fmt::Display + std::error::Error { it }
use treewarden_chaos::experiment as _;
use treewarden_chaos::experiment::Conclusion as _;
fn f57() -> treewarden_chaos::experiment::Conclusion { treewarden_chaos::experiment::Conclusion::Held {  } }
fn f58(_0: std::string::String) -> treewarden_chaos::experiment::Conclusion { treewarden_chaos::experiment::Conclusion::Failed { 0: _0 } }
fn f59(_0: std::string::String) -> treewarden_chaos::experiment::Conclusion { treewarden_chaos::experiment::Conclusion::Inconclusive { 0: _0 } }
fn f60(it: treewarden_chaos::experiment::Conclusion) { match it { treewarden_chaos::experiment::Conclusion::Held { .. } => {}, treewarden_chaos::experiment::Conclusion::Failed { .. } => {}, treewarden_chaos::experiment::Conclusion::Inconclusive { .. } => {} } }
fn f61(it: treewarden_chaos::experiment::Conclusion) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + serde::ser::Serialize + std::fmt::Display { it }
use treewarden_chaos::experiment::Experiment as _;
use treewarden_chaos::experiment::FaultReport as _;
fn f62(it: treewarden_chaos::experiment::FaultReport) -> std::string::String { it.order }
fn f63(it: treewarden_chaos::experiment::FaultReport) -> std::string::String { it.node }
fn f64(it: treewarden_chaos::experiment::FaultReport) -> std::string::String { it.text }
fn f65(it: treewarden_chaos::experiment::FaultReport) -> std::time::Duration { it.at }
fn f66(it: treewarden_chaos::experiment::FaultReport) -> std::time::Duration { it.lasts }
fn f67(it: treewarden_chaos::experiment::FaultReport) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + serde::ser::Serialize { it }
use treewarden_chaos::experiment::FileError as _;
fn f68(_path: std::path::PathBuf, _source: std::io::Error) -> treewarden_chaos::experiment::FileError { treewarden_chaos::experiment::FileError::Unreadable { path: _path, source: _source } }
fn f69(_path: std::path::PathBuf, _wrong: treewarden_chaos::FieldError) -> treewarden_chaos::experiment::FileError { treewarden_chaos::experiment::FileError::Wrong { path: _path, wrong: _wrong } }
fn f70(it: treewarden_chaos::experiment::FileError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + std::fmt::Display + std::error::Error { it }
use treewarden_chaos::experiment::MeasureReport as _;
fn f71(it: treewarden_chaos::experiment::MeasureReport) -> std::string::String { it.name }
fn f72(it: treewarden_chaos::experiment::MeasureReport) -> std::string::String { it.measure }
fn f73(it: treewarden_chaos::experiment::MeasureReport) -> std::string::String { it.bound }
fn f74(it: treewarden_chaos::experiment::MeasureReport) -> std::option::Option<treewarden_chaos::experiment::Spread> { it.before }
fn f75(it: treewarden_chaos::experiment::MeasureReport) -> std::option::Option<treewarden_chaos::experiment::Spread> { it.during }
fn f76(it: treewarden_chaos::experiment::MeasureReport) -> std::option::Option<treewarden_chaos::experiment::Spread> { it.after }
fn f77(it: treewarden_chaos::experiment::MeasureReport) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + serde::ser::Serialize { it }
use treewarden_chaos::experiment::Moment as _;
fn f78(it: treewarden_chaos::experiment::Moment) -> f64 { it.at_seconds }
fn f79(it: treewarden_chaos::experiment::Moment) -> std::string::String { it.node }
fn f80(it: treewarden_chaos::experiment::Moment) -> std::string::String { it.kind }
fn f81(it: treewarden_chaos::experiment::Moment) -> std::string::String { it.path }
fn f82(it: treewarden_chaos::experiment::Moment) -> std::string::String { it.text }
fn f83(it: treewarden_chaos::experiment::Moment) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + serde::ser::Serialize { it }
use treewarden_chaos::experiment::Report as _;
fn f84(it: treewarden_chaos::experiment::Report) -> std::string::String { it.name }
fn f85(it: treewarden_chaos::experiment::Report) -> treewarden_chaos::experiment::Conclusion { it.verdict }
fn f86(it: treewarden_chaos::experiment::Report) -> std::string::String { it.story }
fn f87(it: treewarden_chaos::experiment::Report) -> std::vec::Vec<std::string::String> { it.roles }
fn f88(it: treewarden_chaos::experiment::Report) -> std::vec::Vec<std::string::String> { it.hints_given }
fn f89(it: treewarden_chaos::experiment::Report) -> std::string::String { it.solution }
fn f90(it: treewarden_chaos::experiment::Report) -> std::string::String { it.begun }
fn f91(it: treewarden_chaos::experiment::Report) -> std::string::String { it.by }
fn f92(it: treewarden_chaos::experiment::Report) -> u64 { it.seed }
fn f93(it: treewarden_chaos::experiment::Report) -> std::collections::btree_map::BTreeMap<std::string::String, std::string::String> { it.nodes }
fn f94(it: treewarden_chaos::experiment::Report) -> std::time::Duration { it.took }
fn f95(it: treewarden_chaos::experiment::Report) -> std::vec::Vec<treewarden_chaos::experiment::FaultReport> { it.faults }
fn f96(it: treewarden_chaos::experiment::Report) -> std::vec::Vec<treewarden_chaos::experiment::MeasureReport> { it.measures }
fn f97(it: treewarden_chaos::experiment::Report) -> std::collections::btree_map::BTreeMap<std::string::String, bool> { it.events_expected }
fn f98(it: treewarden_chaos::experiment::Report) -> std::option::Option<std::time::Duration> { it.noticed_after }
fn f99(it: treewarden_chaos::experiment::Report) -> std::option::Option<std::time::Duration> { it.well_again_after }
fn f100(it: treewarden_chaos::experiment::Report) -> std::collections::btree_map::BTreeMap<std::string::String, u64> { it.lost }
fn f101(it: treewarden_chaos::experiment::Report) -> std::vec::Vec<treewarden_chaos::experiment::Moment> { it.events }
fn f102(it: treewarden_chaos::experiment::Report) -> u64 { it.events_left_out }
fn f103<'this>(_0: &'this treewarden_chaos::experiment::Report) -> std::string::String { <treewarden_chaos::experiment::Report>::to_json(_0) }
fn f104<'this>(_0: &'this treewarden_chaos::experiment::Report) -> std::string::String { <treewarden_chaos::experiment::Report>::to_markdown(_0) }
fn f105<'this>(_0: &'this treewarden_chaos::experiment::Report) -> bool { <treewarden_chaos::experiment::Report>::has_held(_0) }
fn f106(it: treewarden_chaos::experiment::Report) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + serde::ser::Serialize { it }
use treewarden_chaos::experiment::RunError as _;
fn f107(_window: std::string::String) -> treewarden_chaos::experiment::RunError { treewarden_chaos::experiment::RunError::Closed { window: _window } }
fn f108(_node: std::string::String, _why: std::string::String) -> treewarden_chaos::experiment::RunError { treewarden_chaos::experiment::RunError::Away { node: _node, why: _why } }
fn f109(_node: std::string::String) -> treewarden_chaos::experiment::RunError { treewarden_chaos::experiment::RunError::Off { node: _node } }
fn f110(_node: std::string::String) -> treewarden_chaos::experiment::RunError { treewarden_chaos::experiment::RunError::Busy { node: _node } }
fn f111(it: treewarden_chaos::experiment::RunError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::fmt::Display + std::error::Error { it }
use treewarden_chaos::experiment::Spread as _;
fn f112(_min: f64, _max: f64) -> treewarden_chaos::experiment::Spread { treewarden_chaos::experiment::Spread { min: _min, max: _max } }
fn f113(it: treewarden_chaos::experiment::Spread) -> f64 { it.min }
fn f114(it: treewarden_chaos::experiment::Spread) -> f64 { it.max }
fn f115(it: treewarden_chaos::experiment::Spread) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + serde::ser::Serialize { it }
use treewarden_chaos::experiment::show_reports as _;
fn f116(_0: & treewarden_runtime::System, _1: (impl std::convert::Into<std::path::PathBuf>)) { treewarden_chaos::experiment::show_reports(_0, _1) }
