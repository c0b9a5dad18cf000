//! Experiments from files in TOML. Each complaint names the file, the line, the field, and what to write instead.

use std::{
    collections::BTreeMap,
    fmt, io,
    path::{Path, PathBuf},
    time::Duration,
};

use toml::{Spanned, de::DeTable, de::DeValue};
use treewarden_base::text;

use super::{Endpoint, Experiment, GameDay, On, Planned, Steady, condition::Condition};
use crate::{
    fields::{Field, FieldError, Fields, Value},
    order::{Fault, LinkHarm, Order, Way},
    window::{FORM, Window},
};

/// Where the page of a service is, unless the file says otherwise.
const ADDR: &str = "127.0.0.1:9465";

/// Why a file is no experiment.
#[derive(Debug)]
#[non_exhaustive]
pub enum FileError {
    /// It can't be read, or is no text.
    Unreadable {
        /// Which file.
        path: PathBuf,
        /// What the operating system says.
        source: io::Error,
    },
    /// Something in it makes no sense.
    Wrong {
        /// Which file.
        path: PathBuf,
        /// Where in it, what, and what to write instead.
        wrong: FieldError,
    },
}

impl fmt::Display for FileError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Unreadable { path, source } => write!(f, "{}: {source}", path.display()),
            Self::Wrong { path, wrong } => {
                write!(f, "{}:", path.display())?;
                if let Some(line) = wrong.line {
                    write!(f, "{line}:")?;
                }
                write!(f, " {wrong}")
            }
        }
    }
}

impl std::error::Error for FileError {
    fn source(&self) -> Option<&(dyn std::error::Error + 'static)> {
        match self {
            Self::Unreadable { source, .. } => Some(source),
            Self::Wrong { wrong, .. } => Some(wrong),
        }
    }
}

impl Experiment {
    /// Reads an experiment from a file.
    ///
    /// # Errors
    ///
    /// The first thing that is wrong: see [`FileError`].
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

    /// The same from a text.
    ///
    /// # Errors
    ///
    /// The first thing that is wrong, with its line.
    pub fn from_toml(text: &str) -> Result<Self, FieldError> {
        read(text, "experiment")
    }
}

/// The tables of a file.
struct Tables {
    top: Fields,
    nodes: Option<Fields>,
    expect: Option<Fields>,
    day: Option<Fields>,
    steady: Vec<Fields>,
    faults: Vec<Fields>,
    aborts: Vec<Fields>,
    hints: Vec<Fields>,
}

fn read(written: &str, name: &str) -> Result<Experiment, FieldError> {
    let lines = Lines(written);
    let table = DeTable::parse(written).map_err(|error| {
        let line = error.span().map(|span| lines.of(span.start));
        let wrong = line.and_then(|line| written.lines().nth(line - 1));
        let hint = text::look_alike(wrong.unwrap_or_default());
        FieldError {
            line,
            field: String::new(),
            why: format!("{}{hint}", error.message()),
        }
    })?;
    let mut tables = lines.tables(table.get_ref())?;
    let nodes = match tables.nodes.take() {
        Some(nodes) => places(nodes)?,
        None => vec![Endpoint {
            name: "service".into(),
            addr: ADDR.into(),
        }],
    };
    let top = &mut tables.top;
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
        day: game_day(tables.day, tables.hints)?,
    };
    for mut fields in tables.steady {
        experiment.steady.push(Steady {
            condition: Condition::read(&mut fields)?,
            grace: fields.time("grace")?.unwrap_or_default(),
        });
        fields.end()?;
    }
    for fields in tables.faults {
        let planned = faults(fields, &experiment.nodes)?;
        experiment.faults.extend(planned);
    }
    for mut fields in tables.aborts {
        experiment.aborts.push(Condition::read(&mut fields)?);
        fields.end()?;
    }
    if let Some(mut fields) = tables.expect {
        experiment.events = fields.list("events");
        if let Some(time) = fields.time("well_again_within")? {
            experiment.well_again_within = time;
        }
        fields.end()?;
    }
    if experiment.steady.is_empty() {
        let why = "say what is normal, or nobody learns anything: [[steady]] with measure and below, above or equals";
        return Err(tables.top.wrong("steady", why));
    }
    if experiment.faults.is_empty() {
        let why = "say what is broken: [[fault]] with kind, for example \"crash\"";
        return Err(tables.top.wrong("fault", why));
    }
    for table in ["abort", "day", "expect", "fault", "hint", "nodes", "steady"] {
        tables.top.knows(table);
    }
    tables.top.end()?;
    Ok(experiment)
}

