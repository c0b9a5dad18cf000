//! The command line of `children`.

use treewarden_bench_support::{Args, JsonFile, Program, Usage};

pub(crate) const PROGRAM: Program = Program {
    name: "children",
    help: HELP,
};

const HELP: &str = "\
children: the time and memory per child of one supervisor as their number grows, and how repeated
restarts of one child affect its siblings

Usage: children [--children N] [--json FILE]

  --children N  the maximum number of children, reached in factors of ten (default 1000000)
  --json FILE   writes the results to FILE, as a list of objects

Exit codes: 0 done, 1 the results could not be written, 2 invalid arguments
";

const CHILDREN_MAX: usize = 10_000_000;

/// The parsed options.
pub(crate) struct Plan {
    pub(crate) children: usize,
    pub(crate) json: JsonFile,
}

pub(crate) fn parse(args: &mut Args) -> Result<Plan, Usage> {
    let mut plan = Plan {
        children: 1_000_000,
        json: JsonFile::default(),
    };
    while let Some(arg) = args.next_arg()? {
        match arg.as_str() {
            "--children" => plan.children = args.within(1..=CHILDREN_MAX)?,
            "--json" => plan.json = args.json_file()?,
            _ => return Err(args.unexpected()),
        }
    }
    Ok(plan)
}
