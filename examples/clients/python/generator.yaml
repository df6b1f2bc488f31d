generatorName: python
additionalProperties:
  packageName: wgfabric
  # Accept the fields that a newer manager adds.
  disallowAdditionalPropertiesIfNotPresent: false
