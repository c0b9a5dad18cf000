//! The description of a row: which systems it compares, and how each of them runs.

/// The processes that run a command.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Place {
    /// A new worker.
    Process,
    /// The two nodes of Treewarden, which last for a round.
    Cluster,
    /// A new Erlang process without distribution.
    ErlangProcess,
    /// The two nodes of Erlang, which last for a round.
    ErlangCluster,
}

impl Place {
    pub(crate) fn is_erlang(self) -> bool {
        matches!(self, Place::ErlangProcess | Place::ErlangCluster)
    }

    pub(crate) fn lasts_for_a_round(self) -> bool {
        matches!(self, Place::Cluster | Place::ErlangCluster)
    }
}

/// A place, and the links of its nodes.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Setup {
    pub(crate) place: Place,
    pub(crate) has_tls: bool,
}

/// One thing to measure.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Case {
    pub(crate) setup: Setup,
    /// The workload, the system and the input, as words.
    pub(crate) command: String,
}

/// A system in a row.
pub(crate) struct Entry {
    pub(crate) name: String,
    pub(crate) case: Case,
}

/// The largest accepted ratio between the wall times of two systems of a row.
pub(crate) struct Budget {
    pub(crate) system: &'static str,
    pub(crate) baseline: &'static str,
    pub(crate) ratio_max: f64,
}

/// One workload with one input, on several systems.
pub(crate) struct Row {
    pub(crate) label: String,
    /// The ways in which Treewarden does the work.
    pub(crate) own: Vec<Entry>,
    pub(crate) peers: Vec<Entry>,
    pub(crate) budgets: Vec<Budget>,
    pub(crate) shows_memory: bool,
    place: Place,
    /// The command, with `@` in place of the system.
    template: String,
}

impl Row {
    /// Creates a row whose systems run `template` in `place`, each with its name in place of `@`.
    pub(crate) fn new(label: String, place: Place, template: String) -> Row {
        Row {
            label,
            own: Vec::new(),
            peers: Vec::new(),
            budgets: Vec::new(),
            shows_memory: false,
            place,
            template,
        }
    }

    pub(crate) fn own(mut self, systems: &[&str]) -> Row {
        for system in systems {
            self.own.push(self.entry(system, self.place, system));
        }
        self
    }

    pub(crate) fn peers(mut self, systems: &[&str]) -> Row {
        for system in systems {
            self.peers.push(self.entry(system, self.place, system));
        }
        self
    }

    /// Adds a peer that runs in another place, or has another name in its command.
    pub(crate) fn peer_in(mut self, name: &str, place: Place, system: &str) -> Row {
        self.peers.push(self.entry(name, place, system));
        self
    }

    /// Adds the cluster of Erlang, whose actor is on the node `near` or `far`.
    pub(crate) fn erlang(self, node: &str) -> Row {
        self.peer_in("Erlang", Place::ErlangCluster, node)
    }

    pub(crate) fn budget(
        mut self,
        system: &'static str,
        baseline: &'static str,
        ratio_max: f64,
    ) -> Row {
        self.budgets.push(Budget {
            system,
            baseline,
            ratio_max,
        });
        self
    }

    /// Returns this row, and a row with TLS for each of Treewarden's systems. The peer of such a row
    /// is the same system in plaintext.
    pub(crate) fn and_with_tls(self) -> Vec<Row> {
        let mut rows = Vec::new();
        for Entry { name, .. } in &self.own {
            let label = format!("{}, TLS", self.label);
            let mut row = Row::new(label, self.place, self.template.clone())
                .own(&[name.as_str()])
                .peer_in("plaintext", self.place, name);
            row.own[0].case.setup.has_tls = true;
            rows.push(row);
        }
        rows.insert(0, self);
        rows
    }

    pub(crate) fn entries(&self) -> impl Iterator<Item = &Entry> {
        self.own.iter().chain(&self.peers)
    }

    fn entry(&self, name: &str, place: Place, system: &str) -> Entry {
        let setup = Setup {
            place,
            has_tls: false,
        };
        let command = self.template.replace('@', system);
        Entry {
            name: name.to_owned(),
            case: Case { setup, command },
        }
    }
}
