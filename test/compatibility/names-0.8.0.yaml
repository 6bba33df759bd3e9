# Options that release 0.8.0 added to those of the earlier files.
options:
  ct list: node tag status=running|stopped|paused|unknown|not-running|not-stopped pool cluster
  file show: vmid! path! from reveal=changed-lines|first-lines cluster
  list: node tag status=running|stopped|paused|unknown|not-running|not-stopped pool cluster
  replication abort: vmid! reason cluster
  vm list: node tag status=running|stopped|paused|unknown|not-running|not-stopped pool cluster
settings: {}
