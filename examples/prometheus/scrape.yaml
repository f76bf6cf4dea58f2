# Scrapes the agents of one cluster: part of prometheus.yml. Each agent has to listen on an address that Prometheus reaches (web.listen).
# That requires TLS and a login, so add scheme: https, tls_config and credentials (docs/history.md).
scrape_configs:
  - job_name: quorumwatch
    scrape_interval: 15s
    static_configs:
      - targets: ["pve1:8412", "pve2:8412", "pve3:8412"]
        labels: {cluster: stretch} # the rules and the dashboard group by this label
