//! Connects to a real server, and compares each outcome with that of `psql`.

use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::process::Command;

use treewarden_postgres::Address;
use treewarden_test_support::postgres::{PASSWORD, Server, programs};
use treewarden_test_support::{TempDir, free_port, skip, temp_dir};

use self::Outcome::{Encrypted, Plain, Refused};

const SCRIPT: &str = include_str!("../../../../state/postgres/src/tests/certificates/create.sh");

/// Returns a directory with `NAME.crt` and `NAME.key` for each certificate of the script.
fn create_certificates() -> Option<TempDir> {
    if Command::new("openssl").arg("version").output().is_err() {
        skip("openssl");
        return None;
    }
    let directory = temp_dir();
    let mut shell = Command::new("sh");
    let output = shell.args(["-c", SCRIPT]).current_dir(&directory).output();
    let output = output.expect("failed to start a shell");
    assert!(output.status.success(), "{output:?}");
    Some(directory)
}

const QUERY: &str = "SELECT ssl FROM pg_stat_ssl WHERE pid = pg_backend_pid()";

/// The name of the database selects the rule.
const RULES: &str = "
local     all       all                trust
host      postgres  all  127.0.0.1/32  trust
hostssl   tls       all  127.0.0.1/32  trust
hostnossl plain     all  127.0.0.1/32  trust
host      password  all  127.0.0.1/32  scram-sha-256
hostssl   cert      all  127.0.0.1/32  cert
";

#[derive(Clone, Copy, Debug, PartialEq)]
enum Outcome {
    Encrypted,
    Plain,
    Refused,
}

struct Fixture {
    server: Server,
    /// The certificates, and the home directory of both clients.
    home: TempDir,
}

impl Fixture {
    fn start(certificate: &str, databases: &[&str]) -> Option<Self> {
        let home = create_certificates()?;
        let server = Server::start()?;
        for database in databases {
            server.sql(&format!("CREATE DATABASE {database}"));
        }
        server.write("pg_hba.conf", RULES);
        let fixture = Self { server, home };
        fixture.serve(certificate, "");
        Some(fixture)
    }

    /// Restarts the server with a certificate and further settings.
    fn serve(&self, certificate: &str, settings: &str) {
        let server = &self.server;
        server.write("server.crt", &self.read(&format!("{certificate}.crt")));
        server.write("server.key", &self.read(&format!("{certificate}.key")));
        server.write("ca.crt", &self.read("ca.crt"));
        let settings = format!("ssl = on\nssl_ca_file = 'ca.crt'\n{settings}\n");
        server.write("postgresql.auto.conf", &settings);
        server.stop();
        server.resume();
    }

    fn read(&self, name: &str) -> String {
        fs::read_to_string(self.home.path().join(name)).expect(name)
    }

    fn write(&self, name: &str, contents: impl AsRef<[u8]>) {
        let file = self.home.path().join(name);
        fs::create_dir_all(file.parent().expect(name)).expect(name);
        fs::write(&file, contents).expect(name);
        fs::set_permissions(file, fs::Permissions::from_mode(0o600)).expect(name);
    }

    /// Splits `NAME=value ... URL`, after replacing `~` and `$PORT`.
    fn expand(&self, case: &str) -> (Vec<(String, String)>, String) {
        let case = case
            .replace('~', &self.home.path().display().to_string())
            .replace("$PORT", &self.server.port.to_string());
        let (variables, url) = case.rsplit_once(' ').unwrap_or(("", &case));
        let variables = variables.split(' ').filter_map(|pair| pair.split_once('='));
        let variables = variables.map(|(name, value)| (name.into(), value.into()));
        (variables.collect(), format!("postgres://{url}"))
    }

    fn psql(&self, case: &str) -> Outcome {
        let (variables, url) = self.expand(case);
        let mut psql = Command::new(programs().expect("it is installed").join("psql"));
        psql.env_clear()
            .env("HOME", self.home.path())
            .envs(variables);
        let output = psql.args(["-XAtw", "-c", QUERY, &url]).output();
        match &output.expect("failed to start psql").stdout[..] {
            b"t\n" => Encrypted,
            b"f\n" => Plain,
            _ => Refused,
        }
    }

