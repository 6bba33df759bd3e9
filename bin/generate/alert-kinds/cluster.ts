// The kinds of alerts about what Proxmox itself runs. The figures are the defaults of src/monitoring.
import { AFTER_A_DAY, type KindDescriptions } from './description.ts';

const NODE_IS_BACK = 'The node is back.';
const WITH_NODE = 'With the alert of its node.';
const BACKED_UP = 'A later backup of these guests succeeds.';
const JOB_SUCCEEDS = 'The job succeeds.';

export const NODES = {
  'node-lost': [
    ['A node is unreachable. This is critical after 1 to 3 min.', ['warning', 'critical'], NODE_IS_BACK],
    ['A node that had been drained is unreachable.', 'error', NODE_IS_BACK],
  ],
  'node-crashed': [
    ['A node has booted without a shutdown, and was not seen away.', 'error', AFTER_A_DAY],
    ['A node has booted unseen, and its tasks cannot be read.', 'warning', AFTER_A_DAY],
  ],
  'node-reboot': [['A node reboots. After 15 min it counts as unreachable.', ['notice', 'warning'], NODE_IS_BACK]],
  'node-shutdown': [
    [
      'A node was shut down. This is critical if guests are still down after 15 min.',
      ['notice', 'critical'],
      NODE_IS_BACK,
    ],
  ],
  'node-maintenance': [['A node is in maintenance mode.', 'notice', 'Maintenance mode ends.']],
  'node-fencing-started': [['Proxmox reports by webhook that it is fencing a node.', 'critical', WITH_NODE]],
  'node-fenced': [['Proxmox reports by webhook that it has fenced a node.', 'critical', WITH_NODE]],
  'fencing-stalled': [['Fencing takes more than 150 s, so HA starts no guests.', 'critical', WITH_NODE]],
  'node-back': { reports: 'A node is back after an outage.' },
  'node-unreachable-brief': { reports: 'A node is back before its outage became critical.' },
  'node-back-from-maintenance': { reports: 'A node has left maintenance mode.' },
  'host-trouble': [
    [
      'A service of a node has failed for 5 min; without the node account, for up to 20 min.',
      'warning',
      'The service runs.',
    ],
    ['A clock is over 50 ms off or not synchronised for 10 min (chrony, SSH).', 'warning', 'The clock is right.'],
    [
      'CPU is at 90 % or memory at 95 % for 30 min. The ZFS cache and running backups are allowed for.',
      'warning',
      'The load is 5 points lower for 10 min.',
    ],
    ['Something is not working 5 min after a node has started.', 'warning', 'Everything works again.'],
    ['A node killed a process for lack of memory (SSH).', ['warning', 'error'], 'After 25 h without a kill.'],
  ],
  'host-back': { reports: 'Everything works 5 min after a node has started.' },
  'host-ok': { ends: ['host-trouble'] },
  'quorum-lost': [['The cluster has no quorum.', 'critical', 'It has quorum.']],
  'quorum-restored': { ends: ['quorum-lost'] },
  'cluster-split': [
    [
      'Both sides of a cut link have quorum, as with `two_node`. This is critical after 1 min.',
      ['warning', 'critical'],
      'They have joined, or one side is off.',
    ],
  ],
  'cluster-joined': { ends: ['cluster-split'] },
  'qdevice-lost': [
    [
      'A node lacks the QDevice’s vote in two checks in a row.',
      'warning',
      'It has the vote, or the QDevice was removed.',
    ],
  ],
  'qdevice-back': { ends: ['qdevice-lost'] },
  'votes-unexpected': [
    [
      'Votes were changed in the Corosync config, or lowered with `pvecm expected`.',
      'warning',
      'They are restored. A changed config is accepted after a day.',
    ],
  ],
  'votes-expected': { ends: ['votes-unexpected'] },
  'link-down': [['A Corosync link is down in two checks in a row (SSH).', 'warning', 'The link is up.']],
  'link-up': { ends: ['link-down'] },
} satisfies KindDescriptions;

