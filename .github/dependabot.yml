version: 2
updates:
  - package-ecosystem: maven
    directory: /
    schedule: {interval: weekly}
    # One CI run covers all compatible updates. A major version gets a pull request of its own.
    groups:
      compatible: {update-types: [minor, patch]}
  - package-ecosystem: gomod
    directory: /fabric-peer/netstack/src/main/go
    schedule: {interval: weekly}
    groups:
      compatible: {update-types: [minor, patch]}
  - package-ecosystem: github-actions
    directory: /
    schedule: {interval: weekly}