    /// Returns the outcome and the error message.
    async fn connect(&self, case: &str) -> (Outcome, String) {
        let (variables, url) = self.expand(case);
        let variable = |name: &str| {
            Some(
                variables
                    .iter()
                    .find(|variable| variable.0 == name)?
                    .1
                    .clone(),
            )
        };
        let address = Address::parse_in(&url, &variable, Some(self.home.path().into()));
        match address.expect(case).connect().await {
            Ok(client) => {
                if client.query_one(QUERY, &[]).await.expect(case).get(0) {
                    (Encrypted, String::new())
                } else {
                    (Plain, String::new())
                }
            }
            Err(error) => (Refused, error.to_string()),
        }
    }

    /// Asserts the outcome for `psql`, and for this crate with `uselibpqcompat=true`.
    async fn compatible(&self, case: &str, expected: Outcome) {
        assert_eq!(self.psql(case), expected, "psql: {case}");
        let separator = if case.contains('?') { '&' } else { '?' };
        let case = format!("{case}{separator}uselibpqcompat=true");
        let (outcome, error) = self.connect(&case).await;
        assert_eq!(outcome, expected, "{case}: {error}");
    }

    /// Asserts the same outcome with and without the opt-in, and returns the error message.
    async fn same(&self, case: &str, expected: Outcome) -> String {
        self.compatible(case, expected).await;
        let (outcome, error) = self.connect(case).await;
        assert_eq!(outcome, expected, "{case}: {error}");
        assert!(!error.contains(PASSWORD), "{error}");
        error
    }

    /// Asserts that only the opt-in gives the outcome of `psql`, and that the error names it.
    async fn stricter(&self, case: &str, expected: Outcome) {
        self.compatible(case, expected).await;
        let (outcome, error) = self.connect(case).await;
        assert_eq!(outcome, Refused, "{case}");
        assert!(error.contains("uselibpqcompat=true"), "{case}: {error}");
    }
}

const NAMED: &str = "app@localhost:$PORT";
/// No server certificate contains this host.
const UNNAMED: &str = "app@127.0.0.1:$PORT";

#[tokio::test]
async fn options_of_libpq_connect_as_they_do_with_psql() {
    let Some(f) = Fixture::start("san", &["tls"]) else {
        return;
    };
    let url = format!("{NAMED}/tls?sslmode=verify-full&sslrootcert=~/ca.crt");
    for options in [
        "keepalives=1&keepalives_idle=30&keepalives_interval=10&keepalives_count=3",
        "keepalives=0&keepalives_count=0&tcp_user_timeout=0&connect_timeout=0",
        "client_encoding=auto&fallback_application_name=shop&sslcompression=0",
        "krbsrvname=postgres&gsslib=gssapi&ssl_min_protocol_version=TLSv1.2",
    ] {
        f.same(&format!("{url}&{options}"), Encrypted).await;
    }
    // Only PostgreSQL 17 and later accept it.
    let direct = format!("{url}&sslnegotiation=direct");
    assert_eq!(f.connect(&direct).await.0, f.psql(&direct));
}

