# Options that release 0.9.0 added to those of the earlier files.
options:
  ct create: hostname! github
  replication add: vmid! target! comment
  set: vmid! docker
settings: {}
