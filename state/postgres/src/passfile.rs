//! libpq's password file, which has lines of the form `host:port:database:user:password`.

use std::io::ErrorKind;
use std::path::Path;

use tokio_postgres::Config;
use treewarden_base::text;

use crate::address::Server;
use crate::error::warn_once;

/// Returns the password of the first line that matches the connection.
pub(crate) fn password(file: &Path, server: &Server, config: &Config) -> Option<String> {
    let text = match text::read(file) {
        Ok(text) => text,
        Err(error) if error.kind() == ErrorKind::NotFound => return None,
        Err(error) => {
            let file = file.display();
            warn_once(format!("failed to read the password file {file}: {error}"));
            return None;
        }
    };
    let user = config.get_user().map(str::to_owned);
    let user = user
        .or_else(|| std::env::var("USER").ok())
        .unwrap_or_default();
    let port = server.port.to_string();
    let database = config.get_dbname();
    let find = |host| find(&text, [host, &port, database.unwrap_or(&user), &user]);
    let alias = server.is_socket().then_some("localhost");
    let password = find(&server.host).or_else(|| find(alias?))?;
    if text::is_open_to_all(file) {
        warn_once(format!("{}: {}", file.display(), text::SECRET_IS_OPEN));
    }
    Some(password)
}

fn find(text: &str, wanted: [&str; 4]) -> Option<String> {
    let mut lines = text.lines().filter(|line| !line.starts_with('#'));
    lines.find_map(|mut line| {
        for wanted in wanted {
            line = match line.strip_prefix("*:") {
                Some(rest) => rest,
                None => match field(line) {
                    (found, rest) if found == wanted => rest?,
                    _ => return None,
                },
            };
        }
        Some(field(line).0)
    })
}

/// Returns the first field without its backslash escapes, and the text after its colon.
fn field(line: &str) -> (String, Option<&str>) {
    let mut field = String::new();
    let mut rest = line.chars();
    while let Some(next) = rest.next() {
        match next {
            ':' => return (field, Some(rest.as_str())),
            '\\' => field.push(rest.next().unwrap_or('\\')),
            _ => field.push(next),
        }
    }
    (field, None)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn first_matching_line_provides_the_password() {
        let text = "#*:*:*:*:comment\n\
                    db:5432:shop:app\n\
                    \\:\\:1:*:*:app:a\\:b\\\\\r\n\
                    \\*:*:*:*:literal\n\
                    db:5432:*:app:first\n\
                    *:5432:*:*:any\n";
        for (wanted, password) in [
            (["db", "5432", "shop", "app"], Some("first")),
            (["::1", "1", "shop", "app"], Some("a:b\\")),
            (["db", "5432", "shop", "guest"], Some("any")),
            (["db", "6432", "shop", "app"], None),
        ] {
            assert_eq!(find(text, wanted).as_deref(), password, "{wanted:?}");
        }
    }
}
