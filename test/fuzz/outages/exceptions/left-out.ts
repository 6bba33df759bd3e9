import type { NewsKind } from '../../../../src/core/alerts/news-kinds.ts';

/** By reason, the kinds that no problem of this test raises. */
// biome-ignore format: one reason on each line
export const LEFT_OUT: Readonly<Record<string, readonly NewsKind[]>> = {
  'It ends an alert or only informs, so it has no button.': [
    'node-back', 'node-unreachable-brief', 'node-back-from-maintenance', 'ha-armed', 'ha-failback', 'ha-master-changed',
    'planned-migration', 'quorum-restored', 'cluster-joined', 'schedule-unblocked', 'qdevice-back', 'votes-expected', 'link-up', 'backup-succeeded',
    'backup-covered', 'backup-recent', 'backup-verify-finished', 'backup-sync-finished', 'datastore-gc-finished',
    'datastore-prune-finished', 'replication-recovered', 'replication-job-created', 'replication-job-removed',
    'replication-direction-switched', 'storage-ok', 'disk-ok', 'drive-ok', 'zfs-ok', 'ceph-ok', 'san-ok', 'network-ok',
    'vpn-ok', 'share-ok', 'kubernetes-ok', 'host-ok', 'host-back', 'system-backup-ok', 'site-ok', 'copy-ok',
    'certificate-ok', 'updates-available', 'test', 'ct-created', 'guest-up', 'guest-service-ok', 'cluster-seen',
    'monitored-again', 'system-disk-included', 'safety-backup-protected', 'bot-ok', 'backup-node-died',
    'ssh-access-ok', 'ha-can-start', 'mount-backed-up', 'backup-test-passed', 'backup-of-test-copy',
  ],
  'It is a stage or the aftermath of a node’s outage. The stories judge the alert of the node, up to its failover.': [
    'node-reboot', 'node-fencing-started', 'node-fenced', 'fencing-stalled', 'ha-failover', 'ha-failover-failed',
    'recovery-stalled', 'failover-cleanup', 'replication-followup-of-failover',
  ],
  'It is a past event. The button closes it and covers nothing else, as for the backup that fails.': [
    'backup-partial', 'backup-aborted', 'backup-succeeded-with-warnings', 'node-crashed', 'guest-restarted',
    'guest-out-of-memory', 'service-relocated-after-start-failure', 'system-mail', 'unparseable-notification',
  ],
  'It takes tasks that hang or fail for long. habits/hangs.slow.test.ts plays these while other exceptions are in force.': [
    'backup-too-old', 'backup-hangs', 'backup-server-job-late', 'replication-overdue', 'service-error',
  ],
  'It takes the node program, which would make each story several times as dear.': [
    'link-down', 'network-trouble', 'vpn-trouble', 'san-trouble', 'share-trouble', 'site-down', 'copy-stale',
    'guest-service-failed', 'host-trouble',
  ],
  'It takes a guest that the bot has restored, which these sites do not have.': ['guest-beside-copy', 'guest-kept-off', 'old-disks-kept', 'safety-backup-at-risk'],
  'It takes a second cluster, which these sites do not have.': ['guest-twin-runs', 'sender-may-return'],
  'It takes a Kubernetes cluster, which these sites do not have.': ['kubernetes-trouble'],
  'It is a notice, which calls nobody even without an exception.': ['node-maintenance', 'ha-disarmed', 'system-backup-missing'],
  'It has one severity and one subject, like the lock or the QDevice that take part.': [
    'votes-unexpected', 'ha-move-failing', 'replication-never-run',
    'ha-may-not-start', 'mount-not-backed-up', 'backup-test-failed', 'storage-on-root-disk',
  ],
  'It is always told, which test/src/core/alerts/exceptions.test.ts checks for each source.': ['guest-runs-twice', 'cluster-split', 'disk-in-doubt', 'unfinished-receive'],
  'It is about the bot, so no state of the cluster gives a verdict.': ['not-monitored', 'bot-trouble', 'store-outdated', 'schedule-blocked'],
  'It needs grants and accounts, which test/handlers/schedules/access-ended.slow.test.ts has.': ['ssh-access-wrong'],
};
