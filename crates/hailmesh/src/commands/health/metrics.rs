//! The checks as metrics. A relay has only those of the checks that apply to it.

use std::fmt;

use prometheus_client::collector::Collector;
use prometheus_client::encoding::DescriptorEncoder;
use prometheus_client::metrics::MetricType;
use tokio::sync::watch;

use super::{Check, Gauge};

#[derive(Debug)]
pub(super) struct CheckMetrics(pub(super) watch::Receiver<Vec<Check>>);

impl Collector for CheckMetrics {
    fn encode(&self, mut encoder: DescriptorEncoder<'_>) -> fmt::Result {
        let checks = self.0.borrow();
        let help = "The checks of `hailmesh doctor`: 0 ok, 1 warning, 2 failed.";
        let mut statuses =
            encoder.encode_descriptor("hailmesh_check_status", help, None, MetricType::Gauge)?;
        for check in checks.iter() {
            statuses.encode_family(&[("check", check.name)])?.encode_gauge(&(check.status as i64))?;
        }
        for Gauge { name, help, value } in checks.iter().flat_map(|check| &check.gauges) {
            encoder.encode_descriptor(name, help, None, MetricType::Gauge)?.encode_gauge(value)?;
        }
        Ok(())
    }
}