export const HA = {
  'ha-failover': [
    ['HA started a guest elsewhere. After a planned shutdown this is a warning.', ['warning', 'critical'], WITH_NODE],
  ],
  'ha-failover-failed': [['HA could not start a guest of a failed node elsewhere.', 'critical', WITH_NODE]],
  'recovery-stalled': [['No node can take a guest of a failed node.', 'critical', WITH_NODE]],
  'failover-cleanup': [
    [
      'After an outage, lost changes are at risk, or replication or failback is still disabled.',
      'warning',
      'The jobs have run again and failback is on.',
    ],
  ],
  'service-error': [['An HA guest is in the state `error`.', 'critical', 'The guest runs.']],
  'service-relocated-after-start-failure': [['HA moved a guest because it did not start.', 'warning', AFTER_A_DAY]],
  'ha-move-failing': [
    ['HA failed to move a guest three times in a row.', 'warning', 'The guest moves, or HA stops trying for 10 min.'],
  ],
  'ha-may-not-start': [
    [
      'A guest [may not start](what-is-checked.md#guests-that-would-come-back) where HA would take it.',
      'warning',
      'It would start, or HA no longer moves it.',
    ],
  ],
  'ha-disarmed': [['HA is disarmed.', 'notice', 'HA is armed.']],
  'ha-can-start': { ends: ['ha-may-not-start'] },
  'ha-armed': { ends: ['ha-disarmed'] },
  'ha-failback': { reports: 'HA moved a guest back to its preferred node.' },
  'ha-master-changed': { reports: 'Another node became the HA master.' },
  'planned-migration': { reports: 'An HA guest was migrated on purpose.' },
} satisfies KindDescriptions;

export const GUESTS = {
  'guest-down': [
    ['A guest that should run is down for 90 s, and nothing explains it.', 'warning', 'The guest runs.'],
    [
      'Its start or reboot hangs for 10 min, or another task holds it for 20 min without progress.',
      'warning',
      'The guest runs.',
    ],
    ['QEMU has halted a VM for 45 s, usually because its storage is full.', 'error', 'The VM runs.'],
    ['A renamed or removed node leaves guests behind.', 'error', 'Their configs are moved.'],
  ],
  'guest-unresponsive': [
    [
      'The guest agent of a running VM used to answer, and has been silent for 6 min.',
      'warning',
      'The agent answers or is switched off, or the VM stops.',
    ],
  ],
  'guest-restarted': [['A guest was down unexpectedly and has started again.', 'warning', AFTER_A_DAY]],
  'guest-locked': [
    [
      'No running task explains a lock for 10 min (1 h for `pct mount` and `pct fstrim`).',
      'warning',
      'The lock is gone.',
    ],
    [
      'The task that holds a lock has run for 2 h (12 h to migrate, clone, create or move a disk), and makes no progress.',
      'warning',
      'The lock is gone.',
    ],
    ['A backup froze a guest’s file systems and could not thaw them.', 'critical', 'A later backup thaws them.'],
    [
      'The guest agent of a running VM has reported for 6 min that its file systems are frozen.',
      'critical',
      'The agent reports the thaw, or the VM stops.',
    ],
  ],
  'unfinished-receive': [
    [
      'After a failover, an unfinished replication will roll back a disk.',
      'critical',
      'The bot has ended it, or it is gone and acknowledged.',
    ],
  ],
  'disk-in-doubt': [
    [
      'A node was back just before HA moved a guest, so a replication may have replaced its disk.',
      'error',
      'Somebody marks it as checked.',
    ],
  ],
  'old-disks-kept': [
    [
      'A node is back, and has the old disks of guests that were restored meanwhile. This mentions nobody.',
      'warning',
      'Those disks are deleted, and HA manages the guests again.',
    ],
  ],
  'guest-kept-off': [
    [
      'A guest was recovered without something that no backup held, such as a disk. This mentions nobody.',
      'warning',
      'It goes back to its own disks, or somebody starts or destroys it.',
    ],
  ],
  'sender-may-return': [
    [
      'A standby was started on a ZFS copy, which the next run of its job would roll back. This mentions nobody.',
      'warning',
      'Somebody marks it as done, or the guest has left those disks.',
    ],
  ],
  'guest-beside-copy': [
    [
      'A restored copy runs connected, and its original may start when its node returns.',
      'warning',
      'The original stays off, or the copy has stopped.',
    ],
    ['Both run, and may have the same address.', 'error', 'One has stopped or is disconnected.'],
  ],
  'guest-runs-twice': [['A guest runs on two nodes.', 'critical', 'The second copy has stopped.']],
  'guest-twin-runs': [
    [
      'A guest runs connected in two clusters, with the same number and MAC address.',
      'critical',
      'One copy has stopped or is disconnected, or the pair is accepted.',
    ],
    ['Both ran before the bot looked for twins there. This mentions nobody.', 'warning', 'The same.'],
  ],
  'guest-service-failed': [
    ['A unit in `systems.services` is down or missing for 2 min (SSH).', ['warning', 'error'], 'The unit runs.'],
    ['It restarts three times in 15 min.', 'error', 'It runs for 15 min.'],
    ['It has been starting or stopping for 10 min.', 'error', 'The unit runs.'],
  ],
  'guest-out-of-memory': [
    [
      'A process in a container was killed for lack of memory (SSH).',
      'warning',
      'The container gets more memory, or after 25 h without a kill.',
    ],
  ],
  'site-down': [
    ['A site or port does not answer, or returns 500 or higher, for 2 min.', 'error', 'It answers.'],
    ['The reverse proxy is down or reaches none of its sites for 2 min (SSH).', 'critical', 'It answers.'],
    ['nginx has rejected its configuration for 15 min (SSH).', 'warning', 'nginx accepts it.'],
  ],
  'certificate-expiring': [
    [
      'The certificate of a node or site expires within 14 days (`watch.certificate`). It is critical once expired.',
      ['warning', 'critical'],
      'It is renewed.',
    ],
  ],
  'guest-up': { reports: 'A guest runs or responds again, or is no longer locked.' },
  'guest-service-ok': { ends: ['guest-service-failed', 'guest-out-of-memory'] },
  'site-ok': { ends: ['site-down'] },
  'certificate-ok': { ends: ['certificate-expiring'] },
  'ct-created': { reports: 'A container or VM was created or destroyed outside Bascule.' },
} satisfies KindDescriptions;

