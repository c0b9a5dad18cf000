//! Reads experiments from TOML. Each error names the file, the line, the field and the remedy.

use std::{
    io,
    path::{Path, PathBuf},
    time::Duration,
};

use treewarden_base::{config::Field, text};
use treewarden_operate::api_client::{ADDR, Address, AddressError};

use super::{Endpoint, Experiment, GameDay, On, Planned, Steady, condition::Condition};
use crate::{
    fields::{FieldError, Fields},
    order::{Fault, LinkEffect, Order, Way},
    window::{FORM, Window},
};

/// The reason why an experiment file is invalid.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum FileError {
    /// The file cannot be read, or is not text.
    #[error("{}: {source}", path.display())]
    Unreadable {
        /// The file's path.
        path: PathBuf,
        /// The I/O error.
        source: io::Error,
    },
    /// The file has a syntax error or an invalid field.
    #[error("{}:{} {wrong}", path.display(), wrong.line.map(|line| format!("{line}:")).unwrap_or_default())]
    Wrong {
        /// The file's path.
        path: PathBuf,
        /// The line, the field and the remedy.
        #[source]
        wrong: FieldError,
    },
}

impl Experiment {
    /// Reads an experiment from a TOML file.
    ///
    /// # Errors
    ///
    /// Returns the first problem in the file.
    pub fn from_file(path: impl AsRef<Path>) -> Result<Self, FileError> {
        let path = path.as_ref();
        let text = text::read(path).map_err(|source| FileError::Unreadable {
            path: path.into(),
            source,
        })?;
        let name = path.file_stem().unwrap_or_default().to_string_lossy();
        read(&text, &name).map_err(|wrong| FileError::Wrong {
            path: path.into(),
            wrong,
        })
    }

    /// Reads an experiment from TOML text.
    ///
    /// # Errors
    ///
    /// Returns the first problem, with its line.
    pub fn from_toml(text: &str) -> Result<Self, FieldError> {
        read(text, "experiment")
    }
}

/// Parses the TOML text of an experiment. `name` applies if the text sets none.
fn read(written: &str, name: &str) -> Result<Experiment, FieldError> {
    let mut top = Fields::new(&Field::parse(written)?);
    let nodes = match top.table("nodes")? {
        Some(nodes) => places(nodes)?,
        // Without `[nodes]`, the experiment targets one service at the default dashboard address.
        None => vec![Endpoint {
            name: "service".into(),
            addr: ADDR.into(),
        }],
    };

    let mut experiment = Experiment {
        name: top.text("name")?.unwrap_or_else(|| name.to_owned()),
        seed: top.number("seed", 0, u64::MAX)?.unwrap_or(1),
        window: top.read("window", FORM, |text| text.parse::<Window>().ok())?,
        before: top.time("before")?.unwrap_or(Duration::from_secs(10)),
        after: top.time("after")?.unwrap_or(Duration::from_secs(10)),
        nodes,
        steady: Vec::new(),
        faults: Vec::new(),
        aborts: Vec::new(),
        events: Vec::new(),
        well_again_within: Duration::from_secs(30),
        day: game_day(top.table("day")?, top.tables("hint")?)?,
    };

    // `end` rejects the fields of a table that were not read, so it follows each table.
    for mut fields in top.tables("steady")? {
        experiment.steady.push(Steady {
            condition: Condition::read(&mut fields)?,
            grace: fields.time("grace")?.unwrap_or_default(),
        });
        fields.end()?;
    }

    for fields in top.tables("fault")? {
        let planned = faults(fields, &experiment.nodes)?;
        experiment.faults.extend(planned);
    }

    for mut fields in top.tables("abort")? {
        experiment.aborts.push(Condition::read(&mut fields)?);
        fields.end()?;
    }

    if let Some(mut fields) = top.table("expect")? {
        experiment.events = fields.list("events")?;
        if let Some(time) = fields.time("well_again_within")? {
            experiment.well_again_within = time;
        }
        fields.end()?;
    }

    // Unknown fields are reported first, because a misspelled table also looks like a missing one.
    top.end()?;
    if experiment.steady.is_empty() {
        let why =
            "it is missing; add a [[steady]] table with measure and one of below, above or equals";
        return Err(top.wrong("steady", why));
    }
    if experiment.faults.is_empty() {
        let why = "it is missing; add a [[fault]] table with a kind, such as \"crash\"";
        return Err(top.wrong("fault", why));
    }
    Ok(experiment)
}

