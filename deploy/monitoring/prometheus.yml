# For a Prometheus that runs on a manager. It finds the nodes through the API socket, which gives
# root access to the cluster: prefer prometheus-remote.yml.
global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files:
  - alerts.yml

scrape_configs:
  - job_name: shoal
    dockerswarm_sd_configs:
      - host: unix:///var/run/shoal.sock
        role: nodes
        refresh_interval: 30s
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
