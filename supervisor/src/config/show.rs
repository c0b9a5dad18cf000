//! Prints all settings as TOML. Overridden values show their origin, and defaults are commented
//! out. It does no I/O.

use std::collections::{BTreeSet, HashMap, HashSet};

use serde::Serialize;
use treewarden_base::secret;

use super::{
    document::{Names, Places},
    fields::OF_CHILD,
    place::Origin,
    rules::{Rule, without_number},
    tuner::{Node, Shown},
    typed,
};

/// The column at which the origin comments start.
const COLUMN: usize = 40;

/// Formats one field.
fn line(field: &str, value: &str, place: Option<&Origin>) -> String {
    match place {
        Some(place) => format!("{:COLUMN$} # {place}\n", format!("{field} = {value}")),
        None => format!("# {field} = {value}\n"),
    }
}

/// Formats the program's own settings.
pub(super) fn own(own: &impl Serialize, places: &Places) -> String {
    let fields = match typed::fields(own) {
        Ok(fields) => fields,
        Err(error) => return format!("# the program's settings do not fit into TOML: {error}\n"),
    };

    let mut text = String::new();
    let mut section = Names::new();
    for (names, mut value) in fields {
        let Some((name, sections)) = names.split_last() else {
            continue;
        };
        if sections != section {
            section = sections.to_vec();
            let name: Vec<_> = section.iter().map(|name| key(name)).collect();
            text += &format!("\n[{}]\n", name.join("."));
        }
        let is_secret = names.iter().any(|name| secret::is_named_as_secret(name));
        hide_secrets(is_secret, &mut value);
        text += &line(&key(name), &value.to_string(), places.get(&names));
    }
    text
}

/// Hides the texts that are named as secrets, and the passwords in URLs.
fn hide_secrets(is_secret: bool, value: &mut toml::Value) {
    match value {
        toml::Value::String(text) if text.is_empty() => {}
        toml::Value::String(text) if is_secret => {
            *text = secret::HIDDEN.into();
        }
        toml::Value::String(text) => *text = secret::hide_in_url(text),
        toml::Value::Array(items) => items
            .iter_mut()
            .for_each(|item| hide_secrets(is_secret, item)),
        toml::Value::Table(fields) => {
            for (name, value) in fields {
                hide_secrets(is_secret || secret::is_named_as_secret(name), value);
            }
        }
        _ => {}
    }
}

/// Formats a name as a TOML key, with quotes if necessary.
fn key(name: &str) -> String {
    let is_plain = |c: char| c.is_ascii_alphanumeric() || c == '_' || c == '-';
    if !name.is_empty() && name.chars().all(is_plain) {
        name.to_owned()
    } else {
        toml::Value::String(name.to_owned()).to_string()
    }
}

/// The nodes that have one path, and the first node of each path directly below it.
#[derive(Default)]
struct Branch<'n> {
    own: Vec<&'n Node>,
    children: Vec<&'n Node>,
}

/// The settings that are shown under one path or pattern.
struct Section {
    path: String,
    settings: Vec<Shown>,
    /// Comments on the cases in which the settings do not apply as shown.
    notes: BTreeSet<String>,
}

impl Section {
    fn new(path: String, settings: Vec<Shown>) -> Self {
        Self {
            path,
            settings,
            notes: BTreeSet::new(),
        }
    }
}

/// Formats the settings of a tree, each supervisor before its children, and then the rules for
/// future children.
pub(super) fn tree(nodes: &[Node], rules: &[Rule]) -> String {
    let nodes = without_numbers(nodes);
    let mut sections = Vec::new();
    if let Some(root) = nodes.first() {
        add_branch(&root.path, &branches(&nodes), &mut sections);
    }
    add_future_children(&nodes, rules, &mut sections);
    sections.iter().map(section).collect()
}

/// Removes the numbers of dynamic children from the paths. A dynamic subtree is configured as a
/// child before it has its number, and as a supervisor afterwards.
fn without_numbers(nodes: &[Node]) -> Vec<Node> {
    let dynamic = nodes.iter().filter(|node| node.gets_number);
    let dynamic: HashSet<&str> = dynamic.map(|node| &*node.path).collect();

    let mut renamed = nodes.to_vec();
    for node in &mut renamed {
        let mut prefix = String::new();
        let mut path = String::new();
        for name in node.path.split('/').skip(1) {
            prefix.extend(["/", name]);
            let is_dynamic =
                !dynamic.contains(&*prefix) && dynamic.contains(without_number(&prefix));
            let name = if is_dynamic {
                without_number(name)
            } else {
                name
            };
            path.extend(["/", name]);
        }
        node.path = path;
    }
    renamed
}

