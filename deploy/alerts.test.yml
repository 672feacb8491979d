# Which alerts fire in which situation: `promtool test rules deploy/alerts.test.yml`.
rule_files: [alerts.yml]
tests:
  - name: a healthy co-op
    interval: 1m
    input_series:
      - { series: 'up{job="relay"}', values: 1+0x1500 }
      - { series: 'hailmesh_outside_peers{job="relay"}', values: 3+0x1500 }
      - { series: 'hailmesh_offers{job="relay", side="driver"}', values: 2+0x1500 }
      - { series: 'hailmesh_mail_write_failures_total{job="relay"}', values: 0+0x1500 }
      - { series: 'hailmesh_net_relay_refused_total{job="relay"}', values: 0+1x1500 }
      - { series: 'hailmesh_net_gossip_dropped_total{job="relay"}', values: 0+1x1500 }
      - { series: 'hailmesh_net_events_backlog{job="relay"}', values: 10+0x1500 }
      - { series: 'hailmesh_bookings_waiting{job="relay"}', values: 0+0x1500 }
      - { series: 'hailmesh_bookings_failed{job="relay"}', values: 2+0x1500 }
      - { series: 'hailmesh_check_status{job="relay", check="backup"}', values: 0+0x1500 }
      - { series: 'hailmesh_check_status{job="relay", check="certificate"}', values: 0+0x1500 }
      - { series: 'hailmesh_check_status{job="relay", check="clock"}', values: 0+0x1500 }
      - { series: 'hailmesh_check_status{job="relay", check="desk"}', values: 0+0x1500 }
      - { series: 'hailmesh_check_status{job="relay", check="disk"}', values: 0+0x1500 }
      - { series: 'hailmesh_check_status{job="relay", check="map"}', values: 0+0x1500 }
      - { series: 'hailmesh_check_status{job="relay", check="office"}', values: 0+0x1500 }
      - { series: 'hailmesh_check_status{job="relay", check="profile"}', values: 0+0x1500 }
      - { series: 'hailmesh_check_status{job="relay", check="restore"}', values: 0+0x1500 }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 1500m
        exp_samples: []

  - name: a co-op that only its own desk reaches
    interval: 1m
    input_series:
      - { series: 'hailmesh_net_peers{job="relay"}', values: 1+0x60 }
      - { series: 'hailmesh_outside_peers{job="relay"}', values: 0+0x60 }
      - { series: 'hailmesh_offers{job="relay", side="driver"}', values: 0+0x60 }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 60m
        exp_samples:
          - { labels: '{alertname="RelayAlone"}', value: 1 }
          - { labels: '{alertname="NoFreeCars"}', value: 1 }

  - name: all cars are busy for twenty minutes
    interval: 1m
    input_series:
      - { series: 'hailmesh_offers{job="relay", side="driver"}', values: 0+0x20 }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples: []

  - name: a relay that does not answer
    interval: 1m
    input_series:
      - { series: 'up{job="relay"}', values: 0+0x3 }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 3m
        exp_samples:
          - { labels: '{alertname="RelayDown"}', value: 1 }

  - name: an overloaded co-op
    interval: 1m
    input_series:
      - { series: 'hailmesh_mail_write_failures_total{job="relay"}', values: 0+1x60 }
      - { series: 'hailmesh_net_relay_refused_total{job="relay"}', values: 0+60x60 }
      - { series: 'hailmesh_net_gossip_dropped_total{job="relay"}', values: 0+600x60 }
      - { series: 'hailmesh_net_events_backlog{job="relay"}', values: 2000+0x60 }
      - { series: 'hailmesh_bookings_waiting{job="relay"}', values: 1+0x60 }
      - { series: 'hailmesh_bookings_failed{job="relay"}', values: 3+0x60 }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 60m
        exp_samples:
          - { labels: '{alertname="MailNotStored"}', value: 1 }
          - { labels: '{alertname="RelayFull"}', value: 1 }
          - { labels: '{alertname="RelayDropsGossip"}', value: 1 }
          - { labels: '{alertname="RelayBehind"}', value: 1 }
          - { labels: '{alertname="BookingsNeedClerk"}', value: 1 }
          - { labels: '{alertname="BookingsFail"}', value: 1 }

  - name: every check warns
    interval: 1m
    input_series:
      - { series: 'hailmesh_check_status{job="relay", check="backup"}', values: 1+0x1500 }
      - { series: 'hailmesh_check_status{job="relay", check="certificate"}', values: 1+0x1500 }
      - { series: 'hailmesh_check_status{job="relay", check="clock"}', values: 1+0x1500 }
      - { series: 'hailmesh_check_status{job="relay", check="desk"}', values: 1+0x1500 }
      - { series: 'hailmesh_check_status{job="relay", check="disk"}', values: 1+0x1500 }
      - { series: 'hailmesh_check_status{job="relay", check="map"}', values: 1+0x1500 }
      - { series: 'hailmesh_check_status{job="relay", check="office"}', values: 1+0x1500 }
      - { series: 'hailmesh_check_status{job="relay", check="profile"}', values: 1+0x1500 }
      - { series: 'hailmesh_check_status{job="relay", check="restore"}', values: 1+0x1500 }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 1500m
        exp_samples:
          - { labels: '{alertname="DiskAlmostFull"}', value: 1 }
          - { labels: '{alertname="ProfileNotSigned"}', value: 1 }
          - { labels: '{alertname="ClockWrong"}', value: 1 }
          - { labels: '{alertname="CertificateExpiresSoon"}', value: 1 }
          - { labels: '{alertname="RestoreUnfinished"}', value: 1 }
          - { labels: '{alertname="BackupOverdue"}', value: 1 }

  - name: every check fails
    interval: 1m
    input_series:
      - { series: 'hailmesh_check_status{job="relay", check="backup"}', values: 2+0x90 }
      - { series: 'hailmesh_check_status{job="relay", check="certificate"}', values: 2+0x90 }
      - { series: 'hailmesh_check_status{job="relay", check="clock"}', values: 2+0x90 }
      - { series: 'hailmesh_check_status{job="relay", check="desk"}', values: 2+0x90 }
      - { series: 'hailmesh_check_status{job="relay", check="disk"}', values: 2+0x90 }
      - { series: 'hailmesh_check_status{job="relay", check="map"}', values: 2+0x90 }
      - { series: 'hailmesh_check_status{job="relay", check="office"}', values: 2+0x90 }
      - { series: 'hailmesh_check_status{job="relay", check="profile"}', values: 2+0x90 }
      - { series: 'hailmesh_check_status{job="relay", check="restore"}', values: 2+0x90 }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 90m
        exp_samples:
          - { labels: '{alertname="OfficeStoreFails"}', value: 1 }
          - { labels: '{alertname="DeskFails"}', value: 1 }
          - { labels: '{alertname="DiskFull"}', value: 1 }
          - { labels: '{alertname="ProfileNotServed"}', value: 1 }
          - { labels: '{alertname="SignedMapMissing"}', value: 1 }
          - { labels: '{alertname="ClockWrong"}', value: 1 }
          - { labels: '{alertname="CertificateInvalid"}', value: 1 }
          - { labels: '{alertname="RestoreUnfinished"}', value: 1 }
          - { labels: '{alertname="BackupOverdue"}', value: 1 }

  - name: a healthy fleet
    interval: 1m
    input_series:
      - { series: 'up{job="fleet"}', values: 1+0x60 }
      - { series: 'hailmesh_fleet_cars_with_problem{job="fleet"}', values: 0+0x60 }
      - { series: 'hailmesh_fleet_rides_without_position{job="fleet"}', values: 0+0x60 }
      - { series: 'hailmesh_check_status{job="fleet", check="cars"}', values: 0+0x60 }
      - { series: 'hailmesh_check_status{job="fleet", check="clock"}', values: 0+0x60 }
      - { series: 'hailmesh_check_status{job="fleet", check="files"}', values: 0+0x60 }
      - { series: 'hailmesh_check_status{job="fleet", check="peers"}', values: 0+0x60 }
      - { series: 'hailmesh_check_status{job="fleet", check="store"}', values: 0+0x60 }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 60m
        exp_samples: []

  - name: a fleet that does not answer
    interval: 1m
    input_series:
      - { series: 'up{job="fleet"}', values: 0+0x3 }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 3m
        exp_samples:
          - { labels: '{alertname="FleetDown"}', value: 1 }

  - name: a fleet without relays and with a wrong clock
    interval: 1m
    input_series:
      - { series: 'hailmesh_check_status{job="fleet", check="clock"}', values: 2+0x10 }
      - { series: 'hailmesh_check_status{job="fleet", check="peers"}', values: 2+0x10 }
      - { series: 'hailmesh_check_status{job="fleet", check="store"}', values: 0+0x10 }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - { labels: '{alertname="FleetCheckFails"}', value: 2 }

  - name: a free car is in a garage for ten minutes
    interval: 1m
    input_series:
      - { series: 'hailmesh_check_status{job="fleet", check="cars"}', values: 1+0x10 }
      - { series: 'hailmesh_fleet_cars_with_problem{job="fleet"}', values: 1+0x10 }
      - { series: 'hailmesh_fleet_rides_without_position{job="fleet"}', values: 0+0x10 }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples: []

  - name: a tracker dies during a ride
    interval: 1m
    input_series:
      - { series: 'hailmesh_check_status{job="fleet", check="cars"}', values: 1+0x20 }
      - { series: 'hailmesh_fleet_cars_with_problem{job="fleet"}', values: 1+0x20 }
      - { series: 'hailmesh_fleet_rides_without_position{job="fleet"}', values: 1+0x20 }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - { labels: '{alertname="FleetCarsHaveProblems"}', value: 1 }
          - { labels: '{alertname="FleetRideWithoutPosition"}', value: 1 }
