# Scrapes the nodes of docker-compose.yml. Each has its own token, hence its own job.
global:
  scrape_interval: 5s
  scrape_timeout: 4s

rule_files: [alerts.yml]

scrape_configs:
  - job_name: relay
    authorization: { credentials_file: /tokens/relay }
    static_configs: [{ targets: ["relay:7780"] }]
  - job_name: coop
    authorization: { credentials_file: /tokens/coop }
    # A co-op is a relay to the alerts and the dashboard.
    static_configs: [{ targets: ["coop:7770"], labels: { job: relay } }]
  - job_name: driver-1
    authorization: { credentials_file: /tokens/driver-1 }
    static_configs: [{ targets: ["driver-1:7781"] }]
  - job_name: driver-2
    authorization: { credentials_file: /tokens/driver-2 }
    static_configs: [{ targets: ["driver-2:7782"] }]
  - job_name: driver-3
    authorization: { credentials_file: /tokens/driver-3 }
    static_configs: [{ targets: ["driver-3:7783"] }]
  - job_name: rider
    authorization: { credentials_file: /tokens/rider }
    static_configs: [{ targets: ["rider:7784"] }]
