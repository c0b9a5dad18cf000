//! The game as real processes: its launcher, a kill, and identical nodes in a rolling restart.

use std::cell::Cell;
use std::io::{BufRead, BufReader, Write};
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::sync::{Arc, Mutex};
use std::thread;

use treewarden::cluster::node::Key;
use treewarden_test_support::{free_port, temp_dir, until_blocking};

/// A process of the game, with all that it has printed.
struct Process {
    child: Child,
    output: Arc<Mutex<Vec<String>>>,
}

impl Process {
    fn start(dir: &Path, variables: &[(&str, &str)]) -> Self {
        let mut child = Command::new(env!("CARGO_BIN_EXE_game"))
            .current_dir(dir)
            .envs(variables.iter().copied())
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .unwrap();

        let lines = BufReader::new(child.stdout.take().unwrap()).lines();
        let output = Arc::<Mutex<Vec<String>>>::default();
        let collected = output.clone();
        thread::spawn(move || {
            for line in lines.map_while(Result::ok) {
                collected.lock().unwrap().push(line);
            }
        });
        Self { child, output }
    }

    fn type_in(&self, text: &str) {
        let mut input = self.child.stdin.as_ref().unwrap();
        input.write_all(text.as_bytes()).unwrap();
    }

    fn count(&self, text: &str) -> usize {
        let output = self.output.lock().unwrap();
        output.iter().filter(|line| line.contains(text)).count()
    }

    fn wait_for(&self, text: &str, count: usize) {
        until_blocking(text, || self.count(text) >= count);
    }

    fn terminate(&self) {
        let script = format!("kill {}", self.child.id());
        assert!(
            Command::new("sh")
                .args(["-c", &script])
                .status()
                .unwrap()
                .success()
        );
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        if thread::panicking() {
            println!("{:#?}", self.output.lock().unwrap());
        }
        // A killed launcher would leave its nodes running.
        if self.child.try_wait().unwrap().is_none() {
            self.terminate();
            self.child.wait().unwrap();
        }
    }
}

/// Returns a guess in each of this many rooms. All of them are too low.
fn guesses(rooms: usize) -> String {
    (0..rooms).map(|room| format!("r{room} 0\n")).collect()
}

#[test]
fn rooms_take_at_most_12_lines_of_set_up() {
    let lines = include_str!("../src/main.rs").lines();
    let start = lines.skip_while(|line| !line.starts_with("async fn start"));
    let start: Vec<_> = start.take_while(|line| !line.is_empty()).collect();
    for part in [
        "Node::from_env",
        "Keyed::with_handoff",
        ".child(rooms)",
        ".start(",
    ] {
        assert!(start.iter().any(|line| line.contains(part)), "{part}");
    }
    assert!(start.len() <= 12, "{} lines: {start:#?}", start.len());
}

#[test]
fn one_command_starts_a_game_whose_rooms_outlive_a_node() {
    let dir = temp_dir();
    let mut game = Process::start(dir.path(), &[]);
    game.wait_for("all 3 nodes are ready", 1);

    let all_numbers: String = (1..=100).map(|it| format!("lobby {it}\n")).collect();
    until_blocking("the news on all nodes", || {
        let answered = game.count("lobby on");
        game.type_in(&all_numbers);
        game.wait_for("lobby on", answered + 100);
        game.count("* lobby is solved") >= 3
    });
    until_blocking("a room on the third node", || {
        let answered = game.count(": 0 is too low");
        game.type_in(&guesses(30));
        game.wait_for(": 0 is too low", answered + 30);
        game.count(" on n3, ") > 0
    });

    let answered = game.count(": 0 is too low");
    game.type_in("3");
    game.wait_for("n3 has exited", 1);
    game.type_in(&guesses(30));
    until_blocking("all answers", || {
        // An ask fails if it was sent before the link had noticed the kill.
        game.count(": 0 is too low") + game.count("failed to guess") == answered + 30
    });
    assert!(game.count("failed to guess") <= 1);

    game.type_in("/q\n");
    assert!(game.child.wait().unwrap().success());
}

#[test]
fn identical_nodes_fail_no_guess_in_a_rolling_restart() {
    const ROOMS: usize = 300;
    let dir = temp_dir();
    let secret = Key::generate().unwrap().to_hex();
    let addresses = [(); 3].map(|()| format!("127.0.0.1:{}", free_port()));
    let start = |node: usize| {
        // Processes on one host need different ports.
        let variables = [
            ("TREEWARDEN__CLUSTER_SECRET", &*secret),
            ("TREEWARDEN__CLUSTER_SEEDS", &addresses.join(",")),
            ("TREEWARDEN__CLUSTER_LISTEN", &addresses[node]),
            ("TREEWARDEN__NODE_NAME", &format!("n{node}")),
        ];
        Process::start(dir.path(), &variables)
    };
    let mut nodes: Vec<Process> = (0..3).map(start).collect();
    let rounds = Cell::new(0);

    for restarted in 0..3 {
        let mut leaving = nodes.remove(restarted);
        let player = &nodes[0];
        let play = || {
            let ended = || player.count("too low") + player.count("failed to guess");
            let expected = ended() + ROOMS;
            player.type_in(&guesses(ROOMS));
            until_blocking("the guesses to end", || ended() == expected);

            // Each room has kept its count.
            rounds.set(rounds.get() + 1);
            assert_eq!(player.count(&format!("guess {}:", rounds.get())), ROOMS);
        };
        let play_until_served = || {
            let here = format!(" on n{restarted}, ");
            let before = player.count(&here);
            until_blocking("a room on the node", || {
                play();
                player.count(&here) > before
            });
        };

        play_until_served();
        leaving.terminate();
        until_blocking("the node to exit", || {
            play();
            leaving.child.try_wait().unwrap().is_some()
        });
        assert!(leaving.child.wait().unwrap().success());

        let returned = start(restarted);
        play_until_served();
        assert_eq!(player.count("failed to guess"), 0);
        nodes.insert(restarted, returned);
    }
}
