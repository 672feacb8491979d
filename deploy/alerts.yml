# Alerts for whoever runs relays or a fleet: rules for Prometheus.
groups:
  - name: hailmesh-relay
    rules:
      - alert: RelayDown
        expr: up{job="relay"} == 0
        for: 2m
        annotations:
          summary: "{{ $labels.instance }} does not answer"
          action: "Start it again: nodes behind routers may have lost their way in."
      - alert: RelayAlone
        expr: hailmesh_outside_peers{job="relay"} == 0
        for: 10m
        annotations:
          summary: "{{ $labels.instance }} has no outside peers"
          action: "Check that its port is open to the internet, and that others have its link or invite line."
      - alert: NoFreeCars
        expr: hailmesh_offers{job="relay", side="driver"} == 0
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} hears no free car"
          action: "Ask drivers to go online. Mute this alert outside your hours of service."
      - alert: MailNotStored
        expr: increase(hailmesh_mail_write_failures_total[15m]) > 0
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} cannot store mail, so rides may stay open"
          action: "Its log names the error of the disk."
      - alert: RelayFull
        expr: rate(hailmesh_net_relay_refused_total{job="relay"}[10m]) > 0.1
        for: 10m
        annotations:
          summary: "{{ $labels.instance }} refuses nodes that need a relay"
          action: "Start another relay, with the invite line of this one as --bootstrap."
      - alert: RelayDropsGossip
        expr: rate(hailmesh_net_gossip_dropped_total{job="relay"}[10m]) > 1
        for: 10m
        annotations:
          summary: "{{ $labels.instance }} drops offers, because its peers or its line are too slow"
          action: "Look at its bandwidth and its processor; start another relay."
      - alert: RelayBehind
        expr: hailmesh_net_events_backlog{job="relay"} > 1000
        for: 5m
        annotations:
          summary: "{{ $labels.instance }} is behind with its work"
          action: "It needs a faster processor, or another relay beside it."
  # The checks of `hailmesh doctor`, which holds their thresholds: 1 is a warning, 2 a failure.
  - name: hailmesh-checks
    rules:
      - alert: OfficeStoreFails
        expr: hailmesh_check_status{check="office"} == 2
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "The office on {{ $labels.instance }} cannot use its store"
          action: "Run `hailmesh doctor`. If the store is damaged, keep a copy and restore a backup."
      - alert: DeskFails
        expr: hailmesh_check_status{check="desk"} == 2
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "The desk on {{ $labels.instance }} does not work, so bookings get no car"
          action: "`hailmesh doctor` says why."
      - alert: BookingsNeedClerk
        expr: hailmesh_bookings_waiting > 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "Bookings on {{ $labels.instance }} wait for a clerk"
          action: "Open the staff page, or run `hailmesh coop desk list`, and call the passengers."
      - alert: BookingsFail
        expr: hailmesh_bookings_failed >= 3
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} bookings on {{ $labels.instance }} have failed within a day"
          action: "`hailmesh coop desk show ID` says why. Check that enough members are online."
      - alert: DiskFull
        expr: hailmesh_check_status{check="disk"} == 2
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "The disk of {{ $labels.instance }} is full, so staff cannot approve or revoke"
          action: "Make room."
      - alert: DiskAlmostFull
        expr: hailmesh_check_status{check="disk"} == 1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has less than 256 MiB free"
          action: "Make room, for example by removing old backups."
      - alert: ProfileNotServed
        expr: hailmesh_check_status{check="profile"} == 2
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} is not at the link of the signed profile"
          action: "Restart the co-op."
      - alert: ProfileNotSigned
        expr: hailmesh_check_status{check="profile"} == 1
        for: 1d
        labels: { severity: warning }
        annotations:
          summary: "coop.toml on {{ $labels.instance }} is not what the profile says"
          action: "Sign it with `hailmesh coop sign`, or take the changes back."
      - alert: SignedMapMissing
        expr: hailmesh_check_status{check="map"} == 2
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} does not have the signed map, so new phones get none"
          action: "`hailmesh doctor` says how to put it back."
      - alert: ClockWrong
        expr: hailmesh_check_status{job!="fleet", check="clock"} > 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "The clock of {{ $labels.instance }} seems wrong"
          action: "Check it with `timedatectl`, and set it with NTP."
      - alert: CertificateExpiresSoon
        expr: hailmesh_check_status{check="certificate"} == 1
        for: 2h
        labels: { severity: warning }
        annotations:
          summary: "The certificate of {{ $labels.instance }} is not being renewed"
          action: "`hailmesh doctor` gives the days left, and why the last order failed."
      - alert: CertificateInvalid
        expr: hailmesh_check_status{check="certificate"} == 2
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} has no valid certificate, so phones cannot connect"
          action: "`hailmesh doctor` says why. After a repair, restart the service to order one at once."
      - alert: RestoreUnfinished
        expr: hailmesh_check_status{check="restore"} > 0
        for: 10m
        labels: { severity: critical }
        annotations:
          summary: "The office on {{ $labels.instance }} is a restored backup, so revoked drivers may get rides"
          action: "Repeat the revocations since the backup, then run `hailmesh coop sign --new-issuer --revocations-repeated`."
      - alert: BackupOverdue
        expr: hailmesh_check_status{check="backup"} > 0
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "The co-op on {{ $labels.instance }} has no backup of the last two days"
          action: "`systemctl status hailmesh-coop-backup.timer` and `journalctl -u hailmesh-coop-backup` say why."
  - name: hailmesh-fleet
    rules:
      - alert: FleetDown
        expr: up{job="fleet"} == 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "The fleet on {{ $labels.instance }} does not answer, so no car gets rides"
          action: "Start it again. Its open rides then go on."
      - alert: FleetCheckFails
        expr: hailmesh_check_status{job="fleet"} == 2
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "The fleet on {{ $labels.instance }} cannot take rides: its check {{ $labels.check }} fails"
          action: "`hailmesh doctor` says why."
      - alert: FleetCarsHaveProblems
        expr: hailmesh_fleet_cars_with_problem{job="fleet"} > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} cars of the fleet on {{ $labels.instance }} have a problem"
          action: "`hailmesh status` names each car's problem. Take a car offline when it stops working."
      - alert: FleetRideWithoutPosition
        expr: hailmesh_fleet_rides_without_position{job="fleet"} > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $value }} rides of the fleet on {{ $labels.instance }} have a car that sends no position"
          action: "`hailmesh status` names the cars. Call their drivers, and hand over the ride of a car that cannot come."
