//! The command line of `scale`.

use treewarden_bench_support::{Args, JsonFile, Program, Usage};

pub(crate) const PROGRAM: Program = Program {
    name: "scale",
    help: HELP,
};

const HELP: &str = "\
scale: the cost of one operation at 1000, 10 000 and 100 000 items, in nanoseconds

Usage: scale [--quick] [--only WORD] [--json FILE]

  --quick       measures each operation once, instead of taking the median of five runs
  --only WORD   only operations with WORD in their name; may be given several times
  --json FILE   writes the results to FILE, as a list of objects

Exit codes: 0 done, 1 the results could not be written, 2 invalid arguments
";

/// The parsed options.
pub(crate) struct Plan {
    /// How often each operation is measured at each size.
    pub(crate) rounds: usize,
    /// Filters for operation names. If empty, all operations are measured.
    pub(crate) only: Vec<String>,
    pub(crate) json: JsonFile,
}

pub(crate) fn parse(args: &mut Args) -> Result<Plan, Usage> {
    let mut plan = Plan {
        rounds: 5,
        only: Vec::new(),
        json: JsonFile::default(),
    };
    while let Some(arg) = args.next_arg()? {
        match arg.as_str() {
            "--quick" => plan.rounds = 1,
            "--only" => plan.only.push(args.value()?),
            "--json" => plan.json = args.json_file()?,
            _ => return Err(args.unexpected()),
        }
    }
    Ok(plan)
}
