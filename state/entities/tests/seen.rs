//! The information about entities that operators can get.

use treewarden_entities::Kind;
use treewarden_runtime::{ActionOrder, System};
use treewarden_supervisor::Supervisor;

use crate::common::{Log, Puppet, kind, puppets};

#[tokio::test(start_paused = true)]
async fn operator_can_locate_a_key_and_see_its_state() {
    let puppets = puppets(|kind| kind.hosts(4)).await;
    let _held = puppets.hold(1).await;
    puppets.note(1, 0).await;
    puppets.count(2).await;
    let find = async |key: &str| {
        let actions = puppets.system.actions().all();
        let find = actions.iter().find(|action| action.verb == "find").unwrap();
        assert_eq!(&*find.path, "entities/puppets");
        find.act(ActionOrder::by("eve").value(key)).await
    };
    // The host follows from the hash of `1u32`.
    let found = find("1").await.unwrap();
    let expected = "/app/puppets/1: in /app/puppets/2; waiting in a handler, 1 queued";
    assert_eq!(found, expected);
    assert!(find("2").await.unwrap().ends_with("; idle"));
    assert!(find("3").await.unwrap().ends_with("; asleep"));
    let error = find("alice").await.unwrap_err().to_string();
    assert_eq!(error, "\"alice\" is not a valid key of puppets");
    assert_eq!(puppets.figure("entities_awake"), 2.0, "nobody was woken");
}

#[tokio::test(start_paused = true)]
async fn hot_key_is_reported() {
    let puppets = puppets(|kind| kind).await;
    for number in 0..10_000 {
        let key = if number % 2 == 0 { 7 } else { 100 + number };
        puppets.note(key, 0).await;
    }
    let busiest = puppets.entities.busiest().await;
    assert_eq!((busiest[0].key, busiest.len()), (7, 1));
    assert!((0.4..0.6).contains(&busiest[0].share), "{busiest:?}");
    let actions = puppets.system.actions().all();
    let show = actions.iter().find(|action| action.verb == "show");
    let said = show.unwrap().act(ActionOrder::by("eve")).await.unwrap();
    assert!(
        said.starts_with("5001 active") && said.contains("busiest: 7 ("),
        "{said}"
    );
}

#[tokio::test]
async fn invalid_setting_is_named_when_the_tree_starts() {
    type Set = fn(Kind<Puppet>) -> Kind<Puppet>;
    let system = System::new("test");
    let wrong: [(&str, Set); 3] = [
        ("hosts must be a power of two", |kind| kind.hosts(3)),
        ("queue must be at least 1", |kind| kind.queue(0)),
        ("awake_max must be at least 1", |kind| kind.active_max(0)),
    ];
    for (expected, set) in wrong {
        let (_, child) = set(kind(&Log::default(), 0)).child();
        let tree = Supervisor::one_for_one("app").child(child);
        let error = tree.start(&system).await.expect_err("it makes no sense");
        assert!(format!("{error:?}{error}").contains(expected), "{error}");
    }
}
