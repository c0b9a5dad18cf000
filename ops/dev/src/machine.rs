//! Decides what key presses and the exits of nodes lead to. It does no I/O.

use std::collections::VecDeque;

use crate::NODES_MAX;
use crate::editor::{Editor, Typed};

const KEYS: &str =
    "keys: 1-9 kill or start a node, r rolling restart, a add a node, s show, q quit";
const KEYS_WITH_INPUT: &str =
    "type a line, or: Tab next node, 1-9 kill or start a node, /r rolling restart, /a add, /q quit";

/// Nodes are numbered from 1.
#[derive(Debug)]
pub(crate) enum Event {
    /// One byte of the input.
    Key(u8),
    Quit,
    Line(usize, String),
    Ready(usize),
    Exited(usize, String),
}

#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Command {
    Start(usize),
    Stop(usize),
    Kill(usize),
    Input(usize, String),
    Print(String),
    Log(usize, String),
    ShowNodes(Vec<State>),
    Exit { is_failure: bool },
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum State {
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

pub(crate) struct Machine {
    nodes: Vec<State>,
    /// The nodes that a rolling restart has not finished. The first one is being restarted.
    rolling: VecDeque<usize>,
    is_quitting: bool,
    /// Present if the user can type lines for the nodes.
    editor: Option<Editor>,
    /// The node that gets those lines.
    selected: usize,
}

impl Machine {
    pub(crate) fn new(nodes: usize, has_input: bool) -> (Self, Vec<Command>) {
        let machine = Self {
            nodes: vec![State::Starting; nodes],
            rolling: VecDeque::new(),
            is_quitting: false,
            editor: has_input.then(Editor::default),
            selected: 1,
        };
        let starts = (1..=nodes).map(Command::Start);
        let commands = starts.chain(machine.show()).collect();
        (machine, commands)
    }

    pub(crate) fn handle(&mut self, event: Event) -> Vec<Command> {
        match event {
            Event::Line(node, line) => vec![Command::Log(node, line)],
            Event::Exited(node, status) => self.exited(node, &status),
            Event::Quit => self.quit(),
            Event::Key(byte) => self.typed(byte),
            Event::Ready(_) if self.is_quitting => Vec::new(),
            Event::Ready(node) => self.ready(node),
        }
    }

    /// Returns the selected node and as much of the typed line's end as fits into `columns`.
    pub(crate) fn prompt(&self, columns: usize) -> String {
        let text = self.editor.as_ref().map(Editor::text).unwrap_or_default();
        let mut prompt = format!("n{}  > ", self.selected);
        let hidden = (prompt.len() + text.chars().count() + 1).saturating_sub(columns);
        prompt.extend(text.chars().skip(hidden));
        prompt
    }

    fn typed(&mut self, byte: u8) -> Vec<Command> {
        let Some(editor) = &mut self.editor else {
            return self.key(byte.into());
        };
        match editor.push(byte) {
            Some(Typed::Key(key)) => self.key(key),
            Some(Typed::Line(line)) => vec![Command::Input(self.selected, line)],
            Some(Typed::NextNode) => {
                self.select_next();
                Vec::new()
            }
            None => Vec::new(),
        }
    }

    fn key(&mut self, key: char) -> Vec<Command> {
        match key {
            'q' => self.quit(),
            _ if self.is_quitting || key.is_whitespace() => Vec::new(),
            '1'..='9' => self.toggle(key as usize - '0' as usize),
            'a' => self.add(),
            'r' => self.roll(),
            _ => self.show().into(),
        }
    }

    /// Selects the next node that is running, if there is one.
    fn select_next(&mut self) {
        let is_running =
            |node: &usize| matches!(self.nodes[node - 1], State::Starting | State::Ready);
        let mut others = (self.selected + 1..=self.nodes.len()).chain(1..self.selected);
        self.selected = others.find(is_running).unwrap_or(self.selected);
    }

    /// Records that a node no longer runs, so that typed lines go to another one.
    fn retire(&mut self, node: usize, state: State) {
        self.nodes[node - 1] = state;
        if node == self.selected {
            self.select_next();
        }
    }

    fn show(&self) -> [Command; 2] {
        let keys = if self.editor.is_some() {
            KEYS_WITH_INPUT
        } else {
            KEYS
        };
        [Command::ShowNodes(self.nodes.clone()), print(keys)]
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
        let Some(state) = self.nodes.get(node - 1) else {
            return vec![print(format!("there is no n{node}; press a to add a node"))];
        };
        self.rolling.clear();
        if !state.has_process() {
            return self.start(node);
        }
        self.retire(node, State::Stopping);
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
        self.retire(node, State::Stopping);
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
        let state = if was_told {
            State::Stopped
        } else {
            State::Exited
        };
        self.retire(node, state);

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
        let (mut machine, _) = Machine::new(3, false);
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
        assert_eq!(actions(machine, Event::Key(b'2')), [Kill(2)]);
        assert_eq!(actions(machine, exited(2)), []);
        assert_eq!(actions(machine, Event::Key(b'2')), [Start(2)]);
        assert_eq!(actions(machine, Event::Key(b'4')), []);
    }

    #[test]
    fn rolling_restart_waits_for_each_node_to_be_ready() {
        let machine = &mut ready_cluster();
        assert_eq!(actions(machine, Event::Key(b'r')), [Stop(1)]);
        assert_eq!(actions(machine, exited(1)), [Start(1)]);
        assert_eq!(actions(machine, Event::Ready(1)), [Stop(2)]);
    }

    #[test]
    fn rolling_restart_is_abandoned_when_the_new_version_exits() {
        let machine = &mut ready_cluster();
        machine.handle(Event::Key(b'r'));
        machine.handle(exited(1));
        assert_eq!(actions(machine, exited(1)), []);
        assert_eq!(actions(machine, Event::Key(b'1')), [Start(1)]);
        assert_eq!(actions(machine, Event::Ready(1)), []);
    }

    #[test]
    fn lines_go_to_the_selected_node_and_skip_a_killed_one() {
        let (mut machine, _) = Machine::new(3, true);
        let typed = b"a\n\tb\n2c\n".map(|byte| machine.handle(Event::Key(byte)));
        let commands: Vec<_> = typed.into_iter().flatten().collect();

        let line = |node, text: &str| Command::Input(node, text.into());
        assert_eq!(
            commands,
            [line(1, "a"), line(2, "b"), Kill(2), line(3, "c")]
        );
    }

    #[test]
    fn nodes_are_added_up_to_the_limit() {
        let machine = &mut ready_cluster();
        for node in 4..=NODES_MAX {
            assert_eq!(actions(machine, Event::Key(b'a')), [Start(node)]);
        }
        assert_eq!(actions(machine, Event::Key(b'a')), []);
    }

    #[test]
    fn quit_waits_for_all_nodes_and_a_second_one_kills_them() {
        let machine = &mut ready_cluster();
        assert_eq!(actions(machine, Event::Quit), [Stop(1), Stop(2), Stop(3)]);
        assert_eq!(actions(machine, exited(1)), []);
        assert_eq!(actions(machine, Event::Key(b'1')), []);
        assert_eq!(actions(machine, Event::Quit), [Kill(2), Kill(3)]);
        machine.handle(exited(2));
        assert_eq!(actions(machine, exited(3)), [Exit { is_failure: false }]);
    }

    #[test]
    fn command_fails_only_if_all_nodes_exit_by_themselves() {
        let machine = &mut ready_cluster();
        machine.handle(Event::Key(b'1'));
        for node in 1..=3 {
            assert_eq!(actions(machine, exited(node)), []);
        }
        machine.handle(Event::Key(b'1'));
        assert_eq!(actions(machine, exited(1)), [Exit { is_failure: true }]);
    }
}
