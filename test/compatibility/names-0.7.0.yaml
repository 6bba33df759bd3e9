# Options that release 0.7.0 added to those of the earlier files.
options:
  alert recheck: node! force=yes|no cluster
  alert silence: node vmid kind for until reason storage job id regular=yes|no cluster
  backup run: vmid node job storage mode=snapshot|suspend|stop reason at cluster
  node return: node! except reason cluster
  set: vmid! cdrom reason at cluster
settings: {}