/// What is for people. Hints without a story make no exercise.
fn game_day(day: Option<Fields>, hints: Vec<Fields>) -> Result<Option<GameDay>, FieldError> {
    let mut told = Vec::new();
    let mut first = None;
    for mut fields in hints {
        let at = fields.time("at")?;
        let at =
            at.ok_or_else(|| fields.wrong("at", "say how long after the first fault, as 2m"))?;
        let text = fields.text("text")?;
        let text = text.ok_or_else(|| fields.wrong("text", "say what people are told"))?;
        first.get_or_insert_with(|| fields.wrong("", "hints need a [day] with a story"));
        fields.end()?;
        told.push((at, text));
    }
    told.sort();
    let Some(mut fields) = day else {
        return first.map_or(Ok(None), Err);
    };
    let story = fields.text("story")?;
    let day = GameDay {
        story: story.ok_or_else(|| fields.wrong("story", "say what everybody is told first"))?,
        roles: fields.list("roles"),
        solution: fields.text("solution")?.unwrap_or_default(),
        hints: told,
    };
    fields.end()?;
    Ok(Some(day))
}

fn places(fields: Fields) -> Result<Vec<Endpoint>, FieldError> {
    let mut places = Vec::new();
    let mut all: Vec<_> = fields.into_all().collect();
    all.sort_by_key(|(_, line, _)| *line);
    for (name, line, value) in all {
        match value {
            Value::One(addr) if addr.contains(':') => places.push(Endpoint { name, addr }),
            _ => {
                return Err(FieldError {
                    line,
                    field: name,
                    why: "it has to be the address of the node's page, as \"127.0.0.1:9465\""
                        .into(),
                });
            }
        }
    }
    Ok(places)
}

/// A fault of a file may be several: a node that is cut off is cut off on both sides.
fn faults(mut fields: Fields, nodes: &[Endpoint]) -> Result<Vec<Planned>, FieldError> {
    let at = fields.time("at")?.unwrap_or_default();
    let on = on(&mut fields, nodes)?;
    let is_isolation = fields.peek("kind") == Some("isolate");
    if !is_isolation {
        let order = Order::read(&mut fields)?;
        if order.run.is_some() {
            return Err(fields.wrong("run", "leave it out: the experiment says it"));
        }
        fields.end()?;
        return Ok(vec![Planned { at, order, on }]);
    }
    let _ = fields.text("kind");
    let On::These(cut) = &on else {
        return Err(fields.wrong("on", "say which node is cut off from all others"));
    };
    let lasts = fields.time("for")?.filter(|time| !time.is_zero());
    let lasts = lasts.ok_or_else(|| fields.wrong("for", "say how long it lasts, as 20s"))?;
    fields.end()?;
    let order = |member: &str| Order {
        fault: Fault::Link {
            member: member.into(),
            way: Way::Both,
            harm: LinkHarm::Cut,
        },
        lasts,
        may_hit_last: false,
        seed: 0,
        run: None,
    };
    let mut planned = Vec::new();
    for number in 0..nodes.len() {
        let on = On::These(vec![number]);
        if cut.contains(&number) {
            let order = order("*");
            planned.push(Planned { at, order, on });
            continue;
        }
        for other in cut {
            let (order, on) = (order(&nodes[*other].name), on.clone());
            planned.push(Planned { at, order, on });
        }
    }
    Ok(planned)
}

fn on(fields: &mut Fields, nodes: &[Endpoint]) -> Result<On, FieldError> {
    let names = fields.list("on");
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

/// Where something stands in the text.
struct Lines<'t>(&'t str);

