//! `treewarden entities`: which kinds of entities a running service has, and where a key lives.
//!
//! The service says so itself, as actions that change nothing: `show` and `find` of `entities/` and the name of the kind.

use std::io::Write;

use crate::act::{self, Act, ActError};

/// What to look at.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Look {
    /// Where the page of the service is: `127.0.0.1:9465`.
    pub addr: String,
    /// Which kind. `None`: all.
    pub kind: Option<String>,
    /// Which of its keys. `None`: all of them together.
    pub key: Option<String>,
}

impl Look {
    /// All kinds of the service on this machine.
    pub fn new() -> Self {
        Self {
            addr: treewarden_chaos::client::ADDR.into(),
            kind: None,
            key: None,
        }
    }
}

impl Default for Look {
    fn default() -> Self {
        Self::new()
    }
}

/// Says how they are.
///
/// # Errors
///
/// See [`ActError`].
pub fn run(look: &Look, out: &mut dyn Write) -> Result<(), ActError> {
    let kinds = act::subjects(&look.addr, "entities/", "show")?;
    let is_meant = |kind: &&String| look.kind.as_ref().is_none_or(|wanted| wanted == *kind);
    let meant: Vec<&String> = kinds.iter().filter(is_meant).collect();
    if meant.is_empty() {
        return Err(ActError::Usage(match &look.kind {
            None => "the service has no entities".into(),
            Some(kind) => format!(
                "the service has no entities {kind:?}; it has: {}",
                kinds.join(", ")
            ),
        }));
    }
    for kind in meant {
        let mut act = Act::new(format!("entities/{kind}"));
        act.addr.clone_from(&look.addr);
        act.is_confirmed = true;
        act.verb = Some(if look.key.is_some() { "find" } else { "show" }.into());
        act.value.clone_from(&look.key);
        if look.key.is_none() {
            write!(out, "{kind}: ").map_err(ActError::Terminal)?;
        }
        act::run(&act, &mut std::io::empty(), out)?;
        if look.key.is_some() {
            say_of_nodes(
                look,
                "locate",
                |subject| subject.ends_with(&format!("/{kind}")),
                out,
            )?;
        }
    }
    if look.kind.is_none() {
        say_of_nodes(look, "report", |_| true, out)?;
    }
    Ok(())
}

/// What a service says of entities that live on several nodes.
fn say_of_nodes(
    look: &Look,
    verb: &str,
    is_meant: impl Fn(&str) -> bool,
    out: &mut dyn Write,
) -> Result<(), ActError> {
    for subject in act::subjects(&look.addr, "sharding/", verb)? {
        if !is_meant(&subject) {
            continue;
        }
        if look.key.is_none() {
            write!(out, "\nsharding {subject}:\n").map_err(ActError::Terminal)?;
        }
        let mut act = Act::new(format!("sharding/{subject}"));
        act.addr.clone_from(&look.addr);
        act.is_confirmed = true;
        act.verb = Some(verb.into());
        act.value.clone_from(&look.key);
        act::run(&act, &mut std::io::empty(), out)?;
    }
    Ok(())
}
