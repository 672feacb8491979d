//! A journal behind PgBouncer, and what an address says about TLS.

use std::assert_matches;

use hailmesh_store::{Error, Options, Store, StoreUrl, Tls};
use sqlx::postgres::PgConnectOptions;
use sqlx::{ConnectOptions, Connection};

use crate::place::Place;
use crate::postgres::place;
use crate::sample::life;
use crate::server::Server;

#[tokio::test]
#[cfg_attr(lacks = "pgbouncer", ignore = "needs initdb, postgres and pgbouncer")]
async fn only_session_pooling_is_accepted() {
    let server = &Server::private().await;
    // PgBouncer hands out the session that was used last, or all of them in turn.
    for round_robin in [false, true] {
        let pooler = server.pooler(round_robin);
        let behind = |pool| Place::Postgres(pooler.url(pool), place(server, 300).identity());
        fill(&pooler.url("transaction")).await;
        for pool in ["transaction", "statement"] {
            let place = behind(pool);
            let inspected = Store::inspect(&place.url(), None, Options::default()).await;
            for error in [place.try_open().await.err(), inspected.err()] {
                let error = error.expect("refused").to_string();
                assert!(error.contains("use session pooling"), "{pool}: {error}");
            }
        }
        if !round_robin {
            let place = behind("session");
            let store = place.open().await;
            store.append_all(&life(1)).await.expect("stored");
            assert_matches!(place.try_open().await, Err(Error::InUse { .. }));
            let records = store.load().await;
            let store = place.reopen(store).await;
            assert_eq!(store.load().await, records);
            store.close().await;
        }
    }
}

/// Leaves two idle sessions in a pool, so that its order matters.
async fn fill(url: &str) {
    let options: PgConnectOptions = url.parse().expect("an address");
    let mut clients = Vec::new();
    for _ in 0..2 {
        let mut client = options.clone().extra_float_digits(None).connect().await.expect("connected");
        sqlx::raw_sql("BEGIN").execute(&mut client).await.expect("begun");
        clients.push(client);
    }
    for mut client in clients {
        sqlx::raw_sql("COMMIT").execute(&mut client).await.expect("ended");
        client.close().await.expect("closed");
    }
}

#[test]
fn a_server_beyond_loopback_or_with_a_named_issuer_is_verified() {
    for (address, tls) in [
        ("postgres://db.example/d?sslmode=allow", Some(Tls::Off)),
        ("postgres://db.example/d?sslmode=prefer", Some(Tls::Optional)),
        ("postgres://db.example/d", Some(Tls::Verified)),
        ("postgres://192.0.2.1/d", Some(Tls::Verified)),
        ("postgres://localhost/d?host=db.example", Some(Tls::Verified)),
        ("postgres://localhost/d?hostaddr=192.0.2.1", Some(Tls::Verified)),
        ("postgres://localhost/d", Some(Tls::Optional)),
        ("postgres://127.0.0.1/d", Some(Tls::Optional)),
        ("postgres://[::1]/d", Some(Tls::Optional)),
        ("postgres://localhost/d?sslrootcert=ca.pem", Some(Tls::Verified)),
        ("postgres://db.example/d?sslmode=disable", Some(Tls::Off)),
        ("postgres://db.example/d?sslmode=disable&sslrootcert=ca.pem", None),
        ("postgres://db.example/d?sslmode=require", Some(Tls::Unverified)),
        ("postgres://db.example/d?sslmode=require&sslrootcert=ca.pem", Some(Tls::Verified)),
        ("postgres://db.example/d?sslmode=verify-ca", Some(Tls::IssuerVerified)),
        ("postgres://db.example/d?sslmode=verify-full", Some(Tls::Verified)),
        ("postgres://localhost/d?host=/run/postgresql", None),
        ("sqlite:x.db", None),
    ] {
        assert_eq!(address.parse::<StoreUrl>().expect("an address").tls(), tls, "{address}");
    }
}
