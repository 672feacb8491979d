//! The resources without a socket and without files, as a browser has them.

use std::sync::Arc;

use axum::body::{Body, to_bytes};
use axum::http::Request;
use hailmesh_account::{Account, AccountSetup, MemoryStorage};
use hailmesh_api::{Embedded, Token};
use hailmesh_node::config::{RiderSettings, Settings};
use hailmesh_node::market::Role;
use hailmesh_node::{Node, NodeConfig};
use serde_json::{Value, json};
use tokio_util::sync::CancellationToken;
use tower::ServiceExt as _;

const HOST: &str = "app.test";

async fn me(api: &Embedded, token: &Token, method: &str, body: Body) -> (u16, Value) {
    let request = Request::builder()
        .method(method)
        .uri("/v1/me")
        .header("host", HOST)
        .header("authorization", format!("Bearer {}", token.expose()))
        .header("content-type", "application/json");
    let response = api.router().oneshot(request.body(body).unwrap()).await.unwrap();
    let status = response.status().as_u16();
    (status, serde_json::from_slice(&to_bytes(response.into_body(), usize::MAX).await.unwrap()).unwrap())
}

#[tokio::test]
async fn an_api_in_the_process_checks_tokens_and_saves_to_the_given_storage() {
    let mut settings = Settings::default();
    settings.network.listen = vec!["/ip4/127.0.0.1/tcp/0".into()];
    settings.network.mdns = false;
    settings.store.url = Some("memory".into());
    let (node, _task) =
        Node::start(NodeConfig::ephemeral(Some(Role::Rider), settings).unwrap()).await.unwrap();
    let (token, storage) = (Token::random().unwrap(), Arc::new(MemoryStorage::default()));
    let start = || {
        let mut setup = AccountSetup::default();
        setup.storage = Some(storage.clone());
        let account = Account::start(node.clone(), setup, CancellationToken::new());
        Embedded::new(account, token.clone(), HOST, RiderSettings::default())
    };

    let first = start();
    assert_eq!(me(&first, &Token::random().unwrap(), "GET", Body::empty()).await.0, 401);
    assert_eq!(me(&first, &token, "PUT", json!({ "name": "Ana" }).to_string().into()).await.0, 200);
    assert_eq!(me(&start(), &token, "GET", Body::empty()).await.1["name"], "Ana");
    assert!(first.replace_token(Token::random().unwrap()));
    assert_eq!(me(&first, &token, "GET", Body::empty()).await.0, 401);
    node.shutdown().await;
}
