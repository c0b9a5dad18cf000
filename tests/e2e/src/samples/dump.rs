//! Dumps of PostgreSQL schemas.

use std::io;
use std::path::Path;
use std::process::Command;

use treewarden_test_support::postgres::Server;

/// Writes a schema to `dump.sql` in `dir`.
///
/// # Errors
///
/// Fails with the output of `pg_dump`.
pub fn write(server: &Server, schema: &str, dir: &Path) -> io::Result<()> {
    write_selected(server, &["--schema", schema], dir)
}

/// Like [`write()`], for the whole database.
///
/// # Errors
///
/// Fails with the output of `pg_dump`.
pub fn write_all(server: &Server, dir: &Path) -> io::Result<()> {
    write_selected(server, &[], dir)
}

fn write_selected(server: &Server, selection: &[&str], dir: &Path) -> io::Result<()> {
    std::fs::create_dir_all(dir)?;
    let mut dump = server.program("pg_dump");
    dump.args(selection).args(["--no-owner", "--file"]);
    run(dump.arg(dir.join("dump.sql")))
}

/// Loads the dump in `dir`.
///
/// # Errors
///
/// Fails with the output of `psql`.
pub fn load(server: &Server, dir: &Path) -> io::Result<()> {
    // Older versions of psql do not know the commands `\restrict` and `\unrestrict`.
    let dump = std::fs::read_to_string(dir.join("dump.sql"))?
        .replace("\n\\restrict ", "\n-- ")
        .replace("\n\\unrestrict ", "\n-- ");
    let portable = dir.join("portable.sql");
    std::fs::write(&portable, dump)?;
    let mut psql = server.program("psql");
    run(psql
        .args(["-Xq", "-v", "ON_ERROR_STOP=1", "--file"])
        .arg(portable))
}

fn run(command: &mut Command) -> io::Result<()> {
    match command.output()? {
        output if output.status.success() => Ok(()),
        output => Err(io::Error::other(format!("{command:?} failed: {output:?}"))),
    }
}
