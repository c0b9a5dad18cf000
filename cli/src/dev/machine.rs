//! Decides what key presses and the exits of nodes lead to. It does no I/O.

use std::collections::VecDeque;

/// Each node has a digit key.
pub(super) const NODES_MAX: usize = 9;
const KEYS: &str =
    "keys: 1-9 kill or start a node, r rolling restart, a add a node, s show, q quit";

/// Nodes are numbered from 1.
#[derive(Debug)]
pub(super) enum Event {
    Key(char),
    Quit,
    Line(usize, String),
    Ready(usize),
    Exited(usize, String),
}

#[derive(Debug, PartialEq, Eq)]
pub(super) enum Command {
    Start(usize),
    Stop(usize),
    Kill(usize),
    Print(String),
    Log(usize, String),
    ShowNodes(Vec<State>),
    Exit { is_failure: bool },
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum State {
    Starting,
    Ready,
    /// It was told to exit.
    Stopping,
    Stopped,
    /// It has exited without being told to.
    Exited,
}

impl State {
    fn has_process(self) -> bool {
        !matches!(self, Self::Stopped | Self::Exited)
    }
}

pub(super) struct Machine {
    nodes: Vec<State>,
    /// The nodes that a rolling restart has not finished. The first one is being restarted.
    rolling: VecDeque<usize>,
    is_quitting: bool,
}

impl Machine {
    pub(super) fn new(nodes: usize) -> (Self, Vec<Command>) {
        let machine = Self {
            nodes: vec![State::Starting; nodes],
            rolling: VecDeque::new(),
            is_quitting: false,
        };
        let starts = (1..=nodes).map(Command::Start);
        let commands = starts.chain(machine.show()).collect();
        (machine, commands)
    }

    pub(super) fn handle(&mut self, event: Event) -> Vec<Command> {
        match event {
            Event::Line(node, line) => vec![Command::Log(node, line)],
            Event::Exited(node, status) => self.exited(node, &status),
            Event::Quit | Event::Key('q') => self.quit(),
            _ if self.is_quitting => Vec::new(),
            Event::Ready(node) => self.ready(node),
            Event::Key(key @ '1'..='9') => self.toggle(key as usize - '0' as usize),
            Event::Key('a') => self.add(),
            Event::Key('r') => self.roll(),
            Event::Key(key) if key.is_whitespace() => Vec::new(),
            Event::Key(_) => self.show().into(),
        }
    }

    fn show(&self) -> [Command; 2] {
        [Command::ShowNodes(self.nodes.clone()), print(KEYS)]
    }

    fn with_process(&self) -> Vec<usize> {
        let all = 1..=self.nodes.len();
        all.filter(|node| self.nodes[node - 1].has_process())
            .collect()
    }

    fn start(&mut self, node: usize) -> Vec<Command> {
        self.nodes[node - 1] = State::Starting;
        vec![print(format!("starting n{node}")), Command::Start(node)]
    }

    fn toggle(&mut self, node: usize) -> Vec<Command> {
        let Some(state) = self.nodes.get_mut(node - 1) else {
            return vec![print(format!("there is no n{node}; press a to add a node"))];
        };
        self.rolling.clear();
        if !state.has_process() {
            return self.start(node);
        }
        *state = State::Stopping;
        vec![Command::Kill(node)]
    }

    fn add(&mut self) -> Vec<Command> {
        if self.nodes.len() == NODES_MAX {
            return vec![print(format!("the limit is {NODES_MAX} nodes"))];
        }
        self.nodes.push(State::Stopped);
        self.start(self.nodes.len())
    }

    fn roll(&mut self) -> Vec<Command> {
        if !self.rolling.is_empty() {
            return vec![print("a rolling restart is already in progress")];
        }
        self.rolling = self.with_process().into();
        self.roll_next()
    }

    fn roll_next(&mut self) -> Vec<Command> {
        let Some(&node) = self.rolling.front() else {
            return Vec::new();
        };
        self.nodes[node - 1] = State::Stopping;
        vec![print(format!("stopping n{node}")), Command::Stop(node)]
    }

    fn ready(&mut self, node: usize) -> Vec<Command> {
        if self.nodes[node - 1] != State::Starting {
            return Vec::new();
        }
        self.nodes[node - 1] = State::Ready;
        let mut commands = vec![print(format!("n{node} is ready"))];
        if self.rolling.pop_front_if(|first| *first == node).is_some() {
            commands.extend(self.roll_next());
        }
        if self.nodes.iter().all(|state| *state == State::Ready) {
            commands.push(print(format!("all {} nodes are ready", self.nodes.len())));
            commands.extend(self.show());
        }
        commands
    }

