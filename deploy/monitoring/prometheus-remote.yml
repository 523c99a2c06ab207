# For a Prometheus on any machine. It finds the nodes through the remote API with a monitor token.
# Put these two files next to this one:
#   shoal token create -q --role monitor prometheus > shoal-token
#   shoal ca > shoal-ca.pem
global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files:
  - alerts.yml

scrape_configs:
  - job_name: shoal
    dockerswarm_sd_configs:
      # Repeat this entry for each manager. A node that several entries find is scraped once.
      - host: https://manager1:2376
        role: nodes
        refresh_interval: 30s
        authorization:
          credentials_file: shoal-token
        tls_config:
          ca_file: shoal-ca.pem
    relabel_configs:
      # Scrape the port of --metrics-addr on the address of each node.
      - source_labels: [__meta_dockerswarm_node_address]
        regex: ([^:]+)
        replacement: $1:9323
        target_label: __address__
      - source_labels: [__meta_dockerswarm_node_address]
        regex: (.*:.*)
        replacement: '[$1]:9323'
        target_label: __address__
      - source_labels: [__meta_dockerswarm_node_hostname]
        target_label: host
