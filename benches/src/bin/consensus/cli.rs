//! The command line of `consensus`.

use treewarden_bench_support::{Args, JsonFile, Program, Usage};

use crate::load::{Kind, System};

pub(crate) const PROGRAM: Program = Program {
    name: "consensus",
    help: HELP,
};

const HELP: &str = "\
consensus: writes and leases in the Raft store, compared with etcd

  --rounds N         the number of rounds, 1 to 100 (default 5)
  --quick            3 shorter rounds
  --only WORKLOAD    put, lease, renew, failover or idle
  --system NAME      treewarden or etcd; default: both
  --json FILE        also writes the results to FILE

Voters and members write to the directory for temporary files: TMPDIR=DIR chooses the disk.";

pub(crate) enum Request {
    /// Run as a voter process.
    Node(String),
    Measure(Plan),
}

#[derive(Clone, Debug)]
pub(crate) struct Plan {
    pub(crate) rounds: u32,
    pub(crate) quick: bool,
    pub(crate) only: Option<Kind>,
    pub(crate) system: Option<System>,
    pub(crate) json: JsonFile,
}

pub(crate) fn parse(args: &mut Args) -> Result<Request, Usage> {
    let mut plan = Plan {
        rounds: 5,
        quick: false,
        only: None,
        system: None,
        json: JsonFile::default(),
    };
    while let Some(arg) = args.next_arg()? {
        match arg.as_str() {
            "--rounds" => plan.rounds = args.within(1..=100)?,
            "--quick" => (plan.quick, plan.rounds) = (true, 3),
            "--only" => plan.only = Some(args.one_of(&Kind::ALL, Kind::name)?),
            "--system" => plan.system = Some(args.one_of(&System::ALL, System::name)?),
            "--json" => plan.json = args.json_file()?,
            "--node" => return args.value().map(Request::Node),
            _ => return Err(args.unexpected()),
        }
    }
    Ok(Request::Measure(plan))
}
