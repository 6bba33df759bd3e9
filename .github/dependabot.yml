version: 2

# A release waits a week, since a hijacked one is mostly withdrawn by then. Security updates do not wait.
updates:
  - package-ecosystem: npm
    directories: [/, /test/support/tools]
    schedule:
      interval: weekly
    cooldown:
      default-days: 7
    groups:
      libraries:
        dependency-type: production
        update-types: [minor, patch]
      tools:
        dependency-type: development
        update-types: [minor, patch]
    # The major version of Node changes by hand, together with `engines`, bin/bascule.cjs and the Dockerfile.
    ignore:
      - dependency-name: '@types/node'
        update-types: ['version-update:semver-major']
      - dependency-name: 'node-*-x64'
        update-types: ['version-update:semver-major']
      - dependency-name: 'node-*-arm64'
        update-types: ['version-update:semver-major']

  - package-ecosystem: github-actions
    directory: /
    schedule:
      interval: monthly
    cooldown:
      default-days: 7
    groups:
      actions:
        patterns: ['*']
