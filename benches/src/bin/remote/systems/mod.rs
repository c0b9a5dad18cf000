//! The systems under test. Built-in systems run a client in this process and a server in another.
//! The others are external programs that measure themselves.

pub(crate) mod erlang;
mod generated;
mod least;
mod program;
mod raw_tcp;
pub(crate) mod rust_peers;
mod treewarden;

use std::error::Error;
use std::sync::Arc;
use std::time::Duration;

use crate::load::{self, Client, Figure};
use crate::server::{self, Server};

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum System {
    Treewarden,
    TreewardenTls,
    /// Treewarden with a generated client, instead of handwritten postcard messages.
    Client,
    ClientTls,
    /// The minimum cost of an actor behind a socket.
    Least,
    /// Like `Least`, but with no more messages in flight than links allow.
    LeastWindow,
    RawTcp,
    Erlang,
    Tonic,
    TonicTls,
    Ractor,
    RactorTls,
}

impl System {
    pub(crate) const ALL: [Self; 12] = [
        Self::Treewarden,
        Self::TreewardenTls,
        Self::Client,
        Self::ClientTls,
        Self::Least,
        Self::LeastWindow,
        Self::RawTcp,
        Self::Erlang,
        Self::Tonic,
        Self::TonicTls,
        Self::Ractor,
        Self::RactorTls,
    ];

    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::Treewarden | Self::TreewardenTls => "treewarden",
            Self::Client | Self::ClientTls => "treewarden client",
            Self::Least => "least",
            Self::LeastWindow => "least-window",
            Self::RawTcp => "tcp",
            Self::Erlang => "erlang",
            Self::Tonic | Self::TonicTls => "tonic",
            Self::Ractor | Self::RactorTls => "ractor_cluster",
        }
    }

    pub(crate) fn tls(self) -> bool {
        matches!(
            self,
            Self::TreewardenTls | Self::ClientTls | Self::TonicTls | Self::RactorTls
        )
    }

    /// Returns whether this system runs `workload`.
    pub(crate) fn takes_part(self, workload: &str) -> bool {
        match workload {
            "slow-actor" => matches!(self, Self::Treewarden | Self::TreewardenTls),
            "tell" => true,
            _ => !matches!(self, Self::Least | Self::LeastWindow),
        }
    }

    /// Returns the system's name on the command line.
    pub(crate) fn flag(self) -> &'static str {
        match self {
            Self::Treewarden => "treewarden",
            Self::TreewardenTls => "treewarden-tls",
            Self::Client => "client",
            Self::ClientTls => "client-tls",
            Self::Least => "least",
            Self::LeastWindow => "least-window",
            Self::RawTcp => "tcp",
            Self::Erlang => "erlang",
            Self::Tonic => "tonic",
            Self::TonicTls => "tonic-tls",
            Self::Ractor => "ractor",
            Self::RactorTls => "ractor-tls",
        }
    }

    /// Checks or builds the system's prerequisites.
    ///
    /// # Errors
    ///
    /// Fails if a prerequisite is missing.
    pub(crate) fn prepare(self) -> Result<(), String> {
        match self {
            Self::Treewarden
            | Self::TreewardenTls
            | Self::Client
            | Self::ClientTls
            | Self::Least
            | Self::LeastWindow
            | Self::RawTcp => Ok(()),
            Self::Erlang => erlang::prepare(),
            Self::Tonic | Self::TonicTls | Self::Ractor | Self::RactorTls => rust_peers::prepare(),
        }
    }

    /// Runs one measurement with a new server process.
    pub(crate) fn measure(
        self,
        workload: &str,
        bytes: usize,
        time: Duration,
    ) -> Result<Vec<Figure>, Box<dyn Error>> {
        match self {
            Self::Erlang => return erlang::measure(workload, bytes, time),
            Self::Tonic | Self::TonicTls | Self::Ractor | Self::RactorTls => {
                return rust_peers::measure(self.flag(), workload, bytes, time);
            }
            Self::Treewarden
            | Self::TreewardenTls
            | Self::Client
            | Self::ClientTls
            | Self::Least
            | Self::LeastWindow
            | Self::RawTcp => {}
        }
        let server = Server::start(&["--serve", self.flag()])?;
        server::runtime()?.block_on(async {
            let client: Arc<dyn Client> = match self {
                Self::Least => least::connect(&server.hello, false).await?,
                Self::LeastWindow => least::connect(&server.hello, true).await?,
                Self::RawTcp => raw_tcp::connect(&server.hello).await?,
                _ => treewarden::connect(&server.hello, self).await?,
            };
            let figures = load::measure(&client, workload, bytes, time).await?;
            client.close().await;
            Ok(figures)
        })
    }
}

/// Starts the server, prints its address, and serves until standard input is closed.
pub(crate) fn serve(system: System) -> Result<(), Box<dyn Error>> {
    server::runtime()?.block_on(async {
        match system {
            System::Least | System::LeastWindow => least::serve().await,
            System::RawTcp => raw_tcp::serve().await,
            _ => treewarden::serve(system.tls()).await,
        }
    })
}
