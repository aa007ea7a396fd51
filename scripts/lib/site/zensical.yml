# The site's configuration. prepare.py adds the navigation and the URL. Paths are relative to .build/site-source.
site_name: swift-distributed-locks
site_description: Distributed locks for Swift, the shell, JavaScript and Python
docs_dir: pages
site_dir: site
extra_css: [assets/site.css]

theme:
  # Web fonts would come from another host.
  font: false
  favicon: assets/lock.svg
  icon:
    logo: lucide/lock-keyhole
  features:
    - content.code.copy
    - content.tabs.link
    - navigation.expand
    - navigation.footer
    - navigation.tabs
    - search.highlight
  palette:
    - media: (prefers-color-scheme)
      toggle: {icon: lucide/sun-moon, name: Switch to light mode}
    - media: "(prefers-color-scheme: light)"
      scheme: default
      toggle: {icon: lucide/sun, name: Switch to dark mode}
    - media: "(prefers-color-scheme: dark)"
      scheme: slate
      toggle: {icon: lucide/moon, name: Follow the system}

markdown_extensions:
  - attr_list
  - sane_lists
  - tables
  - toc: {permalink: true}
  - pymdownx.highlight
  - pymdownx.superfences
  - pymdownx.tabbed: {alternate_style: true}

plugins:
  - search:
      # As the default, but the two hyphens of an option count as a word. So `--wait` finds the option before "waiting".
      separator: '[\s_,:!=\[\]()\\"`/]+|\.(?!\d)|(?<=\w)-|(?<=--)'
  - mkdocstrings:
      handlers:
        python:
          paths: [../../Clients/Python]
          options:
            # The docstrings describe the keys of `**options` as parameters.
            docstring_options: {warn_unknown_params: false, warn_missing_types: false}
            docstring_section_style: list
            extensions: [../../scripts/lib/site/private_defaults.py]
            filters: ["!^_"]
            members_order: source
            separate_signature: true
            show_if_no_docstring: true
            show_root_full_path: false
            show_root_heading: true
            show_signature_annotations: true
            show_source: false
            signature_crossrefs: true
