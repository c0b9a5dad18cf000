//! Prints all settings as TOML. Overridden values show their origin, and defaults are commented
//! out. It does no I/O.

use std::collections::BTreeSet;

use serde::Serialize;

use super::{
    document::{Names, Places},
    place::Origin,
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
    for (names, value) in fields {
        let Some((name, sections)) = names.split_last() else {
            continue;
        };
        if sections != section {
            section = sections.to_vec();
            let name: Vec<_> = section.iter().map(|name| key(name)).collect();
            text += &format!("\n[{}]\n", name.join("."));
        }
        text += &line(&key(name), &value.to_string(), places.get(&names));
    }
    text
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

/// Formats the settings of a tree, each supervisor before its children.
pub(super) fn tree(nodes: &[Node]) -> String {
    let mut text = String::new();
    if let Some(root) = nodes.first() {
        write(&root.path, nodes, &mut text);
    }
    text
}

/// Appends the section of the node at `path` to `text`, followed by those of its descendants.
/// `nodes` has all nodes of the tree.
fn write(path: &str, nodes: &[Node], text: &mut String) {
    // A nested supervisor has two nodes: one as a supervisor and one as a child. Dynamic children
    // may share a path, and a section can have each field only once.
    let own = nodes.iter().filter(|node| node.path == path);
    let mut settings: Vec<_> = own.flat_map(|node| node.settings.clone()).collect();
    let mut fields = BTreeSet::new();
    settings.retain(|shown| fields.insert(shown.field));
    *text += &section(path, &settings);

    let is_below = |node: &&Node| is_directly_below(&node.path, path, nodes);

    // The direct children are collected with one node for each path.
    let mut children: Vec<&Node> = Vec::new();
    for node in nodes.iter().filter(is_below) {
        if children.iter().all(|child| child.path != node.path) {
            children.push(node);
        }
    }

    // Identical workers with identical settings are shown as one pattern.
    let first = children.first().copied();
    let are_one = |first: &&Node| {
        let is_same = |child: &&Node| {
            child.is_equal && !child.is_supervisor && child.settings == first.settings
        };
        children.len() > 1 && children.iter().all(is_same)
    };
    if let Some(first) = first.filter(are_one) {
        *text += &section(&format!("{path}/*"), &first.settings);
        return;
    }

    for child in children {
        write(&child.path, nodes, text);
    }
}

/// Returns whether `above` is the nearest node above `path`. An ID may contain slashes.
fn is_directly_below(path: &str, above: &str, nodes: &[Node]) -> bool {
    let prefixes = path.rmatch_indices('/').map(|(at, _)| &path[..at]);
    let mut prefixes = prefixes.take_while(|prefix| prefix.len() >= above.len());
    let is_node = |prefix: &&str| *prefix == above || nodes.iter().any(|node| node.path == *prefix);
    path.starts_with(above) && prefixes.find(is_node) == Some(above)
}

fn section(path: &str, settings: &[Shown]) -> String {
    let lines = settings.iter().map(|shown| match shown.setting {
        Some(setting) => line(shown.field, &setting.text(), shown.place.as_ref()),
        None => format!("# {}: {}\n", shown.field, shown.none),
    });
    let lines: String = lines.collect();
    format!("\n[tree.{}]\n{lines}", toml::Value::String(path.to_owned()))
}
