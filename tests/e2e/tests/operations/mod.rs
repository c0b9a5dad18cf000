//! The procedures of an operator, with the `treewarden` command and real processes of the example
//! `counter`.

mod assistant;
mod auction;
mod deploys;
mod formats;
mod nodes;
mod results;
mod s3;
mod settings;

use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};

use treewarden::app::AppConfig;
use treewarden::testkit::TestClusterBuilder;
use treewarden_test_support::built;
use treewarden_test_support::{DEADLINE, free_port, until_blocking};

use treewarden_test_support::http::exchange;

type Variables = Vec<(&'static str, String)>;

/// A process of the example. Dropping it kills the process.
struct Counter {
    process: Child,
    log: PathBuf,
    port: u16,
    dashboard: String,
}

impl Counter {
    fn start(data_dir: &Path, variables: &Variables) -> Self {
        Self::start_program(&[built("counter_node")], free_port(), data_dir, variables)
    }

    fn start_program(
        command: &[String],
        port: u16,
        data_dir: &Path,
        variables: &Variables,
    ) -> Self {
        let log = data_dir.with_extension("log");
        let output = File::create(&log).unwrap();
        let process = Command::new(&command[0])
            .args(&command[1..])
            .env_clear()
            .env("TREEWARDEN__DATA_DIR", data_dir)
            .env("TREEWARDEN__LISTEN", format!("127.0.0.1:{port}"))
            .env("TREEWARDEN__OPERATE", "127.0.0.1:0")
            .envs(variables.clone())
            .stdout(output.try_clone().unwrap())
            .stderr(output)
            .spawn()
            .unwrap();
        let dashboard = String::new();
        let mut counter = Self {
            process,
            log,
            port,
            dashboard,
        };
        until_blocking("the address of the dashboard", || {
            let log = fs::read_to_string(&counter.log).unwrap();
            let address = log
                .split_once("dashboard")
                .and_then(|parts| parts.1.split_once("http://"));
            let address = address.and_then(|parts| parts.1.split_once('/'));
            address.is_some_and(|(address, _)| {
                counter.dashboard = address.into();
                true
            })
        });
        counter
    }

    /// Increments 20 counters, and checks that each then has the value `total`.
    #[track_caller]
    fn count_to(&self, total: u64) {
        for key in 0..20 {
            let request = format!(
                "POST /counters/{key} HTTP/1.1\r\nhost: counter\r\nconnection: close\r\n\
                 idempotency-key: \"{total}\"\r\n\r\n"
            );
            let mut response = String::new();
            until_blocking("the counter responds", || {
                response = exchange(self.port, &request).unwrap_or_default();
                response.starts_with("HTTP/1.1 200")
            });
            assert!(response.ends_with(&format!("\r\n{total}")), "{response}");
        }
    }
}

impl Drop for Counter {
    fn drop(&mut self) {
        self.process
            .kill()
            .and_then(|()| self.process.wait())
            .unwrap();
        if std::thread::panicking() {
            let log = fs::read_to_string(&self.log).unwrap_or_default();
            println!("{}:\n{log}", self.log.display());
        }
    }
}

/// Creates the data of a service at format level 1, which a process cannot do.
async fn create_at_level_1(app: &'static str, data_dir: &Path, variables: &Variables) {
    let data_dir = data_dir.to_owned();
    let variables = variables.clone();
    let builder = TestClusterBuilder::new(1).configure(move |_| {
        let config = AppConfig::from_variables(app, variables.clone()).unwrap();
        config.data_dir(&data_dir).format_level_for_tests(1)
    });

    let mut service = builder.start(|_| Ok(())).await.unwrap();
    service.stop(0).await;
}

/// Runs the command, and returns its exit code and its output.
fn treewarden(arguments: &str, variables: &Variables) -> (Option<i32>, String) {
    let output = Command::new("timeout")
        .arg((2 * DEADLINE).as_secs().to_string())
        .arg(built("treewarden"))
        .args(arguments.split(' '))
        .env_clear()
        .envs(variables.clone())
        .stdin(Stdio::null())
        .output()
        .unwrap();
    let text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
    println!("$ treewarden {arguments}\n{text}");
    (output.status.code(), text)
}
