//! Spreads runs over the cores.

use std::sync::atomic::{AtomicUsize, Ordering};
use std::thread;

/// The stack of a program's main thread, since the futures of a debug build are large.
const STACK_BYTES: usize = 8 << 20;

/// Runs the numbers below `count`, and returns the error of the lowest one that has an error, with that number. So the
/// result does not depend on the number of cores.
pub(super) fn first_error<E: Send>(
    count: usize,
    run: impl Fn(usize) -> Result<(), E> + Sync,
) -> Option<(usize, E)> {
    let next = AtomicUsize::new(0);
    let work = || loop {
        let number = next.fetch_add(1, Ordering::Relaxed);
        if number >= count {
            return None;
        }
        if let Err(error) = run(number) {
            next.fetch_max(count, Ordering::Relaxed);
            return Some((number, error));
        }
    };
    let cores = thread::available_parallelism().map_or(1, usize::from);
    thread::scope(|scope| {
        let spawn = |_| thread::Builder::new().stack_size(STACK_BYTES).spawn_scoped(scope, work).ok();
        let workers: Vec<_> = (0..cores.min(count)).filter_map(spawn).collect();
        if workers.is_empty() {
            return work();
        }
        let join = |worker: thread::ScopedJoinHandle<'_, _>| {
            worker.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic))
        };
        workers.into_iter().filter_map(join).min_by_key(|(number, _)| *number)
    })
}