/// Reads the game day: the story, roles and timed hints that turn an experiment into an exercise
/// for people. Returns `None` without a `[day]`, in which case any hint is an error.
fn game_day(day: Option<Fields>, hints: Vec<Fields>) -> Result<Option<GameDay>, FieldError> {
    let mut timed_hints = Vec::new();
    let mut error_without_day = None;
    for mut fields in hints {
        let at = fields.time("at")?;
        let at = at.ok_or_else(|| {
            fields.wrong(
                "at",
                "it is missing; set the time after the first fault, such as 2m",
            )
        })?;
        let text = fields.text("text")?;
        let text = text.ok_or_else(|| fields.wrong("text", "it is missing; write the hint"))?;
        // The error is prepared here, where the line of the first hint is known.
        error_without_day
            .get_or_insert_with(|| fields.wrong("", "hints need a [day] with a story"));
        fields.end()?;
        timed_hints.push((at, text));
    }
    // A run gives the hints in the order of this list, so it must be sorted by time.
    timed_hints.sort();

    let Some(mut fields) = day else {
        return error_without_day.map_or(Ok(None), Err);
    };

    let story = fields.text("story")?;
    let day = GameDay {
        story: story.ok_or_else(|| {
            fields.wrong(
                "story",
                "it is missing; write the scenario for the participants",
            )
        })?,
        roles: fields.list("roles")?,
        solution: fields.text("solution")?.unwrap_or_default(),
        hints: timed_hints,
    };
    fields.end()?;
    Ok(Some(day))
}

fn places(fields: Fields) -> Result<Vec<Endpoint>, FieldError> {
    let mut nodes: Vec<_> = fields.0.fields().iter().collect();
    nodes.sort_by_key(|node| node.place.line());
    if nodes.is_empty() {
        return Err(fields.wrong("nodes", "it is empty; list a node, or remove the table"));
    }
    let endpoint = |node: &Field| {
        let addr = node.text.clone().unwrap_or_default();
        match addr.parse::<Address>() {
            Ok(_) => {}
            // A placeholder such as HOST:PORT can be replaced when the experiment is run.
            Err(AddressError::Syntax) if addr.contains(':') => {}
            Err(error) => return Err(fields.wrong(&node.name, error.to_string())),
        }
        let name = node.name.clone();
        Ok(Endpoint { name, addr })
    };
    nodes.into_iter().map(endpoint).collect()
}

/// Reads one `[[fault]]`. Isolating a node takes several faults, because both sides cut the link.
fn faults(mut fields: Fields, nodes: &[Endpoint]) -> Result<Vec<Planned>, FieldError> {
    let at = fields.time("at")?.unwrap_or_default();
    let on = on(&mut fields, nodes)?;

    // "isolate" exists only in experiments, so `Order::read` would reject it.
    let is_isolation =
        fields.read("kind", "a string", |kind| Some(kind == "isolate"))? == Some(true);
    if !is_isolation {
        let order = Order::read(&mut fields)?;
        // `run` is the ID under which a running experiment renews and ends its faults.
        if order.run.is_some() {
            return Err(fields.wrong("run", "remove it; the experiment sets it"));
        }
        fields.end()?;
        return Ok(vec![Planned { at, order, on }]);
    }

    let On::These(isolated_nodes) = &on else {
        return Err(fields.wrong("on", "name the node to isolate"));
    };
    let lasts = fields.time("for")?.filter(|time| !time.is_zero());
    let lasts = lasts.ok_or_else(|| fields.wrong("for", "set its duration, such as 20s"))?;
    fields.end()?;

    let order = |member: &str| Order {
        fault: Fault::Link {
            member: member.into(),
            way: Way::Both,
            effect: LinkEffect::Cut,
        },
        lasts,
        // Link faults ignore `may_hit_last` and `seed`. The run sets its ID when it starts the
        // fault.
        may_hit_last: false,
        seed: 0,
        run: None,
    };

    // An isolated node cuts all of its links. Every other node cuts those to the isolated ones.
    let mut planned = Vec::new();
    for number in 0..nodes.len() {
        let on = On::These(vec![number]);
        if isolated_nodes.contains(&number) {
            let order = order("*");
            planned.push(Planned { at, order, on });
            continue;
        }
        for other in isolated_nodes {
            let order = order(&nodes[*other].name);
            let on = on.clone();
            planned.push(Planned { at, order, on });
        }
    }
    Ok(planned)
}

fn on(fields: &mut Fields, nodes: &[Endpoint]) -> Result<On, FieldError> {
    let names = fields.list("on")?;
    match &names[..] {
        [] => return Ok(On::Any),
        [all] if all == "all" => return Ok(On::All),
        _ => {}
    }
    let number = |name: &String| {
        let at = nodes.iter().position(|node| node.name == *name);
        at.ok_or_else(|| {
            let known: Vec<_> = nodes.iter().map(|node| &*node.name).collect();
            let why = format!(
                "there is no node {name:?} in [nodes]; there are {}, and all",
                known.join(", ")
            );
            fields.wrong("on", why)
        })
    };
    let numbers: Result<Vec<_>, _> = names.iter().map(number).collect();
    Ok(On::These(numbers?))
}

