//! Nodes in a program that `supervisor::run` runs, on loopback.

use std::process::ExitCode;

use tokio::sync::oneshot;
use treewarden_cluster::Node;
use treewarden_cluster::membership::{DownReason, State};
use treewarden_runtime::Failure;
use treewarden_supervisor::{Child, Supervisor, Tree, run};
use treewarden_test_node as test_node;
use treewarden_test_support::{soon, until};

const LEFT: State = State::Down(DownReason::Left);

async fn until_program_is(state: State, observer: &Node) {
    until(&format!("the program's node is {state:?}"), || {
        let member = observer.member("program");
        member.is_some_and(|member| member.state == state)
    })
    .await;
}

/// Runs a program that gets its node from `start_node` and passes it to `keep`. Ends the program
/// once `observer` has seen the node.
async fn run_and_end<K: Send + Sync + 'static>(
    observer: &Node,
    start_node: impl Future<Output = Node>,
    keep: impl FnOnce(Node) -> K,
) {
    let (send_tree, tree) = oneshot::channel::<Tree>();
    let program = run(async {
        let node = start_node.await;
        let system = node.system().clone();
        let kept = keep(node);
        let child = Child::future("work", move || {
            let _owned_by_the_tree = &kept;
            std::future::pending::<()>()
        });

        let supervisor = Supervisor::one_for_one("app").child(child);
        let tree = supervisor.start(&system).await?;
        send_tree.send(tree.clone()).unwrap();
        Ok(tree)
    });
    let operator = async {
        until_program_is(State::Alive, observer).await;
        tree.await.unwrap().shutdown().await;
    };

    let (code, ()) = tokio::join!(program, operator);
    assert_eq!(code, ExitCode::SUCCESS);
}

#[tokio::test]
async fn node_without_a_handle_runs_until_the_end_and_leaves() {
    let observer = test_node::start("observer", &[]).await;
    run_and_end(&observer, test_node::start("program", &[&observer]), drop).await;
    until_program_is(LEFT, &observer).await;
}

#[tokio::test]
async fn node_that_was_started_before_run_leaves() {
    let observer = test_node::start("observer", &[]).await;
    let node = test_node::start("program", &[&observer]).await;
    run_and_end(&observer, async { node }, |node| node).await;
    until_program_is(LEFT, &observer).await;
}

#[tokio::test]
async fn node_leaves_after_a_failed_start() {
    let observer = test_node::start("observer", &[]).await;
    let code = run::<Tree>(async {
        let node = test_node::start("program", &[&observer]).await;
        until("the node has joined", || !node.members().is_empty()).await;
        until_program_is(State::Alive, &observer).await;
        Err(Failure::msg("no database"))
    });

    assert_eq!(code.await, ExitCode::FAILURE);
    until_program_is(LEFT, &observer).await;
}

#[tokio::test]
async fn program_fails_when_its_node_is_declared_down_permanently() {
    let observer = test_node::start("observer", &[]).await;
    let code = run(async {
        let node = test_node::start("program", &[&observer]).await;
        node.joined().await?;
        until_program_is(State::Alive, &observer).await;
        observer.agent().down(&node.id().name).await?;

        let work = Child::future("work", std::future::pending::<()>);
        let supervisor = Supervisor::one_for_one("app").child(work);
        Ok(supervisor.start(node.system()).await?)
    });

    assert_eq!(soon(code).await, ExitCode::FAILURE);
}
