//! What `treewarden_persistence` offered, used with the types of then. Written by `tests/released/record`, and never by hand.
use treewarden_persistence::AppendError as _;
fn f1(_journal: std::sync::Arc<str>, _expected: u64, _found: u64) -> treewarden_persistence::AppendError { treewarden_persistence::AppendError::Conflict { journal: _journal, expected: _expected, found: _found } }
fn f2(_bytes: usize, _bytes_max: usize) -> treewarden_persistence::AppendError { treewarden_persistence::AppendError::TooLarge { bytes: _bytes, bytes_max: _bytes_max } }
fn f3(_0: treewarden_persistence::storage::StorageError) -> treewarden_persistence::AppendError { treewarden_persistence::AppendError::Full { 0: _0 } }
fn f4(_0: treewarden_persistence::storage::StorageError) -> treewarden_persistence::AppendError { treewarden_persistence::AppendError::Fenced { 0: _0 } }
fn f5(_0: treewarden_persistence::storage::StorageError) -> treewarden_persistence::AppendError { treewarden_persistence::AppendError::Unknown { 0: _0 } }
fn f6(_0: treewarden_persistence::storage::StorageError) -> treewarden_persistence::AppendError { treewarden_persistence::AppendError::Failed { 0: _0 } }
fn f7() -> treewarden_persistence::AppendError { treewarden_persistence::AppendError::Closed {  } }
fn f8<'this>(_0: &'this treewarden_persistence::AppendError) -> bool { <treewarden_persistence::AppendError>::is_certain(_0) }
fn f9(it: treewarden_persistence::AppendError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::fmt::Display + std::error::Error { it }
fn f10(it: treewarden_persistence::outbox::OutboxError) -> impl std::convert::From<treewarden_persistence::AppendError> { it }
fn f11(it: treewarden_persistence::timers::TimersError) -> impl std::convert::From<treewarden_persistence::AppendError> { it }
use treewarden_persistence::Appended as _;
fn f12(it: treewarden_persistence::Appended) -> u64 { it.position }
fn f13(it: treewarden_persistence::Appended) -> u64 { it.sequence }
fn f14(it: treewarden_persistence::Appended) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_persistence::Appending as _;
async fn f15<'this>(_0: &'this mut treewarden_persistence::Appending) { <treewarden_persistence::Appending>::queued(_0).await }
fn f16(_0: treewarden_persistence::Appending) -> std::result::Result<treewarden_persistence::Appended, treewarden_persistence::AppendError> { <treewarden_persistence::Appending>::wait(_0) }
fn f17(it: treewarden_persistence::Appending) -> impl std::marker::Send + std::marker::Unpin + std::future::Future<Output = std::result::Result<treewarden_persistence::Appended, treewarden_persistence::AppendError>> + std::fmt::Debug { it }
use treewarden_persistence::Damage as _;
fn f18(it: treewarden_persistence::Damage) -> treewarden_persistence::storage::FileName { it.file }
fn f19(it: treewarden_persistence::Damage) -> u64 { it.offset }
fn f20(it: treewarden_persistence::Damage) -> std::option::Option<u64> { it.position }
fn f21(it: treewarden_persistence::Damage) -> std::string::String { it.what }
fn f22(it: treewarden_persistence::Damage) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::fmt::Display { it }
use treewarden_persistence::Event as _;
fn f23<'a>(it: treewarden_persistence::Event<'a>) -> u64 { it.sequence }
fn f24<'a>(it: treewarden_persistence::Event<'a>) -> &'a str { it.name }
fn f25<'a>(it: treewarden_persistence::Event<'a>) -> u32 { it.version }
fn f26<'a>(it: treewarden_persistence::Event<'a>) -> &'a [u8] { it.payload }
fn f27<'a>(it: treewarden_persistence::Event<'a>) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_persistence::Events as _;
fn f28<'this>(_0: &'this treewarden_persistence::Events) -> (impl std::iter::ExactSizeIterator<Item = treewarden_persistence::Event<'this>>) { <treewarden_persistence::Events>::iter(_0) }
fn f29(it: treewarden_persistence::Events) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + std::default::Default { it }
use treewarden_persistence::Expected as _;
fn f30(_0: u64) -> treewarden_persistence::Expected { treewarden_persistence::Expected::At { 0: _0 } }
fn f31() -> treewarden_persistence::Expected { treewarden_persistence::Expected::Any {  } }
fn f32(it: treewarden_persistence::Expected) { match it { treewarden_persistence::Expected::At { .. } => {}, treewarden_persistence::Expected::Any { .. } => {} } }
fn f33(it: treewarden_persistence::Expected) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_persistence::History as _;
fn f34(it: treewarden_persistence::History) -> u64 { it.id }
fn f35(it: treewarden_persistence::History) -> u64 { it.first }
fn f36(it: treewarden_persistence::History) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_persistence::Hold as _;
fn f37<'this>(_0: &'this treewarden_persistence::Hold) -> bool { <treewarden_persistence::Hold>::is_cut(_0) }
fn f38<'this>(_0: &'this treewarden_persistence::Hold, _1: u32) { <treewarden_persistence::Hold>::advance_to(_0, _1) }
fn f39(it: treewarden_persistence::Hold) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug { it }
use treewarden_persistence::Journal as _;
fn f40<'this>(_0: &'this treewarden_persistence::Journal) -> &'this std::sync::Arc<str> { <treewarden_persistence::Journal>::name(_0) }
fn f41<'this>(_0: &'this treewarden_persistence::Journal) -> &'this treewarden_persistence::Store { <treewarden_persistence::Journal>::store(_0) }
fn f42<'this>(_0: &'this treewarden_persistence::Journal) -> u64 { <treewarden_persistence::Journal>::last_sequence(_0) }
fn f43<'this>(_0: &'this treewarden_persistence::Journal) -> u64 { <treewarden_persistence::Journal>::first_sequence(_0) }
fn f44<'this>(_0: &'this treewarden_persistence::Journal, _1: treewarden_persistence::Expected, _2: & [treewarden_persistence::NewEvent<'_>]) -> treewarden_persistence::Appending { <treewarden_persistence::Journal>::append(_0, _1, _2) }
fn f45<'this>(_0: &'this treewarden_persistence::Journal, _1: (impl std::ops::RangeBounds<u64>)) -> treewarden_persistence::Replay { <treewarden_persistence::Journal>::replay(_0, _1) }
fn f46<'this>(_0: &'this treewarden_persistence::Journal, _1: u64, _2: treewarden_persistence::NewEvent<'_>) -> treewarden_persistence::Appending { <treewarden_persistence::Journal>::save_snapshot(_0, _1, _2) }
fn f47<'this>(_0: &'this treewarden_persistence::Journal, _1: treewarden_persistence::Expected, _2: treewarden_persistence::NewEvent<'_>) -> treewarden_persistence::Appending { <treewarden_persistence::Journal>::put(_0, _1, _2) }
fn f48<'this>(_0: &'this treewarden_persistence::Journal, _1: u64) -> treewarden_persistence::Appending { <treewarden_persistence::Journal>::delete_to(_0, _1) }
async fn f49<'this>(_0: &'this treewarden_persistence::Journal, _1: u64) -> std::result::Result<std::option::Option<treewarden_persistence::Snapshot>, treewarden_persistence::SnapshotError> { <treewarden_persistence::Journal>::snapshot(_0, _1).await }
fn f50<'this>(_0: &'this treewarden_persistence::Journal) -> std::option::Option<u64> { <treewarden_persistence::Journal>::older_snapshot(_0) }
fn f51<'this>(_0: &'this treewarden_persistence::Journal, _1: u64) -> std::result::Result<std::option::Option<treewarden_persistence::Snapshot>, treewarden_persistence::SnapshotError> { <treewarden_persistence::Journal>::snapshot_blocking(_0, _1) }
fn f52(it: treewarden_persistence::Journal) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_persistence::KeptFor as _;
fn f53(it: treewarden_persistence::KeptFor) -> std::sync::Arc<str> { it.follower }
fn f54(it: treewarden_persistence::KeptFor) -> u64 { it.bytes }
fn f55(it: treewarden_persistence::KeptFor) -> u64 { it.bytes_max }
fn f56(it: treewarden_persistence::KeptFor) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_persistence::NewEvent as _;
fn f57<'a>(it: treewarden_persistence::NewEvent<'a>) -> &'a str { it.name }
fn f58<'a>(it: treewarden_persistence::NewEvent<'a>) -> u32 { it.version }
fn f59<'a>(it: treewarden_persistence::NewEvent<'a>) -> &'a [u8] { it.payload }
fn f60<'a>(_0: &'a str, _1: u32, _2: &'a [u8]) -> treewarden_persistence::NewEvent<'a> { <treewarden_persistence::NewEvent<'a>>::new(_0, _1, _2) }
fn f61<'a>(it: treewarden_persistence::NewEvent<'a>) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_persistence::OpenError as _;
fn f62(_0: treewarden_persistence::storage::StorageError) -> treewarden_persistence::OpenError { treewarden_persistence::OpenError::Storage { 0: _0 } }
fn f63(_0: treewarden_persistence::Damage) -> treewarden_persistence::OpenError { treewarden_persistence::OpenError::Damaged { 0: _0 } }
fn f64(_file: treewarden_persistence::storage::FileName, _needs: u32, _understands: u32) -> treewarden_persistence::OpenError { treewarden_persistence::OpenError::Newer { file: _file, needs: _needs, understands: _understands } }
fn f65(_token: treewarden::lease::Token, _seen: treewarden::lease::Token) -> treewarden_persistence::OpenError { treewarden_persistence::OpenError::Fenced { token: _token, seen: _seen } }
fn f66(_file: treewarden_persistence::storage::FileName) -> treewarden_persistence::OpenError { treewarden_persistence::OpenError::Backup { file: _file } }
fn f67(_file: treewarden_persistence::storage::FileName) -> treewarden_persistence::OpenError { treewarden_persistence::OpenError::Unfinished { file: _file } }
fn f68(_file: treewarden_persistence::storage::FileName) -> treewarden_persistence::OpenError { treewarden_persistence::OpenError::Incomplete { file: _file } }
fn f69(it: treewarden_persistence::OpenError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::fmt::Display + std::error::Error + std::convert::From<treewarden_persistence::storage::StorageError> { it }
fn f70(it: treewarden_persistence::backup::BackupError) -> impl std::convert::From<treewarden_persistence::OpenError> { it }
fn f71(it: treewarden_persistence::standby::StandbyError) -> impl std::convert::From<treewarden_persistence::OpenError> { it }
use treewarden_persistence::ReadError as _;
fn f72(_0: treewarden_persistence::storage::StorageError) -> treewarden_persistence::ReadError { treewarden_persistence::ReadError::Storage { 0: _0 } }
fn f73(_0: treewarden_persistence::Damage) -> treewarden_persistence::ReadError { treewarden_persistence::ReadError::Damaged { 0: _0 } }
fn f74(_journal: std::sync::Arc<str>, _sequence: u64) -> treewarden_persistence::ReadError { treewarden_persistence::ReadError::Missing { journal: _journal, sequence: _sequence } }
fn f75(_first: u64) -> treewarden_persistence::ReadError { treewarden_persistence::ReadError::Gone { first: _first } }
fn f76(it: treewarden_persistence::ReadError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::fmt::Display + std::error::Error + std::convert::From<treewarden_persistence::storage::StorageError> { it }
fn f77(it: treewarden_persistence::follow::FollowError) -> impl std::convert::From<treewarden_persistence::ReadError> { it }
fn f78(it: treewarden_persistence::outbox::OutboxError) -> impl std::convert::From<treewarden_persistence::ReadError> { it }
fn f79(it: treewarden_persistence::timers::TimersError) -> impl std::convert::From<treewarden_persistence::ReadError> { it }
use treewarden_persistence::Replay as _;
async fn f80<'this>(_0: &'this treewarden_persistence::Replay) -> bool { <treewarden_persistence::Replay>::wait(_0).await }
async fn f81<'this>(_0: &'this mut treewarden_persistence::Replay) -> std::result::Result<std::option::Option<&'this treewarden_persistence::Events>, treewarden_persistence::ReadError> { <treewarden_persistence::Replay>::next(_0).await }
fn f82<'this>(_0: &'this mut treewarden_persistence::Replay) -> std::result::Result<std::option::Option<&'this treewarden_persistence::Events>, treewarden_persistence::ReadError> { <treewarden_persistence::Replay>::next_blocking(_0) }
fn f83(it: treewarden_persistence::Replay) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug { it }
use treewarden_persistence::Snapshot as _;
fn f84(it: treewarden_persistence::Snapshot) -> u64 { it.sequence }
fn f85(it: treewarden_persistence::Snapshot) -> std::sync::Arc<str> { it.name }
fn f86(it: treewarden_persistence::Snapshot) -> u32 { it.version }
fn f87(it: treewarden_persistence::Snapshot) -> std::vec::Vec<u8> { it.payload }
fn f88(it: treewarden_persistence::Snapshot) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_persistence::SnapshotError as _;
fn f89(it: treewarden_persistence::SnapshotError) -> u64 { it.sequence }
fn f90(it: treewarden_persistence::SnapshotError) -> treewarden_persistence::ReadError { it.error }
fn f91(it: treewarden_persistence::SnapshotError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::fmt::Display + std::error::Error { it }
use treewarden_persistence::Stats as _;
fn f92(it: treewarden_persistence::Stats) -> u64 { it.appends }
fn f93(it: treewarden_persistence::Stats) -> u64 { it.refused }
fn f94(it: treewarden_persistence::Stats) -> u64 { it.commits }
fn f95(it: treewarden_persistence::Stats) -> u64 { it.bytes }
fn f96(it: treewarden_persistence::Stats) -> std::time::Duration { it.commit_time }
fn f97(it: treewarden_persistence::Stats) -> usize { it.queued_bytes }
fn f98(it: treewarden_persistence::Stats) -> usize { it.journals }
fn f99(it: treewarden_persistence::Stats) -> u64 { it.log_bytes }
fn f100(it: treewarden_persistence::Stats) -> std::option::Option<u64> { it.copied }
fn f101(it: treewarden_persistence::Stats) -> bool { it.is_alone }
fn f102(it: treewarden_persistence::Stats) -> bool { it.is_full }
fn f103(it: treewarden_persistence::Stats) -> u64 { it.scrubbed_bytes }
fn f104(it: treewarden_persistence::Stats) -> u64 { it.damaged_files }
fn f105(it: treewarden_persistence::Stats) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::default::Default + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_persistence::Store as _;
async fn f106<'this>(_0: &'this treewarden_persistence::Store, _1: (impl std::convert::Into<treewarden_persistence::backup::Backup>)) -> std::result::Result<treewarden_persistence::backup::BackupReport, treewarden_persistence::backup::BackupError> { <treewarden_persistence::Store>::backup(_0, _1).await }
fn f107<'this>(_0: &'this treewarden_persistence::Store, _1: (impl std::convert::Into<treewarden_persistence::backup::Backup>)) -> std::result::Result<treewarden_persistence::backup::BackupReport, treewarden_persistence::backup::BackupError> { <treewarden_persistence::Store>::backup_blocking(_0, _1) }
fn f108<'this>(_0: &'this treewarden_persistence::Store) -> std::vec::Vec<treewarden_persistence::KeptFor> { <treewarden_persistence::Store>::followers(_0) }
async fn f109<'this>(_0: &'this treewarden_persistence::Store, _1: & str) -> std::result::Result<(), treewarden_persistence::AppendError> { <treewarden_persistence::Store>::forget_follower(_0, _1).await }
fn f110<'this>(_0: &'this treewarden_persistence::Store, _1: & treewarden_runtime::System, _2: (impl std::convert::Into<std::sync::Arc<str>>)) { <treewarden_persistence::Store>::show(_0, _1, _2) }
async fn f111(_0: (impl treewarden_persistence::storage::Storage)) -> std::result::Result<treewarden_persistence::Store, treewarden_persistence::OpenError> { <treewarden_persistence::Store>::open(_0).await }
fn f112<'this>(_0: &'this treewarden_persistence::Store, _1: (impl std::convert::Into<std::sync::Arc<str>>)) -> treewarden_persistence::Journal { <treewarden_persistence::Store>::journal(_0, _1) }
fn f113<'this>(_0: &'this treewarden_persistence::Store, _1: & str) -> std::vec::Vec<std::sync::Arc<str>> { <treewarden_persistence::Store>::journals(_0, _1) }
fn f114<'this>(_0: &'this treewarden_persistence::Store) -> treewarden_persistence::Transaction { <treewarden_persistence::Store>::transaction(_0) }
fn f115<'this>(_0: &'this treewarden_persistence::Store) -> treewarden_persistence::StoreId { <treewarden_persistence::Store>::id(_0) }
fn f116<'this>(_0: &'this treewarden_persistence::Store) -> u64 { <treewarden_persistence::Store>::history(_0) }
fn f117<'this>(_0: &'this treewarden_persistence::Store) -> bool { <treewarden_persistence::Store>::has_failed(_0) }
fn f118<'this>(_0: &'this treewarden_persistence::Store) -> tokio::sync::watch::Receiver<u64> { <treewarden_persistence::Store>::durable(_0) }
fn f119<'this>(_0: &'this treewarden_persistence::Store) -> u64 { <treewarden_persistence::Store>::position(_0) }
fn f120<'this>(_0: &'this treewarden_persistence::Store, _1: & str) { <treewarden_persistence::Store>::fence(_0, _1) }
fn f121<'this>(_0: &'this treewarden_persistence::Store, _1: u64) -> treewarden_persistence::Hold { <treewarden_persistence::Store>::hold(_0, _1) }
fn f122<'this>(_0: &'this treewarden_persistence::Store) -> std::vec::Vec<treewarden_persistence::Damage> { <treewarden_persistence::Store>::damages(_0) }
fn f123<'this>(_0: &'this treewarden_persistence::Store) -> treewarden_persistence::Stats { <treewarden_persistence::Store>::stats(_0) }
async fn f124<'this>(_0: &'this treewarden_persistence::Store) -> std::result::Result<(), treewarden_persistence::storage::StorageError> { <treewarden_persistence::Store>::close(_0).await }
fn f125<'this>(_0: &'this treewarden_persistence::Store) -> std::result::Result<(), treewarden_persistence::storage::StorageError> { <treewarden_persistence::Store>::close_blocking(_0) }
fn f126(it: treewarden_persistence::Store) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_persistence::StoreId as _;
fn f127(_0: u128) -> treewarden_persistence::StoreId { treewarden_persistence::StoreId { 0: _0 } }
fn f128(it: treewarden_persistence::StoreId) -> u128 { it.0 }
fn f129(it: treewarden_persistence::StoreId) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::hash::Hash + std::fmt::Display { it }
use treewarden_persistence::StoreOptions as _;
fn f130() -> treewarden_persistence::StoreOptions { <treewarden_persistence::StoreOptions>::new() }
fn f131(_0: treewarden_persistence::StoreOptions, _1: u32) -> treewarden_persistence::StoreOptions { <treewarden_persistence::StoreOptions>::queue_bytes(_0, _1) }
fn f132(_0: treewarden_persistence::StoreOptions, _1: std::time::Duration) -> treewarden_persistence::StoreOptions { <treewarden_persistence::StoreOptions>::seal_after(_0, _1) }
fn f133(_0: treewarden_persistence::StoreOptions, _1: usize) -> treewarden_persistence::StoreOptions { <treewarden_persistence::StoreOptions>::recoveries(_0, _1) }
fn f134(_0: treewarden_persistence::StoreOptions, _1: u64) -> treewarden_persistence::StoreOptions { <treewarden_persistence::StoreOptions>::give_up_from(_0, _1) }
fn f135(_0: treewarden_persistence::StoreOptions) -> treewarden_persistence::StoreOptions { <treewarden_persistence::StoreOptions>::check_all(_0) }
fn f136(_0: treewarden_persistence::StoreOptions, _1: u64) -> treewarden_persistence::StoreOptions { <treewarden_persistence::StoreOptions>::scrub_rate(_0, _1) }
fn f137(_0: treewarden_persistence::StoreOptions, _1: (impl std::convert::Into<std::option::Option<std::time::Duration>>)) -> treewarden_persistence::StoreOptions { <treewarden_persistence::StoreOptions>::standby(_0, _1) }
fn f138(_0: treewarden_persistence::StoreOptions, _1: treewarden::lease::Token) -> treewarden_persistence::StoreOptions { <treewarden_persistence::StoreOptions>::token(_0, _1) }
fn f139(_0: treewarden_persistence::StoreOptions) -> treewarden_persistence::StoreOptions { <treewarden_persistence::StoreOptions>::inline(_0) }
async fn f140(_0: treewarden_persistence::StoreOptions, _1: (impl treewarden_persistence::storage::Storage)) -> std::result::Result<treewarden_persistence::Store, treewarden_persistence::OpenError> { <treewarden_persistence::StoreOptions>::open(_0, _1).await }
fn f141(_0: treewarden_persistence::StoreOptions, _1: (impl treewarden_persistence::storage::Storage)) -> std::result::Result<treewarden_persistence::Store, treewarden_persistence::OpenError> { <treewarden_persistence::StoreOptions>::open_blocking(_0, _1) }
fn f142(it: treewarden_persistence::StoreOptions) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::default::Default { it }
use treewarden_persistence::Transaction as _;
fn f143(_0: treewarden_persistence::Transaction, _1: & treewarden_persistence::Journal, _2: treewarden_persistence::Expected, _3: & [treewarden_persistence::NewEvent<'_>]) -> treewarden_persistence::Transaction { <treewarden_persistence::Transaction>::append(_0, _1, _2, _3) }
fn f144(_0: treewarden_persistence::Transaction, _1: & treewarden_persistence::Journal, _2: treewarden_persistence::Expected, _3: treewarden_persistence::NewEvent<'_>) -> treewarden_persistence::Transaction { <treewarden_persistence::Transaction>::put(_0, _1, _2, _3) }
fn f145(_0: treewarden_persistence::Transaction) -> treewarden_persistence::Appending { <treewarden_persistence::Transaction>::commit(_0) }
fn f146(it: treewarden_persistence::Transaction) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug { it }
use treewarden_persistence::actor as _;
use treewarden_persistence::actor::CodecError as _;
use treewarden_persistence::actor::Effects as _;
fn f147<'this, 'c, A: treewarden_persistence::actor::EventSourced>(_0: &'this mut treewarden_persistence::actor::Effects<'c, A>, _1: A::Event) where A: treewarden_persistence::actor::EventSourced { <treewarden_persistence::actor::Effects<'c, A>>::persist(_0, _1) }
fn f148<'this, 'c, A: treewarden_persistence::actor::EventSourced>(_0: &'this mut treewarden_persistence::actor::Effects<'c, A>, _1: & treewarden_persistence::Journal, _2: treewarden_persistence::Expected, _3: treewarden_persistence::NewEvent<'_>) where A: treewarden_persistence::actor::EventSourced { <treewarden_persistence::actor::Effects<'c, A>>::persist_beside(_0, _1, _2, _3) }
fn f149<'this, 'c, A: treewarden_persistence::actor::EventSourced, T: std::marker::Send + 'static>(_0: &'this mut treewarden_persistence::actor::Effects<'c, A>, _1: treewarden_runtime::Reply<T>, _2: T) where A: treewarden_persistence::actor::EventSourced { <treewarden_persistence::actor::Effects<'c, A>>::reply::<T>(_0, _1, _2) }
fn f150<'this, 'c, A: treewarden_persistence::actor::EventSourced, T: std::marker::Send + 'static>(_0: &'this mut treewarden_persistence::actor::Effects<'c, A>, _1: treewarden_runtime::Reply<T>, _2: (impl std::ops::FnOnce(& A::State) -> T + std::marker::Send + 'static)) where A: treewarden_persistence::actor::EventSourced { <treewarden_persistence::actor::Effects<'c, A>>::reply_with::<T>(_0, _1, _2) }
fn f151<'this, 'c, A: treewarden_persistence::actor::EventSourced, M: std::marker::Send + 'static>(_0: &'this mut treewarden_persistence::actor::Effects<'c, A>, _1: & treewarden_runtime::ActorRef<M>, _2: M) where A: treewarden_persistence::actor::EventSourced { <treewarden_persistence::actor::Effects<'c, A>>::tell::<M>(_0, _1, _2) }
fn f152<'this, 'c, A: treewarden_persistence::actor::EventSourced>(_0: &'this mut treewarden_persistence::actor::Effects<'c, A>, _1: (impl std::ops::FnOnce() + std::marker::Send + 'static)) where A: treewarden_persistence::actor::EventSourced { <treewarden_persistence::actor::Effects<'c, A>>::then(_0, _1) }
fn f153<'this, 'c, A: treewarden_persistence::actor::EventSourced>(_0: &'this mut treewarden_persistence::actor::Effects<'c, A>) -> &'this mut treewarden_runtime::Context<treewarden_persistence::actor::Persistent<A>> where A: treewarden_persistence::actor::EventSourced { <treewarden_persistence::actor::Effects<'c, A>>::context(_0) }
fn f154<'this, 'of, A: treewarden_persistence::actor::EventSourced, T: treewarden_persistence::actor::Stored>(_0: &'this mut treewarden_persistence::actor::Effects<'of, A>, _1: & treewarden_persistence::outbox::Outbox<T>, _2: (impl std::convert::Into<treewarden_persistence::outbox::Outgoing<T>>)) -> std::result::Result<treewarden_resilience::IdempotencyKey, treewarden_persistence::outbox::OutboxError> { <treewarden_persistence::actor::Effects<'of, A>>::deliver::<T>(_0, _1, _2) }
fn f155<'this, 'of, A: treewarden_persistence::actor::EventSourced>(_0: &'this mut treewarden_persistence::actor::Effects<'of, A>, _1: & mut treewarden_persistence::timers::Timers<A::Msg>, _2: (impl std::convert::Into<std::sync::Arc<str>>), _3: std::time::Duration) -> std::result::Result<(), treewarden_persistence::timers::TimersError> { <treewarden_persistence::actor::Effects<'of, A>>::timer(_0, _1, _2, _3) }
fn f156<'this, 'of, A: treewarden_persistence::actor::EventSourced>(_0: &'this mut treewarden_persistence::actor::Effects<'of, A>, _1: & mut treewarden_persistence::timers::Timers<A::Msg>, _2: (impl std::convert::Into<std::sync::Arc<str>>), _3: std::time::Duration) -> std::result::Result<(), treewarden_persistence::timers::TimersError> { <treewarden_persistence::actor::Effects<'of, A>>::timer_every(_0, _1, _2, _3) }
fn f157<'this, 'of, A: treewarden_persistence::actor::EventSourced>(_0: &'this mut treewarden_persistence::actor::Effects<'of, A>, _1: & mut treewarden_persistence::timers::Timers<A::Msg>, _2: & str) -> bool { <treewarden_persistence::actor::Effects<'of, A>>::cancel_timer(_0, _1, _2) }
fn f158<'this, 'of, A: treewarden_persistence::actor::EventSourced>(_0: &'this mut treewarden_persistence::actor::Effects<'of, A>, _1: & mut treewarden_persistence::timers::Timers<A::Msg>, _2: treewarden_persistence::timers::Due) -> std::option::Option<treewarden_persistence::timers::Fired> { <treewarden_persistence::actor::Effects<'of, A>>::due(_0, _1, _2) }
fn f159<'c, A: >(it: treewarden_persistence::actor::Effects<'c, A>) -> impl std::marker::Send where A: treewarden_persistence::actor::EventSourced { it }
fn f160<'c, A: >(it: treewarden_persistence::actor::Effects<'c, A>) -> impl std::marker::Unpin where <A as treewarden_persistence::actor::EventSourced>::Event: std::marker::Unpin, A: treewarden_persistence::actor::EventSourced { it }
fn f161<'of, A: treewarden_persistence::actor::EventSourced>(it: treewarden_persistence::actor::Effects<'of, A>) -> impl std::fmt::Debug { it }
use treewarden_persistence::actor::EventSourced as _;
fn f162<This: treewarden_persistence::actor::EventSourced>(_0: & mut This::State, _1: & This::Event) { <This as treewarden_persistence::actor::EventSourced>::apply(_0, _1) }
fn f163<'this, This: treewarden_persistence::actor::EventSourced>(_0: &'this mut This, _1: This::Msg, _2: & This::State, _3: & mut treewarden_persistence::actor::Effects<'_, This>) -> (impl std::future::Future<Output = std::result::Result<(), This::Error>> + std::marker::Send) { <This as treewarden_persistence::actor::EventSourced>::handle(_0, _1, _2, _3) }
fn f164<'this, This: treewarden_persistence::actor::EventSourced>(_0: &'this mut This, _1: & This::State, _2: & mut treewarden_persistence::actor::Effects<'_, This>) -> (impl std::future::Future<Output = std::result::Result<(), This::Error>> + std::marker::Send) { <This as treewarden_persistence::actor::EventSourced>::recovered(_0, _1, _2) }
fn f165<This: treewarden_persistence::actor::EventSourced>(_0: & This::Msg) -> &'static str { <This as treewarden_persistence::actor::EventSourced>::label(_0) }
use treewarden_persistence::actor::Persistent as _;
fn f166<'this, A: treewarden_persistence::actor::EventSourced>(_0: &'this treewarden_persistence::actor::Persistent<A>) -> &'this A::State where A: treewarden_persistence::actor::EventSourced { <treewarden_persistence::actor::Persistent<A>>::state(_0) }
fn f167<A: >(it: treewarden_persistence::actor::Persistent<A>) -> impl std::marker::Send where A: treewarden_persistence::actor::EventSourced { it }
fn f168<A: >(it: treewarden_persistence::actor::Persistent<A>) -> impl std::marker::Sync where A: std::marker::Sync, A: treewarden_persistence::actor::EventSourced { it }
fn f169<A: >(it: treewarden_persistence::actor::Persistent<A>) -> impl std::marker::Unpin where A: std::marker::Unpin, <A as treewarden_persistence::actor::EventSourced>::State: std::marker::Unpin, A: treewarden_persistence::actor::EventSourced { it }
fn f170<A: treewarden_persistence::actor::EventSourced>(it: treewarden_persistence::actor::Persistent<A>) -> impl treewarden_runtime::Actor<Msg = <A as treewarden_persistence::actor::EventSourced>::Msg, Error = treewarden_runtime::Failure> + std::fmt::Debug where A: treewarden_persistence::actor::EventSourced { it }
use treewarden_persistence::actor::PersistentChild as _;
fn f171<This: treewarden_persistence::actor::PersistentChild, A: , F: , Fut: >(_0: (impl std::convert::Into<std::sync::Arc<str>>), _1: & treewarden_persistence::Store, _2: F) -> This where A: treewarden_persistence::actor::EventSourced, F: std::ops::FnMut(treewarden_runtime::Init<A::Msg>) -> Fut + std::marker::Send + 'static, Fut: std::future::Future<Output = std::result::Result<A, A::Error>> + std::marker::Send + 'static { <This as treewarden_persistence::actor::PersistentChild>::persistent::<A, F, Fut>(_0, _1, _2) }
fn f172<This: treewarden_persistence::actor::PersistentChild, A: , F: , Fut: >(_0: (impl std::convert::Into<std::sync::Arc<str>>), _1: & treewarden_persistence::Store, _2: F) -> This where A: treewarden_persistence::actor::StateStored, F: std::ops::FnMut(treewarden_runtime::Init<A::Msg>) -> Fut + std::marker::Send + 'static, Fut: std::future::Future<Output = std::result::Result<A, A::Error>> + std::marker::Send + 'static { <This as treewarden_persistence::actor::PersistentChild>::state_stored::<A, F, Fut>(_0, _1, _2) }
use treewarden_persistence::actor::PersistentOptions as _;
fn f173<A: treewarden_persistence::actor::EventSourced>() -> treewarden_persistence::actor::PersistentOptions<A> where A: treewarden_persistence::actor::EventSourced { <treewarden_persistence::actor::PersistentOptions<A>>::new() }
fn f174<A: treewarden_persistence::actor::EventSourced>(_0: treewarden_persistence::actor::PersistentOptions<A>, _1: treewarden_persistence::actor::Snapshots<A::State>) -> treewarden_persistence::actor::PersistentOptions<A> where A: treewarden_persistence::actor::EventSourced { <treewarden_persistence::actor::PersistentOptions<A>>::snapshots(_0, _1) }
fn f175<A: treewarden_persistence::actor::EventSourced, F: , Fut: >(_0: treewarden_persistence::actor::PersistentOptions<A>, _1: (impl std::convert::Into<std::sync::Arc<str>>), _2: & treewarden_persistence::Journal, _3: F) -> treewarden_supervisor::Child where A: treewarden_persistence::actor::EventSourced, F: std::ops::FnMut(treewarden_runtime::Init<A::Msg>) -> Fut + std::marker::Send + 'static, Fut: std::future::Future<Output = std::result::Result<A, A::Error>> + std::marker::Send + 'static { <treewarden_persistence::actor::PersistentOptions<A>>::child::<F, Fut>(_0, _1, _2, _3) }
fn f176<A: treewarden_persistence::actor::EventSourced>(_0: treewarden_persistence::actor::PersistentOptions<A>, _1: A, _2: & treewarden_persistence::Journal) -> treewarden_persistence::actor::Persistent<A> where A: treewarden_persistence::actor::EventSourced { <treewarden_persistence::actor::PersistentOptions<A>>::actor(_0, _1, _2) }
fn f177<A: treewarden_persistence::actor::StateStored>() -> treewarden_persistence::actor::PersistentOptions<treewarden_persistence::actor::Whole<A>> { <treewarden_persistence::actor::PersistentOptions<treewarden_persistence::actor::Whole<A>>>::whole() }
fn f178<A: >(it: treewarden_persistence::actor::PersistentOptions<A>) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin where A: treewarden_persistence::actor::EventSourced { it }
fn f179<A: treewarden_persistence::actor::EventSourced>(it: treewarden_persistence::actor::PersistentOptions<A>) -> impl std::default::Default + std::clone::Clone + std::fmt::Debug where A: treewarden_persistence::actor::EventSourced { it }
use treewarden_persistence::actor::RecoveryError as _;
fn f180(_journal: std::sync::Arc<str>, _sequence: u64, _name: std::string::String, _version: u32, _cause: treewarden_persistence::actor::CodecError) -> treewarden_persistence::actor::RecoveryError { treewarden_persistence::actor::RecoveryError::Unreadable { journal: _journal, sequence: _sequence, name: _name, version: _version, cause: _cause } }
fn f181(_journal: std::sync::Arc<str>, _error: treewarden_persistence::ReadError) -> treewarden_persistence::actor::RecoveryError { treewarden_persistence::actor::RecoveryError::Storage { journal: _journal, error: _error } }
fn f182() -> treewarden_persistence::actor::RecoveryError { treewarden_persistence::actor::RecoveryError::Stopped {  } }
fn f183(it: treewarden_persistence::actor::RecoveryError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + std::fmt::Display + std::error::Error { it }
use treewarden_persistence::actor::Snapshots as _;
fn f184<S: >() -> treewarden_persistence::actor::Snapshots<S> where S:  { <treewarden_persistence::actor::Snapshots<S>>::never() }
fn f185<S: >(_0: treewarden_persistence::actor::Snapshots<S>, _1: u64) -> treewarden_persistence::actor::Snapshots<S> where S:  { <treewarden_persistence::actor::Snapshots<S>>::or_after_bytes(_0, _1) }
fn f186<S: >(_0: treewarden_persistence::actor::Snapshots<S>, _1: std::time::Duration) -> treewarden_persistence::actor::Snapshots<S> where S:  { <treewarden_persistence::actor::Snapshots<S>>::or_after(_0, _1) }
fn f187<S: >(_0: treewarden_persistence::actor::Snapshots<S>) -> treewarden_persistence::actor::Snapshots<S> where S:  { <treewarden_persistence::actor::Snapshots<S>>::delete_events(_0) }
fn f188<S: treewarden_persistence::actor::Stored + std::clone::Clone + std::marker::Send + 'static>(_0: u64) -> treewarden_persistence::actor::Snapshots<S> where S:  { <treewarden_persistence::actor::Snapshots<S>>::every(_0) }
fn f189<S: >(it: treewarden_persistence::actor::Snapshots<S>) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug where S:  { it }
use treewarden_persistence::actor::StateEffects as _;
use treewarden_persistence::actor::StateStored as _;
fn f190<'this, This: treewarden_persistence::actor::StateStored>(_0: &'this mut This, _1: This::Msg, _2: & This::State, _3: & mut treewarden_persistence::actor::StateEffects<'_, This>) -> (impl std::future::Future<Output = std::result::Result<(), This::Error>> + std::marker::Send) { <This as treewarden_persistence::actor::StateStored>::handle(_0, _1, _2, _3) }
fn f191<This: treewarden_persistence::actor::StateStored>(_0: & This::Msg) -> &'static str { <This as treewarden_persistence::actor::StateStored>::label(_0) }
use treewarden_persistence::actor::Stored as _;
fn f192<'this, This: treewarden_persistence::actor::Stored>(_0: &'this This) -> (&'static str,u32,) { <This as treewarden_persistence::actor::Stored>::format(_0) }
fn f193<'this, This: treewarden_persistence::actor::Stored>(_0: &'this This, _1: & mut std::vec::Vec<u8>) -> std::result::Result<(), treewarden_persistence::actor::CodecError> { <This as treewarden_persistence::actor::Stored>::encode(_0, _1) }
fn f194<This: treewarden_persistence::actor::Stored>(_0: & str, _1: u32, _2: & [u8]) -> std::result::Result<This, treewarden_persistence::actor::CodecError> { <This as treewarden_persistence::actor::Stored>::decode(_0, _1, _2) }
use treewarden_persistence::actor::Whole as _;
fn f195<A: >(_0: A) -> treewarden_persistence::actor::Whole<A> { treewarden_persistence::actor::Whole { 0: _0 } }
fn f196<A: >(it: treewarden_persistence::actor::Whole<A>) -> A { it.0 }
fn f197<A: >(it: treewarden_persistence::actor::Whole<A>) -> impl std::marker::Send where A: std::marker::Send, A:  { it }
fn f198<A: >(it: treewarden_persistence::actor::Whole<A>) -> impl std::marker::Sync where A: std::marker::Sync, A:  { it }
fn f199<A: >(it: treewarden_persistence::actor::Whole<A>) -> impl std::marker::Unpin where A: std::marker::Unpin, A:  { it }
fn f200<A: std::clone::Clone>(it: treewarden_persistence::actor::Whole<A>) -> impl std::clone::Clone where A:  { it }
fn f201<A: std::fmt::Debug>(it: treewarden_persistence::actor::Whole<A>) -> impl std::fmt::Debug where A:  { it }
fn f202<A: treewarden_persistence::actor::StateStored>(it: treewarden_persistence::actor::Whole<A>) -> impl treewarden_persistence::actor::EventSourced<Msg = <A as treewarden_persistence::actor::StateStored>::Msg, Event = <A as treewarden_persistence::actor::StateStored>::State, State = <A as treewarden_persistence::actor::StateStored>::State, Error = <A as treewarden_persistence::actor::StateStored>::Error> where A:  { it }
use treewarden_persistence::backup as _;
use treewarden_persistence::backup::Backup as _;
fn f203<'this>(_0: &'this mut treewarden_persistence::backup::Backup) -> std::result::Result<treewarden_persistence::backup::Checked, treewarden_persistence::backup::BackupError> { <treewarden_persistence::backup::Backup>::check(_0) }
fn f204<'this>(_0: &'this mut treewarden_persistence::backup::Backup, _1: & std::path::Path, _2: std::option::Option<& mut treewarden_persistence::backup::StoreFiles>) -> std::result::Result<treewarden_persistence::backup::Drill, treewarden_persistence::backup::BackupError> { <treewarden_persistence::backup::Backup>::drill(_0, _1, _2) }
fn f205<'this>(_0: &'this treewarden_persistence::backup::Backup) -> std::option::Option<std::time::SystemTime> { <treewarden_persistence::backup::Backup>::drilled_at(_0) }
fn f206<'this, S: treewarden_persistence::storage::Storage>(_0: &'this mut treewarden_persistence::backup::Backup, _1: (impl std::ops::Fn() -> S), _2: std::option::Option<& mut treewarden_persistence::backup::StoreFiles>) -> std::result::Result<treewarden_persistence::backup::Drill, treewarden_persistence::backup::BackupError> { <treewarden_persistence::backup::Backup>::drill_on::<S>(_0, _1, _2) }
fn f207(_0: (impl std::convert::Into<std::path::PathBuf>)) -> treewarden_persistence::backup::Backup { <treewarden_persistence::backup::Backup>::at(_0) }
fn f208(_0: (impl treewarden_persistence::storage::Storage)) -> treewarden_persistence::backup::Backup { <treewarden_persistence::backup::Backup>::on(_0) }
fn f209(_0: treewarden_persistence::backup::Backup, _1: (impl std::ops::FnMut(treewarden_persistence::backup::Progress) + std::marker::Send + 'static)) -> treewarden_persistence::backup::Backup { <treewarden_persistence::backup::Backup>::on_progress(_0, _1) }
fn f210<'this>(_0: &'this mut treewarden_persistence::backup::Backup) -> std::result::Result<treewarden_persistence::backup::BackupInfo, treewarden_persistence::backup::BackupError> { <treewarden_persistence::backup::Backup>::info(_0) }
fn f211<'this>(_0: &'this mut treewarden_persistence::backup::Backup, _1: (impl std::convert::Into<std::path::PathBuf>), _2: treewarden_persistence::backup::Moment) -> std::result::Result<treewarden_persistence::backup::Restored, treewarden_persistence::backup::BackupError> { <treewarden_persistence::backup::Backup>::restore(_0, _1, _2) }
fn f212<'this>(_0: &'this mut treewarden_persistence::backup::Backup, _1: (impl treewarden_persistence::storage::Storage), _2: treewarden_persistence::backup::Moment) -> std::result::Result<treewarden_persistence::backup::Restored, treewarden_persistence::backup::BackupError> { <treewarden_persistence::backup::Backup>::restore_to(_0, _1, _2) }
fn f213(_0: treewarden_persistence::backup::Backup) -> treewarden_persistence::backup::StoreFiles { <treewarden_persistence::backup::Backup>::into_files(_0) }
fn f214(it: treewarden_persistence::backup::Backup) -> impl std::marker::Send + std::marker::Unpin + std::convert::From<std::path::PathBuf> + std::fmt::Debug { it }
fn f215<'with>(it: treewarden_persistence::backup::Backup) -> impl std::convert::From<&'with str> + std::convert::From<&'with std::path::Path> { it }
use treewarden_persistence::backup::BackupError as _;
fn f216(_0: treewarden_persistence::storage::StorageError) -> treewarden_persistence::backup::BackupError { treewarden_persistence::backup::BackupError::Backup { 0: _0 } }
fn f217(_0: treewarden_persistence::storage::StorageError) -> treewarden_persistence::backup::BackupError { treewarden_persistence::backup::BackupError::Store { 0: _0 } }
fn f218(_0: treewarden_persistence::OpenError) -> treewarden_persistence::backup::BackupError { treewarden_persistence::backup::BackupError::Open { 0: _0 } }
fn f219() -> treewarden_persistence::backup::BackupError { treewarden_persistence::backup::BackupError::NoStore {  } }
fn f220() -> treewarden_persistence::backup::BackupError { treewarden_persistence::backup::BackupError::NoBackup {  } }
fn f221(_file: treewarden_persistence::storage::FileName) -> treewarden_persistence::backup::BackupError { treewarden_persistence::backup::BackupError::NotEmpty { file: _file } }
fn f222(_backup: treewarden_persistence::StoreId, _store: treewarden_persistence::StoreId) -> treewarden_persistence::backup::BackupError { treewarden_persistence::backup::BackupError::OtherStore { backup: _backup, store: _store } }
fn f223(_position: u64) -> treewarden_persistence::backup::BackupError { treewarden_persistence::backup::BackupError::OtherHistory { position: _position } }
fn f224(_0: treewarden_persistence::Damage) -> treewarden_persistence::backup::BackupError { treewarden_persistence::backup::BackupError::Damaged { 0: _0 } }
fn f225(_file: treewarden_persistence::storage::FileName, _needs: u32, _understands: u32) -> treewarden_persistence::backup::BackupError { treewarden_persistence::backup::BackupError::Newer { file: _file, needs: _needs, understands: _understands } }
fn f226(_moment: treewarden_persistence::backup::Moment, _what: std::string::String) -> treewarden_persistence::backup::BackupError { treewarden_persistence::backup::BackupError::OutOfReach { moment: _moment, what: _what } }
fn f227(_what: std::string::String) -> treewarden_persistence::backup::BackupError { treewarden_persistence::backup::BackupError::Different { what: _what } }
fn f228<'this>(_0: &'this treewarden_persistence::backup::BackupError) -> bool { <treewarden_persistence::backup::BackupError>::is_of_input(_0) }
fn f229(it: treewarden_persistence::backup::BackupError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::fmt::Display + std::error::Error + std::convert::From<treewarden_persistence::OpenError> { it }
use treewarden_persistence::backup::BackupInfo as _;
fn f230(it: treewarden_persistence::backup::BackupInfo) -> treewarden_persistence::StoreId { it.store }
fn f231(it: treewarden_persistence::backup::BackupInfo) -> std::vec::Vec<treewarden_persistence::History> { it.histories }
fn f232(it: treewarden_persistence::backup::BackupInfo) -> std::vec::Vec<treewarden_persistence::backup::Cut> { it.cuts }
fn f233(it: treewarden_persistence::backup::BackupInfo) -> usize { it.files }
fn f234(it: treewarden_persistence::backup::BackupInfo) -> u64 { it.bytes }
fn f235(it: treewarden_persistence::backup::BackupInfo) -> std::option::Option<treewarden_persistence::storage::FileName> { it.broken }
fn f236(it: treewarden_persistence::backup::BackupInfo) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_persistence::backup::BackupReport as _;
fn f237(it: treewarden_persistence::backup::BackupReport) -> treewarden_persistence::backup::Cut { it.cut }
fn f238(it: treewarden_persistence::backup::BackupReport) -> u64 { it.bytes }
fn f239(it: treewarden_persistence::backup::BackupReport) -> u64 { it.bytes_all }
fn f240(it: treewarden_persistence::backup::BackupReport) -> usize { it.files }
fn f241(it: treewarden_persistence::backup::BackupReport) -> std::time::Duration { it.took }
fn f242(it: treewarden_persistence::backup::BackupReport) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_persistence::backup::Checked as _;
fn f243(it: treewarden_persistence::backup::Checked) -> usize { it.files }
fn f244(it: treewarden_persistence::backup::Checked) -> u64 { it.bytes }
fn f245(it: treewarden_persistence::backup::Checked) -> bool { it.opens }
fn f246(it: treewarden_persistence::backup::Checked) -> std::vec::Vec<treewarden_persistence::Damage> { it.damages }
fn f247(it: treewarden_persistence::backup::Checked) -> u64 { it.torn }
fn f248(it: treewarden_persistence::backup::Checked) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::default::Default { it }
use treewarden_persistence::backup::Cut as _;
fn f249(it: treewarden_persistence::backup::Cut) -> u64 { it.position }
fn f250(it: treewarden_persistence::backup::Cut) -> u64 { it.at_ms }
fn f251(it: treewarden_persistence::backup::Cut) -> u64 { it.written_ms }
fn f252(it: treewarden_persistence::backup::Cut) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_persistence::backup::Drill as _;
fn f253(it: treewarden_persistence::backup::Drill) -> treewarden_persistence::backup::Restored { it.restored }
fn f254(it: treewarden_persistence::backup::Drill) -> std::time::Duration { it.open }
fn f255(it: treewarden_persistence::backup::Drill) -> std::time::Duration { it.replay }
fn f256(it: treewarden_persistence::backup::Drill) -> usize { it.journals }
fn f257(it: treewarden_persistence::backup::Drill) -> u64 { it.events }
fn f258(it: treewarden_persistence::backup::Drill) -> std::option::Option<treewarden_persistence::backup::Live> { it.live }
fn f259<'this>(_0: &'this treewarden_persistence::backup::Drill) -> std::time::Duration { <treewarden_persistence::backup::Drill>::recovery(_0) }
fn f260(it: treewarden_persistence::backup::Drill) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_persistence::backup::JournalInfo as _;
fn f261(it: treewarden_persistence::backup::JournalInfo) -> std::sync::Arc<str> { it.name }
fn f262(it: treewarden_persistence::backup::JournalInfo) -> u64 { it.last }
fn f263(it: treewarden_persistence::backup::JournalInfo) -> u64 { it.deleted }
fn f264(it: treewarden_persistence::backup::JournalInfo) -> std::option::Option<u64> { it.snapshot }
fn f265(it: treewarden_persistence::backup::JournalInfo) -> bool { it.is_state }
fn f266(it: treewarden_persistence::backup::JournalInfo) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_persistence::backup::Live as _;
fn f267(it: treewarden_persistence::backup::Live) -> u64 { it.position }
fn f268(it: treewarden_persistence::backup::Live) -> u64 { it.missing }
fn f269(it: treewarden_persistence::backup::Live) -> std::time::Duration { it.behind }
fn f270(it: treewarden_persistence::backup::Live) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_persistence::backup::Look as _;
fn f271<'this>(_0: &'this treewarden_persistence::backup::Look) -> treewarden_persistence::StoreId { <treewarden_persistence::backup::Look>::store(_0) }
fn f272<'this>(_0: &'this treewarden_persistence::backup::Look) -> &'this [treewarden_persistence::History] { <treewarden_persistence::backup::Look>::histories(_0) }
fn f273<'this>(_0: &'this treewarden_persistence::backup::Look) -> u64 { <treewarden_persistence::backup::Look>::position(_0) }
fn f274<'this>(_0: &'this treewarden_persistence::backup::Look) -> std::option::Option<u64> { <treewarden_persistence::backup::Look>::written_ms(_0) }
fn f275<'this>(_0: &'this treewarden_persistence::backup::Look) -> &'this [treewarden_persistence::Damage] { <treewarden_persistence::backup::Look>::damages(_0) }
fn f276<'this>(_0: &'this treewarden_persistence::backup::Look) -> (impl std::iter::ExactSizeIterator<Item = treewarden_persistence::backup::SegmentInfo>) { <treewarden_persistence::backup::Look>::segments(_0) }
fn f277<'this>(_0: &'this treewarden_persistence::backup::Look) -> std::vec::Vec<treewarden_persistence::backup::JournalInfo> { <treewarden_persistence::backup::Look>::journals(_0) }
fn f278<'this>(_0: &'this treewarden_persistence::backup::Look, _1: & str, _2: u64, _3: (impl std::ops::FnMut(treewarden_persistence::Event<'_>) -> std::ops::ControlFlow<()>)) -> std::result::Result<(), treewarden_persistence::ReadError> { <treewarden_persistence::backup::Look>::read(_0, _1, _2, _3) }
fn f279<'this>(_0: &'this treewarden_persistence::backup::Look, _1: & str) -> std::result::Result<std::option::Option<treewarden_persistence::Snapshot>, treewarden_persistence::ReadError> { <treewarden_persistence::backup::Look>::snapshot(_0, _1) }
fn f280(it: treewarden_persistence::backup::Look) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug { it }
use treewarden_persistence::backup::Moment as _;
fn f281() -> treewarden_persistence::backup::Moment { treewarden_persistence::backup::Moment::Newest {  } }
fn f282(_0: u64) -> treewarden_persistence::backup::Moment { treewarden_persistence::backup::Moment::Position { 0: _0 } }
fn f283(_0: u64) -> treewarden_persistence::backup::Moment { treewarden_persistence::backup::Moment::Time { 0: _0 } }
fn f284(it: treewarden_persistence::backup::Moment) { match it { treewarden_persistence::backup::Moment::Newest { .. } => {}, treewarden_persistence::backup::Moment::Position { .. } => {}, treewarden_persistence::backup::Moment::Time { .. } => {} } }
fn f285(it: treewarden_persistence::backup::Moment) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::default::Default + std::cmp::PartialEq + std::cmp::Eq + std::fmt::Display + std::str::FromStr<Err = treewarden_persistence::backup::MomentError> { it }
use treewarden_persistence::backup::MomentError as _;
fn f286(it: treewarden_persistence::backup::MomentError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::fmt::Display + std::error::Error { it }
use treewarden_persistence::backup::Progress as _;
fn f287(it: treewarden_persistence::backup::Progress) -> treewarden_persistence::storage::FileName { it.file }
fn f288(it: treewarden_persistence::backup::Progress) -> u64 { it.bytes }
fn f289(it: treewarden_persistence::backup::Progress) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_persistence::backup::Restored as _;
fn f290(it: treewarden_persistence::backup::Restored) -> treewarden_persistence::StoreId { it.store }
fn f291(it: treewarden_persistence::backup::Restored) -> u64 { it.position }
fn f292(it: treewarden_persistence::backup::Restored) -> u64 { it.written_ms }
fn f293(it: treewarden_persistence::backup::Restored) -> u64 { it.bytes }
fn f294(it: treewarden_persistence::backup::Restored) -> std::time::Duration { it.took }
fn f295(it: treewarden_persistence::backup::Restored) -> std::option::Option<treewarden_persistence::storage::FileName> { it.broken }
fn f296(it: treewarden_persistence::backup::Restored) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_persistence::backup::SegmentInfo as _;
fn f297(it: treewarden_persistence::backup::SegmentInfo) -> treewarden_persistence::storage::FileName { it.file }
fn f298(it: treewarden_persistence::backup::SegmentInfo) -> u64 { it.position }
fn f299(it: treewarden_persistence::backup::SegmentInfo) -> u64 { it.epoch }
fn f300(it: treewarden_persistence::backup::SegmentInfo) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_persistence::backup::StoreFiles as _;
fn f301(_0: (impl std::convert::Into<std::path::PathBuf>)) -> treewarden_persistence::backup::StoreFiles { <treewarden_persistence::backup::StoreFiles>::at(_0) }
fn f302(_0: (impl treewarden_persistence::storage::Storage)) -> treewarden_persistence::backup::StoreFiles { <treewarden_persistence::backup::StoreFiles>::on(_0) }
fn f303<'this>(_0: &'this mut treewarden_persistence::backup::StoreFiles) -> std::result::Result<treewarden_persistence::backup::Look, treewarden_persistence::backup::BackupError> { <treewarden_persistence::backup::StoreFiles>::look(_0) }
fn f304<'this>(_0: &'this mut treewarden_persistence::backup::StoreFiles, _1: & mut (dyn std::ops::FnMut(treewarden_persistence::backup::Progress))) -> std::result::Result<treewarden_persistence::backup::Checked, treewarden_persistence::backup::BackupError> { <treewarden_persistence::backup::StoreFiles>::check(_0, _1) }
fn f305<'this>(_0: &'this mut treewarden_persistence::backup::StoreFiles, _1: (impl std::convert::Into<treewarden_persistence::backup::Backup>)) -> std::result::Result<treewarden_persistence::backup::BackupReport, treewarden_persistence::backup::BackupError> { <treewarden_persistence::backup::StoreFiles>::backup(_0, _1) }
fn f306(it: treewarden_persistence::backup::StoreFiles) -> impl std::marker::Send + std::marker::Unpin + std::fmt::Debug { it }
use treewarden_persistence::backup::Utc as _;
fn f307(_0: u64) -> treewarden_persistence::backup::Utc { treewarden_persistence::backup::Utc { 0: _0 } }
fn f308(it: treewarden_persistence::backup::Utc) -> u64 { it.0 }
fn f309(it: treewarden_persistence::backup::Utc) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::fmt::Display { it }
use treewarden_persistence::backup::show as _;
fn f310(_0: & treewarden_runtime::System, _1: (impl std::convert::Into<std::sync::Arc<str>>), _2: (impl std::convert::Into<std::path::PathBuf>)) { treewarden_persistence::backup::show(_0, _1, _2) }
use treewarden_persistence::conformance as _;
use treewarden_persistence::conformance::run as _;
fn f311<S: , F: >(_0: (impl std::ops::FnMut(u64) -> F)) where S: treewarden_persistence::storage::Storage, F: std::ops::FnMut() -> S { treewarden_persistence::conformance::run::<S, F>(_0) }
use treewarden_persistence::follow as _;
use treewarden_persistence::follow::Batch as _;
fn f312<'this>(_0: &'this treewarden_persistence::follow::Batch) -> (impl std::iter::ExactSizeIterator<Item = (&'this std::sync::Arc<str>,treewarden_persistence::Event<'this>,)>) { <treewarden_persistence::follow::Batch>::iter(_0) }
fn f313<'this>(_0: &'this treewarden_persistence::follow::Batch) -> usize { <treewarden_persistence::follow::Batch>::len(_0) }
fn f314<'this>(_0: &'this treewarden_persistence::follow::Batch) -> bool { <treewarden_persistence::follow::Batch>::is_empty(_0) }
fn f315<'this>(_0: &'this treewarden_persistence::follow::Batch) -> &'this treewarden_persistence::follow::Cursor { <treewarden_persistence::follow::Batch>::cursor(_0) }
fn f316<'this>(_0: &'this treewarden_persistence::follow::Batch) -> bool { <treewarden_persistence::follow::Batch>::is_last(_0) }
fn f317<'this>(_0: &'this treewarden_persistence::follow::Batch) -> std::option::Option<std::time::SystemTime> { <treewarden_persistence::follow::Batch>::written(_0) }
fn f318<'this, E: treewarden_persistence::actor::Stored>(_0: &'this treewarden_persistence::follow::Batch) -> std::result::Result<std::vec::Vec<treewarden_persistence::follow::Followed<E>>, treewarden_persistence::follow::FollowError> { <treewarden_persistence::follow::Batch>::read::<E>(_0) }
fn f319(it: treewarden_persistence::follow::Batch) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + std::default::Default { it }
use treewarden_persistence::follow::Cursor as _;
fn f320() -> treewarden_persistence::follow::Cursor { <treewarden_persistence::follow::Cursor>::start() }
fn f321(it: treewarden_persistence::follow::Cursor) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::default::Default + std::cmp::PartialEq + std::cmp::Eq + std::fmt::Display + std::str::FromStr<Err = treewarden_persistence::follow::NoCursor> { it }
use treewarden_persistence::follow::Follow as _;
fn f322() -> treewarden_persistence::follow::Follow { <treewarden_persistence::follow::Follow>::all() }
fn f323(_0: (impl std::convert::Into<std::sync::Arc<str>>)) -> treewarden_persistence::follow::Follow { <treewarden_persistence::follow::Follow>::journals(_0) }
fn f324(_0: (impl std::convert::Into<std::sync::Arc<str>>)) -> treewarden_persistence::follow::Follow { <treewarden_persistence::follow::Follow>::journal(_0) }
fn f325(_0: treewarden_persistence::follow::Follow, _1: (impl std::iter::IntoIterator<Item = (impl std::convert::Into<std::string::String>)>)) -> treewarden_persistence::follow::Follow { <treewarden_persistence::follow::Follow>::events(_0, _1) }
fn f326(_0: treewarden_persistence::follow::Follow, _1: (impl std::convert::Into<std::sync::Arc<str>>)) -> treewarden_persistence::follow::Follow { <treewarden_persistence::follow::Follow>::named(_0, _1) }
fn f327(_0: treewarden_persistence::follow::Follow, _1: u64) -> treewarden_persistence::follow::Follow { <treewarden_persistence::follow::Follow>::keep(_0, _1) }
fn f328(_0: treewarden_persistence::follow::Follow) -> treewarden_persistence::follow::Follow { <treewarden_persistence::follow::Follow>::without_deleted(_0) }
fn f329<'this>(_0: &'this treewarden_persistence::follow::Follow, _1: & treewarden_persistence::Store, _2: treewarden_persistence::follow::Cursor) -> std::result::Result<treewarden_persistence::follow::Follower, treewarden_persistence::follow::FollowError> { <treewarden_persistence::follow::Follow>::open(_0, _1, _2) }
fn f330(it: treewarden_persistence::follow::Follow) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_persistence::follow::FollowError as _;
fn f331(_position: u64, _first: u64) -> treewarden_persistence::follow::FollowError { treewarden_persistence::follow::FollowError::Gone { position: _position, first: _first } }
fn f332(_journal: std::sync::Arc<str>, _first: u64) -> treewarden_persistence::follow::FollowError { treewarden_persistence::follow::FollowError::Deleted { journal: _journal, first: _first } }
fn f333(_cursor: std::string::String) -> treewarden_persistence::follow::FollowError { treewarden_persistence::follow::FollowError::OtherHistory { cursor: _cursor } }
fn f334(_journal: std::sync::Arc<str>, _sequence: u64, _name: std::string::String, _version: u32, _cause: std::boxed::Box<(dyn std::error::Error + std::marker::Send + std::marker::Sync)>) -> treewarden_persistence::follow::FollowError { treewarden_persistence::follow::FollowError::Unreadable { journal: _journal, sequence: _sequence, name: _name, version: _version, cause: _cause } }
fn f335(_0: treewarden_persistence::ReadError) -> treewarden_persistence::follow::FollowError { treewarden_persistence::follow::FollowError::Read { 0: _0 } }
fn f336<'this>(_0: &'this treewarden_persistence::follow::FollowError) -> bool { <treewarden_persistence::follow::FollowError>::is_permanent(_0) }
fn f337(it: treewarden_persistence::follow::FollowError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + std::fmt::Display + std::error::Error + std::convert::From<treewarden_persistence::ReadError> { it }
use treewarden_persistence::follow::Followed as _;
fn f338<E: >(it: treewarden_persistence::follow::Followed<E>) -> std::sync::Arc<str> { it.journal }
fn f339<E: >(it: treewarden_persistence::follow::Followed<E>) -> u64 { it.sequence }
fn f340<E: >(it: treewarden_persistence::follow::Followed<E>) -> E { it.event }
fn f341<E: >(it: treewarden_persistence::follow::Followed<E>) -> impl std::marker::Send where E: std::marker::Send, E:  { it }
fn f342<E: >(it: treewarden_persistence::follow::Followed<E>) -> impl std::marker::Sync where E: std::marker::Sync, E:  { it }
fn f343<E: >(it: treewarden_persistence::follow::Followed<E>) -> impl std::marker::Unpin where E: std::marker::Unpin, E:  { it }
fn f344<E: std::clone::Clone>(it: treewarden_persistence::follow::Followed<E>) -> impl std::clone::Clone where E:  { it }
fn f345<E: std::fmt::Debug>(it: treewarden_persistence::follow::Followed<E>) -> impl std::fmt::Debug where E:  { it }
fn f346<E: std::cmp::PartialEq>(it: treewarden_persistence::follow::Followed<E>) -> impl std::cmp::PartialEq where E:  { it }
fn f347<E: std::cmp::Eq>(it: treewarden_persistence::follow::Followed<E>) -> impl std::cmp::Eq where E:  { it }
use treewarden_persistence::follow::Follower as _;
async fn f348<'this>(_0: &'this mut treewarden_persistence::follow::Follower) -> std::result::Result<std::option::Option<treewarden_persistence::follow::Batch>, treewarden_persistence::follow::FollowError> { <treewarden_persistence::follow::Follower>::next(_0).await }
async fn f349<'this>(_0: &'this mut treewarden_persistence::follow::Follower) -> std::result::Result<treewarden_persistence::follow::Batch, treewarden_persistence::follow::FollowError> { <treewarden_persistence::follow::Follower>::page(_0).await }
fn f350<'this>(_0: &'this treewarden_persistence::follow::Follower) -> &'this treewarden_persistence::follow::Cursor { <treewarden_persistence::follow::Follower>::cursor(_0) }
fn f351<'this>(_0: &'this treewarden_persistence::follow::Follower) -> treewarden_persistence::follow::Lag { <treewarden_persistence::follow::Follower>::lag(_0) }
fn f352(it: treewarden_persistence::follow::Follower) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug { it }
use treewarden_persistence::follow::Lag as _;
fn f353(it: treewarden_persistence::follow::Lag) -> u64 { it.existing }
fn f354(it: treewarden_persistence::follow::Lag) -> u64 { it.appends }
fn f355(it: treewarden_persistence::follow::Lag) -> std::time::Duration { it.age }
fn f356(it: treewarden_persistence::follow::Lag) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::default::Default + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_persistence::follow::NoCursor as _;
fn f357(it: treewarden_persistence::follow::NoCursor) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::fmt::Display + std::error::Error { it }
use treewarden_persistence::follow::Projection as _;
fn f358<'this, This: treewarden_persistence::follow::Projection>(_0: &'this mut This) -> (impl std::future::Future<Output = std::result::Result<treewarden_persistence::follow::Cursor, This::Error>> + std::marker::Send) { <This as treewarden_persistence::follow::Projection>::resume(_0) }
fn f359<'this, This: treewarden_persistence::follow::Projection>(_0: &'this mut This, _1: treewarden_persistence::follow::FollowError) -> (impl std::future::Future<Output = std::result::Result<(), treewarden_runtime::Failure>> + std::marker::Send) { <This as treewarden_persistence::follow::Projection>::reset(_0, _1) }
fn f360<'this, This: treewarden_persistence::follow::Projection>(_0: &'this mut This, _1: std::vec::Vec<treewarden_persistence::follow::Followed<This::Event>>, _2: & treewarden_persistence::follow::Cursor) -> (impl std::future::Future<Output = std::result::Result<(), This::Error>> + std::marker::Send) { <This as treewarden_persistence::follow::Projection>::handle(_0, _1, _2) }
use treewarden_persistence::follow::ProjectionChild as _;
fn f361<This: treewarden_persistence::follow::ProjectionChild, P: , F: >(_0: (impl std::convert::Into<std::sync::Arc<str>>), _1: & treewarden_persistence::Store, _2: treewarden_persistence::follow::Follow, _3: F) -> This where P: treewarden_persistence::follow::Projection, F: std::ops::FnMut() -> P + std::marker::Send + 'static { <This as treewarden_persistence::follow::ProjectionChild>::projection::<P, F>(_0, _1, _2, _3) }
use treewarden_persistence::outbox as _;
use treewarden_persistence::outbox::Backlog as _;
fn f362(it: treewarden_persistence::outbox::Backlog) -> usize { it.waiting }
fn f363(it: treewarden_persistence::outbox::Backlog) -> usize { it.under_way }
fn f364(it: treewarden_persistence::outbox::Backlog) -> usize { it.retrying }
fn f365(it: treewarden_persistence::outbox::Backlog) -> std::option::Option<std::time::SystemTime> { it.oldest }
fn f366(it: treewarden_persistence::outbox::Backlog) -> bool { it.is_paused }
fn f367(it: treewarden_persistence::outbox::Backlog) -> u64 { it.died }
fn f368(it: treewarden_persistence::outbox::Backlog) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::default::Default + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_persistence::outbox::DeadLetter as _;
fn f369(it: treewarden_persistence::outbox::DeadLetter) -> treewarden_resilience::IdempotencyKey { it.key }
fn f370(it: treewarden_persistence::outbox::DeadLetter) -> std::string::String { it.reason }
fn f371(it: treewarden_persistence::outbox::DeadLetter) -> u32 { it.attempts }
fn f372(it: treewarden_persistence::outbox::DeadLetter) -> std::time::SystemTime { it.queued_at }
fn f373(it: treewarden_persistence::outbox::DeadLetter) -> std::time::SystemTime { it.died_at }
fn f374(it: treewarden_persistence::outbox::DeadLetter) -> std::option::Option<std::sync::Arc<str>> { it.order }
fn f375(it: treewarden_persistence::outbox::DeadLetter) -> (std::sync::Arc<str>,u32,) { it.format }
fn f376(it: treewarden_persistence::outbox::DeadLetter) -> std::vec::Vec<u8> { it.payload }
fn f377<'this, T: treewarden_persistence::actor::Stored>(_0: &'this treewarden_persistence::outbox::DeadLetter) -> std::result::Result<T, treewarden_persistence::actor::CodecError> { <treewarden_persistence::outbox::DeadLetter>::message::<T>(_0) }
fn f378(it: treewarden_persistence::outbox::DeadLetter) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_persistence::outbox::Delivery as _;
fn f379<T: >(it: treewarden_persistence::outbox::Delivery<T>) -> T { it.message }
fn f380<T: >(it: treewarden_persistence::outbox::Delivery<T>) -> treewarden_resilience::IdempotencyKey { it.key }
fn f381<T: >(it: treewarden_persistence::outbox::Delivery<T>) -> u32 { it.attempt }
fn f382<T: >(it: treewarden_persistence::outbox::Delivery<T>) -> std::time::SystemTime { it.queued_at }
fn f383<T: >(it: treewarden_persistence::outbox::Delivery<T>) -> std::option::Option<std::sync::Arc<str>> { it.order }
fn f384<T: >(it: treewarden_persistence::outbox::Delivery<T>) -> impl std::marker::Send where T: std::marker::Send, T:  { it }
fn f385<T: >(it: treewarden_persistence::outbox::Delivery<T>) -> impl std::marker::Sync where T: std::marker::Sync, T:  { it }
fn f386<T: >(it: treewarden_persistence::outbox::Delivery<T>) -> impl std::marker::Unpin where T: std::marker::Unpin, T:  { it }
fn f387<T: std::clone::Clone>(it: treewarden_persistence::outbox::Delivery<T>) -> impl std::clone::Clone where T:  { it }
fn f388<T: std::fmt::Debug>(it: treewarden_persistence::outbox::Delivery<T>) -> impl std::fmt::Debug where T:  { it }
use treewarden_persistence::outbox::NotDelivered as _;
fn f389(_0: (impl std::fmt::Display)) -> treewarden_persistence::outbox::NotDelivered { <treewarden_persistence::outbox::NotDelivered>::for_good(_0) }
fn f390(_0: (impl std::fmt::Display)) -> treewarden_persistence::outbox::NotDelivered { <treewarden_persistence::outbox::NotDelivered>::for_now(_0) }
fn f391(_0: treewarden_persistence::outbox::NotDelivered, _1: std::time::Duration) -> treewarden_persistence::outbox::NotDelivered { <treewarden_persistence::outbox::NotDelivered>::retry_after(_0, _1) }
fn f392(it: treewarden_persistence::outbox::NotDelivered) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug { it }
fn f393<E: std::error::Error>(it: treewarden_persistence::outbox::NotDelivered) -> impl std::convert::From<E> { it }
use treewarden_persistence::outbox::Outbox as _;
async fn f394<'this, T: treewarden_persistence::actor::Stored>(_0: &'this treewarden_persistence::outbox::Outbox<T>, _1: usize) -> std::result::Result<std::vec::Vec<treewarden_persistence::outbox::DeadLetter>, treewarden_persistence::outbox::OutboxError> where T:  { <treewarden_persistence::outbox::Outbox<T>>::dead_letters(_0, _1).await }
async fn f395<'this, T: treewarden_persistence::actor::Stored>(_0: &'this treewarden_persistence::outbox::Outbox<T>, _1: & [treewarden_persistence::outbox::DeadLetter]) -> std::result::Result<usize, treewarden_persistence::outbox::OutboxError> where T:  { <treewarden_persistence::outbox::Outbox<T>>::send_again(_0, _1).await }
async fn f396<'this, T: treewarden_persistence::actor::Stored>(_0: &'this treewarden_persistence::outbox::Outbox<T>, _1: & [treewarden_persistence::outbox::DeadLetter]) -> std::result::Result<usize, treewarden_persistence::outbox::OutboxError> where T:  { <treewarden_persistence::outbox::Outbox<T>>::discard(_0, _1).await }
fn f397<'this, T: treewarden_persistence::actor::Stored + std::marker::Send + 'static, F: , Fut: >(_0: &'this treewarden_persistence::outbox::Outbox<T>, _1: (impl std::convert::Into<std::sync::Arc<str>>), _2: F) -> treewarden_supervisor::Child where T: , F: std::ops::Fn(treewarden_persistence::outbox::Delivery<T>) -> Fut + std::marker::Send + std::marker::Sync + 'static, Fut: std::future::Future<Output = std::result::Result<(), treewarden_persistence::outbox::NotDelivered>> + std::marker::Send + 'static { <treewarden_persistence::outbox::Outbox<T>>::sender::<F, Fut>(_0, _1, _2) }
fn f398<T: treewarden_persistence::actor::Stored>(_0: & treewarden_persistence::Store, _1: & str) -> treewarden_persistence::outbox::Outbox<T> where T:  { <treewarden_persistence::outbox::Outbox<T>>::new(_0, _1) }
async fn f399<'this, T: treewarden_persistence::actor::Stored>(_0: &'this treewarden_persistence::outbox::Outbox<T>, _1: (impl std::convert::Into<treewarden_persistence::outbox::Outgoing<T>>)) -> std::result::Result<treewarden_resilience::IdempotencyKey, treewarden_persistence::outbox::OutboxError> where T:  { <treewarden_persistence::outbox::Outbox<T>>::send(_0, _1).await }
fn f400<'this, T: treewarden_persistence::actor::Stored>(_0: &'this treewarden_persistence::outbox::Outbox<T>, _1: treewarden_persistence::Transaction, _2: (impl std::convert::Into<treewarden_persistence::outbox::Outgoing<T>>)) -> std::result::Result<(treewarden_persistence::Transaction,treewarden_resilience::IdempotencyKey,), treewarden_persistence::outbox::OutboxError> where T:  { <treewarden_persistence::outbox::Outbox<T>>::add_to(_0, _1, _2) }
fn f401<'this, T: >(_0: &'this treewarden_persistence::outbox::Outbox<T>) -> std::option::Option<treewarden_persistence::outbox::Backlog> where T:  { <treewarden_persistence::outbox::Outbox<T>>::backlog(_0) }
fn f402<T: >(it: treewarden_persistence::outbox::Outbox<T>) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug where T:  { it }
use treewarden_persistence::outbox::OutboxError as _;
fn f403(_0: treewarden_persistence::actor::CodecError) -> treewarden_persistence::outbox::OutboxError { treewarden_persistence::outbox::OutboxError::NotEncoded { 0: _0 } }
fn f404(_0: treewarden_persistence::AppendError) -> treewarden_persistence::outbox::OutboxError { treewarden_persistence::outbox::OutboxError::NotWritten { 0: _0 } }
fn f405(_0: treewarden_persistence::actor::CodecError) -> treewarden_persistence::outbox::OutboxError { treewarden_persistence::outbox::OutboxError::Unreadable { 0: _0 } }
fn f406(it: treewarden_persistence::outbox::OutboxError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + std::fmt::Display + std::error::Error + std::convert::From<treewarden_persistence::AppendError> + std::convert::From<treewarden_persistence::ReadError> { it }
use treewarden_persistence::outbox::Outgoing as _;
fn f407<T: >(_0: T) -> treewarden_persistence::outbox::Outgoing<T> where T:  { <treewarden_persistence::outbox::Outgoing<T>>::new(_0) }
fn f408<T: >(_0: treewarden_persistence::outbox::Outgoing<T>, _1: (impl std::convert::Into<std::string::String>)) -> treewarden_persistence::outbox::Outgoing<T> where T:  { <treewarden_persistence::outbox::Outgoing<T>>::in_order(_0, _1) }
fn f409<T: >(_0: treewarden_persistence::outbox::Outgoing<T>, _1: treewarden_resilience::IdempotencyKey) -> treewarden_persistence::outbox::Outgoing<T> where T:  { <treewarden_persistence::outbox::Outgoing<T>>::key(_0, _1) }
fn f410<T: >(it: treewarden_persistence::outbox::Outgoing<T>) -> impl std::marker::Send where T: std::marker::Send, T:  { it }
fn f411<T: >(it: treewarden_persistence::outbox::Outgoing<T>) -> impl std::marker::Sync where T: std::marker::Sync, T:  { it }
fn f412<T: >(it: treewarden_persistence::outbox::Outgoing<T>) -> impl std::marker::Unpin where T: std::marker::Unpin, T:  { it }
fn f413<T: std::clone::Clone>(it: treewarden_persistence::outbox::Outgoing<T>) -> impl std::clone::Clone where T:  { it }
fn f414<T: std::fmt::Debug>(it: treewarden_persistence::outbox::Outgoing<T>) -> impl std::fmt::Debug where T:  { it }
fn f415<T: >(it: treewarden_persistence::outbox::Outgoing<T>) -> impl std::convert::From<T> where T:  { it }
use treewarden_persistence::outbox::SenderOptions as _;
fn f416() -> treewarden_persistence::outbox::SenderOptions { <treewarden_persistence::outbox::SenderOptions>::new() }
fn f417(_0: treewarden_persistence::outbox::SenderOptions, _1: usize) -> treewarden_persistence::outbox::SenderOptions { <treewarden_persistence::outbox::SenderOptions>::concurrency(_0, _1) }
fn f418(_0: treewarden_persistence::outbox::SenderOptions, _1: u32) -> treewarden_persistence::outbox::SenderOptions { <treewarden_persistence::outbox::SenderOptions>::attempts_max(_0, _1) }
fn f419(_0: treewarden_persistence::outbox::SenderOptions, _1: usize) -> treewarden_persistence::outbox::SenderOptions { <treewarden_persistence::outbox::SenderOptions>::memory(_0, _1) }
fn f420(_0: treewarden_persistence::outbox::SenderOptions, _1: treewarden_resilience::backoff::Backoff) -> treewarden_persistence::outbox::SenderOptions { <treewarden_persistence::outbox::SenderOptions>::backoff(_0, _1) }
fn f421(_0: treewarden_persistence::outbox::SenderOptions, _1: std::time::Duration) -> treewarden_persistence::outbox::SenderOptions { <treewarden_persistence::outbox::SenderOptions>::timeout(_0, _1) }
fn f422(_0: treewarden_persistence::outbox::SenderOptions, _1: std::sync::Arc<treewarden_resilience::budget::Budget>) -> treewarden_persistence::outbox::SenderOptions { <treewarden_persistence::outbox::SenderOptions>::budget(_0, _1) }
fn f423(_0: treewarden_persistence::outbox::SenderOptions, _1: std::sync::Arc<treewarden_resilience::breaker::Breaker>) -> treewarden_persistence::outbox::SenderOptions { <treewarden_persistence::outbox::SenderOptions>::breaker(_0, _1) }
fn f424<T: , F: , Fut: >(_0: treewarden_persistence::outbox::SenderOptions, _1: (impl std::convert::Into<std::sync::Arc<str>>), _2: & treewarden_persistence::outbox::Outbox<T>, _3: F) -> treewarden_supervisor::Child where T: treewarden_persistence::actor::Stored + std::marker::Send + 'static, F: std::ops::Fn(treewarden_persistence::outbox::Delivery<T>) -> Fut + std::marker::Send + std::marker::Sync + 'static, Fut: std::future::Future<Output = std::result::Result<(), treewarden_persistence::outbox::NotDelivered>> + std::marker::Send + 'static { <treewarden_persistence::outbox::SenderOptions>::child::<T, F, Fut>(_0, _1, _2, _3) }
fn f425(it: treewarden_persistence::outbox::SenderOptions) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::default::Default { it }
use treewarden_persistence::standby as _;
use treewarden_persistence::standby::Copy as _;
fn f426(_0: (impl treewarden_persistence::storage::Storage)) -> std::result::Result<treewarden_persistence::standby::Copy, treewarden_persistence::standby::StandbyError> { <treewarden_persistence::standby::Copy>::open(_0) }
fn f427<'this>(_0: &'this treewarden_persistence::standby::Copy) -> u64 { <treewarden_persistence::standby::Copy>::position(_0) }
fn f428<'this>(_0: &'this treewarden_persistence::standby::Copy) -> treewarden_persistence::storage::Epoch { <treewarden_persistence::standby::Copy>::epoch(_0) }
fn f429(_0: treewarden_persistence::standby::Copy, _1: u64) -> std::result::Result<(), treewarden_persistence::standby::StandbyError> { <treewarden_persistence::standby::Copy>::hand_over(_0, _1) }
fn f430<'this>(_0: &'this treewarden_persistence::standby::Copy) -> std::option::Option<treewarden_persistence::standby::Lag> { <treewarden_persistence::standby::Copy>::lag(_0) }
fn f431<'this>(_0: &'this treewarden_persistence::standby::Copy) -> std::vec::Vec<u8> { <treewarden_persistence::standby::Copy>::ask(_0) }
fn f432<'this>(_0: &'this mut treewarden_persistence::standby::Copy, _1: & [u8]) -> std::result::Result<std::vec::Vec<u8>, treewarden_persistence::standby::StandbyError> { <treewarden_persistence::standby::Copy>::answer(_0, _1) }
fn f433<'this>(_0: &'this mut treewarden_persistence::standby::Copy, _1: & [u8]) -> std::result::Result<(), treewarden_persistence::standby::StandbyError> { <treewarden_persistence::standby::Copy>::take(_0, _1) }
fn f434(it: treewarden_persistence::standby::Copy) -> impl std::marker::Send + std::marker::Unpin + std::fmt::Debug { it }
use treewarden_persistence::standby::Lag as _;
fn f435(it: treewarden_persistence::standby::Lag) -> u64 { it.entries }
fn f436(it: treewarden_persistence::standby::Lag) -> std::time::Duration { it.age }
fn f437(it: treewarden_persistence::standby::Lag) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_persistence::standby::Source as _;
fn f438(_0: & treewarden_persistence::Store) -> treewarden_persistence::standby::Source { <treewarden_persistence::standby::Source>::new(_0) }
fn f439<'this>(_0: &'this treewarden_persistence::standby::Source) -> std::option::Option<u64> { <treewarden_persistence::standby::Source>::position(_0) }
fn f440<'this>(_0: &'this treewarden_persistence::standby::Source) -> treewarden_persistence::storage::Epoch { <treewarden_persistence::standby::Source>::epoch(_0) }
fn f441<'this>(_0: &'this treewarden_persistence::standby::Source, _1: & str) { <treewarden_persistence::standby::Source>::fence(_0, _1) }
async fn f442<'this>(_0: &'this treewarden_persistence::standby::Source, _1: & [u8], _2: std::time::Duration) -> std::result::Result<std::vec::Vec<u8>, treewarden_persistence::standby::StandbyError> { <treewarden_persistence::standby::Source>::answer(_0, _1, _2).await }
fn f443(it: treewarden_persistence::standby::Source) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_persistence::standby::StandbyError as _;
fn f444(_0: treewarden_persistence::storage::StorageError) -> treewarden_persistence::standby::StandbyError { treewarden_persistence::standby::StandbyError::Storage { 0: _0 } }
fn f445(_0: treewarden_persistence::OpenError) -> treewarden_persistence::standby::StandbyError { treewarden_persistence::standby::StandbyError::Open { 0: _0 } }
fn f446(_position: u64) -> treewarden_persistence::standby::StandbyError { treewarden_persistence::standby::StandbyError::Diverged { position: _position } }
fn f447(_file: treewarden_persistence::storage::FileName, _offset: u64) -> treewarden_persistence::standby::StandbyError { treewarden_persistence::standby::StandbyError::Damaged { file: _file, offset: _offset } }
fn f448() -> treewarden_persistence::standby::StandbyError { treewarden_persistence::standby::StandbyError::NotUnderstood {  } }
fn f449() -> treewarden_persistence::standby::StandbyError { treewarden_persistence::standby::StandbyError::Closed {  } }
fn f450(it: treewarden_persistence::standby::StandbyError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + std::fmt::Display + std::error::Error + std::convert::From<treewarden_persistence::storage::StorageError> + std::convert::From<treewarden_persistence::OpenError> { it }
use treewarden_persistence::storage as _;
use treewarden_persistence::storage::Epoch as _;
fn f451(_0: u64) -> treewarden_persistence::storage::Epoch { treewarden_persistence::storage::Epoch { 0: _0 } }
fn f452(it: treewarden_persistence::storage::Epoch) -> u64 { it.0 }
fn f453(it: treewarden_persistence::storage::Epoch) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::default::Default + std::cmp::PartialEq + std::cmp::Eq + std::cmp::PartialOrd + std::cmp::Ord + std::hash::Hash + std::fmt::Display { it }
use treewarden_persistence::storage::Fault as _;
fn f454() -> treewarden_persistence::storage::Fault { treewarden_persistence::storage::Fault::Fails {  } }
fn f455() -> treewarden_persistence::storage::Fault { treewarden_persistence::storage::Fault::IsFull {  } }
fn f456() -> treewarden_persistence::storage::Fault { treewarden_persistence::storage::Fault::Lies {  } }
fn f457(it: treewarden_persistence::storage::Fault) { match it { treewarden_persistence::storage::Fault::Fails { .. } => {}, treewarden_persistence::storage::Fault::IsFull { .. } => {}, treewarden_persistence::storage::Fault::Lies { .. } => {} } }
fn f458(it: treewarden_persistence::storage::Fault) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_persistence::storage::FileInfo as _;
fn f459(_name: treewarden_persistence::storage::FileName, _length: u64) -> treewarden_persistence::storage::FileInfo { treewarden_persistence::storage::FileInfo { name: _name, length: _length } }
fn f460(it: treewarden_persistence::storage::FileInfo) -> treewarden_persistence::storage::FileName { it.name }
fn f461(it: treewarden_persistence::storage::FileInfo) -> u64 { it.length }
fn f462(it: treewarden_persistence::storage::FileInfo) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_persistence::storage::FileName as _;
fn f463() -> usize { <treewarden_persistence::storage::FileName>::LENGTH_MAX }
fn f464(_0: & str) -> std::option::Option<treewarden_persistence::storage::FileName> { <treewarden_persistence::storage::FileName>::new(_0) }
fn f465<'this>(_0: &'this treewarden_persistence::storage::FileName) -> &'this str { <treewarden_persistence::storage::FileName>::as_str(_0) }
fn f466(it: treewarden_persistence::storage::FileName) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::cmp::PartialOrd + std::cmp::Ord + std::hash::Hash + std::fmt::Display { it }
use treewarden_persistence::storage::Files as _;
fn f467(_0: (impl std::convert::Into<std::path::PathBuf>)) -> treewarden_persistence::storage::Files { <treewarden_persistence::storage::Files>::at(_0) }
fn f468(_0: treewarden_persistence::storage::Files, _1: u64) -> treewarden_persistence::storage::Files { <treewarden_persistence::storage::Files>::file_length(_0, _1) }
fn f469(_0: treewarden_persistence::storage::Files) -> treewarden_persistence::storage::Files { <treewarden_persistence::storage::Files>::unreserved(_0) }
fn f470<'this>(_0: &'this treewarden_persistence::storage::Files) -> &'this std::path::Path { <treewarden_persistence::storage::Files>::directory(_0) }
fn f471(it: treewarden_persistence::storage::Files) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + treewarden_persistence::storage::Storage { it }
use treewarden_persistence::storage::Operation as _;
fn f472() -> treewarden_persistence::storage::Operation { treewarden_persistence::storage::Operation::Claim {  } }
fn f473() -> treewarden_persistence::storage::Operation { treewarden_persistence::storage::Operation::List {  } }
fn f474() -> treewarden_persistence::storage::Operation { treewarden_persistence::storage::Operation::Create {  } }
fn f475() -> treewarden_persistence::storage::Operation { treewarden_persistence::storage::Operation::Append {  } }
fn f476() -> treewarden_persistence::storage::Operation { treewarden_persistence::storage::Operation::Sync {  } }
fn f477() -> treewarden_persistence::storage::Operation { treewarden_persistence::storage::Operation::Truncate {  } }
fn f478() -> treewarden_persistence::storage::Operation { treewarden_persistence::storage::Operation::Remove {  } }
fn f479() -> treewarden_persistence::storage::Operation { treewarden_persistence::storage::Operation::Read {  } }
fn f480(it: treewarden_persistence::storage::Operation) { match it { treewarden_persistence::storage::Operation::Claim { .. } => {}, treewarden_persistence::storage::Operation::List { .. } => {}, treewarden_persistence::storage::Operation::Create { .. } => {}, treewarden_persistence::storage::Operation::Append { .. } => {}, treewarden_persistence::storage::Operation::Sync { .. } => {}, treewarden_persistence::storage::Operation::Truncate { .. } => {}, treewarden_persistence::storage::Operation::Remove { .. } => {}, treewarden_persistence::storage::Operation::Read { .. } => {} } }
fn f481(it: treewarden_persistence::storage::Operation) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::hash::Hash { it }
use treewarden_persistence::storage::Postgres as _;
fn f482(_0: (impl std::convert::Into<std::string::String>)) -> treewarden_persistence::storage::Postgres { <treewarden_persistence::storage::Postgres>::at(_0) }
fn f483(_0: treewarden_persistence::storage::Postgres, _1: & str) -> treewarden_persistence::storage::Postgres { <treewarden_persistence::storage::Postgres>::schema(_0, _1) }
fn f484(_0: treewarden_persistence::storage::Postgres, _1: u64) -> treewarden_persistence::storage::Postgres { <treewarden_persistence::storage::Postgres>::file_length(_0, _1) }
fn f485(_0: treewarden_persistence::storage::Postgres, _1: std::time::Duration) -> treewarden_persistence::storage::Postgres { <treewarden_persistence::storage::Postgres>::patience(_0, _1) }
fn f486(it: treewarden_persistence::storage::Postgres) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + treewarden_persistence::storage::Storage + std::fmt::Debug { it }
use treewarden_persistence::storage::Reader as _;
fn f487<'this, This: treewarden_persistence::storage::Reader>(_0: &'this This, _1: & treewarden_persistence::storage::FileName, _2: u64, _3: & mut [u8]) -> std::result::Result<usize, treewarden_persistence::storage::StorageError> { <This as treewarden_persistence::storage::Reader>::read(_0, _1, _2, _3) }
use treewarden_persistence::storage::SimulatedDisk as _;
fn f488(_0: u64) -> treewarden_persistence::storage::SimulatedDisk { <treewarden_persistence::storage::SimulatedDisk>::seeded(_0) }
fn f489(_0: treewarden_persistence::storage::SimulatedDisk, _1: u64) -> treewarden_persistence::storage::SimulatedDisk { <treewarden_persistence::storage::SimulatedDisk>::file_length(_0, _1) }
fn f490<'this>(_0: &'this treewarden_persistence::storage::SimulatedDisk, _1: u64) { <treewarden_persistence::storage::SimulatedDisk>::set_capacity(_0, _1) }
fn f491<'this>(_0: &'this treewarden_persistence::storage::SimulatedDisk) -> u64 { <treewarden_persistence::storage::SimulatedDisk>::used(_0) }
fn f492<'this>(_0: &'this treewarden_persistence::storage::SimulatedDisk) -> treewarden_persistence::storage::SimulatedStorage { <treewarden_persistence::storage::SimulatedDisk>::storage(_0) }
fn f493<'this>(_0: &'this treewarden_persistence::storage::SimulatedDisk) -> u64 { <treewarden_persistence::storage::SimulatedDisk>::changes(_0) }
fn f494<'this>(_0: &'this treewarden_persistence::storage::SimulatedDisk, _1: u64) { <treewarden_persistence::storage::SimulatedDisk>::cut_power_after(_0, _1) }
fn f495<'this>(_0: &'this treewarden_persistence::storage::SimulatedDisk) { <treewarden_persistence::storage::SimulatedDisk>::cut_power(_0) }
fn f496<'this>(_0: &'this treewarden_persistence::storage::SimulatedDisk) { <treewarden_persistence::storage::SimulatedDisk>::kill(_0) }
fn f497<'this>(_0: &'this treewarden_persistence::storage::SimulatedDisk) -> bool { <treewarden_persistence::storage::SimulatedDisk>::is_down(_0) }
fn f498<'this>(_0: &'this treewarden_persistence::storage::SimulatedDisk, _1: treewarden_persistence::storage::Operation, _2: u64, _3: treewarden_persistence::storage::Fault) { <treewarden_persistence::storage::SimulatedDisk>::inject(_0, _1, _2, _3) }
fn f499<'this>(_0: &'this treewarden_persistence::storage::SimulatedDisk, _1: & treewarden_persistence::storage::FileName, _2: u64, _3: u8) -> bool { <treewarden_persistence::storage::SimulatedDisk>::flip(_0, _1, _2, _3) }
fn f500<'this>(_0: &'this treewarden_persistence::storage::SimulatedDisk) -> std::vec::Vec<(treewarden_persistence::storage::FileName,std::vec::Vec<u8>,)> { <treewarden_persistence::storage::SimulatedDisk>::contents(_0) }
fn f501<'this>(_0: &'this treewarden_persistence::storage::SimulatedDisk, _1: treewarden_persistence::storage::FileName, _2: std::vec::Vec<u8>) { <treewarden_persistence::storage::SimulatedDisk>::put(_0, _1, _2) }
fn f502(it: treewarden_persistence::storage::SimulatedDisk) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_persistence::storage::SimulatedStorage as _;
fn f503(it: treewarden_persistence::storage::SimulatedStorage) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + treewarden_persistence::storage::Storage + treewarden_persistence::storage::Reader { it }
use treewarden_persistence::storage::Storage as _;
fn f504<'this, This: treewarden_persistence::storage::Storage>(_0: &'this mut This, _1: treewarden_persistence::storage::Epoch) -> std::result::Result<treewarden_persistence::storage::Epoch, treewarden_persistence::storage::StorageError> { <This as treewarden_persistence::storage::Storage>::claim(_0, _1) }
fn f505<'this, This: treewarden_persistence::storage::Storage>(_0: &'this mut This) -> std::result::Result<std::vec::Vec<treewarden_persistence::storage::FileInfo>, treewarden_persistence::storage::StorageError> { <This as treewarden_persistence::storage::Storage>::list(_0) }
fn f506<'this, This: treewarden_persistence::storage::Storage>(_0: &'this mut This, _1: & treewarden_persistence::storage::FileName) -> std::result::Result<u64, treewarden_persistence::storage::StorageError> { <This as treewarden_persistence::storage::Storage>::create(_0, _1) }
fn f507<'this, This: treewarden_persistence::storage::Storage>(_0: &'this mut This, _1: & treewarden_persistence::storage::FileName, _2: u64, _3: & [u8]) -> std::result::Result<(), treewarden_persistence::storage::StorageError> { <This as treewarden_persistence::storage::Storage>::append(_0, _1, _2, _3) }
fn f508<'this, This: treewarden_persistence::storage::Storage>(_0: &'this mut This) -> std::result::Result<(), treewarden_persistence::storage::StorageError> { <This as treewarden_persistence::storage::Storage>::sync(_0) }
fn f509<'this, This: treewarden_persistence::storage::Storage>(_0: &'this mut This) -> std::result::Result<(), treewarden_persistence::storage::StorageError> { <This as treewarden_persistence::storage::Storage>::barrier(_0) }
fn f510<'this, This: treewarden_persistence::storage::Storage>(_0: &'this mut This, _1: & treewarden_persistence::storage::FileName, _2: u64) -> std::result::Result<(), treewarden_persistence::storage::StorageError> { <This as treewarden_persistence::storage::Storage>::truncate(_0, _1, _2) }
fn f511<'this, This: treewarden_persistence::storage::Storage>(_0: &'this mut This, _1: & treewarden_persistence::storage::FileName) -> std::result::Result<(), treewarden_persistence::storage::StorageError> { <This as treewarden_persistence::storage::Storage>::remove(_0, _1) }
fn f512<'this, This: treewarden_persistence::storage::Storage>(_0: &'this This) -> bool { <This as treewarden_persistence::storage::Storage>::is_copy(_0) }
fn f513<'this, This: treewarden_persistence::storage::Storage>(_0: &'this This) -> bool { <This as treewarden_persistence::storage::Storage>::is_near(_0) }
fn f514<'this, This: treewarden_persistence::storage::Storage>(_0: &'this mut This) -> std::result::Result<(), treewarden_persistence::storage::StorageError> { <This as treewarden_persistence::storage::Storage>::settle(_0) }
fn f515<'this, This: treewarden_persistence::storage::Storage>(_0: &'this This) -> std::sync::Arc<(dyn treewarden_persistence::storage::Reader)> { <This as treewarden_persistence::storage::Storage>::reader(_0) }
use treewarden_persistence::storage::StorageError as _;
fn f516(_kind: treewarden_persistence::storage::StorageErrorKind, _attempt: std::string::String, _cause: std::option::Option<std::sync::Arc<std::io::Error>>) -> treewarden_persistence::storage::StorageError { treewarden_persistence::storage::StorageError { kind: _kind, attempt: _attempt, cause: _cause } }
fn f517(it: treewarden_persistence::storage::StorageError) -> treewarden_persistence::storage::StorageErrorKind { it.kind }
fn f518(it: treewarden_persistence::storage::StorageError) -> std::string::String { it.attempt }
fn f519(it: treewarden_persistence::storage::StorageError) -> std::option::Option<std::sync::Arc<std::io::Error>> { it.cause }
fn f520(_0: treewarden_persistence::storage::StorageErrorKind, _1: (impl std::convert::Into<std::string::String>)) -> treewarden_persistence::storage::StorageError { <treewarden_persistence::storage::StorageError>::new(_0, _1) }
fn f521(_0: (impl std::convert::Into<std::string::String>), _1: std::io::Error) -> treewarden_persistence::storage::StorageError { <treewarden_persistence::storage::StorageError>::io(_0, _1) }
fn f522(it: treewarden_persistence::storage::StorageError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::fmt::Display + std::error::Error { it }
fn f523(it: treewarden_persistence::OpenError) -> impl std::convert::From<treewarden_persistence::storage::StorageError> { it }
fn f524(it: treewarden_persistence::ReadError) -> impl std::convert::From<treewarden_persistence::storage::StorageError> { it }
fn f525(it: treewarden_persistence::standby::StandbyError) -> impl std::convert::From<treewarden_persistence::storage::StorageError> { it }
use treewarden_persistence::storage::StorageErrorKind as _;
fn f526() -> treewarden_persistence::storage::StorageErrorKind { treewarden_persistence::storage::StorageErrorKind::Full {  } }
fn f527() -> treewarden_persistence::storage::StorageErrorKind { treewarden_persistence::storage::StorageErrorKind::Fenced {  } }
fn f528() -> treewarden_persistence::storage::StorageErrorKind { treewarden_persistence::storage::StorageErrorKind::InUse {  } }
fn f529() -> treewarden_persistence::storage::StorageErrorKind { treewarden_persistence::storage::StorageErrorKind::NotFound {  } }
fn f530() -> treewarden_persistence::storage::StorageErrorKind { treewarden_persistence::storage::StorageErrorKind::Failed {  } }
fn f531(it: treewarden_persistence::storage::StorageErrorKind) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_persistence::timers as _;
use treewarden_persistence::timers::Due as _;
fn f532(it: treewarden_persistence::timers::Due) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_persistence::timers::Fired as _;
fn f533(it: treewarden_persistence::timers::Fired) -> std::sync::Arc<str> { it.name }
fn f534(it: treewarden_persistence::timers::Fired) -> std::time::SystemTime { it.due }
fn f535(it: treewarden_persistence::timers::Fired) -> std::time::Duration { it.late_by }
fn f536(it: treewarden_persistence::timers::Fired) -> u64 { it.missed }
fn f537(it: treewarden_persistence::timers::Fired) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_persistence::timers::Timers as _;
async fn f538<M: std::marker::Send + 'static>(_0: & treewarden_persistence::Store, _1: & str, _2: treewarden_runtime::ActorRef<M>, _3: fn(treewarden_persistence::timers::Due) -> M) -> std::result::Result<treewarden_persistence::timers::Timers<M>, treewarden_persistence::timers::TimersError> where M:  { <treewarden_persistence::timers::Timers<M>>::load(_0, _1, _2, _3).await }
async fn f539<M: std::marker::Send + 'static>(_0: fn() -> std::time::SystemTime, _1: & treewarden_persistence::Store, _2: & str, _3: treewarden_runtime::ActorRef<M>, _4: fn(treewarden_persistence::timers::Due) -> M) -> std::result::Result<treewarden_persistence::timers::Timers<M>, treewarden_persistence::timers::TimersError> where M:  { <treewarden_persistence::timers::Timers<M>>::load_by(_0, _1, _2, _3, _4).await }
fn f540<'this, M: std::marker::Send + 'static>(_0: &'this treewarden_persistence::timers::Timers<M>) -> std::vec::Vec<(std::sync::Arc<str>,std::time::SystemTime,)> where M:  { <treewarden_persistence::timers::Timers<M>>::pending(_0) }
fn f541<M: >(it: treewarden_persistence::timers::Timers<M>) -> impl std::marker::Send + std::marker::Sync where M: std::marker::Send, M:  { it }
fn f542<M: >(it: treewarden_persistence::timers::Timers<M>) -> impl std::marker::Unpin + std::fmt::Debug where M:  { it }
use treewarden_persistence::timers::TimersError as _;
fn f543(_0: treewarden_persistence::actor::CodecError) -> treewarden_persistence::timers::TimersError { treewarden_persistence::timers::TimersError::Unreadable { 0: _0 } }
fn f544() -> treewarden_persistence::timers::TimersError { treewarden_persistence::timers::TimersError::TooMany {  } }
fn f545(it: treewarden_persistence::timers::TimersError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + std::fmt::Display + std::error::Error + std::convert::From<treewarden_persistence::AppendError> + std::convert::From<treewarden_persistence::ReadError> { it }
