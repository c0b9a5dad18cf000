//! The command line of `membership`.

use treewarden_bench_support::{Args, JsonFile, Program, Usage};

use crate::experiments::Experiment;
use crate::systems::System;

pub(crate) const PROGRAM: Program = Program {
    name: "membership",
    help: HELP,
};

const HELP: &str = "\
membership: Treewarden's failure detection compared with foca's, in one simulated network

Usage: membership EXPERIMENT [--nodes N] [--crashes N] [--seeds N] [--system SYSTEM]... [--full] [--json FILE]

  EXPERIMENT       lifeguard  members whose input and output are blocked again and again: false positives
                   crash      members that crash at once: time to detection and to full dissemination
                   rapid      members with 80 % loss, and with links that work in one direction by turns
                   bandwidth  an idle cluster
                   bootstrap  all members start at once: time to convergence
                   scale      cost for each member, by size of the cluster
  --nodes N        members (default 128; scale: up to this)
  --crashes N      how many crash in `crash` (default 1)
  --seeds N        repetitions with seeds 0 to N-1 (default 3)
  --system SYSTEM  treewarden, bare (without the parts of Lifeguard), lha-probe, lha-suspicion, buddy (with one of them), swim (with none, and
                   the alpha of Lifeguard's paper) or foca, all with settings for a data centre; treewarden-local and treewarden-wan with the
                   other presets; can be repeated; default all that apply
  --full           lifeguard: the whole grid of durations, intervals and numbers, which takes hours
  --cell N:MS:MS   lifeguard: only this cell: how many are blocked, for how long, and how long open in between; can be repeated
  --json FILE      also writes the results to FILE
";

/// The parsed options.
pub(crate) struct Plan {
    pub(crate) experiment: Experiment,
    pub(crate) nodes: usize,
    pub(crate) crashes: usize,
    pub(crate) seeds: u64,
    pub(crate) systems: Vec<System>,
    pub(crate) full: bool,
    /// For each cell: the number of blocked members, the milliseconds blocked, and the milliseconds
    /// unblocked. If empty, the default grid is used.
    pub(crate) cells: Vec<(usize, u64, u64)>,
    pub(crate) json: JsonFile,
    results: Vec<serde_json::Value>,
}

impl Plan {
    /// Prints a result and adds it to the file. The experiment continues if that write fails.
    pub(crate) fn tell(&mut self, result: &serde_json::Value) {
        println!("{result}");
        self.results.push(result.clone());
        if let Err(error) = self.json.write_lines(&self.results) {
            eprintln!("membership: {error}");
        }
    }
}

pub(crate) fn parse(args: &mut Args) -> Result<Plan, Usage> {
    let mut experiment = None;
    let mut full = false;
    let mut json = JsonFile::default();
    let mut nodes = 128usize;
    let mut crashes = 1usize;
    let mut seeds = 3u64;
    let mut systems = Vec::new();
    let mut cells = Vec::new();
    while let Some(arg) = args.next_arg()? {
        match arg.as_str() {
            "--nodes" => nodes = args.value()?,
            "--crashes" => crashes = args.value()?,
            "--seeds" => seeds = args.value()?,
            "--system" => systems.push(args.value()?),
            "--full" => full = true,
            "--cell" => cells.push(cell(&args.value::<String>()?)?),
            "--json" => json = args.json_file()?,
            name if experiment.is_none() && !name.starts_with('-') => {
                experiment = Some(name.parse()?)
            }
            _ => return Err(args.unexpected()),
        }
    }
    let Some(experiment) = experiment else {
        return Err("missing experiment".into());
    };
    if nodes < 8 || seeds == 0 || crashes == 0 || crashes * 2 >= nodes {
        return Err("--nodes is at least 8, --seeds and --crashes at least 1, and fewer than half of the nodes can crash".into());
    }
    if let Some((anomalies, ..)) = cells
        .iter()
        .find(|(anomalies, ..)| *anomalies == 0 || anomalies * 2 >= nodes)
    {
        return Err(format!("--cell blocks {anomalies} of {nodes} nodes; it has to be at least one and fewer than half").into());
    }
    Ok(Plan {
        experiment,
        nodes,
        crashes,
        seeds,
        systems,
        full,
        cells,
        json,
        results: Vec::new(),
    })
}

/// Parses a cell such as `32:8192:16`.
fn cell(text: &str) -> Result<(usize, u64, u64), Usage> {
    let numbers: Result<Vec<u64>, _> = text.split(':').map(str::parse).collect();
    match numbers.as_deref() {
        Ok(&[anomalies, blocked, open]) if (1..=120_000).contains(&blocked) && open > 0 => {
            Ok((anomalies as usize, blocked, open))
        }
        _ => Err(format!("--cell takes three numbers such as 32:8192:16, the second from 1 to 120000 and the third above 0, not {text:?}").into()),
    }
}
