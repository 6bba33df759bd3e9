/** The words that people search with, and what they probably want. Names and summaries of commands are searched too. */
export interface Topic {
  readonly words: readonly string[];
  /** The most wanted comes first. */
  readonly commands: readonly string[];
  /** Where the bot has no command for it, this says where Proxmox has it. */
  readonly elsewhere?: string;
}

const topic = (words: string, commands: string, elsewhere?: string): Topic => ({
  words: words.split(' '),
  commands: commands.split(', '),
  elsewhere,
});

const ABOUT_SPACE =
  'storage space, ct resize, vm resize, disk list, disk add, disk move, disk remove, snapshot delete, backup retention, backup delete, node show';
const ONLY_NODES_ARE_UPDATED =
  'These update the nodes, not what is inside guests. bascule node update, in a terminal, replaces only the program of Bascule on the nodes.';
const WHERE_TEMPLATES_ARE =
  'The bot has no list of templates. In Proxmox: the storage → CT Templates, and the resource tree for templates of guests.';

// biome-ignore format: a table reads best with one row on each line
export const TOPICS: readonly Topic[] = [
  topic('disk df space full free storage usage quota grow', ABOUT_SPACE),
  topic('smart drive zfs pool raid ceph osd san nfs vpn kubernetes', 'system list, system show, alert list, storage space'),
  topic('pool', 'set'),
  topic('later tonight', 'ct reboot, vm reboot, node update, node drain, approval list'),
  topic('mount volume unused attach reattach', 'disk list, disk add, disk attach, disk move, disk remove'),
  topic('protection', 'ct protect, vm protect, ct unprotect, vm unprotect'),
  topic('memory ram cpu core swap bigger smaller', 'ct resize, vm resize, ct show, vm show, node show'),
  topic('uptime', 'node list, list'),
  topic('slow load graph performance busy', 'top, ct show, vm show, node show, node list'),
  topic('reboot', 'ct reboot, vm reboot, node reboot, node drain, node return'),
  topic('restart', 'ct reboot, vm reboot, service restart, node reboot, node drain, node return'),
  topic('start boot', 'ct start, vm start, ct recover, vm recover, set'),
  topic('stop shutdown poweroff halt kill off', 'ct shutdown, vm shutdown, ct stop, vm stop, node shutdown, run cancel'),
  topic('restore recover undo rollback revert lost deleted', 'ct restore, vm restore, file restore, file versions, snapshot rollback, ct recover, vm recover, file undo'),
  topic('broken problem error failed failure wrong health status incident', 'alert list, cluster status, system list, backup list, replication list, task list'),
  topic('down dead crash outage failover offline unreachable fence', 'alert list, quorum, recovery plan, ct recover, vm recover, ha list, node return'),
  topic('move migrate migration evacuate maintenance', 'ct migrate, vm migrate, node drain, node return, alert silence, ceph noout'),
  topic('mute quiet silence noise notification pager', 'alert silence, alert snooze, alert ack, alert unsilence, alert test'),
  topic('new create', 'ct create, vm create, snapshot create'),
  topic('delete remove destroy', 'ct destroy, vm destroy, snapshot delete, backup delete, replication remove, person remove'),
  topic('guest container lxc ls', 'list, ct list, vm list, ct show, vm show, ct start, vm start, ct create'),
  topic('pbs datastore verify', 'backup server, backup list'),
  topic('backup vzdump', 'backup list, backup run, ct restore, vm restore, backup test, backup jobs'),
  topic('job schedule nightly prune retention', 'backup jobs, backup add, backup schedule, backup remove, backup retention, backup cover, replication list'),
  topic('access login key sudo user account colleague', 'ssh grant, ssh who, ssh revoke, person add, person remove, person readmit, person list'),
  topic('permission right role allowed', 'whoami, can'),
  topic('approve approval pending request waiting', 'approval list, approval show, deny, run cancel'),
  topic('who history audit changed', 'audit show, task list, approval list, ssh who'),
  topic('domain website https certificate nginx wildcard subdomain htpasswd', 'proxy list, proxy add, proxy remove'),
  topic('freeze lock emergency', 'readonly on, readonly off, readonly show, ct unlock, vm unlock'),
  topic('ip address network', 'ct show, vm show, set, system list'),
  topic('tag note description onboot autostart gateway', 'set, ct show, vm show'),
  topic('task upid', 'task list, task show, task stop, run show, audit show'),
  topic('log syslog journal journalctl dmesg', 'node log, service log, alert show, run show, file show, audit show'),
  topic('update upgrade apt patch package kernel', 'update list, node update, update check, node reboot', ONLY_NODES_ARE_UPDATED),
  topic('shell terminal vnc password', 'ssh grant, ssh who, console'),
  topic('systemctl systemd unit daemon', 'service restart, service log, system list'),
  topic('firewall', 'set, ct show, vm show', 'The bot does not change firewall rules. In Proxmox: Datacenter, the node or the guest → Firewall.'),
  topic('cloud cloud-init image qcow2 template', 'vm create, ct create, clone', WHERE_TEMPLATES_ARE),
  topic('iso', 'set, vm create', 'set GUEST cdrom:NAME.iso inserts an image. To upload or install one, in Proxmox: the storage → ISO Images.'),
];

/** `logs` and `log` are the same word. */
export const singular = (word: string): string => word.replace(/(?<=[a-z]{2}[^su])s$/, '');

export const topicsOfWord = (word: string): readonly Topic[] =>
  TOPICS.filter(({ words }) => words.some((known) => singular(known) === singular(word)));
