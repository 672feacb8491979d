//! What the worker gives the node: a home in IndexedDB (`web/home.js`), the time of its site
//! (`web/clock.js`), and a way to answer the page.

use std::io;
use std::time::Duration;

use futures::future::BoxFuture;
use hailmesh_account::Storage;
use hailmesh_store::{Change, Error, KeyValue, Reply};
use js_sys::{Array, Promise, Uint8Array};
use send_wrapper::SendWrapper;
use wasm_bindgen::prelude::{JsCast as _, JsValue, wasm_bindgen};

#[wasm_bindgen]
extern "C" {
    /// Milliseconds since 1970.
    #[wasm_bindgen(js_name = hailmeshNow)]
    fn site_ms() -> f64;

    /// The stored data of one node.
    #[derive(Debug, Clone)]
    pub type Home;
    #[wasm_bindgen(method, catch, js_name = readJournal)]
    async fn read_journal(this: &Home) -> Result<JsValue, JsValue>;
    #[wasm_bindgen(method, catch, js_name = writeJournal)]
    async fn write_journal(this: &Home, changes: Array) -> Result<JsValue, JsValue>;
    #[wasm_bindgen(method, js_name = readDocument)]
    fn read_document(this: &Home, name: &str) -> Option<Vec<u8>>;
    #[wasm_bindgen(method, js_name = writeDocument)]
    fn write_document(this: &Home, name: &str, bytes: Uint8Array);
    #[wasm_bindgen(method, catch, js_name = documentsWritten)]
    async fn documents_written(this: &Home) -> Result<JsValue, JsValue>;

    /// Takes the answer to one request.
    #[derive(Debug)]
    pub type Answer;
    #[wasm_bindgen(method)]
    pub(crate) fn head(this: &Answer, status: u16, headers: Vec<String>);
    #[wasm_bindgen(method)]
    pub(crate) fn piece(this: &Answer, bytes: Uint8Array);
    #[wasm_bindgen(method, getter)]
    pub(crate) fn cancelled(this: &Answer) -> Promise;
}

/// The time since 1970 by the site's clock.
pub(crate) fn site_time() -> Duration {
    Duration::try_from_secs_f64(site_ms() / 1_000.0).unwrap_or_default()
}

pub(crate) struct Journal(SendWrapper<Home>);

impl Journal {
    pub(crate) fn of(home: Home) -> Self {
        Self(SendWrapper::new(home))
    }
}

impl KeyValue for Journal {
    fn read(&self) -> Reply<'_, Vec<(String, Vec<u8>)>> {
        let row = |pair: JsValue| {
            let pair: Array = pair.unchecked_into();
            (pair.get(0).as_string().unwrap_or_default(), Uint8Array::new(&pair.get(1)).to_vec())
        };
        Box::pin(SendWrapper::new(async move {
            let rows: Array = self.0.read_journal().await.map_err(failure)?.unchecked_into();
            Ok(rows.iter().map(row).collect())
        }))
    }

    fn write(&self, changes: Vec<Change>) -> Reply<'_, ()> {
        let pair = |(name, value): Change| {
            Array::of2(
                &name.into(),
                &value.map_or(JsValue::NULL, |bytes| Uint8Array::from(&bytes[..]).into()),
            )
        };
        Box::pin(SendWrapper::new(async move {
            self.0.write_journal(changes.into_iter().map(pair).collect()).await.map(drop).map_err(failure)
        }))
    }
}

fn failure(error: JsValue) -> Error {
    let (what, error) = ("the browser's storage".to_owned(), error.unchecked_into::<js_sys::Error>());
    match String::from(error.name()).as_str() {
        "TakenOver" => Error::InUse { what },
        "QuotaExceededError" => Error::Unavailable { what, detail: "it is full".to_owned() },
        _ => Error::Unavailable { what, detail: error.to_string().into() },
    }
}

/// The user's documents. The worker holds back the answer to a request until they are written.
#[derive(Debug)]
pub(crate) struct Documents(SendWrapper<Home>);

impl Documents {
    pub(crate) fn of(home: Home) -> Self {
        Self(SendWrapper::new(home))
    }
}

impl Storage for Documents {
    fn read(&self, name: &str) -> io::Result<Option<Vec<u8>>> {
        Ok(self.0.read_document(name))
    }

    fn write(&self, name: &str, bytes: &[u8]) -> io::Result<()> {
        self.0.write_document(name, Uint8Array::from(bytes));
        Ok(())
    }

    fn flush(&self) -> BoxFuture<'_, io::Result<()>> {
        Box::pin(SendWrapper::new(async move {
            self.0
                .documents_written()
                .await
                .map(drop)
                .map_err(|error| io::Error::other(failure(error).to_string()))
        }))
    }

    fn describe(&self, name: &str) -> String {
        format!("{name} in this browser")
    }
}