    fn exited(&mut self, node: usize, status: &str) -> Vec<Command> {
        let was_told = self.nodes[node - 1] == State::Stopping;
        self.nodes[node - 1] = if was_told {
            State::Stopped
        } else {
            State::Exited
        };
        if self.is_quitting {
            return self.exit_when_done();
        }
        if was_told && self.rolling.front() == Some(&node) {
            return self.start(node);
        }
        let text = format!("n{node} has exited ({status}); press {node} to start it");
        let mut commands = vec![print(text)];
        if !was_told && !std::mem::take(&mut self.rolling).is_empty() {
            commands.push(print("the rolling restart was abandoned"));
        }
        if self.nodes.iter().all(|state| *state == State::Exited) {
            commands.push(Command::Exit { is_failure: true });
        }
        commands
    }

    fn quit(&mut self) -> Vec<Command> {
        let nodes = self.with_process().into_iter();
        if std::mem::replace(&mut self.is_quitting, true) {
            return nodes.map(Command::Kill).collect();
        }
        let mut commands = vec![print("stopping all nodes; press Ctrl-C again to kill them")];
        commands.extend(nodes.map(Command::Stop));
        commands.extend(self.exit_when_done());
        commands
    }

    fn exit_when_done(&self) -> Vec<Command> {
        let is_done = self.with_process().is_empty();
        is_done
            .then_some(Command::Exit { is_failure: false })
            .into_iter()
            .collect()
    }
}

fn print(text: impl Into<String>) -> Command {
    Command::Print(text.into())
}

#[cfg(test)]
mod tests {
    use super::Command::{Exit, Kill, Start, Stop};
    use super::*;

    fn ready_cluster() -> Machine {
        let (mut machine, _) = Machine::new(3);
        for node in 1..=3 {
            machine.handle(Event::Ready(node));
        }
        machine
    }

    /// Returns the commands that print nothing.
    fn actions(machine: &mut Machine, event: Event) -> Vec<Command> {
        let mut commands = machine.handle(event);
        commands.retain(|command| matches!(command, Start(_) | Stop(_) | Kill(_) | Exit { .. }));
        commands
    }

    fn exited(node: usize) -> Event {
        Event::Exited(node, String::new())
    }

    #[test]
    fn digit_kills_a_node_and_starts_it_again() {
        let machine = &mut ready_cluster();
        assert_eq!(actions(machine, Event::Key('2')), [Kill(2)]);
        assert_eq!(actions(machine, exited(2)), []);
        assert_eq!(actions(machine, Event::Key('2')), [Start(2)]);
        assert_eq!(actions(machine, Event::Key('4')), []);
    }

    #[test]
    fn rolling_restart_waits_for_each_node_to_be_ready() {
        let machine = &mut ready_cluster();
        assert_eq!(actions(machine, Event::Key('r')), [Stop(1)]);
        assert_eq!(actions(machine, exited(1)), [Start(1)]);
        assert_eq!(actions(machine, Event::Ready(1)), [Stop(2)]);
    }

    #[test]
    fn rolling_restart_is_abandoned_when_the_new_version_exits() {
        let machine = &mut ready_cluster();
        machine.handle(Event::Key('r'));
        machine.handle(exited(1));
        assert_eq!(actions(machine, exited(1)), []);
        assert_eq!(actions(machine, Event::Key('1')), [Start(1)]);
        assert_eq!(actions(machine, Event::Ready(1)), []);
    }

    #[test]
    fn nodes_are_added_up_to_the_limit() {
        let machine = &mut ready_cluster();
        for node in 4..=NODES_MAX {
            assert_eq!(actions(machine, Event::Key('a')), [Start(node)]);
        }
        assert_eq!(actions(machine, Event::Key('a')), []);
    }

    #[test]
    fn quit_waits_for_all_nodes_and_a_second_one_kills_them() {
        let machine = &mut ready_cluster();
        assert_eq!(actions(machine, Event::Quit), [Stop(1), Stop(2), Stop(3)]);
        assert_eq!(actions(machine, exited(1)), []);
        assert_eq!(actions(machine, Event::Key('1')), []);
        assert_eq!(actions(machine, Event::Quit), [Kill(2), Kill(3)]);
        machine.handle(exited(2));
        assert_eq!(actions(machine, exited(3)), [Exit { is_failure: false }]);
    }

    #[test]
    fn command_fails_only_if_all_nodes_exit_by_themselves() {
        let machine = &mut ready_cluster();
        machine.handle(Event::Key('1'));
        for node in 1..=3 {
            assert_eq!(actions(machine, exited(node)), []);
        }
        machine.handle(Event::Key('1'));
        assert_eq!(actions(machine, exited(1)), [Exit { is_failure: true }]);
    }
}
