//! Applies settings to a tree while it is built, and records the tree's paths and fields.
//!
//! Paths and fields are known only after the tree is built. [`Tune::finish`] then reports a rule
//! that matched nothing. The future children of a dynamic supervisor are unknown, so rules below
//! one are accepted. If such a child lacks the rule's field, a warning is logged.

use std::{
    collections::BTreeSet,
    mem,
    sync::{Arc, Mutex},
};

use treewarden_base::{config::no_such, sync::MutexExt};
use treewarden_runtime::{Dispatcher, Failure};

use super::{
    fields::{self, Field, OF_CHILD, OF_SUPERVISOR, Setting, WORKERS},
    place::{ConfigError, Origin},
    rules::Rule,
};
use crate::machine::{ChildRole, Strategy};
use crate::spec::tuning::Tune;
use crate::spec::{Child, Supervisor};

#[derive(Debug)]
pub(super) struct Tuner {
    rules: Arc<[Rule]>,
    /// Whether the tree is built only to be shown, in a system that has no named dispatchers.
    is_preview: bool,
    /// Set only while the tree is being built.
    seen: Mutex<Option<Seen>>,
    /// The indexes of the rules already logged as not applicable to a child that was added later.
    told: Mutex<BTreeSet<usize>>,
    /// The most recent tree that was built from this configuration, for `Config::show`.
    latest: Arc<Mutex<Vec<Node>>>,
}

#[derive(Debug, Default)]
struct Seen {
    nodes: Vec<Node>,
    /// The indexes of the rules that matched.
    rules_used: BTreeSet<usize>,
}

/// A supervisor or child, with its settings. A nested supervisor has two nodes.
#[derive(Clone, Debug)]
pub(super) struct Node {
    pub(super) path: String,
    /// A description for error messages.
    kind: &'static str,
    pub(super) is_supervisor: bool,
    pub(super) is_dynamic: bool,
    /// Whether this is the supervisor of a pool or of partitions.
    pub(super) is_resizable: bool,
    /// Whether this is one of several identical children.
    pub(super) is_equal: bool,
    /// Whether this is a listed child of a dynamic supervisor, which appends a number to its path.
    pub(super) gets_number: bool,
    pub(super) settings: Vec<Shown>,
}

#[derive(Clone, Debug, PartialEq)]
pub(super) struct Shown {
    pub(super) field: &'static str,
    pub(super) setting: Option<Setting>,
    /// The text to show if `setting` is `None`.
    pub(super) none: &'static str,
    /// The origin of the override, or `None` if the value comes from the code.
    pub(super) place: Option<Origin>,
}

impl Tuner {
    pub(super) fn new(rules: Arc<[Rule]>) -> Self {
        Self {
            rules,
            is_preview: false,
            seen: Mutex::new(Some(Seen::default())),
            told: Mutex::default(),
            latest: Arc::default(),
        }
    }

    /// Creates a tuner for a tree that is never started.
    pub(super) fn for_preview(rules: Arc<[Rule]>) -> Self {
        Self {
            is_preview: true,
            ..Self::new(rules)
        }
    }

    /// Returns the nodes of the most recently built tree.
    pub(super) fn latest(&self) -> Vec<Node> {
        self.latest.locked().clone()
    }

    /// Applies the rules to one specification. Returns the resulting settings and the indexes of
    /// the matching rules.
    fn set<T>(&self, path: &str, target: &mut T, fields: &[Field<T>]) -> (Vec<Shown>, Vec<usize>) {
        let mut shown = Vec::new();
        let mut used = Vec::new();
        for field in fields {
            if !(field.is_there)(target) {
                continue;
            }
            let rule = Rule::for_path(&self.rules, path, field.name);
            if let Some(rule) = rule {
                (field.set)(target, rule.setting);
            }
            // A rule that a more specific rule overrides also counts as used.
            let fitting = self.rules.iter().enumerate();
            let fitting =
                fitting.filter(|(_, rule)| rule.field == field.name && rule.path.fits(path));
            used.extend(fitting.map(|(number, _)| number));
            shown.push((field, rule.map(|rule| rule.place.clone())));
        }
        // Some fields depend on each other, so read them after all are set.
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

    /// Warns about rules that do not apply to this child. Each rule is logged only once.
    fn tell_misfits(&self, path: &str, child: &Child) {
        for (number, rule) in self.rules.iter().enumerate() {
            let is_of_child =
                |field: &Field<Child>| field.name == rule.field && (field.is_there)(child);
            // The settings of a supervisor are checked when it is built.
            let is_in_place =
                child.spec.role == ChildRole::Supervisor || OF_CHILD.iter().any(is_of_child);
            if rule.path.fits(path) && !is_in_place && self.told.locked().insert(number) {
                let kind = fields::kind_of(child);
                tracing::warn!(path, place = %rule.place, "{kind} has no {}: the setting is ignored for this child", rule.field);
            }
        }
    }

    fn tune_child(&self, path: &str, child: &mut Child, listed_in: Option<&Node>) {
        if self.is_preview && matches!(child.options.dispatcher, Dispatcher::Dispatcher(_)) {
            child.options.dispatcher = Dispatcher::Caller;
        }

        let (settings, rules_used) = self.set(path, child, &OF_CHILD);
        let node = Node {
            path: path.to_owned(),
            kind: fields::kind_of(child),
            is_supervisor: child.spec.role == ChildRole::Supervisor,
            is_dynamic: false,
            is_resizable: false,
            is_equal: listed_in.is_some_and(|parent| parent.is_resizable),
            gets_number: listed_in.is_some_and(|parent| parent.is_dynamic),
            settings,
        };
        self.note(node, rules_used);
    }
}

impl Tune for Tuner {
    fn supervisor(&self, path: &str, supervisor: &mut Supervisor, is_new: bool) {
        let fields = if is_new {
            &OF_SUPERVISOR[..]
        } else {
            // Skip `workers`: it is only the initial size, which may have changed since.
            OF_SUPERVISOR
                .split_first()
                .map_or(&[][..], |(_workers, rest)| rest)
        };
        let (settings, rules_used) = self.set(path, supervisor, fields);
        let node = Node {
            path: path.to_owned(),
            kind: "a supervisor",
            is_supervisor: true,
            is_dynamic: supervisor.flags.strategy == Strategy::Dynamic,
            is_resizable: supervisor.equal.is_some(),
            is_equal: false,
            gets_number: false,
            settings,
        };
        self.note(node.clone(), rules_used);
        for child in &mut supervisor.children {
            let path = format!("{path}/{}", child.spec.id);
            self.tune_child(&path, child, Some(&node));
        }
    }

    fn child(&self, path: &str, child: &mut Child) {
        self.tune_child(path, child, None);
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
            is_preview: self.is_preview,
            ..Self::new(self.rules.clone())
        })
    }
}

/// Returns the error, if any, for a rule that no node of the tree has used.
fn misfit(rule: &Rule, nodes: &[Node]) -> Option<ConfigError> {
    // The listed children may lack a field that future children have.
    let is_for_all = |node: &Node| node.is_dynamic && rule.path.has_wildcard_below(&node.path);
    if nodes.iter().any(is_for_all) {
        return None;
    }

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
