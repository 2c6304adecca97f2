# The configuration of Zensical. The program in this directory appends the navigation.
# The site loads nothing from other hosts. Web fonts, repo_url (which calls GitHub's API) and Mermaid would change that.
site_name: Slipway
site_description: Deploy AWS CDK apps without CloudFormation
site_url: !ENV SITE_URL
strict: true
validation:
  invalid_links: true
  invalid_link_anchors: true
extra_css: [site.css]
theme:
  font: false
  features:
    - content.code.copy
    - navigation.footer
    - navigation.sections
    - navigation.tabs
    - search.highlight
  palette:
    - media: "(prefers-color-scheme: light)"
      scheme: default
    - media: "(prefers-color-scheme: dark)"
      scheme: slate
plugins:
  - search:
      # A result must have every word of the query. The opening of a question therefore counts as a separator, like Zensical's punctuation.
      separator: '\b[Hh]ow (?:do|can) [Ii]\b|[\s\-_,:!?=\[\]()\\"`/]+|\.(?!\d)'
# Zensical's default extensions give a meaning to text that has none on GitHub, such as `--`, `(c)` and `~`.
markdown_extensions:
  - tables
  - sane_lists
  - pymdownx.highlight
  - pymdownx.superfences
  - toc:
      permalink: true
      # This gives the headings the same anchors as GitHub does.
      slugify: !!python/object/apply:pymdownx.slugs.slugify
        kwds: { case: lower }
