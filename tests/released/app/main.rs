//! One service of `test_node`, without the code that needs the current crates.

#[path = "../../src/bin/test_node/app/mod.rs"]
mod app;
#[path = "../../src/bin/test_node/blackbox/mod.rs"]
mod blackbox;

fn main() -> std::process::ExitCode {
    blackbox::run::<app::Service>()
}
