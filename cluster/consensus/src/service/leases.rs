//! Implements [`Lease`] for the Raft store.

use std::time::Duration;

use treewarden_base::lease::{Lease, LeaseFuture, Token};

use super::handle::{Consensus, unexpected};
use super::message::{Call, Served};
use crate::engine::{Answer, Request};

/// See [`Consensus::leases`].
#[derive(Debug)]
pub(crate) struct Leases(pub(crate) Consensus);

impl Lease for Leases {
    fn acquire<'l>(
        &'l self,
        name: &'l str,
        owner: &'l str,
        ttl: Duration,
    ) -> LeaseFuture<'l, Token> {
        Box::pin(async move {
            let call = Call::Change(Request::Acquire {
                name: name.to_owned(),
                owner: owner.to_owned(),
                ttl,
            });
            // A grant that arrives after its TTL is useless, so the caller should retry instead.
            let within = self.0.timeout.min(ttl);
            match self.0.call_within(call, within).await? {
                Served::Changed(Answer::Granted { token }) => Ok(token),
                other => Err(unexpected(&other).into()),
            }
        })
    }

    fn release<'l>(&'l self, name: &'l str, owner: &'l str, token: Token) -> LeaseFuture<'l, ()> {
        Box::pin(async move {
            let call = Call::Change(Request::Release {
                name: name.to_owned(),
                owner: owner.to_owned(),
                token,
            });
            match self.0.call(call).await? {
                Served::Changed(Answer::Released) => Ok(()),
                other => Err(unexpected(&other).into()),
            }
        })
    }
}
