//! What `treewarden_leases` offered, used with the types of then. Written by `tests/released/record`, and never by hand.
use treewarden_leases::Access as _;
fn f1(_0: (impl std::convert::Into<std::string::String>)) -> treewarden_leases::Access { <treewarden_leases::Access>::at(_0) }
fn f2(_0: treewarden_leases::Access, _1: (impl std::convert::Into<std::path::PathBuf>)) -> treewarden_leases::Access { <treewarden_leases::Access>::authorities(_0, _1) }
fn f3(_0: treewarden_leases::Access, _1: (impl std::convert::Into<std::path::PathBuf>), _2: (impl std::convert::Into<std::path::PathBuf>)) -> treewarden_leases::Access { <treewarden_leases::Access>::certificate(_0, _1, _2) }
fn f4(_0: treewarden_leases::Access, _1: (impl std::convert::Into<std::string::String>), _2: (impl std::convert::Into<std::string::String>)) -> treewarden_leases::Access { <treewarden_leases::Access>::password(_0, _1, _2) }
fn f5(_0: treewarden_leases::Access, _1: (impl std::convert::Into<std::string::String>)) -> treewarden_leases::Access { <treewarden_leases::Access>::token(_0, _1) }
fn f6(_0: treewarden_leases::Access, _1: (impl std::convert::Into<std::path::PathBuf>)) -> treewarden_leases::Access { <treewarden_leases::Access>::token_file(_0, _1) }
fn f7(it: treewarden_leases::Access) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_leases::Held as _;
fn f8<'this>(_0: &'this treewarden_leases::Held) -> treewarden::lease::Token { <treewarden_leases::Held>::token(_0) }
fn f9<'this>(_0: &'this treewarden_leases::Held) -> bool { <treewarden_leases::Held>::is_held(_0) }
async fn f10<'this>(_0: &'this treewarden_leases::Held) -> treewarden_leases::hold::End { <treewarden_leases::Held>::ended(_0).await }
fn f11<'this>(_0: &'this treewarden_leases::Held) -> std::time::Duration { <treewarden_leases::Held>::time_left(_0) }
async fn f12<'this>(_0: &'this treewarden_leases::Held) { <treewarden_leases::Held>::lapsed(_0).await }
async fn f13(_0: treewarden_leases::Held) -> std::result::Result<(), treewarden::lease::LeaseError> { <treewarden_leases::Held>::release(_0).await }
fn f14(it: treewarden_leases::Held) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug { it }
use treewarden_leases::SettingError as _;
fn f15(it: treewarden_leases::SettingError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::fmt::Display + std::error::Error { it }
use treewarden_leases::TOKENS_FROM as _;
fn f16() -> u64 { treewarden_leases::TOKENS_FROM }
use treewarden_leases::conformance as _;
use treewarden_leases::conformance::Subject as _;
fn f17<'this, This: treewarden_leases::conformance::Subject>(_0: &'this This) -> std::sync::Arc<(dyn treewarden::lease::Lease)> { <This as treewarden_leases::conformance::Subject>::client(_0) }
fn f18<'this, This: treewarden_leases::conformance::Subject>(_0: &'this This) -> std::time::Duration { <This as treewarden_leases::conformance::Subject>::ttl(_0) }
fn f19<'this, This: treewarden_leases::conformance::Subject>(_0: &'this This) -> std::time::Duration { <This as treewarden_leases::conformance::Subject>::slack(_0) }
fn f20<'this, This: treewarden_leases::conformance::Subject>(_0: &'this This, _1: std::time::Duration) -> std::pin::Pin<std::boxed::Box<(dyn std::future::Future<Output = ()> + std::marker::Send + '_)>> { <This as treewarden_leases::conformance::Subject>::pass(_0, _1) }
fn f21<'this, This: treewarden_leases::conformance::Subject>(_0: &'this This) -> bool { <This as treewarden_leases::conformance::Subject>::is_clock_moved(_0) }
fn f22<'this, This: treewarden_leases::conformance::Subject>(_0: &'this This, _1: bool) -> std::pin::Pin<std::boxed::Box<(dyn std::future::Future<Output = bool> + std::marker::Send + '_)>> { <This as treewarden_leases::conformance::Subject>::set_running(_0, _1) }
fn f23<'s, This: treewarden_leases::conformance::Subject>(_0: &'s This, _1: &'s str) -> std::pin::Pin<std::boxed::Box<(dyn std::future::Future<Output = bool> + std::marker::Send + 's)>> { <This as treewarden_leases::conformance::Subject>::delete(_0, _1) }
use treewarden_leases::conformance::run as _;
async fn f24(_0: & (dyn treewarden_leases::conformance::Subject)) { treewarden_leases::conformance::run(_0).await }
use treewarden_leases::consul as _;
use treewarden_leases::consul::Consul as _;
fn f25(_0: treewarden_leases::consul::Consul, _1: (impl std::convert::Into<std::string::String>)) -> treewarden_leases::consul::Consul { <treewarden_leases::consul::Consul>::prefix(_0, _1) }
fn f26(_0: treewarden_leases::consul::Consul, _1: u64) -> treewarden_leases::consul::Consul { <treewarden_leases::consul::Consul>::tokens_from(_0, _1) }
fn f27(_0: treewarden_leases::Access) -> std::result::Result<treewarden_leases::consul::Consul, treewarden_leases::SettingError> { <treewarden_leases::consul::Consul>::new(_0) }
fn f28(it: treewarden_leases::consul::Consul) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + treewarden::lease::Lease { it }
use treewarden_leases::etcd as _;
use treewarden_leases::etcd::Etcd as _;
fn f29(_0: treewarden_leases::etcd::Etcd, _1: (impl std::convert::Into<std::string::String>)) -> treewarden_leases::etcd::Etcd { <treewarden_leases::etcd::Etcd>::prefix(_0, _1) }
fn f30(_0: treewarden_leases::etcd::Etcd, _1: u64) -> treewarden_leases::etcd::Etcd { <treewarden_leases::etcd::Etcd>::tokens_from(_0, _1) }
fn f31(_0: treewarden_leases::Access) -> std::result::Result<treewarden_leases::etcd::Etcd, treewarden_leases::SettingError> { <treewarden_leases::etcd::Etcd>::new(_0) }
fn f32(it: treewarden_leases::etcd::Etcd) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + treewarden::lease::Lease { it }
use treewarden_leases::hold as _;
use treewarden_leases::hold as _;
async fn f33(_0: std::sync::Arc<(dyn treewarden::lease::Lease)>, _1: (impl std::convert::Into<std::string::String>), _2: (impl std::convert::Into<std::string::String>), _3: std::time::Duration) -> treewarden_leases::Held { treewarden_leases::hold(_0, _1, _2, _3).await }
use treewarden_leases::hold::End as _;
fn f34() -> treewarden_leases::hold::End { treewarden_leases::hold::End::NotRenewed {  } }
fn f35() -> treewarden_leases::hold::End { treewarden_leases::hold::End::Lost {  } }
fn f36(it: treewarden_leases::hold::End) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::fmt::Display { it }
use treewarden_leases::hold::Held as _;
use treewarden_leases::hold::hold as _;
use treewarden_leases::kubernetes as _;
use treewarden_leases::kubernetes::Kubernetes as _;
fn f37(_0: treewarden_leases::Access, _1: (impl std::convert::Into<std::string::String>)) -> std::result::Result<treewarden_leases::kubernetes::Kubernetes, treewarden_leases::SettingError> { <treewarden_leases::kubernetes::Kubernetes>::new(_0, _1) }
fn f38() -> std::result::Result<treewarden_leases::kubernetes::Kubernetes, treewarden_leases::SettingError> { <treewarden_leases::kubernetes::Kubernetes>::in_cluster() }
fn f39(_0: treewarden_leases::kubernetes::Kubernetes, _1: (impl std::convert::Into<std::string::String>)) -> std::result::Result<treewarden_leases::kubernetes::Kubernetes, treewarden_leases::SettingError> { <treewarden_leases::kubernetes::Kubernetes>::prefix(_0, _1) }
fn f40(_0: treewarden_leases::kubernetes::Kubernetes, _1: u64) -> treewarden_leases::kubernetes::Kubernetes { <treewarden_leases::kubernetes::Kubernetes>::tokens_from(_0, _1) }
fn f41(it: treewarden_leases::kubernetes::Kubernetes) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + treewarden::lease::Lease { it }
use treewarden_leases::limits as _;
use treewarden_leases::limits::NAME_MAX as _;
fn f42() -> usize { treewarden_leases::limits::NAME_MAX }
use treewarden_leases::limits::OWNER_MAX as _;
fn f43() -> usize { treewarden_leases::limits::OWNER_MAX }
use treewarden_leases::limits::TTL_MAX as _;
fn f44() -> std::time::Duration { treewarden_leases::limits::TTL_MAX }
use treewarden_leases::memory as _;
use treewarden_leases::memory::Memory as _;
fn f45() -> treewarden_leases::memory::Memory { <treewarden_leases::memory::Memory>::new() }
fn f46<'this>(_0: &'this treewarden_leases::memory::Memory, _1: & str) { <treewarden_leases::memory::Memory>::end(_0, _1) }
fn f47<'this>(_0: &'this treewarden_leases::memory::Memory, _1: bool) { <treewarden_leases::memory::Memory>::set_available(_0, _1) }
fn f48<'this>(_0: &'this treewarden_leases::memory::Memory, _1: & str) -> std::option::Option<(std::string::String,treewarden::lease::Token,)> { <treewarden_leases::memory::Memory>::owner(_0, _1) }
fn f49(it: treewarden_leases::memory::Memory) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::default::Default + treewarden::lease::Lease + std::fmt::Debug { it }
use treewarden_leases::postgres as _;
use treewarden_leases::postgres::Postgres as _;
fn f50(_0: & str) -> std::result::Result<treewarden_leases::postgres::Postgres, treewarden_leases::SettingError> { <treewarden_leases::postgres::Postgres>::new(_0) }
fn f51(_0: treewarden_leases::postgres::Postgres, _1: & str) -> std::result::Result<treewarden_leases::postgres::Postgres, treewarden_leases::SettingError> { <treewarden_leases::postgres::Postgres>::schema(_0, _1) }
fn f52(it: treewarden_leases::postgres::Postgres) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + treewarden::lease::Lease { it }
use treewarden_leases::postgres::setup as _;
fn f53(_0: & str) -> std::result::Result<std::string::String, treewarden_leases::SettingError> { treewarden_leases::postgres::setup(_0) }
use treewarden_leases::zookeeper as _;
use treewarden_leases::zookeeper::ZooKeeper as _;
fn f54(_0: treewarden_leases::Access) -> std::result::Result<treewarden_leases::zookeeper::ZooKeeper, treewarden_leases::SettingError> { <treewarden_leases::zookeeper::ZooKeeper>::new(_0) }
fn f55(_0: treewarden_leases::zookeeper::ZooKeeper, _1: (impl std::convert::Into<std::string::String>)) -> std::result::Result<treewarden_leases::zookeeper::ZooKeeper, treewarden_leases::SettingError> { <treewarden_leases::zookeeper::ZooKeeper>::folder(_0, _1) }
fn f56(_0: treewarden_leases::zookeeper::ZooKeeper, _1: u64) -> treewarden_leases::zookeeper::ZooKeeper { <treewarden_leases::zookeeper::ZooKeeper>::tokens_from(_0, _1) }
fn f57(it: treewarden_leases::zookeeper::ZooKeeper) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + treewarden::lease::Lease { it }