export const BACKUPS = {
  'backup-failed': [['A backup job failed for all its guests, or a tape backup failed.', 'error', BACKED_UP]],
  'backup-partial': [['A backup job failed for some of its guests.', 'error', BACKED_UP]],
  'backup-aborted': [['A backup was stopped, or its node failed meanwhile.', ['warning', 'error'], BACKED_UP]],
  'backup-hangs': [
    [
      'A backup has run for 12 h with no output in the last 4, for a day without progress, or for three days.',
      'error',
      'It ends.',
    ],
  ],
  'backup-too-old': [['A guest has no [recent, usable backup](what-is-checked.md#age).', 'warning', BACKED_UP]],
  'backup-not-covered': [['A guest is in no backup job. New guests get a day.', 'warning', 'It is in a job.']],
  'system-disk-left-out': [
    ['A backup or replica lacks the disk that its guest starts from.', 'warning', 'The newest one has that disk.'],
  ],
  'mount-not-backed-up': [
    [
      'Only Proxmox’s default leaves a mount point out of backups. Nobody is mentioned.',
      'warning',
      'It is in a backup, or has `backup=0`.',
    ],
  ],
  'backup-verify-failed': [['A verify job on a Backup Server failed.', 'error', 'The backups verify or are gone.']],
  'backup-test-failed': [['A `backup test` failed. This mentions nobody.', 'warning', 'A test of that guest passes.']],
  'safety-backup-at-risk': [
    ['A safety backup is still not protected after six hours.', 'warning', 'It is protected.'],
    ['It failed its verification, or disappeared, before it was protected.', 'error', 'A day has passed.'],
  ],
  'backup-sync-failed': [['A sync job on a Backup Server failed.', ['warning', 'error'], JOB_SUCCEEDS]],
  'datastore-gc-failed': [
    ['Garbage collection on a Backup Server failed, warned or missed chunks.', ['warning', 'error'], JOB_SUCCEEDS],
  ],
  'datastore-prune-failed': [
    ['A prune job on a Backup Server failed or could not delete.', ['warning', 'error'], JOB_SUCCEEDS],
  ],
  'backup-server-job-late': [
    [
      'A job on a Backup Server hangs, was not started, verifies nothing, or leaves backups uncopied.',
      ['warning', 'error'],
      JOB_SUCCEEDS,
    ],
  ],
  'system-backup-missing': [
    [
      'Something [other than a guest](../monitor-more.md#backups-of-everything-else) has no recent backup.',
      'notice',
      'It has one.',
    ],
    ['vzdump has left out a container’s ACLs and attributes.', 'notice', 'A backup has them.'],
  ],
  'backup-succeeded': { reports: 'A backup job succeeded.' },
  'backup-succeeded-with-warnings': { reports: 'A backup job succeeded with warnings.' },
  'backup-node-died': { reportedAs: 'backup-aborted' },
  'backup-covered': { ends: ['backup-not-covered'] },
  'system-disk-included': { ends: ['system-disk-left-out'] },
  'safety-backup-protected': { ends: ['safety-backup-at-risk'] },
  'backup-recent': { ends: ['backup-too-old', 'backup-hangs'] },
  'backup-verify-finished': { reports: 'A verify job succeeded.' },
  'backup-of-test-copy': {
    reports: 'A job has backed up the copy of a `backup test`. It is listed until you delete it.',
  },
  'backup-test-passed': { ends: ['backup-test-failed'] },
  'mount-backed-up': { ends: ['mount-not-backed-up'] },
  'backup-sync-finished': { reports: 'A sync job succeeded.' },
  'datastore-gc-finished': { reports: 'Garbage collection succeeded.' },
  'datastore-prune-finished': { reports: 'A prune job succeeded.' },
  'system-backup-ok': { ends: ['system-backup-missing'] },
} satisfies KindDescriptions;

