//! Starts the processes of each place, and runs commands in them.

use std::collections::BTreeMap;
use std::env;
use std::net::TcpListener;
use std::process::Command;
use std::time::Duration;

use treewarden_bench_support::ErlangModule;

use super::Failure;
use super::process::Process;
use super::row::{Case, Place, Setup};
use crate::THREADS;
use crate::os::cpu_time;
use crate::run::Run;
use crate::worker::Role;

/// The clusters of the current round, and the means to start further processes.
pub(super) struct Places {
    erlang: Option<ErlangModule>,
    run_millis: String,
    clusters: BTreeMap<Setup, Processes>,
}

/// The processes of one place.
struct Processes {
    /// The process that reads the commands.
    near: Process,
    far: Option<Process>,
}

impl Places {
    pub(super) fn new(erlang: Option<ErlangModule>, run_time: Duration) -> Places {
        Places {
            erlang,
            run_millis: run_time.as_millis().to_string(),
            clusters: BTreeMap::new(),
        }
    }

    /// Runs a case once. After a failure, the next case of its place gets new processes.
    pub(super) fn run(&mut self, case: &Case) -> Result<Run, Failure> {
        let mut processes = match self.clusters.remove(&case.setup) {
            Some(processes) => processes,
            None => self.start(case.setup)?,
        };

        processes.near.write(&case.command)?;
        let run = if case.setup.place.is_erlang() {
            processes.read_from_erlang()?
        } else {
            processes.read()?
        };

        if case.setup.place.lasts_for_a_round() {
            self.clusters.insert(case.setup, processes);
        }
        Ok(run)
    }

    pub(super) fn stop_all(&mut self) {
        self.clusters.clear();
    }

    fn start(&self, setup: Setup) -> Result<Processes, Failure> {
        match setup.place {
            Place::Process => {
                let near = self.start_worker(Role::Alone, setup.has_tls)?;
                Ok(Processes { near, far: None })
            }
            Place::Cluster => {
                let mut far = self.start_worker(Role::Far, setup.has_tls)?;
                let mut near = self.start_worker(Role::Near, setup.has_tls)?;
                near.write(&far.read()?)?;
                Ok(Processes {
                    near,
                    far: Some(far),
                })
            }
            Place::ErlangProcess => {
                let mut erl = self.erl();
                erl.args(["-run", "features", "main"]).arg(&self.run_millis);
                Ok(Processes {
                    near: Process::start(&mut erl)?,
                    far: None,
                })
            }
            Place::ErlangCluster => self.start_erlang_cluster(),
        }
    }

    fn start_worker(&self, role: Role, has_tls: bool) -> Result<Process, Failure> {
        let mut itself = Command::new(env::current_exe()?);
        itself.args(["--role", role.name(), "--ms", self.run_millis.as_str()]);
        itself.args(has_tls.then_some("--tls"));
        Process::start(&mut itself)
    }

    /// Each node has its own loopback address and the same port, so they need no port mapper.
    fn start_erlang_cluster(&self) -> Result<Processes, Failure> {
        let port = TcpListener::bind("127.0.0.1:0")?.local_addr()?.port();
        let name = |number: u8| format!("features@127.0.0.{number}");
        let node = |number: u8| {
            let mut erl = self.erl();
            erl.arg("-name").arg(name(number));
            erl.args(["-setcookie", "features", "-start_epmd", "false"]);
            erl.arg("-erl_epmd_port").arg(port.to_string());
            erl.args(["-kernel", "inet_dist_use_interface"]);
            erl.arg(format!("{{127,0,0,{number}}}"));
            erl
        };

        let mut far = Process::start(node(1).args(["-run", "features", "far"]))?;
        far.expect("ready")?;

        let mut near = node(2);
        near.args(["-run", "features", "main"]);
        let near = Process::start(near.arg(&self.run_millis).arg(name(1)))?;
        Ok(Processes {
            near,
            far: Some(far),
        })
    }

    fn erl(&self) -> Command {
        let module = self.erlang.as_ref().expect("no row has Erlang without it");
        let mut erl = module.erl();
        erl.arg("+S").arg(THREADS.to_string());
        erl
    }
}

impl Processes {
    fn read(&mut self) -> Result<Run, Failure> {
        let line = self.near.read()?;
        serde_json::from_str(&line).map_err(|_| format!("the process printed {line:?}").into())
    }

    /// Erlang has no precise clock for the CPU time of a process. It therefore waits before its
    /// measured run, while the driver reads the clocks of its nodes.
    fn read_from_erlang(&mut self) -> Result<Run, Failure> {
        self.near.expect("begin")?;
        let before = self.cpu_time()?;
        self.near.write("")?;
        let mut run = self.read()?;
        run.cpu_ns = (self.cpu_time()? - before).as_nanos() as f64 / run.ops as f64;

        // A check can follow the measured run.
        self.near.expect("checked")?;
        Ok(run)
    }

    fn cpu_time(&self) -> Result<Duration, Failure> {
        let mut total = cpu_time(self.near.id())?;
        if let Some(far) = &self.far {
            total += cpu_time(far.id())?;
        }
        Ok(total)
    }
}
