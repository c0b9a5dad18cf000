//! What `treewarden_persistence` offered, used with the types of then. Written by `tests/released/record`, and never by hand.
fn f8(_journal: std::sync::Arc<str>, _journal_store: treewarden_persistence::StoreId, _store: treewarden_persistence::StoreId) -> treewarden_persistence::AppendError { treewarden_persistence::AppendError::OtherStore { journal: _journal, journal_store: _journal_store, store: _store } }
fn f10(it: treewarden_persistence::AppendError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::error::Error + std::fmt::Display { it }
fn f12(it: treewarden_persistence::PurgeError) -> impl std::convert::From<treewarden_persistence::AppendError> { it }
fn f24(it: treewarden_persistence::Damage) -> treewarden_persistence::DamageKind { it.kind }
use treewarden_persistence::DamageKind as _;
fn f26() -> treewarden_persistence::DamageKind { treewarden_persistence::DamageKind::Corrupt {  } }
fn f27() -> treewarden_persistence::DamageKind { treewarden_persistence::DamageKind::Truncated {  } }
fn f28() -> treewarden_persistence::DamageKind { treewarden_persistence::DamageKind::Missing {  } }
fn f29(it: treewarden_persistence::DamageKind) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_persistence::FollowerRetention as _;
fn f41(it: treewarden_persistence::FollowerRetention) -> std::sync::Arc<str> { it.follower }
fn f42(it: treewarden_persistence::FollowerRetention) -> u64 { it.bytes }
fn f43(it: treewarden_persistence::FollowerRetention) -> u64 { it.bytes_max }
fn f44(it: treewarden_persistence::FollowerRetention) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
fn f60<'this>(_0: &'this treewarden_persistence::Journal, _1: treewarden_persistence::Expected) -> treewarden_persistence::Appending { <treewarden_persistence::Journal>::delete(_0, _1) }
fn f77(it: treewarden_persistence::OpenError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::error::Error + std::fmt::Display + std::convert::From<treewarden_persistence::storage::StorageError> { it }
use treewarden_persistence::PurgeError as _;
fn f80(_followers: std::vec::Vec<std::sync::Arc<str>>) -> treewarden_persistence::PurgeError { treewarden_persistence::PurgeError::Retained { followers: _followers } }
fn f81(_0: treewarden_persistence::AppendError) -> treewarden_persistence::PurgeError { treewarden_persistence::PurgeError::Append { 0: _0 } }
fn f82(_0: treewarden_persistence::ReadError) -> treewarden_persistence::PurgeError { treewarden_persistence::PurgeError::Read { 0: _0 } }
fn f83(it: treewarden_persistence::PurgeError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::error::Error + std::fmt::Display + std::convert::From<treewarden_persistence::AppendError> + std::convert::From<treewarden_persistence::ReadError> { it }
fn f88() -> treewarden_persistence::ReadError { treewarden_persistence::ReadError::JournalDeleted {  } }
fn f89(it: treewarden_persistence::ReadError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::error::Error + std::fmt::Display + std::convert::From<treewarden_persistence::storage::StorageError> { it }
fn f92(it: treewarden_persistence::PurgeError) -> impl std::convert::From<treewarden_persistence::ReadError> { it }
fn f105(it: treewarden_persistence::SnapshotError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::error::Error + std::fmt::Display { it }
fn f122<'this>(_0: &'this treewarden_persistence::Store) -> std::vec::Vec<treewarden_persistence::FollowerRetention> { <treewarden_persistence::Store>::followers(_0) }
fn f124<'this>(_0: &'this treewarden_persistence::Store, _1: & treewarden_runtime::System, _2: (impl std::convert::Into<std::sync::Arc<str>>)) { <treewarden_persistence::Store>::register_metrics(_0, _1, _2) }
async fn f126<'this>(_0: &'this treewarden_persistence::Store, _1: std::time::Duration) -> std::result::Result<(), treewarden_persistence::PurgeError> { <treewarden_persistence::Store>::purge(_0, _1).await }
fn f130<'this>(_0: &'this treewarden_persistence::Store, _1: & str, _2: std::option::Option<& str>, _3: usize) -> std::vec::Vec<std::sync::Arc<str>> { <treewarden_persistence::Store>::journals_after(_0, _1, _2, _3) }
fn f156(_0: treewarden_persistence::StoreOptions) -> treewarden_persistence::StoreOptions { <treewarden_persistence::StoreOptions>::internal(_0) }
fn f163(_0: treewarden_persistence::Transaction, _1: & treewarden_persistence::Journal, _2: treewarden_persistence::Expected) -> treewarden_persistence::Transaction { <treewarden_persistence::Transaction>::delete(_0, _1, _2) }
fn f168<'this, 'c, A: treewarden_persistence::actor::EventSourced>(_0: &'this mut treewarden_persistence::actor::Effects<'c, A>) where A: treewarden_persistence::actor::EventSourced { <treewarden_persistence::actor::Effects<'c, A>>::delete(_0) }
fn f169<'this, 'c, A: treewarden_persistence::actor::EventSourced>(_0: &'this mut treewarden_persistence::actor::Effects<'c, A>, _1: & treewarden_persistence::Journal) where A: treewarden_persistence::actor::EventSourced { <treewarden_persistence::actor::Effects<'c, A>>::delete_beside(_0, _1) }
fn f175<'this, 'of, A: treewarden_persistence::actor::EventSourced, T: treewarden::Stored>(_0: &'this mut treewarden_persistence::actor::Effects<'of, A>, _1: & treewarden_persistence::outbox::Outbox<T>, _2: (impl std::convert::Into<treewarden_persistence::outbox::Outgoing<T>>)) -> std::result::Result<treewarden_resilience::IdempotencyKey, treewarden_persistence::outbox::OutboxError> { <treewarden_persistence::actor::Effects<'of, A>>::deliver::<T>(_0, _1, _2) }
fn f179<'this, 'of, A: treewarden_persistence::actor::EventSourced>(_0: &'this mut treewarden_persistence::actor::Effects<'of, A>, _1: & mut treewarden_persistence::timers::Timers<A::Msg>) { <treewarden_persistence::actor::Effects<'of, A>>::delete_timers(_0, _1) }
fn f185<This: treewarden_persistence::actor::EventSourced>(_0: & mut This::State, _1: This::Event) { <This as treewarden_persistence::actor::EventSourced>::apply_owned(_0, _1) }
use treewarden_persistence::actor::Model as _;
fn f197<A: treewarden_persistence::actor::EventSourced>(_0: treewarden_persistence::actor::PersistentOptions<A>, _1: treewarden::app::Snapshots<A::State>) -> treewarden_persistence::actor::PersistentOptions<A> where A: treewarden_persistence::actor::EventSourced { <treewarden_persistence::actor::PersistentOptions<A>>::snapshots(_0, _1) }
fn f198<A: treewarden_persistence::actor::EventSourced, F: >(_0: treewarden_persistence::actor::PersistentOptions<A>, _1: (impl std::ops::Fn(treewarden_persistence::Journal) -> F + std::marker::Send + std::marker::Sync + 'static)) -> treewarden_persistence::actor::PersistentOptions<A> where A: treewarden_persistence::actor::EventSourced, F: std::future::Future<Output = std::result::Result<(), treewarden_runtime::Failure>> + std::marker::Send + 'static { <treewarden_persistence::actor::PersistentOptions<A>>::migrate::<F>(_0, _1) }
fn f206(_journal: std::sync::Arc<str>, _stored: treewarden::app::Model, _actor: treewarden::app::Model) -> treewarden_persistence::actor::RecoveryError { treewarden_persistence::actor::RecoveryError::OtherModel { journal: _journal, stored: _stored, actor: _actor } }
fn f207(_journal: std::sync::Arc<str>, _by: &'static str) -> treewarden_persistence::actor::RecoveryError { treewarden_persistence::actor::RecoveryError::InUse { journal: _journal, by: _by } }
fn f209(it: treewarden_persistence::actor::RecoveryError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + std::error::Error + std::fmt::Display { it }
use treewarden_persistence::actor::cbor as _;
use treewarden_persistence::actor::cbor::DEPTH_MAX as _;
fn f220() -> usize { treewarden_persistence::actor::cbor::DEPTH_MAX }
use treewarden_persistence::actor::cbor::check_format as _;
fn f221(_0: (& str,u32,), _1: & str, _2: & [u32]) -> std::result::Result<(), treewarden_persistence::actor::CodecError> { treewarden_persistence::actor::cbor::check_format(_0, _1, _2) }
use treewarden_persistence::actor::cbor::decode as _;
fn f222<T: serde::de::DeserializeOwned>(_0: & [u8]) -> std::result::Result<T, treewarden_persistence::actor::CodecError> { treewarden_persistence::actor::cbor::decode::<T>(_0) }
use treewarden_persistence::actor::cbor::encode as _;
fn f223<T: serde::ser::Serialize + ?std::marker::Sized>(_0: & T, _1: & mut std::vec::Vec<u8>) -> std::result::Result<(), treewarden_persistence::actor::CodecError> { treewarden_persistence::actor::cbor::encode::<T>(_0, _1) }
use treewarden_persistence::actor::cbor::encode_checked as _;
fn f224<T: serde::ser::Serialize + serde::de::DeserializeOwned>(_0: & T, _1: & mut std::vec::Vec<u8>) -> std::result::Result<(), treewarden_persistence::actor::CodecError> { treewarden_persistence::actor::cbor::encode_checked::<T>(_0, _1) }
fn f236(it: treewarden_persistence::backup::Backup) -> impl std::marker::Send + std::marker::Unpin + std::convert::From<treewarden_persistence::storage::Files> + std::convert::From<std::path::PathBuf> + std::fmt::Debug { it }
fn f250(_what: std::string::String) -> treewarden_persistence::backup::BackupError { treewarden_persistence::backup::BackupError::SourceLostData { what: _what } }
fn f251() -> treewarden_persistence::backup::BackupError { treewarden_persistence::backup::BackupError::Internal {  } }
fn f253(it: treewarden_persistence::backup::BackupError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::error::Error + std::fmt::Display + std::convert::From<treewarden_persistence::OpenError> { it }
fn f300(it: treewarden_persistence::backup::MomentError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::error::Error + std::fmt::Display { it }
fn f317<'this>(_0: &'this mut treewarden_persistence::backup::StoreFiles) -> std::result::Result<treewarden_persistence::backup::StoreView, treewarden_persistence::backup::BackupError> { <treewarden_persistence::backup::StoreFiles>::view(_0) }
fn f318<'this>(_0: &'this mut treewarden_persistence::backup::StoreFiles) -> std::result::Result<treewarden_persistence::backup::StoreView, treewarden_persistence::backup::BackupError> { <treewarden_persistence::backup::StoreFiles>::look(_0) }
fn f319<'this>(_0: &'this mut treewarden_persistence::backup::StoreFiles) -> std::result::Result<std::option::Option<treewarden::lease::Token>, treewarden_persistence::backup::BackupError> { <treewarden_persistence::backup::StoreFiles>::last_token(_0) }
use treewarden_persistence::backup::StoreView as _;
fn f323<'this>(_0: &'this treewarden_persistence::backup::StoreView) -> treewarden_persistence::StoreId { <treewarden_persistence::backup::StoreView>::store(_0) }
fn f324<'this>(_0: &'this treewarden_persistence::backup::StoreView) -> &'this [treewarden_persistence::History] { <treewarden_persistence::backup::StoreView>::histories(_0) }
fn f325<'this>(_0: &'this treewarden_persistence::backup::StoreView) -> u64 { <treewarden_persistence::backup::StoreView>::position(_0) }
fn f326<'this>(_0: &'this treewarden_persistence::backup::StoreView) -> std::option::Option<u64> { <treewarden_persistence::backup::StoreView>::written_ms(_0) }
fn f327<'this>(_0: &'this treewarden_persistence::backup::StoreView) -> &'this [treewarden_persistence::Damage] { <treewarden_persistence::backup::StoreView>::damages(_0) }
fn f328<'this>(_0: &'this treewarden_persistence::backup::StoreView) -> (impl std::iter::ExactSizeIterator<Item = treewarden_persistence::backup::SegmentInfo>) { <treewarden_persistence::backup::StoreView>::segments(_0) }
fn f329<'this>(_0: &'this treewarden_persistence::backup::StoreView) -> std::vec::Vec<treewarden_persistence::backup::JournalInfo> { <treewarden_persistence::backup::StoreView>::journals(_0) }
fn f330<'this>(_0: &'this treewarden_persistence::backup::StoreView, _1: & str, _2: u64, _3: (impl std::ops::FnMut(treewarden_persistence::Event<'_>) -> std::ops::ControlFlow<()>)) -> std::result::Result<(), treewarden_persistence::ReadError> { <treewarden_persistence::backup::StoreView>::read(_0, _1, _2, _3) }
fn f331<'this>(_0: &'this treewarden_persistence::backup::StoreView, _1: & str) -> std::result::Result<std::option::Option<treewarden_persistence::Snapshot>, treewarden_persistence::ReadError> { <treewarden_persistence::backup::StoreView>::snapshot(_0, _1) }
fn f332(it: treewarden_persistence::backup::StoreView) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug { it }
use treewarden_persistence::backup::register as _;
fn f336(_0: & treewarden_runtime::System, _1: (impl std::convert::Into<std::sync::Arc<str>>), _2: (impl std::convert::Into<std::path::PathBuf>)) { treewarden_persistence::backup::register(_0, _1, _2) }
use treewarden_persistence::backup::service as _;
use treewarden_persistence::backup::service::Archive as _;
fn f337(_0: (impl std::convert::Into<std::path::PathBuf>)) -> treewarden_persistence::backup::service::Archive { <treewarden_persistence::backup::service::Archive>::at(_0) }
fn f338(_0: & std::path::Path) -> std::io::Result<treewarden_persistence::backup::service::Archive> { <treewarden_persistence::backup::service::Archive>::at_absolute(_0) }
fn f339<'this>(_0: &'this treewarden_persistence::backup::service::Archive) -> std::result::Result<(), treewarden_persistence::backup::service::ServiceBackupError> { <treewarden_persistence::backup::service::Archive>::check(_0) }
async fn f340<'this>(_0: &'this treewarden_persistence::backup::service::Archive) -> std::result::Result<std::vec::Vec<std::string::String>, treewarden_persistence::backup::service::ServiceBackupError> { <treewarden_persistence::backup::service::Archive>::list(_0).await }
async fn f341<'this>(_0: &'this treewarden_persistence::backup::service::Archive) -> std::option::Option<std::time::SystemTime> { <treewarden_persistence::backup::service::Archive>::drilled_at(_0).await }
async fn f342<'this>(_0: &'this treewarden_persistence::backup::service::Archive, _1: std::option::Option<& str>) -> std::result::Result<treewarden_persistence::backup::service::ServiceBackup, treewarden_persistence::backup::service::ServiceBackupError> { <treewarden_persistence::backup::service::Archive>::open(_0, _1).await }
async fn f343<'this>(_0: &'this treewarden_persistence::backup::service::Archive, _1: & str) -> std::result::Result<treewarden_persistence::backup::service::ServiceBackupInfo, treewarden_persistence::backup::service::ServiceBackupError> { <treewarden_persistence::backup::service::Archive>::info(_0, _1).await }
fn f344(it: treewarden_persistence::backup::service::Archive) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_persistence::backup::service::BackupConfig as _;
fn f345(_0: (impl std::convert::Into<std::path::PathBuf>)) -> treewarden_persistence::backup::service::BackupConfig { <treewarden_persistence::backup::service::BackupConfig>::new(_0) }
fn f346(_0: treewarden_persistence::backup::service::BackupConfig, _1: std::time::Duration) -> treewarden_persistence::backup::service::BackupConfig { <treewarden_persistence::backup::service::BackupConfig>::every(_0, _1) }
fn f347(_0: treewarden_persistence::backup::service::BackupConfig, _1: std::time::Duration) -> treewarden_persistence::backup::service::BackupConfig { <treewarden_persistence::backup::service::BackupConfig>::keep(_0, _1) }
fn f348(it: treewarden_persistence::backup::service::BackupConfig) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_persistence::backup::service::Backups as _;
fn f349<'this>(_0: &'this treewarden_persistence::backup::service::Backups) -> treewarden_supervisor::Child { <treewarden_persistence::backup::service::Backups>::child(_0) }
async fn f350<'this>(_0: &'this treewarden_persistence::backup::service::Backups) -> std::result::Result<treewarden_persistence::backup::service::ServiceBackupInfo, treewarden_persistence::backup::service::ServiceBackupError> { <treewarden_persistence::backup::service::Backups>::take(_0).await }
async fn f351<'this>(_0: &'this treewarden_persistence::backup::service::Backups) -> std::result::Result<treewarden_persistence::backup::service::ServiceBackupInfo, treewarden_persistence::backup::service::ServiceBackupError> { <treewarden_persistence::backup::service::Backups>::take_full(_0).await }
fn f352(it: treewarden_persistence::backup::service::Backups) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_persistence::backup::service::RestoreSource as _;
fn f353(it: treewarden_persistence::backup::service::RestoreSource) -> std::path::PathBuf { it.dir }
fn f354(it: treewarden_persistence::backup::service::RestoreSource) -> std::option::Option<std::string::String> { it.id }
fn f355(_0: (impl std::convert::Into<std::path::PathBuf>)) -> treewarden_persistence::backup::service::RestoreSource { <treewarden_persistence::backup::service::RestoreSource>::new(_0) }
fn f356(_0: treewarden_persistence::backup::service::RestoreSource, _1: (impl std::convert::Into<std::string::String>)) -> treewarden_persistence::backup::service::RestoreSource { <treewarden_persistence::backup::service::RestoreSource>::id(_0, _1) }
async fn f357<'this>(_0: &'this treewarden_persistence::backup::service::RestoreSource, _1: & str) -> std::result::Result<treewarden_persistence::backup::service::ServiceBackup, treewarden_persistence::backup::service::ServiceBackupError> { <treewarden_persistence::backup::service::RestoreSource>::open(_0, _1).await }
async fn f358<'this>(_0: &'this treewarden_persistence::backup::service::RestoreSource, _1: & treewarden_persistence::backup::service::RestoreSource) -> std::result::Result<treewarden_persistence::backup::service::RestoreSource, treewarden_persistence::backup::service::ServiceBackupError> { <treewarden_persistence::backup::service::RestoreSource>::continuing(_0, _1).await }
fn f359<'this>(_0: &'this treewarden_persistence::backup::service::RestoreSource, _1: & std::path::Path) -> std::result::Result<(), treewarden_persistence::backup::service::ServiceBackupError> { <treewarden_persistence::backup::service::RestoreSource>::request_in(_0, _1) }
fn f360(_0: & std::path::Path) -> std::result::Result<std::option::Option<treewarden_persistence::backup::service::RestoreSource>, treewarden_persistence::backup::service::ServiceBackupError> { <treewarden_persistence::backup::service::RestoreSource>::requested_in(_0) }
fn f361(it: treewarden_persistence::backup::service::RestoreSource) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + serde::ser::Serialize + std::fmt::Display { it }
fn f362<'de>(it: treewarden_persistence::backup::service::RestoreSource) -> impl serde::de::Deserialize<'de> { it }
use treewarden_persistence::backup::service::RestoreState as _;
fn f363(it: treewarden_persistence::backup::service::RestoreState) -> treewarden_persistence::backup::service::RestoreSource { it.source }
fn f364(it: treewarden_persistence::backup::service::RestoreState) -> bool { it.is_finished }
async fn f365(_0: & treewarden_persistence::Store) -> std::result::Result<std::option::Option<treewarden_persistence::backup::service::RestoreState>, treewarden_persistence::backup::service::ServiceBackupError> { <treewarden_persistence::backup::service::RestoreState>::of(_0).await }
fn f366(it: treewarden_persistence::backup::service::RestoreState) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_persistence::backup::service::ServiceBackup as _;
fn f367<'this>(_0: &'this treewarden_persistence::backup::service::ServiceBackup) -> treewarden_persistence::backup::service::ServiceBackupInfo { <treewarden_persistence::backup::service::ServiceBackup>::info(_0) }
fn f368<'this>(_0: &'this treewarden_persistence::backup::service::ServiceBackup) -> u64 { <treewarden_persistence::backup::service::ServiceBackup>::size(_0) }
fn f369<'this>(_0: &'this treewarden_persistence::backup::service::ServiceBackup) -> std::collections::btree_set::BTreeSet<&'this str> { <treewarden_persistence::backup::service::ServiceBackup>::stores(_0) }
async fn f370<'this>(_0: &'this treewarden_persistence::backup::service::ServiceBackup, _1: (impl std::ops::FnMut(u64))) -> std::result::Result<(), treewarden_persistence::backup::service::ServiceBackupError> { <treewarden_persistence::backup::service::ServiceBackup>::verify(_0, _1).await }
async fn f371<'this>(_0: &'this treewarden_persistence::backup::service::ServiceBackup, _1: & std::path::Path, _2: (impl std::ops::FnMut(usize, usize))) -> std::result::Result<(), treewarden_persistence::backup::service::ServiceBackupError> { <treewarden_persistence::backup::service::ServiceBackup>::drill(_0, _1, _2).await }
fn f372<'this>(_0: &'this treewarden_persistence::backup::service::ServiceBackup) -> treewarden_persistence::backup::service::RestoreSource { <treewarden_persistence::backup::service::ServiceBackup>::source(_0) }
async fn f373<'this>(_0: &'this treewarden_persistence::backup::service::ServiceBackup, _1: & treewarden_persistence::Store) -> std::result::Result<treewarden_persistence::backup::service::RestoreState, treewarden_persistence::backup::service::ServiceBackupError> { <treewarden_persistence::backup::service::ServiceBackup>::claim(_0, _1).await }
async fn f374<'this>(_0: &'this treewarden_persistence::backup::service::ServiceBackup, _1: & treewarden_persistence::Store, _2: (impl std::ops::Fn(& str, u16) -> bool)) -> std::result::Result<(), treewarden_persistence::backup::service::ServiceBackupError> { <treewarden_persistence::backup::service::ServiceBackup>::restore_into(_0, _1, _2).await }
fn f375(it: treewarden_persistence::backup::service::ServiceBackup) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug { it }
use treewarden_persistence::backup::service::ServiceBackupError as _;
fn f376(_0: std::string::String) -> treewarden_persistence::backup::service::ServiceBackupError { treewarden_persistence::backup::service::ServiceBackupError::Invalid { 0: _0 } }
fn f377(_0: std::string::String) -> treewarden_persistence::backup::service::ServiceBackupError { treewarden_persistence::backup::service::ServiceBackupError::NotFound { 0: _0 } }
fn f378(_0: std::string::String) -> treewarden_persistence::backup::service::ServiceBackupError { treewarden_persistence::backup::service::ServiceBackupError::OtherService { 0: _0 } }
fn f379(_0: std::string::String) -> treewarden_persistence::backup::service::ServiceBackupError { treewarden_persistence::backup::service::ServiceBackupError::NotEmpty { 0: _0 } }
fn f380(_file: std::path::PathBuf, _problem: std::string::String) -> treewarden_persistence::backup::service::ServiceBackupError { treewarden_persistence::backup::service::ServiceBackupError::Damaged { file: _file, problem: _problem } }
fn f381(_file: std::path::PathBuf, _format: u32) -> treewarden_persistence::backup::service::ServiceBackupError { treewarden_persistence::backup::service::ServiceBackupError::Newer { file: _file, format: _format } }
fn f382(_path: std::path::PathBuf, _error: std::io::Error) -> treewarden_persistence::backup::service::ServiceBackupError { treewarden_persistence::backup::service::ServiceBackupError::Io { path: _path, error: _error } }
fn f383(_0: std::string::String) -> treewarden_persistence::backup::service::ServiceBackupError { treewarden_persistence::backup::service::ServiceBackupError::Unavailable { 0: _0 } }
fn f384<'this>(_0: &'this treewarden_persistence::backup::service::ServiceBackupError) -> bool { <treewarden_persistence::backup::service::ServiceBackupError>::is_of_input(_0) }
fn f385(it: treewarden_persistence::backup::service::ServiceBackupError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + std::error::Error + std::fmt::Display { it }
use treewarden_persistence::backup::service::ServiceBackupInfo as _;
fn f386(it: treewarden_persistence::backup::service::ServiceBackupInfo) -> std::string::String { it.id }
fn f387(it: treewarden_persistence::backup::service::ServiceBackupInfo) -> std::string::String { it.service }
fn f388(it: treewarden_persistence::backup::service::ServiceBackupInfo) -> std::time::SystemTime { it.started }
fn f389(it: treewarden_persistence::backup::service::ServiceBackupInfo) -> bool { it.is_full }
fn f390(it: treewarden_persistence::backup::service::ServiceBackupInfo) -> u64 { it.journals }
fn f391(it: treewarden_persistence::backup::service::ServiceBackupInfo) -> u64 { it.events }
fn f392(it: treewarden_persistence::backup::service::ServiceBackupInfo) -> u64 { it.bytes }
fn f393(it: treewarden_persistence::backup::service::ServiceBackupInfo) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
fn f402<'this, E: treewarden::Stored>(_0: &'this treewarden_persistence::follow::Batch) -> std::result::Result<std::vec::Vec<treewarden_persistence::follow::Followed<E>>, treewarden_persistence::follow::FollowError> { <treewarden_persistence::follow::Batch>::read::<E>(_0) }
use treewarden_persistence::follow::Change as _;
fn f404<E: >(_0: E) -> treewarden_persistence::follow::Change<E> { treewarden_persistence::follow::Change::Event { 0: _0 } }
fn f405<E: >() -> treewarden_persistence::follow::Change<E> { treewarden_persistence::follow::Change::Deleted {  } }
fn f406<E: >(it: treewarden_persistence::follow::Change<E>) { match it { treewarden_persistence::follow::Change::Event { .. } => {}, treewarden_persistence::follow::Change::Deleted { .. } => {} } }
fn f407<E: >(it: treewarden_persistence::follow::Change<E>) -> impl std::marker::Send where E: std::marker::Send, E:  { it }
fn f408<E: >(it: treewarden_persistence::follow::Change<E>) -> impl std::marker::Sync where E: std::marker::Sync, E:  { it }
fn f409<E: >(it: treewarden_persistence::follow::Change<E>) -> impl std::marker::Unpin where E: std::marker::Unpin, E:  { it }
fn f410<E: std::clone::Clone>(it: treewarden_persistence::follow::Change<E>) -> impl std::clone::Clone where E:  { it }
fn f411<E: std::fmt::Debug>(it: treewarden_persistence::follow::Change<E>) -> impl std::fmt::Debug where E:  { it }
fn f412<E: std::cmp::PartialEq>(it: treewarden_persistence::follow::Change<E>) -> impl std::cmp::PartialEq where E:  { it }
fn f413<E: std::cmp::Eq>(it: treewarden_persistence::follow::Change<E>) -> impl std::cmp::Eq where E:  { it }
fn f414<E: treewarden::Stored>(it: treewarden_persistence::follow::Change<E>) -> impl treewarden::Stored where E:  { it }
fn f416<'this>(_0: &'this treewarden_persistence::follow::Cursor) -> bool { <treewarden_persistence::follow::Cursor>::is_past_existing(_0) }
fn f417<'this>(_0: &'this treewarden_persistence::follow::Cursor, _1: & treewarden_persistence::Store) -> bool { <treewarden_persistence::follow::Cursor>::belongs_to(_0, _1) }
fn f418(it: treewarden_persistence::follow::Cursor) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::default::Default + std::cmp::PartialEq + std::cmp::Eq + std::fmt::Display + std::str::FromStr<Err = treewarden_persistence::follow::ParseCursorError> { it }
use treewarden_persistence::follow::DELETED as _;
fn f419() -> &'static str { treewarden_persistence::follow::DELETED }
use treewarden_persistence::follow::EventId as _;
fn f420(it: treewarden_persistence::follow::EventId) -> std::sync::Arc<str> { it.journal }
fn f421(it: treewarden_persistence::follow::EventId) -> u64 { it.sequence }
fn f422(_0: (impl std::convert::Into<std::sync::Arc<str>>), _1: u64) -> treewarden_persistence::follow::EventId { <treewarden_persistence::follow::EventId>::new(_0, _1) }
fn f423(it: treewarden_persistence::follow::EventId) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::hash::Hash + std::fmt::Display { it }
fn f428(_0: treewarden_persistence::follow::Follow) -> treewarden_persistence::follow::Follow { <treewarden_persistence::follow::Follow>::with_states(_0) }
fn f429(_0: treewarden_persistence::follow::Follow) -> treewarden_persistence::follow::Follow { <treewarden_persistence::follow::Follow>::with_deletions(_0) }
fn f440() -> treewarden_persistence::follow::FollowError { treewarden_persistence::follow::FollowError::RebuildRequested {  } }
fn f441(_0: std::string::String) -> treewarden_persistence::follow::FollowError { treewarden_persistence::follow::FollowError::Outdated { 0: _0 } }
fn f442() -> treewarden_persistence::follow::FollowError { treewarden_persistence::follow::FollowError::CursorChanged {  } }
fn f444(it: treewarden_persistence::follow::FollowError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + std::error::Error + std::fmt::Display + std::convert::From<treewarden_persistence::ReadError> { it }
use treewarden_persistence::follow::ParseCursorError as _;
fn f464(it: treewarden_persistence::follow::ParseCursorError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::error::Error + std::fmt::Display { it }
use treewarden_persistence::follow::ProjectionError as _;
fn f469() -> treewarden_persistence::follow::ProjectionError { treewarden_persistence::follow::ProjectionError::NotRunning {  } }
fn f470(_0: treewarden_persistence::follow::EventId) -> treewarden_persistence::follow::ProjectionError { treewarden_persistence::follow::ProjectionError::NotFailingAt { 0: _0 } }
fn f471() -> treewarden_persistence::follow::ProjectionError { treewarden_persistence::follow::ProjectionError::NoReset {  } }
fn f472(_0: treewarden_persistence::follow::FollowError) -> treewarden_persistence::follow::ProjectionError { treewarden_persistence::follow::ProjectionError::Incomplete { 0: _0 } }
fn f473(_0: treewarden_runtime::Failure) -> treewarden_persistence::follow::ProjectionError { treewarden_persistence::follow::ProjectionError::Failed { 0: _0 } }
fn f474(it: treewarden_persistence::follow::ProjectionError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + std::error::Error + std::fmt::Display { it }
use treewarden_persistence::follow::ProjectionFailure as _;
fn f475(it: treewarden_persistence::follow::ProjectionFailure) -> std::vec::Vec<treewarden_persistence::follow::EventId> { it.events }
fn f476(it: treewarden_persistence::follow::ProjectionFailure) -> std::string::String { it.error }
fn f477(it: treewarden_persistence::follow::ProjectionFailure) -> bool { it.is_stalled }
fn f478(it: treewarden_persistence::follow::ProjectionFailure) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::fmt::Display { it }
use treewarden_persistence::follow::ProjectionHandle as _;
fn f479<'this>(_0: &'this treewarden_persistence::follow::ProjectionHandle) -> std::option::Option<treewarden_persistence::follow::ProjectionFailure> { <treewarden_persistence::follow::ProjectionHandle>::failure(_0) }
fn f480<'this>(_0: &'this treewarden_persistence::follow::ProjectionHandle) -> std::option::Option<treewarden_persistence::follow::Lag> { <treewarden_persistence::follow::ProjectionHandle>::lag(_0) }
async fn f481<'this>(_0: &'this treewarden_persistence::follow::ProjectionHandle) -> std::result::Result<(), treewarden_persistence::follow::ProjectionError> { <treewarden_persistence::follow::ProjectionHandle>::caught_up(_0).await }
async fn f482<'this>(_0: &'this treewarden_persistence::follow::ProjectionHandle) -> std::result::Result<(), treewarden_persistence::follow::ProjectionError> { <treewarden_persistence::follow::ProjectionHandle>::resume(_0).await }
async fn f483<'this>(_0: &'this treewarden_persistence::follow::ProjectionHandle, _1: & treewarden_persistence::follow::EventId) -> std::result::Result<(), treewarden_persistence::follow::ProjectionError> { <treewarden_persistence::follow::ProjectionHandle>::skip(_0, _1).await }
async fn f484<'this>(_0: &'this treewarden_persistence::follow::ProjectionHandle) -> std::result::Result<(), treewarden_persistence::follow::ProjectionError> { <treewarden_persistence::follow::ProjectionHandle>::rebuild(_0).await }
fn f485(it: treewarden_persistence::follow::ProjectionHandle) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_persistence::follow::ProjectionOptions as _;
fn f486() -> treewarden_persistence::follow::ProjectionOptions { <treewarden_persistence::follow::ProjectionOptions>::new() }
fn f487(_0: treewarden_persistence::follow::ProjectionOptions, _1: std::time::Duration) -> treewarden_persistence::follow::ProjectionOptions { <treewarden_persistence::follow::ProjectionOptions>::stall_timeout(_0, _1) }
fn f488(_0: treewarden_persistence::follow::ProjectionOptions, _1: std::time::Duration) -> treewarden_persistence::follow::ProjectionOptions { <treewarden_persistence::follow::ProjectionOptions>::interval(_0, _1) }
fn f489<P: , F: >(_0: treewarden_persistence::follow::ProjectionOptions, _1: & treewarden_runtime::System, _2: std::sync::Arc<str>, _3: std::sync::Arc<str>, _4: & treewarden_persistence::Store, _5: treewarden_persistence::follow::Follow, _6: F) -> ((impl std::future::Future<Output = ()> + std::marker::Send + use<P, F>),treewarden_persistence::follow::ProjectionHandle,) where P: treewarden_persistence::follow::Projection, F: std::ops::FnMut() -> P + std::marker::Send + 'static { <treewarden_persistence::follow::ProjectionOptions>::run::<P, F>(_0, _1, _2, _3, _4, _5, _6) }
fn f490<P: , F: >(_0: treewarden_persistence::follow::ProjectionOptions, _1: (impl std::convert::Into<std::sync::Arc<str>>), _2: & treewarden_persistence::Store, _3: treewarden_persistence::follow::Follow, _4: F) -> (treewarden_supervisor::Child,treewarden_persistence::follow::ProjectionHandle,) where P: treewarden_persistence::follow::Projection, F: std::ops::FnMut() -> P + std::marker::Send + 'static { <treewarden_persistence::follow::ProjectionOptions>::child::<P, F>(_0, _1, _2, _3, _4) }
fn f491(it: treewarden_persistence::follow::ProjectionOptions) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::default::Default { it }
fn f507<'this, T: treewarden::Stored>(_0: &'this treewarden_persistence::outbox::DeadLetter) -> std::result::Result<T, treewarden_persistence::actor::CodecError> { <treewarden_persistence::outbox::DeadLetter>::message::<T>(_0) }
async fn f509<'this, T: treewarden::Stored>(_0: &'this treewarden_persistence::outbox::Outbox<T>, _1: usize) -> std::result::Result<std::vec::Vec<treewarden_persistence::outbox::DeadLetter>, treewarden_persistence::outbox::OutboxError> where T:  { <treewarden_persistence::outbox::Outbox<T>>::dead_letters(_0, _1).await }
async fn f510<'this, T: treewarden::Stored>(_0: &'this treewarden_persistence::outbox::Outbox<T>, _1: & [treewarden_persistence::outbox::DeadLetter]) -> std::result::Result<usize, treewarden_persistence::outbox::OutboxError> where T:  { <treewarden_persistence::outbox::Outbox<T>>::send_again(_0, _1).await }
async fn f511<'this, T: treewarden::Stored>(_0: &'this treewarden_persistence::outbox::Outbox<T>, _1: & [treewarden_persistence::outbox::DeadLetter]) -> std::result::Result<usize, treewarden_persistence::outbox::OutboxError> where T:  { <treewarden_persistence::outbox::Outbox<T>>::discard(_0, _1).await }
fn f512<'this, T: treewarden::Stored + std::marker::Send + 'static, F: , Fut: >(_0: &'this treewarden_persistence::outbox::Outbox<T>, _1: (impl std::convert::Into<std::sync::Arc<str>>), _2: F) -> treewarden_supervisor::Child where T: , F: std::ops::Fn(treewarden::app::Delivery<T>) -> Fut + std::marker::Send + std::marker::Sync + 'static, Fut: std::future::Future<Output = std::result::Result<(), treewarden::app::NotDelivered>> + std::marker::Send + 'static { <treewarden_persistence::outbox::Outbox<T>>::sender::<F, Fut>(_0, _1, _2) }
fn f513<T: treewarden::Stored>(_0: & treewarden_persistence::Store, _1: & str) -> treewarden_persistence::outbox::Outbox<T> where T:  { <treewarden_persistence::outbox::Outbox<T>>::new(_0, _1) }
async fn f514<'this, T: treewarden::Stored>(_0: &'this treewarden_persistence::outbox::Outbox<T>, _1: (impl std::convert::Into<treewarden_persistence::outbox::Outgoing<T>>)) -> std::result::Result<treewarden_resilience::IdempotencyKey, treewarden_persistence::outbox::OutboxError> where T:  { <treewarden_persistence::outbox::Outbox<T>>::send(_0, _1).await }
fn f515<'this, T: treewarden::Stored>(_0: &'this treewarden_persistence::outbox::Outbox<T>, _1: treewarden_persistence::Transaction, _2: (impl std::convert::Into<treewarden_persistence::outbox::Outgoing<T>>)) -> std::result::Result<(treewarden_persistence::Transaction,treewarden_resilience::IdempotencyKey,), treewarden_persistence::outbox::OutboxError> where T:  { <treewarden_persistence::outbox::Outbox<T>>::add_to(_0, _1, _2) }
fn f521(_outbox: std::sync::Arc<str>, _store: treewarden_persistence::StoreId) -> treewarden_persistence::outbox::OutboxError { treewarden_persistence::outbox::OutboxError::OtherOutbox { outbox: _outbox, store: _store } }
fn f522(_bytes: usize, _bytes_max: usize) -> treewarden_persistence::outbox::OutboxError { treewarden_persistence::outbox::OutboxError::TooLarge { bytes: _bytes, bytes_max: _bytes_max } }
fn f523(it: treewarden_persistence::outbox::OutboxError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + std::error::Error + std::fmt::Display + std::convert::From<treewarden_persistence::AppendError> + std::convert::From<treewarden_persistence::ReadError> { it }
fn f548(it: treewarden_persistence::standby::StandbyError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + std::error::Error + std::fmt::Display + std::convert::From<treewarden_persistence::storage::StorageError> + std::convert::From<treewarden_persistence::OpenError> { it }
use treewarden_persistence::standby::StoreReplica as _;
fn f549(_0: (impl treewarden_persistence::storage::Storage)) -> std::result::Result<treewarden_persistence::standby::StoreReplica, treewarden_persistence::standby::StandbyError> { <treewarden_persistence::standby::StoreReplica>::open(_0) }
fn f550<'this>(_0: &'this treewarden_persistence::standby::StoreReplica) -> u64 { <treewarden_persistence::standby::StoreReplica>::position(_0) }
fn f551<'this>(_0: &'this treewarden_persistence::standby::StoreReplica) -> treewarden_persistence::storage::Epoch { <treewarden_persistence::standby::StoreReplica>::epoch(_0) }
fn f552(_0: treewarden_persistence::standby::StoreReplica, _1: u64) -> std::result::Result<(), treewarden_persistence::standby::StandbyError> { <treewarden_persistence::standby::StoreReplica>::hand_over(_0, _1) }
fn f553<'this>(_0: &'this treewarden_persistence::standby::StoreReplica) -> std::option::Option<treewarden_persistence::standby::Lag> { <treewarden_persistence::standby::StoreReplica>::lag(_0) }
fn f554<'this>(_0: &'this treewarden_persistence::standby::StoreReplica) -> std::vec::Vec<u8> { <treewarden_persistence::standby::StoreReplica>::ask(_0) }
fn f555<'this>(_0: &'this mut treewarden_persistence::standby::StoreReplica, _1: & [u8]) -> std::result::Result<std::vec::Vec<u8>, treewarden_persistence::standby::StandbyError> { <treewarden_persistence::standby::StoreReplica>::answer(_0, _1) }
fn f556<'this>(_0: &'this mut treewarden_persistence::standby::StoreReplica, _1: & [u8]) -> std::result::Result<(), treewarden_persistence::standby::StandbyError> { <treewarden_persistence::standby::StoreReplica>::take(_0, _1) }
fn f557(it: treewarden_persistence::standby::StoreReplica) -> impl std::marker::Send + std::marker::Unpin + std::fmt::Debug { it }
use treewarden_persistence::storage::AsyncReader as _;
fn f558<'a, This: treewarden_persistence::storage::AsyncReader>(_0: &'a This, _1: &'a treewarden_persistence::storage::FileName, _2: u64, _3: &'a mut [u8]) -> treewarden_persistence::storage::StorageFuture<'a, usize> { <This as treewarden_persistence::storage::AsyncReader>::read(_0, _1, _2, _3) }
use treewarden_persistence::storage::AsyncStorage as _;
fn f559<'this, This: treewarden_persistence::storage::AsyncStorage>(_0: &'this mut This, _1: treewarden_persistence::storage::Epoch) -> treewarden_persistence::storage::StorageFuture<'this, treewarden_persistence::storage::Epoch> { <This as treewarden_persistence::storage::AsyncStorage>::claim(_0, _1) }
fn f560<'this, This: treewarden_persistence::storage::AsyncStorage>(_0: &'this mut This) -> treewarden_persistence::storage::StorageFuture<'this, std::vec::Vec<treewarden_persistence::storage::FileInfo>> { <This as treewarden_persistence::storage::AsyncStorage>::list(_0) }
fn f561<'a, This: treewarden_persistence::storage::AsyncStorage>(_0: &'a mut This, _1: &'a treewarden_persistence::storage::FileName) -> treewarden_persistence::storage::StorageFuture<'a, u64> { <This as treewarden_persistence::storage::AsyncStorage>::create(_0, _1) }
fn f562<'a, This: treewarden_persistence::storage::AsyncStorage>(_0: &'a mut This, _1: &'a treewarden_persistence::storage::FileName, _2: u64, _3: &'a [u8]) -> treewarden_persistence::storage::StorageFuture<'a, ()> { <This as treewarden_persistence::storage::AsyncStorage>::append(_0, _1, _2, _3) }
fn f563<'this, This: treewarden_persistence::storage::AsyncStorage>(_0: &'this mut This) -> treewarden_persistence::storage::StorageFuture<'this, ()> { <This as treewarden_persistence::storage::AsyncStorage>::sync(_0) }
fn f564<'this, This: treewarden_persistence::storage::AsyncStorage>(_0: &'this mut This) -> treewarden_persistence::storage::StorageFuture<'this, ()> { <This as treewarden_persistence::storage::AsyncStorage>::barrier(_0) }
fn f565<'a, This: treewarden_persistence::storage::AsyncStorage>(_0: &'a mut This, _1: &'a treewarden_persistence::storage::FileName, _2: u64) -> treewarden_persistence::storage::StorageFuture<'a, ()> { <This as treewarden_persistence::storage::AsyncStorage>::truncate(_0, _1, _2) }
fn f566<'a, This: treewarden_persistence::storage::AsyncStorage>(_0: &'a mut This, _1: &'a treewarden_persistence::storage::FileName) -> treewarden_persistence::storage::StorageFuture<'a, ()> { <This as treewarden_persistence::storage::AsyncStorage>::remove(_0, _1) }
fn f567<'this, This: treewarden_persistence::storage::AsyncStorage>(_0: &'this mut This) -> treewarden_persistence::storage::StorageFuture<'this, ()> { <This as treewarden_persistence::storage::AsyncStorage>::settle(_0) }
fn f568<'a, This: treewarden_persistence::storage::AsyncStorage>(_0: &'a mut This, _1: &'a treewarden_persistence::storage::DurableEnd) -> treewarden_persistence::storage::StorageFuture<'a, ()> { <This as treewarden_persistence::storage::AsyncStorage>::record_end(_0, _1) }
fn f569<'this, This: treewarden_persistence::storage::AsyncStorage>(_0: &'this mut This) -> treewarden_persistence::storage::StorageFuture<'this, std::option::Option<treewarden_persistence::storage::DurableEnd>> { <This as treewarden_persistence::storage::AsyncStorage>::recorded_end(_0) }
use treewarden_persistence::storage::DurableEnd as _;
fn f570(it: treewarden_persistence::storage::DurableEnd) -> treewarden_persistence::storage::FileName { it.file }
fn f571(it: treewarden_persistence::storage::DurableEnd) -> u64 { it.length }
fn f572(it: treewarden_persistence::storage::DurableEnd) -> u128 { it.log_id }
fn f573(it: treewarden_persistence::storage::DurableEnd) -> treewarden_persistence::storage::Epoch { it.epoch }
fn f574(_0: treewarden_persistence::storage::FileName, _1: u64) -> treewarden_persistence::storage::DurableEnd { <treewarden_persistence::storage::DurableEnd>::new(_0, _1) }
fn f575(_0: treewarden_persistence::storage::DurableEnd, _1: u128, _2: treewarden_persistence::storage::Epoch) -> treewarden_persistence::storage::DurableEnd { <treewarden_persistence::storage::DurableEnd>::written_by(_0, _1, _2) }
fn f576(it: treewarden_persistence::storage::DurableEnd) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
fn f596(_0: treewarden_persistence::storage::Files) -> treewarden_persistence::storage::Files { <treewarden_persistence::storage::Files>::uncached(_0) }
fn f597(_0: treewarden_persistence::storage::Files, _1: u32) -> treewarden_persistence::storage::Files { <treewarden_persistence::storage::Files>::mode(_0, _1) }
fn f600(it: treewarden_persistence::backup::Backup) -> impl std::convert::From<treewarden_persistence::storage::Files> { it }
fn f611(_0: & str, _1: std::option::Option<& str>) -> std::result::Result<std::string::String, treewarden_persistence::storage::StorageError> { <treewarden_persistence::storage::Postgres>::schema_sql(_0, _1) }
async fn f612<'this>(_0: &'this treewarden_persistence::storage::Postgres) -> std::result::Result<std::vec::Vec<std::string::String>, treewarden_persistence::storage::StorageError> { <treewarden_persistence::storage::Postgres>::store_names(_0).await }
fn f613<'this>(_0: &'this treewarden_persistence::storage::Postgres) -> std::result::Result<std::vec::Vec<std::string::String>, treewarden_persistence::storage::StorageError> { <treewarden_persistence::storage::Postgres>::store_names_blocking(_0) }
fn f614<'this>(_0: &'this treewarden_persistence::storage::Postgres) -> std::result::Result<bool, treewarden_persistence::storage::StorageError> { <treewarden_persistence::storage::Postgres>::migrate_blocking(_0) }
fn f615<'this>(_0: &'this treewarden_persistence::storage::Postgres) -> std::result::Result<std::vec::Vec<std::string::String>, treewarden_persistence::storage::StorageError> { <treewarden_persistence::storage::Postgres>::unmigrated_schemas_blocking(_0) }
fn f618(_0: treewarden_persistence::storage::Postgres, _1: (impl std::convert::Into<std::string::String>)) -> treewarden_persistence::storage::Postgres { <treewarden_persistence::storage::Postgres>::store(_0, _1) }
fn f619(_0: treewarden_persistence::storage::Postgres, _1: usize) -> treewarden_persistence::storage::Postgres { <treewarden_persistence::storage::Postgres>::max_connections(_0, _1) }
fn f620(_0: treewarden_persistence::storage::Postgres, _1: std::time::Duration) -> treewarden_persistence::storage::Postgres { <treewarden_persistence::storage::Postgres>::idle_timeout(_0, _1) }
fn f622(_0: treewarden_persistence::storage::Postgres, _1: std::time::Duration) -> treewarden_persistence::storage::Postgres { <treewarden_persistence::storage::Postgres>::retry_timeout(_0, _1) }
fn f624(it: treewarden_persistence::storage::Postgres) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + treewarden_persistence::storage::AsyncStorage + treewarden_persistence::storage::Storage + std::fmt::Debug { it }
fn f626<'this, This: treewarden_persistence::storage::Reader>(_0: &'this This) -> std::option::Option<&'this (dyn treewarden_persistence::storage::AsyncReader)> { <This as treewarden_persistence::storage::Reader>::as_async(_0) }
use treewarden_persistence::storage::Replicas as _;
fn f627<'this, This: treewarden_persistence::storage::Replicas>(_0: &'this This, _1: std::time::Duration) -> treewarden_persistence::storage::StorageFuture<'this, ()> { <This as treewarden_persistence::storage::Replicas>::purge(_0, _1) }
fn f640<'this>(_0: &'this treewarden_persistence::storage::SimulatedDisk, _1: & treewarden_persistence::storage::FileName, _2: std::ops::Range<u64>) -> bool { <treewarden_persistence::storage::SimulatedDisk>::zero(_0, _1, _2) }
fn f641<'this>(_0: &'this treewarden_persistence::storage::SimulatedDisk, _1: & treewarden_persistence::storage::FileName, _2: u64) -> bool { <treewarden_persistence::storage::SimulatedDisk>::truncate(_0, _1, _2) }
fn f642<'this>(_0: &'this treewarden_persistence::storage::SimulatedDisk, _1: & treewarden_persistence::storage::FileName) -> bool { <treewarden_persistence::storage::SimulatedDisk>::delete(_0, _1) }
fn f643<'this>(_0: &'this treewarden_persistence::storage::SimulatedDisk) { <treewarden_persistence::storage::SimulatedDisk>::delete_end(_0) }
fn f658<'this, This: treewarden_persistence::storage::Storage>(_0: &'this This) -> bool { <This as treewarden_persistence::storage::Storage>::is_primary(_0) }
fn f660<'this, This: treewarden_persistence::storage::Storage>(_0: &'this This) -> bool { <This as treewarden_persistence::storage::Storage>::was_settled(_0) }
fn f661<'this, This: treewarden_persistence::storage::Storage>(_0: &'this mut This, _1: & treewarden_persistence::storage::DurableEnd) -> std::result::Result<(), treewarden_persistence::storage::StorageError> { <This as treewarden_persistence::storage::Storage>::record_end(_0, _1) }
fn f662<'this, This: treewarden_persistence::storage::Storage>(_0: &'this mut This) -> std::result::Result<std::option::Option<treewarden_persistence::storage::DurableEnd>, treewarden_persistence::storage::StorageError> { <This as treewarden_persistence::storage::Storage>::recorded_end(_0) }
fn f663<'this, This: treewarden_persistence::storage::Storage>(_0: &'this This) -> bool { <This as treewarden_persistence::storage::Storage>::is_replicated(_0) }
fn f664<'this, This: treewarden_persistence::storage::Storage>(_0: &'this This) -> std::option::Option<std::sync::Arc<(dyn treewarden_persistence::storage::Replicas)>> { <This as treewarden_persistence::storage::Storage>::replicas(_0) }
fn f665<'this, This: treewarden_persistence::storage::Storage>(_0: &'this mut This, _1: & treewarden_persistence::storage::FileName, _2: u64) -> std::result::Result<(), treewarden_persistence::storage::StorageError> { <This as treewarden_persistence::storage::Storage>::release_idle(_0, _1, _2) }
fn f667<'this, This: treewarden_persistence::storage::Storage>(_0: &'this mut This) -> std::option::Option<&'this mut (dyn treewarden_persistence::storage::AsyncStorage)> { <This as treewarden_persistence::storage::Storage>::as_async(_0) }
fn f674(it: treewarden_persistence::storage::StorageError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::error::Error + std::fmt::Display { it }
use treewarden_persistence::storage::StorageFuture as _;
fn f697(_0: treewarden_persistence::AppendError) -> treewarden_persistence::timers::TimersError { treewarden_persistence::timers::TimersError::OtherStore { 0: _0 } }
fn f698(it: treewarden_persistence::timers::TimersError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + std::error::Error + std::fmt::Display + std::convert::From<treewarden_persistence::AppendError> + std::convert::From<treewarden_persistence::ReadError> { it }
