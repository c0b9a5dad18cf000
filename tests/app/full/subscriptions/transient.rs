//! Transient state and presence.

use tokio::time::sleep;
use treewarden::app::Presence;

use super::{IDLE, SECOND, lot, metric, start};
use crate::app::simulate_small;

#[test]
fn transient_state_lasts_for_the_activation_and_writes_nothing() {
    simulate_small(async || {
        let app = start(1).await;
        let lot = lot(&app, 0);
        let auctions = &app.node(0).auctions;
        let appends = || metric(app.system(0), "store_appends_total", "app");
        let holders = || metric(app.system(0), "app_transient_states", "auctions");
        assert_eq!(auctions.of("other").visit().await, Ok(1));
        assert_eq!(lot.visit().await, Ok(1));
        sleep(SECOND).await;
        let before = appends();
        assert_eq!(lot.here("ann").await.unwrap(), ["ann"]);
        assert_eq!(lot.visit().await, Ok(2));
        assert_eq!((appends(), holders()), (before, 2));
        lot.bid(1, 0).await.unwrap();
        assert_eq!(lot.visit().await, Ok(3));

        lot.bid_and_fail().await.unwrap_err();
        assert_eq!(lot.visit().await, Ok(4));
        lot.visit_and_fail().await.unwrap_err();
        assert_eq!(lot.visit().await, Ok(1));
        auctions.delete("lot").await.unwrap();
        assert_eq!(lot.visit().await, Ok(1));
        sleep(3 * IDLE).await;
        assert_eq!(holders(), 0);
        assert_eq!(lot.visit().await, Ok(1));
    });
}

#[tokio::test(start_paused = true)]
async fn presence_is_bounded_and_its_members_expire() {
    let mut presence = Presence::default();
    assert!((0..10_000).all(|member| presence.touch(member, 2 * SECOND)));
    sleep(SECOND).await;
    assert!(!presence.touch(-1, SECOND));
    assert!(presence.touch(7, 2 * SECOND) && presence.touch(8, 2 * SECOND));
    presence.leave(&8);
    sleep(SECOND).await;
    assert!(presence.members().eq(&[7]));
    assert!(presence.touch(-1, SECOND) && presence.touch(-2, SECOND));
}
