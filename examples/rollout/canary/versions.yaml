services:
  - name: web
    artifacts: [{name: image, version: 1.10}]
