version: 2
updates:
  - package-ecosystem: gomod
    directory: /
    schedule: { interval: weekly }
    groups:
      go: { patterns: ["*"] }
  - package-ecosystem: npm
    directories: [/examples/*, /internal/feature/console/web, /internal/tools/benchpeer/libraries, /internal/tools/difforacle, /pkg/emulators/sdk, /pkg/provider/oracle/framework]
    schedule: { interval: weekly }
    groups:
      npm: { patterns: ["*"] }
  - package-ecosystem: pip
    directories: [/examples/apps, /examples/functions, /infra, /internal/tools/site, /pkg/emulators, /pkg/emulators/lint]
    schedule: { interval: weekly }
  - package-ecosystem: github-actions
    directories: [/, /.github/actions/setup]
    schedule: { interval: weekly }