export const REPLICATION = {
  'replication-failed': [
    ['No retry can fix it, or a timeout outlasts the first retry.', 'error', JOB_SUCCEEDS],
    ['Otherwise: three failures, or a copy older than 15 min (`watch.replicationFailing`).', 'error', JOB_SUCCEEDS],
  ],
  'replication-overdue': [
    ['A copy is overdue, and no job of its node sends data.', 'warning', JOB_SUCCEEDS],
    ['A copy is an hour overdue, or a first run has lasted a week, although data is sent.', 'warning', JOB_SUCCEEDS],
  ],
  'replication-never-run': [['A job has not run within 2 h, or 1 h after it was due.', 'warning', JOB_SUCCEEDS]],
  'copy-stale': [
    [
      'Snapshots or copies by syncoid are missing for 1.5 times their usual interval plus 90 min (SSH).',
      'warning',
      'A new one arrives.',
    ],
    ['A machine in `shell.copyHosts` cannot be read while copies are due there.', 'warning', 'It can be read.'],
  ],
  'replication-recovered': { reports: 'A job that failed or was late has succeeded.' },
  'replication-followup-of-failover': {
    reports: 'A job fails only because one of its nodes is down, or the lost changes there have a new state.',
  },
  'replication-direction-switched': { reports: 'A job was reversed, because its guest has moved.' },
  'replication-job-created': { reports: 'A replication job was created.' },
  'replication-job-removed': { reports: 'A replication job was removed.' },
  'copy-ok': { ends: ['copy-stale'] },
} satisfies KindDescriptions;

export const MONITORING = {
  'cluster-blind': [
    [
      'A cluster does not answer for 2 min (`watch.blind`). This is critical after 5 min.',
      ['error', 'critical'],
      'It answers.',
    ],
    ['The state of HA is no longer being updated.', 'error', 'It is updated.'],
  ],
  'store-outdated': [['The bot has started from an older copy of its store.', 'critical', 'An admin allows changes.']],
  'schedule-blocked': [
    [
      'The result of a schedule’s request has been unknown for 5 min. It mentions nobody.',
      'error',
      'The request is closed.',
    ],
  ],
  'schedule-unblocked': { ends: ['schedule-blocked'] },
  'not-monitored': [
    ['`pvestatd` hangs, or guests or tasks cannot be listed, for 5 min.', 'error', 'The check works.'],
    ['A token lacks a right that monitoring needs.', ['warning', 'error'], 'It has the right.'],
    [
      'A read of a storage, the disks or the system log hangs, and is no longer sent.',
      ['warning', 'error'],
      'The hang is over.',
    ],
    ['Backups cannot be listed for 1 h.', 'error', 'The check works.'],
    [
      'Another check fails three times and for 15 min (1 h for certificates and updates, 6 h for a guest agent).',
      'warning',
      'The check works.',
    ],
  ],
  'ssh-access-wrong': [
    ['SSH access that has ended is still open in a guest.', 'warning', 'The account is seen closed.'],
    [
      'A guest’s accounts differ from its grants, or cannot be read after its start.',
      'warning',
      'They are seen as granted.',
    ],
  ],
  'bot-trouble': [
    ['A stored alert cannot be read.', 'warning', 'Somebody closes it.'],
    ['A channel takes no posts, or a chat refuses the bot’s token.', ['warning', 'critical'], 'Posts work.'],
    ['No commands arrive from a chat for 5 min, although posts work.', 'error', 'They arrive.'],
    ['An API token or its user expires within 14 days.', ['warning', 'error'], 'It has a later date.'],
    ['Some addresses of a cluster have a certificate that is not trusted.', 'warning', 'All are trusted.'],
    ['The bot lacks an address, account or right for a node failure.', 'warning', '`bascule init` adds it.'],
    ['A second copy of the bot seems to be connected to the chat.', 'error', 'It no longer shows.'],
    ['The disk of the bot’s store is almost full for 2 min.', ['warning', 'error'], 'It has room.'],
  ],
  'system-mail': [['A webhook forwards a mail to root, for example from smartd.', ['notice', 'error'], AFTER_A_DAY]],
  'unparseable-notification': [['A webhook could not be understood.', 'warning', AFTER_A_DAY]],
  'cluster-seen': { ends: ['cluster-blind'] },
  'monitored-again': { ends: ['not-monitored'] },
  'ssh-access-ok': { ends: ['ssh-access-wrong'] },
  'bot-ok': { ends: ['bot-trouble'] },
  'updates-available': { reports: 'Package updates are available.' },
  test: { reports: 'A test notification.' },
} satisfies KindDescriptions;
