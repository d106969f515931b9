version: 2

updates:
  - package-ecosystem: npm
    directory: /
    schedule:
      interval: weekly
    # A compromised release is usually withdrawn within days.
    cooldown:
      default-days: 7
    groups:
      bun:
        patterns: [bun, bun-types]
      compatible:
        update-types: [minor, patch]
    # docs/contributing/decisions.md explains these pins.
    ignore:
      - dependency-name: bun
        update-types: ["version-update:semver-minor", "version-update:semver-major"]
      - dependency-name: bun-types
        update-types: ["version-update:semver-minor", "version-update:semver-major"]
      - dependency-name: mqtt
        update-types: ["version-update:semver-minor", "version-update:semver-major"]

  - package-ecosystem: github-actions
    directory: /
    schedule:
      interval: monthly
