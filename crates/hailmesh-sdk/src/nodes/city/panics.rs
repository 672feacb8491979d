//! Finds the panics of a test's tasks, which tokio catches.

use std::cell::RefCell;
use std::panic::{set_hook, take_hook};
use std::sync::Once;

struct Capture {
    is_quiet: bool,
    messages: Vec<String>,
}

thread_local! {
    /// The panics of this thread, while it runs a city.
    static CAPTURE: RefCell<Option<Capture>> = const { RefCell::new(None) };
}

/// Runs a city, and also returns the messages of this thread's panics meanwhile. Unless `is_quiet`, they are printed as
/// before.
pub(super) fn during<T>(is_quiet: bool, run: impl FnOnce() -> T) -> (T, Vec<String>) {
    static HOOK: Once = Once::new();
    HOOK.call_once(|| {
        let earlier = take_hook();
        set_hook(Box::new(move |panic| {
            let is_quiet = CAPTURE.try_with(|capture| {
                capture.borrow_mut().as_mut().is_some_and(|capture| {
                    capture.messages.push(panic.to_string());
                    capture.is_quiet
                })
            });
            if is_quiet != Ok(true) {
                earlier(panic);
            }
        }));
    });
    CAPTURE.set(Some(Capture { is_quiet, messages: Vec::new() }));
    let result = run();
    (result, CAPTURE.take().map_or_default(|capture| capture.messages))
}
