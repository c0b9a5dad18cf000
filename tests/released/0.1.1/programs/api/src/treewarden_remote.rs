//! What `treewarden_remote` offered, used with the types of then. Written by `tests/released/record`, and never by hand.
use treewarden_remote::CodecError as _;
fn f1(_bytes_max: usize) -> treewarden_remote::CodecError { treewarden_remote::CodecError::TooLarge { bytes_max: _bytes_max } }
fn f2(_0: std::string::String) -> treewarden_remote::CodecError { treewarden_remote::CodecError::Failed { 0: _0 } }
fn f3(it: treewarden_remote::CodecError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::fmt::Display + std::error::Error { it }
use treewarden_remote::DeliveryError as _;
fn f4() -> treewarden_remote::DeliveryError { treewarden_remote::DeliveryError::HasReply {  } }
fn f5(_attempts: u32, _reason: treewarden_remote::RemoteAskError) -> treewarden_remote::DeliveryError { treewarden_remote::DeliveryError::NotHandled { attempts: _attempts, reason: _reason } }
fn f6(_attempts: u32, _reason: treewarden_remote::RemoteAskError) -> treewarden_remote::DeliveryError { treewarden_remote::DeliveryError::Unknown { attempts: _attempts, reason: _reason } }
fn f7<'this>(_0: &'this treewarden_remote::DeliveryError) -> bool { <treewarden_remote::DeliveryError>::is_safe_to_retry(_0) }
fn f8(it: treewarden_remote::DeliveryError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::fmt::Display + std::error::Error { it }
use treewarden_remote::Directory as _;
fn f9<'this, This: treewarden_remote::Directory>(_0: &'this This, _1: & treewarden_membership::NodeId) -> treewarden_remote::Location { <This as treewarden_remote::Directory>::locate(_0, _1) }
use treewarden_remote::ExposeError as _;
fn f10(_name: std::sync::Arc<str>) -> treewarden_remote::ExposeError { treewarden_remote::ExposeError::NameTaken { name: _name } }
fn f11(_name: std::sync::Arc<str>) -> treewarden_remote::ExposeError { treewarden_remote::ExposeError::NotExposed { name: _name } }
fn f12(_bytes: usize) -> treewarden_remote::ExposeError { treewarden_remote::ExposeError::NameLength { bytes: _bytes } }
fn f13(it: treewarden_remote::ExposeError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::fmt::Display + std::error::Error { it }
use treewarden_remote::KEY_BYTES as _;
fn f14() -> usize { treewarden_remote::KEY_BYTES }
use treewarden_remote::Lane as _;
fn f15() -> treewarden_remote::Lane { treewarden_remote::Lane::Control {  } }
fn f16() -> treewarden_remote::Lane { treewarden_remote::Lane::Data {  } }
fn f17() -> treewarden_remote::Lane { treewarden_remote::Lane::Bulk {  } }
fn f18(it: treewarden_remote::Lane) { match it { treewarden_remote::Lane::Control { .. } => {}, treewarden_remote::Lane::Data { .. } => {}, treewarden_remote::Lane::Bulk { .. } => {} } }
fn f19() -> [treewarden_remote::Lane; 3] { <treewarden_remote::Lane>::ALL }
fn f20(it: treewarden_remote::Lane) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::default::Default + std::cmp::PartialEq + std::cmp::Eq + std::cmp::PartialOrd + std::cmp::Ord + std::hash::Hash + serde::ser::Serialize { it }
fn f21<'de>(it: treewarden_remote::Lane) -> impl serde::de::Deserialize<'de> { it }
use treewarden_remote::LinkConfig as _;
fn f22(_message_bytes_max: usize, _window: treewarden_remote::Window, _queue_bytes_max: usize, _asks_max: usize, _channels_max: usize, _connect_timeout: std::time::Duration, _handshakes_max: usize, _ping_interval: std::time::Duration, _silence_max: std::time::Duration, _frame_timeout: std::time::Duration, _backoff_min: std::time::Duration, _backoff_max: std::time::Duration, _close_timeout: std::time::Duration) -> treewarden_remote::LinkConfig { treewarden_remote::LinkConfig { message_bytes_max: _message_bytes_max, window: _window, queue_bytes_max: _queue_bytes_max, asks_max: _asks_max, channels_max: _channels_max, connect_timeout: _connect_timeout, handshakes_max: _handshakes_max, ping_interval: _ping_interval, silence_max: _silence_max, frame_timeout: _frame_timeout, backoff_min: _backoff_min, backoff_max: _backoff_max, close_timeout: _close_timeout } }
fn f23(it: treewarden_remote::LinkConfig) -> usize { it.message_bytes_max }
fn f24(it: treewarden_remote::LinkConfig) -> treewarden_remote::Window { it.window }
fn f25(it: treewarden_remote::LinkConfig) -> usize { it.queue_bytes_max }
fn f26(it: treewarden_remote::LinkConfig) -> usize { it.asks_max }
fn f27(it: treewarden_remote::LinkConfig) -> usize { it.channels_max }
fn f28(it: treewarden_remote::LinkConfig) -> std::time::Duration { it.connect_timeout }
fn f29(it: treewarden_remote::LinkConfig) -> usize { it.handshakes_max }
fn f30(it: treewarden_remote::LinkConfig) -> std::time::Duration { it.ping_interval }
fn f31(it: treewarden_remote::LinkConfig) -> std::time::Duration { it.silence_max }
fn f32(it: treewarden_remote::LinkConfig) -> std::time::Duration { it.frame_timeout }
fn f33(it: treewarden_remote::LinkConfig) -> std::time::Duration { it.backoff_min }
fn f34(it: treewarden_remote::LinkConfig) -> std::time::Duration { it.backoff_max }
fn f35(it: treewarden_remote::LinkConfig) -> std::time::Duration { it.close_timeout }
fn f36<'this>(_0: &'this treewarden_remote::LinkConfig) -> std::result::Result<(), treewarden_remote::LinkConfigError> { <treewarden_remote::LinkConfig>::validate(_0) }
fn f37(it: treewarden_remote::LinkConfig) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::default::Default { it }
use treewarden_remote::LinkConfigError as _;
fn f38(_bytes: usize) -> treewarden_remote::LinkConfigError { treewarden_remote::LinkConfigError::MessageBytes { bytes: _bytes } }
fn f39(_field: &'static str) -> treewarden_remote::LinkConfigError { treewarden_remote::LinkConfigError::Zero { field: _field } }
fn f40() -> treewarden_remote::LinkConfigError { treewarden_remote::LinkConfigError::SilenceNotAbovePing {  } }
fn f41() -> treewarden_remote::LinkConfigError { treewarden_remote::LinkConfigError::BackoffMaxBelowMin {  } }
fn f42(it: treewarden_remote::LinkConfigError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::fmt::Display + std::error::Error { it }
use treewarden_remote::LinkCount as _;
fn f43() -> treewarden_remote::LinkCount { treewarden_remote::LinkCount::LinksDialed {  } }
fn f44() -> treewarden_remote::LinkCount { treewarden_remote::LinkCount::LinksAccepted {  } }
fn f45() -> treewarden_remote::LinkCount { treewarden_remote::LinkCount::DialsFailed {  } }
fn f46() -> treewarden_remote::LinkCount { treewarden_remote::LinkCount::CallsLost {  } }
fn f47() -> treewarden_remote::LinkCount { treewarden_remote::LinkCount::LinksLost {  } }
fn f48() -> treewarden_remote::LinkCount { treewarden_remote::LinkCount::RulesBroken {  } }
fn f49() -> treewarden_remote::LinkCount { treewarden_remote::LinkCount::FramesTooSlow {  } }
fn f50() -> treewarden_remote::LinkCount { treewarden_remote::LinkCount::MessagesUnsent {  } }
fn f51() -> treewarden_remote::LinkCount { treewarden_remote::LinkCount::MessagesNacked {  } }
fn f52() -> treewarden_remote::LinkCount { treewarden_remote::LinkCount::MessagesMisdirected {  } }
fn f53() -> treewarden_remote::LinkCount { treewarden_remote::LinkCount::MessagesUndecodable {  } }
fn f54() -> treewarden_remote::LinkCount { treewarden_remote::LinkCount::MessagesRefused {  } }
fn f55() -> treewarden_remote::LinkCount { treewarden_remote::LinkCount::MessagesDiscarded {  } }
fn f56() -> treewarden_remote::LinkCount { treewarden_remote::LinkCount::DuplicatesDropped {  } }
fn f57() -> treewarden_remote::LinkCount { treewarden_remote::LinkCount::RepliesLate {  } }
fn f58() -> treewarden_remote::LinkCount { treewarden_remote::LinkCount::RepliesUnsent {  } }
fn f59() -> [treewarden_remote::LinkCount; 16] { <treewarden_remote::LinkCount>::ALL }
fn f60(_0: treewarden_remote::LinkCount) -> &'static str { <treewarden_remote::LinkCount>::kind(_0) }
fn f61(it: treewarden_remote::LinkCount) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::hash::Hash { it }
use treewarden_remote::LinkCounters as _;
fn f62<'this>(_0: &'this treewarden_remote::LinkCounters, _1: treewarden_remote::LinkCount) -> u64 { <treewarden_remote::LinkCounters>::count(_0, _1) }
fn f63<'this>(_0: &'this treewarden_remote::LinkCounters, _1: treewarden_remote::Refusal) -> u64 { <treewarden_remote::LinkCounters>::refused(_0, _1) }
fn f64<'this>(_0: &'this treewarden_remote::LinkCounters, _1: treewarden_remote::Refusal) -> u64 { <treewarden_remote::LinkCounters>::was_refused(_0, _1) }
fn f65<'this>(_0: &'this treewarden_remote::LinkCounters) -> u64 { <treewarden_remote::LinkCounters>::asks_in_hand(_0) }
fn f66(it: treewarden_remote::LinkCounters) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::default::Default + std::fmt::Debug { it }
use treewarden_remote::LinkIdentity as _;
fn f67(_id: treewarden_membership::NodeId, _cluster: std::string::String, _keys: treewarden_remote::LinkKeys) -> treewarden_remote::LinkIdentity { treewarden_remote::LinkIdentity { id: _id, cluster: _cluster, keys: _keys } }
fn f68(it: treewarden_remote::LinkIdentity) -> treewarden_membership::NodeId { it.id }
fn f69(it: treewarden_remote::LinkIdentity) -> std::string::String { it.cluster }
fn f70(it: treewarden_remote::LinkIdentity) -> treewarden_remote::LinkKeys { it.keys }
fn f71(it: treewarden_remote::LinkIdentity) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug { it }
use treewarden_remote::LinkKeys as _;
fn f72(_0: (impl std::iter::IntoIterator<Item = [u8; 32]>)) -> treewarden_remote::LinkKeys { <treewarden_remote::LinkKeys>::derive(_0) }
fn f73(it: treewarden_remote::LinkKeys) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_remote::Links as _;
fn f74(_0: (impl treewarden_cluster::transport::Transport + 'static), _1: treewarden_remote::LinkIdentity, _2: treewarden_remote::LinkConfig, _3: std::sync::Arc<(dyn treewarden_remote::Directory)>) -> std::result::Result<treewarden_remote::Links, treewarden_remote::LinksError> { <treewarden_remote::Links>::start(_0, _1, _2, _3) }
fn f75<'this>(_0: &'this treewarden_remote::Links) -> std::net::SocketAddr { <treewarden_remote::Links>::local_addr(_0) }
fn f76<'this, M: treewarden_remote::RemoteMessage>(_0: &'this treewarden_remote::Links, _1: & str, _2: & treewarden_runtime::ActorRef<M>) -> std::result::Result<(), treewarden_remote::ExposeError> { <treewarden_remote::Links>::expose::<M>(_0, _1, _2) }
fn f77<'this, W: treewarden_remote::RemoteMessage, M: std::convert::From<W> + std::marker::Send + 'static>(_0: &'this treewarden_remote::Links, _1: & str, _2: & treewarden_runtime::ActorRef<M>) -> std::result::Result<(), treewarden_remote::ExposeError> { <treewarden_remote::Links>::expose_also::<W, M>(_0, _1, _2) }
fn f78<'this>(_0: &'this treewarden_remote::Links, _1: & str) -> bool { <treewarden_remote::Links>::withdraw(_0, _1) }
fn f79<'this, M: treewarden_remote::RemoteMessage>(_0: &'this treewarden_remote::Links, _1: & treewarden_membership::NodeId, _2: & str) -> treewarden_remote::RemoteRef<M> { <treewarden_remote::Links>::remote::<M>(_0, _1, _2) }
fn f80<'this>(_0: &'this treewarden_remote::Links) -> &'this treewarden_remote::LinkCounters { <treewarden_remote::Links>::counters(_0) }
fn f81<'this>(_0: &'this treewarden_remote::Links, _1: & treewarden_membership::NodeId) { <treewarden_remote::Links>::node_down(_0, _1) }
fn f82<'this>(_0: &'this treewarden_remote::Links, _1: & treewarden_membership::NodeId) { <treewarden_remote::Links>::node_superseded(_0, _1) }
fn f83<'this>(_0: &'this treewarden_remote::Links, _1: & treewarden_membership::NodeId) { <treewarden_remote::Links>::node_unreachable(_0, _1) }
fn f84<'this>(_0: &'this treewarden_remote::Links, _1: & treewarden_membership::NodeId) { <treewarden_remote::Links>::node_reachable(_0, _1) }
fn f85<'this>(_0: &'this treewarden_remote::Links, _1: treewarden_membership::NodeId) { <treewarden_remote::Links>::begin_boot(_0, _1) }
fn f86<'this>(_0: &'this treewarden_remote::Links) { <treewarden_remote::Links>::break_all(_0) }
fn f87<'this>(_0: &'this treewarden_remote::Links, _1: treewarden_remote::LinkKeys) { <treewarden_remote::Links>::set_keys(_0, _1) }
async fn f88<'this>(_0: &'this treewarden_remote::Links) { <treewarden_remote::Links>::shutdown(_0).await }
fn f89(it: treewarden_remote::Links) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug { it }
use treewarden_remote::LinksError as _;
fn f90(_0: treewarden_remote::LinkConfigError) -> treewarden_remote::LinksError { treewarden_remote::LinksError::Config { 0: _0 } }
fn f91(_0: std::io::Error) -> treewarden_remote::LinksError { treewarden_remote::LinksError::Io { 0: _0 } }
fn f92(it: treewarden_remote::LinksError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + std::fmt::Display + std::error::Error { it }
fn f93(it: std::io::Error) -> impl std::convert::From<treewarden_remote::LinksError> { it }
use treewarden_remote::Location as _;
fn f94(_0: std::net::SocketAddr) -> treewarden_remote::Location { treewarden_remote::Location::At { 0: _0 } }
fn f95() -> treewarden_remote::Location { treewarden_remote::Location::Unknown {  } }
fn f96() -> treewarden_remote::Location { treewarden_remote::Location::Down {  } }
fn f97(it: treewarden_remote::Location) { match it { treewarden_remote::Location::At { .. } => {}, treewarden_remote::Location::Unknown { .. } => {}, treewarden_remote::Location::Down { .. } => {} } }
fn f98(it: treewarden_remote::Location) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_remote::OpenRefusal as _;
fn f99() -> treewarden_remote::OpenRefusal { treewarden_remote::OpenRefusal::UnknownTarget {  } }
fn f100() -> treewarden_remote::OpenRefusal { treewarden_remote::OpenRefusal::WrongType {  } }
fn f101(_takes: u32) -> treewarden_remote::OpenRefusal { treewarden_remote::OpenRefusal::WrongVersion { takes: _takes } }
fn f102(it: treewarden_remote::OpenRefusal) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::hash::Hash + serde::ser::Serialize { it }
fn f103<'de>(it: treewarden_remote::OpenRefusal) -> impl serde::de::Deserialize<'de> { it }
use treewarden_remote::PROTOCOL as _;
fn f104() -> u8 { treewarden_remote::PROTOCOL }
use treewarden_remote::PROTOCOL_MIN as _;
fn f105() -> u8 { treewarden_remote::PROTOCOL_MIN }
use treewarden_remote::Payload as _;
fn f106<'this>(_0: &'this mut treewarden_remote::Payload, _1: & [u8]) -> std::result::Result<(), treewarden_remote::CodecError> { <treewarden_remote::Payload>::extend(_0, _1) }
fn f107<'this>(_0: &'this mut treewarden_remote::Payload, _1: bytes::Bytes) -> std::result::Result<(), treewarden_remote::CodecError> { <treewarden_remote::Payload>::extend_shared(_0, _1) }
fn f108<'this>(_0: &'this mut treewarden_remote::Payload, _1: & (impl serde::ser::Serialize)) -> std::result::Result<(), treewarden_remote::CodecError> { <treewarden_remote::Payload>::postcard(_0, _1) }
fn f109(it: treewarden_remote::Payload) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + std::io::Write { it }
use treewarden_remote::Refusal as _;
fn f110() -> treewarden_remote::Refusal { treewarden_remote::Refusal::WrongCluster {  } }
fn f111() -> treewarden_remote::Refusal { treewarden_remote::Refusal::WrongProtocol {  } }
fn f112() -> treewarden_remote::Refusal { treewarden_remote::Refusal::WrongKey {  } }
fn f113() -> treewarden_remote::Refusal { treewarden_remote::Refusal::WrongNode {  } }
fn f114() -> treewarden_remote::Refusal { treewarden_remote::Refusal::Outdated {  } }
fn f115() -> treewarden_remote::Refusal { treewarden_remote::Refusal::DialerDown {  } }
fn f116() -> treewarden_remote::Refusal { treewarden_remote::Refusal::NotAHandshake {  } }
fn f117() -> treewarden_remote::Refusal { treewarden_remote::Refusal::TooSlow {  } }
fn f118() -> treewarden_remote::Refusal { treewarden_remote::Refusal::Busy {  } }
fn f119() -> treewarden_remote::Refusal { treewarden_remote::Refusal::WrongCertificate {  } }
fn f120() -> [treewarden_remote::Refusal; 10] { <treewarden_remote::Refusal>::ALL }
fn f121(_0: treewarden_remote::Refusal) -> &'static str { <treewarden_remote::Refusal>::kind(_0) }
fn f122(it: treewarden_remote::Refusal) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::cmp::PartialOrd + std::cmp::Ord + std::hash::Hash + serde::ser::Serialize + std::fmt::Display { it }
fn f123<'de>(it: treewarden_remote::Refusal) -> impl serde::de::Deserialize<'de> { it }
use treewarden_remote::RemoteAsk as _;
fn f124<'of, M: , T: , F: >(_0: treewarden_remote::RemoteAsk<'of, M, T, F>, _1: std::time::Duration) -> treewarden_remote::RemoteAsk<'of, M, T, F> { <treewarden_remote::RemoteAsk<'of, M, T, F>>::timeout(_0, _1) }
fn f125<'of, M: , T: , F: >(_0: treewarden_remote::RemoteAsk<'of, M, T, F>, _1: tokio::time::Instant) -> treewarden_remote::RemoteAsk<'of, M, T, F> { <treewarden_remote::RemoteAsk<'of, M, T, F>>::deadline(_0, _1) }
fn f126<'of, M: , T: , F: >(_0: treewarden_remote::RemoteAsk<'of, M, T, F>, _1: treewarden_runtime::MessageContext) -> treewarden_remote::RemoteAsk<'of, M, T, F> { <treewarden_remote::RemoteAsk<'of, M, T, F>>::context(_0, _1) }
fn f127<'a, M: , T: , F: >(it: treewarden_remote::RemoteAsk<'a, M, T, F>) -> impl std::marker::Send where F: std::marker::Send, M: , T: , F:  { it }
fn f128<'a, M: , T: , F: >(it: treewarden_remote::RemoteAsk<'a, M, T, F>) -> impl std::marker::Sync where F: std::marker::Sync, M: , T: , F:  { it }
fn f129<'a, M: , T: , F: >(it: treewarden_remote::RemoteAsk<'a, M, T, F>) -> impl std::marker::Unpin where F: std::marker::Unpin, M: , T: , F:  { it }
fn f130<'a, M: , T: , F: >(it: treewarden_remote::RemoteAsk<'a, M, T, F>) -> impl std::future::IntoFuture<Output = std::result::Result<T, treewarden_remote::RemoteAskError>, IntoFuture = std::pin::Pin<std::boxed::Box<(dyn std::future::Future<Output = <treewarden_remote::RemoteAsk<'a, M, T, F> as std::future::IntoFuture>::Output> + std::marker::Send + 'a)>>> where M: treewarden_remote::RemoteMessage, T: std::marker::Send + 'static, F: std::ops::FnOnce(treewarden_runtime::Reply<T>) -> M + std::marker::Send + 'a, M: , T: , F:  { it }
fn f131<'of, M: , T: , F: >(it: treewarden_remote::RemoteAsk<'of, M, T, F>) -> impl std::fmt::Debug { it }
use treewarden_remote::RemoteAskError as _;
fn f132(_0: treewarden_runtime::AskError) -> treewarden_remote::RemoteAskError { treewarden_remote::RemoteAskError::Ask { 0: _0 } }
fn f133(_0: treewarden_remote::OpenRefusal) -> treewarden_remote::RemoteAskError { treewarden_remote::RemoteAskError::NotOpened { 0: _0 } }
fn f134() -> treewarden_remote::RemoteAskError { treewarden_remote::RemoteAskError::Undecodable {  } }
fn f135(_bytes_max: usize) -> treewarden_remote::RemoteAskError { treewarden_remote::RemoteAskError::TooLarge { bytes_max: _bytes_max } }
fn f136(_error: std::string::String) -> treewarden_remote::RemoteAskError { treewarden_remote::RemoteAskError::Unencodable { error: _error } }
fn f137(_bytes: u64) -> treewarden_remote::RemoteAskError { treewarden_remote::RemoteAskError::AnswerTooLarge { bytes: _bytes } }
fn f138(_asks_max: usize) -> treewarden_remote::RemoteAskError { treewarden_remote::RemoteAskError::TooManyAsks { asks_max: _asks_max } }
fn f139() -> treewarden_remote::RemoteAskError { treewarden_remote::RemoteAskError::NodeDown {  } }
fn f140() -> treewarden_remote::RemoteAskError { treewarden_remote::RemoteAskError::ShutDown {  } }
fn f141<'this>(_0: &'this treewarden_remote::RemoteAskError) -> bool { <treewarden_remote::RemoteAskError>::is_safe_to_retry(_0) }
fn f142(it: treewarden_remote::RemoteAskError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::convert::From<treewarden_runtime::AskError> + std::fmt::Display + std::error::Error { it }
fn f143(it: treewarden_runtime::AskError) -> impl std::convert::From<treewarden_remote::RemoteAskError> { it }
use treewarden_remote::RemoteDelivery as _;
fn f144<'a, M: treewarden_remote::RemoteMessage>(_0: treewarden_remote::RemoteDelivery<'a, M>, _1: std::time::Duration) -> treewarden_remote::RemoteDelivery<'a, M> where M:  { <treewarden_remote::RemoteDelivery<'a, M>>::timeout(_0, _1) }
fn f145<'a, M: treewarden_remote::RemoteMessage>(_0: treewarden_remote::RemoteDelivery<'a, M>, _1: tokio::time::Instant) -> treewarden_remote::RemoteDelivery<'a, M> where M:  { <treewarden_remote::RemoteDelivery<'a, M>>::deadline(_0, _1) }
fn f146<'a, M: treewarden_remote::RemoteMessage>(_0: treewarden_remote::RemoteDelivery<'a, M>, _1: treewarden_runtime::MessageContext) -> treewarden_remote::RemoteDelivery<'a, M> where M:  { <treewarden_remote::RemoteDelivery<'a, M>>::context(_0, _1) }
fn f147<'a, M: >(it: treewarden_remote::RemoteDelivery<'a, M>) -> impl std::marker::Send where M: std::marker::Send, M:  { it }
fn f148<'a, M: >(it: treewarden_remote::RemoteDelivery<'a, M>) -> impl std::marker::Sync where M: std::marker::Sync, M:  { it }
fn f149<'a, M: >(it: treewarden_remote::RemoteDelivery<'a, M>) -> impl std::marker::Unpin where M: std::marker::Unpin, M:  { it }
fn f150<'a, M: treewarden_remote::RemoteMessage>(it: treewarden_remote::RemoteDelivery<'a, M>) -> impl std::future::IntoFuture<Output = std::result::Result<(), treewarden_remote::DeliveryError>, IntoFuture = std::pin::Pin<std::boxed::Box<(dyn std::future::Future<Output = <treewarden_remote::RemoteDelivery<'a, M> as std::future::IntoFuture>::Output> + std::marker::Send + 'a)>>> where M:  { it }
fn f151<'of, M: >(it: treewarden_remote::RemoteDelivery<'of, M>) -> impl std::fmt::Debug { it }
use treewarden_remote::RemoteMessage as _;
fn f152<This: treewarden_remote::RemoteMessage>() -> &'static str { <This as treewarden_remote::RemoteMessage>::NAME }
fn f153<This: treewarden_remote::RemoteMessage>() -> u32 { <This as treewarden_remote::RemoteMessage>::VERSION }
fn f154<'this, This: treewarden_remote::RemoteMessage>(_0: &'this This, _1: & mut treewarden_remote::Payload) -> std::result::Result<(), treewarden_remote::CodecError> { <This as treewarden_remote::RemoteMessage>::encode(_0, _1) }
fn f155<This: treewarden_remote::RemoteMessage>(_0: & [u8]) -> std::result::Result<This, treewarden_remote::CodecError> { <This as treewarden_remote::RemoteMessage>::decode(_0) }
use treewarden_remote::RemoteMonitor as _;
async fn f156<'this>(_0: &'this mut treewarden_remote::RemoteMonitor) -> std::option::Option<treewarden_runtime::MonitorEvent> { <treewarden_remote::RemoteMonitor>::next(_0).await }
fn f157(it: treewarden_remote::RemoteMonitor) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug { it }
use treewarden_remote::RemoteRef as _;
fn f158<'this, M: treewarden_remote::RemoteMessage>(_0: &'this treewarden_remote::RemoteRef<M>, _1: treewarden_remote::Lane) -> treewarden_remote::RemoteRef<M> where M:  { <treewarden_remote::RemoteRef<M>>::on(_0, _1) }
fn f159<'this, M: treewarden_remote::RemoteMessage>(_0: &'this treewarden_remote::RemoteRef<M>) -> treewarden_remote::Lane where M:  { <treewarden_remote::RemoteRef<M>>::lane(_0) }
fn f160<'this, M: treewarden_remote::RemoteMessage>(_0: &'this treewarden_remote::RemoteRef<M>, _1: M) -> std::result::Result<(), treewarden_remote::RemoteTellError<M>> where M:  { <treewarden_remote::RemoteRef<M>>::try_tell(_0, _1) }
fn f161<'this, M: treewarden_remote::RemoteMessage>(_0: &'this treewarden_remote::RemoteRef<M>, _1: M, _2: treewarden_runtime::MessageContext) -> std::result::Result<(), treewarden_remote::RemoteTellError<M>> where M:  { <treewarden_remote::RemoteRef<M>>::try_tell_with(_0, _1, _2) }
fn f162<'this, M: treewarden_remote::RemoteMessage>(_0: &'this treewarden_remote::RemoteRef<M>, _1: M) -> treewarden_remote::RemoteTell<'this, M> where M:  { <treewarden_remote::RemoteRef<M>>::tell(_0, _1) }
fn f163<'this, M: treewarden_remote::RemoteMessage>(_0: &'this treewarden_remote::RemoteRef<M>, _1: M, _2: treewarden_runtime::MessageContext) -> treewarden_remote::RemoteTell<'this, M> where M:  { <treewarden_remote::RemoteRef<M>>::tell_with(_0, _1, _2) }
fn f164<'this, M: treewarden_remote::RemoteMessage>(_0: &'this treewarden_remote::RemoteRef<M>, _1: M) -> treewarden_remote::RemoteDelivery<'this, M> where M:  { <treewarden_remote::RemoteRef<M>>::deliver(_0, _1) }
fn f165<'this, M: treewarden_remote::RemoteMessage, T: , F: >(_0: &'this treewarden_remote::RemoteRef<M>, _1: F) -> treewarden_remote::RemoteAsk<'this, M, T, F> where M: , T: std::marker::Send + 'static, F: std::ops::FnOnce(treewarden_runtime::Reply<T>) -> M { <treewarden_remote::RemoteRef<M>>::ask::<T, F>(_0, _1) }
fn f166<'this, M: treewarden_remote::RemoteMessage>(_0: &'this treewarden_remote::RemoteRef<M>) -> treewarden_remote::RemoteMonitor where M:  { <treewarden_remote::RemoteRef<M>>::monitor(_0) }
fn f167<'this, M: >(_0: &'this treewarden_remote::RemoteRef<M>) -> &'this treewarden_membership::NodeId where M:  { <treewarden_remote::RemoteRef<M>>::node(_0) }
fn f168<'this, M: >(_0: &'this treewarden_remote::RemoteRef<M>) -> &'this str where M:  { <treewarden_remote::RemoteRef<M>>::name(_0) }
fn f169<'this, M: treewarden_remote::RemoteMessage, T: std::marker::Send + 'static>(_0: &'this treewarden_remote::RemoteRef<M>) -> treewarden_runtime::Recipient<T> where M: , M: std::convert::From<T> { <treewarden_remote::RemoteRef<M>>::recipient::<T>(_0) }
fn f170<M: >(it: treewarden_remote::RemoteRef<M>) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::cmp::PartialEq + std::cmp::Eq + std::hash::Hash + std::fmt::Debug where M:  { it }
fn f171<T: std::marker::Send + 'static, M: treewarden_remote::RemoteMessage + std::convert::From<T>>(it: treewarden_remote::RemoteRef<M>) -> impl treewarden_runtime::Deliver<T> where M:  { it }
use treewarden_remote::RemoteTell as _;
fn f172<'of, M: >(_0: treewarden_remote::RemoteTell<'of, M>) -> std::option::Option<M> { <treewarden_remote::RemoteTell<'of, M>>::cancel(_0) }
fn f173<'a, M: >(it: treewarden_remote::RemoteTell<'a, M>) -> impl std::marker::Send where M: std::marker::Send, M:  { it }
fn f174<'a, M: >(it: treewarden_remote::RemoteTell<'a, M>) -> impl std::marker::Sync where M: std::marker::Sync, M:  { it }
fn f175<'of, M: >(it: treewarden_remote::RemoteTell<'of, M>) -> impl std::marker::Unpin + std::future::Future<Output = std::result::Result<(), treewarden_remote::RemoteTellError<M>>> + std::fmt::Debug { it }
use treewarden_remote::RemoteTellError as _;
fn f176<M: >(_0: M) -> treewarden_remote::RemoteTellError<M> { treewarden_remote::RemoteTellError::Full { 0: _0 } }
fn f177<M: >(_message: M, _bytes_max: usize) -> treewarden_remote::RemoteTellError<M> { treewarden_remote::RemoteTellError::TooLarge { message: _message, bytes_max: _bytes_max } }
fn f178<M: >(_message: M, _error: std::string::String) -> treewarden_remote::RemoteTellError<M> { treewarden_remote::RemoteTellError::Unencodable { message: _message, error: _error } }
fn f179<M: >(_0: M) -> treewarden_remote::RemoteTellError<M> { treewarden_remote::RemoteTellError::Disconnected { 0: _0 } }
fn f180<M: >(_0: M) -> treewarden_remote::RemoteTellError<M> { treewarden_remote::RemoteTellError::NodeDown { 0: _0 } }
fn f181<M: >(_0: M) -> treewarden_remote::RemoteTellError<M> { treewarden_remote::RemoteTellError::ShutDown { 0: _0 } }
fn f182<M: >(_0: treewarden_remote::RemoteTellError<M>) -> M where M:  { <treewarden_remote::RemoteTellError<M>>::into_message(_0) }
fn f183<M: >(it: treewarden_remote::RemoteTellError<M>) -> impl std::marker::Send where M: std::marker::Send, M:  { it }
fn f184<M: >(it: treewarden_remote::RemoteTellError<M>) -> impl std::marker::Sync where M: std::marker::Sync, M:  { it }
fn f185<M: >(it: treewarden_remote::RemoteTellError<M>) -> impl std::marker::Unpin where M: std::marker::Unpin, M:  { it }
fn f186<M: std::clone::Clone>(it: treewarden_remote::RemoteTellError<M>) -> impl std::clone::Clone where M:  { it }
fn f187<M: std::cmp::PartialEq>(it: treewarden_remote::RemoteTellError<M>) -> impl std::cmp::PartialEq where M:  { it }
fn f188<M: std::cmp::Eq>(it: treewarden_remote::RemoteTellError<M>) -> impl std::cmp::Eq where M:  { it }
fn f189<M: >(it: treewarden_remote::RemoteTellError<M>) -> impl std::fmt::Display + std::fmt::Debug + std::error::Error where M:  { it }
use treewarden_remote::SharedBytes as _;
fn f190(_0: bytes::Bytes) -> treewarden_remote::SharedBytes { treewarden_remote::SharedBytes { 0: _0 } }
fn f191(it: treewarden_remote::SharedBytes) -> bytes::Bytes { it.0 }
fn f192(it: treewarden_remote::SharedBytes) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::default::Default + std::cmp::PartialEq + std::cmp::Eq + std::hash::Hash + std::cmp::PartialOrd + std::cmp::Ord + serde::ser::Serialize + std::ops::Deref<Target = bytes::Bytes> + std::fmt::Debug { it }
fn f193<'de>(it: treewarden_remote::SharedBytes) -> impl serde::de::Deserialize<'de> { it }
fn f194<T: std::convert::Into<bytes::Bytes>>(it: treewarden_remote::SharedBytes) -> impl std::convert::From<T> { it }
use treewarden_remote::TARGET_BYTES_MAX as _;
fn f195() -> usize { treewarden_remote::TARGET_BYTES_MAX }
use treewarden_remote::UnknownTarget as _;
fn f196(_node: treewarden_membership::NodeId, _target: std::sync::Arc<str>) -> treewarden_remote::UnknownTarget { treewarden_remote::UnknownTarget { node: _node, target: _target } }
fn f197(it: treewarden_remote::UnknownTarget) -> treewarden_membership::NodeId { it.node }
fn f198(it: treewarden_remote::UnknownTarget) -> std::sync::Arc<str> { it.target }
fn f199(it: treewarden_remote::UnknownTarget) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::fmt::Display + std::error::Error { it }
use treewarden_remote::Window as _;
fn f200(_messages: u32, _bytes: u64) -> treewarden_remote::Window { treewarden_remote::Window { messages: _messages, bytes: _bytes } }
fn f201(it: treewarden_remote::Window) -> u32 { it.messages }
fn f202(it: treewarden_remote::Window) -> u64 { it.bytes }
fn f203() -> treewarden_remote::Window { <treewarden_remote::Window>::INITIAL }
fn f204(it: treewarden_remote::Window) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_remote::frame as _;
use treewarden_remote::frame::Decoder as _;
fn f205() -> treewarden_remote::frame::Decoder { <treewarden_remote::frame::Decoder>::new() }
async fn f206<'this>(_0: &'this mut treewarden_remote::frame::Decoder, _1: & mut (impl tokio::io::AsyncRead + std::marker::Unpin)) -> std::io::Result<usize> { <treewarden_remote::frame::Decoder>::read_from(_0, _1).await }
fn f207<'this>(_0: &'this mut treewarden_remote::frame::Decoder, _1: & [u8]) { <treewarden_remote::frame::Decoder>::feed(_0, _1) }
fn f208<'this>(_0: &'this treewarden_remote::frame::Decoder, _1: usize) -> std::result::Result<bool, treewarden_remote::frame::FrameError> { <treewarden_remote::frame::Decoder>::is_ready(_0, _1) }
fn f209<'this>(_0: &'this mut treewarden_remote::frame::Decoder, _1: usize) -> std::result::Result<std::option::Option<treewarden_remote::frame::Frame<'this>>, treewarden_remote::frame::FrameError> { <treewarden_remote::frame::Decoder>::next(_0, _1) }
fn f210<'this>(_0: &'this mut treewarden_remote::frame::Decoder, _1: usize) -> std::result::Result<std::option::Option<(treewarden_remote::frame::Frame<'this>,std::option::Option<&'this bytes::Bytes>,)>, treewarden_remote::frame::FrameError> { <treewarden_remote::frame::Decoder>::next_with_memory(_0, _1) }
fn f211<'this>(_0: &'this treewarden_remote::frame::Decoder) -> bool { <treewarden_remote::frame::Decoder>::has_part(_0) }
fn f212<'this>(_0: &'this treewarden_remote::frame::Decoder) -> usize { <treewarden_remote::frame::Decoder>::capacity(_0) }
fn f213(it: treewarden_remote::frame::Decoder) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + std::default::Default { it }
use treewarden_remote::frame::FRAGMENT_BYTES as _;
fn f214() -> usize { treewarden_remote::frame::FRAGMENT_BYTES }
use treewarden_remote::frame::FRAME_BYTES_MAX as _;
fn f215() -> usize { treewarden_remote::frame::FRAME_BYTES_MAX }
use treewarden_remote::frame::FRAMING as _;
fn f216() -> u8 { treewarden_remote::frame::FRAMING }
use treewarden_remote::frame::Frame as _;
fn f217<'a>(_0: treewarden_remote::frame::Hello<'a>) -> treewarden_remote::frame::Frame<'a> { treewarden_remote::frame::Frame::Hello { 0: _0 } }
fn f218<'a>(_body: &'a [u8], _proof: &'a [u8]) -> treewarden_remote::frame::Frame<'a> { treewarden_remote::frame::Frame::Welcome { body: _body, proof: _proof } }
fn f219<'a>(_proof: &'a [u8]) -> treewarden_remote::frame::Frame<'a> { treewarden_remote::frame::Frame::Confirm { proof: _proof } }
fn f220<'a>(_reason: treewarden_remote::Refusal) -> treewarden_remote::frame::Frame<'a> { treewarden_remote::frame::Frame::Refuse { reason: _reason } }
fn f221<'a>(_channel: u32, _target: &'a str, _message: &'a str, _version: u32) -> treewarden_remote::frame::Frame<'a> { treewarden_remote::frame::Frame::Open { channel: _channel, target: _target, message: _message, version: _version } }
fn f222<'a>(_channel: u32) -> treewarden_remote::frame::Frame<'a> { treewarden_remote::frame::Frame::Close { channel: _channel } }
fn f223<'a>(_channel: u32) -> treewarden_remote::frame::Frame<'a> { treewarden_remote::frame::Frame::Closed { channel: _channel } }
fn f224<'a>(_channel: u32, _payload: &'a [u8]) -> treewarden_remote::frame::Frame<'a> { treewarden_remote::frame::Frame::Tell { channel: _channel, payload: _payload } }
fn f225<'a>(_channel: u32, _context: treewarden_remote::frame::WireContext<'a>, _payload: &'a [u8]) -> treewarden_remote::frame::Frame<'a> { treewarden_remote::frame::Frame::TellWith { channel: _channel, context: _context, payload: _payload } }
fn f226<'a>(_channel: u32, _messages: u32, _bytes: u64) -> treewarden_remote::frame::Frame<'a> { treewarden_remote::frame::Frame::Credit { channel: _channel, messages: _messages, bytes: _bytes } }
fn f227<'a>(_channel: u32, _sequence: u64, _reason: treewarden_remote::frame::Nack) -> treewarden_remote::frame::Frame<'a> { treewarden_remote::frame::Frame::Nack { channel: _channel, sequence: _sequence, reason: _reason } }
fn f228<'a>(_channel: u32, _reason: treewarden_remote::OpenRefusal) -> treewarden_remote::frame::Frame<'a> { treewarden_remote::frame::Frame::OpenRefused { channel: _channel, reason: _reason } }
fn f229<'a>(_number: u64, _payload: &'a [u8]) -> treewarden_remote::frame::Frame<'a> { treewarden_remote::frame::Frame::Reply { number: _number, payload: _payload } }
fn f230<'a>(_number: u64, _error: treewarden_remote::frame::NoAnswer) -> treewarden_remote::frame::Frame<'a> { treewarden_remote::frame::Frame::ReplyError { number: _number, error: _error } }
fn f231<'a>(_number: u64, _target: &'a str) -> treewarden_remote::frame::Frame<'a> { treewarden_remote::frame::Frame::Monitor { number: _number, target: _target } }
fn f232<'a>(_number: u64) -> treewarden_remote::frame::Frame<'a> { treewarden_remote::frame::Frame::Demonitor { number: _number } }
fn f233<'a>(_number: u64, _exit: treewarden_remote::frame::WireExit<'a>) -> treewarden_remote::frame::Frame<'a> { treewarden_remote::frame::Frame::Down { number: _number, exit: _exit } }
fn f234<'a>() -> treewarden_remote::frame::Frame<'a> { treewarden_remote::frame::Frame::Ping {  } }
fn f235<'a>() -> treewarden_remote::frame::Frame<'a> { treewarden_remote::frame::Frame::Goodbye {  } }
fn f236<'a>(_channel: u32, _bytes: u32, _context: std::option::Option<treewarden_remote::frame::WireContext<'a>>) -> treewarden_remote::frame::Frame<'a> { treewarden_remote::frame::Frame::TellBegin { channel: _channel, bytes: _bytes, context: _context } }
fn f237<'a>(_channel: u32, _payload: &'a [u8]) -> treewarden_remote::frame::Frame<'a> { treewarden_remote::frame::Frame::Fragment { channel: _channel, payload: _payload } }
fn f238<'a>(_number: u64, _bytes: u32) -> treewarden_remote::frame::Frame<'a> { treewarden_remote::frame::Frame::ReplyBegin { number: _number, bytes: _bytes } }
fn f239<'a>(_number: u64, _payload: &'a [u8]) -> treewarden_remote::frame::Frame<'a> { treewarden_remote::frame::Frame::ReplyFragment { number: _number, payload: _payload } }
fn f240<'a>(_channel: u32, _messages: treewarden_remote::frame::Messages<'a>) -> treewarden_remote::frame::Frame<'a> { treewarden_remote::frame::Frame::Tells { channel: _channel, messages: _messages } }
fn f241<'a>(it: treewarden_remote::frame::Frame<'a>) { match it { treewarden_remote::frame::Frame::Hello { .. } => {}, treewarden_remote::frame::Frame::Welcome { .. } => {}, treewarden_remote::frame::Frame::Confirm { .. } => {}, treewarden_remote::frame::Frame::Refuse { .. } => {}, treewarden_remote::frame::Frame::Open { .. } => {}, treewarden_remote::frame::Frame::Close { .. } => {}, treewarden_remote::frame::Frame::Closed { .. } => {}, treewarden_remote::frame::Frame::Tell { .. } => {}, treewarden_remote::frame::Frame::TellWith { .. } => {}, treewarden_remote::frame::Frame::Credit { .. } => {}, treewarden_remote::frame::Frame::Nack { .. } => {}, treewarden_remote::frame::Frame::OpenRefused { .. } => {}, treewarden_remote::frame::Frame::Reply { .. } => {}, treewarden_remote::frame::Frame::ReplyError { .. } => {}, treewarden_remote::frame::Frame::Monitor { .. } => {}, treewarden_remote::frame::Frame::Demonitor { .. } => {}, treewarden_remote::frame::Frame::Down { .. } => {}, treewarden_remote::frame::Frame::Ping { .. } => {}, treewarden_remote::frame::Frame::Goodbye { .. } => {}, treewarden_remote::frame::Frame::TellBegin { .. } => {}, treewarden_remote::frame::Frame::Fragment { .. } => {}, treewarden_remote::frame::Frame::ReplyBegin { .. } => {}, treewarden_remote::frame::Frame::ReplyFragment { .. } => {}, treewarden_remote::frame::Frame::Tells { .. } => {} } }
fn f242<'a>(it: treewarden_remote::frame::Frame<'a>) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + serde::ser::Serialize { it }
fn f243<'de, 'a>(it: treewarden_remote::frame::Frame<'a>) -> impl serde::de::Deserialize<'de> where 'de: 'a { it }
use treewarden_remote::frame::FrameError as _;
fn f244(_bytes: usize, _bytes_max: usize) -> treewarden_remote::frame::FrameError { treewarden_remote::frame::FrameError::TooLong { bytes: _bytes, bytes_max: _bytes_max } }
fn f245() -> treewarden_remote::frame::FrameError { treewarden_remote::frame::FrameError::TooShort {  } }
fn f246(_found: u8) -> treewarden_remote::frame::FrameError { treewarden_remote::frame::FrameError::Framing { found: _found } }
fn f247(_kind: u8) -> treewarden_remote::frame::FrameError { treewarden_remote::frame::FrameError::UnknownKind { kind: _kind } }
fn f248(_kind: u8) -> treewarden_remote::frame::FrameError { treewarden_remote::frame::FrameError::Malformed { kind: _kind } }
fn f249(it: treewarden_remote::frame::FrameError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::fmt::Display + std::error::Error { it }
use treewarden_remote::frame::HANDSHAKE_FRAME_BYTES_MAX as _;
fn f250() -> usize { treewarden_remote::frame::HANDSHAKE_FRAME_BYTES_MAX }
use treewarden_remote::frame::Hello as _;
fn f251<'a>(_protocol_min: u8, _protocol_max: u8, _cluster: &'a str, _from_name: &'a str, _from_boot: u64, _to_name: &'a str, _to_boot: u64, _link: u64, _lane: treewarden_remote::Lane, _message_bytes_max: u32, _challenge: [u8; 32]) -> treewarden_remote::frame::Hello<'a> { treewarden_remote::frame::Hello { protocol_min: _protocol_min, protocol_max: _protocol_max, cluster: _cluster, from_name: _from_name, from_boot: _from_boot, to_name: _to_name, to_boot: _to_boot, link: _link, lane: _lane, message_bytes_max: _message_bytes_max, challenge: _challenge } }
fn f252<'a>(it: treewarden_remote::frame::Hello<'a>) -> u8 { it.protocol_min }
fn f253<'a>(it: treewarden_remote::frame::Hello<'a>) -> u8 { it.protocol_max }
fn f254<'a>(it: treewarden_remote::frame::Hello<'a>) -> &'a str { it.cluster }
fn f255<'a>(it: treewarden_remote::frame::Hello<'a>) -> &'a str { it.from_name }
fn f256<'a>(it: treewarden_remote::frame::Hello<'a>) -> u64 { it.from_boot }
fn f257<'a>(it: treewarden_remote::frame::Hello<'a>) -> &'a str { it.to_name }
fn f258<'a>(it: treewarden_remote::frame::Hello<'a>) -> u64 { it.to_boot }
fn f259<'a>(it: treewarden_remote::frame::Hello<'a>) -> u64 { it.link }
fn f260<'a>(it: treewarden_remote::frame::Hello<'a>) -> treewarden_remote::Lane { it.lane }
fn f261<'a>(it: treewarden_remote::frame::Hello<'a>) -> u32 { it.message_bytes_max }
fn f262<'a>(it: treewarden_remote::frame::Hello<'a>) -> [u8; 32] { it.challenge }
fn f263<'a>(it: treewarden_remote::frame::Hello<'a>) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + serde::ser::Serialize { it }
fn f264<'de, 'a>(it: treewarden_remote::frame::Hello<'a>) -> impl serde::de::Deserialize<'de> where 'de: 'a { it }
use treewarden_remote::frame::LENGTH_BYTES as _;
fn f265() -> usize { treewarden_remote::frame::LENGTH_BYTES }
use treewarden_remote::frame::Messages as _;
fn f266<'this, 'a>(_0: &'this treewarden_remote::frame::Messages<'a>) -> usize { <treewarden_remote::frame::Messages<'a>>::count(_0) }
fn f267<'this, 'a>(_0: &'this treewarden_remote::frame::Messages<'a>) -> treewarden_remote::frame::MessagesIter<'a> { <treewarden_remote::frame::Messages<'a>>::iter(_0) }
fn f268<'a>(it: treewarden_remote::frame::Messages<'a>) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::iter::IntoIterator<Item = &'a [u8], IntoIter = treewarden_remote::frame::MessagesIter<'a>> { it }
fn f269<'of>(it: treewarden_remote::frame::Messages<'of>) -> impl std::cmp::PartialEq + std::fmt::Debug { it }
use treewarden_remote::frame::MessagesIter as _;
fn f270<'a>(it: treewarden_remote::frame::MessagesIter<'a>) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::iter::Iterator<Item = &'a [u8]> { it }
use treewarden_remote::frame::Nack as _;
fn f271() -> treewarden_remote::frame::Nack { treewarden_remote::frame::Nack::Undecodable {  } }
fn f272() -> treewarden_remote::frame::Nack { treewarden_remote::frame::Nack::Full {  } }
fn f273() -> treewarden_remote::frame::Nack { treewarden_remote::frame::Nack::TooHeavy {  } }
fn f274() -> treewarden_remote::frame::Nack { treewarden_remote::frame::Nack::Stopped {  } }
fn f275() -> treewarden_remote::frame::Nack { treewarden_remote::frame::Nack::Gone {  } }
fn f276(it: treewarden_remote::frame::Nack) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::hash::Hash + serde::ser::Serialize { it }
fn f277<'de>(it: treewarden_remote::frame::Nack) -> impl serde::de::Deserialize<'de> { it }
use treewarden_remote::frame::NoAnswer as _;
fn f278() -> treewarden_remote::frame::NoAnswer { treewarden_remote::frame::NoAnswer::Refused {  } }
fn f279() -> treewarden_remote::frame::NoAnswer { treewarden_remote::frame::NoAnswer::Expired {  } }
fn f280() -> treewarden_remote::frame::NoAnswer { treewarden_remote::frame::NoAnswer::Timeout {  } }
fn f281() -> treewarden_remote::frame::NoAnswer { treewarden_remote::frame::NoAnswer::Dead {  } }
fn f282() -> treewarden_remote::frame::NoAnswer { treewarden_remote::frame::NoAnswer::CrashedBeforeHandling {  } }
fn f283() -> treewarden_remote::frame::NoAnswer { treewarden_remote::frame::NoAnswer::CrashedWhileHandling {  } }
fn f284() -> treewarden_remote::frame::NoAnswer { treewarden_remote::frame::NoAnswer::NoReply {  } }
fn f285() -> treewarden_remote::frame::NoAnswer { treewarden_remote::frame::NoAnswer::SelfAsk {  } }
fn f286() -> treewarden_remote::frame::NoAnswer { treewarden_remote::frame::NoAnswer::Disconnected {  } }
fn f287(_bytes: u64) -> treewarden_remote::frame::NoAnswer { treewarden_remote::frame::NoAnswer::TooLarge { bytes: _bytes } }
fn f288(it: treewarden_remote::frame::NoAnswer) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::hash::Hash + serde::ser::Serialize { it }
fn f289<'de>(it: treewarden_remote::frame::NoAnswer) -> impl serde::de::Deserialize<'de> { it }
use treewarden_remote::frame::OpenRefusal as _;
use treewarden_remote::frame::Refusal as _;
use treewarden_remote::frame::Welcome as _;
fn f290(_protocol: u8, _message_bytes_max: u32, _challenge: [u8; 32]) -> treewarden_remote::frame::Welcome { treewarden_remote::frame::Welcome { protocol: _protocol, message_bytes_max: _message_bytes_max, challenge: _challenge } }
fn f291(it: treewarden_remote::frame::Welcome) -> u8 { it.protocol }
fn f292(it: treewarden_remote::frame::Welcome) -> u32 { it.message_bytes_max }
fn f293(it: treewarden_remote::frame::Welcome) -> [u8; 32] { it.challenge }
fn f294(it: treewarden_remote::frame::Welcome) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + serde::ser::Serialize { it }
fn f295<'de>(it: treewarden_remote::frame::Welcome) -> impl serde::de::Deserialize<'de> { it }
use treewarden_remote::frame::WireContext as _;
fn f296<'a>(_remaining_us: std::option::Option<u64>, _criticality: u8, _attempt: u32, _request_id: u64, _trace_parent: std::option::Option<&'a str>, _delivery: std::option::Option<treewarden_remote::frame::WireDelivery>) -> treewarden_remote::frame::WireContext<'a> { treewarden_remote::frame::WireContext { remaining_us: _remaining_us, criticality: _criticality, attempt: _attempt, request_id: _request_id, trace_parent: _trace_parent, delivery: _delivery } }
fn f297<'a>(it: treewarden_remote::frame::WireContext<'a>) -> std::option::Option<u64> { it.remaining_us }
fn f298<'a>(it: treewarden_remote::frame::WireContext<'a>) -> u8 { it.criticality }
fn f299<'a>(it: treewarden_remote::frame::WireContext<'a>) -> u32 { it.attempt }
fn f300<'a>(it: treewarden_remote::frame::WireContext<'a>) -> u64 { it.request_id }
fn f301<'a>(it: treewarden_remote::frame::WireContext<'a>) -> std::option::Option<&'a str> { it.trace_parent }
fn f302<'a>(it: treewarden_remote::frame::WireContext<'a>) -> std::option::Option<treewarden_remote::frame::WireDelivery> { it.delivery }
fn f303<'a>(it: treewarden_remote::frame::WireContext<'a>) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::default::Default + std::cmp::PartialEq + serde::ser::Serialize { it }
fn f304<'de, 'a>(it: treewarden_remote::frame::WireContext<'a>) -> impl serde::de::Deserialize<'de> where 'de: 'a { it }
use treewarden_remote::frame::WireDelivery as _;
fn f305(_boot: u64, _delivery: u64, _number: u64) -> treewarden_remote::frame::WireDelivery { treewarden_remote::frame::WireDelivery { boot: _boot, delivery: _delivery, number: _number } }
fn f306(it: treewarden_remote::frame::WireDelivery) -> u64 { it.boot }
fn f307(it: treewarden_remote::frame::WireDelivery) -> u64 { it.delivery }
fn f308(it: treewarden_remote::frame::WireDelivery) -> u64 { it.number }
fn f309(it: treewarden_remote::frame::WireDelivery) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + serde::ser::Serialize { it }
fn f310<'de>(it: treewarden_remote::frame::WireDelivery) -> impl serde::de::Deserialize<'de> { it }
use treewarden_remote::frame::WireExit as _;
fn f311<'a>(_incarnation: std::option::Option<u64>, _restart_follows: bool, _missed: u64, _kind: &'a str, _text: &'a str) -> treewarden_remote::frame::WireExit<'a> { treewarden_remote::frame::WireExit { incarnation: _incarnation, restart_follows: _restart_follows, missed: _missed, kind: _kind, text: _text } }
fn f312<'a>(it: treewarden_remote::frame::WireExit<'a>) -> std::option::Option<u64> { it.incarnation }
fn f313<'a>(it: treewarden_remote::frame::WireExit<'a>) -> bool { it.restart_follows }
fn f314<'a>(it: treewarden_remote::frame::WireExit<'a>) -> u64 { it.missed }
fn f315<'a>(it: treewarden_remote::frame::WireExit<'a>) -> &'a str { it.kind }
fn f316<'a>(it: treewarden_remote::frame::WireExit<'a>) -> &'a str { it.text }
fn f317<'a>(it: treewarden_remote::frame::WireExit<'a>) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + serde::ser::Serialize { it }
fn f318<'de, 'a>(it: treewarden_remote::frame::WireExit<'a>) -> impl serde::de::Deserialize<'de> where 'de: 'a { it }
use treewarden_remote::frame::encode as _;
fn f319(_0: & mut std::vec::Vec<u8>, _1: & treewarden_remote::frame::Frame<'_>) { treewarden_remote::frame::encode(_0, _1) }
use treewarden_remote::from_postcard as _;
fn f320<T: serde::de::DeserializeOwned>(_0: & [u8]) -> std::result::Result<T, treewarden_remote::CodecError> { treewarden_remote::from_postcard::<T>(_0) }
use treewarden_remote::transport as _;
use treewarden_remote::transport::Arriving as _;
use treewarden_remote::transport::BINDING_BYTES as _;
use treewarden_remote::transport::Boxed as _;
use treewarden_remote::transport::Connection as _;
use treewarden_remote::transport::Credentials as _;
use treewarden_remote::transport::CredentialsError as _;
use treewarden_remote::transport::Direction as _;
use treewarden_remote::transport::Gate as _;
use treewarden_remote::transport::Identity as _;
use treewarden_remote::transport::IdentityError as _;
use treewarden_remote::transport::Impairment as _;
use treewarden_remote::transport::Part as _;
use treewarden_remote::transport::Reader as _;
use treewarden_remote::transport::Tcp as _;
use treewarden_remote::transport::Tls as _;
use treewarden_remote::transport::Transport as _;
use treewarden_remote::transport::Writer as _;
