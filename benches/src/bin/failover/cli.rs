//! The command line of `failover`.

use std::net::SocketAddr;

use treewarden_bench_support::{Args, JsonFile, Program, Usage};

pub(crate) const PROGRAM: Program = Program {
    name: "failover",
    help: HELP,
};

const HELP: &str = "\
failover: the failover time of a cluster singleton

  --runs N                how often each fault happens, 1 to 1000 (default 20)
  --nodes N               the number of nodes, 3 to 50 (default 5)
  --hosts loopback|netns  where the nodes run (default: both, one after the other)
  --only SERIES           killed, cut or stopped
  --lease                 the singleton is exclusive: its host needs a lease of 4 s from a server in memory, which a node that is cut off can't reach
  --json FILE             writes one object for each series, a line each
  --budget                exit code 3 unless a killed node is replaced within 5 s and one that is cut off within 12.5 s (15 s with a lease),
                          in every run, and two instances never overlap in these series";

pub(crate) enum Request {
    /// Run as a node process.
    Node {
        settings: String,
        lease: Option<SocketAddr>,
    },
    Measure(Plan),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Place {
    Loopback,
    Netns,
}

impl Place {
    const ALL: [Self; 2] = [Self::Loopback, Self::Netns];

    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::Loopback => "loopback",
            Self::Netns => "netns",
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Fault {
    Killed,
    Cut,
    Stopped,
}

impl Fault {
    pub(crate) const ALL: [Self; 3] = [Self::Killed, Self::Cut, Self::Stopped];

    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::Killed => "killed",
            Self::Cut => "cut",
            Self::Stopped => "stopped",
        }
    }
}

#[derive(Clone, Debug)]
pub(crate) struct Plan {
    pub(crate) runs: usize,
    pub(crate) nodes: usize,
    pub(crate) places: Vec<Place>,
    pub(crate) faults: Vec<Fault>,
    pub(crate) lease: bool,
    pub(crate) json: JsonFile,
    pub(crate) budget: bool,
}

pub(crate) fn parse(args: &mut Args) -> Result<Request, Usage> {
    let mut plan = Plan {
        runs: 20,
        nodes: 5,
        places: Place::ALL.to_vec(),
        faults: Fault::ALL.to_vec(),
        lease: false,
        json: JsonFile::default(),
        budget: false,
    };
    let mut lease = None;
    while let Some(arg) = args.next_arg()? {
        match arg.as_str() {
            "--runs" => plan.runs = args.within(1..=1000)?,
            "--nodes" => plan.nodes = args.within(3..=50)?,
            "--hosts" => plan.places = vec![args.one_of(&Place::ALL, Place::name)?],
            "--only" => plan.faults = vec![args.one_of(&Fault::ALL, Fault::name)?],
            "--json" => plan.json = args.json_file()?,
            "--budget" | "--gate" => plan.budget = true,
            "--lease" => plan.lease = true,
            // The benchmark starts its nodes with these two options.
            "--lease-at" => lease = Some(args.value()?),
            "--node" => {
                return args
                    .value()
                    .map(|settings| Request::Node { settings, lease });
            }
            _ => return Err(args.unexpected()),
        }
    }
    Ok(Request::Measure(plan))
}
