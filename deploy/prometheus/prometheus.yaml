# Scrapes every manager. The alerting rules depend on the job name. Create the credential and the CA file with:
#   fabric operator create prometheus --role viewer --out viewer.json
#   (umask 077; jq -r .credential viewer.json > fabric.credential)
#   fabric ca export > fabric-ca.pem
# A target must be in its manager's certificate: an overlay address, the advertised host, or a name from --tls-san.
scrape_configs:
  - job_name: fabric
    scrape_interval: 15s
    scheme: https
    authorization:
      credentials_file: /etc/prometheus/fabric.credential
    tls_config:
      ca_file: /etc/prometheus/fabric-ca.pem
    static_configs:
      - targets: ['10.120.0.1:7443', '10.120.0.2:7443', '10.120.0.3:7443']
rule_files:
  - alerts.yaml
