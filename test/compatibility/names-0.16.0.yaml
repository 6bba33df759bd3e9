# What release 0.16.0 has beyond the options, settings and kinds of alert of the earlier files.
options:
  ct list: vlan bridge storage cdrom onboot=yes|no agent=yes|no pending=yes|no
  ct recover: vmid! lost
  ct shutdown: vmid! aside=yes|no backup=yes|no
  disk remove: vmid! node
  list: vlan bridge storage cdrom onboot=yes|no agent=yes|no pending=yes|no
  task list: history=yes|no page
  vm list: vlan bridge storage cdrom onboot=yes|no agent=yes|no pending=yes|no
  vm recover: vmid! lost
  vm shutdown: vmid! aside=yes|no backup=yes|no
settings: {}
kinds: [guest-kept-off, guest-twin-runs, storage-on-root-disk]