#[cfg(test)]
mod tests {
    use super::*;

    const FILE: &str = r#"
name = "payments lose a worker"
window = "Mon-Sun 00:00-24:00"
seed = 7

[nodes]
a = "127.0.0.1:9465"
b = "127.0.0.1:9475"

[[steady]]
name = "all run"
measure = 'sum(children{state="running"})'
equals = 4
grace = "5s"

[[fault]]
kind = "crash"
path = "/app/payments/*"
share = 0.34
every = "10s"
for = "60s"
on = "a"

[[fault]]
kind = "isolate"
on = "b"
for = "20s"
at = "5s"

[[abort]]
measure = "runtime_lag_seconds"
above = 0.5

[expect]
events = ["child.exited"]
well_again_within = "5s"

[day]
story = "It is Monday morning."
roles = ["on call: finds the cause"]

[[hint]]
at = "2m"
text = "Who has restarted?"
"#;

    #[test]
    fn file_defines_steady_state_faults_and_expectations() {
        let experiment = Experiment::from_toml(FILE).unwrap_or_else(|error| panic!("{error}"));
        assert_eq!(
            (experiment.name(), experiment.seed),
            ("payments lose a worker", 7)
        );
        assert_eq!(experiment.steady[0].grace, Duration::from_secs(5));
        let orders = experiment.faults.iter().map(|planned| {
            let seconds = planned.at.as_secs();
            format!("{seconds} {:?} {}", planned.on, planned.order)
        });
        assert_eq!(
            orders.collect::<Vec<_>>(),
            [
                "0 These([0]) crash path=/app/payments/* share=0.34 every=10s for=1m",
                // Isolation cuts the link on both sides.
                "5 These([0]) cut member=b for=20s",
                "5 These([1]) cut member=* for=20s",
            ]
        );
        assert_eq!(experiment.events, ["child.exited"]);
        let day = experiment.day.as_ref().expect("it is a game day");
        assert_eq!(
            day.hints,
            [(Duration::from_secs(120), "Who has restarted?".into())]
        );
        assert_eq!(experiment.well_again_within, Duration::from_secs(5));
    }

    /// Returns the error for the sample file with `piece` replaced by `by`.
    fn error(piece: &str, by: &str) -> String {
        assert!(FILE.contains(piece), "{piece}");
        let error = Experiment::from_toml(&FILE.replacen(piece, by, 1)).expect_err(by);
        let line = error.line.map_or("-".into(), |line| line.to_string());
        format!("{line}: {error}")
    }

    #[test]
    fn an_error_names_line_field_and_remedy() {
        for (piece, by, expected) in [
            (
                "kind = \"crash\"",
                "kind = \"crush\"",
                "17: kind: it is \"crush\"; it has to be one of crash",
            ),
            (
                "every = \"10s\"",
                "evry = \"10s\"",
                "21: for: a single crash is over at once",
            ),
            (
                "share = 0.34",
                "shar = 0.34",
                "19: shar: there is no such field; did you mean \"share\"?",
            ),
            (
                "equals = 4",
                "equals = \"few\"",
                "13: equals: it is \"few\"; it has to be a number",
            ),
            ("{state=", "{state", "12: measure: at character 19: "),
            (
                "on = \"a\"",
                "on = \"c\"",
                "22: on: there is no node \"c\" in [nodes]; there are a, b",
            ),
            (
                "window = \"Mon-Sun",
                "window = \"Mon-Son",
                "3: window: it is ",
            ),
            (
                "[[steady]]",
                "[steady]",
                "10: steady: it has to be a list of tables; start each with [[steady]]",
            ),
            (
                "[expect]",
                "[expects]",
                "34: expects: there is no such field; did you mean \"expect\"?",
            ),
            (
                "\"127.0.0.1:9475\"",
                "\"http://u:pw@b:1\"",
                "8: b: an address cannot contain credentials",
            ),
            ("seed = 7", "seed = 7 7", "4: "),
            ("seed = 7", "seed =\u{a0}7", "4: "),
            ("seed = 7", "sead = 7", "4: sead: there is no such field"),
        ] {
            let error = error(piece, by);
            assert!(error.starts_with(expected), "{error}\nand not {expected}");
        }
        let nothing = Experiment::from_toml("name = \"x\"").expect_err("nothing is normal");
        assert!(nothing.why.contains("[[steady]]"), "{nothing}");
    }
}
