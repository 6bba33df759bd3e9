/** This file lists every danger. Cards, `policy check`, the reference and the test of released names all read it. */

/**
 * The worst comes first.
 * - `grave`: data is lost or damaged, or the whole cluster stops.
 * - `serious`: something goes down, somebody gains access, or a safeguard ends.
 * - `caution`: a side effect or a doubt that people should know of.
 * - `note`: it cannot hurt, and is a danger only so that policies can ask for it.
 */
export const DANGER_RANKS = ['grave', 'serious', 'caution', 'note'] as const;
export type DangerRank = (typeof DANGER_RANKS)[number];

/**
 * The dangers of plans, which policies read in `context.riskCodes`. A released code is never renamed or removed. The
 * capitals after a colon stand for a name, as in `memory:ovh1`.
 */
// biome-ignore format: this is a table
export const PLAN_DANGER_CODES = {
  // Data and disks
  'loses-changes': ['grave', 'A rollback discards what was written since the snapshot.'],
  'replaces-guest': ['grave', 'A restore deletes the guest’s current disks.'],
  'half-written': ['grave', 'A task is stopped while it restores, rolls back or deletes disks.'],
  'ends-shutdown': ['caution', 'A forced stop first ends Bascule’s own shutdown or reboot of the guest.'],
  'ends-script': ['serious', 'A forced stop cuts off Bascule’s own script in the guest.'],
  'task-holds-guest': ['serious', 'A running task may keep the guest from being forced off.'],
  'half-done': ['serious', 'An interrupted task may have left its work unfinished.'],
  'newer-disk': ['grave', 'The disk has the only copy of what was written before it was replaced.'],
  'no-known-copy': ['grave', 'No copy of the disk is known.'],
  'older-data': ['serious', 'An unused disk takes the place of one with current data.'],
  'disk-role-unknown': ['serious', 'It is unknown where the disk was attached before.'],
  'disk-users-unknown': ['serious', 'It is unknown whether another guest uses the disks.'],
  'same-uuids': ['serious', 'The VM may confuse the disk with another that has the same UUIDs.'],
  'mount-point-unknown': ['serious', 'The new disk may hide files at its mount point.'],
  'node-folder': ['serious', 'A new container gets a folder of its node, which its backups leave out.'],
  'caps-disk': ['caution', 'A disk without a size limit gets one.'],
  protected: ['caution', 'The guest is protected against the loss of disks.'],
  'room-unknown': ['caution', 'It is unknown whether the disks fit on the storage.'],
  'size-unknown': ['caution', 'The size of a disk to be copied is unknown.'],
  'storage-unknown:NODE': ['serious', 'A storage that the disk needs on this node cannot be read.'],
  'copy-may-not-fit': ['serious', 'The copied disks may fill the target’s storage.'],

  // Snapshots
  running: ['serious', 'A running guest is stopped by force for a rollback.'],
  'configuration-back': ['caution', 'The guest’s configuration is rolled back too.'],
  'protection-no-help': ['caution', 'A protected guest is rolled back.'],
  'scheduled-snapshots-lost': ['serious', 'A rollback deletes newer scheduled snapshots.'],
  'not-made-here': ['caution', 'The bot did not make the snapshot that is deleted.'],
  'little-room': ['caution', 'Less than a tenth of the storage is free.'],
  'snapshots-stay': ['caution', 'Snapshots remain on the old copy of a moved disk.'],
  'ends-snapshots': ['serious', 'The guest can no longer have snapshots.'],
  'fewer-snapshots': ['serious', 'The guest gets fewer scheduled snapshots, or none.'],

  // Backups
  'no-recent-backup': ['grave', 'No recent usable backup of the destroyed guest is known.'],
  'not-in-backup': ['grave', 'Disks that backups leave out are lost.'],
  'last-backup': ['grave', 'The guest’s only usable backup is deleted.'],
  'newest-backup': ['serious', 'The guest’s newest backup is deleted.'],
  'damaged-backup': ['grave', 'The backup is damaged, or lacks files.'],
  'backup-owner': ['serious', 'The backup may belong to another guest with the same vmid.'],
  'deletes-backups': ['grave', 'A job will prune existing backups.'],
  'may-delete-backups': ['serious', 'A job may prune backups on a storage that cannot be read.'],
  'other-job-prunes:JOB': ['serious', 'This job prunes the same backups too.'],
  'failover-prunes': ['serious', 'After a failover, another job would prune the guest’s backups.'],
  'backups-end': ['serious', 'The guest drops out of a backup job.'],
  'backups-unknown': ['serious', 'It is unknown whether another job can back up the guest.'],
  'backup-jobs-unknown': ['serious', 'Backup jobs cannot be read.'],
  'ends-whole-backup': ['serious', 'A backup of several guests is stopped.'],
  'misses-backup': ['serious', 'The guest gets no backup from a run that is stopped, or may get none.'],
  'not-backed-up': ['serious', 'The disk is left out of backups.'],
  'joins-pool': ['serious', 'Guests join the job’s pool, whose permissions then apply to them.'],
  'was-excluded': ['caution', 'The guest was excluded from the job.'],
  'local-backups': ['caution', 'The job stores backups on the guest’s own node.'],
  'storage-unknown': ['serious', 'It is unknown whether a node can write to the job’s storage.'],
  'runs-less-often': ['serious', 'More time passes between two backups.'],
  'runs-often': ['caution', 'The job runs several times an hour.'],
  'job-disabled': ['serious', 'The job stays disabled.'],
  suspends: ['serious', 'The backup suspends or stops the guest.'],
  'shared-number': ['serious', 'Another cluster uses the same vmid and backup storage.'],
  'used-number': ['caution', 'A new guest inherits what an earlier one with its vmid left.'],

  // Restores
  'may-not-fit': ['serious', 'The restored disks may fill the storage.'],
  'bind-mounts': ['serious', 'Bind mounts are not restored.'],
  'raw-lines': ['serious', 'The `lxc.*` settings in the backup are not restored.'],
  'newer-raw-lines': ['serious', 'The `lxc.*` settings added since the backup are lost.'],
  'standard-id-map': ['serious', 'The copy gets the standard id map instead of its own.'],
  'root-way-back': ['serious', 'Only root may be able to bring back the guest’s current state.'],
  network: ['serious', 'A copy, or another disconnected guest, is connected to the network.'],
  overwrites: ['serious', 'A restored file or folder replaces the current one.'],
  'database-log': ['serious', 'A log of SQLite may undo or damage the restored database, or is not restored with it.'],
  'protected-data': ['serious', 'The restored path holds passwords or keys.'],
  'shared-data': ['serious', 'The restored path is shared with another guest.'],
  'copy-loaded': ['serious', 'A program may load the saved copy of the file.'],
  'copy-readable': ['serious', 'The saved copy stays readable, so a web server may send it.'],

  // Replication and recovery
  'deletes-lost-changes': ['grave', 'Changes that were lost in a failover can no longer be recovered.'],
  'overwrites-target': ['grave', 'A replica that may have newer data is overwritten.'],
  'older-copy': ['grave', 'The guest is recovered from a replica that lacks its last changes.'],
  'newer-copy': ['grave', 'Another node may have newer data.'],
  'uneven-copy': ['grave', 'The disks of the replica were copied at different times.'],
  'kept-off': ['grave', 'The plan concerns a node that must stay off to keep lost changes.'],
  'last-replica': ['serious', 'The guest’s only replica is deleted.'],
  replicated: ['caution', 'The deletion also reaches the replica.'],
  'replica-stays': ['caution', 'The replica of a destroyed guest remains.'],
  'replication-restarts': ['caution', 'The rollback also reaches the replica.'],
  'replication-may-need-it': ['caution', 'Replication may need the deleted snapshot.'],
  'disk-not-replicated': ['serious', 'A replicated guest gets a disk that is not replicated.'],
  'old-disk-stops-replication': ['serious', 'Replication fails until the old disk is removed.'],
  'linked-clone': ['serious', 'The template of a linked clone was not seen on the target.'],

  // High availability
  'ha-managed': ['caution', 'HA manages the guest, which affects the result.'],
  'ha-starts': ['caution', 'HA starts the guest.'],
  'ha-stops': ['serious', 'HA shuts the guest down.'],
  'ha-ignores': ['serious', 'HA no longer recovers the guest.'],
  'ha-moves:NODE': ['serious', 'HA moves the guest to this node at once.'],
  'ha-all-down': ['serious', 'One request shuts down all the guests that an HA rule keeps apart.'],
  'ha-together': ['caution', 'HA moves other guests along with it.'],
  'ha-failback': ['caution', 'HA will move the guest back to its preferred node.'],
  'ha-balancer': ['caution', 'HA’s load balancer may move the guest again.'],
  'ha-one-node': ['serious', 'HA may run the guest on one node only.'],
  'ha-no-disks': ['serious', 'HA may move the guest to a node where it cannot start.'],
  'ha-without-disk': ['serious', 'HA may move the guest to a node that lacks the changed disk.'],
  'too-large-for-ha': ['serious', 'HA may move the guest to a node that is too small.'],
  'ha-node-size-unknown': ['caution', 'HA may move the guest to a node whose size cannot be read.'],
  'ha-first-on-node': ['serious', 'The node gets its first HA guest, and will reset when it loses quorum.'],
  'ha-shutdown-late': ['caution', 'HA carries out the shutdown, and decides what happens if it is late.'],
  'ha-disarmed': ['serious', 'HA is disarmed, and may undo the change later.'],
  'ha-arming-unknown': ['serious', 'It is unknown whether HA is armed.'],
  'ha-unknown': ['serious', 'HA’s rules cannot be read or understood.'],

  // Where a guest runs
  'may-not-start': ['serious', 'The guest may not start on the target.'],
  'move-may-fail': ['serious', 'HA or Proxmox may fail to move the guest.'],
  'next-start': ['serious', 'The guest’s pending settings do not work on the target.'],
  devices: ['serious', 'The guest uses a device that the target may lack.'],
  medium: ['serious', 'The VM needs an ISO image that the target may lack.'],
  snippet: ['serious', 'The guest needs a snippet that the target may lack.'],
  'tied-to-node': ['serious', 'The guest uses a path, device or id map of its node.'],
  'ties-unread': ['serious', 'The node program is too old to report what ties the guest to its node.'],
  'processor-unknown': ['serious', 'The VM may crash if the target has another processor.'],
  'emptied-node': ['serious', 'The guest is put on a drained node.'],
  'memory-tight': ['caution', 'The guest, or its new node, has little memory to spare.'],
  'node-memory': ['serious', 'The node has less free memory than the guest may use.'],
  'more-memory-than-node': ['serious', 'The new guest may use more memory than the node has.'],
  'memory:NODE': ['serious', 'A drain overcommits the memory of this node.'],

  // Settings and alerts
  'prod-tag': ['caution', 'The guest is tagged `prod` or `production`.'],
  'terraform-managed': ['serious', 'Terraform or OpenTofu manages the guest, and may undo the change or replace the guest.'],
  'pending-settings': ['serious', 'Pending settings take effect too.'],
  'cloud-init-runs-again': ['serious', 'Cloud-init treats the renamed VM as a new machine.'],
  'notes-replaced': ['serious', 'The guest’s notes are deleted.'],
  'stays-off': ['serious', 'The guest no longer starts at boot.'],
  'leaves-token': ['serious', 'The bot’s token may no longer see the guest.'],
  'alerts-end': ['serious', 'Some alerts of the guest end.'],
  'alert-route-ends': ['serious', 'A channel or pager no longer gets the guest’s alerts.'],
  'alert-limits': ['caution', 'The guest’s alerts get different limits.'],
  'no-end': ['serious', 'The silence has no end.'],

  // Network
  'same-address': ['serious', 'Two guests would use the same address.'],
  'addresses-hidden': ['serious', 'A guest that the token cannot see may use the address.'],
  'addresses-unread:NODE': ['serious', 'This node cannot be read, so the address may be in use there.'],
  'address-still-routed': ['serious', 'Something still leads to the address from its earlier use.'],
  'address-fits-no-network': ['serious', 'The IPv4 address is in no known network.'],
  'address6-fits-no-network': ['serious', 'The IPv6 address is in no known network.'],
  'other-network': ['serious', 'The guest is not on the usual network.'],
  'gateway-outside': ['serious', 'The gateway is outside the guest’s network.'],
  gateway: ['serious', 'Other guests lose their gateway.'],
  'storage-server': ['serious', 'Other guests lose a storage that the interrupted guest serves.'],
  'leaves-gateway': ['serious', 'The guest leaves the node that is its gateway.'],
  'bridge-unknown': ['serious', 'It is unknown whether the target has the bridge.'],
  'vlan-unknown': ['serious', 'It is unknown whether the bridge takes VLAN tags.'],
  'vlan-not-carried': ['serious', 'The bridge’s ports do not carry the VLAN.'],
  'connections-break': ['caution', 'Open connections to the container break.'],
  'needs-reboot': ['serious', 'The change of address is complete only after a reboot.'],
  'nameserver-left': ['serious', 'Containers use the old address as their DNS server.'],
  'leased-address': ['caution', 'The address may come from DHCP, and change.'],
  'typed-address': ['caution', 'The address was typed, and Proxmox cannot confirm it.'],

  // Settings of a guest
  'changes-network': ['serious', 'A network card gets another bridge or VLAN.'],
  disconnected: ['serious', 'A network card is disconnected.'],
  'firewall-on': ['serious', 'The firewall of a network card may cut the guest off.'],
  'firewall-off': ['serious', 'A network card loses its firewall.'],
  'other-rate': ['caution', 'A network card gets another rate limit.'],
  'other-dns': ['serious', 'The container gets other DNS settings.'],
  'new-instance': ['serious', 'Cloud-init sets the VM up again, with new SSH host keys.'],
  'may-not-boot': ['serious', 'The VM may not boot with its new hardware.'],
  'may-not-move': ['serious', 'With the new setting, the guest may not work on other nodes.'],
  starved: ['serious', 'The guest gets very little CPU time or memory.'],
  'loses-agent': ['serious', 'The VM’s guest agent is switched off.'],
  'boot-delays': ['serious', 'The node waits very long after starting the guest, or very briefly for its shutdown.'],

  // Reverse proxy
  'reverse-proxy': ['serious', 'The reverse proxy is interrupted.'],
  'sites-left': ['serious', 'Sites still lead to the old address.'],
  'sites-unread': ['caution', 'The proxy’s sites cannot be read.'],
  'takes-over-site': ['serious', 'The new site takes a name that another one served.'],
  'edited-by-hand': ['serious', 'Manual changes to the site’s file are lost.'],
  'other-template': ['caution', 'The site’s file is rewritten from a different template.'],
  'password-ends': ['serious', 'The site no longer asks for a password.'],

  // Access
  sudo: ['serious', 'Somebody may become root in the guest.'],
  'privileged-root': ['serious', 'Root access, a script or a new guest concerns a container that is privileged, or may be.'],
  'no-expiry': ['serious', 'The access has no time limit.'],
  'gives-access': ['serious', 'A restored file may give access.'],
  'access-returns': ['serious', 'Older disks bring back access that was removed.'],
  'access-lost': ['serious', 'Older disks lack access that was granted later.'],
  'foreign-lines': ['serious', 'The account has keys that the bot does not manage.'],
  'key-without-lease': ['serious', 'A key still works after the time limit.'],
  'keys-changed': ['serious', 'GitHub shows other keys than those granted.'],
  'stale-keys': ['serious', 'GitHub does not answer, so the keys may be outdated.'],
  'weak-keys': ['caution', 'Some RSA keys are short.'],
  'keys-left-out': ['caution', 'Some of the person’s keys will not work.'],
  'keys-may-not-work': ['caution', 'The login may not work.'],
  installs: ['caution', 'Packages are installed for SSH access.'],
  'starts-sshd': ['caution', 'An SSH server is started in the guest.'],
  'jump-host': ['caution', 'The jump host is interrupted.'],
  'jump-later': ['caution', 'Access via the jump host must wait for the guest’s address.'],
  'jump-left': ['serious', 'Access via the jump host must be granted again.'],
  stopped: ['serious', 'The change of access waits until the guest or the jump host can be reached.'],
  'others-access': ['caution', 'The requester removes somebody else’s access.'],
  relink: ['serious', 'The person was linked to another GitHub account.'],
  'higher-role': ['serious', 'The person to be locked out may have a role that the requester lacks.'],
  queued: ['note', 'The change was approved while the guest was stopped.'],
  ended: ['note', 'The time limit of the access, or of Ceph’s `noout`, has passed.'],
  'only-removals': ['note', 'Keys are only removed.'],

  // Nodes and scripts
  quorum: ['grave', 'The cluster has no quorum while the node is off.'],
  'quorum-margin-0': ['serious', 'The cluster can lose no more nodes.'],
  'guests-down': ['serious', 'Guests are offline while the node is off.'],
  'starts-at-boot': ['caution', 'Stopped guests start when the node boots.'],
  'carries-bot': ['serious', 'The guest or node seems to run Bascule or its database.'],
  'boot-loader': ['serious', 'The node has a boot loader warning.'],
  'boot-unknown': ['serious', 'The node’s next boot cannot be checked.'],
  'missing-modules': ['serious', 'The next kernel lacks DKMS modules.'],
  'missing-repository': ['serious', 'A node lacks one of the expected package repositories.'],
  'removes-packages': ['serious', 'The update removes packages.'],
  'ceph-error': ['grave', 'Ceph reports an error.'],
  'ceph-unknown': ['serious', 'Ceph’s state cannot be read.'],
  'disks-down': ['serious', 'Some of Ceph’s disks are down.'],
  'root-on-node': ['serious', 'A script runs as root on a node.'],
  'script-disruptive': ['serious', 'The script is declared as disruptive.'],
  'script-destructive': ['grave', 'The script is declared as destructive.'],
} as const satisfies Record<string, readonly [rank: DangerRank, meaning: string]>;

/** These only rank a line of a card. No plan stores them, so policies never see them. */
export const CARD_ONLY_CODES = {
  'destroys-data': 'grave',
  interrupts: 'serious',
  'opens-access': 'serious',
  'wrong-person': 'serious',
  'older-disk': 'serious',
  'changes-node': 'serious',
  'ha-by-hand': 'serious',
  caution: 'caution',
  'may-force-off': 'caution',
  'no-undo': 'caution',
} as const satisfies Record<string, DangerRank>;

type WithAnyName<Code> = Code extends `${infer Stem}:${string}` ? `${Stem}:${string}` : Code;

export type PlanDangerCode = WithAnyName<keyof typeof PLAN_DANGER_CODES>;
export type DangerCode = PlanDangerCode | keyof typeof CARD_ONLY_CODES;
