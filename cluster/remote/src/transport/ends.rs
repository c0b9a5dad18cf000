//! When certificates end: that of this node, and those that others have shown.
//!
//! A certificate is worth as much as the way from it to the authority, so what counts is the first end on that way. The authority itself has none:
//! nobody looks at the dates of what is trusted anyway.
//!
//! Certificates of others are kept as they came. Who asks when they end has the work, and a link has not.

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

/// The end of all times that a certificate can name.
const YEAR_10000: Duration = Duration::from_secs(253_402_300_800);

/// Of so many other nodes certificates are kept.
const NODES_MAX: usize = 4096;

type Chain = Vec<CertificateDer<'static>>;

/// See the [module](self).
pub(super) struct Ends {
    verifier: AnyNodeOfTheCluster,
    /// What each node of this cluster has shown last.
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

    /// When a certificate is worth nothing any more, which stands before those that link it to the authority. `None`: it does not say.
    pub(super) fn of(&self, chain: &[CertificateDer<'_>]) -> Option<Duration> {
        let (own, between) = chain.split_first()?;
        let mut ends: Vec<_> = chain.iter().filter_map(end_of).collect();
        ends.sort_unstable();
        // There may be others on the way that nobody needs.
        ends.into_iter().find(|end| {
            let behind = UnixTime::since_unix_epoch(*end + Duration::from_secs(1));
            let judged = self.verifier.verify(own, between, behind);
            judged.is_err_and(|error| ended_at(&error).is_some())
        })
    }

    /// Another node has proven itself with these.
    pub(super) fn note(&self, identity: &Identity, chain: &[CertificateDer<'_>]) {
        if identity.cluster != self.cluster {
            return;
        }
        let mut shown = self.shown.locked();
        if shown.len() < NODES_MAX || shown.contains_key(&identity.node) {
            let chain = chain.iter().map(|it| it.clone().into_owned());
            shown.insert(identity.node.clone(), chain.collect());
        }
    }

    /// Copies the certificates of other nodes from the previous credentials.
    pub(super) fn inherit(&self, previous: &Self) {
        self.shown.locked().clone_from(&previous.shown.locked());
    }

    /// The same for what this node has shown last.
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

/// When a certificate ends by itself, as time since 1970, whoever has issued it.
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
    let verifier = AnyNodeOfTheCluster::new(no_roots, Arc::new(ring::default_provider()));
    verifier
        .verify(certificate, &[], UnixTime::since_unix_epoch(time))
        .err()
}

/// When a certificate ended, from the refusal of it.
fn ended_at(error: &Error) -> Option<Duration> {
    match error {
        Error::InvalidCertificate(CertificateError::ExpiredContext { not_after, .. }) => {
            Some(Duration::from_secs(not_after.as_secs()))
        }
        _ => None,
    }
}

/// The time of day by which certificates are judged.
pub(super) fn now() -> UnixTime {
    UnixTime::since_unix_epoch(clock::wall_clock())
}

/// The same for TLS.
#[derive(Debug)]
pub(super) struct WallClock;

impl TimeProvider for WallClock {
    fn current_time(&self) -> Option<UnixTime> {
        Some(now())
    }
}
