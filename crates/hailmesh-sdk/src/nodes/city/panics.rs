//! Finds the panics of a test's tasks, which tokio catches.

use std::cell::RefCell;
use std::panic::{set_hook, take_hook};
use std::sync::Once;

thread_local! {
    /// The panics of this thread, while it runs a city.
    static PANICS: RefCell<Option<Vec<String>>> = const { RefCell::new(None) };
}

/// Runs a city, and also returns the messages of this thread's panics meanwhile. They are printed as before.
pub(super) fn during<T>(run: impl FnOnce() -> T) -> (T, Vec<String>) {
    static HOOK: Once = Once::new();
    HOOK.call_once(|| {
        let earlier = take_hook();
        set_hook(Box::new(move |panic| {
            let _thread_ends = PANICS.try_with(|panics| {
                panics.borrow_mut().iter_mut().for_each(|all| all.push(panic.to_string()))
            });
            earlier(panic);
        }));
    });
    PANICS.set(Some(Vec::new()));
    let result = run();
    (result, PANICS.take().unwrap_or_default())
}
