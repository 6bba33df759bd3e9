# What release 0.11.0 added to the settings of the earlier files.
options: {}
settings:
  clusters.*.systems.byTag.*.ignore[]: space|web|services|memory|copies|backup
