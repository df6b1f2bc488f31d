# Scrapes every manager with a read-only operator credential. Create it with:
#   fabric operator create prometheus --role viewer --out viewer.json
# Put only the credential value in a file that Prometheus can read. Manager certificates are issued by the cluster CA
# for an identity, not a hostname, so TLS verification is disabled. Scrape over a trusted network, such as the overlay.
scrape_configs:
  - job_name: fabric
    scheme: https
    authorization:
      credentials_file: /etc/prometheus/fabric.credential
    tls_config:
      insecure_skip_verify: true
    static_configs:
      - targets: ['10.120.0.1:7443', '10.120.0.2:7443', '10.120.0.3:7443']
rule_files:
  - alerts.yaml
