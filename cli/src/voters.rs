//! `treewarden voters`: looks at a cluster's replicated store, and changes who votes in it.
//!
//! The commands reach a voter through a socket in its folder, on its own machine, as the user that it runs as. So they need no certificate, add no member
//! to the cluster, and work while the network doesn't.

use std::ffi::OsString;
use std::fmt;
use std::io::{self, Write};
use std::path::{Path, PathBuf};

use serde_json::json;
use treewarden_cluster::node::{NodeConfig, NodeFileError};
use treewarden_consensus::control::{self, ControlError, Order};
use treewarden_consensus::{RecoverError, Recovered, Report};

use crate::words;

/// What `treewarden voters --help` says.
pub const HELP: &str = "\
treewarden voters: the nodes that agree on leases and the map of a cluster. docs/concepts/consensus.md says what to do when.

Run it on the machine of a voter, as the user that the voter runs as: it reaches the voter through a socket in its folder, which
nobody else can use. That needs no certificate, adds no member to the cluster, and works while the network does not.

  treewarden voters status               who leads, who is missing, what to do
  treewarden voters add NODE             NODE votes from now on. Before, start it with its name in the list of voters
  treewarden voters remove NODE          NODE votes no more
  treewarden voters replace OLD [NEW]    NEW takes the place of OLD in one step. Without NEW, or with the same: OLD has a new disk
  treewarden voters recover --i-lost-the-majority
                                         when more than half of the voters are gone for good: makes this one the only voter. It must
                                         not run. What only the lost ones had is gone; tokens go on above all that were given

  --config FILE      the settings of the voter; its section [consensus] names the folder
  --dir DIR          the folder of the voter, instead of that
  --json             one JSON object

Exit codes: 0 done, or all is well; 1 somebody should look at the store, or it was not done; 2 what was asked for makes no sense, or
no voter runs here.
";

/// How a command ended that was carried out.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Ended {
    /// All is well.
    Fine,
    /// Something has to be done about the store; it was said.
    WithProblems,
}

/// Why a command was not carried out.
#[derive(Debug)]
#[non_exhaustive]
pub enum VotersError {
    /// What was asked for makes no sense.
    Usage(String),
    /// The settings cannot be used.
    File(NodeFileError),
    /// The settings have no section `[consensus]`.
    NoSection(PathBuf),
    /// The voter cannot be asked.
    Control(ControlError),
    /// The voter does not do it, and says why.
    Refused(String),
    /// The folder was not recovered.
    Recover(RecoverError),
    /// The answer cannot be written.
    Output(io::Error),
}

impl VotersError {
    /// Whether the help says how to do better.
    #[must_use]
    pub fn is_usage(&self) -> bool {
        matches!(self, Self::Usage(_))
    }

    /// See [`HELP`].
    #[must_use]
    pub fn exit_code(&self) -> u8 {
        match self {
            Self::Usage(_) | Self::File(_) | Self::NoSection(_) => 2,
            Self::Control(ControlError::NoVoter { .. }) => 2,
            Self::Recover(error) if error.is_of_input() => 2,
            Self::Control(_) | Self::Refused(_) | Self::Recover(_) | Self::Output(_) => 1,
        }
    }
}

impl fmt::Display for VotersError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Usage(what) | Self::Refused(what) => f.write_str(what),
            Self::File(error) => error.fmt(f),
            Self::NoSection(path) => write!(
                f,
                "{}: there is no section [consensus], so its node has no part in a replicated store; use the file of a voter, or --dir",
                path.display()
            ),
            Self::Control(error) => error.fmt(f),
            Self::Recover(error) => error.fmt(f),
            Self::Output(error) => write!(f, "cannot write what there is to say: {error}"),
        }
    }
}

impl std::error::Error for VotersError {
    fn source(&self) -> Option<&(dyn std::error::Error + 'static)> {
        match self {
            Self::File(source) => Some(source),
            Self::Control(source) => Some(source),
            Self::Recover(source) => Some(source),
            Self::Output(source) => Some(source),
            Self::Usage(_) | Self::NoSection(_) | Self::Refused(_) => None,
        }
    }
}

impl From<lexopt::Error> for VotersError {
    fn from(error: lexopt::Error) -> Self {
        Self::Usage(error.to_string())
    }
}

/// What the arguments say.
struct Asked {
    words: Vec<String>,
    config: Option<PathBuf>,
    dir: Option<PathBuf>,
    has_lost_majority: bool,
    json: bool,
}

