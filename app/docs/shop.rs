// The app of the examples in the API documentation. It needs no feature of `treewarden-app`.

use std::pin::Pin;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use treewarden_app::{
    ActivityContext, ActivityError, App, AppConfig, BulkCounts, Context, Entities, Outcome, Stored,
    View,
};
use treewarden_runtime::{Failure, System};
use treewarden_supervisor::Supervisor;

/// The paths that generated code uses. The real facade depends on `treewarden-app`.
mod facade {
    pub(crate) use treewarden_app as app;
    pub(crate) use treewarden_persistence as persistence;
    pub(crate) use treewarden_runtime as runtime;

    pub(crate) mod __private {
        pub(crate) use ::serde;
    }
}

#[derive(Clone, Default, Serialize, Deserialize, Stored)]
#[stored(name = "stock", version = 1, crate = facade)]
pub struct Stock {
    pub count: u64,
}

#[treewarden_macros::entity(name = "stock", key = String, crate = facade)]
impl Stock {
    pub fn add(&mut self, amount: u64) -> u64 {
        self.count += amount;
        self.count
    }

    pub fn take(&mut self, amount: u64) {
        self.count = self.count.saturating_sub(amount);
    }

    pub fn reserve(&mut self, amount: u64) -> bool {
        let is_available = amount <= self.count;
        if is_available {
            self.count -= amount;
        }
        is_available
    }

    pub fn count(&self) -> u64 {
        self.count
    }
}

#[derive(Debug, PartialEq, Serialize, Deserialize, Stored)]
#[stored(name = "order", version = 1, crate = facade)]
pub enum OrderEvent {
    Placed { cents: u64 },
    Reserved { outcome: Outcome<bool> },
    Charged { outcome: Outcome<String> },
    Sampled { products: u64 },
    Reminded,
    Expired,
}

#[derive(Clone, Default, Serialize, Deserialize)]
pub struct Order {
    pub cents: u64,
    pub reservation: Option<Outcome<bool>>,
    pub payment: Option<Outcome<String>>,
    pub samples: Option<u64>,
    pub reminders: u64,
    pub is_expired: bool,
}

/// The body of `Order::place`. An example supplies its own, so it needs no new entity type.
pub type Place = fn(&mut Context<Order>);

#[treewarden_macros::entity(name = "orders", key = u64, event = OrderEvent, crate = facade)]
impl Order {
    fn apply(&mut self, event: &OrderEvent) {
        match event {
            OrderEvent::Placed { cents } => self.cents = *cents,
            OrderEvent::Reserved { outcome } => self.reservation = Some(outcome.clone()),
            OrderEvent::Charged { outcome } => self.payment = Some(outcome.clone()),
            OrderEvent::Sampled { products } => self.samples = Some(*products),
            OrderEvent::Reminded => self.reminders += 1,
            OrderEvent::Expired => self.is_expired = true,
        }
    }

    pub fn place(&self, cx: &mut Context<Self>) {
        let place = *cx.resource::<Place>();
        place(cx);
    }

    pub fn reserved(&self, cx: &mut Context<Self>, outcome: Outcome<bool>) {
        cx.persist(OrderEvent::Reserved { outcome });
    }

    pub fn charged(&self, cx: &mut Context<Self>, outcome: Outcome<String>) {
        cx.persist(OrderEvent::Charged { outcome });
    }

    pub fn sampled(&self, cx: &mut Context<Self>, outcome: Outcome<BulkCounts>) {
        let products = outcome.into_result().map_or(0, |counts| counts.handled);
        cx.persist(OrderEvent::Sampled { products });
    }

    pub fn remind(&self, cx: &mut Context<Self>) {
        cx.persist(OrderEvent::Reminded);
    }

    pub fn expire(&self, cx: &mut Context<Self>) {
        cx.persist(OrderEvent::Expired);
    }

    pub fn get(&self) -> Order {
        self.clone()
    }
}

/// The default body of `Order::place`.
pub fn place_order(cx: &mut Context<Order>) {
    cx.persist(OrderEvent::Placed { cents: 500 });
    cx.timer("expire", Duration::from_hours(24), cx.myself().expire());
}

pub async fn charge_card(_cx: ActivityContext, cents: u64) -> Result<String, ActivityError> {
    Ok(format!("paid {cents}"))
}

#[derive(Debug, PartialEq, Serialize, Deserialize, Stored)]
#[stored(name = "level", version = 1, crate = facade)]
pub struct Level {
    pub count: u64,
}

#[derive(Serialize, Deserialize, Stored)]
#[stored(name = "receipt", version = 1, crate = facade)]
pub struct Receipt {
    pub order: u64,
}

#[derive(Clone)]
pub struct Shop {
    pub stock: Entities<Stock>,
    pub orders: Entities<Order>,
    pub levels: View<Stock, Level>,
}

impl Shop {
    pub fn new(app: &mut App) -> Result<Self, Failure> {
        app.provide::<Place>(place_order);
        app.activity("charge", charge_card)?;
        let stock = app.entities::<Stock>()?;
        let orders = app.entities::<Order>()?;

        let levels = app.view(&stock, "levels", |row, _item, state| {
            *row = Some(Level { count: state.count });
        })?;
        Ok(Self {
            stock,
            orders,
            levels,
        })
    }
}

/// The box keeps tokio's generic code out of each example.
pub type Example = Pin<Box<dyn Future<Output = Result<(), Failure>>>>;

/// Runs an example with a shop that has started.
pub fn run_shop(place: Place, example: fn(Shop) -> Example) {
    run(async |mut app| {
        let shop = Shop::new(&mut app)?;
        app.provide(place);
        start(app).await?;
        example(shop).await
    });
}

/// Runs an example with an empty app that has not started.
pub fn run_app(place: Place, example: fn(App) -> Example) {
    run(async |mut app| {
        app.provide(place);
        example(app).await
    });
}

/// Starts an app, which then runs until its system shuts down.
pub async fn start(app: App) -> Result<(), Failure> {
    let system = app.system().clone();
    let supervisor = Supervisor::one_for_one("service").child(app.child());
    let _tree = supervisor.start(&system).await?;
    Ok(())
}

fn run(example: impl AsyncFnOnce(App) -> Result<(), Failure>) {
    let dir = tempfile::tempdir().unwrap();
    let config = AppConfig::new("shop")
        .data_dir(dir.path())
        .disk_reserve_mib(0);

    tokio::runtime::Runtime::new().unwrap().block_on(async {
        let system = System::new("demo");
        let app = App::open(&system, config).await.unwrap();
        let result = tokio::time::timeout(Duration::from_secs(60), example(app)).await;
        system.shutdown().await;
        result.expect("the example hangs").unwrap();
    });
}
