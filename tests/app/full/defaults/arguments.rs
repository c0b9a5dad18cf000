//! An argument arrives with the value that its caller has passed.

use super::*;

/// Defines a release whose command `bill` has this default.
macro_rules! plans {
    ($type:ident, $default:literal) => {
        #[derive(Clone, Default, Serialize, Deserialize, Stored)]
        #[stored(name = "plan", version = 1)]
        struct $type(u64);

        #[treewarden::entity(name = "plans", key = u64)]
        impl $type {
            pub fn subscribe(&self, cx: &mut Context<Self>, cents: u64) {
                cx.timer("bill", HOUR, cx.myself().bill(cents));
            }

            pub fn bill(&mut self, #[command(default = $default)] cents: u64) {
                self.0 += cents;
            }

            pub fn billed(&self) -> u64 {
                self.0
            }
        }
    };
}

plans!(Plan, 500);
plans!(DearerPlan, 900);

/// Its timer has the bytes that release 0.1.7 stored for an argument that equals its default.
#[derive(Clone, Default, Serialize, Deserialize, Stored)]
#[stored(name = "plan", version = 1)]
struct FlatPlan(u64);

#[treewarden::entity(name = "plans", key = u64)]
impl FlatPlan {
    pub fn subscribe(&self, cx: &mut Context<Self>) {
        cx.timer("bill", HOUR, cx.myself().bill());
    }

    pub fn bill(&self) {}
}

#[test]
fn stored_argument_keeps_its_value_when_its_default_changes() {
    simulate_days(async || {
        let mut cluster = Cluster::start(1, release::<Plan>).await.unwrap();
        let plan = entities::<Plan>(&cluster).of(1);
        plan.subscribe(500).await.unwrap();

        deploy(&mut cluster, release::<DearerPlan>).await.unwrap();
        cluster.advance(2 * HOUR).await;
        let plan = entities::<DearerPlan>(&cluster).of(1);
        assert_eq!(plan.billed().await, Ok(500));
    });
}

#[test]
fn pending_command_without_an_argument_gets_the_default() {
    simulate_days(async || {
        let mut cluster = Cluster::start(1, release::<FlatPlan>).await.unwrap();
        let plan = entities::<FlatPlan>(&cluster).of(1);
        plan.subscribe().await.unwrap();

        deploy(&mut cluster, release::<Plan>).await.unwrap();
        cluster.advance(2 * HOUR).await;
        assert_eq!(entities::<Plan>(&cluster).of(1).billed().await, Ok(500));
    });
}
