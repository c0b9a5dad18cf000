//! Prints all settings as TOML. Overridden values show their origin, and defaults are commented
//! out. It does no I/O.

use std::collections::{BTreeSet, HashMap};

use serde::Serialize;

use super::{
    document::{Names, Places},
    place::Origin,
    rules::Rule,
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
}

/// Formats the settings of a tree, each supervisor before its children, and then the rules for
/// future children.
pub(super) fn tree(nodes: &[Node], rules: &[Rule]) -> String {
    let mut sections = Vec::new();
    if let Some(root) = nodes.first() {
        add_branch(&root.path, &branches(nodes), &mut sections);
    }
    add_future_children(nodes, rules, &mut sections);
    sections.iter().map(section).collect()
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
    sections.push(Section {
        path: path.to_owned(),
        settings: own.iter().flat_map(|node| node.settings.clone()).collect(),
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
        sections.push(Section {
            path: format!("{path}/*"),
            settings: first.settings.clone(),
        });
        return;
    }

    for child in children {
        add_branch(&child.path, branches, sections);
    }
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
            let settings = vec![shown];
            sections.push(Section { path, settings });
        }
    }
}

fn section(Section { path, settings }: &Section) -> String {
    // A section can have each field only once.
    let mut fields = BTreeSet::new();
    let settings = settings.iter().filter(|shown| fields.insert(shown.field));
    let lines = settings.map(|shown| match shown.setting {
        Some(setting) => line(shown.field, &setting.text(), shown.place.as_ref()),
        None => format!("# {}: {}\n", shown.field, shown.none),
    });
    let lines: String = lines.collect();
    format!("\n[tree.{}]\n{lines}", toml::Value::String(path.to_owned()))
}
