generatorName: java
additionalProperties:
  apiPackage: wgfabric.api
  modelPackage: wgfabric.model
  invokerPackage: wgfabric
  # Omit a list that was not set. An empty one means something else, such as "no gateways".
  containerDefaultToNull: true
  # Accept the fields and enum values that a newer manager adds.
  disallowAdditionalPropertiesIfNotPresent: false
  enumUnknownDefaultCase: true
  # Pass optional parameters by name, so that a new one does not change a method's signature.
  useSingleRequestParameter: true
