//! The command line of `remote`.

use treewarden_bench_support::{Args, JsonFile, Program, Usage};

use crate::systems::System;

pub(crate) const PROGRAM: Program = Program {
    name: "remote",
    help: HELP,
};

const HELP: &str = "\
remote: messages between two processes on loopback

  --rounds N         the number of rounds, 1 to 100 (default 5)
  --quick            3 shorter rounds
  --only WORKLOAD    tell, ask-1, ask-64, ask-beside-large or slow-actor
  --bytes N          only tells of this size: 16, 100, 1024 or 65536
  --system SYSTEM    treewarden, treewarden-tls, client, client-tls, least, least-window, tcp, erlang, tonic,
                     tonic-tls, ractor or ractor-tls;
                     can be repeated (default: all)
  --json FILE        also writes the results to FILE

Each process has two tokio worker threads, unless TOKIO_WORKER_THREADS is set.";

pub(crate) enum Request {
    /// Run as the server process of a measurement.
    Serve(System),
    Measure(Plan),
}

#[derive(Clone, Debug)]
pub(crate) struct Plan {
    pub(crate) rounds: u32,
    pub(crate) quick: bool,
    pub(crate) only: Option<String>,
    /// The message size. If `None`, all sizes are measured.
    pub(crate) bytes: Option<usize>,
    /// The systems to measure. If empty, all are measured.
    pub(crate) systems: Vec<System>,
    pub(crate) json: JsonFile,
}

pub(crate) const TELL_BYTES: [usize; 4] = [16, 100, 1024, 64 * 1024];

pub(crate) const WORKLOADS: [&str; 5] =
    ["tell", "ask-1", "ask-64", "ask-beside-large", "slow-actor"];

pub(crate) fn parse(args: &mut Args) -> Result<Request, Usage> {
    let mut plan = Plan {
        rounds: 5,
        quick: false,
        only: None,
        bytes: None,
        systems: Vec::new(),
        json: JsonFile::default(),
    };
    while let Some(arg) = args.next_arg()? {
        match arg.as_str() {
            "--rounds" => plan.rounds = args.within(1..=100)?,
            "--quick" => (plan.quick, plan.rounds) = (true, 3),
            "--only" => plan.only = Some(args.one_of(&WORKLOADS, |name| name)?.into()),
            "--bytes" => plan.bytes = Some(args.one_of(&TELL_BYTES, |bytes| bytes)?),
            "--system" => plan.systems.push(args.one_of(&System::ALL, System::flag)?),
            "--json" => plan.json = args.json_file()?,
            "--serve" => return args.one_of(&System::ALL, System::flag).map(Request::Serve),
            _ => return Err(args.unexpected()),
        }
    }
    Ok(Request::Measure(plan))
}
