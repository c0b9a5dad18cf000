//! The word count as real processes: its counts, its errors, and kills in the middle of a job.

use std::collections::BTreeMap;
use std::ffi::OsStr;
use std::fs::{self, File};
use std::io::Write;
use std::process::{Child, Command, ExitStatus, Stdio};

use treewarden_test_support::{TempDir, temp_dir, until_blocking, write_file};

/// The size of the program's chunks.
const CHUNK: usize = 256 * 1024;

/// A run of the program, whose standard output and standard error are files.
struct Job {
    driver: Child,
    dir: TempDir,
}

impl Job {
    fn start(arguments: &[&dyn AsRef<OsStr>]) -> Self {
        Self::start_with(arguments, |command| command)
    }

    fn start_with(
        arguments: &[&dyn AsRef<OsStr>],
        adjust: impl FnOnce(&mut Command) -> &mut Command,
    ) -> Self {
        let dir = temp_dir();
        let mut command = Command::new(env!("CARGO_BIN_EXE_wordcount"));
        command
            .args(arguments)
            .stdin(Stdio::piped())
            .stdout(File::create(dir.path().join("output")).unwrap())
            .stderr(File::create(dir.path().join("log")).unwrap());
        let driver = adjust(&mut command).spawn().unwrap();
        Self { driver, dir }
    }

    fn log(&self) -> String {
        fs::read_to_string(self.dir.path().join("log")).unwrap()
    }

    fn output(&self) -> Vec<u8> {
        fs::read(self.dir.path().join("output")).unwrap()
    }

    /// Waits until the workers have joined, and returns their process IDs.
    fn workers(&self) -> Vec<String> {
        until_blocking("three workers", || {
            self.log().contains("counting on 3 workers")
        });
        let log = self.log();
        let started = log.lines().filter(|line| line.starts_with("started"));
        let pids = started.map(|line| line.rsplit(' ').next().unwrap().to_owned());
        pids.collect()
    }

    fn wait(&mut self) -> ExitStatus {
        until_blocking("the driver to exit", || {
            self.driver.try_wait().unwrap().is_some()
        });
        self.driver.wait().unwrap()
    }

    /// Ends the standard input, and asserts that the job succeeds with this output.
    #[track_caller]
    fn assert_prints(&mut self, expected: &[u8]) {
        drop(self.driver.stdin.take());
        assert!(self.wait().success());
        // A failure of `assert_eq!` would print megabytes.
        assert!(self.output() == expected, "the counts differ");
    }

    /// Asserts that the job fails with this message, and prints no counts.
    #[track_caller]
    fn assert_fails(&mut self, message: &str) {
        assert_eq!(self.wait().code(), Some(1));
        assert!(self.log().contains(message));
        assert_eq!(self.output(), b"");
    }
}

impl Drop for Job {
    fn drop(&mut self) {
        if std::thread::panicking() {
            println!("{}", self.log());
        }
        let _ = self.driver.kill();
        let _ = self.driver.wait();
    }
}

/// Returns a text of at least this many chunks, and the output for it. The output is counted while
/// the text is written, so it does not depend on how words are split.
fn text(chunks: usize) -> (Vec<u8>, Vec<u8>) {
    let mut text = Vec::new();
    let mut counts = BTreeMap::<String, u64>::new();
    let mut number = 0_usize;
    while text.len() < chunks * CHUNK {
        let word = format!("{}{}", number % 1009, "-word".repeat(number % 13));
        text.extend(word.bytes());
        text.push(b" \n\t\r"[number % 4]);
        *counts.entry(word).or_default() += 1;
        number += 1;
    }

    let mut output = Vec::new();
    for (word, count) in counts {
        writeln!(output, "{count}\t{word}").unwrap();
    }
    (text, output)
}

