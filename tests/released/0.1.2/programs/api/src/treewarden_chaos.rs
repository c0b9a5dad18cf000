//! What `treewarden_chaos` offered, used with the types of then. Written by `tests/released/record`, and never by hand.
fn f3(it: treewarden_chaos::BeginError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::error::Error + std::fmt::Display { it }
fn f33(it: treewarden_chaos::FieldError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::error::Error + std::fmt::Display { it }
fn f43(it: treewarden_chaos::MonkeyError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::error::Error + std::fmt::Display { it }
fn f52(it: treewarden_chaos::SettingsError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::error::Error + std::fmt::Display { it }
fn f56(it: treewarden_chaos::WindowError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::error::Error + std::fmt::Display { it }
fn f70(it: treewarden_chaos::experiment::FileError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + std::error::Error + std::fmt::Display { it }
fn f111(it: treewarden_chaos::experiment::RunError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::error::Error + std::fmt::Display { it }
use treewarden_chaos::experiment::register_reports as _;
fn f116(_0: & treewarden_runtime::System, _1: (impl std::convert::Into<std::path::PathBuf>)) { treewarden_chaos::experiment::register_reports(_0, _1) }
