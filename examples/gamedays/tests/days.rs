//! The game days in their short form, on a shop of three processes.
//!
//! Each takes about ten seconds, so only one runs by default. `TREEWARDEN_SOAK=1` runs them all.

use std::{
    io::{BufRead, BufReader},
    path::Path,
    process::{Child, Command, Stdio},
};

use treewarden::chaos::Experiment;
use treewarden_test_support::{TempDir, free_port, soak, temp_dir};

/// The factor by which durations are shortened.
const FAST: u32 = 10;

/// The shop's process, which is killed on drop.
struct Shop {
    process: Child,
    pages: Vec<String>,
    _data: TempDir,
}

impl Shop {
    fn open() -> Self {
        let ports = [(); 3].map(|()| free_port().to_string());
        let data = temp_dir();
        let mut process = Command::new(env!("CARGO_BIN_EXE_gamedays"))
            .args(["--pages", &ports.join(","), "--dir"])
            .arg(data.path())
            .stdout(Stdio::piped())
            .spawn()
            .expect("it starts");
        let lines = BufReader::new(process.stdout.take().expect("piped")).lines();
        let mut said = lines.map_while(Result::ok);
        assert!(
            said.any(|line| line.contains("the shop is open")),
            "it ended"
        );
        // Drain the remaining output of the process.
        std::thread::spawn(move || said.for_each(drop));
        let pages = ports.map(|port| format!("127.0.0.1:{port}"));
        Self {
            process,
            pages: pages.into(),
            _data: data,
        }
    }
}

impl Drop for Shop {
    fn drop(&mut self) {
        // The shop's reaper then kills the node processes.
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}

#[cfg(unix)]
#[test]
fn shop_passes_every_game_day_experiment() {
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
        if !soak(file.ends_with("lost_node.toml"), true) {
            continue;
        }
        let report = day.run("a test", &mut |line| println!("{line}"));
        let report = report.unwrap_or_else(|error| panic!("{}: {error}", file.display()));
        if !report.has_held() {
            wrong.push(report.to_markdown());
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}
