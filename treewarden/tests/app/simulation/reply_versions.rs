//! Replies that contain the entity's state, during a change of its stored type in two steps.

use serde::{Deserialize, Serialize};
use treewarden::app::CallError;
use treewarden::app::prelude::*;
use treewarden::testkit::{TestCluster, TestClusterBuilder};

use crate::app::simulate_small;

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, Stored)]
#[stored(name = "price", version = 1, from(2 = Cents))]
struct Euros {
    euros: u64,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, Stored)]
#[stored(name = "price", version = 2, from(1 = Euros))]
struct Cents {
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

#[treewarden::entity(name = "prices", key = u64)]
impl Euros {
    pub fn raise(&mut self) -> Euros {
        self.euros += 1;
        self.clone()
    }

    pub fn nested(&self) -> Result<(u64, Vec<Option<Euros>>), String> {
        Ok((7, vec![None, Some(self.clone())]))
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

    pub fn unrelated(&self) -> String {
        String::new()
    }
}

enum Release {
    First(Entities<Euros>),
    Second(Entities<Cents>),
}

#[test]
fn state_in_a_reply_is_converted_to_the_version_of_its_caller() {
    simulate_small(async || {
        let builder = TestClusterBuilder::new(2).cluster_on_postgres("postgres://db");
        let starting = builder.start(|app| Ok(Release::First(app.entities()?)));
        let mut cluster: TestCluster<Release> = starting.await.unwrap();
        cluster.stop(1).await;
        let second = |app: &mut App| Ok(Release::Second(app.entities()?));
        cluster.restart_with(1, second).await.unwrap();
        cluster.ready().await;
        let (Release::First(old), Release::Second(new)) = (cluster.node(0), cluster.node(1)) else {
            panic!("the nodes run other releases");
        };
        for owner in 0..2 {
            let key = (0..1000).find(|&key: &u64| cluster.owner(key) == Some(owner));
            let old = old.of(key.unwrap());
            let new = new.of(key.unwrap());
            assert_eq!(old.raise().await, Ok(Euros { euros: 1 }));
            assert_eq!(new.raise().await, Ok(Cents { cents: 200 }));
            let euros = vec![None, Some(Euros { euros: 2 })];
            assert_eq!(old.nested().await, Ok(Ok((7, euros))));
            let cents = vec![None, Some(Cents { cents: 200 })];
            assert_eq!(new.nested().await, Ok(Ok((7, cents))));
            let errors = [old.unrelated().await.err(), new.unrelated().await.err()];
            assert!(matches!(errors[1 - owner], Some(CallError::BadReply(_))));
        }
    });
}
