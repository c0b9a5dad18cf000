//! What `treewarden_cli` offered, used with the types of then. Written by `tests/released/record`, and never by hand.
use treewarden_cli::entity as _;
use treewarden_cli::entity::fetch as _;
fn f84(_0: & str, _1: & str, _2: & str, _3: bool) -> std::result::Result<serde_json::value::Value, treewarden_cli::act::ActError> { treewarden_cli::entity::fetch(_0, _1, _2, _3) }
use treewarden_cli::entity::render as _;
fn f85(_0: & serde_json::value::Value, _1: & str) -> std::string::String { treewarden_cli::entity::render(_0, _1) }
