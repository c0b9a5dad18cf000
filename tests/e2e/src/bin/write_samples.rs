//! Writes the sample data of `treewarden_tests::samples`. `tests/released/record` runs it.
//!
//! usage: write_samples DIRECTORY
//!
//! DIRECTORY must be in the system's temporary directory. PostgreSQL and a C compiler must be
//! installed.

use treewarden_test_support::postgres as server;

use std::path::PathBuf;

use treewarden::persistence::Store;
use treewarden::persistence::storage::Files;
use treewarden::prelude::Failure;
use treewarden_tests::blackbox::Deployment;
use treewarden_tests::samples::{cluster, dump, jobs, regions, sql, steps, store};

#[tokio::main]
async fn main() -> Result<(), Failure> {
    let dir = std::env::args_os().nth(1).map(PathBuf::from);
    let dir = dir.ok_or_else(|| Failure::msg("usage: write_samples DIRECTORY"))?;

    let files = Files::at(dir.join("store")).file_length(store::FILE_LENGTH);
    let in_files = Store::open(files).await?;
    store::write(&in_files, Some(&dir.join("backup"))).await?;
    in_files.close().await?;

    let server = server::Server::start().ok_or_else(|| Failure::msg("install PostgreSQL"))?;
    let in_postgres = Store::open(
        treewarden::persistence::storage::Postgres::at(server.url())
            .schema("sample")
            .file_length(64 << 10),
    )
    .await?;
    store::write(&in_postgres, None).await?;
    in_postgres.close().await?;
    dump::write(&server, "sample", &dir.join("postgres"))?;

    regions::write(&dir.join("regions")).await?;
    steps::write(&dir.join(steps::NAME)).await?;

    let node = std::env::current_exe()?.with_file_name("test_node");
    sql::write(&dir.join(sql::NAME), &node.to_string_lossy())?;
    for deployment in Deployment::APPS.into_iter().chain([Deployment::Replicas]) {
        jobs::write(
            &dir.join(jobs::name(deployment)),
            deployment,
            &node.to_string_lossy(),
        )?;
    }

    Ok(cluster::write(
        &dir.join("cluster"),
        &node.to_string_lossy(),
    )?)
}
