package: wgfabric
output: generated/client.go
generate:
  models: true
  client: true
