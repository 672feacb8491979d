//! The superseded names still work.
#![expect(deprecated, reason = "released programs use them")]

use hailmesh_node::NodeError;
use hailmesh_node::market::{Answer, Command, CommandError};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_node_takes_commands_and_gives_events() {
    let home = tempfile::tempdir().unwrap();
    let (driver, _task) = crate::ride::start_driver("compat", home.path()).await;
    assert_eq!(
        driver.events(Some(0)).next().await.unwrap(),
        driver.updates(Some(0)).next().await.unwrap().item
    );
    assert_eq!(driver.command(Command::GoOffline).await, Ok(Answer::Done));
    let refused = driver.command(Command::SharePosition(true)).await;
    assert!(matches!(refused, Err(NodeError::Command(CommandError::WrongRole(_)))));
    driver.shutdown().await;
}
