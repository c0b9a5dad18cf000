//! What `treewarden_certs` offered, used with the types of then. Written by `tests/released/record`, and never by hand.
use treewarden_certs::Authority as _;
fn f1(_0: & str, _1: u32) -> std::result::Result<treewarden_certs::Authority, treewarden_certs::CertsError> { <treewarden_certs::Authority>::generate(_0, _1) }
fn f2(_0: treewarden_certs::Issued) -> std::result::Result<treewarden_certs::Authority, treewarden_certs::CertsError> { <treewarden_certs::Authority>::from_pem(_0) }
fn f3<'this>(_0: &'this treewarden_certs::Authority) -> &'this treewarden_certs::Issued { <treewarden_certs::Authority>::issued(_0) }
fn f4<'this>(_0: &'this treewarden_certs::Authority, _1: & treewarden_cluster::transport::Identity, _2: u32) -> std::result::Result<treewarden_certs::Issued, treewarden_certs::CertsError> { <treewarden_certs::Authority>::issue(_0, _1, _2) }
fn f5(it: treewarden_certs::Authority) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug { it }
use treewarden_certs::CertsError as _;
fn f6(_0: treewarden_cluster::transport::IdentityError) -> treewarden_certs::CertsError { treewarden_certs::CertsError::Name { 0: _0 } }
fn f7() -> treewarden_certs::CertsError { treewarden_certs::CertsError::ReservedName {  } }
fn f8(_existing: std::string::String, _wanted: std::string::String) -> treewarden_certs::CertsError { treewarden_certs::CertsError::OtherCluster { existing: _existing, wanted: _wanted } }
fn f9(_path: std::path::PathBuf, _source: std::io::Error) -> treewarden_certs::CertsError { treewarden_certs::CertsError::Read { path: _path, source: _source } }
fn f10(_path: std::path::PathBuf, _source: std::io::Error) -> treewarden_certs::CertsError { treewarden_certs::CertsError::Write { path: _path, source: _source } }
fn f11(_0: treewarden_cluster::transport::CredentialsError) -> treewarden_certs::CertsError { treewarden_certs::CertsError::Unusable { 0: _0 } }
fn f12() -> treewarden_certs::CertsError { treewarden_certs::CertsError::KeyForm {  } }
fn f13() -> treewarden_certs::CertsError { treewarden_certs::CertsError::OtherKey {  } }
fn f14(_0: rcgen::Error) -> treewarden_certs::CertsError { treewarden_certs::CertsError::Issue { 0: _0 } }
fn f15(_0: treewarden_cluster::datagram::KeyError) -> treewarden_certs::CertsError { treewarden_certs::CertsError::Key { 0: _0 } }
fn f16<'this>(_0: &'this treewarden_certs::CertsError) -> bool { <treewarden_certs::CertsError>::is_of_input(_0) }
fn f17(it: treewarden_certs::CertsError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + std::error::Error + std::fmt::Display { it }
use treewarden_certs::Issued as _;
fn f18(_certificate: std::string::String, _key: std::string::String) -> treewarden_certs::Issued { treewarden_certs::Issued { certificate: _certificate, key: _key } }
fn f19(it: treewarden_certs::Issued) -> std::string::String { it.certificate }
fn f20(it: treewarden_certs::Issued) -> std::string::String { it.key }
fn f21(it: treewarden_certs::Issued) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_certs::Plan as _;
fn f22(_dir: std::path::PathBuf, _cluster: std::option::Option<std::string::String>, _nodes: std::vec::Vec<std::string::String>, _days: u32) -> treewarden_certs::Plan { treewarden_certs::Plan { dir: _dir, cluster: _cluster, nodes: _nodes, days: _days } }
fn f23(it: treewarden_certs::Plan) -> std::path::PathBuf { it.dir }
fn f24(it: treewarden_certs::Plan) -> std::option::Option<std::string::String> { it.cluster }
fn f25(it: treewarden_certs::Plan) -> std::vec::Vec<std::string::String> { it.nodes }
fn f26(it: treewarden_certs::Plan) -> u32 { it.days }
fn f27(it: treewarden_certs::Plan) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_certs::write as _;
fn f28(_0: & treewarden_certs::Plan) -> std::result::Result<std::vec::Vec<std::path::PathBuf>, treewarden_certs::CertsError> { treewarden_certs::write(_0) }