#[tokio::test]
async fn each_sslmode_follows_libpq_with_a_private_ca() {
    let Some(f) = Fixture::start("san", &["tls", "plain"]) else {
        return;
    };
    let url = |host, database, mode, root: &str| match root {
        "" => format!("{host}/{database}?sslmode={mode}"),
        _ => format!("{host}/{database}?sslmode={mode}&sslrootcert=~/{root}.crt"),
    };
    for (host, database, mode, root, expected) in [
        (NAMED, "postgres", "disable", "", Plain),
        (NAMED, "tls", "disable", "", Refused),
        (NAMED, "postgres", "allow", "", Plain),
        (UNNAMED, "tls", "allow", "", Encrypted),
        (NAMED, "tls", "allow", "impostor", Refused),
        (NAMED, "postgres", "prefer", "ca", Encrypted),
        (NAMED, "postgres", "require", "ca", Encrypted),
        (NAMED, "postgres", "require", "impostor", Refused),
        (NAMED, "plain", "require", "ca", Refused),
        (NAMED, "postgres", "verify-ca", "ca", Encrypted),
        (NAMED, "postgres", "verify-ca", "impostor", Refused),
        (NAMED, "postgres", "verify-ca", "", Refused),
        (NAMED, "postgres", "verify-full", "ca", Encrypted),
        (NAMED, "postgres", "verify-full", "", Refused),
        (NAMED, "postgres", "verify-full", "missing", Refused),
        (UNNAMED, "postgres", "verify-full", "ca", Refused),
    ] {
        f.same(&url(host, database, mode, root), expected).await;
    }
    for (host, mode, root, expected) in [
        (NAMED, "", "", Encrypted),
        (NAMED, "prefer", "", Encrypted),
        (NAMED, "prefer", "impostor", Plain),
        (NAMED, "require", "", Encrypted),
        (UNNAMED, "require", "ca", Encrypted),
        (UNNAMED, "verify-ca", "ca", Encrypted),
    ] {
        let case = url(host, "postgres", mode, root);
        f.stricter(case.trim_end_matches("?sslmode="), expected)
            .await;
    }
    // Only the opt-in retries without TLS after the server has rejected an encrypted connection.
    let rejected = url(NAMED, "plain", "prefer", "ca");
    f.compatible(&rejected, Plain).await;
    assert_eq!(f.connect(&rejected).await.0, Refused);

    let verified = url(NAMED, "postgres", "verify-full", "ca");
    f.same(&format!("{verified}&hostaddr=127.0.0.1"), Encrypted)
        .await;
    let by_ip = "app@/postgres?hostaddr=127.0.0.1&port=$PORT&sslmode=require";
    f.stricter(by_ip, Encrypted).await;
    let socket = f.server.url().replace("postgres://", "");
    f.same(&format!("{socket}&sslmode=verify-full"), Plain)
        .await;
    // Each server gets both attempts.
    let several = format!("app@127.0.0.1:$PORT,127.0.0.1:{}/tls", free_port());
    f.same(&format!("{several}?sslmode=allow"), Encrypted).await;
    let error = f.same(&format!("{several}?sslmode=disable"), Refused).await;
    assert!(
        error.contains("pg_hba.conf") && error.contains("refused"),
        "{error}"
    );

    f.serve("san", "ssl = off");
    for (mode, expected) in [("allow", Plain), ("prefer", Plain), ("require", Refused)] {
        f.same(&url(NAMED, "postgres", mode, ""), expected).await;
    }
}

#[tokio::test]
async fn server_beyond_loopback_needs_verified_tls_by_default() {
    let Some(f) = Fixture::start("san", &[]) else {
        return;
    };
    // Linux connects this address to loopback, but it is not a loopback address.
    let distant = format!("{NAMED}/postgres?hostaddr=0.0.0.0");
    let with_ca = "sslrootcert=~/ca.crt";
    assert_eq!(f.connect(&distant).await.0, Refused);
    assert_eq!(
        f.connect(&format!("{distant}&{with_ca}")).await.0,
        Encrypted
    );

    f.serve("san", "ssl = off");
    for case in [
        distant.clone(),
        format!("PGSSLMODE=prefer {distant}"),
        format!("{NAMED}/postgres?{with_ca}"),
    ] {
        let (outcome, error) = f.connect(&case).await;
        assert!(
            outcome == Refused && error.contains("sslmode=disable"),
            "{case}: {error}"
        );
    }
    for case in [
        format!("{distant}&sslmode=disable"),
        format!("{NAMED}/postgres"),
    ] {
        assert_eq!(f.connect(&case).await.0, Plain, "{case}");
    }
}

#[tokio::test]
async fn certificates_from_the_postgresql_manual_are_verified() {
    let Some(f) = Fixture::start("self", &[]) else {
        return;
    };
    let url = |host, root| format!("{host}/postgres?sslmode=verify-full&sslrootcert=~/{root}.crt");
    for (certificate, root, settings) in [
        ("self", "self", ""),
        ("v1", "ca", ""),
        ("v1", "ca", "ssl_max_protocol_version = 'TLSv1.2'"),
        ("cn", "ca", ""),
    ] {
        f.serve(certificate, settings);
        f.same(&url(NAMED, root), Encrypted).await;
        let error = f.same(&url(UNNAMED, root), Refused).await;
        assert!(error.contains("host name"), "{error}");
        let error = f.same(&url(NAMED, "impostor"), Refused).await;
        assert!(error.contains("sslrootcert"), "{error}");
        f.stricter(&format!("{UNNAMED}/postgres?sslmode=require"), Encrypted)
            .await;
    }
    f.serve("shadowed", "");
    f.same(&url(NAMED, "ca"), Refused).await;
}

