//! Brings settings into a tree while it is made, and notes what the tree has.
//!
//! Paths and fields are known only when the tree has been made; then [`Tune::finish`] says which rules fit nothing. Children that come later under a
//! dynamic supervisor can't be known, so rules below one are accepted; one with a field that such a child does not have is told to the log.

use std::{
    collections::BTreeSet,
    mem,
    sync::{Arc, Mutex},
};

use treewarden_base::{config::no_such, sync::MutexExt};
use treewarden_runtime::Failure;

use super::{
    fields::{self, Field, OF_CHILD, OF_SUPERVISOR, Setting, WORKERS},
    place::{ConfigError, Origin},
    rules::Rule,
};
use crate::{
    child::Child,
    machine::{ChildRole, Strategy},
    supervisor::Supervisor,
    tuning::Tune,
};

#[derive(Debug)]
pub(super) struct Tuner {
    rules: Arc<[Rule]>,
    /// While the tree is being made.
    seen: Mutex<Option<Seen>>,
    /// Rules of which the log has heard that they do not fit a child that came later.
    told: Mutex<BTreeSet<usize>>,
    /// The most recent tree that was built from this configuration, for `Config::show`.
    latest: Arc<Mutex<Vec<Node>>>,
}

#[derive(Debug, Default)]
struct Seen {
    nodes: Vec<Node>,
    /// By number.
    rules_used: BTreeSet<usize>,
}

/// A supervisor or child, with its settings. A supervisor with a parent is there twice.
#[derive(Clone, Debug)]
pub(super) struct Node {
    pub(super) path: String,
    /// For people.
    kind: &'static str,
    pub(super) is_supervisor: bool,
    is_dynamic: bool,
    /// One of several equal children.
    pub(super) is_equal: bool,
    pub(super) settings: Vec<Shown>,
}

#[derive(Clone, Debug, PartialEq)]
pub(super) struct Shown {
    pub(super) field: &'static str,
    pub(super) setting: Option<Setting>,
    /// What it means that there is none.
    pub(super) none: &'static str,
    /// `None`: it is that of the program.
    pub(super) place: Option<Origin>,
}

impl Tuner {
    pub(super) fn new(rules: Arc<[Rule]>) -> Self {
        Self {
            rules,
            seen: Mutex::new(Some(Seen::default())),
            told: Mutex::default(),
            latest: Arc::default(),
        }
    }

    /// What the last tree consists of.
    pub(super) fn latest(&self) -> Vec<Node> {
        self.latest.locked().clone()
    }

    /// Sets the fields of one specification, and says what they are then.
    fn set<T>(&self, path: &str, target: &mut T, fields: &[Field<T>]) -> (Vec<Shown>, Vec<usize>) {
        let (mut shown, mut used) = (Vec::new(), Vec::new());
        for field in fields {
            if !(field.is_there)(target) {
                continue;
            }
            let rule = Rule::for_path(&self.rules, path, field.name);
            if let Some(rule) = rule {
                (field.set)(target, rule.setting);
            }
            // Those that give way to a better one are in their place as well.
            let fitting = self.rules.iter().enumerate();
            let fitting =
                fitting.filter(|(_, rule)| rule.field == field.name && rule.path.fits(path));
            used.extend(fitting.map(|(number, _)| number));
            shown.push((field, rule.map(|rule| rule.place.clone())));
        }
        // Some depend on each other, so they are read when all are set.
        let shown = shown.into_iter().map(|(field, place)| Shown {
            field: field.name,
            setting: (field.get)(target),
            none: field.none,
            place,
        });
        (shown.collect(), used)
    }

    fn note(&self, node: Node, rules_used: Vec<usize>) {
        if let Some(seen) = &mut *self.seen.locked() {
            seen.rules_used.extend(rules_used);
            seen.nodes.push(node);
        }
    }

