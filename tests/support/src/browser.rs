//! Chromium, driven over WebDriver.

use std::{
    net::SocketAddr,
    process::{Child, Command, Stdio},
    time::Duration,
};

use serde_json::{Value, json};
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::TcpStream,
};

use crate::{free_port, program, soon, until_async};

/// A headless browser window. Dropping it stops the browser.
#[derive(Debug)]
pub struct Browser {
    driver: Child,
    addr: SocketAddr,
    session: String,
}

impl Browser {
    /// Starts the browser, or returns `None` if it is not installed.
    pub async fn start(width: u32) -> Option<Self> {
        let chromium = program("chromium", "chromium")?;
        let driver = program("chromedriver", "chromium-driver")?;
        let addr = SocketAddr::from(([127, 0, 0, 1], free_port()));
        let driver = Command::new(driver)
            .arg(format!("--port={}", addr.port()))
            .stdout(Stdio::null())
            .stderr(Stdio::null())
            .spawn();
        let mut browser = Self {
            driver: driver.expect("it starts"),
            addr,
            session: String::new(),
        };
        until_async("chromedriver listens", async || {
            TcpStream::connect(addr).await.is_ok()
        })
        .await;
        let mut args = vec![
            "--headless=new".to_owned(),
            "--disable-gpu".into(),
            "--disable-background-networking".into(),
            "--disable-component-update".into(),
            "--disable-sync".into(),
            "--no-first-run".into(),
            format!("--window-size={width},900"),
        ];
        // Chromium does not start as root otherwise, as in a container of a build server.
        #[cfg(unix)]
        if std::fs::metadata("/proc/self")
            .is_ok_and(|process| std::os::unix::fs::MetadataExt::uid(&process) == 0)
        {
            args.push("--no-sandbox".into());
        }
        let options = json!({ "args": args, "binary": chromium });
        let wanted = json!({ "capabilities": { "alwaysMatch": { "goog:chromeOptions": options, "goog:loggingPrefs": { "browser": "ALL" } } } });
        let session = browser.send("POST", "/session", &wanted).await;
        let session = session["sessionId"].as_str().expect("it has one");
        browser.session = format!("/session/{session}");
        Some(browser)
    }

    async fn send(&self, method: &str, path: &str, body: &Value) -> Value {
        let body = match method {
            "GET" => String::new(),
            _ => body.to_string(),
        };
        let request = format!(
            "{method} {path} HTTP/1.1\r\nHost: {}\r\nContent-Type: application/json\r\nContent-Length: {}\r\n\r\n{body}",
            self.addr,
            body.len()
        );
        let mut stream = TcpStream::connect(self.addr).await.expect("it listens");
        stream
            .write_all(request.as_bytes())
            .await
            .expect("it reads");
        let mut answer = Vec::new();
        let answer = loop {
            let read = soon(stream.read_buf(&mut answer))
                .await
                .expect("it answers");
            let text = String::from_utf8_lossy(&answer);
            if let Some((head, body)) = text.split_once("\r\n\r\n") {
                let head = head.to_ascii_lowercase();
                let length = head
                    .split("content-length:")
                    .nth(1)
                    .and_then(|rest| rest.split_whitespace().next());
                let length: usize = length
                    .and_then(|length| length.parse().ok())
                    .expect("it says how long it is");
                if body.len() >= length {
                    break serde_json::from_str::<Value>(body).expect("it is JSON");
                }
            }
            assert!(read > 0, "it ends in the middle: {text}");
        };
        let value = answer["value"].clone();
        assert!(value["error"].is_null(), "{path}: {value}");
        value
    }

    /// Loads a page.
    pub async fn open(&self, url: &str) {
        let path = format!("{}/url", self.session);
        self.send("POST", &path, &json!({ "url": url })).await;
    }

    /// Runs the body of a function in the page.
    pub async fn run(&self, script: &str) -> Value {
        let path = format!("{}/execute/sync", self.session);
        self.send("POST", &path, &json!({ "script": script, "args": [] }))
            .await
    }

    /// Returns the text of the first element that matches the selector.
    pub async fn text(&self, selector: &str) -> String {
        let script = format!("return document.querySelector({selector:?})?.innerText ?? ''");
        let text = self.run(&script).await;
        text.as_str().unwrap_or_default().to_owned()
    }

    /// Waits until the first element that matches the selector shows this text.
    pub async fn until_text(&self, selector: &str, text: &str) {
        let shows = async || self.text(selector).await.contains(text);
        until_async(&format!("{selector} shows {text:?}"), shows).await;
    }

    /// Presses keys in order, in the element that has the focus.
    pub async fn press(&self, keys: &str) {
        let actions: Vec<_> = keys
            .chars()
            .flat_map(|key| ["keyDown", "keyUp"].map(|kind| json!({ "type": kind, "value": key })))
            .collect();
        let keyboard =
            json!({ "actions": [{ "type": "key", "id": "keyboard", "actions": actions }] });
        self.send("POST", &format!("{}/actions", self.session), &keyboard)
            .await;
    }

    /// Sends a command of the Chrome DevTools Protocol.
    pub async fn command(&self, name: &str, params: Value) -> Value {
        let path = format!("{}/goog/cdp/execute", self.session);
        self.send("POST", &path, &json!({ "cmd": name, "params": params }))
            .await
    }

    /// Returns the page's console output, such as script errors and policy violations.
    pub async fn complaints(&self) -> Vec<String> {
        let log = self
            .send(
                "POST",
                &format!("{}/se/log", self.session),
                &json!({ "type": "browser" }),
            )
            .await;
        let lines = log.as_array().cloned().unwrap_or_default();
        lines
            .iter()
            .map(|line| line["message"].to_string())
            .collect()
    }
}

impl Drop for Browser {
    fn drop(&mut self) {
        // Chromedriver ends its browser when it is told to stop, and not when it is killed.
        if let Ok(mut stream) = std::net::TcpStream::connect(self.addr) {
            use std::io::{Read, Write};
            let _ = write!(
                stream,
                "GET /shutdown HTTP/1.1\r\nHost: {}\r\nConnection: close\r\n\r\n",
                self.addr
            );
            let _ = stream.set_read_timeout(Some(Duration::from_secs(5)));
            let _ = stream.read(&mut [0; 64]);
        }
        let _ = self.driver.wait();
    }
}
