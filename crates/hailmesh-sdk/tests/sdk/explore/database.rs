//! A database for the programs under test. It outlives their crashes, and each transaction takes time.

use std::cell::{Ref, RefCell};
use std::rc::Rc;
use std::time::Duration;

const COMMIT_TIME: Duration = Duration::from_millis(30);

#[derive(Default)]
pub(super) struct Database<Tables>(Rc<RefCell<Tables>>);

impl<Tables> Clone for Database<Tables> {
    fn clone(&self) -> Self {
        Self(Rc::clone(&self.0))
    }
}

impl<Tables> Database<Tables> {
    pub(super) fn read(&self) -> Ref<'_, Tables> {
        self.0.borrow()
    }

    /// A transaction that is dropped changes nothing.
    pub(super) async fn commit<T>(&self, change: impl FnOnce(&mut Tables) -> T) -> T {
        tokio::time::sleep(COMMIT_TIME).await;
        change(&mut self.0.borrow_mut())
    }
}
