/** The groups of `help all`, in their order. A command stands in the first that matches its name. */
export const TASKS: readonly (readonly [task: string, commands: RegExp])[] = [
  ['See how things are', /^((ct |vm )?(list|show)|cluster|quorum|storage|system|task|top|console)\b/],
  ['Handle alerts', /^alert /],
  ['Start, stop and move', /^(start|shutdown|stop|reboot|migrate|service|script)\b/],
  ['Create and change guests', /^(ct|vm|clone|resize|rename|set|disk|(un)?protect|unlock|destroy|rules|proxy)\b/],
  ['Get data back', /^(restore|file|snapshot rollback)\b/],
  ['Back up', /^(backup|snapshot) /],
  ['Survive a failed node', /^(replication|ha|recover|recovery)\b/],
  ['Maintain nodes', /^(node|update|ceph) /],
  ['Give access', /^(ssh|person|2fa) /],
  ['Approve and review', /^(approval|deny|run|audit|readonly)\b/],
  ['About you', /./],
];

/** Commands that people take for each other, and what each does. */
// biome-ignore format: a table reads best with one row on each line
export const LOOK_ALIKES: readonly Readonly<Record<string, string>>[] = [
  { shutdown: 'is clean', stop: 'is by force, and loses unsaved data' },
  { restore: 'brings a guest back from a backup', recover: 'starts it elsewhere when its node or pool has failed', 'snapshot rollback': 'puts it back to a snapshot' },
  { 'backup delete': 'deletes one backup', 'backup remove': 'removes a backup job, and keeps its backups' },
  { 'backup run': 'backs up now', 'backup add': 'creates a job', 'backup cover': 'adds guests to a job' },
  { 'alert ack': 'ends reminders', 'alert snooze': 'pauses them', 'alert silence': 'holds back new alerts too' },
  { 'ssh revoke': 'ends SSH access', 'person remove': 'ends it everywhere, and locks them out of Bascule' },
  { 'update list': 'shows packages', 'update check': 'tests for the next major version', 'node update': 'installs' },
  { deny: 'refuses a request', 'run cancel': 'withdraws or stops one', 'task stop': 'ends a task of Proxmox' },
];

/** A button, an alert or the set-up leads to these, so `help all` has them under Details. They work like any other. */
// biome-ignore format: a table reads best with one row on each line
export const RARELY_TYPED: ReadonlySet<string> = new Set([
  'ct list', 'vm list', 'system list',
  'alert ack', 'alert snooze', 'alert recheck', 'alert test',
  'rules enforce', 'rules except', 'rules fix',
  'file undo', 'snapshot extend', 'snapshot retention',
  'replication abort', 'replication keep', 'replication renew', 'replication missing',
  'update check',
  'ssh keep', 'ssh sync', 'ssh import', 'person prove', 'person readmit',
  'deny', 'run show', 'readonly show',
]);
