//! The events of a console that end a process.

use tokio::signal::windows::{CtrlC, CtrlClose, ctrl_c, ctrl_close};

use crate::exit::Failure;

/// Catches Ctrl-C and the closing of the console from its creation on.
#[derive(Debug)]
pub struct Signals {
    interrupt: CtrlC,
    close: CtrlClose,
}

impl Signals {
    /// Starts to catch the events, which then no longer end the process at once.
    ///
    /// # Errors
    /// When the system refuses.
    pub fn new() -> Result<Self, Failure> {
        let refused = |error| Failure::failed(format!("signals: {error}"));
        Ok(Self { interrupt: ctrl_c().map_err(refused)?, close: ctrl_close().map_err(refused)? })
    }

    /// The next one.
    pub async fn next(&mut self) {
        tokio::select! {
            _ = self.interrupt.recv() => {}
            _ = self.close.recv() => {}
        }
    }
}
