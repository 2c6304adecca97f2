version: 2
updates:
  - package-ecosystem: gomod
    directory: /
    schedule: { interval: weekly }
    groups:
      go: { patterns: ["*"] }
  - package-ecosystem: npm
    directories: [/examples/*, /cli/console/web, /internal/tools/benchpeer/libraries, /internal/tools/difforacle, /internal/emulators/sdk, /pkg/providers/oracle/framework]
    schedule: { interval: weekly }
    groups:
      npm: { patterns: ["*"] }
  - package-ecosystem: pip
    directories: [/examples/apps, /examples/functions, /infra, /internal/tools/site, /internal/emulators, /internal/emulators/lint]
    schedule: { interval: weekly }
  - package-ecosystem: github-actions
    directories: [/, /.github/actions/setup]
    schedule: { interval: weekly }
