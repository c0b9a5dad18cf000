//! A release that does not know a stored field does not erase it.

use treewarden::app::Snapshots;
use treewarden::runtime::AskError;

use super::*;

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, Stored)]
#[stored(name = "user", version = 1)]
struct User {
    visits: u64,
    phone: Option<String>,
    addresses: Vec<Address>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct Address {
    street: String,
    floor: Option<u8>,
}

#[treewarden::entity(name = "users", key = u64)]
impl User {
    pub fn set(&mut self, user: User) {
        *self = user;
    }

    pub fn add_address(&mut self, address: Address) {
        self.addresses.push(address);
    }

    pub fn add_later(&self, cx: &mut Context<Self>, address: Address) {
        cx.timer("add", HOUR, cx.myself().add_address(address));
    }

    pub fn get(&self) -> User {
        self.clone()
    }
}

/// It has renamed `phone`, and does not know `floor`.
#[derive(Clone, Default, Serialize, Deserialize, Stored)]
#[stored(name = "user", version = 1)]
struct OtherUser {
    visits: u64,
    telephone: Option<String>,
    addresses: Vec<Street>,
}

#[derive(Clone, Serialize, Deserialize)]
struct Street {
    street: String,
}

#[treewarden::entity(name = "users", key = u64)]
impl OtherUser {
    pub fn visit(&mut self) -> u64 {
        self.visits += 1;
        self.visits
    }

    pub fn add_address(&mut self, address: Street) {
        self.addresses.push(address);
    }

    pub fn rename_street(&mut self, street: String) {
        self.addresses[0].street = street;
    }

