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
    current: Arc<Mutex<Current>>,
}

struct Current {
    acceptor: TlsAcceptor,
    loaded: Version,
    reported: Version,
}

impl Acceptor {
    pub(super) fn new(files: [PathBuf; 2]) -> Result<Self, String> {
        let loaded = version(&files);
        let current = Arc::new(Mutex::new(Current {
            acceptor: load(&files)?,
            loaded,
            reported: loaded,
        }));
        Ok(Self { files, current })
    }

    pub(super) fn accept(&self, stream: TcpStream) -> Accept<TcpStream> {
        let version = version(&self.files);
        let mut current = self.current.locked();
        if current.loaded != version {
            // A failure can pass without a new version, for example after a change of permissions.
            match load(&self.files) {
                Ok(acceptor) => {
                    current.loaded = version;
                    current.acceptor = acceptor;
                }
                Err(_) if current.reported == version => {}
                Err(error) => tracing::warn!(error, "the dashboard keeps its previous certificate"),
            }
            current.reported = version;
        }
        current.acceptor.accept(stream)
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