/// Writes files that a careless word count gets wrong.
fn awkward_files() -> TempDir {
    let dir = temp_dir();
    write_file(&dir, "empty", b"");
    write_file(&dir, "no newline", b"a b");
    write_file(&dir, "below/no newline", b"b a");
    write_file(&dir, "below/spaces", b" \r\na\r\nB\x0ba\x0cab\t\t\n");
    write_file(&dir, "binary", b"\xff\xfe a\0b \xc2\xa0 \xff\xfe");
    write_file(&dir, ".hidden", b"hidden");
    write_file(&dir, "below/.hidden/file", b"hidden");
    dir
}

#[test]
fn words_are_bytes_between_ascii_spaces() {
    let dir = awkward_files();
    let expected = b"1\tB\n4\ta\n1\ta\0b\n1\tab\n2\tb\n1\t\xc2\xa0\n2\t\xff\xfe\n";
    Job::start(&[&dir.path()]).assert_prints(expected);
}

#[test]
fn named_file_is_counted_each_time_even_if_it_is_hidden() {
    let dir = temp_dir();
    let file = write_file(&dir, ".hidden", b"word");
    Job::start(&[&file, &file]).assert_prints(b"2\tword\n");
}

#[test]
fn empty_input_has_no_counts() {
    let dir = temp_dir();
    Job::start(&[&"--kill", &dir.path()]).assert_prints(b"");
}

#[test]
fn words_longer_than_a_chunk_stay_whole() {
    let dir = temp_dir();
    let [short, long] = [CHUNK, 5 * CHUNK].map(|length| "x".repeat(length));
    let text = format!("a {short} {long} a {long}");
    let file = write_file(&dir, "text", text.as_bytes());
    let expected = format!("2\ta\n1\t{short}\n2\t{long}\n");
    Job::start(&[&file]).assert_prints(expected.as_bytes());
}

#[test]
fn many_small_files_share_chunks_but_no_words() {
    let dir = temp_dir();
    // With its separator, each file has 1 KiB, so one of them ends exactly at the end of a chunk.
    let word = "x".repeat(1023);
    for number in 0..600 {
        write_file(&dir, &number.to_string(), word.as_bytes());
    }
    Job::start(&[&dir.path()]).assert_prints(format!("600\t{word}\n").as_bytes());
}

#[test]
fn two_runs_at_once_are_exact_although_each_kills_a_worker() {
    let dir = temp_dir();
    let runs = [12, 13].map(|chunks| {
        let (text, expected) = text(chunks);
        let file = write_file(&dir, &chunks.to_string(), &text);
        (Job::start(&[&"--kill", &file]), expected)
    });
    for (mut job, expected) in runs {
        job.assert_prints(&expected);
        let killed = format!("process {} has exited", job.workers()[0]);
        assert!(job.log().contains(&killed));
    }
}

#[test]
fn missing_path_fails_before_a_worker_starts() {
    let dir = awkward_files();
    let missing = dir.path().join("missing");
    let mut job = Job::start(&[&dir.path(), &missing]);
    job.assert_fails(&format!("failed to read {missing:?}"));
    assert!(!job.log().contains("started"));

    Job::start(&[]).assert_fails("usage:");
}

#[test]
fn closed_output_pipe_is_no_error() {
    let dir = awkward_files();
    let (reader, writer) = std::io::pipe().unwrap();
    drop(reader);
    let mut job = Job::start_with(&[&dir.path()], |command| command.stdout(writer));
    assert!(job.wait().success());
}

/// These tests send signals. Their input is a pipe, so the job cannot end before the test lets it.
#[cfg(unix)]
mod unix {
    use std::os::unix::{fs::symlink, net::UnixListener};

    use super::*;

    fn signal(name: &str, target: &str) {
        let kill = format!("kill -{name} {target}");
        let status = Command::new("sh").args(["-c", &kill]).status().unwrap();
        assert!(status.success(), "{kill}");
    }

    fn feed(job: &Job, text: &[u8]) {
        job.driver.stdin.as_ref().unwrap().write_all(text).unwrap();
    }

