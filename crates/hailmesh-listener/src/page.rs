//! Pages that need no node.

use axum::Router;
use axum::extract::Path;
use axum::response::Response;
use axum::routing::get;
use hailmesh_api::app_file;
use tokio::net::TcpListener;

use crate::local_names::require_local_host;

/// Serves a file of the app and what it asks for, on this machine only. Returns the address.
pub async fn serve(file: &'static str, data: Router) -> std::io::Result<String> {
    let listener = TcpListener::bind("127.0.0.1:0").await?;
    let url = format!("http://{}", listener.local_addr()?);
    let routes = data
        .route("/", get(async move || app_file(file)))
        .route("/app/{*path}", get(async |Path(path): Path<String>| -> Response { app_file(&path) }));
    tokio::spawn(async move { axum::serve(listener, require_local_host(routes)).await });
    Ok(url)
}
