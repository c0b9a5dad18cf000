//! The example as its launcher starts it, with real browsers as its clients.
#![cfg(unix)]

use std::io::{BufRead, BufReader, Write};
use std::net::TcpStream;
use std::process::{Child, Command, Stdio};
use std::sync::{Arc, Mutex};
use std::{path::Path, thread};

use serde_json::json;
use treewarden_test_support::{browser::Browser, temp_dir, until, until_async};

/// The launcher, with all that it and its nodes have printed.
struct Cluster {
    launcher: Child,
    output: Arc<Mutex<Vec<String>>>,
}

impl Cluster {
    async fn start(dir: &Path) -> Self {
        let mut launcher = Command::new(env!("CARGO_BIN_EXE_rooms"))
            .current_dir(dir)
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .unwrap();

        let lines = BufReader::new(launcher.stdout.take().unwrap()).lines();
        let output = Arc::<Mutex<Vec<String>>>::default();
        let collected = output.clone();
        thread::spawn(move || {
            for line in lines.map_while(Result::ok) {
                collected.lock().unwrap().push(line);
            }
        });

        let cluster = Self { launcher, output };
        until("the nodes serve", || cluster.count("open http://") == 3).await;
        until("the nodes are ready", || {
            cluster.count("all 3 nodes are ready") == 1
        })
        .await;
        cluster
    }

    fn count(&self, text: &str) -> usize {
        let output = self.output.lock().unwrap();
        output.iter().filter(|line| line.contains(text)).count()
    }

    /// Returns the HTTP address of a node, such as `n1`.
    fn address(&self, node: &str) -> String {
        let output = self.output.lock().unwrap();
        let mut lines = output.iter().filter(|line| line.starts_with(node));
        let (_, address) = lines
            .find_map(|line| line.split_once("open http://"))
            .unwrap();
        address.to_owned()
    }

    fn press(&self, key: &str) {
        let mut input = self.launcher.stdin.as_ref().unwrap();
        input.write_all(key.as_bytes()).unwrap();
    }

    async fn visit(&self, browser: &Browser, node: &str, user: &str) {
        let url = format!("http://{}/?user={user}", self.address(node));
        browser.open(&url).await;
        browser.until_text("#status", "connected to").await;
    }
}

impl Drop for Cluster {
    fn drop(&mut self) {
        if thread::panicking() {
            println!("{:#?}", self.output.lock().unwrap());
        }
        // A killed launcher would leave its nodes running.
        self.press("q");
        self.launcher.wait().unwrap();
    }
}

async fn until_lines(browser: &Browser, expected: &[&str]) {
    let script =
        "return [...document.querySelectorAll('#lines input')].map(it => it.value).filter(Boolean)";
    let shows = async || browser.run(script).await == json!(expected);
    until_async(&format!("the page shows {expected:?}"), shows).await;
}

async fn until_users(browser: &Browser, expected: &[&str]) {
    let script = "return [...document.querySelectorAll('#users li')].map(it => it.textContent)";
    let shows = async || browser.run(script).await == json!(expected);
    until_async(&format!("the page lists {expected:?}"), shows).await;
}

/// The key code of WebDriver for the down arrow.
const DOWN: &str = "\u{e015}";

#[tokio::test]
async fn two_browsers_keep_their_text_through_a_rolling_restart() {
    let (Some(ann), Some(bob)) = (Browser::start(600).await, Browser::start(600).await) else {
        return;
    };
    let dir = temp_dir();
    let cluster = Cluster::start(dir.path()).await;
    cluster.visit(&ann, "n1", "ann").await;
    cluster.visit(&bob, "n2", "<b>bob</b>").await;
    until_users(&ann, &["<b>bob</b>", "ann"]).await;

    // Only the room has this line afterwards, because no page resends a confirmed edit.
    ann.press(&format!("before{DOWN}")).await;
    until_lines(&bob, &["before"]).await;
    bob.press(&DOWN.repeat(2)).await;

    cluster.press("r");
    let mut typed = 0;
    until_async("the rolling restart has ended", async || {
        if typed < 500 {
            ann.press("a").await;
            bob.press("b").await;
            typed += 1;
        }
        cluster.count("n3 is ready") == 2 && cluster.count("open http://") == 6
    })
    .await;

    let text = ["before", &"a".repeat(typed), &"b".repeat(typed)];
    for browser in [&ann, &bob] {
        until_lines(browser, &text).await;
        until_users(browser, &["<b>bob</b>", "ann"]).await;
    }

    // A new page has the text from the room alone.
    cluster.visit(&bob, "n3", "cy").await;
    until_lines(&bob, &text).await;
    until_users(&ann, &["ann", "cy"]).await;
}

#[tokio::test]
async fn client_that_does_not_read_delays_no_other() {
    let Some(ann) = Browser::start(600).await else {
        return;
    };
    let dir = temp_dir();
    let cluster = Cluster::start(dir.path()).await;
    cluster.visit(&ann, "n1", "ann").await;

    let mut stalled = TcpStream::connect(cluster.address("n1")).unwrap();
    let upgrade = "GET /rooms/lobby/stalled HTTP/1.1\r\nHost: rooms\r\nConnection: upgrade\r\n\
        Upgrade: websocket\r\nSec-WebSocket-Version: 13\r\nSec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n\r\n";
    stalled.write_all(upgrade.as_bytes()).unwrap();
    until_users(&ann, &["ann", "stalled"]).await;

    // These 16 MB exceed the buffers of the stalled socket and the mailbox of its session.
    ann.run("for (let n = 0; n < 4000; n++) send(0, 'x'.repeat(4000)); send(0, 'last')")
        .await;
    until_lines(&ann, &["last"]).await;
    until_users(&ann, &["ann", "stalled"]).await;
}

#[test]
fn example_has_at_most_150_lines_of_rust() {
    let lines = include_str!("../src/main.rs").lines().map(str::trim);
    let code = lines.filter(|line| !line.is_empty() && !line.starts_with("//"));
    assert!(code.count() <= 150);
}