impl Lines<'_> {
    fn of(&self, at: usize) -> usize {
        let before = self.0.get(..at).unwrap_or(self.0);
        before.matches('\n').count() + 1
    }

    fn wrong(&self, at: usize, field: &str, why: &str) -> FieldError {
        FieldError {
            line: Some(self.of(at)),
            field: field.into(),
            why: why.into(),
        }
    }

    fn tables(&self, table: &DeTable<'_>) -> Result<Tables, FieldError> {
        let mut top = Vec::new();
        let mut single: BTreeMap<&str, Fields> = BTreeMap::new();
        let mut lists: BTreeMap<&str, Vec<Fields>> = BTreeMap::new();
        for (name, value) in table {
            let (at, name) = (name.span().start, &**name.get_ref());
            match (name, value.get_ref()) {
                ("nodes" | "expect" | "day", DeValue::Table(table)) => {
                    single.insert(name, self.fields(table, at)?);
                }
                ("nodes" | "expect" | "day", _) => {
                    return Err(self.wrong(at, name, &format!("it has to be a table: [{name}]")));
                }
                ("steady" | "fault" | "abort" | "hint", DeValue::Array(items)) => {
                    for item in items.iter() {
                        let DeValue::Table(table) = item.get_ref() else {
                            let why = format!("it has to be a table: [[{name}]]");
                            return Err(self.wrong(item.span().start, name, &why));
                        };
                        let fields = self.fields(table, item.span().start)?;
                        lists.entry(name).or_default().push(fields);
                    }
                }
                ("steady" | "fault" | "abort" | "hint", _) => {
                    let why = format!("there can be several: write [[{name}]]");
                    return Err(self.wrong(at, name, &why));
                }
                // It is told that there is none, with those that there are.
                (_, DeValue::Table(_)) => top.push(Field {
                    name: name.into(),
                    value: Value::Many(Vec::new()),
                    line: Some(self.of(at)),
                }),
                _ => top.push(self.field(name, at, value)?),
            }
        }
        let mut list = |name: &str| lists.remove(name).unwrap_or_default();
        Ok(Tables {
            top: Fields::new(top, None),
            steady: list("steady"),
            faults: list("fault"),
            aborts: list("abort"),
            hints: list("hint"),
            nodes: single.remove("nodes"),
            expect: single.remove("expect"),
            day: single.remove("day"),
        })
    }

    fn fields(&self, table: &DeTable<'_>, at: usize) -> Result<Fields, FieldError> {
        let fields = table
            .iter()
            .map(|(name, value)| self.field(name.get_ref(), name.span().start, value));
        let fields: Result<Vec<_>, _> = fields.collect();
        Ok(Fields::new(fields?, Some(self.of(at))))
    }

    fn field(
        &self,
        name: &str,
        at: usize,
        value: &Spanned<DeValue<'_>>,
    ) -> Result<Field, FieldError> {
        let one = |value: &DeValue<'_>| match value {
            DeValue::String(text) => Some(text.to_string()),
            DeValue::Integer(number) => Some(number.to_string()),
            DeValue::Float(number) => Some(number.to_string()),
            DeValue::Boolean(is) => Some(is.to_string()),
            _ => None,
        };
        let read = match value.get_ref() {
            DeValue::Array(items) => {
                let texts = items.iter().map(|item| one(item.get_ref()));
                texts.collect::<Option<Vec<_>>>().map(Value::Many)
            }
            other => one(other).map(Value::One),
        };
        let value = read.ok_or_else(|| {
            self.wrong(
                at,
                name,
                "it has to be a text, a number, true or false, or a list of those",
            )
        })?;
        Ok(Field {
            name: name.into(),
            value,
            line: Some(self.of(at)),
        })
    }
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
    fn a_file_says_what_is_normal_broken_and_expected() {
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
                // On both sides.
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

    /// With one piece replaced, or left out.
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
                "19: shar: there is no such field; there are ",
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
                "10: steady: there can be several: write [[steady]]",
            ),
            (
                "[expect]",
                "[expects]",
                "34: expects: there is no such field; there are ",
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
