//! The expiry times of this node's certificate, and of those that other nodes have presented.
//!
//! A certificate is valid only as long as its chain to the CA, so the earliest expiry in the chain
//! counts. The CA itself is excluded, because the dates of a trust anchor are not checked.
//!
//! The certificates of other nodes are stored as received. Their expiry is computed on demand, so
//! that establishing a link does not pay for it.

use std::{
    collections::BTreeMap,
    fmt,
    sync::{Arc, Mutex},
    time::Duration,
};

use rustls_pki_types::{CertificateDer, UnixTime};
use tokio_rustls::rustls::{
    CertificateError, Error, RootCertStore, crypto::ring, time_provider::TimeProvider,
};
use treewarden_base::{clock, sync::MutexExt};

use super::{identity::Identity, tls::AnyNodeOfTheCluster};

/// A time after every date that a certificate can contain.
const YEAR_10000: Duration = Duration::from_secs(253_402_300_800);

/// The maximum number of other nodes whose certificates are stored.
const NODES_MAX: usize = 4096;

type Chain = Vec<CertificateDer<'static>>;

/// Computes the expiry times of certificate chains. See the [module](self).
pub(super) struct Ends {
    verifier: AnyNodeOfTheCluster,
    /// The chain that each node of this cluster last presented.
    shown: Mutex<BTreeMap<String, Chain>>,
    cluster: String,
}

impl Ends {
    pub(super) fn new(verifier: AnyNodeOfTheCluster, cluster: String) -> Self {
        Self {
            verifier,
            shown: Mutex::default(),
            cluster,
        }
    }

    /// Returns when a chain expires, or `None` if that is unknown. The node's certificate comes
    /// first, followed by the intermediates.
    pub(super) fn of(&self, chain: &[CertificateDer<'_>]) -> Option<Duration> {
        let (own, between) = chain.split_first()?;
        let mut ends: Vec<_> = chain.iter().filter_map(end_of).collect();
        ends.sort_unstable();
        // The list may contain certificates that verification does not need.
        ends.into_iter().find(|end| {
            let behind = UnixTime::since_unix_epoch(*end + Duration::from_secs(1));
            let judged = self.verifier.verify(own, between, behind);
            judged.is_err_and(|error| ended_at(&error).is_some())
        })
    }

    /// Stores the chain with which another node has authenticated.
    pub(super) fn note(&self, identity: &Identity, chain: &[CertificateDer<'_>]) {
        if identity.cluster != self.cluster {
            return;
        }
        let mut shown = self.shown.locked();
        if shown.len() < NODES_MAX || shown.contains_key(&identity.node) {
            let chain = chain
                .iter()
                .map(|certificate| certificate.clone().into_owned());
            shown.insert(identity.node.clone(), chain.collect());
        }
    }

    /// Copies the certificates of other nodes from the previous credentials.
    pub(super) fn inherit(&self, previous: &Self) {
        self.shown.locked().clone_from(&previous.shown.locked());
    }

    /// Returns the expiry time of the chain that `node` last presented.
    pub(super) fn of_node(&self, node: &str) -> Option<Duration> {
        let chain = self.shown.locked().get(node).cloned()?;
        self.of(&chain)
    }
}

impl fmt::Debug for Ends {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Ends").finish_non_exhaustive()
    }
}

/// Returns when a single certificate expires, as the time since 1970, regardless of its issuer.
pub fn end_of(certificate: &CertificateDer<'_>) -> Option<Duration> {
    ended_at(&refusal_at(certificate, YEAR_10000)?)
}

/// Returns when a certificate becomes valid, as the time since 1970.
pub(super) fn start_of(certificate: &CertificateDer<'_>) -> Option<Duration> {
    match refusal_at(certificate, Duration::ZERO)? {
        Error::InvalidCertificate(CertificateError::NotValidYetContext { not_before, .. }) => {
            Some(Duration::from_secs(not_before.as_secs()))
        }
        _ => None,
    }
}

/// The verifier checks the dates first, and its error contains the one that is violated.
fn refusal_at(certificate: &CertificateDer<'_>, time: Duration) -> Option<Error> {
    let no_roots = Arc::new(RootCertStore::empty());
    #[allow(deprecated, reason = "ring builds far faster than aws-lc")]
    let verifier = AnyNodeOfTheCluster::new(no_roots, Arc::new(ring::default_provider()));
    verifier
        .verify(certificate, &[], UnixTime::since_unix_epoch(time))
        .err()
}

/// Extracts the expiry time from a verification error.
fn ended_at(error: &Error) -> Option<Duration> {
    match error {
        Error::InvalidCertificate(CertificateError::ExpiredContext { not_after, .. }) => {
            Some(Duration::from_secs(not_after.as_secs()))
        }
        _ => None,
    }
}

/// Returns the wall-clock time against which certificates are verified.
pub(super) fn now() -> UnixTime {
    UnixTime::since_unix_epoch(clock::wall_clock())
}

/// Provides the same wall-clock time to rustls.
#[derive(Debug)]
pub(super) struct WallClock;

impl TimeProvider for WallClock {
    fn current_time(&self) -> Option<UnixTime> {
        Some(now())
    }
}
