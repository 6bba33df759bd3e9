# The codes of dangers that each release added, as its source has them. Site policies name these.
# Nothing here is changed or taken away; a release adds its own.

0.1.0: [
  addresses-unread:ovh1, configuration-back, ended, foreign-lines, gateway-outside, ha-managed, key-without-lease,
  keys-changed, keys-left-out, keys-may-not-work, last-replica, little-room, loses-changes, more-memory-than-node,
  no-end, no-expiry, no-recent-backup, not-made-here, only-removals, others-access, overwrites, overwrites-target,
  prod-tag, protected-data, protection-no-help, queued, quorum-margin-0, relink, replicated, replication-may-need-it,
  replication-restarts, running, scheduled-snapshots-lost, stale-keys, stopped, sudo, suspends, weak-keys
  ]

0.2.0: [
  ceph-unknown, damaged-backup, deletes-backups, deletes-lost-changes, devices, disks-down, edited-by-hand,
  guests-down, ha-failback, ha-first-on-node, ha-ignores, ha-moves:ovh1, ha-no-disks, ha-starts, ha-stops,
  ha-together, joins-pool, may-not-fit, memory-tight, memory:ovh1, network, newer-copy, node-memory,
  not-in-backup, older-copy, processor-unknown, quorum, replaces-guest, replica-stays, takes-over-site,
  tied-to-node, uneven-copy, was-excluded
  ]

0.3.0: [
  address-fits-no-network, address-still-routed, address6-fits-no-network, addresses-hidden, backup-jobs-unknown,
  backups-end, backups-unknown, bind-mounts, bridge-unknown, caps-disk, carries-bot, cloud-init-runs-again,
  copy-loaded, copy-readable, disk-not-replicated, disk-role-unknown, disk-users-unknown, emptied-node,
  failover-prunes, gateway, gives-access, ha-node-size-unknown, ha-shutdown-late, ha-without-disk, job-disabled,
  jump-host, jump-later, kept-off, last-backup, leased-address, leaves-gateway, local-backups, may-delete-backups,
  may-not-start, medium, missing-repository, mount-point-unknown, move-may-fail, newer-raw-lines, newest-backup,
  next-start, not-backed-up, old-disk-stops-replication, older-data, other-job-prunes:nightly, other-network,
  pending-settings, protected, raw-lines, removes-packages, reverse-proxy, room-unknown, root-on-node, root-way-back,
  runs-less-often, runs-often, same-address, same-uuids, shared-data, size-unknown, snapshots-stay, snippet,
  standard-id-map, storage-unknown, storage-unknown:ovh1, ties-unread, too-large-for-ha, typed-address, used-number,
  vlan-not-carried, vlan-unknown
  ]

0.4.0: [
  access-lost, access-returns, alert-limits, alert-route-ends, alerts-end, backup-owner, boot-loader, boot-unknown,
  ceph-error, connections-break, ends-snapshots, ends-whole-backup, fewer-snapshots, ha-one-node, half-done,
  half-written, installs, jump-left, leaves-token, missing-modules, nameserver-left, needs-reboot, newer-disk,
  no-known-copy, notes-replaced, other-template, password-ends, script-destructive, script-disruptive, shared-number,
  sites-left, sites-unread, starts-at-boot, starts-sshd, stays-off
  ]

0.5.0: [
  copy-may-not-fit, ha-all-down, ha-arming-unknown, ha-balancer, ha-disarmed, ha-unknown, linked-clone,
  misses-backup, node-folder, privileged-root, terraform-managed
  ]

0.7.0: [database-log, ends-script, storage-server]

0.9.0: [deleted-later]

0.10.0: [job-option-lost]

0.11.0: [cannot-open-backup, damaged-pool, unread-backup]

0.12.0: [doubtful-safety-backup, named-backup-gone, replica-gone, zfs-snapshots-lost]

0.13.0: [unfinished-dpkg]

0.14.0: [several-snapshots]

0.15.0: [backup-failed-test]

0.16.0: [backup-into-itself, backup-on-root-disk, backups-unencrypted, runs-twice]

0.17.0: [sender-returns]