#[tokio::test]
async fn credentials_come_from_the_url_the_environment_or_default_files() {
    let Some(f) = Fixture::start("san", &["password", "cert"]) else {
        return;
    };
    let verified = "PGSSLMODE=verify-full PGSSLROOTCERT=~/ca.crt";
    let password = format!("{verified} {NAMED}/password");
    let cert = format!("{verified} {NAMED}/cert");
    let error = f.same(&password, Refused).await;
    assert!(error.contains("PGPASSWORD"), "{error}");
    f.same(&format!("PGPASSWORD=wrong {password}"), Refused)
        .await;
    f.same(
        &format!("PGPASSWORD={PASSWORD} {password}?channel_binding=require"),
        Encrypted,
    )
    .await;
    f.write(
        "passwords",
        format!("localhost:*:password:app:{PASSWORD}\n"),
    );
    f.same(&format!("PGPASSFILE=~/passwords {password}"), Encrypted)
        .await;
    f.write("password", format!("{PASSWORD}\n"));
    let in_file = format!("PGPASSWORD_FILE=~/password {password}");
    assert_eq!(f.connect(&in_file).await.0, Encrypted);
    let missing = "PGSSLCERT=~/missing PGSSLROOTCERT=~/missing";
    let socket = f.server.url().replace("postgres://", "");
    f.same(&format!("{missing} {socket}"), Plain).await;
    f.stricter(
        &format!("{missing} {NAMED}/postgres?sslmode=require"),
        Encrypted,
    )
    .await;
    let error = f
        .same(
            &format!("{missing} {NAMED}/postgres?sslmode=verify-full"),
            Refused,
        )
        .await;
    assert!(error.contains("/missing"), "{error}");
    let located = "PGHOST=localhost PGPORT=$PORT PGUSER=app PGDATABASE=postgres";
    f.same(&format!("{verified} {located} "), Encrypted).await;
    let disabled = format!("PGSSLMODE=disable {NAMED}/postgres");
    f.compatible(&disabled, Plain).await;
    assert_ne!(f.connect(&disabled).await.0, Plain, "only with the opt-in");

    let error = f.same(&cert, Refused).await;
    assert!(error.contains("sslcert"), "{error}");
    for (options, expected, hint) in [
        ("sslcert=~/client.crt&sslkey=~/client.key", Encrypted, ""),
        ("sslcert=~/client.crt", Refused, "sslkey"),
        (
            "sslcert=~/san.crt&sslkey=~/client.key",
            Refused,
            "client.key",
        ),
        ("sslcert=~/self.crt&sslkey=~/self.key", Refused, ""),
    ] {
        let error = f.same(&format!("{cert}?{options}"), expected).await;
        assert!(error.contains(hint), "{options}: {error}");
    }
    f.same(
        &format!("PGSSLCERT=~/client.crt PGSSLKEY=~/client.key {cert}"),
        Encrypted,
    )
    .await;

    let defaults = [
        (".pgpass", "passwords"),
        (".postgresql/root.crt", "ca.crt"),
        (".postgresql/postgresql.crt", "client.crt"),
        (".postgresql/postgresql.key", "client.key"),
    ];
    for (default, source) in defaults {
        f.write(default, f.read(source));
    }
    let cases = ["password", "cert"].map(|name| format!("{NAMED}/{name}?sslmode=verify-full"));
    for case in &cases {
        f.same(case, Encrypted).await;
    }
    // Unlike libpq, this crate also reads the files as Windows tools save them.
    for (default, source) in defaults {
        let text = format!("\u{feff}{}", f.read(source).replace('\n', "\r\n"));
        if default.ends_with(".crt") {
            f.write(
                default,
                text.encode_utf16()
                    .flat_map(u16::to_le_bytes)
                    .collect::<Vec<_>>(),
            );
        } else {
            f.write(default, text);
        }
    }
    for case in &cases {
        assert_eq!(f.connect(case).await, (Encrypted, String::new()));
    }
}

#[test]
fn damaged_key_is_reported_without_its_contents() {
    let Some(home) = create_certificates() else {
        return;
    };
    let certificate = home.path().join("client.crt");
    let file = home.path().join("client.key");
    let key = fs::read_to_string(&file).expect("it was created");
    let certificate = certificate.display();
    let shown = file.display();
    let url = format!("postgres://db/shop?sslcert={certificate}&sslkey={shown}");
    for (text, cause) in [
        (key.replace('\n', " "), "it is not valid PEM"),
        (
            key.replace("PRIVATE", "ENCRYPTED PRIVATE"),
            "it is encrypted; decrypt it with `openssl pkey`",
        ),
    ] {
        fs::write(&file, text).expect("it is writable");
        let address = Address::parse_in(&url, &|_| None, None).expect("it is valid");
        let error = address.check_files().expect_err(cause).to_string();
        assert!(error.ends_with(&format!("{shown}: {cause}")), "{error}");
    }
}
