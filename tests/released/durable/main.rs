//! One service of `test_node`, without the code that needs the current crates.

#[path = "../../src/bin/test_node/assembled/mod.rs"]
mod assembled;
#[path = "../../src/bin/test_node/blackbox/mod.rs"]
mod blackbox;

fn main() -> std::process::ExitCode {
    blackbox::run::<assembled::Service>()
}
