//! What `treewarden_cli` offered, used with the types of then. Written by `tests/released/record`, and never by hand.
use treewarden_cli::certs as _;
use treewarden_cli::certs::Authority as _;
fn f1(_0: & str, _1: u32) -> std::result::Result<treewarden_cli::certs::Authority, treewarden_cli::certs::CertsError> { <treewarden_cli::certs::Authority>::generate(_0, _1) }
fn f2(_0: treewarden_cli::certs::Issued) -> std::result::Result<treewarden_cli::certs::Authority, treewarden_cli::certs::CertsError> { <treewarden_cli::certs::Authority>::from_pem(_0) }
fn f3<'this>(_0: &'this treewarden_cli::certs::Authority) -> &'this treewarden_cli::certs::Issued { <treewarden_cli::certs::Authority>::issued(_0) }
fn f4<'this>(_0: &'this treewarden_cli::certs::Authority, _1: & treewarden_cluster::transport::Identity, _2: u32) -> std::result::Result<treewarden_cli::certs::Issued, treewarden_cli::certs::CertsError> { <treewarden_cli::certs::Authority>::issue(_0, _1, _2) }
fn f5(it: treewarden_cli::certs::Authority) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug { it }
use treewarden_cli::certs::CertsError as _;
fn f6(_0: treewarden_cluster::transport::IdentityError) -> treewarden_cli::certs::CertsError { treewarden_cli::certs::CertsError::Name { 0: _0 } }
fn f7() -> treewarden_cli::certs::CertsError { treewarden_cli::certs::CertsError::ReservedName {  } }
fn f8(_existing: std::string::String, _wanted: std::string::String) -> treewarden_cli::certs::CertsError { treewarden_cli::certs::CertsError::OtherCluster { existing: _existing, wanted: _wanted } }
fn f9(_path: std::path::PathBuf, _source: std::io::Error) -> treewarden_cli::certs::CertsError { treewarden_cli::certs::CertsError::Read { path: _path, source: _source } }
fn f10(_path: std::path::PathBuf, _source: std::io::Error) -> treewarden_cli::certs::CertsError { treewarden_cli::certs::CertsError::Write { path: _path, source: _source } }
fn f11(_0: rcgen::Error) -> treewarden_cli::certs::CertsError { treewarden_cli::certs::CertsError::Issue { 0: _0 } }
fn f12(_0: treewarden_cluster::datagram::KeyError) -> treewarden_cli::certs::CertsError { treewarden_cli::certs::CertsError::Key { 0: _0 } }
fn f13(it: treewarden_cli::certs::CertsError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + std::fmt::Display + std::error::Error { it }
use treewarden_cli::certs::Issued as _;
fn f14(_certificate: std::string::String, _key: std::string::String) -> treewarden_cli::certs::Issued { treewarden_cli::certs::Issued { certificate: _certificate, key: _key } }
fn f15(it: treewarden_cli::certs::Issued) -> std::string::String { it.certificate }
fn f16(it: treewarden_cli::certs::Issued) -> std::string::String { it.key }
fn f17(it: treewarden_cli::certs::Issued) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_cli::certs::Plan as _;
fn f18(_dir: std::path::PathBuf, _cluster: std::option::Option<std::string::String>, _nodes: std::vec::Vec<std::string::String>, _days: u32) -> treewarden_cli::certs::Plan { treewarden_cli::certs::Plan { dir: _dir, cluster: _cluster, nodes: _nodes, days: _days } }
fn f19(it: treewarden_cli::certs::Plan) -> std::path::PathBuf { it.dir }
fn f20(it: treewarden_cli::certs::Plan) -> std::option::Option<std::string::String> { it.cluster }
fn f21(it: treewarden_cli::certs::Plan) -> std::vec::Vec<std::string::String> { it.nodes }
fn f22(it: treewarden_cli::certs::Plan) -> u32 { it.days }
fn f23(it: treewarden_cli::certs::Plan) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_cli::certs::write as _;
fn f24(_0: & treewarden_cli::certs::Plan) -> std::result::Result<std::vec::Vec<std::path::PathBuf>, treewarden_cli::certs::CertsError> { treewarden_cli::certs::write(_0) }
use treewarden_cli::member as _;
use treewarden_cli::member::MemberError as _;
fn f25(_0: treewarden_cluster::node::NodeFileError) -> treewarden_cli::member::MemberError { treewarden_cli::member::MemberError::File { 0: _0 } }
fn f26(_path: std::path::PathBuf, _source: std::io::Error) -> treewarden_cli::member::MemberError { treewarden_cli::member::MemberError::KeyFile { path: _path, source: _source } }
fn f27(_path: std::path::PathBuf, _source: treewarden_cluster::datagram::KeyError) -> treewarden_cli::member::MemberError { treewarden_cli::member::MemberError::Key { path: _path, source: _source } }
fn f28(_0: treewarden_cluster::agent::AgentError) -> treewarden_cli::member::MemberError { treewarden_cli::member::MemberError::Agent { 0: _0 } }
fn f29(_0: std::io::Error) -> treewarden_cli::member::MemberError { treewarden_cli::member::MemberError::System { 0: _0 } }
fn f30(_0: std::io::Error) -> treewarden_cli::member::MemberError { treewarden_cli::member::MemberError::Output { 0: _0 } }
fn f31(it: treewarden_cli::member::MemberError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + std::fmt::Display + std::error::Error { it }
use treewarden_cli::member::Plan as _;
fn f32(_node: std::string::String, _cluster: std::string::String, _bind: std::net::SocketAddr, _advertise: std::option::Option<std::net::SocketAddr>, _seeds: std::vec::Vec<treewarden_cluster::agent::Seed>, _key: std::option::Option<std::path::PathBuf>, _preset: treewarden_cluster::agent::Preset) -> treewarden_cli::member::Plan { treewarden_cli::member::Plan { node: _node, cluster: _cluster, bind: _bind, advertise: _advertise, seeds: _seeds, key: _key, preset: _preset } }
fn f33(it: treewarden_cli::member::Plan) -> std::string::String { it.node }
fn f34(it: treewarden_cli::member::Plan) -> std::string::String { it.cluster }
fn f35(it: treewarden_cli::member::Plan) -> std::net::SocketAddr { it.bind }
fn f36(it: treewarden_cli::member::Plan) -> std::option::Option<std::net::SocketAddr> { it.advertise }
fn f37(it: treewarden_cli::member::Plan) -> std::vec::Vec<treewarden_cluster::agent::Seed> { it.seeds }
fn f38(it: treewarden_cli::member::Plan) -> std::option::Option<std::path::PathBuf> { it.key }
fn f39(it: treewarden_cli::member::Plan) -> treewarden_cluster::agent::Preset { it.preset }
fn f40(_0: treewarden_cli::member::Plan) -> std::result::Result<treewarden_cluster::agent::AgentConfig, treewarden_cli::member::MemberError> { <treewarden_cli::member::Plan>::into_config(_0) }
fn f41(it: treewarden_cli::member::Plan) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug { it }
use treewarden_cli::member::config_from_file as _;
fn f42(_0: & std::path::Path) -> std::result::Result<treewarden_cluster::agent::AgentConfig, treewarden_cli::member::MemberError> { treewarden_cli::member::config_from_file(_0) }
use treewarden_cli::member::run as _;
fn f43(_0: treewarden_cluster::agent::AgentConfig, _1: & mut (impl std::io::Write)) -> std::result::Result<(), treewarden_cli::member::MemberError> { treewarden_cli::member::run(_0, _1) }
