//! What `treewarden_operate` offered, used with the types of then. Written by `tests/released/record`, and never by hand.
fn f42(it: treewarden_operate::Finding) -> std::option::Option<std::string::String> { it.command }
fn f80<'this>(_0: &'this treewarden_operate::Listen) -> std::io::Result<()> { <treewarden_operate::Listen>::check(_0) }
use treewarden_operate::address as _;
use treewarden_operate::address::deserialize as _;
fn f171<'de, D: serde::de::Deserializer<'de>>(_0: D) -> std::result::Result<std::net::SocketAddr, D::Error> { treewarden_operate::address::deserialize::<D>(_0) }
use treewarden_operate::address::parse as _;
fn f172(_0: & str) -> std::result::Result<std::net::SocketAddr, std::string::String> { treewarden_operate::address::parse(_0) }
use treewarden_operate::address::serialize as _;
fn f173<S: serde::ser::Serializer>(_0: & std::net::SocketAddr, _1: S) -> std::result::Result<S::Ok, S::Error> { treewarden_operate::address::serialize::<S>(_0, _1) }
use treewarden_operate::report_progress as _;
fn f374(_0: (impl std::convert::Into<std::string::String>)) { treewarden_operate::report_progress(_0) }
