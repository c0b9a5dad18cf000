//! What `treewarden_dev` offered, used with the types of then. Written by `tests/released/record`, and never by hand.
use treewarden_dev::DevError as _;
fn f1(_path: std::path::PathBuf, _error: std::io::Error) -> treewarden_dev::DevError { treewarden_dev::DevError::Dir { path: _path, error: _error } }
fn f2(_0: std::path::PathBuf) -> treewarden_dev::DevError { treewarden_dev::DevError::InUse { 0: _0 } }
fn f3(_0: u16) -> treewarden_dev::DevError { treewarden_dev::DevError::NoPort { 0: _0 } }
fn f4(_program: std::ffi::os_str::OsString, _error: std::io::Error) -> treewarden_dev::DevError { treewarden_dev::DevError::Spawn { program: _program, error: _error } }
fn f5(_0: usize) -> treewarden_dev::DevError { treewarden_dev::DevError::NodeCount { 0: _0 } }
fn f6() -> treewarden_dev::DevError { treewarden_dev::DevError::TooFewNodes {  } }
fn f7(_0: std::path::PathBuf) -> treewarden_dev::DevError { treewarden_dev::DevError::DatabaseInFile { 0: _0 } }
fn f8() -> treewarden_dev::DevError { treewarden_dev::DevError::DatabaseInShell {  } }
fn f9() -> treewarden_dev::DevError { treewarden_dev::DevError::AllExited {  } }
fn f10(_0: std::io::Error) -> treewarden_dev::DevError { treewarden_dev::DevError::Io { 0: _0 } }
fn f11<'this>(_0: &'this treewarden_dev::DevError) -> bool { <treewarden_dev::DevError>::is_invalid_input(_0) }
fn f12(it: treewarden_dev::DevError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + std::error::Error + std::fmt::Display + std::convert::From<std::io::Error> { it }
use treewarden_dev::LocalCluster as _;
fn f13(_0: (impl std::convert::Into<std::ffi::os_str::OsString>)) -> treewarden_dev::LocalCluster { <treewarden_dev::LocalCluster>::new(_0) }
fn f14(_0: treewarden_dev::LocalCluster, _1: (impl std::iter::IntoIterator<Item = (impl std::convert::Into<std::ffi::os_str::OsString>)>)) -> treewarden_dev::LocalCluster { <treewarden_dev::LocalCluster>::args(_0, _1) }
fn f15(_0: treewarden_dev::LocalCluster, _1: usize) -> treewarden_dev::LocalCluster { <treewarden_dev::LocalCluster>::nodes(_0, _1) }
fn f16(_0: treewarden_dev::LocalCluster, _1: treewarden_dev::Storage) -> treewarden_dev::LocalCluster { <treewarden_dev::LocalCluster>::storage(_0, _1) }
fn f17(_0: treewarden_dev::LocalCluster, _1: bool) -> treewarden_dev::LocalCluster { <treewarden_dev::LocalCluster>::input(_0, _1) }
fn f18(_0: treewarden_dev::LocalCluster, _1: (impl std::convert::Into<std::path::PathBuf>)) -> treewarden_dev::LocalCluster { <treewarden_dev::LocalCluster>::dir(_0, _1) }
fn f19(_0: treewarden_dev::LocalCluster, _1: u16) -> treewarden_dev::LocalCluster { <treewarden_dev::LocalCluster>::port(_0, _1) }
fn f20(_0: treewarden_dev::LocalCluster) -> std::result::Result<(), treewarden_dev::DevError> { <treewarden_dev::LocalCluster>::run(_0) }
fn f21(it: treewarden_dev::LocalCluster) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_dev::NODES_MAX as _;
fn f22() -> usize { treewarden_dev::NODES_MAX }
use treewarden_dev::Storage as _;
fn f23() -> treewarden_dev::Storage { treewarden_dev::Storage::None {  } }
fn f24() -> treewarden_dev::Storage { treewarden_dev::Storage::Voters {  } }
fn f25(_0: std::ffi::os_str::OsString) -> treewarden_dev::Storage { treewarden_dev::Storage::Postgres { 0: _0 } }
fn f26(it: treewarden_dev::Storage) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
