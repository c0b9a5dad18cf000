//! What `treewarden_persistence` offered, used with the types of then. Written by `tests/released/record`, and never by hand.
use treewarden_persistence::AppendError as _;
fn f1(_journal: std::sync::Arc<str>, _expected: u64, _found: u64) -> treewarden_persistence::AppendError { treewarden_persistence::AppendError::Conflict { journal: _journal, expected: _expected, found: _found } }
fn f2(_bytes: usize, _bytes_max: usize) -> treewarden_persistence::AppendError { treewarden_persistence::AppendError::TooLarge { bytes: _bytes, bytes_max: _bytes_max } }
fn f3(_0: treewarden_persistence::storage::StorageError) -> treewarden_persistence::AppendError { treewarden_persistence::AppendError::Full { 0: _0 } }
fn f4(_0: treewarden_persistence::storage::StorageError) -> treewarden_persistence::AppendError { treewarden_persistence::AppendError::Fenced { 0: _0 } }
fn f5(_0: treewarden_persistence::storage::StorageError) -> treewarden_persistence::AppendError { treewarden_persistence::AppendError::Unknown { 0: _0 } }
fn f6(_0: treewarden_persistence::storage::StorageError) -> treewarden_persistence::AppendError { treewarden_persistence::AppendError::Failed { 0: _0 } }
fn f7() -> treewarden_persistence::AppendError { treewarden_persistence::AppendError::Closed {  } }
fn f8(_journal: std::sync::Arc<str>, _journal_store: treewarden_persistence::StoreId, _store: treewarden_persistence::StoreId) -> treewarden_persistence::AppendError { treewarden_persistence::AppendError::OtherStore { journal: _journal, journal_store: _journal_store, store: _store } }
fn f9<'this>(_0: &'this treewarden_persistence::AppendError) -> bool { <treewarden_persistence::AppendError>::is_certain(_0) }
fn f10(it: treewarden_persistence::AppendError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::error::Error + std::fmt::Display { it }
fn f11(it: treewarden_persistence::outbox::OutboxError) -> impl std::convert::From<treewarden_persistence::AppendError> { it }
fn f12(it: treewarden_persistence::PurgeError) -> impl std::convert::From<treewarden_persistence::AppendError> { it }
fn f13(it: treewarden_persistence::timers::TimersError) -> impl std::convert::From<treewarden_persistence::AppendError> { it }
use treewarden_persistence::Appended as _;
fn f14(it: treewarden_persistence::Appended) -> u64 { it.position }
fn f15(it: treewarden_persistence::Appended) -> u64 { it.sequence }
fn f16(it: treewarden_persistence::Appended) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_persistence::Appending as _;
async fn f17<'this>(_0: &'this mut treewarden_persistence::Appending) { <treewarden_persistence::Appending>::queued(_0).await }
fn f18(_0: treewarden_persistence::Appending) -> std::result::Result<treewarden_persistence::Appended, treewarden_persistence::AppendError> { <treewarden_persistence::Appending>::wait(_0) }
fn f19(it: treewarden_persistence::Appending) -> impl std::marker::Send + std::marker::Unpin + std::future::Future<Output = std::result::Result<treewarden_persistence::Appended, treewarden_persistence::AppendError>> + std::fmt::Debug { it }
use treewarden_persistence::Damage as _;
fn f20(it: treewarden_persistence::Damage) -> treewarden_persistence::storage::FileName { it.file }
fn f21(it: treewarden_persistence::Damage) -> u64 { it.offset }
fn f22(it: treewarden_persistence::Damage) -> std::option::Option<u64> { it.position }
fn f23(it: treewarden_persistence::Damage) -> std::string::String { it.what }
fn f24(it: treewarden_persistence::Damage) -> treewarden_persistence::DamageKind { it.kind }
fn f25(it: treewarden_persistence::Damage) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::fmt::Display { it }
use treewarden_persistence::DamageKind as _;
fn f26() -> treewarden_persistence::DamageKind { treewarden_persistence::DamageKind::Corrupt {  } }
fn f27() -> treewarden_persistence::DamageKind { treewarden_persistence::DamageKind::Truncated {  } }
fn f28() -> treewarden_persistence::DamageKind { treewarden_persistence::DamageKind::Missing {  } }
fn f29(it: treewarden_persistence::DamageKind) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_persistence::Event as _;
fn f30<'a>(it: treewarden_persistence::Event<'a>) -> u64 { it.sequence }
fn f31<'a>(it: treewarden_persistence::Event<'a>) -> &'a str { it.name }
fn f32<'a>(it: treewarden_persistence::Event<'a>) -> u32 { it.version }
fn f33<'a>(it: treewarden_persistence::Event<'a>) -> &'a [u8] { it.payload }
fn f34<'a>(it: treewarden_persistence::Event<'a>) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_persistence::Events as _;
fn f35<'this>(_0: &'this treewarden_persistence::Events) -> (impl std::iter::ExactSizeIterator<Item = treewarden_persistence::Event<'this>>) { <treewarden_persistence::Events>::iter(_0) }
fn f36(it: treewarden_persistence::Events) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + std::default::Default { it }
use treewarden_persistence::Expected as _;
fn f37(_0: u64) -> treewarden_persistence::Expected { treewarden_persistence::Expected::At { 0: _0 } }
fn f38() -> treewarden_persistence::Expected { treewarden_persistence::Expected::Any {  } }
fn f39(it: treewarden_persistence::Expected) { match it { treewarden_persistence::Expected::At { .. } => {}, treewarden_persistence::Expected::Any { .. } => {} } }
fn f40(it: treewarden_persistence::Expected) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_persistence::FollowerRetention as _;
fn f41(it: treewarden_persistence::FollowerRetention) -> std::sync::Arc<str> { it.follower }
fn f42(it: treewarden_persistence::FollowerRetention) -> u64 { it.bytes }
fn f43(it: treewarden_persistence::FollowerRetention) -> u64 { it.bytes_max }
fn f44(it: treewarden_persistence::FollowerRetention) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_persistence::History as _;
fn f45(it: treewarden_persistence::History) -> u64 { it.id }
fn f46(it: treewarden_persistence::History) -> u64 { it.first }
fn f47(it: treewarden_persistence::History) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_persistence::Hold as _;
fn f48<'this>(_0: &'this treewarden_persistence::Hold) -> bool { <treewarden_persistence::Hold>::is_cut(_0) }
fn f49<'this>(_0: &'this treewarden_persistence::Hold, _1: u32) { <treewarden_persistence::Hold>::advance_to(_0, _1) }
fn f50(it: treewarden_persistence::Hold) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug { it }
use treewarden_persistence::Journal as _;
fn f51<'this>(_0: &'this treewarden_persistence::Journal) -> &'this std::sync::Arc<str> { <treewarden_persistence::Journal>::name(_0) }
fn f52<'this>(_0: &'this treewarden_persistence::Journal) -> &'this treewarden_persistence::Store { <treewarden_persistence::Journal>::store(_0) }
fn f53<'this>(_0: &'this treewarden_persistence::Journal) -> u64 { <treewarden_persistence::Journal>::last_sequence(_0) }
fn f54<'this>(_0: &'this treewarden_persistence::Journal) -> u64 { <treewarden_persistence::Journal>::first_sequence(_0) }
fn f55<'this>(_0: &'this treewarden_persistence::Journal, _1: treewarden_persistence::Expected, _2: & [treewarden_persistence::NewEvent<'_>]) -> treewarden_persistence::Appending { <treewarden_persistence::Journal>::append(_0, _1, _2) }
fn f56<'this>(_0: &'this treewarden_persistence::Journal, _1: (impl std::ops::RangeBounds<u64>)) -> treewarden_persistence::Replay { <treewarden_persistence::Journal>::replay(_0, _1) }
fn f57<'this>(_0: &'this treewarden_persistence::Journal, _1: u64, _2: treewarden_persistence::NewEvent<'_>) -> treewarden_persistence::Appending { <treewarden_persistence::Journal>::save_snapshot(_0, _1, _2) }
fn f58<'this>(_0: &'this treewarden_persistence::Journal, _1: treewarden_persistence::Expected, _2: treewarden_persistence::NewEvent<'_>) -> treewarden_persistence::Appending { <treewarden_persistence::Journal>::put(_0, _1, _2) }
fn f59<'this>(_0: &'this treewarden_persistence::Journal, _1: u64) -> treewarden_persistence::Appending { <treewarden_persistence::Journal>::delete_to(_0, _1) }
fn f60<'this>(_0: &'this treewarden_persistence::Journal, _1: treewarden_persistence::Expected) -> treewarden_persistence::Appending { <treewarden_persistence::Journal>::delete(_0, _1) }
async fn f61<'this>(_0: &'this treewarden_persistence::Journal, _1: u64) -> std::result::Result<std::option::Option<treewarden_persistence::Snapshot>, treewarden_persistence::SnapshotError> { <treewarden_persistence::Journal>::snapshot(_0, _1).await }
fn f62<'this>(_0: &'this treewarden_persistence::Journal) -> std::option::Option<u64> { <treewarden_persistence::Journal>::older_snapshot(_0) }
fn f63<'this>(_0: &'this treewarden_persistence::Journal, _1: u64) -> std::result::Result<std::option::Option<treewarden_persistence::Snapshot>, treewarden_persistence::SnapshotError> { <treewarden_persistence::Journal>::snapshot_blocking(_0, _1) }
fn f64(it: treewarden_persistence::Journal) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_persistence::KeptFor as _;
use treewarden_persistence::NewEvent as _;
fn f65<'a>(it: treewarden_persistence::NewEvent<'a>) -> &'a str { it.name }
fn f66<'a>(it: treewarden_persistence::NewEvent<'a>) -> u32 { it.version }
fn f67<'a>(it: treewarden_persistence::NewEvent<'a>) -> &'a [u8] { it.payload }
fn f68<'a>(_0: &'a str, _1: u32, _2: &'a [u8]) -> treewarden_persistence::NewEvent<'a> { <treewarden_persistence::NewEvent<'a>>::new(_0, _1, _2) }
fn f69<'a>(it: treewarden_persistence::NewEvent<'a>) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_persistence::OpenError as _;
fn f70(_0: treewarden_persistence::storage::StorageError) -> treewarden_persistence::OpenError { treewarden_persistence::OpenError::Storage { 0: _0 } }
fn f71(_0: treewarden_persistence::Damage) -> treewarden_persistence::OpenError { treewarden_persistence::OpenError::Damaged { 0: _0 } }
fn f72(_file: treewarden_persistence::storage::FileName, _needs: u32, _understands: u32) -> treewarden_persistence::OpenError { treewarden_persistence::OpenError::Newer { file: _file, needs: _needs, understands: _understands } }
fn f73(_token: treewarden::lease::Token, _seen: treewarden::lease::Token) -> treewarden_persistence::OpenError { treewarden_persistence::OpenError::Fenced { token: _token, seen: _seen } }
fn f74(_file: treewarden_persistence::storage::FileName) -> treewarden_persistence::OpenError { treewarden_persistence::OpenError::Backup { file: _file } }
fn f75(_file: treewarden_persistence::storage::FileName) -> treewarden_persistence::OpenError { treewarden_persistence::OpenError::Unfinished { file: _file } }
fn f76(_file: treewarden_persistence::storage::FileName) -> treewarden_persistence::OpenError { treewarden_persistence::OpenError::Incomplete { file: _file } }
fn f77(it: treewarden_persistence::OpenError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::error::Error + std::fmt::Display + std::convert::From<treewarden_persistence::storage::StorageError> { it }
fn f78(it: treewarden_persistence::backup::BackupError) -> impl std::convert::From<treewarden_persistence::OpenError> { it }
fn f79(it: treewarden_persistence::standby::StandbyError) -> impl std::convert::From<treewarden_persistence::OpenError> { it }
use treewarden_persistence::PurgeError as _;
fn f80(_followers: std::vec::Vec<std::sync::Arc<str>>) -> treewarden_persistence::PurgeError { treewarden_persistence::PurgeError::Retained { followers: _followers } }
fn f81(_0: treewarden_persistence::AppendError) -> treewarden_persistence::PurgeError { treewarden_persistence::PurgeError::Append { 0: _0 } }
fn f82(_0: treewarden_persistence::ReadError) -> treewarden_persistence::PurgeError { treewarden_persistence::PurgeError::Read { 0: _0 } }
fn f83(it: treewarden_persistence::PurgeError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::error::Error + std::fmt::Display + std::convert::From<treewarden_persistence::AppendError> + std::convert::From<treewarden_persistence::ReadError> { it }
use treewarden_persistence::ReadError as _;
fn f84(_0: treewarden_persistence::storage::StorageError) -> treewarden_persistence::ReadError { treewarden_persistence::ReadError::Storage { 0: _0 } }
fn f85(_0: treewarden_persistence::Damage) -> treewarden_persistence::ReadError { treewarden_persistence::ReadError::Damaged { 0: _0 } }
fn f86(_journal: std::sync::Arc<str>, _sequence: u64) -> treewarden_persistence::ReadError { treewarden_persistence::ReadError::Missing { journal: _journal, sequence: _sequence } }
fn f87(_first: u64) -> treewarden_persistence::ReadError { treewarden_persistence::ReadError::Gone { first: _first } }
fn f88() -> treewarden_persistence::ReadError { treewarden_persistence::ReadError::JournalDeleted {  } }
fn f89(it: treewarden_persistence::ReadError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::error::Error + std::fmt::Display + std::convert::From<treewarden_persistence::storage::StorageError> { it }
fn f90(it: treewarden_persistence::follow::FollowError) -> impl std::convert::From<treewarden_persistence::ReadError> { it }
fn f91(it: treewarden_persistence::outbox::OutboxError) -> impl std::convert::From<treewarden_persistence::ReadError> { it }
fn f92(it: treewarden_persistence::PurgeError) -> impl std::convert::From<treewarden_persistence::ReadError> { it }
fn f93(it: treewarden_persistence::timers::TimersError) -> impl std::convert::From<treewarden_persistence::ReadError> { it }
use treewarden_persistence::Replay as _;
async fn f94<'this>(_0: &'this treewarden_persistence::Replay) -> bool { <treewarden_persistence::Replay>::wait(_0).await }
async fn f95<'this>(_0: &'this mut treewarden_persistence::Replay) -> std::result::Result<std::option::Option<&'this treewarden_persistence::Events>, treewarden_persistence::ReadError> { <treewarden_persistence::Replay>::next(_0).await }
fn f96<'this>(_0: &'this mut treewarden_persistence::Replay) -> std::result::Result<std::option::Option<&'this treewarden_persistence::Events>, treewarden_persistence::ReadError> { <treewarden_persistence::Replay>::next_blocking(_0) }
fn f97(it: treewarden_persistence::Replay) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug { it }
use treewarden_persistence::Snapshot as _;
fn f98(it: treewarden_persistence::Snapshot) -> u64 { it.sequence }
fn f99(it: treewarden_persistence::Snapshot) -> std::sync::Arc<str> { it.name }
fn f100(it: treewarden_persistence::Snapshot) -> u32 { it.version }
fn f101(it: treewarden_persistence::Snapshot) -> std::vec::Vec<u8> { it.payload }
fn f102(it: treewarden_persistence::Snapshot) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_persistence::SnapshotError as _;
fn f103(it: treewarden_persistence::SnapshotError) -> u64 { it.sequence }
fn f104(it: treewarden_persistence::SnapshotError) -> treewarden_persistence::ReadError { it.error }
fn f105(it: treewarden_persistence::SnapshotError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::error::Error + std::fmt::Display { it }
use treewarden_persistence::Stats as _;
fn f106(it: treewarden_persistence::Stats) -> u64 { it.appends }
fn f107(it: treewarden_persistence::Stats) -> u64 { it.refused }
fn f108(it: treewarden_persistence::Stats) -> u64 { it.commits }
fn f109(it: treewarden_persistence::Stats) -> u64 { it.bytes }
fn f110(it: treewarden_persistence::Stats) -> std::time::Duration { it.commit_time }
fn f111(it: treewarden_persistence::Stats) -> usize { it.queued_bytes }
fn f112(it: treewarden_persistence::Stats) -> usize { it.journals }
fn f113(it: treewarden_persistence::Stats) -> u64 { it.log_bytes }
fn f114(it: treewarden_persistence::Stats) -> std::option::Option<u64> { it.copied }
fn f115(it: treewarden_persistence::Stats) -> bool { it.is_alone }
fn f116(it: treewarden_persistence::Stats) -> bool { it.is_full }
fn f117(it: treewarden_persistence::Stats) -> u64 { it.scrubbed_bytes }
fn f118(it: treewarden_persistence::Stats) -> u64 { it.damaged_files }
fn f119(it: treewarden_persistence::Stats) -> u64 { it.index_bytes }
fn f120(it: treewarden_persistence::Stats) -> usize { it.loaded_journals }
fn f121(it: treewarden_persistence::Stats) -> u64 { it.index_rebuilds }
fn f122(it: treewarden_persistence::Stats) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::default::Default + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_persistence::Store as _;
async fn f123<'this>(_0: &'this treewarden_persistence::Store, _1: (impl std::convert::Into<treewarden_persistence::backup::Backup>)) -> std::result::Result<treewarden_persistence::backup::BackupReport, treewarden_persistence::backup::BackupError> { <treewarden_persistence::Store>::backup(_0, _1).await }
fn f124<'this>(_0: &'this treewarden_persistence::Store, _1: (impl std::convert::Into<treewarden_persistence::backup::Backup>)) -> std::result::Result<treewarden_persistence::backup::BackupReport, treewarden_persistence::backup::BackupError> { <treewarden_persistence::Store>::backup_blocking(_0, _1) }
fn f125<'this>(_0: &'this treewarden_persistence::Store) -> std::vec::Vec<treewarden_persistence::FollowerRetention> { <treewarden_persistence::Store>::followers(_0) }
async fn f126<'this>(_0: &'this treewarden_persistence::Store, _1: & str) -> std::result::Result<(), treewarden_persistence::AppendError> { <treewarden_persistence::Store>::forget_follower(_0, _1).await }
fn f127<'this>(_0: &'this treewarden_persistence::Store, _1: & treewarden_runtime::System, _2: (impl std::convert::Into<std::sync::Arc<str>>)) { <treewarden_persistence::Store>::register_metrics(_0, _1, _2) }
fn f128<'this>(_0: &'this treewarden_persistence::Store, _1: & treewarden_runtime::System, _2: (impl std::convert::Into<std::sync::Arc<str>>)) { <treewarden_persistence::Store>::show(_0, _1, _2) }
async fn f129<'this>(_0: &'this treewarden_persistence::Store, _1: std::time::Duration) -> std::result::Result<(), treewarden_persistence::PurgeError> { <treewarden_persistence::Store>::purge(_0, _1).await }
fn f130<'this>(_0: &'this treewarden_persistence::Store) -> std::option::Option<std::string::String> { <treewarden_persistence::Store>::compaction_error(_0) }
async fn f131(_0: (impl treewarden_persistence::storage::Storage)) -> std::result::Result<treewarden_persistence::Store, treewarden_persistence::OpenError> { <treewarden_persistence::Store>::open(_0).await }
fn f132<'this>(_0: &'this treewarden_persistence::Store, _1: (impl std::convert::Into<std::sync::Arc<str>>)) -> treewarden_persistence::Journal { <treewarden_persistence::Store>::journal(_0, _1) }
fn f133<'this>(_0: &'this treewarden_persistence::Store, _1: & str) -> std::vec::Vec<std::sync::Arc<str>> { <treewarden_persistence::Store>::journals(_0, _1) }
fn f134<'this>(_0: &'this treewarden_persistence::Store, _1: & str, _2: std::option::Option<& str>, _3: usize) -> std::vec::Vec<std::sync::Arc<str>> { <treewarden_persistence::Store>::journals_after(_0, _1, _2, _3) }
fn f135<'this>(_0: &'this treewarden_persistence::Store) -> treewarden_persistence::Transaction { <treewarden_persistence::Store>::transaction(_0) }
fn f136<'this>(_0: &'this treewarden_persistence::Store) -> treewarden_persistence::StoreId { <treewarden_persistence::Store>::id(_0) }
fn f137<'this>(_0: &'this treewarden_persistence::Store) -> u64 { <treewarden_persistence::Store>::history(_0) }
fn f138<'this>(_0: &'this treewarden_persistence::Store) -> bool { <treewarden_persistence::Store>::has_failed(_0) }
fn f139<'this>(_0: &'this treewarden_persistence::Store) -> tokio::sync::watch::Receiver<u64> { <treewarden_persistence::Store>::durable(_0) }
fn f140<'this>(_0: &'this treewarden_persistence::Store) -> u64 { <treewarden_persistence::Store>::position(_0) }
fn f141<'this>(_0: &'this treewarden_persistence::Store, _1: & str) { <treewarden_persistence::Store>::fence(_0, _1) }
fn f142<'this>(_0: &'this treewarden_persistence::Store, _1: u64) -> treewarden_persistence::Hold { <treewarden_persistence::Store>::hold(_0, _1) }
fn f143<'this>(_0: &'this treewarden_persistence::Store) -> std::vec::Vec<treewarden_persistence::Damage> { <treewarden_persistence::Store>::damages(_0) }
fn f144<'this>(_0: &'this treewarden_persistence::Store) -> treewarden_persistence::Stats { <treewarden_persistence::Store>::stats(_0) }
async fn f145<'this>(_0: &'this treewarden_persistence::Store) -> std::result::Result<(), treewarden_persistence::storage::StorageError> { <treewarden_persistence::Store>::close(_0).await }
fn f146<'this>(_0: &'this treewarden_persistence::Store) -> std::result::Result<(), treewarden_persistence::storage::StorageError> { <treewarden_persistence::Store>::close_blocking(_0) }
fn f147(it: treewarden_persistence::Store) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_persistence::StoreId as _;
fn f148(_0: u128) -> treewarden_persistence::StoreId { treewarden_persistence::StoreId { 0: _0 } }
fn f149(it: treewarden_persistence::StoreId) -> u128 { it.0 }
fn f150(it: treewarden_persistence::StoreId) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::hash::Hash + std::fmt::Display { it }
use treewarden_persistence::StoreOptions as _;
fn f151() -> treewarden_persistence::StoreOptions { <treewarden_persistence::StoreOptions>::new() }
fn f152(_0: treewarden_persistence::StoreOptions, _1: u32) -> treewarden_persistence::StoreOptions { <treewarden_persistence::StoreOptions>::queue_bytes(_0, _1) }
fn f153(_0: treewarden_persistence::StoreOptions, _1: std::time::Duration) -> treewarden_persistence::StoreOptions { <treewarden_persistence::StoreOptions>::seal_after(_0, _1) }
fn f154(_0: treewarden_persistence::StoreOptions, _1: usize) -> treewarden_persistence::StoreOptions { <treewarden_persistence::StoreOptions>::recoveries(_0, _1) }
fn f155(_0: treewarden_persistence::StoreOptions, _1: u64) -> treewarden_persistence::StoreOptions { <treewarden_persistence::StoreOptions>::give_up_from(_0, _1) }
fn f156(_0: treewarden_persistence::StoreOptions) -> treewarden_persistence::StoreOptions { <treewarden_persistence::StoreOptions>::check_all(_0) }
fn f157(_0: treewarden_persistence::StoreOptions, _1: u64) -> treewarden_persistence::StoreOptions { <treewarden_persistence::StoreOptions>::scrub_rate(_0, _1) }
fn f158(_0: treewarden_persistence::StoreOptions, _1: (impl std::convert::Into<std::option::Option<std::time::Duration>>)) -> treewarden_persistence::StoreOptions { <treewarden_persistence::StoreOptions>::standby(_0, _1) }
fn f159(_0: treewarden_persistence::StoreOptions, _1: treewarden::lease::Token) -> treewarden_persistence::StoreOptions { <treewarden_persistence::StoreOptions>::token(_0, _1) }
fn f160(_0: treewarden_persistence::StoreOptions) -> treewarden_persistence::StoreOptions { <treewarden_persistence::StoreOptions>::internal(_0) }
fn f161(_0: treewarden_persistence::StoreOptions) -> treewarden_persistence::StoreOptions { <treewarden_persistence::StoreOptions>::inline(_0) }
async fn f162(_0: treewarden_persistence::StoreOptions, _1: (impl treewarden_persistence::storage::Storage)) -> std::result::Result<treewarden_persistence::Store, treewarden_persistence::OpenError> { <treewarden_persistence::StoreOptions>::open(_0, _1).await }
fn f163(_0: treewarden_persistence::StoreOptions, _1: (impl treewarden_persistence::storage::Storage)) -> std::result::Result<treewarden_persistence::Store, treewarden_persistence::OpenError> { <treewarden_persistence::StoreOptions>::open_blocking(_0, _1) }
fn f164(it: treewarden_persistence::StoreOptions) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::default::Default { it }
use treewarden_persistence::Transaction as _;
fn f165(_0: treewarden_persistence::Transaction, _1: & treewarden_persistence::Journal, _2: treewarden_persistence::Expected, _3: & [treewarden_persistence::NewEvent<'_>]) -> treewarden_persistence::Transaction { <treewarden_persistence::Transaction>::append(_0, _1, _2, _3) }
fn f166(_0: treewarden_persistence::Transaction, _1: & treewarden_persistence::Journal, _2: treewarden_persistence::Expected, _3: treewarden_persistence::NewEvent<'_>) -> treewarden_persistence::Transaction { <treewarden_persistence::Transaction>::put(_0, _1, _2, _3) }
fn f167(_0: treewarden_persistence::Transaction, _1: & treewarden_persistence::Journal, _2: treewarden_persistence::Expected) -> treewarden_persistence::Transaction { <treewarden_persistence::Transaction>::delete(_0, _1, _2) }
fn f168(_0: treewarden_persistence::Transaction) -> treewarden_persistence::Appending { <treewarden_persistence::Transaction>::commit(_0) }
fn f169(it: treewarden_persistence::Transaction) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug { it }
use treewarden_persistence::actor as _;
use treewarden_persistence::actor::CodecError as _;
use treewarden_persistence::actor::Effects as _;
fn f170<'this, 'c, A: treewarden_persistence::actor::EventSourced>(_0: &'this mut treewarden_persistence::actor::Effects<'c, A>, _1: A::Event) where A: treewarden_persistence::actor::EventSourced { <treewarden_persistence::actor::Effects<'c, A>>::persist(_0, _1) }
fn f171<'this, 'c, A: treewarden_persistence::actor::EventSourced>(_0: &'this mut treewarden_persistence::actor::Effects<'c, A>, _1: & treewarden_persistence::Journal, _2: treewarden_persistence::Expected, _3: treewarden_persistence::NewEvent<'_>) where A: treewarden_persistence::actor::EventSourced { <treewarden_persistence::actor::Effects<'c, A>>::persist_beside(_0, _1, _2, _3) }
fn f172<'this, 'c, A: treewarden_persistence::actor::EventSourced>(_0: &'this mut treewarden_persistence::actor::Effects<'c, A>) where A: treewarden_persistence::actor::EventSourced { <treewarden_persistence::actor::Effects<'c, A>>::delete(_0) }
fn f173<'this, 'c, A: treewarden_persistence::actor::EventSourced>(_0: &'this mut treewarden_persistence::actor::Effects<'c, A>, _1: & treewarden_persistence::Journal) where A: treewarden_persistence::actor::EventSourced { <treewarden_persistence::actor::Effects<'c, A>>::delete_beside(_0, _1) }
fn f174<'this, 'c, A: treewarden_persistence::actor::EventSourced, T: std::marker::Send + 'static>(_0: &'this mut treewarden_persistence::actor::Effects<'c, A>, _1: treewarden_runtime::Reply<T>, _2: T) where A: treewarden_persistence::actor::EventSourced { <treewarden_persistence::actor::Effects<'c, A>>::reply::<T>(_0, _1, _2) }
fn f175<'this, 'c, A: treewarden_persistence::actor::EventSourced, T: std::marker::Send + 'static>(_0: &'this mut treewarden_persistence::actor::Effects<'c, A>, _1: treewarden_runtime::Reply<T>, _2: (impl std::ops::FnOnce(& A::State) -> T + std::marker::Send + 'static)) where A: treewarden_persistence::actor::EventSourced { <treewarden_persistence::actor::Effects<'c, A>>::reply_with::<T>(_0, _1, _2) }
fn f176<'this, 'c, A: treewarden_persistence::actor::EventSourced, M: std::marker::Send + 'static>(_0: &'this mut treewarden_persistence::actor::Effects<'c, A>, _1: & treewarden_runtime::ActorRef<M>, _2: M) where A: treewarden_persistence::actor::EventSourced { <treewarden_persistence::actor::Effects<'c, A>>::tell::<M>(_0, _1, _2) }
fn f177<'this, 'c, A: treewarden_persistence::actor::EventSourced>(_0: &'this mut treewarden_persistence::actor::Effects<'c, A>, _1: (impl std::ops::FnOnce() + std::marker::Send + 'static)) where A: treewarden_persistence::actor::EventSourced { <treewarden_persistence::actor::Effects<'c, A>>::then(_0, _1) }
fn f178<'this, 'c, A: treewarden_persistence::actor::EventSourced>(_0: &'this mut treewarden_persistence::actor::Effects<'c, A>) -> &'this mut treewarden_runtime::Context<treewarden_persistence::actor::Persistent<A>> where A: treewarden_persistence::actor::EventSourced { <treewarden_persistence::actor::Effects<'c, A>>::context(_0) }
fn f179<'this, 'of, A: treewarden_persistence::actor::EventSourced, T: treewarden::Stored>(_0: &'this mut treewarden_persistence::actor::Effects<'of, A>, _1: & treewarden_persistence::outbox::Outbox<T>, _2: (impl std::convert::Into<treewarden_persistence::outbox::Outgoing<T>>)) -> std::result::Result<treewarden_resilience::IdempotencyKey, treewarden_persistence::outbox::OutboxError> { <treewarden_persistence::actor::Effects<'of, A>>::deliver::<T>(_0, _1, _2) }
fn f180<'this, 'of, A: treewarden_persistence::actor::EventSourced>(_0: &'this mut treewarden_persistence::actor::Effects<'of, A>, _1: & mut treewarden_persistence::timers::Timers<A::Msg>, _2: (impl std::convert::Into<std::sync::Arc<str>>), _3: std::time::Duration) -> std::result::Result<(), treewarden_persistence::timers::TimersError> { <treewarden_persistence::actor::Effects<'of, A>>::timer(_0, _1, _2, _3) }
fn f181<'this, 'of, A: treewarden_persistence::actor::EventSourced>(_0: &'this mut treewarden_persistence::actor::Effects<'of, A>, _1: & mut treewarden_persistence::timers::Timers<A::Msg>, _2: (impl std::convert::Into<std::sync::Arc<str>>), _3: std::time::Duration) -> std::result::Result<(), treewarden_persistence::timers::TimersError> { <treewarden_persistence::actor::Effects<'of, A>>::timer_every(_0, _1, _2, _3) }
fn f182<'this, 'of, A: treewarden_persistence::actor::EventSourced>(_0: &'this mut treewarden_persistence::actor::Effects<'of, A>, _1: & mut treewarden_persistence::timers::Timers<A::Msg>, _2: & str) -> bool { <treewarden_persistence::actor::Effects<'of, A>>::cancel_timer(_0, _1, _2) }
fn f183<'this, 'of, A: treewarden_persistence::actor::EventSourced>(_0: &'this mut treewarden_persistence::actor::Effects<'of, A>, _1: & mut treewarden_persistence::timers::Timers<A::Msg>) { <treewarden_persistence::actor::Effects<'of, A>>::delete_timers(_0, _1) }
fn f184<'this, 'of, A: treewarden_persistence::actor::EventSourced>(_0: &'this mut treewarden_persistence::actor::Effects<'of, A>, _1: & mut treewarden_persistence::timers::Timers<A::Msg>, _2: treewarden_persistence::timers::Due) -> std::option::Option<treewarden_persistence::timers::Fired> { <treewarden_persistence::actor::Effects<'of, A>>::due(_0, _1, _2) }
fn f185<'c, A: >(it: treewarden_persistence::actor::Effects<'c, A>) -> impl std::marker::Send where A: treewarden_persistence::actor::EventSourced { it }
fn f186<'c, A: >(it: treewarden_persistence::actor::Effects<'c, A>) -> impl std::marker::Unpin where <A as treewarden_persistence::actor::EventSourced>::Event: std::marker::Unpin, A: treewarden_persistence::actor::EventSourced { it }
fn f187<'of, A: treewarden_persistence::actor::EventSourced>(it: treewarden_persistence::actor::Effects<'of, A>) -> impl std::fmt::Debug { it }
use treewarden_persistence::actor::EventSourced as _;
fn f188<This: treewarden_persistence::actor::EventSourced>(_0: & mut This::State, _1: & This::Event) { <This as treewarden_persistence::actor::EventSourced>::apply(_0, _1) }
fn f189<This: treewarden_persistence::actor::EventSourced>(_0: & mut This::State, _1: This::Event) { <This as treewarden_persistence::actor::EventSourced>::apply_owned(_0, _1) }
fn f190<'this, This: treewarden_persistence::actor::EventSourced>(_0: &'this mut This, _1: This::Msg, _2: & This::State, _3: & mut treewarden_persistence::actor::Effects<'_, This>) -> (impl std::future::Future<Output = std::result::Result<(), This::Error>> + std::marker::Send) { <This as treewarden_persistence::actor::EventSourced>::handle(_0, _1, _2, _3) }
fn f191<'this, This: treewarden_persistence::actor::EventSourced>(_0: &'this mut This, _1: & This::State, _2: & mut treewarden_persistence::actor::Effects<'_, This>) -> (impl std::future::Future<Output = std::result::Result<(), This::Error>> + std::marker::Send) { <This as treewarden_persistence::actor::EventSourced>::recovered(_0, _1, _2) }
fn f192<This: treewarden_persistence::actor::EventSourced>(_0: & This::Msg) -> &'static str { <This as treewarden_persistence::actor::EventSourced>::label(_0) }
use treewarden_persistence::actor::Model as _;
use treewarden_persistence::actor::Persistent as _;
fn f193<'this, A: treewarden_persistence::actor::EventSourced>(_0: &'this treewarden_persistence::actor::Persistent<A>) -> &'this A::State where A: treewarden_persistence::actor::EventSourced { <treewarden_persistence::actor::Persistent<A>>::state(_0) }
fn f194<A: >(it: treewarden_persistence::actor::Persistent<A>) -> impl std::marker::Send where A: treewarden_persistence::actor::EventSourced { it }
fn f195<A: >(it: treewarden_persistence::actor::Persistent<A>) -> impl std::marker::Sync where A: std::marker::Sync, A: treewarden_persistence::actor::EventSourced { it }
fn f196<A: >(it: treewarden_persistence::actor::Persistent<A>) -> impl std::marker::Unpin where A: std::marker::Unpin, <A as treewarden_persistence::actor::EventSourced>::State: std::marker::Unpin, A: treewarden_persistence::actor::EventSourced { it }
fn f197<A: treewarden_persistence::actor::EventSourced>(it: treewarden_persistence::actor::Persistent<A>) -> impl treewarden_runtime::Actor<Msg = <A as treewarden_persistence::actor::EventSourced>::Msg, Error = treewarden_runtime::Failure> + std::fmt::Debug where A: treewarden_persistence::actor::EventSourced { it }
use treewarden_persistence::actor::PersistentChild as _;
fn f198<This: treewarden_persistence::actor::PersistentChild, A: , F: , Fut: >(_0: (impl std::convert::Into<std::sync::Arc<str>>), _1: & treewarden_persistence::Store, _2: F) -> This where A: treewarden_persistence::actor::EventSourced, F: std::ops::FnMut(treewarden_runtime::Init<A::Msg>) -> Fut + std::marker::Send + 'static, Fut: std::future::Future<Output = std::result::Result<A, A::Error>> + std::marker::Send + 'static { <This as treewarden_persistence::actor::PersistentChild>::persistent::<A, F, Fut>(_0, _1, _2) }
fn f199<This: treewarden_persistence::actor::PersistentChild, A: , F: , Fut: >(_0: (impl std::convert::Into<std::sync::Arc<str>>), _1: & treewarden_persistence::Store, _2: F) -> This where A: treewarden_persistence::actor::StateStored, F: std::ops::FnMut(treewarden_runtime::Init<A::Msg>) -> Fut + std::marker::Send + 'static, Fut: std::future::Future<Output = std::result::Result<A, A::Error>> + std::marker::Send + 'static { <This as treewarden_persistence::actor::PersistentChild>::state_stored::<A, F, Fut>(_0, _1, _2) }
use treewarden_persistence::actor::PersistentOptions as _;
fn f200<A: treewarden_persistence::actor::EventSourced>() -> treewarden_persistence::actor::PersistentOptions<A> where A: treewarden_persistence::actor::EventSourced { <treewarden_persistence::actor::PersistentOptions<A>>::new() }
fn f201<A: treewarden_persistence::actor::EventSourced>(_0: treewarden_persistence::actor::PersistentOptions<A>, _1: treewarden_app::Snapshots<A::State>) -> treewarden_persistence::actor::PersistentOptions<A> where A: treewarden_persistence::actor::EventSourced { <treewarden_persistence::actor::PersistentOptions<A>>::snapshots(_0, _1) }
fn f202<A: treewarden_persistence::actor::EventSourced, F: >(_0: treewarden_persistence::actor::PersistentOptions<A>, _1: (impl std::ops::Fn(treewarden_persistence::Journal) -> F + std::marker::Send + std::marker::Sync + 'static)) -> treewarden_persistence::actor::PersistentOptions<A> where A: treewarden_persistence::actor::EventSourced, F: std::future::Future<Output = std::result::Result<(), treewarden_runtime::Failure>> + std::marker::Send + 'static { <treewarden_persistence::actor::PersistentOptions<A>>::migrate::<F>(_0, _1) }
fn f203<A: treewarden_persistence::actor::EventSourced, F: , Fut: >(_0: treewarden_persistence::actor::PersistentOptions<A>, _1: (impl std::convert::Into<std::sync::Arc<str>>), _2: & treewarden_persistence::Journal, _3: F) -> treewarden_supervisor::Child where A: treewarden_persistence::actor::EventSourced, F: std::ops::FnMut(treewarden_runtime::Init<A::Msg>) -> Fut + std::marker::Send + 'static, Fut: std::future::Future<Output = std::result::Result<A, A::Error>> + std::marker::Send + 'static { <treewarden_persistence::actor::PersistentOptions<A>>::child::<F, Fut>(_0, _1, _2, _3) }
fn f204<A: treewarden_persistence::actor::EventSourced>(_0: treewarden_persistence::actor::PersistentOptions<A>, _1: A, _2: & treewarden_persistence::Journal) -> treewarden_persistence::actor::Persistent<A> where A: treewarden_persistence::actor::EventSourced { <treewarden_persistence::actor::PersistentOptions<A>>::actor(_0, _1, _2) }
fn f205<A: treewarden_persistence::actor::StateStored>() -> treewarden_persistence::actor::PersistentOptions<treewarden_persistence::actor::Whole<A>> { <treewarden_persistence::actor::PersistentOptions<treewarden_persistence::actor::Whole<A>>>::whole() }
fn f206<A: >(it: treewarden_persistence::actor::PersistentOptions<A>) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin where A: treewarden_persistence::actor::EventSourced { it }
fn f207<A: treewarden_persistence::actor::EventSourced>(it: treewarden_persistence::actor::PersistentOptions<A>) -> impl std::default::Default + std::clone::Clone + std::fmt::Debug where A: treewarden_persistence::actor::EventSourced { it }
use treewarden_persistence::actor::RecoveryError as _;
fn f208(_journal: std::sync::Arc<str>, _sequence: u64, _name: std::string::String, _version: u32, _cause: treewarden_persistence::actor::CodecError) -> treewarden_persistence::actor::RecoveryError { treewarden_persistence::actor::RecoveryError::Unreadable { journal: _journal, sequence: _sequence, name: _name, version: _version, cause: _cause } }
fn f209(_journal: std::sync::Arc<str>, _error: treewarden_persistence::ReadError) -> treewarden_persistence::actor::RecoveryError { treewarden_persistence::actor::RecoveryError::Storage { journal: _journal, error: _error } }
fn f210(_journal: std::sync::Arc<str>, _stored: treewarden_app::Model, _actor: treewarden_app::Model) -> treewarden_persistence::actor::RecoveryError { treewarden_persistence::actor::RecoveryError::OtherModel { journal: _journal, stored: _stored, actor: _actor } }
fn f211(_journal: std::sync::Arc<str>, _by: &'static str) -> treewarden_persistence::actor::RecoveryError { treewarden_persistence::actor::RecoveryError::InUse { journal: _journal, by: _by } }
fn f212() -> treewarden_persistence::actor::RecoveryError { treewarden_persistence::actor::RecoveryError::Stopped {  } }
fn f213(it: treewarden_persistence::actor::RecoveryError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + std::error::Error + std::fmt::Display { it }
use treewarden_persistence::actor::Snapshots as _;
use treewarden_persistence::actor::StateEffects as _;
use treewarden_persistence::actor::StateStored as _;
fn f214<'this, This: treewarden_persistence::actor::StateStored>(_0: &'this mut This, _1: This::Msg, _2: & This::State, _3: & mut treewarden_persistence::actor::StateEffects<'_, This>) -> (impl std::future::Future<Output = std::result::Result<(), This::Error>> + std::marker::Send) { <This as treewarden_persistence::actor::StateStored>::handle(_0, _1, _2, _3) }
fn f215<This: treewarden_persistence::actor::StateStored>(_0: & This::Msg) -> &'static str { <This as treewarden_persistence::actor::StateStored>::label(_0) }
use treewarden_persistence::actor::Stored as _;
use treewarden_persistence::actor::Whole as _;
fn f216<A: >(_0: A) -> treewarden_persistence::actor::Whole<A> { treewarden_persistence::actor::Whole { 0: _0 } }
fn f217<A: >(it: treewarden_persistence::actor::Whole<A>) -> A { it.0 }
fn f218<A: >(it: treewarden_persistence::actor::Whole<A>) -> impl std::marker::Send where A: std::marker::Send, A:  { it }
fn f219<A: >(it: treewarden_persistence::actor::Whole<A>) -> impl std::marker::Sync where A: std::marker::Sync, A:  { it }
fn f220<A: >(it: treewarden_persistence::actor::Whole<A>) -> impl std::marker::Unpin where A: std::marker::Unpin, A:  { it }
fn f221<A: std::clone::Clone>(it: treewarden_persistence::actor::Whole<A>) -> impl std::clone::Clone where A:  { it }
fn f222<A: std::fmt::Debug>(it: treewarden_persistence::actor::Whole<A>) -> impl std::fmt::Debug where A:  { it }
fn f223<A: treewarden_persistence::actor::StateStored>(it: treewarden_persistence::actor::Whole<A>) -> impl treewarden_persistence::actor::EventSourced<Msg = <A as treewarden_persistence::actor::StateStored>::Msg, Event = <A as treewarden_persistence::actor::StateStored>::State, State = <A as treewarden_persistence::actor::StateStored>::State, Error = <A as treewarden_persistence::actor::StateStored>::Error> where A:  { it }
use treewarden_persistence::actor::cbor as _;
use treewarden_persistence::actor::cbor::DEPTH_MAX as _;
fn f224() -> usize { treewarden_persistence::actor::cbor::DEPTH_MAX }
use treewarden_persistence::actor::cbor::check_format as _;
fn f225(_0: (& str,u32,), _1: & str, _2: & [u32]) -> std::result::Result<(), treewarden_persistence::actor::CodecError> { treewarden_persistence::actor::cbor::check_format(_0, _1, _2) }
use treewarden_persistence::actor::cbor::decode as _;
fn f226<T: serde::de::DeserializeOwned>(_0: & [u8]) -> std::result::Result<T, treewarden_persistence::actor::CodecError> { treewarden_persistence::actor::cbor::decode::<T>(_0) }
use treewarden_persistence::actor::cbor::decode_checked as _;
fn f227<T: serde::ser::Serialize + serde::de::DeserializeOwned>(_0: & [u8], _1: &'static str, _2: & [& str]) -> std::result::Result<T, treewarden_persistence::actor::CodecError> { treewarden_persistence::actor::cbor::decode_checked::<T>(_0, _1, _2) }
use treewarden_persistence::actor::cbor::encode as _;
fn f228<T: serde::ser::Serialize + ?std::marker::Sized>(_0: & T, _1: & mut std::vec::Vec<u8>) -> std::result::Result<(), treewarden_persistence::actor::CodecError> { treewarden_persistence::actor::cbor::encode::<T>(_0, _1) }
use treewarden_persistence::actor::cbor::encode_checked as _;
fn f229<T: serde::ser::Serialize + serde::de::DeserializeOwned>(_0: & T, _1: & mut std::vec::Vec<u8>) -> std::result::Result<(), treewarden_persistence::actor::CodecError> { treewarden_persistence::actor::cbor::encode_checked::<T>(_0, _1) }
use treewarden_persistence::backup as _;
use treewarden_persistence::backup::Backup as _;
fn f230<'this>(_0: &'this mut treewarden_persistence::backup::Backup) -> std::result::Result<treewarden_persistence::backup::Checked, treewarden_persistence::backup::BackupError> { <treewarden_persistence::backup::Backup>::check(_0) }
fn f231<'this>(_0: &'this mut treewarden_persistence::backup::Backup, _1: & std::path::Path, _2: std::option::Option<& mut treewarden_persistence::backup::StoreFiles>) -> std::result::Result<treewarden_persistence::backup::Drill, treewarden_persistence::backup::BackupError> { <treewarden_persistence::backup::Backup>::drill(_0, _1, _2) }
fn f232<'this>(_0: &'this treewarden_persistence::backup::Backup) -> std::option::Option<std::time::SystemTime> { <treewarden_persistence::backup::Backup>::drilled_at(_0) }
fn f233<'this, S: treewarden_persistence::storage::Storage>(_0: &'this mut treewarden_persistence::backup::Backup, _1: (impl std::ops::Fn() -> S), _2: std::option::Option<& mut treewarden_persistence::backup::StoreFiles>) -> std::result::Result<treewarden_persistence::backup::Drill, treewarden_persistence::backup::BackupError> { <treewarden_persistence::backup::Backup>::drill_on::<S>(_0, _1, _2) }
fn f234(_0: (impl std::convert::Into<std::path::PathBuf>)) -> treewarden_persistence::backup::Backup { <treewarden_persistence::backup::Backup>::at(_0) }
fn f235(_0: (impl treewarden_persistence::storage::Storage)) -> treewarden_persistence::backup::Backup { <treewarden_persistence::backup::Backup>::on(_0) }
fn f236(_0: treewarden_persistence::backup::Backup, _1: (impl std::ops::FnMut(treewarden_persistence::backup::Progress) + std::marker::Send + 'static)) -> treewarden_persistence::backup::Backup { <treewarden_persistence::backup::Backup>::on_progress(_0, _1) }
fn f237<'this>(_0: &'this mut treewarden_persistence::backup::Backup) -> std::result::Result<treewarden_persistence::backup::BackupInfo, treewarden_persistence::backup::BackupError> { <treewarden_persistence::backup::Backup>::info(_0) }
fn f238<'this>(_0: &'this mut treewarden_persistence::backup::Backup, _1: (impl std::convert::Into<std::path::PathBuf>), _2: treewarden_persistence::backup::Moment) -> std::result::Result<treewarden_persistence::backup::Restored, treewarden_persistence::backup::BackupError> { <treewarden_persistence::backup::Backup>::restore(_0, _1, _2) }
fn f239<'this>(_0: &'this mut treewarden_persistence::backup::Backup, _1: (impl treewarden_persistence::storage::Storage), _2: treewarden_persistence::backup::Moment) -> std::result::Result<treewarden_persistence::backup::Restored, treewarden_persistence::backup::BackupError> { <treewarden_persistence::backup::Backup>::restore_to(_0, _1, _2) }
fn f240(_0: treewarden_persistence::backup::Backup) -> treewarden_persistence::backup::StoreFiles { <treewarden_persistence::backup::Backup>::into_files(_0) }
fn f241(it: treewarden_persistence::backup::Backup) -> impl std::marker::Send + std::marker::Unpin + std::convert::From<treewarden_persistence::storage::Files> + std::convert::From<std::path::PathBuf> + std::fmt::Debug { it }
fn f242<'with>(it: treewarden_persistence::backup::Backup) -> impl std::convert::From<&'with str> + std::convert::From<&'with std::path::Path> { it }
use treewarden_persistence::backup::BackupError as _;
fn f243(_0: treewarden_persistence::storage::StorageError) -> treewarden_persistence::backup::BackupError { treewarden_persistence::backup::BackupError::Backup { 0: _0 } }
fn f244(_0: treewarden_persistence::storage::StorageError) -> treewarden_persistence::backup::BackupError { treewarden_persistence::backup::BackupError::Store { 0: _0 } }
fn f245(_0: treewarden_persistence::OpenError) -> treewarden_persistence::backup::BackupError { treewarden_persistence::backup::BackupError::Open { 0: _0 } }
fn f246() -> treewarden_persistence::backup::BackupError { treewarden_persistence::backup::BackupError::NoStore {  } }
fn f247() -> treewarden_persistence::backup::BackupError { treewarden_persistence::backup::BackupError::NoBackup {  } }
fn f248(_file: treewarden_persistence::storage::FileName) -> treewarden_persistence::backup::BackupError { treewarden_persistence::backup::BackupError::NotEmpty { file: _file } }
fn f249(_backup: treewarden_persistence::StoreId, _store: treewarden_persistence::StoreId) -> treewarden_persistence::backup::BackupError { treewarden_persistence::backup::BackupError::OtherStore { backup: _backup, store: _store } }
fn f250(_position: u64) -> treewarden_persistence::backup::BackupError { treewarden_persistence::backup::BackupError::OtherHistory { position: _position } }
fn f251(_0: treewarden_persistence::Damage) -> treewarden_persistence::backup::BackupError { treewarden_persistence::backup::BackupError::Damaged { 0: _0 } }
fn f252(_file: treewarden_persistence::storage::FileName, _needs: u32, _understands: u32) -> treewarden_persistence::backup::BackupError { treewarden_persistence::backup::BackupError::Newer { file: _file, needs: _needs, understands: _understands } }
fn f253(_moment: treewarden_persistence::backup::Moment, _what: std::string::String) -> treewarden_persistence::backup::BackupError { treewarden_persistence::backup::BackupError::OutOfReach { moment: _moment, what: _what } }
fn f254(_what: std::string::String) -> treewarden_persistence::backup::BackupError { treewarden_persistence::backup::BackupError::Different { what: _what } }
fn f255(_what: std::string::String) -> treewarden_persistence::backup::BackupError { treewarden_persistence::backup::BackupError::SourceLostData { what: _what } }
fn f256() -> treewarden_persistence::backup::BackupError { treewarden_persistence::backup::BackupError::Internal {  } }
fn f257<'this>(_0: &'this treewarden_persistence::backup::BackupError) -> bool { <treewarden_persistence::backup::BackupError>::is_of_input(_0) }
fn f258(it: treewarden_persistence::backup::BackupError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::error::Error + std::fmt::Display + std::convert::From<treewarden_persistence::OpenError> { it }
use treewarden_persistence::backup::BackupInfo as _;
fn f259(it: treewarden_persistence::backup::BackupInfo) -> treewarden_persistence::StoreId { it.store }
fn f260(it: treewarden_persistence::backup::BackupInfo) -> std::vec::Vec<treewarden_persistence::History> { it.histories }
fn f261(it: treewarden_persistence::backup::BackupInfo) -> std::vec::Vec<treewarden_persistence::backup::Cut> { it.cuts }
fn f262(it: treewarden_persistence::backup::BackupInfo) -> usize { it.files }
fn f263(it: treewarden_persistence::backup::BackupInfo) -> u64 { it.bytes }
fn f264(it: treewarden_persistence::backup::BackupInfo) -> std::option::Option<treewarden_persistence::storage::FileName> { it.broken }
fn f265(it: treewarden_persistence::backup::BackupInfo) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_persistence::backup::BackupReport as _;
fn f266(it: treewarden_persistence::backup::BackupReport) -> treewarden_persistence::backup::Cut { it.cut }
fn f267(it: treewarden_persistence::backup::BackupReport) -> u64 { it.bytes }
fn f268(it: treewarden_persistence::backup::BackupReport) -> u64 { it.bytes_all }
fn f269(it: treewarden_persistence::backup::BackupReport) -> usize { it.files }
fn f270(it: treewarden_persistence::backup::BackupReport) -> std::time::Duration { it.took }
fn f271(it: treewarden_persistence::backup::BackupReport) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_persistence::backup::Checked as _;
fn f272(it: treewarden_persistence::backup::Checked) -> usize { it.files }
fn f273(it: treewarden_persistence::backup::Checked) -> u64 { it.bytes }
fn f274(it: treewarden_persistence::backup::Checked) -> bool { it.opens }
fn f275(it: treewarden_persistence::backup::Checked) -> std::vec::Vec<treewarden_persistence::Damage> { it.damages }
fn f276(it: treewarden_persistence::backup::Checked) -> u64 { it.torn }
fn f277(it: treewarden_persistence::backup::Checked) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::default::Default { it }
use treewarden_persistence::backup::Cut as _;
fn f278(it: treewarden_persistence::backup::Cut) -> u64 { it.position }
fn f279(it: treewarden_persistence::backup::Cut) -> u64 { it.at_ms }
fn f280(it: treewarden_persistence::backup::Cut) -> u64 { it.written_ms }
fn f281(it: treewarden_persistence::backup::Cut) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_persistence::backup::Drill as _;
fn f282(it: treewarden_persistence::backup::Drill) -> treewarden_persistence::backup::Restored { it.restored }
fn f283(it: treewarden_persistence::backup::Drill) -> std::time::Duration { it.open }
fn f284(it: treewarden_persistence::backup::Drill) -> std::time::Duration { it.replay }
fn f285(it: treewarden_persistence::backup::Drill) -> usize { it.journals }
fn f286(it: treewarden_persistence::backup::Drill) -> u64 { it.events }
fn f287(it: treewarden_persistence::backup::Drill) -> std::option::Option<treewarden_persistence::backup::Live> { it.live }
fn f288<'this>(_0: &'this treewarden_persistence::backup::Drill) -> std::time::Duration { <treewarden_persistence::backup::Drill>::recovery(_0) }
fn f289(it: treewarden_persistence::backup::Drill) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_persistence::backup::JournalInfo as _;
fn f290(it: treewarden_persistence::backup::JournalInfo) -> std::sync::Arc<str> { it.name }
fn f291(it: treewarden_persistence::backup::JournalInfo) -> u64 { it.last }
fn f292(it: treewarden_persistence::backup::JournalInfo) -> u64 { it.deleted }
fn f293(it: treewarden_persistence::backup::JournalInfo) -> std::option::Option<u64> { it.snapshot }
fn f294(it: treewarden_persistence::backup::JournalInfo) -> bool { it.is_state }
fn f295(it: treewarden_persistence::backup::JournalInfo) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_persistence::backup::Live as _;
fn f296(it: treewarden_persistence::backup::Live) -> u64 { it.position }
fn f297(it: treewarden_persistence::backup::Live) -> u64 { it.missing }
fn f298(it: treewarden_persistence::backup::Live) -> std::time::Duration { it.behind }
fn f299(it: treewarden_persistence::backup::Live) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_persistence::backup::Look as _;
use treewarden_persistence::backup::Moment as _;
fn f300() -> treewarden_persistence::backup::Moment { treewarden_persistence::backup::Moment::Newest {  } }
fn f301(_0: u64) -> treewarden_persistence::backup::Moment { treewarden_persistence::backup::Moment::Position { 0: _0 } }
fn f302(_0: u64) -> treewarden_persistence::backup::Moment { treewarden_persistence::backup::Moment::Time { 0: _0 } }
fn f303(it: treewarden_persistence::backup::Moment) { match it { treewarden_persistence::backup::Moment::Newest { .. } => {}, treewarden_persistence::backup::Moment::Position { .. } => {}, treewarden_persistence::backup::Moment::Time { .. } => {} } }
fn f304(it: treewarden_persistence::backup::Moment) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::default::Default + std::cmp::PartialEq + std::cmp::Eq + std::fmt::Display + std::str::FromStr<Err = treewarden_persistence::backup::MomentError> { it }
use treewarden_persistence::backup::MomentError as _;
fn f305(it: treewarden_persistence::backup::MomentError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::error::Error + std::fmt::Display { it }
use treewarden_persistence::backup::Progress as _;
fn f306(it: treewarden_persistence::backup::Progress) -> treewarden_persistence::storage::FileName { it.file }
fn f307(it: treewarden_persistence::backup::Progress) -> u64 { it.bytes }
fn f308(it: treewarden_persistence::backup::Progress) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_persistence::backup::Restored as _;
fn f309(it: treewarden_persistence::backup::Restored) -> treewarden_persistence::StoreId { it.store }
fn f310(it: treewarden_persistence::backup::Restored) -> u64 { it.position }
fn f311(it: treewarden_persistence::backup::Restored) -> u64 { it.written_ms }
fn f312(it: treewarden_persistence::backup::Restored) -> u64 { it.bytes }
fn f313(it: treewarden_persistence::backup::Restored) -> std::time::Duration { it.took }
fn f314(it: treewarden_persistence::backup::Restored) -> std::option::Option<treewarden_persistence::storage::FileName> { it.broken }
fn f315(it: treewarden_persistence::backup::Restored) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_persistence::backup::SegmentInfo as _;
fn f316(it: treewarden_persistence::backup::SegmentInfo) -> treewarden_persistence::storage::FileName { it.file }
fn f317(it: treewarden_persistence::backup::SegmentInfo) -> u64 { it.position }
fn f318(it: treewarden_persistence::backup::SegmentInfo) -> u64 { it.epoch }
fn f319(it: treewarden_persistence::backup::SegmentInfo) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_persistence::backup::StoreFiles as _;
fn f320(_0: (impl std::convert::Into<std::path::PathBuf>)) -> treewarden_persistence::backup::StoreFiles { <treewarden_persistence::backup::StoreFiles>::at(_0) }
fn f321(_0: (impl treewarden_persistence::storage::Storage)) -> treewarden_persistence::backup::StoreFiles { <treewarden_persistence::backup::StoreFiles>::on(_0) }
fn f322<'this>(_0: &'this mut treewarden_persistence::backup::StoreFiles) -> std::result::Result<treewarden_persistence::backup::StoreView, treewarden_persistence::backup::BackupError> { <treewarden_persistence::backup::StoreFiles>::view(_0) }
fn f323<'this>(_0: &'this mut treewarden_persistence::backup::StoreFiles) -> std::result::Result<treewarden_persistence::backup::StoreView, treewarden_persistence::backup::BackupError> { <treewarden_persistence::backup::StoreFiles>::look(_0) }
fn f324<'this>(_0: &'this mut treewarden_persistence::backup::StoreFiles) -> std::result::Result<std::option::Option<treewarden::lease::Token>, treewarden_persistence::backup::BackupError> { <treewarden_persistence::backup::StoreFiles>::last_token(_0) }
fn f325<'this>(_0: &'this mut treewarden_persistence::backup::StoreFiles, _1: & mut (dyn std::ops::FnMut(treewarden_persistence::backup::Progress))) -> std::result::Result<treewarden_persistence::backup::Checked, treewarden_persistence::backup::BackupError> { <treewarden_persistence::backup::StoreFiles>::check(_0, _1) }
fn f326<'this>(_0: &'this mut treewarden_persistence::backup::StoreFiles, _1: (impl std::convert::Into<treewarden_persistence::backup::Backup>)) -> std::result::Result<treewarden_persistence::backup::BackupReport, treewarden_persistence::backup::BackupError> { <treewarden_persistence::backup::StoreFiles>::backup(_0, _1) }
fn f327(it: treewarden_persistence::backup::StoreFiles) -> impl std::marker::Send + std::marker::Unpin + std::fmt::Debug { it }
use treewarden_persistence::backup::StoreView as _;
fn f328<'this>(_0: &'this treewarden_persistence::backup::StoreView) -> treewarden_persistence::StoreId { <treewarden_persistence::backup::StoreView>::store(_0) }
fn f329<'this>(_0: &'this treewarden_persistence::backup::StoreView) -> &'this [treewarden_persistence::History] { <treewarden_persistence::backup::StoreView>::histories(_0) }
fn f330<'this>(_0: &'this treewarden_persistence::backup::StoreView) -> u64 { <treewarden_persistence::backup::StoreView>::position(_0) }
fn f331<'this>(_0: &'this treewarden_persistence::backup::StoreView) -> std::option::Option<u64> { <treewarden_persistence::backup::StoreView>::written_ms(_0) }
fn f332<'this>(_0: &'this treewarden_persistence::backup::StoreView) -> &'this [treewarden_persistence::Damage] { <treewarden_persistence::backup::StoreView>::damages(_0) }
fn f333<'this>(_0: &'this treewarden_persistence::backup::StoreView) -> (impl std::iter::ExactSizeIterator<Item = treewarden_persistence::backup::SegmentInfo>) { <treewarden_persistence::backup::StoreView>::segments(_0) }
fn f334<'this>(_0: &'this treewarden_persistence::backup::StoreView) -> std::vec::Vec<treewarden_persistence::backup::JournalInfo> { <treewarden_persistence::backup::StoreView>::journals(_0) }
fn f335<'this>(_0: &'this treewarden_persistence::backup::StoreView, _1: & str, _2: u64, _3: (impl std::ops::FnMut(treewarden_persistence::Event<'_>) -> std::ops::ControlFlow<()>)) -> std::result::Result<(), treewarden_persistence::ReadError> { <treewarden_persistence::backup::StoreView>::read(_0, _1, _2, _3) }
fn f336<'this>(_0: &'this treewarden_persistence::backup::StoreView, _1: & str) -> std::result::Result<std::option::Option<treewarden_persistence::Snapshot>, treewarden_persistence::ReadError> { <treewarden_persistence::backup::StoreView>::snapshot(_0, _1) }
fn f337(it: treewarden_persistence::backup::StoreView) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug { it }
use treewarden_persistence::backup::Utc as _;
fn f338(_0: u64) -> treewarden_persistence::backup::Utc { treewarden_persistence::backup::Utc { 0: _0 } }
fn f339(it: treewarden_persistence::backup::Utc) -> u64 { it.0 }
fn f340(it: treewarden_persistence::backup::Utc) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::fmt::Display { it }
use treewarden_persistence::backup::register as _;
fn f341(_0: & treewarden_runtime::System, _1: (impl std::convert::Into<std::sync::Arc<str>>), _2: (impl std::convert::Into<std::path::PathBuf>)) { treewarden_persistence::backup::register(_0, _1, _2) }
use treewarden_persistence::backup::service as _;
use treewarden_persistence::backup::service::Archive as _;
fn f342(_0: (impl std::convert::Into<std::path::PathBuf>)) -> treewarden_persistence::backup::service::Archive { <treewarden_persistence::backup::service::Archive>::at(_0) }
fn f343(_0: & std::path::Path) -> std::io::Result<treewarden_persistence::backup::service::Archive> { <treewarden_persistence::backup::service::Archive>::at_absolute(_0) }
fn f344<'this>(_0: &'this treewarden_persistence::backup::service::Archive) -> std::result::Result<(), treewarden_persistence::backup::service::ServiceBackupError> { <treewarden_persistence::backup::service::Archive>::check(_0) }
async fn f345<'this>(_0: &'this treewarden_persistence::backup::service::Archive) -> std::result::Result<std::vec::Vec<std::string::String>, treewarden_persistence::backup::service::ServiceBackupError> { <treewarden_persistence::backup::service::Archive>::list(_0).await }
async fn f346<'this>(_0: &'this treewarden_persistence::backup::service::Archive) -> std::option::Option<std::time::SystemTime> { <treewarden_persistence::backup::service::Archive>::drilled_at(_0).await }
async fn f347<'this>(_0: &'this treewarden_persistence::backup::service::Archive, _1: std::option::Option<& str>) -> std::result::Result<treewarden_persistence::backup::service::ServiceBackup, treewarden_persistence::backup::service::ServiceBackupError> { <treewarden_persistence::backup::service::Archive>::open(_0, _1).await }
async fn f348<'this>(_0: &'this treewarden_persistence::backup::service::Archive, _1: & str) -> std::result::Result<treewarden_persistence::backup::service::ServiceBackupInfo, treewarden_persistence::backup::service::ServiceBackupError> { <treewarden_persistence::backup::service::Archive>::info(_0, _1).await }
fn f349(it: treewarden_persistence::backup::service::Archive) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_persistence::backup::service::BackupConfig as _;
fn f350(_0: (impl std::convert::Into<std::path::PathBuf>)) -> treewarden_persistence::backup::service::BackupConfig { <treewarden_persistence::backup::service::BackupConfig>::new(_0) }
fn f351(_0: treewarden_persistence::backup::service::BackupConfig, _1: std::time::Duration) -> treewarden_persistence::backup::service::BackupConfig { <treewarden_persistence::backup::service::BackupConfig>::every(_0, _1) }
fn f352(_0: treewarden_persistence::backup::service::BackupConfig, _1: std::time::Duration) -> treewarden_persistence::backup::service::BackupConfig { <treewarden_persistence::backup::service::BackupConfig>::keep(_0, _1) }
fn f353(it: treewarden_persistence::backup::service::BackupConfig) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_persistence::backup::service::Backups as _;
fn f354<'this>(_0: &'this treewarden_persistence::backup::service::Backups) -> treewarden_supervisor::Child { <treewarden_persistence::backup::service::Backups>::child(_0) }
async fn f355<'this>(_0: &'this treewarden_persistence::backup::service::Backups) -> std::result::Result<treewarden_persistence::backup::service::ServiceBackupInfo, treewarden_persistence::backup::service::ServiceBackupError> { <treewarden_persistence::backup::service::Backups>::take(_0).await }
async fn f356<'this>(_0: &'this treewarden_persistence::backup::service::Backups) -> std::result::Result<treewarden_persistence::backup::service::ServiceBackupInfo, treewarden_persistence::backup::service::ServiceBackupError> { <treewarden_persistence::backup::service::Backups>::take_full(_0).await }
fn f357(it: treewarden_persistence::backup::service::Backups) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_persistence::backup::service::RestoreSource as _;
fn f358(it: treewarden_persistence::backup::service::RestoreSource) -> std::path::PathBuf { it.dir }
fn f359(it: treewarden_persistence::backup::service::RestoreSource) -> std::option::Option<std::string::String> { it.id }
fn f360(_0: (impl std::convert::Into<std::path::PathBuf>)) -> treewarden_persistence::backup::service::RestoreSource { <treewarden_persistence::backup::service::RestoreSource>::new(_0) }
fn f361(_0: treewarden_persistence::backup::service::RestoreSource, _1: (impl std::convert::Into<std::string::String>)) -> treewarden_persistence::backup::service::RestoreSource { <treewarden_persistence::backup::service::RestoreSource>::id(_0, _1) }
async fn f362<'this>(_0: &'this treewarden_persistence::backup::service::RestoreSource, _1: & str) -> std::result::Result<treewarden_persistence::backup::service::ServiceBackup, treewarden_persistence::backup::service::ServiceBackupError> { <treewarden_persistence::backup::service::RestoreSource>::open(_0, _1).await }
async fn f363<'this>(_0: &'this treewarden_persistence::backup::service::RestoreSource, _1: & treewarden_persistence::backup::service::RestoreSource) -> std::result::Result<treewarden_persistence::backup::service::RestoreSource, treewarden_persistence::backup::service::ServiceBackupError> { <treewarden_persistence::backup::service::RestoreSource>::continuing(_0, _1).await }
fn f364<'this>(_0: &'this treewarden_persistence::backup::service::RestoreSource, _1: & std::path::Path) -> std::result::Result<(), treewarden_persistence::backup::service::ServiceBackupError> { <treewarden_persistence::backup::service::RestoreSource>::request_in(_0, _1) }
fn f365(_0: & std::path::Path) -> std::result::Result<std::option::Option<treewarden_persistence::backup::service::RestoreSource>, treewarden_persistence::backup::service::ServiceBackupError> { <treewarden_persistence::backup::service::RestoreSource>::requested_in(_0) }
fn f366(it: treewarden_persistence::backup::service::RestoreSource) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + serde::ser::Serialize + std::fmt::Display { it }
fn f367<'de>(it: treewarden_persistence::backup::service::RestoreSource) -> impl serde::de::Deserialize<'de> { it }
use treewarden_persistence::backup::service::RestoreState as _;
fn f368(it: treewarden_persistence::backup::service::RestoreState) -> treewarden_persistence::backup::service::RestoreSource { it.source }
fn f369(it: treewarden_persistence::backup::service::RestoreState) -> bool { it.is_finished }
async fn f370(_0: & treewarden_persistence::Store) -> std::result::Result<std::option::Option<treewarden_persistence::backup::service::RestoreState>, treewarden_persistence::backup::service::ServiceBackupError> { <treewarden_persistence::backup::service::RestoreState>::of(_0).await }
fn f371(it: treewarden_persistence::backup::service::RestoreState) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_persistence::backup::service::ServiceBackup as _;
fn f372<'this>(_0: &'this treewarden_persistence::backup::service::ServiceBackup) -> treewarden_persistence::backup::service::ServiceBackupInfo { <treewarden_persistence::backup::service::ServiceBackup>::info(_0) }
fn f373<'this>(_0: &'this treewarden_persistence::backup::service::ServiceBackup) -> u64 { <treewarden_persistence::backup::service::ServiceBackup>::size(_0) }
fn f374<'this>(_0: &'this treewarden_persistence::backup::service::ServiceBackup) -> std::collections::btree_set::BTreeSet<&'this str> { <treewarden_persistence::backup::service::ServiceBackup>::stores(_0) }
async fn f375<'this>(_0: &'this treewarden_persistence::backup::service::ServiceBackup, _1: (impl std::ops::FnMut(u64))) -> std::result::Result<(), treewarden_persistence::backup::service::ServiceBackupError> { <treewarden_persistence::backup::service::ServiceBackup>::verify(_0, _1).await }
async fn f376<'this>(_0: &'this treewarden_persistence::backup::service::ServiceBackup, _1: & std::path::Path, _2: (impl std::ops::FnMut(usize, usize))) -> std::result::Result<(), treewarden_persistence::backup::service::ServiceBackupError> { <treewarden_persistence::backup::service::ServiceBackup>::drill(_0, _1, _2).await }
fn f377<'this>(_0: &'this treewarden_persistence::backup::service::ServiceBackup) -> treewarden_persistence::backup::service::RestoreSource { <treewarden_persistence::backup::service::ServiceBackup>::source(_0) }
async fn f378<'this>(_0: &'this treewarden_persistence::backup::service::ServiceBackup, _1: & treewarden_persistence::Store) -> std::result::Result<treewarden_persistence::backup::service::RestoreState, treewarden_persistence::backup::service::ServiceBackupError> { <treewarden_persistence::backup::service::ServiceBackup>::claim(_0, _1).await }
async fn f379<'this>(_0: &'this treewarden_persistence::backup::service::ServiceBackup, _1: & treewarden_persistence::Store, _2: (impl std::ops::Fn(& str, u16) -> bool)) -> std::result::Result<(), treewarden_persistence::backup::service::ServiceBackupError> { <treewarden_persistence::backup::service::ServiceBackup>::restore_into(_0, _1, _2).await }
fn f380(it: treewarden_persistence::backup::service::ServiceBackup) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug { it }
use treewarden_persistence::backup::service::ServiceBackupError as _;
fn f381(_0: std::string::String) -> treewarden_persistence::backup::service::ServiceBackupError { treewarden_persistence::backup::service::ServiceBackupError::Invalid { 0: _0 } }
fn f382(_0: std::string::String) -> treewarden_persistence::backup::service::ServiceBackupError { treewarden_persistence::backup::service::ServiceBackupError::NotFound { 0: _0 } }
fn f383(_0: std::string::String) -> treewarden_persistence::backup::service::ServiceBackupError { treewarden_persistence::backup::service::ServiceBackupError::OtherService { 0: _0 } }
fn f384(_0: std::string::String) -> treewarden_persistence::backup::service::ServiceBackupError { treewarden_persistence::backup::service::ServiceBackupError::NotEmpty { 0: _0 } }
fn f385(_file: std::path::PathBuf, _problem: std::string::String) -> treewarden_persistence::backup::service::ServiceBackupError { treewarden_persistence::backup::service::ServiceBackupError::Damaged { file: _file, problem: _problem } }
fn f386(_file: std::path::PathBuf, _format: u32) -> treewarden_persistence::backup::service::ServiceBackupError { treewarden_persistence::backup::service::ServiceBackupError::Newer { file: _file, format: _format } }
fn f387(_path: std::path::PathBuf, _error: std::io::Error) -> treewarden_persistence::backup::service::ServiceBackupError { treewarden_persistence::backup::service::ServiceBackupError::Io { path: _path, error: _error } }
fn f388(_0: std::string::String) -> treewarden_persistence::backup::service::ServiceBackupError { treewarden_persistence::backup::service::ServiceBackupError::Unavailable { 0: _0 } }
fn f389<'this>(_0: &'this treewarden_persistence::backup::service::ServiceBackupError) -> bool { <treewarden_persistence::backup::service::ServiceBackupError>::is_of_input(_0) }
fn f390(it: treewarden_persistence::backup::service::ServiceBackupError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + std::error::Error + std::fmt::Display { it }
use treewarden_persistence::backup::service::ServiceBackupInfo as _;
fn f391(it: treewarden_persistence::backup::service::ServiceBackupInfo) -> std::string::String { it.id }
fn f392(it: treewarden_persistence::backup::service::ServiceBackupInfo) -> std::string::String { it.service }
fn f393(it: treewarden_persistence::backup::service::ServiceBackupInfo) -> std::time::SystemTime { it.started }
fn f394(it: treewarden_persistence::backup::service::ServiceBackupInfo) -> bool { it.is_full }
fn f395(it: treewarden_persistence::backup::service::ServiceBackupInfo) -> u64 { it.journals }
fn f396(it: treewarden_persistence::backup::service::ServiceBackupInfo) -> u64 { it.events }
fn f397(it: treewarden_persistence::backup::service::ServiceBackupInfo) -> u64 { it.bytes }
fn f398(it: treewarden_persistence::backup::service::ServiceBackupInfo) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_persistence::backup::show as _;
fn f399(_0: & treewarden_runtime::System, _1: (impl std::convert::Into<std::sync::Arc<str>>), _2: (impl std::convert::Into<std::path::PathBuf>)) { treewarden_persistence::backup::show(_0, _1, _2) }
use treewarden_persistence::conformance as _;
use treewarden_persistence::conformance::run as _;
fn f400<S: , F: >(_0: (impl std::ops::FnMut(u64) -> F)) where S: treewarden_persistence::storage::Storage, F: std::ops::FnMut() -> S { treewarden_persistence::conformance::run::<S, F>(_0) }
use treewarden_persistence::follow as _;
use treewarden_persistence::follow::Batch as _;
fn f401<'this>(_0: &'this treewarden_persistence::follow::Batch) -> (impl std::iter::ExactSizeIterator<Item = (&'this std::sync::Arc<str>,treewarden_persistence::Event<'this>,)>) { <treewarden_persistence::follow::Batch>::iter(_0) }
fn f402<'this>(_0: &'this treewarden_persistence::follow::Batch) -> usize { <treewarden_persistence::follow::Batch>::len(_0) }
fn f403<'this>(_0: &'this treewarden_persistence::follow::Batch) -> bool { <treewarden_persistence::follow::Batch>::is_empty(_0) }
fn f404<'this>(_0: &'this treewarden_persistence::follow::Batch) -> &'this treewarden_persistence::follow::Cursor { <treewarden_persistence::follow::Batch>::cursor(_0) }
fn f405<'this>(_0: &'this treewarden_persistence::follow::Batch) -> bool { <treewarden_persistence::follow::Batch>::is_last(_0) }
fn f406<'this>(_0: &'this treewarden_persistence::follow::Batch) -> std::option::Option<std::time::SystemTime> { <treewarden_persistence::follow::Batch>::written(_0) }
fn f407<'this, E: treewarden::Stored>(_0: &'this treewarden_persistence::follow::Batch) -> std::result::Result<std::vec::Vec<treewarden_persistence::follow::Followed<E>>, treewarden_persistence::follow::FollowError> { <treewarden_persistence::follow::Batch>::read::<E>(_0) }
fn f408(it: treewarden_persistence::follow::Batch) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + std::default::Default { it }
use treewarden_persistence::follow::Change as _;
fn f409<E: >(_0: E) -> treewarden_persistence::follow::Change<E> { treewarden_persistence::follow::Change::Event { 0: _0 } }
fn f410<E: >() -> treewarden_persistence::follow::Change<E> { treewarden_persistence::follow::Change::Deleted {  } }
fn f411<E: >(it: treewarden_persistence::follow::Change<E>) { match it { treewarden_persistence::follow::Change::Event { .. } => {}, treewarden_persistence::follow::Change::Deleted { .. } => {} } }
fn f412<E: >(it: treewarden_persistence::follow::Change<E>) -> impl std::marker::Send where E: std::marker::Send, E:  { it }
fn f413<E: >(it: treewarden_persistence::follow::Change<E>) -> impl std::marker::Sync where E: std::marker::Sync, E:  { it }
fn f414<E: >(it: treewarden_persistence::follow::Change<E>) -> impl std::marker::Unpin where E: std::marker::Unpin, E:  { it }
fn f415<E: std::clone::Clone>(it: treewarden_persistence::follow::Change<E>) -> impl std::clone::Clone where E:  { it }
fn f416<E: std::fmt::Debug>(it: treewarden_persistence::follow::Change<E>) -> impl std::fmt::Debug where E:  { it }
fn f417<E: std::cmp::PartialEq>(it: treewarden_persistence::follow::Change<E>) -> impl std::cmp::PartialEq where E:  { it }
fn f418<E: std::cmp::Eq>(it: treewarden_persistence::follow::Change<E>) -> impl std::cmp::Eq where E:  { it }
fn f419<E: treewarden::Stored>(it: treewarden_persistence::follow::Change<E>) -> impl treewarden::Stored where E:  { it }
use treewarden_persistence::follow::Cursor as _;
fn f420() -> treewarden_persistence::follow::Cursor { <treewarden_persistence::follow::Cursor>::start() }
fn f421<'this>(_0: &'this treewarden_persistence::follow::Cursor) -> bool { <treewarden_persistence::follow::Cursor>::is_past_existing(_0) }
fn f422<'this>(_0: &'this treewarden_persistence::follow::Cursor, _1: & treewarden_persistence::Store) -> bool { <treewarden_persistence::follow::Cursor>::belongs_to(_0, _1) }
fn f423(it: treewarden_persistence::follow::Cursor) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::default::Default + std::cmp::PartialEq + std::cmp::Eq + std::fmt::Display + std::str::FromStr<Err = treewarden_persistence::follow::ParseCursorError> { it }
use treewarden_persistence::follow::DELETED as _;
fn f424() -> &'static str { treewarden_persistence::follow::DELETED }
use treewarden_persistence::follow::EventId as _;
fn f425(it: treewarden_persistence::follow::EventId) -> std::sync::Arc<str> { it.journal }
fn f426(it: treewarden_persistence::follow::EventId) -> u64 { it.sequence }
fn f427(_0: (impl std::convert::Into<std::sync::Arc<str>>), _1: u64) -> treewarden_persistence::follow::EventId { <treewarden_persistence::follow::EventId>::new(_0, _1) }
fn f428(it: treewarden_persistence::follow::EventId) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::hash::Hash + std::fmt::Display { it }
use treewarden_persistence::follow::Follow as _;
fn f429() -> treewarden_persistence::follow::Follow { <treewarden_persistence::follow::Follow>::all() }
fn f430(_0: (impl std::convert::Into<std::sync::Arc<str>>)) -> treewarden_persistence::follow::Follow { <treewarden_persistence::follow::Follow>::journals(_0) }
fn f431(_0: (impl std::convert::Into<std::sync::Arc<str>>)) -> treewarden_persistence::follow::Follow { <treewarden_persistence::follow::Follow>::journal(_0) }
fn f432(_0: treewarden_persistence::follow::Follow, _1: (impl std::iter::IntoIterator<Item = (impl std::convert::Into<std::string::String>)>)) -> treewarden_persistence::follow::Follow { <treewarden_persistence::follow::Follow>::events(_0, _1) }
fn f433(_0: treewarden_persistence::follow::Follow) -> treewarden_persistence::follow::Follow { <treewarden_persistence::follow::Follow>::with_states(_0) }
fn f434(_0: treewarden_persistence::follow::Follow) -> treewarden_persistence::follow::Follow { <treewarden_persistence::follow::Follow>::with_deletions(_0) }
fn f435(_0: treewarden_persistence::follow::Follow, _1: (impl std::convert::Into<std::sync::Arc<str>>)) -> treewarden_persistence::follow::Follow { <treewarden_persistence::follow::Follow>::named(_0, _1) }
fn f436(_0: treewarden_persistence::follow::Follow, _1: u64) -> treewarden_persistence::follow::Follow { <treewarden_persistence::follow::Follow>::keep(_0, _1) }
fn f437(_0: treewarden_persistence::follow::Follow) -> treewarden_persistence::follow::Follow { <treewarden_persistence::follow::Follow>::without_deleted(_0) }
fn f438<'this>(_0: &'this treewarden_persistence::follow::Follow, _1: & treewarden_persistence::Store, _2: treewarden_persistence::follow::Cursor) -> std::result::Result<treewarden_persistence::follow::Follower, treewarden_persistence::follow::FollowError> { <treewarden_persistence::follow::Follow>::open(_0, _1, _2) }
fn f439(it: treewarden_persistence::follow::Follow) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_persistence::follow::FollowError as _;
fn f440(_position: u64, _first: u64) -> treewarden_persistence::follow::FollowError { treewarden_persistence::follow::FollowError::Gone { position: _position, first: _first } }
fn f441(_journal: std::sync::Arc<str>, _first: u64) -> treewarden_persistence::follow::FollowError { treewarden_persistence::follow::FollowError::Deleted { journal: _journal, first: _first } }
fn f442(_cursor: std::string::String) -> treewarden_persistence::follow::FollowError { treewarden_persistence::follow::FollowError::OtherHistory { cursor: _cursor } }
fn f443(_journal: std::sync::Arc<str>, _sequence: u64, _name: std::string::String, _version: u32, _cause: std::boxed::Box<(dyn std::error::Error + std::marker::Send + std::marker::Sync)>) -> treewarden_persistence::follow::FollowError { treewarden_persistence::follow::FollowError::Unreadable { journal: _journal, sequence: _sequence, name: _name, version: _version, cause: _cause } }
fn f444(_0: treewarden_persistence::ReadError) -> treewarden_persistence::follow::FollowError { treewarden_persistence::follow::FollowError::Read { 0: _0 } }
fn f445() -> treewarden_persistence::follow::FollowError { treewarden_persistence::follow::FollowError::RebuildRequested {  } }
fn f446(_0: std::string::String) -> treewarden_persistence::follow::FollowError { treewarden_persistence::follow::FollowError::Outdated { 0: _0 } }
fn f447() -> treewarden_persistence::follow::FollowError { treewarden_persistence::follow::FollowError::CursorChanged {  } }
fn f448<'this>(_0: &'this treewarden_persistence::follow::FollowError) -> bool { <treewarden_persistence::follow::FollowError>::is_permanent(_0) }
fn f449(it: treewarden_persistence::follow::FollowError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + std::error::Error + std::fmt::Display + std::convert::From<treewarden_persistence::ReadError> { it }
use treewarden_persistence::follow::Followed as _;
fn f450<E: >(it: treewarden_persistence::follow::Followed<E>) -> std::sync::Arc<str> { it.journal }
fn f451<E: >(it: treewarden_persistence::follow::Followed<E>) -> u64 { it.sequence }
fn f452<E: >(it: treewarden_persistence::follow::Followed<E>) -> E { it.event }
fn f453<E: >(it: treewarden_persistence::follow::Followed<E>) -> impl std::marker::Send where E: std::marker::Send, E:  { it }
fn f454<E: >(it: treewarden_persistence::follow::Followed<E>) -> impl std::marker::Sync where E: std::marker::Sync, E:  { it }
fn f455<E: >(it: treewarden_persistence::follow::Followed<E>) -> impl std::marker::Unpin where E: std::marker::Unpin, E:  { it }
fn f456<E: std::clone::Clone>(it: treewarden_persistence::follow::Followed<E>) -> impl std::clone::Clone where E:  { it }
fn f457<E: std::fmt::Debug>(it: treewarden_persistence::follow::Followed<E>) -> impl std::fmt::Debug where E:  { it }
fn f458<E: std::cmp::PartialEq>(it: treewarden_persistence::follow::Followed<E>) -> impl std::cmp::PartialEq where E:  { it }
fn f459<E: std::cmp::Eq>(it: treewarden_persistence::follow::Followed<E>) -> impl std::cmp::Eq where E:  { it }
use treewarden_persistence::follow::Follower as _;
async fn f460<'this>(_0: &'this mut treewarden_persistence::follow::Follower) -> std::result::Result<std::option::Option<treewarden_persistence::follow::Batch>, treewarden_persistence::follow::FollowError> { <treewarden_persistence::follow::Follower>::next(_0).await }
async fn f461<'this>(_0: &'this mut treewarden_persistence::follow::Follower) -> std::result::Result<treewarden_persistence::follow::Batch, treewarden_persistence::follow::FollowError> { <treewarden_persistence::follow::Follower>::page(_0).await }
fn f462<'this>(_0: &'this treewarden_persistence::follow::Follower) -> &'this treewarden_persistence::follow::Cursor { <treewarden_persistence::follow::Follower>::cursor(_0) }
fn f463<'this>(_0: &'this treewarden_persistence::follow::Follower) -> treewarden_persistence::follow::Lag { <treewarden_persistence::follow::Follower>::lag(_0) }
fn f464(it: treewarden_persistence::follow::Follower) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug { it }
use treewarden_persistence::follow::Lag as _;
fn f465(it: treewarden_persistence::follow::Lag) -> u64 { it.existing }
fn f466(it: treewarden_persistence::follow::Lag) -> u64 { it.appends }
fn f467(it: treewarden_persistence::follow::Lag) -> std::time::Duration { it.age }
fn f468(it: treewarden_persistence::follow::Lag) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::default::Default + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_persistence::follow::NoCursor as _;
use treewarden_persistence::follow::ParseCursorError as _;
fn f469(it: treewarden_persistence::follow::ParseCursorError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::error::Error + std::fmt::Display { it }
use treewarden_persistence::follow::Projection as _;
fn f470<'this, This: treewarden_persistence::follow::Projection>(_0: &'this mut This) -> (impl std::future::Future<Output = std::result::Result<treewarden_persistence::follow::Cursor, This::Error>> + std::marker::Send) { <This as treewarden_persistence::follow::Projection>::resume(_0) }
fn f471<'this, This: treewarden_persistence::follow::Projection>(_0: &'this mut This, _1: treewarden_persistence::follow::FollowError) -> (impl std::future::Future<Output = std::result::Result<(), treewarden_runtime::Failure>> + std::marker::Send) { <This as treewarden_persistence::follow::Projection>::reset(_0, _1) }
fn f472<'this, This: treewarden_persistence::follow::Projection>(_0: &'this mut This, _1: std::vec::Vec<treewarden_persistence::follow::Followed<This::Event>>, _2: & treewarden_persistence::follow::Cursor) -> (impl std::future::Future<Output = std::result::Result<(), This::Error>> + std::marker::Send) { <This as treewarden_persistence::follow::Projection>::handle(_0, _1, _2) }
use treewarden_persistence::follow::ProjectionChild as _;
fn f473<This: treewarden_persistence::follow::ProjectionChild, P: , F: >(_0: (impl std::convert::Into<std::sync::Arc<str>>), _1: & treewarden_persistence::Store, _2: treewarden_persistence::follow::Follow, _3: F) -> This where P: treewarden_persistence::follow::Projection, F: std::ops::FnMut() -> P + std::marker::Send + 'static { <This as treewarden_persistence::follow::ProjectionChild>::projection::<P, F>(_0, _1, _2, _3) }
use treewarden_persistence::follow::ProjectionError as _;
fn f474() -> treewarden_persistence::follow::ProjectionError { treewarden_persistence::follow::ProjectionError::NotRunning {  } }
fn f475(_0: treewarden_persistence::follow::EventId) -> treewarden_persistence::follow::ProjectionError { treewarden_persistence::follow::ProjectionError::NotFailingAt { 0: _0 } }
fn f476() -> treewarden_persistence::follow::ProjectionError { treewarden_persistence::follow::ProjectionError::NoReset {  } }
fn f477(_0: treewarden_persistence::follow::FollowError) -> treewarden_persistence::follow::ProjectionError { treewarden_persistence::follow::ProjectionError::Incomplete { 0: _0 } }
fn f478(_0: treewarden_runtime::Failure) -> treewarden_persistence::follow::ProjectionError { treewarden_persistence::follow::ProjectionError::Failed { 0: _0 } }
fn f479(it: treewarden_persistence::follow::ProjectionError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + std::error::Error + std::fmt::Display { it }
use treewarden_persistence::follow::ProjectionFailure as _;
fn f480(it: treewarden_persistence::follow::ProjectionFailure) -> std::vec::Vec<treewarden_persistence::follow::EventId> { it.events }
fn f481(it: treewarden_persistence::follow::ProjectionFailure) -> std::string::String { it.error }
fn f482(it: treewarden_persistence::follow::ProjectionFailure) -> bool { it.is_stalled }
fn f483(it: treewarden_persistence::follow::ProjectionFailure) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::fmt::Display { it }
use treewarden_persistence::follow::ProjectionHandle as _;
fn f484<'this>(_0: &'this treewarden_persistence::follow::ProjectionHandle) -> std::option::Option<treewarden_persistence::follow::ProjectionFailure> { <treewarden_persistence::follow::ProjectionHandle>::failure(_0) }
fn f485<'this>(_0: &'this treewarden_persistence::follow::ProjectionHandle) -> std::option::Option<treewarden_persistence::follow::Lag> { <treewarden_persistence::follow::ProjectionHandle>::lag(_0) }
async fn f486<'this>(_0: &'this treewarden_persistence::follow::ProjectionHandle) -> std::result::Result<(), treewarden_persistence::follow::ProjectionError> { <treewarden_persistence::follow::ProjectionHandle>::caught_up(_0).await }
async fn f487<'this>(_0: &'this treewarden_persistence::follow::ProjectionHandle) -> std::result::Result<(), treewarden_persistence::follow::ProjectionError> { <treewarden_persistence::follow::ProjectionHandle>::resume(_0).await }
async fn f488<'this>(_0: &'this treewarden_persistence::follow::ProjectionHandle, _1: & treewarden_persistence::follow::EventId) -> std::result::Result<(), treewarden_persistence::follow::ProjectionError> { <treewarden_persistence::follow::ProjectionHandle>::skip(_0, _1).await }
async fn f489<'this>(_0: &'this treewarden_persistence::follow::ProjectionHandle) -> std::result::Result<(), treewarden_persistence::follow::ProjectionError> { <treewarden_persistence::follow::ProjectionHandle>::rebuild(_0).await }
fn f490(it: treewarden_persistence::follow::ProjectionHandle) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_persistence::follow::ProjectionOptions as _;
fn f491() -> treewarden_persistence::follow::ProjectionOptions { <treewarden_persistence::follow::ProjectionOptions>::new() }
fn f492(_0: treewarden_persistence::follow::ProjectionOptions, _1: std::time::Duration) -> treewarden_persistence::follow::ProjectionOptions { <treewarden_persistence::follow::ProjectionOptions>::stall_timeout(_0, _1) }
fn f493(_0: treewarden_persistence::follow::ProjectionOptions, _1: std::time::Duration) -> treewarden_persistence::follow::ProjectionOptions { <treewarden_persistence::follow::ProjectionOptions>::interval(_0, _1) }
fn f494<P: , F: >(_0: treewarden_persistence::follow::ProjectionOptions, _1: & treewarden_runtime::System, _2: std::sync::Arc<str>, _3: std::sync::Arc<str>, _4: & treewarden_persistence::Store, _5: treewarden_persistence::follow::Follow, _6: F) -> ((impl std::future::Future<Output = ()> + std::marker::Send + use<P, F>),treewarden_persistence::follow::ProjectionHandle,) where P: treewarden_persistence::follow::Projection, F: std::ops::FnMut() -> P + std::marker::Send + 'static { <treewarden_persistence::follow::ProjectionOptions>::run::<P, F>(_0, _1, _2, _3, _4, _5, _6) }
fn f495<P: , F: >(_0: treewarden_persistence::follow::ProjectionOptions, _1: (impl std::convert::Into<std::sync::Arc<str>>), _2: & treewarden_persistence::Store, _3: treewarden_persistence::follow::Follow, _4: F) -> (treewarden_supervisor::Child,treewarden_persistence::follow::ProjectionHandle,) where P: treewarden_persistence::follow::Projection, F: std::ops::FnMut() -> P + std::marker::Send + 'static { <treewarden_persistence::follow::ProjectionOptions>::child::<P, F>(_0, _1, _2, _3, _4) }
fn f496(it: treewarden_persistence::follow::ProjectionOptions) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::default::Default { it }
use treewarden_persistence::outbox as _;
use treewarden_persistence::outbox::Backlog as _;
fn f497(it: treewarden_persistence::outbox::Backlog) -> usize { it.waiting }
fn f498(it: treewarden_persistence::outbox::Backlog) -> usize { it.under_way }
fn f499(it: treewarden_persistence::outbox::Backlog) -> usize { it.retrying }
fn f500(it: treewarden_persistence::outbox::Backlog) -> std::option::Option<std::time::SystemTime> { it.oldest }
fn f501(it: treewarden_persistence::outbox::Backlog) -> bool { it.is_paused }
fn f502(it: treewarden_persistence::outbox::Backlog) -> u64 { it.died }
fn f503(it: treewarden_persistence::outbox::Backlog) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::default::Default + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_persistence::outbox::DeadLetter as _;
fn f504(it: treewarden_persistence::outbox::DeadLetter) -> treewarden_resilience::IdempotencyKey { it.key }
fn f505(it: treewarden_persistence::outbox::DeadLetter) -> std::string::String { it.reason }
fn f506(it: treewarden_persistence::outbox::DeadLetter) -> u32 { it.attempts }
fn f507(it: treewarden_persistence::outbox::DeadLetter) -> std::time::SystemTime { it.queued_at }
fn f508(it: treewarden_persistence::outbox::DeadLetter) -> std::time::SystemTime { it.died_at }
fn f509(it: treewarden_persistence::outbox::DeadLetter) -> std::option::Option<std::sync::Arc<str>> { it.order }
fn f510(it: treewarden_persistence::outbox::DeadLetter) -> (std::sync::Arc<str>,u32,) { it.format }
fn f511(it: treewarden_persistence::outbox::DeadLetter) -> std::vec::Vec<u8> { it.payload }
fn f512<'this, T: treewarden::Stored>(_0: &'this treewarden_persistence::outbox::DeadLetter) -> std::result::Result<T, treewarden_persistence::actor::CodecError> { <treewarden_persistence::outbox::DeadLetter>::message::<T>(_0) }
fn f513(it: treewarden_persistence::outbox::DeadLetter) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_persistence::outbox::Delivery as _;
use treewarden_persistence::outbox::NotDelivered as _;
use treewarden_persistence::outbox::Outbox as _;
async fn f514<'this, T: treewarden::Stored>(_0: &'this treewarden_persistence::outbox::Outbox<T>, _1: usize) -> std::result::Result<std::vec::Vec<treewarden_persistence::outbox::DeadLetter>, treewarden_persistence::outbox::OutboxError> where T:  { <treewarden_persistence::outbox::Outbox<T>>::dead_letters(_0, _1).await }
async fn f515<'this, T: treewarden::Stored>(_0: &'this treewarden_persistence::outbox::Outbox<T>, _1: & [treewarden_persistence::outbox::DeadLetter]) -> std::result::Result<usize, treewarden_persistence::outbox::OutboxError> where T:  { <treewarden_persistence::outbox::Outbox<T>>::send_again(_0, _1).await }
async fn f516<'this, T: treewarden::Stored>(_0: &'this treewarden_persistence::outbox::Outbox<T>, _1: & [treewarden_persistence::outbox::DeadLetter]) -> std::result::Result<usize, treewarden_persistence::outbox::OutboxError> where T:  { <treewarden_persistence::outbox::Outbox<T>>::discard(_0, _1).await }
fn f517<'this, T: treewarden::Stored + std::marker::Send + 'static, F: , Fut: >(_0: &'this treewarden_persistence::outbox::Outbox<T>, _1: (impl std::convert::Into<std::sync::Arc<str>>), _2: F) -> treewarden_supervisor::Child where T: , F: std::ops::Fn(treewarden_app::Delivery<T>) -> Fut + std::marker::Send + std::marker::Sync + 'static, Fut: std::future::Future<Output = std::result::Result<(), treewarden_app::NotDelivered>> + std::marker::Send + 'static { <treewarden_persistence::outbox::Outbox<T>>::sender::<F, Fut>(_0, _1, _2) }
fn f518<T: treewarden::Stored>(_0: & treewarden_persistence::Store, _1: & str) -> treewarden_persistence::outbox::Outbox<T> where T:  { <treewarden_persistence::outbox::Outbox<T>>::new(_0, _1) }
async fn f519<'this, T: treewarden::Stored>(_0: &'this treewarden_persistence::outbox::Outbox<T>, _1: (impl std::convert::Into<treewarden_persistence::outbox::Outgoing<T>>)) -> std::result::Result<treewarden_resilience::IdempotencyKey, treewarden_persistence::outbox::OutboxError> where T:  { <treewarden_persistence::outbox::Outbox<T>>::send(_0, _1).await }
fn f520<'this, T: treewarden::Stored>(_0: &'this treewarden_persistence::outbox::Outbox<T>, _1: treewarden_persistence::Transaction, _2: (impl std::convert::Into<treewarden_persistence::outbox::Outgoing<T>>)) -> std::result::Result<(treewarden_persistence::Transaction,treewarden_resilience::IdempotencyKey,), treewarden_persistence::outbox::OutboxError> where T:  { <treewarden_persistence::outbox::Outbox<T>>::add_to(_0, _1, _2) }
fn f521<'this, T: >(_0: &'this treewarden_persistence::outbox::Outbox<T>) -> std::option::Option<treewarden_persistence::outbox::Backlog> where T:  { <treewarden_persistence::outbox::Outbox<T>>::backlog(_0) }
fn f522<T: >(it: treewarden_persistence::outbox::Outbox<T>) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug where T:  { it }
use treewarden_persistence::outbox::OutboxError as _;
fn f523(_0: treewarden_persistence::actor::CodecError) -> treewarden_persistence::outbox::OutboxError { treewarden_persistence::outbox::OutboxError::NotEncoded { 0: _0 } }
fn f524(_0: treewarden_persistence::AppendError) -> treewarden_persistence::outbox::OutboxError { treewarden_persistence::outbox::OutboxError::NotWritten { 0: _0 } }
fn f525(_0: treewarden_persistence::actor::CodecError) -> treewarden_persistence::outbox::OutboxError { treewarden_persistence::outbox::OutboxError::Unreadable { 0: _0 } }
fn f526(_outbox: std::sync::Arc<str>, _store: treewarden_persistence::StoreId) -> treewarden_persistence::outbox::OutboxError { treewarden_persistence::outbox::OutboxError::OtherOutbox { outbox: _outbox, store: _store } }
fn f527(_bytes: usize, _bytes_max: usize) -> treewarden_persistence::outbox::OutboxError { treewarden_persistence::outbox::OutboxError::TooLarge { bytes: _bytes, bytes_max: _bytes_max } }
fn f528(it: treewarden_persistence::outbox::OutboxError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + std::error::Error + std::fmt::Display + std::convert::From<treewarden_persistence::AppendError> + std::convert::From<treewarden_persistence::ReadError> { it }
use treewarden_persistence::outbox::Outgoing as _;
fn f529<T: >(_0: T) -> treewarden_persistence::outbox::Outgoing<T> where T:  { <treewarden_persistence::outbox::Outgoing<T>>::new(_0) }
fn f530<T: >(_0: treewarden_persistence::outbox::Outgoing<T>, _1: (impl std::convert::Into<std::string::String>)) -> treewarden_persistence::outbox::Outgoing<T> where T:  { <treewarden_persistence::outbox::Outgoing<T>>::in_order(_0, _1) }
fn f531<T: >(_0: treewarden_persistence::outbox::Outgoing<T>, _1: treewarden_resilience::IdempotencyKey) -> treewarden_persistence::outbox::Outgoing<T> where T:  { <treewarden_persistence::outbox::Outgoing<T>>::key(_0, _1) }
fn f532<T: >(it: treewarden_persistence::outbox::Outgoing<T>) -> impl std::marker::Send where T: std::marker::Send, T:  { it }
fn f533<T: >(it: treewarden_persistence::outbox::Outgoing<T>) -> impl std::marker::Sync where T: std::marker::Sync, T:  { it }
fn f534<T: >(it: treewarden_persistence::outbox::Outgoing<T>) -> impl std::marker::Unpin where T: std::marker::Unpin, T:  { it }
fn f535<T: std::clone::Clone>(it: treewarden_persistence::outbox::Outgoing<T>) -> impl std::clone::Clone where T:  { it }
fn f536<T: std::fmt::Debug>(it: treewarden_persistence::outbox::Outgoing<T>) -> impl std::fmt::Debug where T:  { it }
fn f537<T: >(it: treewarden_persistence::outbox::Outgoing<T>) -> impl std::convert::From<T> where T:  { it }
use treewarden_persistence::outbox::SenderOptions as _;
use treewarden_persistence::standby as _;
use treewarden_persistence::standby::Copy as _;
use treewarden_persistence::standby::Lag as _;
fn f538(it: treewarden_persistence::standby::Lag) -> u64 { it.entries }
fn f539(it: treewarden_persistence::standby::Lag) -> std::time::Duration { it.age }
fn f540(it: treewarden_persistence::standby::Lag) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_persistence::standby::Source as _;
fn f541(_0: & treewarden_persistence::Store) -> treewarden_persistence::standby::Source { <treewarden_persistence::standby::Source>::new(_0) }
fn f542<'this>(_0: &'this treewarden_persistence::standby::Source) -> std::option::Option<u64> { <treewarden_persistence::standby::Source>::position(_0) }
fn f543<'this>(_0: &'this treewarden_persistence::standby::Source) -> treewarden_persistence::storage::Epoch { <treewarden_persistence::standby::Source>::epoch(_0) }
fn f544<'this>(_0: &'this treewarden_persistence::standby::Source, _1: & str) { <treewarden_persistence::standby::Source>::fence(_0, _1) }
async fn f545<'this>(_0: &'this treewarden_persistence::standby::Source, _1: & [u8], _2: std::time::Duration) -> std::result::Result<std::vec::Vec<u8>, treewarden_persistence::standby::StandbyError> { <treewarden_persistence::standby::Source>::answer(_0, _1, _2).await }
fn f546(it: treewarden_persistence::standby::Source) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_persistence::standby::StandbyError as _;
fn f547(_0: treewarden_persistence::storage::StorageError) -> treewarden_persistence::standby::StandbyError { treewarden_persistence::standby::StandbyError::Storage { 0: _0 } }
fn f548(_0: treewarden_persistence::OpenError) -> treewarden_persistence::standby::StandbyError { treewarden_persistence::standby::StandbyError::Open { 0: _0 } }
fn f549(_position: u64) -> treewarden_persistence::standby::StandbyError { treewarden_persistence::standby::StandbyError::Diverged { position: _position } }
fn f550(_file: treewarden_persistence::storage::FileName, _offset: u64) -> treewarden_persistence::standby::StandbyError { treewarden_persistence::standby::StandbyError::Damaged { file: _file, offset: _offset } }
fn f551() -> treewarden_persistence::standby::StandbyError { treewarden_persistence::standby::StandbyError::NotUnderstood {  } }
fn f552() -> treewarden_persistence::standby::StandbyError { treewarden_persistence::standby::StandbyError::Closed {  } }
fn f553(it: treewarden_persistence::standby::StandbyError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + std::error::Error + std::fmt::Display + std::convert::From<treewarden_persistence::storage::StorageError> + std::convert::From<treewarden_persistence::OpenError> { it }
use treewarden_persistence::standby::StoreReplica as _;
fn f554(_0: (impl treewarden_persistence::storage::Storage)) -> std::result::Result<treewarden_persistence::standby::StoreReplica, treewarden_persistence::standby::StandbyError> { <treewarden_persistence::standby::StoreReplica>::open(_0) }
fn f555<'this>(_0: &'this treewarden_persistence::standby::StoreReplica) -> u64 { <treewarden_persistence::standby::StoreReplica>::position(_0) }
fn f556<'this>(_0: &'this treewarden_persistence::standby::StoreReplica) -> treewarden_persistence::storage::Epoch { <treewarden_persistence::standby::StoreReplica>::epoch(_0) }
fn f557(_0: treewarden_persistence::standby::StoreReplica, _1: u64) -> std::result::Result<(), treewarden_persistence::standby::StandbyError> { <treewarden_persistence::standby::StoreReplica>::hand_over(_0, _1) }
fn f558<'this>(_0: &'this treewarden_persistence::standby::StoreReplica) -> std::option::Option<treewarden_persistence::standby::Lag> { <treewarden_persistence::standby::StoreReplica>::lag(_0) }
fn f559<'this>(_0: &'this treewarden_persistence::standby::StoreReplica) -> std::vec::Vec<u8> { <treewarden_persistence::standby::StoreReplica>::ask(_0) }
fn f560<'this>(_0: &'this mut treewarden_persistence::standby::StoreReplica, _1: & [u8]) -> std::result::Result<std::vec::Vec<u8>, treewarden_persistence::standby::StandbyError> { <treewarden_persistence::standby::StoreReplica>::answer(_0, _1) }
fn f561<'this>(_0: &'this mut treewarden_persistence::standby::StoreReplica, _1: & [u8]) -> std::result::Result<(), treewarden_persistence::standby::StandbyError> { <treewarden_persistence::standby::StoreReplica>::take(_0, _1) }
fn f562(it: treewarden_persistence::standby::StoreReplica) -> impl std::marker::Send + std::marker::Unpin + std::fmt::Debug { it }
use treewarden_persistence::storage as _;
use treewarden_persistence::storage::AsyncReader as _;
fn f563<'a, This: treewarden_persistence::storage::AsyncReader>(_0: &'a This, _1: &'a treewarden_persistence::storage::FileName, _2: u64, _3: &'a mut [u8]) -> treewarden_persistence::storage::StorageFuture<'a, usize> { <This as treewarden_persistence::storage::AsyncReader>::read(_0, _1, _2, _3) }
use treewarden_persistence::storage::AsyncStorage as _;
fn f564<'this, This: treewarden_persistence::storage::AsyncStorage>(_0: &'this mut This, _1: treewarden_persistence::storage::Epoch) -> treewarden_persistence::storage::StorageFuture<'this, treewarden_persistence::storage::Epoch> { <This as treewarden_persistence::storage::AsyncStorage>::claim(_0, _1) }
fn f565<'this, This: treewarden_persistence::storage::AsyncStorage>(_0: &'this mut This) -> treewarden_persistence::storage::StorageFuture<'this, std::vec::Vec<treewarden_persistence::storage::FileInfo>> { <This as treewarden_persistence::storage::AsyncStorage>::list(_0) }
fn f566<'a, This: treewarden_persistence::storage::AsyncStorage>(_0: &'a mut This, _1: &'a treewarden_persistence::storage::FileName) -> treewarden_persistence::storage::StorageFuture<'a, u64> { <This as treewarden_persistence::storage::AsyncStorage>::create(_0, _1) }
fn f567<'a, This: treewarden_persistence::storage::AsyncStorage>(_0: &'a mut This, _1: &'a treewarden_persistence::storage::FileName, _2: u64, _3: &'a [u8]) -> treewarden_persistence::storage::StorageFuture<'a, ()> { <This as treewarden_persistence::storage::AsyncStorage>::append(_0, _1, _2, _3) }
fn f568<'this, This: treewarden_persistence::storage::AsyncStorage>(_0: &'this mut This) -> treewarden_persistence::storage::StorageFuture<'this, ()> { <This as treewarden_persistence::storage::AsyncStorage>::sync(_0) }
fn f569<'this, This: treewarden_persistence::storage::AsyncStorage>(_0: &'this mut This) -> treewarden_persistence::storage::StorageFuture<'this, ()> { <This as treewarden_persistence::storage::AsyncStorage>::barrier(_0) }
fn f570<'a, This: treewarden_persistence::storage::AsyncStorage>(_0: &'a mut This, _1: &'a treewarden_persistence::storage::FileName, _2: u64) -> treewarden_persistence::storage::StorageFuture<'a, ()> { <This as treewarden_persistence::storage::AsyncStorage>::truncate(_0, _1, _2) }
fn f571<'a, This: treewarden_persistence::storage::AsyncStorage>(_0: &'a mut This, _1: &'a treewarden_persistence::storage::FileName) -> treewarden_persistence::storage::StorageFuture<'a, ()> { <This as treewarden_persistence::storage::AsyncStorage>::remove(_0, _1) }
fn f572<'this, This: treewarden_persistence::storage::AsyncStorage>(_0: &'this mut This) -> treewarden_persistence::storage::StorageFuture<'this, ()> { <This as treewarden_persistence::storage::AsyncStorage>::settle(_0) }
fn f573<'a, This: treewarden_persistence::storage::AsyncStorage>(_0: &'a mut This, _1: &'a treewarden_persistence::storage::DurableEnd) -> treewarden_persistence::storage::StorageFuture<'a, ()> { <This as treewarden_persistence::storage::AsyncStorage>::record_end(_0, _1) }
fn f574<'this, This: treewarden_persistence::storage::AsyncStorage>(_0: &'this mut This) -> treewarden_persistence::storage::StorageFuture<'this, std::option::Option<treewarden_persistence::storage::DurableEnd>> { <This as treewarden_persistence::storage::AsyncStorage>::recorded_end(_0) }
use treewarden_persistence::storage::DurableEnd as _;
fn f575(it: treewarden_persistence::storage::DurableEnd) -> treewarden_persistence::storage::FileName { it.file }
fn f576(it: treewarden_persistence::storage::DurableEnd) -> u64 { it.length }
fn f577(it: treewarden_persistence::storage::DurableEnd) -> u128 { it.log_id }
fn f578(it: treewarden_persistence::storage::DurableEnd) -> treewarden_persistence::storage::Epoch { it.epoch }
fn f579(_0: treewarden_persistence::storage::FileName, _1: u64) -> treewarden_persistence::storage::DurableEnd { <treewarden_persistence::storage::DurableEnd>::new(_0, _1) }
fn f580(_0: treewarden_persistence::storage::DurableEnd, _1: u128, _2: treewarden_persistence::storage::Epoch) -> treewarden_persistence::storage::DurableEnd { <treewarden_persistence::storage::DurableEnd>::written_by(_0, _1, _2) }
fn f581(it: treewarden_persistence::storage::DurableEnd) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_persistence::storage::Epoch as _;
fn f582(_0: u64) -> treewarden_persistence::storage::Epoch { treewarden_persistence::storage::Epoch { 0: _0 } }
fn f583(it: treewarden_persistence::storage::Epoch) -> u64 { it.0 }
fn f584(it: treewarden_persistence::storage::Epoch) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::default::Default + std::cmp::PartialEq + std::cmp::Eq + std::cmp::PartialOrd + std::cmp::Ord + std::hash::Hash + std::fmt::Display { it }
use treewarden_persistence::storage::Fault as _;
fn f585() -> treewarden_persistence::storage::Fault { treewarden_persistence::storage::Fault::Fails {  } }
fn f586() -> treewarden_persistence::storage::Fault { treewarden_persistence::storage::Fault::IsFull {  } }
fn f587() -> treewarden_persistence::storage::Fault { treewarden_persistence::storage::Fault::Lies {  } }
fn f588(it: treewarden_persistence::storage::Fault) { match it { treewarden_persistence::storage::Fault::Fails { .. } => {}, treewarden_persistence::storage::Fault::IsFull { .. } => {}, treewarden_persistence::storage::Fault::Lies { .. } => {} } }
fn f589(it: treewarden_persistence::storage::Fault) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_persistence::storage::FileInfo as _;
fn f590(_name: treewarden_persistence::storage::FileName, _length: u64) -> treewarden_persistence::storage::FileInfo { treewarden_persistence::storage::FileInfo { name: _name, length: _length } }
fn f591(it: treewarden_persistence::storage::FileInfo) -> treewarden_persistence::storage::FileName { it.name }
fn f592(it: treewarden_persistence::storage::FileInfo) -> u64 { it.length }
fn f593(it: treewarden_persistence::storage::FileInfo) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_persistence::storage::FileName as _;
fn f594() -> usize { <treewarden_persistence::storage::FileName>::LENGTH_MAX }
fn f595(_0: & str) -> std::option::Option<treewarden_persistence::storage::FileName> { <treewarden_persistence::storage::FileName>::new(_0) }
fn f596<'this>(_0: &'this treewarden_persistence::storage::FileName) -> &'this str { <treewarden_persistence::storage::FileName>::as_str(_0) }
fn f597(it: treewarden_persistence::storage::FileName) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::cmp::PartialOrd + std::cmp::Ord + std::hash::Hash + std::fmt::Display { it }
use treewarden_persistence::storage::Files as _;
fn f598(_0: (impl std::convert::Into<std::path::PathBuf>)) -> treewarden_persistence::storage::Files { <treewarden_persistence::storage::Files>::at(_0) }
fn f599(_0: treewarden_persistence::storage::Files, _1: u64) -> treewarden_persistence::storage::Files { <treewarden_persistence::storage::Files>::file_length(_0, _1) }
fn f600(_0: treewarden_persistence::storage::Files) -> treewarden_persistence::storage::Files { <treewarden_persistence::storage::Files>::unreserved(_0) }
fn f601(_0: treewarden_persistence::storage::Files) -> treewarden_persistence::storage::Files { <treewarden_persistence::storage::Files>::uncached(_0) }
fn f602(_0: treewarden_persistence::storage::Files, _1: u32) -> treewarden_persistence::storage::Files { <treewarden_persistence::storage::Files>::mode(_0, _1) }
fn f603<'this>(_0: &'this treewarden_persistence::storage::Files) -> &'this std::path::Path { <treewarden_persistence::storage::Files>::directory(_0) }
fn f604(it: treewarden_persistence::storage::Files) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + treewarden_persistence::storage::Storage { it }
fn f605(it: treewarden_persistence::backup::Backup) -> impl std::convert::From<treewarden_persistence::storage::Files> { it }
use treewarden_persistence::storage::Operation as _;
fn f606() -> treewarden_persistence::storage::Operation { treewarden_persistence::storage::Operation::Claim {  } }
fn f607() -> treewarden_persistence::storage::Operation { treewarden_persistence::storage::Operation::List {  } }
fn f608() -> treewarden_persistence::storage::Operation { treewarden_persistence::storage::Operation::Create {  } }
fn f609() -> treewarden_persistence::storage::Operation { treewarden_persistence::storage::Operation::Append {  } }
fn f610() -> treewarden_persistence::storage::Operation { treewarden_persistence::storage::Operation::Sync {  } }
fn f611() -> treewarden_persistence::storage::Operation { treewarden_persistence::storage::Operation::Truncate {  } }
fn f612() -> treewarden_persistence::storage::Operation { treewarden_persistence::storage::Operation::Remove {  } }
fn f613() -> treewarden_persistence::storage::Operation { treewarden_persistence::storage::Operation::Read {  } }
fn f614(it: treewarden_persistence::storage::Operation) { match it { treewarden_persistence::storage::Operation::Claim { .. } => {}, treewarden_persistence::storage::Operation::List { .. } => {}, treewarden_persistence::storage::Operation::Create { .. } => {}, treewarden_persistence::storage::Operation::Append { .. } => {}, treewarden_persistence::storage::Operation::Sync { .. } => {}, treewarden_persistence::storage::Operation::Truncate { .. } => {}, treewarden_persistence::storage::Operation::Remove { .. } => {}, treewarden_persistence::storage::Operation::Read { .. } => {} } }
fn f615(it: treewarden_persistence::storage::Operation) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::hash::Hash { it }
use treewarden_persistence::storage::Postgres as _;
fn f616(_0: & str, _1: std::option::Option<& str>) -> std::result::Result<std::string::String, treewarden_persistence::storage::StorageError> { <treewarden_persistence::storage::Postgres>::schema_sql(_0, _1) }
fn f617(_0: & str, _1: std::option::Option<& str>) -> std::result::Result<std::string::String, treewarden_persistence::storage::StorageError> { <treewarden_persistence::storage::Postgres>::upgrade_sql(_0, _1) }
async fn f618<'this>(_0: &'this treewarden_persistence::storage::Postgres) -> std::result::Result<std::vec::Vec<std::string::String>, treewarden_persistence::storage::StorageError> { <treewarden_persistence::storage::Postgres>::store_names(_0).await }
fn f619<'this>(_0: &'this treewarden_persistence::storage::Postgres) -> std::result::Result<std::vec::Vec<std::string::String>, treewarden_persistence::storage::StorageError> { <treewarden_persistence::storage::Postgres>::store_names_blocking(_0) }
fn f620<'this>(_0: &'this treewarden_persistence::storage::Postgres) -> std::result::Result<bool, treewarden_persistence::storage::StorageError> { <treewarden_persistence::storage::Postgres>::migrate_blocking(_0) }
fn f621<'this>(_0: &'this treewarden_persistence::storage::Postgres) -> std::result::Result<std::vec::Vec<std::string::String>, treewarden_persistence::storage::StorageError> { <treewarden_persistence::storage::Postgres>::unmigrated_schemas_blocking(_0) }
fn f622<'this>(_0: &'this treewarden_persistence::storage::Postgres, _1: & str, _2: std::option::Option<& str>) -> std::result::Result<std::option::Option<std::string::String>, treewarden_persistence::storage::StorageError> { <treewarden_persistence::storage::Postgres>::take_over_blocking(_0, _1, _2) }
fn f623(_0: (impl std::convert::Into<std::string::String>)) -> treewarden_persistence::storage::Postgres { <treewarden_persistence::storage::Postgres>::at(_0) }
fn f624(_0: treewarden_persistence::storage::Postgres, _1: & str) -> treewarden_persistence::storage::Postgres { <treewarden_persistence::storage::Postgres>::schema(_0, _1) }
fn f625(_0: treewarden_persistence::storage::Postgres, _1: (impl std::convert::Into<std::string::String>)) -> treewarden_persistence::storage::Postgres { <treewarden_persistence::storage::Postgres>::store(_0, _1) }
fn f626(_0: treewarden_persistence::storage::Postgres, _1: usize) -> treewarden_persistence::storage::Postgres { <treewarden_persistence::storage::Postgres>::max_connections(_0, _1) }
fn f627(_0: treewarden_persistence::storage::Postgres, _1: std::time::Duration) -> treewarden_persistence::storage::Postgres { <treewarden_persistence::storage::Postgres>::idle_timeout(_0, _1) }
fn f628(_0: treewarden_persistence::storage::Postgres, _1: u64) -> treewarden_persistence::storage::Postgres { <treewarden_persistence::storage::Postgres>::file_length(_0, _1) }
fn f629(_0: treewarden_persistence::storage::Postgres, _1: std::time::Duration) -> treewarden_persistence::storage::Postgres { <treewarden_persistence::storage::Postgres>::retry_timeout(_0, _1) }
fn f630(_0: treewarden_persistence::storage::Postgres, _1: std::time::Duration) -> treewarden_persistence::storage::Postgres { <treewarden_persistence::storage::Postgres>::patience(_0, _1) }
fn f631(it: treewarden_persistence::storage::Postgres) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + treewarden_persistence::storage::AsyncStorage + treewarden_persistence::storage::Storage + std::fmt::Debug { it }
use treewarden_persistence::storage::Reader as _;
fn f632<'this, This: treewarden_persistence::storage::Reader>(_0: &'this This, _1: & treewarden_persistence::storage::FileName, _2: u64, _3: & mut [u8]) -> std::result::Result<usize, treewarden_persistence::storage::StorageError> { <This as treewarden_persistence::storage::Reader>::read(_0, _1, _2, _3) }
fn f633<'this, This: treewarden_persistence::storage::Reader>(_0: &'this This) -> std::option::Option<&'this (dyn treewarden_persistence::storage::AsyncReader)> { <This as treewarden_persistence::storage::Reader>::as_async(_0) }
use treewarden_persistence::storage::Replicas as _;
fn f634<'this, This: treewarden_persistence::storage::Replicas>(_0: &'this This, _1: std::time::Duration) -> treewarden_persistence::storage::StorageFuture<'this, ()> { <This as treewarden_persistence::storage::Replicas>::purge(_0, _1) }
use treewarden_persistence::storage::SimulatedDisk as _;
fn f635(_0: u64) -> treewarden_persistence::storage::SimulatedDisk { <treewarden_persistence::storage::SimulatedDisk>::seeded(_0) }
fn f636(_0: treewarden_persistence::storage::SimulatedDisk, _1: u64) -> treewarden_persistence::storage::SimulatedDisk { <treewarden_persistence::storage::SimulatedDisk>::file_length(_0, _1) }
fn f637<'this>(_0: &'this treewarden_persistence::storage::SimulatedDisk, _1: u64) { <treewarden_persistence::storage::SimulatedDisk>::set_capacity(_0, _1) }
fn f638<'this>(_0: &'this treewarden_persistence::storage::SimulatedDisk) -> u64 { <treewarden_persistence::storage::SimulatedDisk>::used(_0) }
fn f639<'this>(_0: &'this treewarden_persistence::storage::SimulatedDisk) -> treewarden_persistence::storage::SimulatedStorage { <treewarden_persistence::storage::SimulatedDisk>::storage(_0) }
fn f640<'this>(_0: &'this treewarden_persistence::storage::SimulatedDisk) -> u64 { <treewarden_persistence::storage::SimulatedDisk>::changes(_0) }
fn f641<'this>(_0: &'this treewarden_persistence::storage::SimulatedDisk, _1: u64) { <treewarden_persistence::storage::SimulatedDisk>::cut_power_after(_0, _1) }
fn f642<'this>(_0: &'this treewarden_persistence::storage::SimulatedDisk) { <treewarden_persistence::storage::SimulatedDisk>::cut_power(_0) }
fn f643<'this>(_0: &'this treewarden_persistence::storage::SimulatedDisk) { <treewarden_persistence::storage::SimulatedDisk>::kill(_0) }
fn f644<'this>(_0: &'this treewarden_persistence::storage::SimulatedDisk) -> bool { <treewarden_persistence::storage::SimulatedDisk>::is_down(_0) }
fn f645<'this>(_0: &'this treewarden_persistence::storage::SimulatedDisk, _1: treewarden_persistence::storage::Operation, _2: u64, _3: treewarden_persistence::storage::Fault) { <treewarden_persistence::storage::SimulatedDisk>::inject(_0, _1, _2, _3) }
fn f646<'this>(_0: &'this treewarden_persistence::storage::SimulatedDisk, _1: & treewarden_persistence::storage::FileName, _2: u64, _3: u8) -> bool { <treewarden_persistence::storage::SimulatedDisk>::flip(_0, _1, _2, _3) }
fn f647<'this>(_0: &'this treewarden_persistence::storage::SimulatedDisk, _1: & treewarden_persistence::storage::FileName, _2: std::ops::Range<u64>) -> bool { <treewarden_persistence::storage::SimulatedDisk>::zero(_0, _1, _2) }
fn f648<'this>(_0: &'this treewarden_persistence::storage::SimulatedDisk, _1: & treewarden_persistence::storage::FileName, _2: u64) -> bool { <treewarden_persistence::storage::SimulatedDisk>::truncate(_0, _1, _2) }
fn f649<'this>(_0: &'this treewarden_persistence::storage::SimulatedDisk, _1: & treewarden_persistence::storage::FileName) -> bool { <treewarden_persistence::storage::SimulatedDisk>::delete(_0, _1) }
fn f650<'this>(_0: &'this treewarden_persistence::storage::SimulatedDisk) { <treewarden_persistence::storage::SimulatedDisk>::delete_end(_0) }
fn f651<'this>(_0: &'this treewarden_persistence::storage::SimulatedDisk) -> std::vec::Vec<(treewarden_persistence::storage::FileName,std::vec::Vec<u8>,)> { <treewarden_persistence::storage::SimulatedDisk>::contents(_0) }
fn f652<'this>(_0: &'this treewarden_persistence::storage::SimulatedDisk, _1: treewarden_persistence::storage::FileName, _2: std::vec::Vec<u8>) { <treewarden_persistence::storage::SimulatedDisk>::put(_0, _1, _2) }
fn f653(it: treewarden_persistence::storage::SimulatedDisk) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_persistence::storage::SimulatedStorage as _;
fn f654(it: treewarden_persistence::storage::SimulatedStorage) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + treewarden_persistence::storage::Storage + treewarden_persistence::storage::Reader { it }
use treewarden_persistence::storage::Storage as _;
fn f655<'this, This: treewarden_persistence::storage::Storage>(_0: &'this mut This, _1: treewarden_persistence::storage::Epoch) -> std::result::Result<treewarden_persistence::storage::Epoch, treewarden_persistence::storage::StorageError> { <This as treewarden_persistence::storage::Storage>::claim(_0, _1) }
fn f656<'this, This: treewarden_persistence::storage::Storage>(_0: &'this mut This) -> std::result::Result<std::vec::Vec<treewarden_persistence::storage::FileInfo>, treewarden_persistence::storage::StorageError> { <This as treewarden_persistence::storage::Storage>::list(_0) }
fn f657<'this, This: treewarden_persistence::storage::Storage>(_0: &'this mut This, _1: & treewarden_persistence::storage::FileName) -> std::result::Result<u64, treewarden_persistence::storage::StorageError> { <This as treewarden_persistence::storage::Storage>::create(_0, _1) }
fn f658<'this, This: treewarden_persistence::storage::Storage>(_0: &'this mut This, _1: & treewarden_persistence::storage::FileName, _2: u64, _3: & [u8]) -> std::result::Result<(), treewarden_persistence::storage::StorageError> { <This as treewarden_persistence::storage::Storage>::append(_0, _1, _2, _3) }
fn f659<'this, This: treewarden_persistence::storage::Storage>(_0: &'this mut This) -> std::result::Result<(), treewarden_persistence::storage::StorageError> { <This as treewarden_persistence::storage::Storage>::sync(_0) }
fn f660<'this, This: treewarden_persistence::storage::Storage>(_0: &'this mut This) -> std::result::Result<(), treewarden_persistence::storage::StorageError> { <This as treewarden_persistence::storage::Storage>::barrier(_0) }
fn f661<'this, This: treewarden_persistence::storage::Storage>(_0: &'this mut This, _1: & treewarden_persistence::storage::FileName, _2: u64) -> std::result::Result<(), treewarden_persistence::storage::StorageError> { <This as treewarden_persistence::storage::Storage>::truncate(_0, _1, _2) }
fn f662<'this, This: treewarden_persistence::storage::Storage>(_0: &'this mut This, _1: & treewarden_persistence::storage::FileName) -> std::result::Result<(), treewarden_persistence::storage::StorageError> { <This as treewarden_persistence::storage::Storage>::remove(_0, _1) }
fn f663<'this, This: treewarden_persistence::storage::Storage>(_0: &'this This) -> bool { <This as treewarden_persistence::storage::Storage>::is_copy(_0) }
fn f664<'this, This: treewarden_persistence::storage::Storage>(_0: &'this This) -> bool { <This as treewarden_persistence::storage::Storage>::is_near(_0) }
fn f665<'this, This: treewarden_persistence::storage::Storage>(_0: &'this This) -> bool { <This as treewarden_persistence::storage::Storage>::is_primary(_0) }
fn f666<'this, This: treewarden_persistence::storage::Storage>(_0: &'this mut This) -> std::result::Result<(), treewarden_persistence::storage::StorageError> { <This as treewarden_persistence::storage::Storage>::settle(_0) }
fn f667<'this, This: treewarden_persistence::storage::Storage>(_0: &'this This) -> bool { <This as treewarden_persistence::storage::Storage>::was_settled(_0) }
fn f668<'this, This: treewarden_persistence::storage::Storage>(_0: &'this mut This, _1: & treewarden_persistence::storage::DurableEnd) -> std::result::Result<(), treewarden_persistence::storage::StorageError> { <This as treewarden_persistence::storage::Storage>::record_end(_0, _1) }
fn f669<'this, This: treewarden_persistence::storage::Storage>(_0: &'this mut This) -> std::result::Result<std::option::Option<treewarden_persistence::storage::DurableEnd>, treewarden_persistence::storage::StorageError> { <This as treewarden_persistence::storage::Storage>::recorded_end(_0) }
fn f670<'this, This: treewarden_persistence::storage::Storage>(_0: &'this This) -> bool { <This as treewarden_persistence::storage::Storage>::is_replicated(_0) }
fn f671<'this, This: treewarden_persistence::storage::Storage>(_0: &'this This) -> std::option::Option<std::sync::Arc<(dyn treewarden_persistence::storage::Replicas)>> { <This as treewarden_persistence::storage::Storage>::replicas(_0) }
fn f672<'this, This: treewarden_persistence::storage::Storage>(_0: &'this mut This, _1: & treewarden_persistence::storage::FileName, _2: u64) -> std::result::Result<(), treewarden_persistence::storage::StorageError> { <This as treewarden_persistence::storage::Storage>::release_idle(_0, _1, _2) }
fn f673<'this, This: treewarden_persistence::storage::Storage>(_0: &'this This) -> std::sync::Arc<(dyn treewarden_persistence::storage::Reader)> { <This as treewarden_persistence::storage::Storage>::reader(_0) }
fn f674<'this, This: treewarden_persistence::storage::Storage>(_0: &'this mut This) -> std::option::Option<&'this mut (dyn treewarden_persistence::storage::AsyncStorage)> { <This as treewarden_persistence::storage::Storage>::as_async(_0) }
use treewarden_persistence::storage::StorageError as _;
fn f675(_kind: treewarden_persistence::storage::StorageErrorKind, _attempt: std::string::String, _cause: std::option::Option<std::sync::Arc<std::io::Error>>) -> treewarden_persistence::storage::StorageError { treewarden_persistence::storage::StorageError { kind: _kind, attempt: _attempt, cause: _cause } }
fn f676(it: treewarden_persistence::storage::StorageError) -> treewarden_persistence::storage::StorageErrorKind { it.kind }
fn f677(it: treewarden_persistence::storage::StorageError) -> std::string::String { it.attempt }
fn f678(it: treewarden_persistence::storage::StorageError) -> std::option::Option<std::sync::Arc<std::io::Error>> { it.cause }
fn f679(_0: treewarden_persistence::storage::StorageErrorKind, _1: (impl std::convert::Into<std::string::String>)) -> treewarden_persistence::storage::StorageError { <treewarden_persistence::storage::StorageError>::new(_0, _1) }
fn f680(_0: (impl std::convert::Into<std::string::String>), _1: std::io::Error) -> treewarden_persistence::storage::StorageError { <treewarden_persistence::storage::StorageError>::io(_0, _1) }
fn f681(it: treewarden_persistence::storage::StorageError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::error::Error + std::fmt::Display { it }
fn f682(it: treewarden_persistence::OpenError) -> impl std::convert::From<treewarden_persistence::storage::StorageError> { it }
fn f683(it: treewarden_persistence::ReadError) -> impl std::convert::From<treewarden_persistence::storage::StorageError> { it }
fn f684(it: treewarden_persistence::standby::StandbyError) -> impl std::convert::From<treewarden_persistence::storage::StorageError> { it }
use treewarden_persistence::storage::StorageErrorKind as _;
fn f685() -> treewarden_persistence::storage::StorageErrorKind { treewarden_persistence::storage::StorageErrorKind::Full {  } }
fn f686() -> treewarden_persistence::storage::StorageErrorKind { treewarden_persistence::storage::StorageErrorKind::Fenced {  } }
fn f687() -> treewarden_persistence::storage::StorageErrorKind { treewarden_persistence::storage::StorageErrorKind::InUse {  } }
fn f688() -> treewarden_persistence::storage::StorageErrorKind { treewarden_persistence::storage::StorageErrorKind::NotFound {  } }
fn f689() -> treewarden_persistence::storage::StorageErrorKind { treewarden_persistence::storage::StorageErrorKind::Failed {  } }
fn f690(it: treewarden_persistence::storage::StorageErrorKind) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_persistence::storage::StorageFuture as _;
use treewarden_persistence::timers as _;
use treewarden_persistence::timers::Due as _;
fn f691(it: treewarden_persistence::timers::Due) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_persistence::timers::Fired as _;
fn f692(it: treewarden_persistence::timers::Fired) -> std::sync::Arc<str> { it.name }
fn f693(it: treewarden_persistence::timers::Fired) -> std::time::SystemTime { it.due }
fn f694(it: treewarden_persistence::timers::Fired) -> std::time::Duration { it.late_by }
fn f695(it: treewarden_persistence::timers::Fired) -> u64 { it.missed }
fn f696(it: treewarden_persistence::timers::Fired) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_persistence::timers::Timers as _;
async fn f697<M: std::marker::Send + 'static>(_0: & treewarden_persistence::Store, _1: & str, _2: treewarden_runtime::ActorRef<M>, _3: fn(treewarden_persistence::timers::Due) -> M) -> std::result::Result<treewarden_persistence::timers::Timers<M>, treewarden_persistence::timers::TimersError> where M:  { <treewarden_persistence::timers::Timers<M>>::load(_0, _1, _2, _3).await }
async fn f698<M: std::marker::Send + 'static>(_0: fn() -> std::time::SystemTime, _1: & treewarden_persistence::Store, _2: & str, _3: treewarden_runtime::ActorRef<M>, _4: fn(treewarden_persistence::timers::Due) -> M) -> std::result::Result<treewarden_persistence::timers::Timers<M>, treewarden_persistence::timers::TimersError> where M:  { <treewarden_persistence::timers::Timers<M>>::load_by(_0, _1, _2, _3, _4).await }
fn f699<'this, M: std::marker::Send + 'static>(_0: &'this treewarden_persistence::timers::Timers<M>) -> std::vec::Vec<(std::sync::Arc<str>,std::time::SystemTime,)> where M:  { <treewarden_persistence::timers::Timers<M>>::pending(_0) }
fn f700<M: >(it: treewarden_persistence::timers::Timers<M>) -> impl std::marker::Send + std::marker::Sync where M: std::marker::Send, M:  { it }
fn f701<M: >(it: treewarden_persistence::timers::Timers<M>) -> impl std::marker::Unpin + std::fmt::Debug where M:  { it }
use treewarden_persistence::timers::TimersError as _;
fn f702(_0: treewarden_persistence::actor::CodecError) -> treewarden_persistence::timers::TimersError { treewarden_persistence::timers::TimersError::Unreadable { 0: _0 } }
fn f703() -> treewarden_persistence::timers::TimersError { treewarden_persistence::timers::TimersError::TooMany {  } }
fn f704(_0: treewarden_persistence::AppendError) -> treewarden_persistence::timers::TimersError { treewarden_persistence::timers::TimersError::OtherStore { 0: _0 } }
fn f705(it: treewarden_persistence::timers::TimersError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + std::error::Error + std::fmt::Display + std::convert::From<treewarden_persistence::AppendError> + std::convert::From<treewarden_persistence::ReadError> { it }
