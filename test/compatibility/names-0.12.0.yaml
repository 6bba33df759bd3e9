# What release 0.12.0 added to the settings of the earlier files.
options: {}
settings:
  clusters.*.certificateNames: object
  clusters.*.certificateNames.*: string
  pbs.*.certificateNames: object
  pbs.*.certificateNames.*: string
