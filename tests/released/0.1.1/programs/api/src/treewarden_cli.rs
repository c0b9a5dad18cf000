//! What `treewarden_cli` offered, used with the types of then. Written by `tests/released/record`, and never by hand.
use treewarden_cli::act as _;
use treewarden_cli::act::Act as _;
fn f1(it: treewarden_cli::act::Act) -> std::string::String { it.addr }
fn f2(it: treewarden_cli::act::Act) -> std::string::String { it.path }
fn f3(it: treewarden_cli::act::Act) -> std::option::Option<std::string::String> { it.verb }
fn f4(it: treewarden_cli::act::Act) -> std::option::Option<std::string::String> { it.value }
fn f5(it: treewarden_cli::act::Act) -> std::string::String { it.by }
fn f6(it: treewarden_cli::act::Act) -> bool { it.is_confirmed }
fn f7(_0: (impl std::convert::Into<std::string::String>)) -> treewarden_cli::act::Act { <treewarden_cli::act::Act>::new(_0) }
fn f8(it: treewarden_cli::act::Act) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_cli::act::ActError as _;
fn f9(_addr: std::string::String, _why: std::string::String) -> treewarden_cli::act::ActError { treewarden_cli::act::ActError::Away { addr: _addr, why: _why } }
fn f10(_0: std::io::Error) -> treewarden_cli::act::ActError { treewarden_cli::act::ActError::Lost { 0: _0 } }
fn f11(_0: std::string::String) -> treewarden_cli::act::ActError { treewarden_cli::act::ActError::Usage { 0: _0 } }
fn f12(_0: std::string::String) -> treewarden_cli::act::ActError { treewarden_cli::act::ActError::Refused { 0: _0 } }
fn f13() -> treewarden_cli::act::ActError { treewarden_cli::act::ActError::Unconfirmed {  } }
fn f14(_0: std::io::Error) -> treewarden_cli::act::ActError { treewarden_cli::act::ActError::Terminal { 0: _0 } }
fn f15<'this>(_0: &'this treewarden_cli::act::ActError) -> bool { <treewarden_cli::act::ActError>::is_usage(_0) }
fn f16(it: treewarden_cli::act::ActError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + std::fmt::Display + std::error::Error { it }
use treewarden_cli::act::run as _;
fn f17(_0: & treewarden_cli::act::Act, _1: & mut (dyn std::io::BufRead), _2: & mut (dyn std::io::Write)) -> std::result::Result<(), treewarden_cli::act::ActError> { treewarden_cli::act::run(_0, _1, _2) }
use treewarden_cli::audit as _;
use treewarden_cli::audit::Accepted as _;
fn f18(it: treewarden_cli::audit::Accepted) -> std::string::String { it.finding }
fn f19(it: treewarden_cli::audit::Accepted) -> std::string::String { it.path }
fn f20(it: treewarden_cli::audit::Accepted) -> std::string::String { it.reason }
fn f21(it: treewarden_cli::audit::Accepted) -> time::Date { it.until }
fn f22(_0: & std::path::Path) -> std::result::Result<std::vec::Vec<treewarden_cli::audit::Accepted>, treewarden_cli::audit::AcceptedError> { <treewarden_cli::audit::Accepted>::from_file(_0) }
fn f23(_0: & str) -> std::result::Result<std::vec::Vec<treewarden_cli::audit::Accepted>, treewarden_cli::audit::AcceptedError> { <treewarden_cli::audit::Accepted>::from_toml(_0) }
fn f24(it: treewarden_cli::audit::Accepted) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_cli::audit::AcceptedError as _;
fn f25(it: treewarden_cli::audit::AcceptedError) -> std::path::PathBuf { it.file }
fn f26(it: treewarden_cli::audit::AcceptedError) -> usize { it.line }
fn f27(it: treewarden_cli::audit::AcceptedError) -> &'static str { it.field }
fn f28(it: treewarden_cli::audit::AcceptedError) -> std::string::String { it.why }
fn f29(it: treewarden_cli::audit::AcceptedError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::fmt::Display + std::error::Error { it }
use treewarden_cli::audit::Answer as _;
fn f30(it: treewarden_cli::audit::Answer) -> std::string::String { it.addr }
fn f31(it: treewarden_cli::audit::Answer) -> serde_json::value::Value { it.body }
fn f32(_0: (impl std::convert::Into<std::string::String>), _1: serde_json::value::Value) -> treewarden_cli::audit::Answer { <treewarden_cli::audit::Answer>::new(_0, _1) }
fn f33(it: treewarden_cli::audit::Answer) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_cli::audit::Audit as _;
fn f34(it: treewarden_cli::audit::Audit) -> std::vec::Vec<std::string::String> { it.addrs }
fn f35(it: treewarden_cli::audit::Audit) -> std::option::Option<std::path::PathBuf> { it.accepted }
fn f36(it: treewarden_cli::audit::Audit) -> std::option::Option<std::path::PathBuf> { it.manifest }
fn f37(it: treewarden_cli::audit::Audit) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::default::Default { it }
use treewarden_cli::audit::AuditError as _;
fn f38(_addr: std::string::String, _error: std::io::Error) -> treewarden_cli::audit::AuditError { treewarden_cli::audit::AuditError::Away { addr: _addr, error: _error } }
fn f39(_addr: std::string::String, _said: std::string::String) -> treewarden_cli::audit::AuditError { treewarden_cli::audit::AuditError::Foreign { addr: _addr, said: _said } }
fn f40(_0: treewarden_cli::audit::AcceptedError) -> treewarden_cli::audit::AuditError { treewarden_cli::audit::AuditError::Accepted { 0: _0 } }
fn f41(_0: std::string::String) -> treewarden_cli::audit::AuditError { treewarden_cli::audit::AuditError::Manifest { 0: _0 } }
fn f42<'this>(_0: &'this treewarden_cli::audit::AuditError) -> bool { <treewarden_cli::audit::AuditError>::is_usage(_0) }
fn f43(it: treewarden_cli::audit::AuditError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + std::fmt::Display + std::error::Error { it }
use treewarden_cli::audit::Finding as _;
fn f44(it: treewarden_cli::audit::Finding) -> serde_json::value::Value { it.body }
fn f45(it: treewarden_cli::audit::Finding) -> std::vec::Vec<std::string::String> { it.nodes }
fn f46(it: treewarden_cli::audit::Finding) -> std::option::Option<treewarden_cli::audit::Accepted> { it.accepted }
fn f47(it: treewarden_cli::audit::Finding) -> bool { it.is_new }
fn f48(it: treewarden_cli::audit::Finding) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_cli::audit::Report as _;
fn f49(it: treewarden_cli::audit::Report) -> std::vec::Vec<treewarden_cli::audit::Finding> { it.findings }
fn f50(it: treewarden_cli::audit::Report) -> u64 { it.left_out }
fn f51(it: treewarden_cli::audit::Report) -> std::vec::Vec<treewarden_cli::audit::Accepted> { it.unused }
fn f52(_0: & [treewarden_cli::audit::Answer], _1: & [treewarden_cli::audit::Accepted], _2: time::Date) -> treewarden_cli::audit::Report { <treewarden_cli::audit::Report>::new(_0, _1, _2) }
fn f53<'this>(_0: &'this treewarden_cli::audit::Report) -> bool { <treewarden_cli::audit::Report>::has_new(_0) }
fn f54<'this>(_0: &'this treewarden_cli::audit::Report) -> std::string::String { <treewarden_cli::audit::Report>::in_words(_0) }
fn f55<'this>(_0: &'this treewarden_cli::audit::Report) -> serde_json::value::Value { <treewarden_cli::audit::Report>::to_json(_0) }
fn f56(it: treewarden_cli::audit::Report) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_cli::audit::run as _;
fn f57(_0: & treewarden_cli::audit::Audit) -> std::result::Result<treewarden_cli::audit::Report, treewarden_cli::audit::AuditError> { treewarden_cli::audit::run(_0) }
fn f68(_0: treewarden_cluster::transport::CredentialsError) -> treewarden_cli::certs::CertsError { treewarden_cli::certs::CertsError::Unusable { 0: _0 } }
fn f69() -> treewarden_cli::certs::CertsError { treewarden_cli::certs::CertsError::KeyForm {  } }
fn f70() -> treewarden_cli::certs::CertsError { treewarden_cli::certs::CertsError::OtherKey {  } }
fn f73<'this>(_0: &'this treewarden_cli::certs::CertsError) -> bool { <treewarden_cli::certs::CertsError>::is_of_input(_0) }
use treewarden_cli::chaos as _;
use treewarden_cli::chaos::ChaosError as _;
fn f86(_0: std::string::String) -> treewarden_cli::chaos::ChaosError { treewarden_cli::chaos::ChaosError::Usage { 0: _0 } }
fn f87(_0: std::vec::Vec<treewarden_chaos::experiment::FileError>) -> treewarden_cli::chaos::ChaosError { treewarden_cli::chaos::ChaosError::Files { 0: _0 } }
fn f88(_0: treewarden_chaos::experiment::RunError) -> treewarden_cli::chaos::ChaosError { treewarden_cli::chaos::ChaosError::Run { 0: _0 } }
fn f89(_0: treewarden_cli::act::ActError) -> treewarden_cli::chaos::ChaosError { treewarden_cli::chaos::ChaosError::Stop { 0: _0 } }
fn f90(_0: std::path::PathBuf, _1: std::io::Error) -> treewarden_cli::chaos::ChaosError { treewarden_cli::chaos::ChaosError::Report { 0: _0, 1: _1 } }
fn f91(_0: std::io::Error) -> treewarden_cli::chaos::ChaosError { treewarden_cli::chaos::ChaosError::Output { 0: _0 } }
fn f92<'this>(_0: &'this treewarden_cli::chaos::ChaosError) -> bool { <treewarden_cli::chaos::ChaosError>::is_usage(_0) }
fn f93<'this>(_0: &'this treewarden_cli::chaos::ChaosError) -> u8 { <treewarden_cli::chaos::ChaosError>::exit_code(_0) }
fn f94(it: treewarden_cli::chaos::ChaosError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + std::fmt::Display + std::error::Error + std::convert::From<lexopt::Error> { it }
use treewarden_cli::chaos::Ended as _;
fn f95() -> treewarden_cli::chaos::Ended { treewarden_cli::chaos::Ended::Fine {  } }
fn f96() -> treewarden_cli::chaos::Ended { treewarden_cli::chaos::Ended::WithProblems {  } }
fn f97(it: treewarden_cli::chaos::Ended) { match it { treewarden_cli::chaos::Ended::Fine { .. } => {}, treewarden_cli::chaos::Ended::WithProblems { .. } => {} } }
fn f98(it: treewarden_cli::chaos::Ended) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_cli::chaos::HELP as _;
fn f99() -> &'static str { treewarden_cli::chaos::HELP }
use treewarden_cli::chaos::run as _;
fn f100(_0: lexopt::Parser, _1: & mut (dyn std::io::Write)) -> std::result::Result<treewarden_cli::chaos::Ended, treewarden_cli::chaos::ChaosError> { treewarden_cli::chaos::run(_0, _1) }
use treewarden_cli::check as _;
use treewarden_cli::check::CheckError as _;
fn f101(_0: treewarden_cluster::node::NodeFileError) -> treewarden_cli::check::CheckError { treewarden_cli::check::CheckError::File { 0: _0 } }
fn f102(_file: std::string::String, _error: treewarden_cluster::NodeError) -> treewarden_cli::check::CheckError { treewarden_cli::check::CheckError::Node { file: _file, error: _error } }
fn f103(it: treewarden_cli::check::CheckError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + std::fmt::Display + std::error::Error { it }
use treewarden_cli::check::file as _;
fn f104(_0: & std::path::Path) -> std::result::Result<std::string::String, treewarden_cli::check::CheckError> { treewarden_cli::check::file(_0) }
use treewarden_cli::entities as _;
use treewarden_cli::entities::Look as _;
fn f105(it: treewarden_cli::entities::Look) -> std::string::String { it.addr }
fn f106(it: treewarden_cli::entities::Look) -> std::option::Option<std::string::String> { it.kind }
fn f107(it: treewarden_cli::entities::Look) -> std::option::Option<std::string::String> { it.key }
fn f108() -> treewarden_cli::entities::Look { <treewarden_cli::entities::Look>::new() }
fn f109(it: treewarden_cli::entities::Look) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::default::Default { it }
use treewarden_cli::entities::run as _;
fn f110(_0: & treewarden_cli::entities::Look, _1: & mut (dyn std::io::Write)) -> std::result::Result<(), treewarden_cli::act::ActError> { treewarden_cli::entities::run(_0, _1) }
fn f126(_0: treewarden_cli::member::Plan) -> std::result::Result<treewarden_membership::AgentConfig, treewarden_cli::member::MemberError> { <treewarden_cli::member::Plan>::into_config(_0) }
fn f128(_0: & std::path::Path) -> std::result::Result<treewarden_membership::AgentConfig, treewarden_cli::member::MemberError> { treewarden_cli::member::config_from_file(_0) }
fn f129(_0: treewarden_membership::AgentConfig, _1: & mut (impl std::io::Write)) -> std::result::Result<(), treewarden_cli::member::MemberError> { treewarden_cli::member::run(_0, _1) }
use treewarden_cli::new as _;
use treewarden_cli::new::NewError as _;
fn f130(_name: std::string::String, _wrong: &'static str, _better: std::option::Option<std::string::String>) -> treewarden_cli::new::NewError { treewarden_cli::new::NewError::Name { name: _name, wrong: _wrong, better: _better } }
fn f131(_0: std::path::PathBuf) -> treewarden_cli::new::NewError { treewarden_cli::new::NewError::Exists { 0: _0 } }
fn f132(_0: std::path::PathBuf) -> treewarden_cli::new::NewError { treewarden_cli::new::NewError::NoTreewarden { 0: _0 } }
fn f133(_0: std::string::String) -> treewarden_cli::new::NewError { treewarden_cli::new::NewError::Text { 0: _0 } }
fn f134(_path: std::path::PathBuf, _source: std::io::Error) -> treewarden_cli::new::NewError { treewarden_cli::new::NewError::Write { path: _path, source: _source } }
fn f135<'this>(_0: &'this treewarden_cli::new::NewError) -> bool { <treewarden_cli::new::NewError>::is_of_input(_0) }
fn f136(it: treewarden_cli::new::NewError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + std::fmt::Display + std::error::Error { it }
use treewarden_cli::new::REPOSITORY as _;
fn f137() -> &'static str { treewarden_cli::new::REPOSITORY }
use treewarden_cli::new::Source as _;
fn f138(_url: std::string::String, _rev: std::option::Option<std::string::String>) -> treewarden_cli::new::Source { treewarden_cli::new::Source::Git { url: _url, rev: _rev } }
fn f139(_0: std::path::PathBuf) -> treewarden_cli::new::Source { treewarden_cli::new::Source::Path { 0: _0 } }
fn f140(_0: std::string::String) -> treewarden_cli::new::Source { treewarden_cli::new::Source::Version { 0: _0 } }
fn f141(it: treewarden_cli::new::Source) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_cli::new::write as _;
fn f142(_0: & std::path::Path, _1: & treewarden_cli::new::Source) -> std::result::Result<std::string::String, treewarden_cli::new::NewError> { treewarden_cli::new::write(_0, _1) }
use treewarden_cli::store as _;
use treewarden_cli::store::Ended as _;
fn f143() -> treewarden_cli::store::Ended { treewarden_cli::store::Ended::Fine {  } }
fn f144() -> treewarden_cli::store::Ended { treewarden_cli::store::Ended::WithProblems {  } }
fn f145(it: treewarden_cli::store::Ended) { match it { treewarden_cli::store::Ended::Fine { .. } => {}, treewarden_cli::store::Ended::WithProblems { .. } => {} } }
fn f146(it: treewarden_cli::store::Ended) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_cli::store::HELP as _;
fn f147() -> &'static str { treewarden_cli::store::HELP }
use treewarden_cli::store::StoreError as _;
fn f148(_0: std::string::String) -> treewarden_cli::store::StoreError { treewarden_cli::store::StoreError::Usage { 0: _0 } }
fn f149(_path: std::path::PathBuf, _what: std::string::String) -> treewarden_cli::store::StoreError { treewarden_cli::store::StoreError::Directory { path: _path, what: _what } }
fn f150(_path: std::path::PathBuf, _source: treewarden_persistence::backup::BackupError) -> treewarden_cli::store::StoreError { treewarden_cli::store::StoreError::Backup { path: _path, source: _source } }
fn f151(_0: std::io::Error) -> treewarden_cli::store::StoreError { treewarden_cli::store::StoreError::Output { 0: _0 } }
fn f152<'this>(_0: &'this treewarden_cli::store::StoreError) -> bool { <treewarden_cli::store::StoreError>::is_usage(_0) }
fn f153<'this>(_0: &'this treewarden_cli::store::StoreError) -> u8 { <treewarden_cli::store::StoreError>::exit_code(_0) }
fn f154(it: treewarden_cli::store::StoreError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + std::fmt::Display + std::error::Error + std::convert::From<lexopt::Error> + std::convert::From<std::io::Error> { it }
use treewarden_cli::store::run as _;
fn f155(_0: lexopt::Parser, _1: & mut (dyn std::io::Write)) -> std::result::Result<treewarden_cli::store::Ended, treewarden_cli::store::StoreError> { treewarden_cli::store::run(_0, _1) }
use treewarden_cli::top as _;
use treewarden_cli::top::Before as _;
fn f156(it: treewarden_cli::top::Before) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + std::default::Default { it }
use treewarden_cli::top::EVERY as _;
fn f157() -> std::time::Duration { treewarden_cli::top::EVERY }
use treewarden_cli::top::Top as _;
fn f158(it: treewarden_cli::top::Top) -> std::string::String { it.addr }
fn f159(it: treewarden_cli::top::Top) -> std::string::String { it.below }
fn f160(it: treewarden_cli::top::Top) -> std::string::String { it.search }
fn f161(_0: (impl std::convert::Into<std::string::String>)) -> treewarden_cli::top::Top { <treewarden_cli::top::Top>::new(_0) }
fn f162(it: treewarden_cli::top::Top) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_cli::top::TopError as _;
fn f163(_addr: std::string::String, _error: std::io::Error) -> treewarden_cli::top::TopError { treewarden_cli::top::TopError::Away { addr: _addr, error: _error } }
fn f164(_addr: std::string::String, _said: std::string::String) -> treewarden_cli::top::TopError { treewarden_cli::top::TopError::Foreign { addr: _addr, said: _said } }
fn f165(_0: std::io::Error) -> treewarden_cli::top::TopError { treewarden_cli::top::TopError::Output { 0: _0 } }
fn f166(it: treewarden_cli::top::TopError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + std::fmt::Display + std::error::Error { it }
use treewarden_cli::top::look as _;
fn f167(_0: & treewarden_cli::top::Top) -> std::result::Result<serde_json::value::Value, treewarden_cli::top::TopError> { treewarden_cli::top::look(_0) }
use treewarden_cli::top::look_at_all as _;
fn f168(_0: & [treewarden_cli::top::Top]) -> std::vec::Vec<std::result::Result<serde_json::value::Value, treewarden_cli::top::TopError>> { treewarden_cli::top::look_at_all(_0) }
use treewarden_cli::top::picture as _;
fn f169(_0: & serde_json::value::Value, _1: & mut treewarden_cli::top::Before) -> std::string::String { treewarden_cli::top::picture(_0, _1) }
use treewarden_cli::top::picture_of_all as _;
fn f170(_0: & [treewarden_cli::top::Top], _1: & [std::result::Result<serde_json::value::Value, treewarden_cli::top::TopError>]) -> std::string::String { treewarden_cli::top::picture_of_all(_0, _1) }
use treewarden_cli::top::watch as _;
fn f171(_0: & [treewarden_cli::top::Top], _1: & mut (dyn std::io::Write)) -> std::result::Result<(), treewarden_cli::top::TopError> { treewarden_cli::top::watch(_0, _1) }
use treewarden_cli::voters as _;
use treewarden_cli::voters::Ended as _;
fn f172() -> treewarden_cli::voters::Ended { treewarden_cli::voters::Ended::Fine {  } }
fn f173() -> treewarden_cli::voters::Ended { treewarden_cli::voters::Ended::WithProblems {  } }
fn f174(it: treewarden_cli::voters::Ended) { match it { treewarden_cli::voters::Ended::Fine { .. } => {}, treewarden_cli::voters::Ended::WithProblems { .. } => {} } }
fn f175(it: treewarden_cli::voters::Ended) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_cli::voters::HELP as _;
fn f176() -> &'static str { treewarden_cli::voters::HELP }
use treewarden_cli::voters::VotersError as _;
fn f177(_0: std::string::String) -> treewarden_cli::voters::VotersError { treewarden_cli::voters::VotersError::Usage { 0: _0 } }
fn f178(_0: treewarden_cluster::node::NodeFileError) -> treewarden_cli::voters::VotersError { treewarden_cli::voters::VotersError::File { 0: _0 } }
fn f179(_0: std::path::PathBuf) -> treewarden_cli::voters::VotersError { treewarden_cli::voters::VotersError::NoSection { 0: _0 } }
fn f180(_0: treewarden_consensus::control::ControlError) -> treewarden_cli::voters::VotersError { treewarden_cli::voters::VotersError::Control { 0: _0 } }
fn f181(_0: std::string::String) -> treewarden_cli::voters::VotersError { treewarden_cli::voters::VotersError::Refused { 0: _0 } }
fn f182(_0: treewarden_consensus::RecoverError) -> treewarden_cli::voters::VotersError { treewarden_cli::voters::VotersError::Recover { 0: _0 } }
fn f183(_0: std::io::Error) -> treewarden_cli::voters::VotersError { treewarden_cli::voters::VotersError::Output { 0: _0 } }
fn f184<'this>(_0: &'this treewarden_cli::voters::VotersError) -> bool { <treewarden_cli::voters::VotersError>::is_usage(_0) }
fn f185<'this>(_0: &'this treewarden_cli::voters::VotersError) -> u8 { <treewarden_cli::voters::VotersError>::exit_code(_0) }
fn f186(it: treewarden_cli::voters::VotersError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + std::fmt::Display + std::error::Error + std::convert::From<lexopt::Error> { it }
use treewarden_cli::voters::run as _;
fn f187(_0: lexopt::Parser, _1: & mut (dyn std::io::Write)) -> std::result::Result<treewarden_cli::voters::Ended, treewarden_cli::voters::VotersError> { treewarden_cli::voters::run(_0, _1) }
