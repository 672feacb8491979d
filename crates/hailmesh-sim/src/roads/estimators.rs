//! The estimators by which nodes time their drives. A run takes over those of ended runs, with their cached searches.

use std::sync::{Arc, Mutex, PoisonError};

use hailmesh_market::matching::StraightLine;
use hailmesh_roads::ByRoad;

use super::{Kind, Knowledge, Roads};

/// The memory for cached searches of all nodes of a run, bytes.
const CACHE_BYTES: usize = 512 << 20;

/// The estimators on one network, for the latest knowledge and speed that a run has asked for.
#[derive(Debug, Default)]
pub(super) struct EstimatorPool {
    made_for: Option<(Knowledge, u16)>,
    map: Option<Arc<hailmesh_roads::Roads>>,
    estimators: Vec<Arc<ByRoad>>,
}

impl Roads {
    /// Keeps a prepared map for the nodes that have this knowledge and speed. Preparing a large town takes a second.
    pub(super) fn keep_prepared(&self, map: hailmesh_roads::Roads, knowledge: Knowledge, speed_kmh: u16) {
        if let Kind::Network { estimators, .. } = &self.kind {
            *estimators.lock().unwrap_or_else(PoisonError::into_inner) = EstimatorPool {
                made_for: Some((knowledge, speed_kmh)),
                map: Some(Arc::new(map)),
                estimators: Vec::new(),
            };
        }
    }

    /// Returns `count` estimators that no other run uses, if nodes have a map.
    pub(crate) fn estimators(&self, line: StraightLine, count: usize) -> Option<Vec<Arc<ByRoad>>> {
        let pool = match &self.kind {
            Kind::Network { estimators, .. } => estimators.as_ref(),
            Kind::Lattice(_) => &Mutex::default(),
        };
        let mut pool = pool.lock().unwrap_or_else(PoisonError::into_inner);
        let wanted = (self.knowledge, line.speed_kmh);
        if pool.made_for.replace(wanted) != Some(wanted) {
            pool.map = None;
            pool.estimators.clear();
        }
        let unused = pool.estimators.iter().filter(|estimator| Arc::strong_count(estimator) == 1);
        let mut taken: Vec<_> = unused.take(count).cloned().collect();
        if taken.len() < count {
            let prepare = || Some(Arc::new(hailmesh_roads::Roads::new(self.known_map()?, line.speed_kmh)));
            let map = pool.map.take().or_else(prepare)?;
            pool.map = Some(Arc::clone(&map));
            taken.resize_with(count, || {
                let estimator = Arc::new(ByRoad::with_memory(Arc::clone(&map), line, CACHE_BYTES / count));
                pool.estimators.push(Arc::clone(&estimator));
                estimator
            });
        }
        Some(taken)
    }
}
