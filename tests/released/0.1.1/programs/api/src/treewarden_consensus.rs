//! What `treewarden_consensus` offered, used with the types of then. Written by `tests/released/record`, and never by hand.
use treewarden_consensus::Change as _;
fn f1(_0: treewarden_consensus::Entry) -> treewarden_consensus::Change { treewarden_consensus::Change::Put { 0: _0 } }
fn f2(_key: std::string::String, _revision: u64) -> treewarden_consensus::Change { treewarden_consensus::Change::Deleted { key: _key, revision: _revision } }
fn f3() -> treewarden_consensus::Change { treewarden_consensus::Change::Current {  } }
fn f4(_why: std::string::String) -> treewarden_consensus::Change { treewarden_consensus::Change::CutOff { why: _why } }
fn f5(it: treewarden_consensus::Change) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_consensus::Consensus as _;
fn f6(_0: std::sync::Arc<treewarden_cluster::Node>, _1: treewarden_consensus::ConsensusConfig) -> std::result::Result<treewarden_consensus::Consensus, treewarden_cluster::node::VotersError> { <treewarden_consensus::Consensus>::new(_0, _1) }
fn f7<'this>(_0: &'this treewarden_consensus::Consensus, _1: std::time::Duration) -> treewarden_consensus::Consensus { <treewarden_consensus::Consensus>::within(_0, _1) }
fn f8<'this>(_0: &'this treewarden_consensus::Consensus) -> treewarden_supervisor::Child { <treewarden_consensus::Consensus>::child(_0) }
fn f9<'this>(_0: &'this treewarden_consensus::Consensus) -> std::sync::Arc<(dyn treewarden::lease::Lease)> { <treewarden_consensus::Consensus>::leases(_0) }
fn f10<'this>(_0: &'this treewarden_consensus::Consensus) -> bool { <treewarden_consensus::Consensus>::is_voter(_0) }
fn f11<'this>(_0: &'this treewarden_consensus::Consensus) -> &'this std::path::Path { <treewarden_consensus::Consensus>::dir(_0) }
async fn f12<'this>(_0: &'this treewarden_consensus::Consensus, _1: & str) -> std::result::Result<std::option::Option<treewarden_consensus::Entry>, treewarden_consensus::ConsensusError> { <treewarden_consensus::Consensus>::get(_0, _1).await }
async fn f13<'this>(_0: &'this treewarden_consensus::Consensus, _1: & str) -> std::result::Result<std::vec::Vec<treewarden_consensus::Entry>, treewarden_consensus::ConsensusError> { <treewarden_consensus::Consensus>::list(_0, _1).await }
async fn f14<'this>(_0: &'this treewarden_consensus::Consensus, _1: & str, _2: (impl std::convert::Into<std::vec::Vec<u8>>)) -> std::result::Result<u64, treewarden_consensus::ConsensusError> { <treewarden_consensus::Consensus>::put(_0, _1, _2).await }
async fn f15<'this>(_0: &'this treewarden_consensus::Consensus, _1: & str, _2: (impl std::convert::Into<std::vec::Vec<u8>>), _3: std::option::Option<u64>) -> std::result::Result<u64, treewarden_consensus::ConsensusError> { <treewarden_consensus::Consensus>::put_if(_0, _1, _2, _3).await }
async fn f16<'this>(_0: &'this treewarden_consensus::Consensus, _1: & str) -> std::result::Result<(), treewarden_consensus::ConsensusError> { <treewarden_consensus::Consensus>::delete(_0, _1).await }
async fn f17<'this>(_0: &'this treewarden_consensus::Consensus, _1: & str, _2: u64) -> std::result::Result<(), treewarden_consensus::ConsensusError> { <treewarden_consensus::Consensus>::delete_if(_0, _1, _2).await }
fn f18<'this>(_0: &'this treewarden_consensus::Consensus, _1: & str) -> treewarden_consensus::Watch { <treewarden_consensus::Consensus>::watch(_0, _1) }
async fn f19<'this>(_0: &'this treewarden_consensus::Consensus) -> std::result::Result<treewarden_consensus::Report, treewarden_consensus::ConsensusError> { <treewarden_consensus::Consensus>::report(_0).await }
fn f20(it: treewarden_consensus::Consensus) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_consensus::ConsensusConfig as _;
fn f21() -> std::time::Duration { <treewarden_consensus::ConsensusConfig>::CALL_TIMEOUT }
fn f22(_0: (impl std::iter::IntoIterator<Item = (impl std::convert::Into<std::string::String>)>), _1: (impl std::convert::Into<std::path::PathBuf>)) -> treewarden_consensus::ConsensusConfig { <treewarden_consensus::ConsensusConfig>::new(_0, _1) }
fn f23(_0: & treewarden_cluster::Node) -> std::result::Result<treewarden_consensus::ConsensusConfig, treewarden_consensus::NotConfigured> { <treewarden_consensus::ConsensusConfig>::of(_0) }
fn f24(_0: treewarden_consensus::ConsensusConfig, _1: std::time::Duration) -> treewarden_consensus::ConsensusConfig { <treewarden_consensus::ConsensusConfig>::call_timeout(_0, _1) }
fn f25(_0: treewarden_consensus::ConsensusConfig, _1: treewarden_consensus::Timing) -> treewarden_consensus::ConsensusConfig { <treewarden_consensus::ConsensusConfig>::timing(_0, _1) }
fn f26(it: treewarden_consensus::ConsensusConfig) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq { it }
use treewarden_consensus::ConsensusError as _;
fn f27(_0: treewarden_consensus::Unserved) -> treewarden_consensus::ConsensusError { treewarden_consensus::ConsensusError::Unserved { 0: _0 } }
fn f28(_why: std::string::String) -> treewarden_consensus::ConsensusError { treewarden_consensus::ConsensusError::Unknown { why: _why } }
fn f29() -> treewarden_consensus::ConsensusError { treewarden_consensus::ConsensusError::Held {  } }
fn f30(_found: std::option::Option<u64>) -> treewarden_consensus::ConsensusError { treewarden_consensus::ConsensusError::Conflict { found: _found } }
fn f31(_why: std::string::String) -> treewarden_consensus::ConsensusError { treewarden_consensus::ConsensusError::Invalid { why: _why } }
fn f32<'this>(_0: &'this treewarden_consensus::ConsensusError) -> bool { <treewarden_consensus::ConsensusError>::is_safe_to_retry(_0) }
fn f33(it: treewarden_consensus::ConsensusError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::fmt::Display + std::error::Error + std::convert::From<treewarden_consensus::Unserved> { it }
fn f34(it: treewarden::lease::LeaseError) -> impl std::convert::From<treewarden_consensus::ConsensusError> { it }
use treewarden_consensus::Entry as _;
fn f35(_key: std::string::String, _value: std::vec::Vec<u8>, _revision: u64) -> treewarden_consensus::Entry { treewarden_consensus::Entry { key: _key, value: _value, revision: _revision } }
fn f36(it: treewarden_consensus::Entry) -> std::string::String { it.key }
fn f37(it: treewarden_consensus::Entry) -> std::vec::Vec<u8> { it.value }
fn f38(it: treewarden_consensus::Entry) -> u64 { it.revision }
fn f39(it: treewarden_consensus::Entry) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_consensus::NotConfigured as _;
fn f40(it: treewarden_consensus::NotConfigured) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::fmt::Display + std::error::Error { it }
use treewarden_consensus::RecoverError as _;
fn f41(_dir: std::path::PathBuf) -> treewarden_consensus::RecoverError { treewarden_consensus::RecoverError::Runs { dir: _dir } }
fn f42(_dir: std::path::PathBuf) -> treewarden_consensus::RecoverError { treewarden_consensus::RecoverError::Nothing { dir: _dir } }
fn f43(_0: std::io::Error) -> treewarden_consensus::RecoverError { treewarden_consensus::RecoverError::Folder { 0: _0 } }
fn f44(_0: treewarden_persistence::storage::StorageError) -> treewarden_consensus::RecoverError { treewarden_consensus::RecoverError::Files { 0: _0 } }
fn f45(_0: treewarden_consensus::engine::OpenError) -> treewarden_consensus::RecoverError { treewarden_consensus::RecoverError::Log { 0: _0 } }
fn f46<'this>(_0: &'this treewarden_consensus::RecoverError) -> bool { <treewarden_consensus::RecoverError>::is_of_input(_0) }
fn f47(it: treewarden_consensus::RecoverError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + std::fmt::Display + std::error::Error { it }
use treewarden_consensus::Recovered as _;
fn f48(it: treewarden_consensus::Recovered) -> std::string::String { it.node }
fn f49(it: treewarden_consensus::Recovered) -> std::vec::Vec<std::string::String> { it.voters_before }
fn f50(it: treewarden_consensus::Recovered) -> usize { it.leases }
fn f51(it: treewarden_consensus::Recovered) -> usize { it.entries }
fn f52(it: treewarden_consensus::Recovered) -> std::path::PathBuf { it.kept }
fn f53(it: treewarden_consensus::Recovered) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + serde::ser::Serialize + std::fmt::Display { it }
use treewarden_consensus::Refused as _;
fn f54(_node: std::string::String) -> treewarden_consensus::Refused { treewarden_consensus::Refused::LostDisk { node: _node } }
fn f55(_node: std::string::String, _voters: std::vec::Vec<std::string::String>) -> treewarden_consensus::Refused { treewarden_consensus::Refused::NotAdded { node: _node, voters: _voters } }
fn f56(_node: std::string::String, _voters: std::vec::Vec<std::string::String>) -> treewarden_consensus::Refused { treewarden_consensus::Refused::Superseded { node: _node, voters: _voters } }
fn f57(_node: std::string::String, _theirs: std::vec::Vec<std::string::String>, _ours: std::vec::Vec<std::string::String>) -> treewarden_consensus::Refused { treewarden_consensus::Refused::ListsDiffer { node: _node, theirs: _theirs, ours: _ours } }
fn f58(it: treewarden_consensus::Refused) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + serde::ser::Serialize + std::fmt::Display { it }
fn f59<'de>(it: treewarden_consensus::Refused) -> impl serde::de::Deserialize<'de> { it }
use treewarden_consensus::Report as _;
fn f60(it: treewarden_consensus::Report) -> std::string::String { it.node }
fn f61(it: treewarden_consensus::Report) -> std::option::Option<std::string::String> { it.leader }
fn f62(it: treewarden_consensus::Report) -> u64 { it.term }
fn f63(it: treewarden_consensus::Report) -> std::option::Option<std::time::Duration> { it.no_majority_for }
fn f64(it: treewarden_consensus::Report) -> std::vec::Vec<treewarden_consensus::VoterReport> { it.voters }
fn f65(it: treewarden_consensus::Report) -> u64 { it.leases }
fn f66(it: treewarden_consensus::Report) -> u64 { it.entries }
fn f67(it: treewarden_consensus::Report) -> std::vec::Vec<std::string::String> { it.problems }
fn f68<'this>(_0: &'this treewarden_consensus::Report) -> bool { <treewarden_consensus::Report>::is_well(_0) }
fn f69(it: treewarden_consensus::Report) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + serde::ser::Serialize + std::fmt::Display { it }
fn f70<'de>(it: treewarden_consensus::Report) -> impl serde::de::Deserialize<'de> { it }
use treewarden_consensus::Timing as _;
fn f71(_heartbeat: std::time::Duration, _election: (std::time::Duration,std::time::Duration,), _drift: f64) -> treewarden_consensus::Timing { treewarden_consensus::Timing { heartbeat: _heartbeat, election: _election, drift: _drift } }
fn f72(it: treewarden_consensus::Timing) -> std::time::Duration { it.heartbeat }
fn f73(it: treewarden_consensus::Timing) -> (std::time::Duration,std::time::Duration,) { it.election }
fn f74(it: treewarden_consensus::Timing) -> f64 { it.drift }
fn f75<'this>(_0: &'this treewarden_consensus::Timing, _1: std::time::Duration) -> std::time::Duration { <treewarden_consensus::Timing>::owner_has(_0, _1) }
fn f76<'this>(_0: &'this treewarden_consensus::Timing, _1: std::time::Duration) -> std::time::Duration { <treewarden_consensus::Timing>::store_waits(_0, _1) }
fn f77(it: treewarden_consensus::Timing) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::default::Default { it }
use treewarden_consensus::Unserved as _;
fn f78(_since: std::time::Duration, _waiting_for: std::vec::Vec<std::string::String>) -> treewarden_consensus::Unserved { treewarden_consensus::Unserved::NoMajority { since: _since, waiting_for: _waiting_for } }
fn f79(_tried: std::vec::Vec<(std::string::String,std::string::String,)>) -> treewarden_consensus::Unserved { treewarden_consensus::Unserved::Unreachable { tried: _tried } }
fn f80() -> treewarden_consensus::Unserved { treewarden_consensus::Unserved::NoLeader {  } }
fn f81(_voter: std::string::String, _why: std::string::String) -> treewarden_consensus::Unserved { treewarden_consensus::Unserved::NotReady { voter: _voter, why: _why } }
fn f82(_why: std::string::String) -> treewarden_consensus::Unserved { treewarden_consensus::Unserved::Failed { why: _why } }
fn f83(it: treewarden_consensus::Unserved) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + serde::ser::Serialize + std::fmt::Display { it }
fn f84<'de>(it: treewarden_consensus::Unserved) -> impl serde::de::Deserialize<'de> { it }
fn f85(it: treewarden_consensus::ConsensusError) -> impl std::convert::From<treewarden_consensus::Unserved> { it }
use treewarden_consensus::VoterReport as _;
fn f86(it: treewarden_consensus::VoterReport) -> std::string::String { it.node }
fn f87(it: treewarden_consensus::VoterReport) -> u64 { it.id }
fn f88(it: treewarden_consensus::VoterReport) -> treewarden_consensus::VoterState { it.state }
fn f89(it: treewarden_consensus::VoterReport) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + serde::ser::Serialize { it }
fn f90<'de>(it: treewarden_consensus::VoterReport) -> impl serde::de::Deserialize<'de> { it }
use treewarden_consensus::VoterState as _;
fn f91() -> treewarden_consensus::VoterState { treewarden_consensus::VoterState::Leads {  } }
fn f92(_behind: u64) -> treewarden_consensus::VoterState { treewarden_consensus::VoterState::Follows { behind: _behind } }
fn f93(_why: std::string::String) -> treewarden_consensus::VoterState { treewarden_consensus::VoterState::Missing { why: _why } }
fn f94(it: treewarden_consensus::VoterState) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + serde::ser::Serialize { it }
fn f95<'de>(it: treewarden_consensus::VoterState) -> impl serde::de::Deserialize<'de> { it }
use treewarden_consensus::Watch as _;
async fn f96<'this>(_0: &'this mut treewarden_consensus::Watch) -> treewarden_consensus::Change { <treewarden_consensus::Watch>::next(_0).await }
fn f97(it: treewarden_consensus::Watch) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug { it }
use treewarden_consensus::control as _;
use treewarden_consensus::control::ControlError as _;
fn f98(_dir: std::path::PathBuf, _source: std::io::Error) -> treewarden_consensus::control::ControlError { treewarden_consensus::control::ControlError::NoVoter { dir: _dir, source: _source } }
fn f99(_source: std::io::Error) -> treewarden_consensus::control::ControlError { treewarden_consensus::control::ControlError::Lost { source: _source } }
fn f100(it: treewarden_consensus::control::ControlError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + std::fmt::Display + std::error::Error { it }
use treewarden_consensus::control::Order as _;
fn f101() -> treewarden_consensus::control::Order { treewarden_consensus::control::Order::Status {  } }
fn f102(_node: std::string::String) -> treewarden_consensus::control::Order { treewarden_consensus::control::Order::Add { node: _node } }
fn f103(_node: std::string::String) -> treewarden_consensus::control::Order { treewarden_consensus::control::Order::Remove { node: _node } }
fn f104(_old: std::string::String, _new: std::string::String) -> treewarden_consensus::control::Order { treewarden_consensus::control::Order::Replace { old: _old, new: _new } }
fn f105(it: treewarden_consensus::control::Order) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + serde::ser::Serialize { it }
fn f106<'de>(it: treewarden_consensus::control::Order) -> impl serde::de::Deserialize<'de> { it }
use treewarden_consensus::control::OrderAnswer as _;
use treewarden_consensus::control::order as _;
fn f107(_0: & std::path::Path, _1: & treewarden_consensus::control::Order) -> std::result::Result<treewarden_consensus::control::OrderAnswer, treewarden_consensus::control::ControlError> { treewarden_consensus::control::order(_0, _1) }
use treewarden_consensus::engine as _;
use treewarden_consensus::engine::Answer as _;
fn f108(_token: treewarden::lease::Token) -> treewarden_consensus::engine::Answer { treewarden_consensus::engine::Answer::Granted { token: _token } }
fn f109() -> treewarden_consensus::engine::Answer { treewarden_consensus::engine::Answer::Released {  } }
fn f110(_revision: u64) -> treewarden_consensus::engine::Answer { treewarden_consensus::engine::Answer::Written { revision: _revision } }
fn f111(it: treewarden_consensus::engine::Answer) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + serde::ser::Serialize { it }
fn f112<'de>(it: treewarden_consensus::engine::Answer) -> impl serde::de::Deserialize<'de> { it }
use treewarden_consensus::engine::Call as _;
use treewarden_consensus::engine::Engine as _;
async fn f113(_0: treewarden_consensus::engine::EngineOptions) -> std::result::Result<treewarden_consensus::engine::Engine, treewarden_consensus::engine::OpenError> { <treewarden_consensus::engine::Engine>::open(_0).await }
async fn f114<'this>(_0: &'this treewarden_consensus::engine::Engine, _1: treewarden_consensus::engine::VoterId, _2: & [u8]) -> std::vec::Vec<u8> { <treewarden_consensus::engine::Engine>::receive(_0, _1, _2).await }
async fn f115<'this>(_0: &'this treewarden_consensus::engine::Engine, _1: std::collections::btree_map::BTreeMap<treewarden_consensus::engine::VoterId, std::string::String>) -> std::result::Result<(), treewarden_consensus::engine::InitializeError> { <treewarden_consensus::engine::Engine>::initialize(_0, _1).await }
async fn f116<'this>(_0: &'this treewarden_consensus::engine::Engine, _1: treewarden_consensus::engine::Request) -> std::result::Result<treewarden_consensus::engine::Answer, treewarden_consensus::engine::Refusal> { <treewarden_consensus::engine::Engine>::propose(_0, _1).await }
async fn f117<'this, T: >(_0: &'this treewarden_consensus::engine::Engine, _1: (impl std::ops::FnOnce(& treewarden_consensus::state::State) -> T)) -> std::result::Result<T, treewarden_consensus::engine::Refusal> { <treewarden_consensus::engine::Engine>::read::<T>(_0, _1).await }
fn f118<'this, T: >(_0: &'this treewarden_consensus::engine::Engine, _1: (impl std::ops::FnOnce(& treewarden_consensus::state::State) -> T)) -> T { <treewarden_consensus::engine::Engine>::look::<T>(_0, _1) }
fn f119<'this>(_0: &'this treewarden_consensus::engine::Engine) -> tokio::sync::watch::Receiver<u64> { <treewarden_consensus::engine::Engine>::changes(_0) }
fn f120<'this>(_0: &'this treewarden_consensus::engine::Engine) -> treewarden_consensus::engine::Status { <treewarden_consensus::engine::Engine>::status(_0) }
fn f121<'this>(_0: &'this treewarden_consensus::engine::Engine) -> tokio::sync::watch::Receiver<treewarden_consensus::engine::Status> { <treewarden_consensus::engine::Engine>::status_changes(_0) }
async fn f122<'this>(_0: &'this treewarden_consensus::engine::Engine, _1: treewarden_consensus::engine::VoterChange) -> std::result::Result<(), treewarden_consensus::engine::Refusal> { <treewarden_consensus::engine::Engine>::change_voters(_0, _1).await }
async fn f123<'this>(_0: &'this treewarden_consensus::engine::Engine) { <treewarden_consensus::engine::Engine>::hand_over(_0).await }
async fn f124(_0: treewarden_consensus::engine::Engine) { <treewarden_consensus::engine::Engine>::close(_0).await }
fn f125(it: treewarden_consensus::engine::Engine) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_consensus::engine::EngineOptions as _;
fn f126(_0: treewarden_consensus::engine::VoterId, _1: (impl treewarden_persistence::storage::Storage), _2: std::sync::Arc<(dyn treewarden_consensus::engine::Peers)>) -> treewarden_consensus::engine::EngineOptions { <treewarden_consensus::engine::EngineOptions>::new(_0, _1, _2) }
fn f127(_0: treewarden_consensus::engine::EngineOptions, _1: treewarden_consensus::Timing) -> treewarden_consensus::engine::EngineOptions { <treewarden_consensus::engine::EngineOptions>::timing(_0, _1) }
fn f128(_0: treewarden_consensus::engine::EngineOptions) -> treewarden_consensus::engine::EngineOptions { <treewarden_consensus::engine::EngineOptions>::write_in_task(_0) }
fn f129(it: treewarden_consensus::engine::EngineOptions) -> impl std::marker::Send + std::marker::Unpin + std::fmt::Debug { it }
use treewarden_consensus::engine::InitializeError as _;
fn f130() -> treewarden_consensus::engine::InitializeError { treewarden_consensus::engine::InitializeError::NotEmpty {  } }
fn f131(_me: treewarden_consensus::engine::VoterId) -> treewarden_consensus::engine::InitializeError { treewarden_consensus::engine::InitializeError::NotAmongThem { me: _me } }
fn f132(_0: std::string::String) -> treewarden_consensus::engine::InitializeError { treewarden_consensus::engine::InitializeError::Failed { 0: _0 } }
fn f133(it: treewarden_consensus::engine::InitializeError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::fmt::Display + std::error::Error { it }
use treewarden_consensus::engine::NoMajority as _;
fn f134(_since: std::time::Duration, _waiting_for: std::vec::Vec<treewarden_consensus::engine::VoterId>) -> treewarden_consensus::engine::NoMajority { treewarden_consensus::engine::NoMajority { since: _since, waiting_for: _waiting_for } }
fn f135(it: treewarden_consensus::engine::NoMajority) -> std::time::Duration { it.since }
fn f136(it: treewarden_consensus::engine::NoMajority) -> std::vec::Vec<treewarden_consensus::engine::VoterId> { it.waiting_for }
fn f137(it: treewarden_consensus::engine::NoMajority) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + serde::ser::Serialize { it }
fn f138<'de>(it: treewarden_consensus::engine::NoMajority) -> impl serde::de::Deserialize<'de> { it }
use treewarden_consensus::engine::OpenError as _;
fn f139(_file: std::string::String, _offset: u64, _why: std::string::String) -> treewarden_consensus::engine::OpenError { treewarden_consensus::engine::OpenError::Damaged { file: _file, offset: _offset, why: _why } }
fn f140(_found: u64, _expected: u64) -> treewarden_consensus::engine::OpenError { treewarden_consensus::engine::OpenError::OtherVoter { found: _found, expected: _expected } }
fn f141(_found: u32, _known: u32) -> treewarden_consensus::engine::OpenError { treewarden_consensus::engine::OpenError::Newer { found: _found, known: _known } }
fn f142(_0: treewarden_persistence::storage::StorageError) -> treewarden_consensus::engine::OpenError { treewarden_consensus::engine::OpenError::Storage { 0: _0 } }
fn f143(_0: &'static str) -> treewarden_consensus::engine::OpenError { treewarden_consensus::engine::OpenError::Setting { 0: _0 } }
fn f144(_0: std::string::String) -> treewarden_consensus::engine::OpenError { treewarden_consensus::engine::OpenError::Failed { 0: _0 } }
fn f145(it: treewarden_consensus::engine::OpenError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::fmt::Display + std::error::Error + std::convert::From<treewarden_persistence::storage::StorageError> { it }
use treewarden_consensus::engine::PeerError as _;
fn f146(_0: std::string::String) -> treewarden_consensus::engine::PeerError { treewarden_consensus::engine::PeerError::Unreachable { 0: _0 } }
fn f147() -> treewarden_consensus::engine::PeerError { treewarden_consensus::engine::PeerError::TimedOut {  } }
fn f148(it: treewarden_consensus::engine::PeerError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::fmt::Display + std::error::Error { it }
use treewarden_consensus::engine::Peers as _;
fn f149<'this, This: treewarden_consensus::engine::Peers>(_0: &'this This, _1: treewarden_consensus::engine::VoterId, _2: std::vec::Vec<u8>, _3: std::time::Duration) -> treewarden_consensus::engine::Call<'this> { <This as treewarden_consensus::engine::Peers>::call(_0, _1, _2, _3) }
use treewarden_consensus::engine::Recovered as _;
fn f150(it: treewarden_consensus::engine::Recovered) -> std::collections::btree_map::BTreeMap<treewarden_consensus::engine::VoterId, std::string::String> { it.voters }
fn f151(it: treewarden_consensus::engine::Recovered) -> u64 { it.entries }
fn f152(it: treewarden_consensus::engine::Recovered) -> usize { it.leases }
fn f153(it: treewarden_consensus::engine::Recovered) -> usize { it.keys }
fn f154(it: treewarden_consensus::engine::Recovered) -> u64 { it.token_base }
fn f155(it: treewarden_consensus::engine::Recovered) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_consensus::engine::Refusal as _;
fn f156(_leader: std::option::Option<treewarden_consensus::engine::VoterId>) -> treewarden_consensus::engine::Refusal { treewarden_consensus::engine::Refusal::NotLeader { leader: _leader } }
fn f157(_since: std::time::Duration, _waiting_for: std::vec::Vec<treewarden_consensus::engine::VoterId>) -> treewarden_consensus::engine::Refusal { treewarden_consensus::engine::Refusal::NoMajority { since: _since, waiting_for: _waiting_for } }
fn f158(_why: std::string::String) -> treewarden_consensus::engine::Refusal { treewarden_consensus::engine::Refusal::Unknown { why: _why } }
fn f159(_why: std::string::String) -> treewarden_consensus::engine::Refusal { treewarden_consensus::engine::Refusal::Stopped { why: _why } }
fn f160(_owner: std::string::String, _token: treewarden::lease::Token) -> treewarden_consensus::engine::Refusal { treewarden_consensus::engine::Refusal::Held { owner: _owner, token: _token } }
fn f161(_revision: std::option::Option<u64>) -> treewarden_consensus::engine::Refusal { treewarden_consensus::engine::Refusal::Changed { revision: _revision } }
fn f162(_0: treewarden_consensus::state::Limit) -> treewarden_consensus::engine::Refusal { treewarden_consensus::engine::Refusal::Limit { 0: _0 } }
fn f163(_why: std::string::String) -> treewarden_consensus::engine::Refusal { treewarden_consensus::engine::Refusal::Voters { why: _why } }
fn f164(it: treewarden_consensus::engine::Refusal) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + serde::ser::Serialize + std::fmt::Display + std::error::Error { it }
fn f165<'de>(it: treewarden_consensus::engine::Refusal) -> impl serde::de::Deserialize<'de> { it }
use treewarden_consensus::engine::Request as _;
fn f166(_name: std::string::String, _owner: std::string::String, _ttl: std::time::Duration) -> treewarden_consensus::engine::Request { treewarden_consensus::engine::Request::Acquire { name: _name, owner: _owner, ttl: _ttl } }
fn f167(_name: std::string::String, _owner: std::string::String, _token: treewarden::lease::Token) -> treewarden_consensus::engine::Request { treewarden_consensus::engine::Request::Release { name: _name, owner: _owner, token: _token } }
fn f168(_key: std::string::String, _value: std::vec::Vec<u8>, _expected: treewarden_consensus::state::Expected) -> treewarden_consensus::engine::Request { treewarden_consensus::engine::Request::Put { key: _key, value: _value, expected: _expected } }
fn f169(_key: std::string::String, _expected: treewarden_consensus::state::Expected) -> treewarden_consensus::engine::Request { treewarden_consensus::engine::Request::Delete { key: _key, expected: _expected } }
fn f170(it: treewarden_consensus::engine::Request) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + serde::ser::Serialize { it }
fn f171<'de>(it: treewarden_consensus::engine::Request) -> impl serde::de::Deserialize<'de> { it }
use treewarden_consensus::engine::Role as _;
fn f172() -> treewarden_consensus::engine::Role { treewarden_consensus::engine::Role::Empty {  } }
fn f173() -> treewarden_consensus::engine::Role { treewarden_consensus::engine::Role::Learner {  } }
fn f174() -> treewarden_consensus::engine::Role { treewarden_consensus::engine::Role::Follower {  } }
fn f175() -> treewarden_consensus::engine::Role { treewarden_consensus::engine::Role::Candidate {  } }
fn f176() -> treewarden_consensus::engine::Role { treewarden_consensus::engine::Role::Leader {  } }
fn f177() -> treewarden_consensus::engine::Role { treewarden_consensus::engine::Role::Stopped {  } }
fn f178(it: treewarden_consensus::engine::Role) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + serde::ser::Serialize { it }
fn f179<'de>(it: treewarden_consensus::engine::Role) -> impl serde::de::Deserialize<'de> { it }
use treewarden_consensus::engine::Status as _;
fn f180(it: treewarden_consensus::engine::Status) -> treewarden_consensus::engine::VoterId { it.me }
fn f181(it: treewarden_consensus::engine::Status) -> treewarden_consensus::engine::Role { it.role }
fn f182(it: treewarden_consensus::engine::Status) -> std::option::Option<treewarden_consensus::engine::VoterId> { it.leader }
fn f183(it: treewarden_consensus::engine::Status) -> u64 { it.term }
fn f184(it: treewarden_consensus::engine::Status) -> std::collections::btree_map::BTreeMap<treewarden_consensus::engine::VoterId, std::string::String> { it.voters }
fn f185(it: treewarden_consensus::engine::Status) -> std::collections::btree_map::BTreeMap<treewarden_consensus::engine::VoterId, std::string::String> { it.learners }
fn f186(it: treewarden_consensus::engine::Status) -> bool { it.is_changing }
fn f187(it: treewarden_consensus::engine::Status) -> u64 { it.applied }
fn f188(it: treewarden_consensus::engine::Status) -> std::option::Option<treewarden_consensus::engine::NoMajority> { it.no_majority }
fn f189(it: treewarden_consensus::engine::Status) -> std::option::Option<std::string::String> { it.disk }
fn f190(it: treewarden_consensus::engine::Status) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + serde::ser::Serialize { it }
fn f191<'de>(it: treewarden_consensus::engine::Status) -> impl serde::de::Deserialize<'de> { it }
use treewarden_consensus::engine::Timing as _;
use treewarden_consensus::engine::VoterChange as _;
fn f192(_add: std::collections::btree_map::BTreeMap<treewarden_consensus::engine::VoterId, std::string::String>, _remove: std::collections::btree_set::BTreeSet<treewarden_consensus::engine::VoterId>) -> treewarden_consensus::engine::VoterChange { treewarden_consensus::engine::VoterChange { add: _add, remove: _remove } }
fn f193(it: treewarden_consensus::engine::VoterChange) -> std::collections::btree_map::BTreeMap<treewarden_consensus::engine::VoterId, std::string::String> { it.add }
fn f194(it: treewarden_consensus::engine::VoterChange) -> std::collections::btree_set::BTreeSet<treewarden_consensus::engine::VoterId> { it.remove }
fn f195(it: treewarden_consensus::engine::VoterChange) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::default::Default + std::cmp::PartialEq + std::cmp::Eq + serde::ser::Serialize { it }
fn f196<'de>(it: treewarden_consensus::engine::VoterChange) -> impl serde::de::Deserialize<'de> { it }
use treewarden_consensus::engine::VoterId as _;
fn f197(_0: u64) -> treewarden_consensus::engine::VoterId { treewarden_consensus::engine::VoterId { 0: _0 } }
fn f198(it: treewarden_consensus::engine::VoterId) -> u64 { it.0 }
fn f199(it: treewarden_consensus::engine::VoterId) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::cmp::PartialOrd + std::cmp::Ord + std::hash::Hash + serde::ser::Serialize + std::fmt::Display { it }
fn f200<'de>(it: treewarden_consensus::engine::VoterId) -> impl serde::de::Deserialize<'de> { it }
use treewarden_consensus::engine::recover as _;
fn f201(_0: (impl treewarden_persistence::storage::Storage), _1: (impl treewarden_persistence::storage::Storage), _2: treewarden_consensus::engine::VoterId, _3: & str) -> std::result::Result<treewarden_consensus::engine::Recovered, treewarden_consensus::engine::OpenError> { treewarden_consensus::engine::recover(_0, _1, _2, _3) }
use treewarden_consensus::recover as _;
fn f202(_0: & std::path::Path) -> std::result::Result<treewarden_consensus::Recovered, treewarden_consensus::RecoverError> { treewarden_consensus::recover(_0) }
use treewarden_consensus::state as _;
use treewarden_consensus::state::ENTRIES_MAX as _;
fn f203() -> usize { treewarden_consensus::state::ENTRIES_MAX }
use treewarden_consensus::state::Expected as _;
fn f204() -> treewarden_consensus::state::Expected { treewarden_consensus::state::Expected::Any {  } }
fn f205() -> treewarden_consensus::state::Expected { treewarden_consensus::state::Expected::Absent {  } }
fn f206(_0: u64) -> treewarden_consensus::state::Expected { treewarden_consensus::state::Expected::Revision { 0: _0 } }
fn f207(it: treewarden_consensus::state::Expected) { match it { treewarden_consensus::state::Expected::Any { .. } => {}, treewarden_consensus::state::Expected::Absent { .. } => {}, treewarden_consensus::state::Expected::Revision { .. } => {} } }
fn f208(it: treewarden_consensus::state::Expected) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::default::Default + std::cmp::PartialEq + std::cmp::Eq + serde::ser::Serialize { it }
fn f209<'de>(it: treewarden_consensus::state::Expected) -> impl serde::de::Deserialize<'de> { it }
use treewarden_consensus::state::ITEMS_BYTES_MAX as _;
fn f210() -> u64 { treewarden_consensus::state::ITEMS_BYTES_MAX }
use treewarden_consensus::state::Item as _;
fn f211(_value: std::vec::Vec<u8>, _revision: u64) -> treewarden_consensus::state::Item { treewarden_consensus::state::Item { value: _value, revision: _revision } }
fn f212(it: treewarden_consensus::state::Item) -> std::vec::Vec<u8> { it.value }
fn f213(it: treewarden_consensus::state::Item) -> u64 { it.revision }
fn f214(it: treewarden_consensus::state::Item) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + serde::ser::Serialize { it }
fn f215<'de>(it: treewarden_consensus::state::Item) -> impl serde::de::Deserialize<'de> { it }
use treewarden_consensus::state::KEY_MAX as _;
fn f216() -> usize { treewarden_consensus::state::KEY_MAX }
use treewarden_consensus::state::LEASES_MAX as _;
fn f217() -> usize { treewarden_consensus::state::LEASES_MAX }
use treewarden_consensus::state::Lease as _;
fn f218(it: treewarden_consensus::state::Lease) -> std::string::String { it.owner }
fn f219(it: treewarden_consensus::state::Lease) -> treewarden::lease::Token { it.token }
fn f220(it: treewarden_consensus::state::Lease) -> std::time::Duration { it.ttl }
fn f221(it: treewarden_consensus::state::Lease) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + serde::ser::Serialize { it }
fn f222<'de>(it: treewarden_consensus::state::Lease) -> impl serde::de::Deserialize<'de> { it }
use treewarden_consensus::state::Limit as _;
fn f223() -> treewarden_consensus::state::Limit { treewarden_consensus::state::Limit::Name {  } }
fn f224() -> treewarden_consensus::state::Limit { treewarden_consensus::state::Limit::Ttl {  } }
fn f225() -> treewarden_consensus::state::Limit { treewarden_consensus::state::Limit::Key {  } }
fn f226() -> treewarden_consensus::state::Limit { treewarden_consensus::state::Limit::Value {  } }
fn f227() -> treewarden_consensus::state::Limit { treewarden_consensus::state::Limit::Leases {  } }
fn f228() -> treewarden_consensus::state::Limit { treewarden_consensus::state::Limit::Entries {  } }
fn f229() -> treewarden_consensus::state::Limit { treewarden_consensus::state::Limit::Bytes {  } }
fn f230(it: treewarden_consensus::state::Limit) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + serde::ser::Serialize + std::fmt::Display { it }
fn f231<'de>(it: treewarden_consensus::state::Limit) -> impl serde::de::Deserialize<'de> { it }
use treewarden_consensus::state::NAME_MAX as _;
fn f232() -> usize { treewarden_consensus::state::NAME_MAX }
use treewarden_consensus::state::State as _;
fn f233<'this>(_0: &'this treewarden_consensus::state::State, _1: & str) -> std::option::Option<&'this treewarden_consensus::state::Lease> { <treewarden_consensus::state::State>::lease(_0, _1) }
fn f234<'this>(_0: &'this treewarden_consensus::state::State) -> (impl std::iter::ExactSizeIterator<Item = (&'this str,&'this treewarden_consensus::state::Lease,)>) { <treewarden_consensus::state::State>::leases(_0) }
fn f235<'this>(_0: &'this treewarden_consensus::state::State, _1: & str) -> std::option::Option<&'this treewarden_consensus::state::Item> { <treewarden_consensus::state::State>::get(_0, _1) }
fn f236<'s>(_0: &'s treewarden_consensus::state::State, _1: &'s str) -> (impl std::iter::Iterator<Item = (&'s str,&'s treewarden_consensus::state::Item,)>) { <treewarden_consensus::state::State>::items(_0, _1) }
fn f237<'this>(_0: &'this treewarden_consensus::state::State) -> u64 { <treewarden_consensus::state::State>::revision(_0) }
fn f238<'this>(_0: &'this treewarden_consensus::state::State, _1: u64) -> std::option::Option<(impl std::iter::Iterator<Item = (&'this str,u64,)>)> { <treewarden_consensus::state::State>::changed_since(_0, _1) }
fn f239<'this>(_0: &'this treewarden_consensus::state::State) -> u64 { <treewarden_consensus::state::State>::token_base(_0) }
fn f240(it: treewarden_consensus::state::State) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::default::Default + std::cmp::PartialEq + std::cmp::Eq + serde::ser::Serialize { it }
fn f241<'de>(it: treewarden_consensus::state::State) -> impl serde::de::Deserialize<'de> { it }
use treewarden_consensus::state::TTL_MAX as _;
fn f242() -> std::time::Duration { treewarden_consensus::state::TTL_MAX }
use treewarden_consensus::state::TTL_MIN as _;
fn f243() -> std::time::Duration { treewarden_consensus::state::TTL_MIN }
use treewarden_consensus::state::VALUE_MAX as _;
fn f244() -> usize { treewarden_consensus::state::VALUE_MAX }
