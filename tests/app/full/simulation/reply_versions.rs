//! Replies that contain the entity's state, during a change of its stored type in two steps.

use serde::{Deserialize, Serialize};
use treewarden::app::CallError;
use treewarden::app::prelude::*;
use treewarden::runtime::Failure;
use treewarden::testkit::{TestCluster, TestClusterBuilder};

use crate::app::simulate_small;

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, Stored)]
#[stored(name = "price", version = 1, from(2 = Cents))]
pub(super) struct Euros {
    euros: u64,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, Stored)]
#[stored(name = "price", version = 2, from(1 = Euros))]
pub(super) struct Cents {
    cents: u64,
}

impl From<Cents> for Euros {
    fn from(price: Cents) -> Self {
        let euros = price.cents / 100;
        Self { euros }
    }
}

impl From<Euros> for Cents {
    fn from(price: Euros) -> Self {
        let cents = 100 * price.euros;
        Self { cents }
    }
}

/// It contains a state, and could be mistaken for one of either version.
#[derive(Debug, PartialEq, Serialize, Deserialize)]
pub(super) struct Quote<P> {
    euros: u64,
    cents: u64,
    price: Option<P>,
}

fn quote<P>(price: P) -> Quote<P> {
    Quote {
        euros: 3,
        cents: 50,
        price: Some(price),
    }
}

#[treewarden::entity(name = "prices", key = String)]
impl Euros {
    pub fn raise(&mut self) -> Euros {
        self.euros += 1;
        self.clone()
    }

    pub fn nested(&self) -> Result<(u64, Vec<Option<Euros>>), String> {
        Ok((7, vec![None, Some(self.clone())]))
    }

    pub fn get(&self) -> Euros {
        self.clone()
    }

    pub fn quotes(&self) -> Vec<Quote<Euros>> {
        vec![quote(self.clone())]
    }

    pub fn unrelated(&self) -> bool {
        true
    }
}

#[treewarden::entity(name = "prices", key = u64)]
impl Cents {
    pub fn raise(&mut self) -> Cents {
        self.cents += 100;
        self.clone()
    }

    pub fn nested(&self) -> Result<(u64, Vec<Option<Cents>>), String> {
        Ok((7, vec![None, Some(self.clone())]))
    }

    pub fn get(&self) -> Cents {
        self.clone()
    }

    pub fn quotes(&self) -> Vec<Quote<Cents>> {
        vec![quote(self.clone())]
    }

    pub fn unrelated(&self) -> String {
        String::new()
    }
}

#[derive(Clone)]
pub(super) enum Release {
    First(Entities<Euros>),
    Second(Entities<Cents>),
}

impl Release {
    pub(super) fn first(app: &mut App) -> Result<Self, Failure> {
        Ok(Self::First(app.entities()?))
    }

    pub(super) fn second(app: &mut App) -> Result<Self, Failure> {
        Ok(Self::Second(app.entities()?))
    }

    pub(super) async fn cents(&self, key: u64) -> Result<u64, CallError> {
        Ok(match self {
            Self::First(prices) => 100 * prices.of(key.to_string()).get().await?.euros,
            Self::Second(prices) => prices.of(key).get().await?.cents,
        })
    }
}

#[test]
fn state_in_a_reply_is_converted_to_the_version_of_its_caller() {
    simulate_small(async || {
        let builder = TestClusterBuilder::new(2).cluster_on_postgres("postgres://db");
        let starting = builder.start(Release::first);
        let mut cluster: TestCluster<Release> = starting.await.unwrap();
        cluster.stop(1).await;
        cluster.restart_with(1, Release::second).await.unwrap();
        cluster.ready().await;
        let (Release::First(old), Release::Second(new)) = (cluster.node(0), cluster.node(1)) else {
            panic!("the nodes run other releases");
        };
        for owner in 0..2 {
            let key = (0..1000).find(|&key: &u64| cluster.owner(key) == Some(owner));
            let old = old.of(key.unwrap().to_string());
            let new = new.of(key.unwrap());
            assert_eq!(old.raise().await, Ok(Euros { euros: 1 }));
            assert_eq!(new.raise().await, Ok(Cents { cents: 200 }));
            let euros = vec![None, Some(Euros { euros: 2 })];
            assert_eq!(old.nested().await, Ok(Ok((7, euros))));
            let cents = vec![None, Some(Cents { cents: 200 })];
            assert_eq!(new.nested().await, Ok(Ok((7, cents))));
            assert_eq!(old.quotes().await, Ok(vec![quote(Euros { euros: 2 })]));
            assert_eq!(new.quotes().await, Ok(vec![quote(Cents { cents: 200 })]));
            let errors = [old.unrelated().await.err(), new.unrelated().await.err()];
            assert!(matches!(errors[1 - owner], Some(CallError::BadReply(_))));
        }
    });
}
