# What release 0.15.0 has beyond the options, settings and kinds of alert of the earlier files.
options:
  backup exclude: vmid! job reason cluster
  backup server: cluster
  backup test: vmid! before=overwrite
  ct destroy: vmid! backup=yes|no
  ct recover: vmid! from
  ct show: vmid! graph=hour
  node show: node! graph=hour
  set: vmid! docker=yes|no
  snapshot create: vmid! snapshot! for until
  snapshot delete: older
  snapshot extend: vmid! snapshot! for until reason cluster
  snapshot list: tag
  top: at
  vm destroy: vmid! backup=yes|no
  vm recover: vmid! from
  vm show: vmid! graph=hour
settings: {}
kinds: [
  backup-of-test-copy, backup-test-failed, backup-test-passed, cluster-joined, cluster-split, disk-in-doubt, ha-can-start,
  ha-may-not-start, mount-backed-up, mount-not-backed-up, old-disks-kept, safety-backup-at-risk, safety-backup-protected,
  schedule-blocked, schedule-unblocked, ssh-access-ok, ssh-access-wrong,
]
