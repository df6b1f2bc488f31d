generatorName: go
globalProperties:
  apiTests: false
additionalProperties:
  packageName: wgfabric
  withGoMod: false
  # Accept the fields that a newer manager adds.
  disallowAdditionalPropertiesIfNotPresent: false
