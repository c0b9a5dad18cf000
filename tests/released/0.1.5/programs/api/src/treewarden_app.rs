//! What `treewarden_app` offered, used with the types of then. Written by `tests/released/record`, and never by hand.
fn f45<'this, E: treewarden_app::DurableEntity>(_0: &'this mut treewarden_app::App, _1: & treewarden_app::Entities<E>, _2: (impl std::convert::Into<treewarden_app::ReadModelOptions>), _3: (impl treewarden_app::FeedHandler<E::Key, E::Event>)) -> std::result::Result<treewarden_app::ReadModel, treewarden_app::AppError> { <treewarden_app::App>::feed::<E>(_0, _1, _2, _3) }
fn f46<'this, E: treewarden_app::DurableEntity + serde::ser::Serialize>(_0: &'this mut treewarden_app::App, _1: & treewarden_app::Entities<E>, _2: (impl std::convert::Into<treewarden_app::ReadModelOptions>), _3: & treewarden_app::PostgresTarget) -> std::result::Result<treewarden_app::ReadModel, treewarden_app::AppError> { <treewarden_app::App>::export::<E>(_0, _1, _2, _3) }
fn f47<'this, E: treewarden_app::DurableEntity<Event: serde::ser::Serialize>>(_0: &'this mut treewarden_app::App, _1: & treewarden_app::Entities<E>, _2: (impl std::convert::Into<treewarden_app::ReadModelOptions>), _3: & treewarden_app::PostgresTarget) -> std::result::Result<treewarden_app::ReadModel, treewarden_app::AppError> { <treewarden_app::App>::export_events::<E>(_0, _1, _2, _3) }
fn f48<'this, E: treewarden_app::DurableEntity, Row: treewarden::Stored + serde::ser::Serialize>(_0: &'this mut treewarden_app::App, _1: & treewarden_app::View<E, Row>, _2: (impl std::convert::Into<treewarden_app::ReadModelOptions>), _3: & treewarden_app::PostgresTarget) -> std::result::Result<treewarden_app::ReadModel, treewarden_app::AppError> { <treewarden_app::App>::export_view::<E, Row>(_0, _1, _2, _3) }
fn f51<'this>(_0: &'this mut treewarden_app::App, _1: treewarden_app::SqlInbox) -> std::result::Result<treewarden_app::SqlSender, treewarden_app::AppError> { <treewarden_app::App>::sql_inbox(_0, _1) }
fn f57<'this>(_0: &'this mut treewarden_app::App, _1: & str, _2: u32) -> std::result::Result<(), treewarden_app::AppError> { <treewarden_app::App>::bulk_shared(_0, _1, _2) }
fn f138<E: treewarden_app::DurableEntity, R: >(_0: treewarden_app::Call<E, R>) -> treewarden_app::Call<E, R> where E: , R:  { <treewarden_app::Call<E, R>>::never_reused(_0) }
use treewarden_app::EntityChange as _;
fn f215<Key: , Event: >(it: treewarden_app::EntityChange<Key, Event>) -> Key { it.key }
fn f216<Key: , Event: >(it: treewarden_app::EntityChange<Key, Event>) -> u64 { it.sequence }
fn f217<Key: , Event: >(it: treewarden_app::EntityChange<Key, Event>) -> std::option::Option<std::time::SystemTime> { it.committed_at }
fn f218<Key: , Event: >(it: treewarden_app::EntityChange<Key, Event>) -> std::option::Option<Event> { it.event }
fn f219<Key: , Event: >(it: treewarden_app::EntityChange<Key, Event>) -> impl std::marker::Send where Key: std::marker::Send, Event: std::marker::Send, Key: , Event:  { it }
fn f220<Key: , Event: >(it: treewarden_app::EntityChange<Key, Event>) -> impl std::marker::Sync where Key: std::marker::Sync, Event: std::marker::Sync, Key: , Event:  { it }
fn f221<Key: , Event: >(it: treewarden_app::EntityChange<Key, Event>) -> impl std::marker::Unpin where Key: std::marker::Unpin, Event: std::marker::Unpin, Key: , Event:  { it }
fn f222<Key: std::clone::Clone, Event: std::clone::Clone>(it: treewarden_app::EntityChange<Key, Event>) -> impl std::clone::Clone where Key: , Event:  { it }
fn f223<Key: std::fmt::Debug, Event: std::fmt::Debug>(it: treewarden_app::EntityChange<Key, Event>) -> impl std::fmt::Debug where Key: , Event:  { it }
fn f224<Key: std::cmp::PartialEq, Event: std::cmp::PartialEq>(it: treewarden_app::EntityChange<Key, Event>) -> impl std::cmp::PartialEq where Key: , Event:  { it }
fn f225<Key: std::cmp::Eq, Event: std::cmp::Eq>(it: treewarden_app::EntityChange<Key, Event>) -> impl std::cmp::Eq where Key: , Event:  { it }
use treewarden_app::FeedHandler as _;
fn f236<Key: , Event: , This: treewarden_app::FeedHandler<Key, Event>>(_0: This, _1: std::vec::Vec<treewarden_app::EntityChange<Key, Event>>) -> (impl std::future::Future<Output = std::result::Result<(), treewarden_runtime::Failure>> + std::marker::Send) { <This as treewarden_app::FeedHandler<Key, Event>>::handle(_0, _1) }
fn f324<'this, This: treewarden_app::PostgresReadModel>(_0: &'this This, _1: & tokio_postgres::Transaction<'_>, _2: treewarden_app::EntityChange<<This::Entity as treewarden_app::DurableEntity>::Key, <This::Entity as treewarden_app::DurableEntity>::Event>) -> (impl std::future::Future<Output = std::result::Result<(), treewarden_runtime::Failure>> + std::marker::Send) { <This as treewarden_app::PostgresReadModel>::apply_change(_0, _1, _2) }
fn f326<'this, This: treewarden_app::PostgresReadModel>(_0: &'this This, _1: & tokio_postgres::Transaction<'_>, _2: & str) -> (impl std::future::Future<Output = std::result::Result<(), treewarden_runtime::Failure>> + std::marker::Send) { <This as treewarden_app::PostgresReadModel>::delete_unparsed(_0, _1, _2) }
fn f340(it: treewarden_app::ProgressError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::fmt::Display + std::error::Error { it }
use treewarden_app::SqlInbox as _;
fn f412(_0: & treewarden_app::PostgresTarget) -> treewarden_app::SqlInbox { <treewarden_app::SqlInbox>::new(_0) }
fn f413(_0: treewarden_app::SqlInbox, _1: (impl std::convert::Into<std::string::String>)) -> treewarden_app::SqlInbox { <treewarden_app::SqlInbox>::schema(_0, _1) }
fn f414<E: treewarden_app::DurableEntity>(_0: treewarden_app::SqlInbox, _1: & treewarden_app::Entities<E>, _2: & str) -> treewarden_app::SqlInbox { <treewarden_app::SqlInbox>::expose::<E>(_0, _1, _2) }
fn f415(it: treewarden_app::SqlInbox) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug { it }
use treewarden_app::SqlMessage as _;
fn f416(_0: treewarden_app::SqlMessage, _1: std::time::SystemTime) -> treewarden_app::SqlMessage { <treewarden_app::SqlMessage>::at(_0, _1) }
fn f417<'this>(_0: &'this treewarden_app::SqlMessage) -> &'static str { <treewarden_app::SqlMessage>::statement(_0) }
fn f418<'this>(_0: &'this treewarden_app::SqlMessage) -> [&'this str; 5] { <treewarden_app::SqlMessage>::parameters(_0) }
fn f419(it: treewarden_app::SqlMessage) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_app::SqlSender as _;
fn f420<'this, E: treewarden_app::DurableEntity>(_0: &'this treewarden_app::SqlSender, _1: treewarden_app::Call<E, ()>) -> std::result::Result<treewarden_app::SqlMessage, treewarden_app::CallError> { <treewarden_app::SqlSender>::message::<E>(_0, _1) }
fn f421(it: treewarden_app::SqlSender) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
