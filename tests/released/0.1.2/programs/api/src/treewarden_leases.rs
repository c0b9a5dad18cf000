//! What `treewarden_leases` offered, used with the types of then. Written by `tests/released/record`, and never by hand.
fn f15(it: treewarden_leases::SettingError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::error::Error + std::fmt::Display { it }
fn f19<'this, This: treewarden_leases::conformance::Subject>(_0: &'this This) -> std::time::Duration { <This as treewarden_leases::conformance::Subject>::ttl_max(_0) }
use treewarden_leases::consul::TTL_MAX as _;
fn f30() -> std::time::Duration { treewarden_leases::consul::TTL_MAX }
