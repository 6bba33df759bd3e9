# What release 0.14.0 has beyond the options and settings of the earlier files.
options:
  alert snooze: id! until
  approval list: page
  ceph noout: until
  clone: vmid! hostname newid storage reason cluster
  console: vmid! cluster
  ct create: hostname! for until
  ct reboot: vmid! force=yes|no
  node log: node! unit since until crash=yes|no back cluster
  person readmit: person! reason cluster
  rules except: vmid! rule! reason! for until
  set: >-
    vmid! card balloon cpu agent bridge vlan firewall=yes|no nameserver searchdomain startup cpulimit sockets rate
    cpuunits numa=yes|no hotplug network=yes|no
  snapshot list: older
  ssh extend: person! vmid! for until
  ssh grant: person! vmid! for until
  top: node cluster
  vm create: >-
    hostname! setup onboot=yes|no balloon cpu agent firewall=yes|no startup cpulimit sockets rate cpuunits numa=yes|no
    hotplug
  vm reboot: vmid! force=yes|no
settings:
  clusters.*.webUrl: string
  policy.preset: lead = "team"