/// Carries out what the arguments after `voters` say, and writes the answer to `out`.
///
/// # Errors
///
/// See [`VotersError`].
pub fn run(args: lexopt::Parser, out: &mut dyn Write) -> Result<Ended, VotersError> {
    let Some(asked) = parse(args)? else {
        out.write_all(HELP.as_bytes())
            .map_err(VotersError::Output)?;
        return Ok(Ended::Fine);
    };
    let usage = |what: &str| VotersError::Usage(what.to_owned());
    let words: Vec<&str> = asked.words.iter().map(String::as_str).collect();
    let order = match words[..] {
        ["status"] => Order::Status,
        ["add", node] => Order::Add { node: node.into() },
        ["remove", node] => Order::Remove { node: node.into() },
        ["replace", old] => replace(old, old),
        ["replace", old, new] => replace(old, new),
        ["recover"] => {
            if !asked.has_lost_majority {
                return Err(usage(
                    "recover gives up what only the other voters have, and is for when more than half of them are gone for good; if that is so, \
                     add --i-lost-the-majority",
                ));
            }
            let dir = folder(&asked)?;
            let recovered = treewarden_consensus::recover(&dir).map_err(VotersError::Recover)?;
            return tell_recovered(&recovered, &dir, asked.json, out);
        }
        [] => {
            return Err(usage(
                "say what to do: status, add, remove, replace or recover",
            ));
        }
        ["add" | "remove" | "replace"] => return Err(usage("say which node")),
        ["status" | "add" | "remove" | "replace" | "recover", ..] => {
            return Err(usage("there are too many words"));
        }
        [other, ..] => {
            let what = format!(
                "there is no command {other:?}; there are: status, add, remove, replace, recover"
            );
            return Err(VotersError::Usage(what));
        }
    };
    let dir = folder(&asked)?;
    let report = control::order(&dir, &order).map_err(VotersError::Control)?;
    let report = report.map_err(VotersError::Refused)?;
    let ended = tell(&report, asked.json, out)?;
    // What was ordered is done, also when the settings of some nodes have to follow.
    Ok(if order == Order::Status {
        ended
    } else {
        Ended::Fine
    })
}

fn replace(old: &str, new: &str) -> Order {
    Order::Replace {
        old: old.to_owned(),
        new: new.to_owned(),
    }
}

fn parse(args: lexopt::Parser) -> Result<Option<Asked>, VotersError> {
    let mut asked = Asked {
        words: Vec::new(),
        config: None,
        dir: None,
        has_lost_majority: false,
        json: false,
    };
    let words = words::read(args, |_, name, args| -> Result<bool, VotersError> {
        match name {
            "config" => asked.config = Some(args.value()?.into()),
            "dir" => asked.dir = Some(args.value()?.into()),
            "i-lost-the-majority" => asked.has_lost_majority = true,
            "json" => asked.json = true,
            _ => return Ok(false),
        }
        Ok(true)
    })?;
    let Some(words) = words else {
        return Ok(None);
    };
    let words = words
        .into_iter()
        .map(|word| word.into_string().map_err(not_text));
    asked.words = words.collect::<Result<_, _>>()?;
    Ok(Some(asked))
}

fn not_text(word: OsString) -> VotersError {
    VotersError::Usage(format!("{} is no name", word.display()))
}

/// Where the voter keeps its part.
fn folder(asked: &Asked) -> Result<PathBuf, VotersError> {
    match (&asked.dir, &asked.config) {
        (Some(dir), None) => Ok(dir.clone()),
        (None, Some(file)) => {
            let config = NodeConfig::from_file(file).map_err(VotersError::File)?;
            let settings = config.consensus_settings();
            let settings = settings.ok_or_else(|| VotersError::NoSection(file.clone()))?;
            Ok(settings.dir().to_owned())
        }
        (Some(_), Some(_)) => Err(VotersError::Usage(
            "--dir and --config both say where the voter is; use one of them".into(),
        )),
        (None, None) => Err(VotersError::Usage(
            "say which voter: --config with the file of its node, or --dir with its folder".into(),
        )),
    }
}

fn tell(report: &Report, as_json: bool, out: &mut dyn Write) -> Result<Ended, VotersError> {
    let is_well = report.is_well();
    let text = match as_json {
        true => {
            let mut all = serde_json::to_value(report).unwrap_or_default();
            all["is_well"] = json!(is_well);
            format!("{all}\n")
        }
        false => report.to_string(),
    };
    write(&text, out)?;
    Ok(match is_well {
        true => Ended::Fine,
        false => Ended::WithProblems,
    })
}

fn tell_recovered(
    recovered: &Recovered,
    dir: &Path,
    as_json: bool,
    out: &mut dyn Write,
) -> Result<Ended, VotersError> {
    let text = match as_json {
        true => format!("{}\n", serde_json::to_value(recovered).unwrap_or_default()),
        false => format!("{}: {recovered}\n", dir.display()),
    };
    write(&text, out)?;
    Ok(Ended::Fine)
}

fn write(text: &str, out: &mut dyn Write) -> Result<(), VotersError> {
    let written = out.write_all(text.as_bytes()).and_then(|()| out.flush());
    written.map_err(VotersError::Output)
}
