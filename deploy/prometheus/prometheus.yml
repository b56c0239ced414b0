# Scrapes a network with authentication, which is the default. docs/operations/running.md shows how
# to create flow-token and flow-ca.pem. File names are relative to this file.
rule_files:
  - alerts.yml

scrape_configs:
  - job_name: flow # The alerts and the dashboard select this name.
    scrape_interval: 15s
    # For a network without authentication, delete scheme, tls_config and authorization.
    scheme: https
    tls_config:
      ca_file: flow-ca.pem
    authorization:
      credentials_file: flow-token
    static_configs:
      # Use each node's address, or a name that the node was given with --host.
      - targets: ["10.0.0.1:7460", "10.0.0.2:7460", "10.0.0.3:7460"]