    #[test]
    fn counts_equal_those_of_coreutils() {
        let dir = awkward_files();
        write_file(&dir, "large", &text(3).0);
        write_file(&dir, "source", include_bytes!("processes.rs"));
        symlink("large", dir.path().join("link")).unwrap();
        symlink("..", dir.path().join("below/cycle")).unwrap();
        symlink("missing", dir.path().join("dangling")).unwrap();
        // Only GNU's `sed` keeps a zero byte.
        if !cfg!(target_os = "linux") {
            fs::remove_file(dir.path().join("binary")).unwrap();
        }

        let script = r#"
            find . -mindepth 1 -name '.*' -prune -o -type f -exec cat {} \; -exec echo \; |
                tr -s ' \t\n\r\f\v' '\n' | sed '/^$/d' | sort | uniq -c |
                sed -E "s/^ *([0-9]+) /\1$(printf '\t')/""#;
        let mut shell = Command::new("sh");
        shell.args(["-c", script]).env("LC_ALL", "C");
        let theirs = shell.current_dir(&dir).output().unwrap();
        assert_eq!(String::from_utf8_lossy(&theirs.stderr), "");

        Job::start(&[&"--kill", &dir.path()]).assert_prints(&theirs.stdout);
    }

    #[test]
    fn chunks_of_a_killed_worker_are_counted_once_by_another() {
        let (text, expected) = text(16);
        let (before, after) = text.split_at(12 * CHUNK);
        let mut job = Job::start(&[&"/dev/stdin"]);
        let victim = &job.workers()[1];

        // The driver holds at most ten chunks without a reply. When it has read more, it has sent
        // chunks to each worker in turn, and the paused one has not replied.
        signal("STOP", victim);
        feed(&job, before);
        signal("KILL", victim);
        until_blocking("the kill and a retry", || {
            let log = job.log();
            log.contains(&format!("process {victim} has exited (signal: 9"))
                && log.contains("sending a chunk again")
        });

        feed(&job, after);
        job.assert_prints(&expected);
    }

    #[test]
    fn last_worker_finishes_the_job() {
        let (text, expected) = text(6);
        let (before, after) = text.split_at(3 * CHUNK);
        let mut job = Job::start(&[&"/dev/stdin"]);
        feed(&job, before);
        signal("KILL", &job.workers()[1..].join(" "));
        feed(&job, after);
        job.assert_prints(&expected);
    }

    #[test]
    fn job_fails_when_all_workers_are_killed() {
        let mut job = Job::start(&[&"/dev/stdin"]);
        signal("KILL", &job.workers().join(" "));
        job.assert_fails("all workers have exited");
    }

    #[test]
    fn path_that_cannot_be_opened_fails_without_partial_counts() {
        // Permissions do not stop root, but no user can open a socket.
        let dir = awkward_files();
        let socket = dir.path().join("socket");
        let _listener = UnixListener::bind(&socket).unwrap();
        Job::start(&[&dir.path(), &socket]).assert_fails(&format!("failed to read {socket:?}"));
    }

    /// Runs `end` on a job, and waits until none of its processes holds their standard output.
    fn assert_leaves_no_process(end: impl FnOnce(&mut Job)) {
        let (mut reader, writer) = std::io::pipe().unwrap();
        let mut job = Job::start_with(&[&"/dev/stdin"], |command| command.stdout(writer));
        job.workers();
        end(&mut job);

        let reading = std::thread::spawn(move || std::io::copy(&mut reader, &mut std::io::sink()));
        until_blocking("all processes to exit", || reading.is_finished());
    }

    #[test]
    fn finished_job_leaves_no_process() {
        assert_leaves_no_process(|job| job.assert_prints(b""));
    }

    #[test]
    fn killed_driver_leaves_no_process() {
        assert_leaves_no_process(|job| job.driver.kill().unwrap());
    }
}