    /// Each rule is told once, however many children come.
    fn tell_misfits(&self, path: &str, child: &Child) {
        for (number, rule) in self.rules.iter().enumerate() {
            let is_of_child =
                |field: &Field<Child>| field.name == rule.field && (field.is_there)(child);
            // What is said of a supervisor is checked when that is made.
            let is_in_place =
                child.spec.role == ChildRole::Supervisor || OF_CHILD.iter().any(is_of_child);
            if rule.path.fits(path) && !is_in_place && self.told.locked().insert(number) {
                let kind = fields::kind_of(child);
                tracing::warn!(path, place = %rule.place, "{kind} has no {}: the setting is ignored for this child", rule.field);
            }
        }
    }

    fn tune_child(&self, path: &str, child: &mut Child, is_equal: bool) {
        let (settings, rules_used) = self.set(path, child, &OF_CHILD);
        let node = Node {
            path: path.to_owned(),
            kind: fields::kind_of(child),
            is_supervisor: child.spec.role == ChildRole::Supervisor,
            is_dynamic: false,
            is_equal,
            settings,
        };
        self.note(node, rules_used);
    }
}

impl Tune for Tuner {
    fn supervisor(&self, path: &str, supervisor: &mut Supervisor, is_new: bool) {
        let fields = match is_new {
            true => &OF_SUPERVISOR[..],
            // How many there are was decided, and may have been changed since.
            false => OF_SUPERVISOR
                .split_first()
                .map_or(&[][..], |(_workers, rest)| rest),
        };
        let (settings, rules_used) = self.set(path, supervisor, fields);
        let node = Node {
            path: path.to_owned(),
            kind: "a supervisor",
            is_supervisor: true,
            is_dynamic: supervisor.flags.strategy == Strategy::Dynamic,
            is_equal: false,
            settings,
        };
        self.note(node, rules_used);
        let is_equal = supervisor.equal.is_some();
        for child in &mut supervisor.children {
            let path = format!("{path}/{}", child.spec.id);
            self.tune_child(&path, child, is_equal);
        }
    }

    fn child(&self, path: &str, child: &mut Child) {
        self.tune_child(path, child, false);
        self.tell_misfits(path, child);
    }

    fn finish(&self) -> Result<(), Failure> {
        let Seen { nodes, rules_used } = mem::take(&mut *self.seen.locked()).unwrap_or_default();
        let unused = self.rules.iter().enumerate();
        let unused = unused.filter(|(number, _)| !rules_used.contains(number));
        let mut wrong = unused.filter_map(|(_, rule)| misfit(rule, &nodes));
        let wrong = wrong.next();
        *self.latest.locked() = nodes;
        match wrong {
            Some(error) => Err(Failure::permanent(error)),
            None => Ok(()),
        }
    }

    fn again(&self) -> Arc<dyn Tune> {
        Arc::new(Self {
            latest: self.latest.clone(),
            ..Self::new(self.rules.clone())
        })
    }
}

/// What is wrong with a rule that no part of the tree has used.
fn misfit(rule: &Rule, nodes: &[Node]) -> Option<ConfigError> {
    let fitting: Vec<_> = nodes
        .iter()
        .filter(|node| rule.path.fits(&node.path))
        .collect();
    if let Some(last) = fitting.last() {
        let known = fitting.iter().flat_map(|node| &node.settings);
        let known: BTreeSet<_> = known.map(|shown| shown.field).collect();
        let known: Vec<_> = known.into_iter().collect();
        let which = match rule.field {
            WORKERS => "only pools and partitions have workers".to_owned(),
            field => format!("{} has no {field}", last.kind),
        };
        return Some(rule.wrong(format!("{which}; {} has: {}", last.path, known.join(", "))));
    }
    let is_open = |node: &Node| node.is_dynamic && rule.path.is_below(&node.path);
    if nodes.iter().any(is_open) {
        return None;
    }
    let known = nodes.iter().map(|node| &*node.path);
    Some(rule.wrong(no_such("child", &rule.path.text(), known)))
}
