//! The tests of both services that `treewarden new` writes.

#[path = "../../cli/template/durable/tests/service.rs"]
mod durable;
#[path = "../../cli/template/tests/service.rs"]
mod plain;
