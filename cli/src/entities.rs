//! `treewarden entities`: lists the entity types of a running service and their keys, locates
//! a key, and shows the events of an entity.
//!
//! It uses the read-only actions `show`, `keys`, `find` and `events` of the path `entities/TYPE`.

use std::io::Write;

use crate::act::{self, Act, ActError, data};

/// The entities to show.
#[derive(Clone, Debug)]
pub(crate) struct Query {
    /// The address of the service's dashboard, as `HOST:PORT` or a URL.
    pub(crate) addr: String,
    /// The entity type. `None` selects all types.
    pub(crate) kind: Option<String>,
    /// The key to locate. `None` shows a summary of the type.
    pub(crate) key: Option<String>,
}

/// Writes the state of the selected entities to `out`.
///
/// # Errors
///
/// Fails if the service cannot be reached, or has no such entity type.
pub(crate) fn run(query: &Query, out: &mut dyn Write) -> Result<(), ActError> {
    let kinds = act::subjects(&query.addr, "entities/", "show")?;
    let is_selected = |kind: &&String| query.kind.as_ref().is_none_or(|wanted| wanted == *kind);
    let selected: Vec<&String> = kinds.iter().filter(is_selected).collect();
    if selected.is_empty() {
        return Err(ActError::Usage(match &query.kind {
            None => "the service has no entities".into(),
            Some(kind) => format!(
                "the service has no entity type {kind:?}; it has: {}",
                kinds.join(", ")
            ),
        }));
    }

    for kind in selected {
        let mut act = Act::new(format!("entities/{kind}"));
        act.addr.clone_from(&query.addr);
        // These actions only read, so no confirmation is needed and the input is empty.
        act.is_confirmed = true;
        act.verb = Some(if query.key.is_some() { "find" } else { "show" }.into());
        act.value.clone_from(&query.key);
        if query.key.is_none() {
            write!(out, "{kind}: ").map_err(ActError::Terminal)?;
        }
        act::run(&act, &mut std::io::empty(), out)?;

        // If the type is sharded, its sharding also reports where the key is located. The subject
        // of that action ends with the name of the type.
        if query.key.is_some() {
            write_sharding(
                query,
                "locate",
                |subject| {
                    // The name of one type can be the end of another's, as in `old/carts`.
                    let ends = |kind: &&String| subject.ends_with(&format!("/{kind}"));
                    kinds.iter().filter(ends).max_by_key(|kind| kind.len()) == Some(kind)
                },
                out,
            )?;
        }
    }

    // The overview of all types ends with the report of every sharding.
    if query.kind.is_none() {
        write_sharding(query, "report", |_| true, out)?;
    }
    Ok(())
}

/// Writes the keys of a persistent entity type, or the events of the entity with `key`. Each is
/// one line of JSON.
pub(crate) fn write_stored(
    addr: &str,
    kind: &str,
    key: Option<&str>,
    out: &mut dyn Write,
) -> Result<(), ActError> {
    let mut act = Act::new(format!("entities/{kind}"));
    act.addr = addr.into();
    let verb = if key.is_some() { "events" } else { "keys" };
    let first = key.map(|key| serde_json::json!([key, 1]).to_string());

    let mut next = Some(first.unwrap_or_default());
    while let Some(value) = next {
        let page = act::read(&act, (verb, &value))?;
        for line in page["lines"].as_array().into_iter().flatten() {
            writeln!(out, "{}", data::shown(line)).map_err(ActError::Terminal)?;
        }
        next = page["next"].as_str().map(String::from);
    }
    Ok(())
}

/// Writes what the service's shardings report.
fn write_sharding(
    query: &Query,
    verb: &str,
    is_meant: impl Fn(&str) -> bool,
    out: &mut dyn Write,
) -> Result<(), ActError> {
    for subject in act::subjects(&query.addr, "sharding/", verb)? {
        if !is_meant(&subject) {
            continue;
        }
        if query.key.is_none() {
            write!(out, "\nsharding {subject}:\n").map_err(ActError::Terminal)?;
        }
        let mut act = Act::new(format!("sharding/{subject}"));
        act.addr.clone_from(&query.addr);
        act.is_confirmed = true;
        act.verb = Some(verb.into());
        act.value.clone_from(&query.key);
        act::run(&act, &mut std::io::empty(), out)?;
    }
    Ok(())
}