    pub fn close(&mut self, cx: &mut Context<Self>) {
        self.addresses.clear();
        cx.delete();
    }
}

fn registered(visits: u64) -> User {
    let address = Address {
        street: "Elm".into(),
        floor: Some(3),
    };
    User {
        visits,
        phone: Some("+1 555 0100".into()),
        addresses: vec![address],
    }
}

/// Stores a user, runs `commands` in the other release, and returns the user after a rollback.
async fn after_other_release(commands: impl AsyncFn(OtherUserClient)) -> User {
    let mut cluster = Cluster::start(1, release::<User>).await.unwrap();
    let user = entities::<User>(&cluster).of(7);
    user.set(registered(0)).await.unwrap();

    deploy(&mut cluster, release::<OtherUser>).await.unwrap();
    commands(entities::<OtherUser>(&cluster).of(7)).await;

    deploy(&mut cluster, release::<User>).await.unwrap();
    entities::<User>(&cluster).of(7).get().await.unwrap()
}

#[test]
fn unknown_fields_survive_writes() {
    simulate_days(async || {
        let user = after_other_release(async |user| {
            assert_eq!(user.visit().await, Ok(1));
            assert_eq!(user.visit().await, Ok(2));
        });
        assert_eq!(user.await, registered(2));
    });
}

#[test]
fn write_that_would_lose_an_unknown_field_is_refused() {
    simulate_days(async || {
        let user = after_other_release(async |user| {
            let renamed = user.rename_street("Oak".into()).await;
            assert_eq!(renamed, Err(AskError::NotEncoded.into()));
            assert_eq!(user.visit().await, Ok(1));
        });
        assert_eq!(user.await, registered(1));
    });
}

#[test]
fn unknown_fields_are_deleted_with_their_entity() {
    simulate_days(async || {
        let user = after_other_release(async |user| {
            user.close().await.unwrap();
            assert_eq!(user.visit().await, Ok(1));
        });
        let expected = User {
            visits: 1,
            ..User::default()
        };
        assert_eq!(user.await, expected);
    });
}

#[test]
fn stored_command_waits_for_a_release_that_knows_its_fields() {
    simulate_days(async || {
        let mut cluster = Cluster::start(1, release::<User>).await.unwrap();
        let address = registered(0).addresses.remove(0);
        let user = entities::<User>(&cluster).of(7);
        user.add_later(address.clone()).await.unwrap();

        deploy(&mut cluster, release::<OtherUser>).await.unwrap();
        cluster.advance(2 * HOUR).await;
        let problems = health(&cluster);

        deploy(&mut cluster, release::<User>).await.unwrap();
        sleep(MINUTE).await;
        let user = entities::<User>(&cluster).of(7).get().await.unwrap();
        assert_eq!(user.addresses, [address]);
        assert!(problems.contains("floor"), "{problems}");
    });
}

/// Defines a release of a parcel whose two ends have these fields.
macro_rules! parcels {
    ($type:ident, $end:ident, $($field:ident),+) => {
        #[derive(Clone, Default, Serialize, Deserialize)]
        struct $end {
            $(#[serde(default)] $field: u64,)+
        }

        #[derive(Clone, Default, Serialize, Deserialize, Stored)]
        #[stored(name = "parcel", version = 1)]
        struct $type {
            from: $end,
            to: $end,
        }

        #[treewarden::entity(name = "parcels", key = u64)]
        impl $type {
            pub fn set_from(&mut self, number: u64) {
                self.from = $end { $($field: number,)+ };
            }

            pub fn set_to(&mut self, number: u64) {
                self.to = $end { $($field: number,)+ };
            }

            pub fn send_back(&mut self) {
                std::mem::swap(&mut self.from, &mut self.to);
            }

            pub fn numbers(&self) -> Vec<u64> {
                vec![$(self.from.$field,)+ $(self.to.$field,)+]
            }
        }
    };
}

parcels!(Parcel, End, street, floor);
parcels!(EarlierParcel, EarlierEnd, street);

#[test]
fn each_write_is_compared_with_the_previous_one() {
    simulate_days(async || {
        let mut cluster = Cluster::start(1, release::<Parcel>).await.unwrap();
        let parcel = entities::<Parcel>(&cluster).of(1);
        parcel.set_from(1).await.unwrap();
        parcel.set_to(2).await.unwrap();

        let earlier = release::<EarlierParcel>;
        deploy(&mut cluster, earlier).await.unwrap();
        let parcel = entities::<EarlierParcel>(&cluster).of(1);
        parcel.set_from(3).await.unwrap();
        parcel.set_to(4).await.unwrap();
        assert_eq!(parcel.send_back().await, Err(AskError::NotEncoded.into()));

        deploy(&mut cluster, release::<Parcel>).await.unwrap();
        let numbers = entities::<Parcel>(&cluster).of(1).numbers().await;
        assert_eq!(numbers, Ok(vec![3, 1, 4, 2]));
    });
}

/// A release whose view has the state of each user.
fn with_view<E: DurableEntity<Event = E> + Stored + Clone>(
    app: &mut App,
) -> Result<Handles, Failure> {
    let users = app.entities::<E>()?;
    let view = app.view(&users, "all", |row, _, user: &E| *row = Some(user.clone()))?;
    Ok(Box::new((users, view)))
}

#[test]
fn row_of_a_view_keeps_its_unknown_fields() {
    type Users<E> = (Entities<E>, View<E, E>);
    simulate_days(async || {
        let mut cluster = Cluster::start(1, with_view::<User>).await.unwrap();
        let (users, view) = handles::<Users<User>>(&cluster);
        users.of(7).set(registered(0)).await.unwrap();
        view.caught_up().await.unwrap();

        deploy(&mut cluster, with_view::<OtherUser>).await.unwrap();
        let (users, view) = handles::<Users<OtherUser>>(&cluster);
        users.of(7).visit().await.unwrap();
        view.caught_up().await.unwrap();

        deploy(&mut cluster, with_view::<User>).await.unwrap();
        let (_, view) = handles::<Users<User>>(&cluster);
        view.caught_up().await.unwrap();
        assert_eq!(view.get(7).await.unwrap(), Some(registered(1)));
    });
}

/// Defines a release of a till whose events and snapshots have these fields.
macro_rules! tills {
    ($type:ident, $event:ident, $($field:ident),+) => {
        #[derive(Serialize, Deserialize, Stored)]
        #[stored(name = "sale", version = 1)]
        struct $event {
            $(#[serde(default)] $field: u64,)+
        }

        #[derive(Clone, Default, Serialize, Deserialize, Stored)]
        #[stored(name = "till", version = 1)]
        struct $type {
            $(#[serde(default)] $field: u64,)+
        }

        #[treewarden::entity(
            name = "tills",
            key = u64,
            event = $event,
            snapshots = Snapshots::every(2).delete_events()
        )]
        impl $type {
            fn apply(&mut self, event: &$event) {
                $(self.$field += event.$field;)+
            }

            pub fn sell(&self, cx: &mut Context<Self>) {
                cx.persist($event { $($field: 1,)+ });
            }

            pub fn totals(&self) -> Vec<u64> {
                vec![$(self.$field),+]
            }
        }
    };
}

tills!(Till, Sale, cents, tips);
tills!(EarlierTill, EarlierSale, cents);

#[test]
fn snapshots_do_not_replace_the_only_copy_of_an_unknown_field() {
    // After one sale, only an event has the field. After six, only the snapshots have it.
    for sales in [1, 6] {
        simulate_days(async || {
            let mut cluster = Cluster::start(1, release::<Till>).await.unwrap();
            for _ in 0..sales {
                entities::<Till>(&cluster).of(1).sell().await.unwrap();
                sleep(SECOND).await;
            }

            deploy(&mut cluster, release::<EarlierTill>).await.unwrap();
            for _ in 0..8 {
                let till = entities::<EarlierTill>(&cluster).of(1);
                till.sell().await.unwrap();
                sleep(SECOND).await;
            }

            deploy(&mut cluster, release::<Till>).await.unwrap();
            let totals = entities::<Till>(&cluster).of(1).totals().await;
            assert_eq!(totals, Ok(vec![sales + 8, sales]));
        });
    }
}
