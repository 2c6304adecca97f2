# `make packages` uses this file after it has built the control plane's assembly, the manual pages and the completions.
version: 2
project_name: slipway
dist: dist/packages

builds:
  - main: ./cli/slipway
    targets: [linux_amd64, linux_arm64, darwin_amd64, darwin_arm64, windows_amd64]
    env: [CGO_ENABLED=0]
    flags: [-trimpath, -buildvcs=true]
    ldflags: ["-s -w -X github.com/slipway-cdk/slipway/cli/command.release={{ .Env.VERSION }}"]

snapshot:
  version_template: "{{ .Env.PACKAGE_VERSION }}"

archives:
  - formats: [tar.gz]
    format_overrides: [{ goos: windows, formats: [zip] }]
    files:
      - LICENSE
      - README.md
      - docs
      - { src: infra/cdk.out, dst: control-plane }
      - { src: dist/share/man, dst: man }
      - { src: dist/share/completions, dst: completions }

nfpms:
  - formats: [deb, rpm]
    description: Deploys AWS CDK apps without CloudFormation
    maintainer: The Slipway authors
    license: Apache-2.0
    section: devel
    suggests: [nodejs]
    bindir: /usr/lib/slipway
    contents:
      - { src: ../lib/slipway/slipway, dst: /usr/bin/slipway, type: symlink }
      - { src: infra/cdk.out, dst: /usr/lib/slipway/control-plane, type: tree }
      - { src: dist/share/man/*, dst: /usr/share/man/man1/ }
      - { src: dist/share/completions/slipway.bash, dst: /usr/share/bash-completion/completions/slipway }
      - { src: dist/share/completions/slipway.fish, dst: /usr/share/fish/vendor_completions.d/slipway.fish }
      - { src: dist/share/completions/slipway.zsh, dst: /usr/share/zsh/vendor-completions/_slipway, packager: deb }
      - { src: dist/share/completions/slipway.zsh, dst: /usr/share/zsh/site-functions/_slipway, packager: rpm }
      - { src: LICENSE, dst: /usr/share/doc/slipway/copyright }

sboms:
  - artifacts: archive
    # The SBOM comes from the binary's build information, without network requests.
    args: [$artifact, --output, spdx-json=$document]
    env: [SYFT_CHECK_FOR_APP_UPDATE=false]

checksum:
  name_template: checksums.txt

release:
  disable: true
