//! What `treewarden_placement` offered, used with the types of then. Written by `tests/released/record`, and never by hand.
use treewarden_placement::Item as _;
fn f1(_0: (impl std::convert::Into<std::string::String>), _1: (impl std::convert::Into<std::string::String>), _2: & (impl serde::ser::Serialize)) -> std::result::Result<treewarden_placement::Item, std::string::String> { <treewarden_placement::Item>::new(_0, _1, _2) }
fn f2(_0: treewarden_placement::Item, _1: usize) -> treewarden_placement::Item { <treewarden_placement::Item>::replicas(_0, _1) }
fn f3(it: treewarden_placement::Item) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_placement::KeeperConfig as _;
fn f4(_singleton: treewarden_cluster::singleton::SingletonConfig, _pace: treewarden_placement::Pace) -> treewarden_placement::KeeperConfig { treewarden_placement::KeeperConfig { singleton: _singleton, pace: _pace } }
fn f5(it: treewarden_placement::KeeperConfig) -> treewarden_cluster::singleton::SingletonConfig { it.singleton }
fn f6(it: treewarden_placement::KeeperConfig) -> treewarden_placement::Pace { it.pace }
fn f7(_0: std::time::Duration) -> treewarden_placement::KeeperConfig { <treewarden_placement::KeeperConfig>::new(_0) }
fn f8(_0: treewarden_placement::KeeperConfig, _1: std::sync::Arc<(dyn treewarden::lease::Lease)>) -> treewarden_placement::KeeperOptions { <treewarden_placement::KeeperConfig>::exclusive(_0, _1) }
fn f9(it: treewarden_placement::KeeperConfig) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
fn f10(it: treewarden_placement::KeeperOptions) -> impl std::convert::From<treewarden_placement::KeeperConfig> { it }
use treewarden_placement::KeeperOptions as _;
fn f11(it: treewarden_placement::KeeperOptions) -> treewarden_cluster::singleton::SingletonOptions { it.singleton }
fn f12(it: treewarden_placement::KeeperOptions) -> treewarden_placement::Pace { it.pace }
fn f13(it: treewarden_placement::KeeperOptions) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::convert::From<treewarden_placement::KeeperConfig> { it }
use treewarden_placement::Kinds as _;
fn f14() -> treewarden_placement::Kinds { <treewarden_placement::Kinds>::new() }
fn f15<M: treewarden_remote::RemoteMessage, A: serde::de::DeserializeOwned>(_0: treewarden_placement::Kinds, _1: (impl std::convert::Into<std::sync::Arc<str>>), _2: (impl std::ops::Fn(& str, A) -> treewarden_supervisor::Child + std::marker::Send + std::marker::Sync + 'static)) -> treewarden_placement::Kinds { <treewarden_placement::Kinds>::actor::<M, A>(_0, _1, _2) }
fn f16(_0: treewarden_placement::Kinds, _1: usize) -> treewarden_placement::Kinds { <treewarden_placement::Kinds>::children_max(_0, _1) }
fn f17(it: treewarden_placement::Kinds) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::default::Default + std::fmt::Debug { it }
use treewarden_placement::Pace as _;
fn f18(_settling: std::time::Duration, _starts_max: usize, _started_within: std::time::Duration, _visible_within: std::time::Duration, _retry_after: std::time::Duration) -> treewarden_placement::Pace { treewarden_placement::Pace { settling: _settling, starts_max: _starts_max, started_within: _started_within, visible_within: _visible_within, retry_after: _retry_after } }
fn f19(it: treewarden_placement::Pace) -> std::time::Duration { it.settling }
fn f20(it: treewarden_placement::Pace) -> usize { it.starts_max }
fn f21(it: treewarden_placement::Pace) -> std::time::Duration { it.started_within }
fn f22(it: treewarden_placement::Pace) -> std::time::Duration { it.visible_within }
fn f23(it: treewarden_placement::Pace) -> std::time::Duration { it.retry_after }
fn f24(it: treewarden_placement::Pace) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::default::Default { it }
use treewarden_placement::Refusal as _;
fn f25() -> treewarden_placement::Refusal { treewarden_placement::Refusal::UnknownKind {  } }
fn f26() -> treewarden_placement::Refusal { treewarden_placement::Refusal::BadArguments {  } }
fn f27(_address: treewarden_cluster::groups::Address) -> treewarden_placement::Refusal { treewarden_placement::Refusal::AlreadyRunning { address: _address } }
fn f28(_children_max: usize) -> treewarden_placement::Refusal { treewarden_placement::Refusal::TooMany { children_max: _children_max } }
fn f29() -> treewarden_placement::Refusal { treewarden_placement::Refusal::Draining {  } }
fn f30() -> treewarden_placement::Refusal { treewarden_placement::Refusal::Cordoned {  } }
fn f31() -> treewarden_placement::Refusal { treewarden_placement::Refusal::Outdated {  } }
fn f32(_reason: std::string::String) -> treewarden_placement::Refusal { treewarden_placement::Refusal::Failed { reason: _reason } }
fn f33(it: treewarden_placement::Refusal) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + serde::ser::Serialize + std::fmt::Display + std::error::Error { it }
fn f34<'de>(it: treewarden_placement::Refusal) -> impl serde::de::Deserialize<'de> { it }
use treewarden_placement::StartError as _;
fn f35(_0: treewarden_placement::Refusal) -> treewarden_placement::StartError { treewarden_placement::StartError::Refused { 0: _0 } }
fn f36(_error: std::string::String) -> treewarden_placement::StartError { treewarden_placement::StartError::Arguments { error: _error } }
fn f37(_0: treewarden_remote::RemoteAskError) -> treewarden_placement::StartError { treewarden_placement::StartError::NoAnswer { 0: _0 } }
fn f38(it: treewarden_placement::StartError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::fmt::Display + std::error::Error { it }
use treewarden_placement::cordon as _;
async fn f39(_0: & treewarden_cluster::Node, _1: & str) -> std::result::Result<(), treewarden_cluster::agent::CallError> { treewarden_placement::cordon(_0, _1).await }
use treewarden_placement::drain as _;
async fn f40(_0: & treewarden_cluster::Node, _1: std::time::Duration) -> std::result::Result<usize, treewarden_cluster::agent::CallError> { treewarden_placement::drain(_0, _1).await }
use treewarden_placement::host as _;
fn f41(_0: (impl std::convert::Into<std::sync::Arc<str>>), _1: std::sync::Arc<treewarden_cluster::Node>, _2: treewarden_placement::Kinds) -> treewarden_supervisor::Child { treewarden_placement::host(_0, _1, _2) }
use treewarden_placement::keeper as _;
fn f42(_0: (impl std::convert::Into<std::sync::Arc<str>>), _1: std::sync::Arc<treewarden_cluster::Node>, _2: (impl std::convert::Into<treewarden_placement::KeeperOptions>), _3: std::vec::Vec<treewarden_placement::Item>) -> treewarden_supervisor::Child { treewarden_placement::keeper(_0, _1, _2, _3) }
use treewarden_placement::singleton as _;
use treewarden_placement::singleton::child as _;
use treewarden_placement::start as _;
async fn f43<M: treewarden_remote::RemoteMessage>(_0: & treewarden_cluster::Node, _1: & treewarden_membership::NodeId, _2: & str, _3: & str, _4: & (impl serde::ser::Serialize), _5: std::time::Duration) -> std::result::Result<treewarden_remote::RemoteRef<M>, treewarden_placement::StartError> { treewarden_placement::start::<M>(_0, _1, _2, _3, _4, _5).await }
use treewarden_placement::stop as _;
async fn f44(_0: & treewarden_cluster::Node, _1: & treewarden_membership::NodeId, _2: & str, _3: std::time::Duration) -> std::result::Result<bool, treewarden_remote::RemoteAskError> { treewarden_placement::stop(_0, _1, _2, _3).await }
use treewarden_placement::uncordon as _;
async fn f45(_0: & treewarden_cluster::Node) -> std::result::Result<(), treewarden_cluster::agent::CallError> { treewarden_placement::uncordon(_0).await }
