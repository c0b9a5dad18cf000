//! The TLS configuration of the dashboard, which follows its files.

use std::{
    fs,
    path::PathBuf,
    sync::{Arc, Mutex},
    time::SystemTime,
};

use tokio::net::TcpStream;
use tokio_rustls::{Accept, TlsAcceptor};
use treewarden_base::{
    sync::MutexExt,
    tls::{Identity, server},
};

/// The modification times and lengths of the certificate and the key.
type Version = [Option<(SystemTime, u64)>; 2];

#[derive(Clone)]
pub(super) struct Acceptor {
    files: [PathBuf; 2],
    /// The version that was last tried, and the last valid configuration.
    current: Arc<Mutex<(Version, TlsAcceptor)>>,
}

impl Acceptor {
    pub(super) fn new(files: [PathBuf; 2]) -> Result<Self, String> {
        let current = Arc::new(Mutex::new((version(&files), load(&files)?)));
        Ok(Self { files, current })
    }

    pub(super) fn accept(&self, stream: TcpStream) -> Accept<TcpStream> {
        let (version, mut current) = (version(&self.files), self.current.locked());
        if std::mem::replace(&mut current.0, version) != version {
            match load(&self.files) {
                Ok(acceptor) => current.1 = acceptor,
                Err(error) => tracing::warn!(error, "the dashboard keeps its previous certificate"),
            }
        }
        current.1.accept(stream)
    }
}

fn version(files: &[PathBuf; 2]) -> Version {
    files.each_ref().map(|file| {
        let metadata = fs::metadata(file).ok()?;
        Some((metadata.modified().ok()?, metadata.len()))
    })
}

fn load([certificate, key]: &[PathBuf; 2]) -> Result<TlsAcceptor, String> {
    match server(Identity { certificate, key }) {
        Ok(config) => Ok(Arc::new(config).into()),
        Err(error) => Err(format!(
            "cannot {error}; correct the files of `Listen::tls`"
        )),
    }
}
