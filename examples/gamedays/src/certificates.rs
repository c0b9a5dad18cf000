//! The nodes' certificates, as `treewarden certs` creates them, and a fault in which one has
//! expired.
//!
//! Established links stay open, so the expiry is noticed only when the node restarts and fails to
//! start.

use std::{
    fs,
    path::{Path, PathBuf},
};

use treewarden::{
    chaos::Chaos,
    cluster::transport::{Credentials, Identity},
    prelude::*,
};
use treewarden_certs::{self as certs, Authority, Issued, Plan};

use crate::{neighbours, node};

/// The node whose certificate expires.
const FORGOTTEN: &str = "c";

/// Returns the directory of the certificates.
pub(crate) fn folder(dir: &Path) -> PathBuf {
    dir.join("certs")
}

/// Creates the missing certificates.
pub(crate) fn make(dir: &Path) -> Result<(), Failure> {
    let nodes = ["a", "b", FORGOTTEN].into_iter().chain(neighbours::NAMES);
    certs::write(&Plan {
        dir: folder(dir),
        cluster: Some(node::CLUSTER.into()),
        nodes: nodes.map(Into::into).collect(),
        days: 365,
    })?;
    Ok(())
}

pub(crate) fn of(dir: &Path, name: &str) -> Result<Credentials, Failure> {
    Ok(Credentials::from_dir(folder(dir), name)?)
}

/// An expired certificate. Dropping it renews the certificate as the runbook describes, unless an
/// operator has already done so.
struct Ended {
    dir: PathBuf,
    certificate: String,
}

impl Ended {
    fn begin(dir: &Path) -> Result<Self, Failure> {
        let file = |name: &str| folder(dir).join(name);
        let authority = Authority::from_pem(Issued {
            certificate: fs::read_to_string(file("ca.pem"))?,
            key: fs::read_to_string(file("ca-key.pem"))?,
        })?;
        let Issued { certificate, key } =
            authority.issue(&Identity::new(node::CLUSTER, FORGOTTEN)?, 0)?;
        fs::write(file(&format!("{FORGOTTEN}-key.pem")), key)?;
        fs::write(file(&format!("{FORGOTTEN}.pem")), &certificate)?;
        Ok(Self {
            dir: dir.into(),
            certificate,
        })
    }
}

impl Drop for Ended {
    fn drop(&mut self) {
        let file = folder(&self.dir).join(format!("{FORGOTTEN}.pem"));
        let is_ours = fs::read_to_string(&file).is_ok_and(|text| text == self.certificate);
        if is_ours && fs::remove_file(&file).is_ok() {
            // If the renewal fails, the node stays down and the experiment reports that.
            let _ = make(&self.dir);
        }
    }
}

pub(crate) fn offer(chaos: &Chaos, dir: &Path) {
    let dir = dir.to_owned();
    let effect = "replaces the certificate of node c with an expired one";
    // Without an expired certificate the node restarts at once, and the experiment reports no
    // effect.
    chaos.add("certificate", effect, move || Ended::begin(&dir).ok());
}
