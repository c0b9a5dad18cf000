//! Backups in a real S3-compatible server, SeaweedFS.

use std::io::{self, BufRead, BufReader, Write};
use std::net::TcpStream;
use std::time::Duration;

use treewarden_test_support::process::{Process, installed, quoted};
use treewarden_test_support::{free_port, skip, temp_dir, until_blocking};

use super::{Counter, Variables, treewarden};

const URL: &str = "s3://backups/counter";
const IDENTITIES: &str = r#"{"identities": [{"name": "test", "actions": ["Admin", "Read", "List", "Write"],
    "credentials": [{"accessKey": "test", "secretKey": "hunter2"}]}]}"#;

struct Server {
    process: Process,
    s3: u16,
    /// The port of the server's file API, through which the test changes objects.
    filer: u16,
}

/// Returns the status line of the response. A server that is starting may never finish a response.
fn status(port: u16, request: &str) -> io::Result<String> {
    let mut stream = TcpStream::connect(("127.0.0.1", port))?;
    let mut line = String::new();
    stream.set_read_timeout(Some(Duration::from_secs(10)))?;
    stream.write_all(request.as_bytes())?;
    BufReader::new(stream).read_line(&mut line).map(|_| line)
}

impl Server {
    fn start() -> Option<Self> {
        let Some(weed) = installed("/usr/local/bin/weed") else {
            skip("SeaweedFS (/usr/local/bin/weed)");
            return None;
        };
        // By default, the server listens on the machine's network address.
        let mut command = format!(
            "{} server -ip=127.0.0.1 -ip.bind=127.0.0.1 -master.telemetry=false -master.peers=none \
             -dir=$folder -master.volumeSizeLimitMB=16 -volume.max=32 -volume.minFreeSpace=0 \
             -s3 -s3.config=$folder/s3.json -s3.port.iceberg=0 \
             -s3.localSocket=$folder/s3.sock -filer.localSocket=$folder/filer.sock",
            quoted(&weed)
        );
        let [_, _, filer, s3] = ["master", "volume", "filer", "s3"].map(|part| {
            let port = free_port();
            command += &format!(" -{part}.port={port} -{part}.port.grpc={}", free_port());
            port
        });
        let process = Process::start(
            &format!("echo '{IDENTITIES}' >$folder/s3.json"),
            &command,
            "KILL",
        );
        let server = Self { process, s3, filer };
        server.overwrite(
            "notes.txt",
            "This creates the bucket, and is not part of a backup.",
        );
        until_blocking("S3 responds", || {
            status(s3, "GET /status HTTP/1.0\r\n\r\n").is_ok()
        });
        Some(server)
    }

    fn overwrite(&self, file: &str, text: &str) {
        let request = format!(
            "PUT /buckets/backups/counter/{file} HTTP/1.0\r\ncontent-length: {}\r\n\r\n{text}",
            text.len()
        );
        until_blocking("the file is written", || {
            status(self.filer, &request).is_ok_and(|line| line.contains(" 201 "))
        });
    }

    /// The variables in `more` take precedence.
    fn variables(&self, more: &[(&'static str, &str)]) -> Variables {
        let endpoint = format!("http://127.0.0.1:{}", self.s3);
        let variables = [
            ("AWS_ENDPOINT_URL", &*endpoint),
            ("AWS_ALLOW_HTTP", "true"),
            ("AWS_ACCESS_KEY_ID", "test"),
            ("AWS_SECRET_ACCESS_KEY", "hunter2\n"),
        ];
        variables
            .iter()
            .chain(more)
            .map(|&(name, value)| (name, value.into()))
            .collect()
    }

    #[track_caller]
    fn expect(&self, arguments: &str, code: i32, part: &str) -> String {
        let (found, text) = treewarden(&arguments.replace("URL", URL), &self.variables(&[]));
        assert!(
            found == Some(code) && text.contains(part),
            "{found:?}: {text}"
        );
        text
    }

    fn ids(&self) -> Vec<String> {
        let list = self.expect("backup list URL", 0, "full");
        list.lines()
            .filter_map(|line| Some(line.split_once(' ')?.0.into()))
            .collect()
    }
}

#[test]
fn service_is_backed_up_to_s3_and_restored_from_it() {
    let (Some(server), dir) = (Server::start(), temp_dir()) else {
        return;
    };
    let old = dir.path().join("old");
    let new = dir.path().join("new");
    let to_s3 = ("TREEWARDEN__BACKUP_DIR", URL);
    let counter = Counter::start(&old, &server.variables(&[to_s3]));
    server.expect("backup list URL", 2, "no finished backup");
    for (total, kind) in [(1, "the full backup"), (2, "the incremental backup")] {
        counter.count_to(total);
        server.expect(&format!("backup --at {}", counter.dashboard), 0, kind);
    }
    drop(counter);
    server.expect("backup drill URL/", 0, "read it again");
    server.expect(
        &format!("restore URL {}", new.display()),
        0,
        "without damage",
    );
    Counter::start(&new, &server.variables(&[])).count_to(3);

    // Neither a wrong bucket nor a wrong secret looks like an empty archive.
    server.expect("backup list s3://misspelled/counter", 1, "NoSuchBucket");
    let wrong = server.variables(&[("AWS_SECRET_ACCESS_KEY", "hunter3")]);
    let (code, text) = treewarden(&format!("backup list {URL}"), &wrong);
    assert!(code == Some(1) && text.contains("403") && !text.contains("hunter"));

    let [full, incremental] = server.ids().try_into().unwrap();
    server.overwrite(&format!("{full}/{full}.0.pack"), "short");
    server.expect("backup verify URL", 1, ".0.pack has 5 bytes");
    server.overwrite(&format!("{full}/{incremental}.manifest"), "");
    server.expect("backup verify URL", 1, ".manifest is corrupt");

    // The next backup starts a new chain, and removes the expired one.
    let keep = ("TREEWARDEN__BACKUP_KEEP", "1ms");
    let counter = Counter::start(&old, &server.variables(&[to_s3, keep]));
    counter.count_to(3);
    let back_up = format!("backup --at {}", counter.dashboard);
    server.expect(&back_up, 0, "the full backup 000003-");
    assert_eq!(server.ids().len(), 1);

    server.process.set_running(false);
    server.expect(&back_up, 1, "Connection refused");
    counter.count_to(4);
}