/// Groups the nodes by path.
fn branches(nodes: &[Node]) -> HashMap<&str, Branch<'_>> {
    let mut branches: HashMap<&str, Branch<'_>> = HashMap::new();
    let mut firsts = Vec::new();
    for node in nodes {
        let own = &mut branches.entry(&node.path).or_default().own;
        if own.is_empty() {
            firsts.push(node);
        }
        own.push(node);
    }

    // An ID may contain slashes, so the parent is the longest prefix that is a node.
    for node in firsts {
        let mut prefixes = node
            .path
            .rmatch_indices('/')
            .map(|(at, _)| &node.path[..at]);
        if let Some(parent) = prefixes.find(|prefix| branches.contains_key(prefix)) {
            branches.entry(parent).or_default().children.push(node);
        }
    }
    branches
}

/// Appends the section of the node at `path`, followed by those of its descendants.
fn add_branch(path: &str, branches: &HashMap<&str, Branch<'_>>, sections: &mut Vec<Section>) {
    let Branch { own, children } = &branches[path];

    // A nested supervisor has two nodes: one as a supervisor and one as a child. Dynamic children
    // may share a path.
    let settings: Vec<_> = own.iter().flat_map(|node| node.settings.clone()).collect();
    sections.push(Section {
        notes: differing_values(&settings),
        path: path.to_owned(),
        settings,
    });

    // Identical workers with identical settings are shown as one pattern.
    let first = children.first().copied();
    let are_one = |first: &&Node| {
        let is_same = |child: &&Node| {
            child.is_equal && !child.is_supervisor && child.settings == first.settings
        };
        children.len() > 1 && children.iter().all(is_same)
    };
    if let Some(first) = first.filter(are_one) {
        sections.push(Section::new(format!("{path}/*"), first.settings.clone()));
        return;
    }

    for child in children {
        add_branch(&child.path, branches, sections);
    }
}

/// Returns a note for each value that differs from the first value of its field.
fn differing_values(settings: &[Shown]) -> BTreeSet<String> {
    let differs = |shown: &&Shown| {
        let first = settings.iter().find(|first| first.field == shown.field);
        first.is_some_and(|first| first.setting != shown.setting)
    };
    let note = |shown: &Shown| match shown.setting {
        Some(setting) => format!("{} = {}", shown.field, setting.text()),
        None => format!("{}: {}", shown.field, shown.none),
    };
    let values = settings.iter().filter(differs).map(note);
    values
        .map(|value| format!("another child with this path has {value}"))
        .collect()
}

/// Adds the rules that reach below a dynamic supervisor or a pool, whose future children have no
/// nodes.
fn add_future_children(nodes: &[Node], rules: &[Rule], sections: &mut Vec<Section>) {
    let tree_end = sections.len();
    for rule in rules {
        let is_open =
            |node: &&Node| (node.is_dynamic || node.is_resizable) && rule.path.is_below(&node.path);
        let Some(supervisor) = nodes.iter().find(is_open) else {
            continue;
        };
        let path = rule.path.text_below(&supervisor.path);
        let shown = Shown {
            field: rule.field,
            setting: Some(rule.setting),
            none: "",
            place: Some(rule.place.clone()),
        };

        // A path has one section, in which the first value of a field is shown. A rule overrides
        // an earlier rule, but not the effective value of an existing child.
        let mut has_section = false;
        for (at, section) in sections.iter_mut().enumerate() {
            if section.path == path || rule.path.is_spelled(&section.path) {
                if at >= tree_end {
                    section
                        .settings
                        .retain(|earlier| earlier.field != rule.field);
                }
                section.settings.push(shown.clone());
                has_section = true;
            }
        }
        if !has_section {
            sections.push(Section::new(path, vec![shown]));
        }
    }

    for section in &mut sections[tree_end..] {
        note_unmatched_number(section);
    }
}

/// Marks the settings of a future child whose path ends with a number. A dynamic child is
/// configured before it has one.
fn note_unmatched_number(section: &mut Section) {
    let unnumbered = without_number(&section.path);
    let is_of_child = |shown: &Shown| OF_CHILD.iter().any(|field| field.name == shown.field);
    if unnumbered != section.path && section.settings.iter().any(is_of_child) {
        section.notes.insert(format!(
            "this path matches only an ID that contains the number; for a dynamic child, write \
             {unnumbered:?}"
        ));
    }
}

fn section(
    Section {
        path,
        settings,
        notes,
    }: &Section,
) -> String {
    // A section can have each field only once.
    let mut fields = BTreeSet::new();
    let settings = settings.iter().filter(|shown| fields.insert(shown.field));
    let lines = settings.map(|shown| match shown.setting {
        Some(setting) => line(shown.field, &setting.text(), shown.place.as_ref()),
        None => format!("# {}: {}\n", shown.field, shown.none),
    });
    let notes = notes.iter().map(|note| format!("# {note}\n"));
    let lines: String = lines.chain(notes).collect();
    format!("\n[tree.{}]\n{lines}", toml::Value::String(path.to_owned()))
}
