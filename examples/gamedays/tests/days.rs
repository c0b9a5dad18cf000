//! Each game day in its short form, on a shop of three processes.

use std::{
    io::{BufRead, BufReader},
    path::{Path, PathBuf},
    process::{Child, Command, Stdio},
    time::Duration,
};

use treewarden::chaos::Experiment;

/// So many times as short.
const FAST: u32 = 10;

/// A port that nobody else gets, also while its node starts or is away.
fn reserved_port() -> u16 {
    let socket = tokio::net::TcpSocket::new_v4().expect("there are sockets");
    socket.set_reuseaddr(true).expect("it can be set");
    let anywhere = std::net::SocketAddr::from(([127, 0, 0, 1], 0));
    socket.bind(anywhere).expect("there is a port");
    let addr = socket.local_addr().expect("it has one");
    // Linux lets a server listen beside a socket that is only bound, and gives the port to nobody who asks for any.
    if cfg!(target_os = "linux") {
        std::mem::forget(socket);
    }
    addr.port()
}

/// The shop, which ends with its test.
struct Shop {
    process: Child,
    pages: Vec<String>,
    /// Where its data is.
    dir: PathBuf,
}

impl Shop {
    fn open() -> Self {
        let ports = [(); 3].map(|()| reserved_port().to_string());
        let name = format!("treewarden-gamedays-test-{}", std::process::id());
        let dir = std::env::temp_dir().join(name);
        let mut process = Command::new(env!("CARGO_BIN_EXE_gamedays"))
            .args(["--pages", &ports.join(","), "--dir"])
            .arg(&dir)
            .stdout(Stdio::piped())
            .spawn()
            .expect("it starts");
        let lines = BufReader::new(process.stdout.take().expect("piped")).lines();
        let mut said = lines.map_while(Result::ok);
        assert!(
            said.any(|line| line.contains("the shop is open")),
            "it ended"
        );
        // The rest has to be read by somebody.
        std::thread::spawn(move || said.for_each(drop));
        let pages = ports.map(|port| format!("127.0.0.1:{port}"));
        Self {
            process,
            pages: pages.into(),
            dir,
        }
    }
}

impl Drop for Shop {
    fn drop(&mut self) {
        // Its reaper ends the nodes.
        let _ = self.process.kill();
        let _ = self.process.wait();
        // They may still be writing.
        for _ in 0..100 {
            if std::fs::remove_dir_all(&self.dir).is_ok() {
                break;
            }
            std::thread::sleep(Duration::from_millis(100));
        }
    }
}

#[cfg(unix)]
#[test]
fn the_shop_takes_each_game_day_well() {
    let shop = Shop::open();
    let days = Path::new(env!("CARGO_MANIFEST_DIR")).join("days");
    let files = std::fs::read_dir(days).expect("it is there").flatten();
    let mut files: Vec<_> = files.map(|file| file.path()).collect();
    files.sort();
    assert_eq!(files.len(), 9);
    let mut wrong = Vec::new();
    for file in files {
        let day = Experiment::from_file(&file).unwrap_or_else(|error| panic!("{error}"));
        let at = shop.pages.iter().map(|page| (None, page.clone()));
        let day = day.faster(FAST).at(at).expect("it has three nodes");
        let report = day.run("a test", &mut |line| println!("{line}"));
        let report = report.unwrap_or_else(|error| panic!("{}: {error}", file.display()));
        if !report.has_held() {
            wrong.push(report.to_markdown());
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}
