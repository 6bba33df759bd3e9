import type { CardText } from '../../src/core/chat/card.ts';
import type { Vocabulary } from '../../src/core/commands/vocabulary.ts';
import { asCode, cardText } from '../../src/core/text/card-text.ts';
import { topicsOfWord } from '../help/topics/words.ts';

const limit = (cues: string, says: CardText) => ({ cues, says });

const asInHelp = (word: string): string =>
  topicsOfWord(word)
    .flatMap(({ elsewhere }) => elsewhere ?? [])
    .join(' ');

const NAME_THE_GUESTS = cardText`Bascule needs the guests by name, tag or pool. Write web1,web2 or tag:web or pool:staging in place of the guest. ${asCode('{root}list')} shows the guests.`;
const DELETE_SNAPSHOTS = cardText`Bascule deletes snapshots by name or by age: ${asCode('{root}snapshot delete tag:TAG NAME')} or ${asCode('{root}snapshot delete older:30d')}. ${asCode('{root}snapshot list older:7d')} shows the old ones.`;
const ROLES_ARE_IN_CONFIG = cardText`Roles are set in the config of Bascule, not from the chat. ${asCode('{root}whoami')} shows yours.`;
const STOP_TESTS = cardText`Bascule does not change the nightly backup tests from the chat. To turn them off and keep the backups, write ${asCode('enabled: false')} under ${asCode('automations.backup-tests')} in the config. To leave out one guest, see “Test every guest each month” in the manual. ${asCode('{root}run cancel')} stops a test that runs.`;
const MUTE_ALERTS = cardText`Bascule silences alerts by guest, node or kind, and the jobs go on. Use ${asCode('{root}alert silence')} for that. The mails of a job are set in Proxmox.`;
const BACKUP_OF_A_PART =
  'Bascule does not leave a part of a guest out of its backups. In Proxmox, untick Backup in the settings of that disk. For folders of a container, the job has exclude-path.';
const JOB_EXAMPLE = asCode('{root}replication add GUEST NODE schedule:*/30 rate:50');
const CHANGE_A_JOB = cardText`Bascule changes the schedule or rate of a job with ${JOB_EXAMPLE}. For other settings, in Proxmox: the guest → Replication.`;
const NODE_SERVICES = cardText`Bascule does not restart the services of a node. In Proxmox: the node → System. ${asCode('{root}node log NODE UNIT')} shows the log of one.`;

/** These count only where no command explains the whole line. */
// biome-ignore format: a table reads best with one row on each line
export const LIMITS: Vocabulary['limits'] = [
  limit('PAUSE|skip|exclude|omit|remove|cancel|no|not|dont|out test|testing BACKUP|restore|nightly, DELETE test|testing BACKUP|restore !of|from', STOP_TESTS),
  limit('PAUSE|DELETE|no ALERT|mail|email BACKUP|REPLICA|HA', MUTE_ALERTS),
  limit('exclude|skip|omit BACKUP DISK|FILE, exclude|skip|omit BACKUP {path}, remove|take BACKUP DISK from|out', BACKUP_OF_A_PART),
  limit('firewall|iptables, open|block|close port, block|ban|unblock {address}', asInHelp('firewall')),
  limit('iso !insert|attach|mount|load|put', asInHelp('iso')),
  limit('terminal|exec|bash, CT|VM enter, ssh|shell|console {node}', cardText`Bascule has no shell or console of its own. ${asCode('{root}ssh grant')} gives SSH access to a guest, and ${asCode('{root}console')} links to its console in Proxmox.`),
  limit('CHANGE|reset|forgot password, passwd', cardText`Bascule does not change passwords. ${asCode('{root}ssh grant')} gives access with a key.`),
  limit('UPDATE|install {guest}, UPDATE CT|VM|guest', 'Bascule updates nodes, but installs nothing inside guests. Use your own ssh, or a script of your site.'),
  limit('vmstate, SNAPSHOT MEMORY', cardText`Bascule takes snapshots without the memory, with ${asCode('{root}snapshot create')}. To include it, in Proxmox: the VM → Snapshots.`),
  limit('hibernate, suspend|pause {guest} !BACKUP|REPLICA|SNAPSHOT', cardText`Bascule cannot suspend a guest. Use ${asCode('{root}shutdown')} and ${asCode('{root}start')}.`),
  limit('HA rules, affinity|nodeaffinity|resourceaffinity', cardText`Bascule sets only the nodes of a guest under HA, with ${asCode('{root}ha set GUEST nodes:NODE')}. For other rules, in Proxmox: Datacenter → HA.`),
  limit('join|add|DELETE node, delnode|addnode, add|setup qdevice', 'Bascule does not add or remove nodes or votes. Use pvecm on a node.'),
  limit('NEW|DELETE bridge|vlan !CT|VM|guest, NEW|DELETE nic|interface|datastore|zpool|osd', 'Bascule does not set up networks or storages. Do that in Proxmox.'),
  limit('NEW|DELETE pool', cardText`Bascule does not create or delete pools. In Proxmox: Datacenter → Permissions → Pools. ${asCode('{root}set')} moves a guest into or out of one.`),
  limit('dns|nameserver|searchdomain !create|new|SHOW', cardText`Bascule changes only the DNS settings of containers, with ${asCode('{root}set')}. For a node or VM, use Proxmox.`),
  limit('start|stop {unit}, start|stop service|systemctl', cardText`Bascule does not start or stop services. ${asCode('{root}service restart')} restarts one.`),
  limit('off|disable|pause BACKUP, skip|omit BACKUP once|today|tonight|tomorrow|weekend|next', cardText`Bascule does not pause a backup job. For that and its other settings, in Proxmox: Datacenter → Backup. ${asCode('{root}backup jobs')} shows the jobs.`),
  limit('RUN garbagecollection|gc', cardText`Bascule cannot start a garbage collection. On the Backup Server: the datastore → Prune & GC Jobs. ${asCode('{root}backup server')} shows the last one.`),
  limit('keep|protect BACKUP forever|permanently, protect BACKUP', 'Bascule does not protect a backup that exists. In Proxmox: the guest → Backup → Change Protection.'),
  limit('passthrough|gpu|usb|pci', 'Bascule does not pass devices to guests. In Proxmox: the guest → Hardware or Resources.'),
  limit('upload|push|scp, edit|write|DELETE {path} !LOST|RESTORE', 'Bascule shows and restores files, but does not upload, edit or delete them. Use your own ssh.'),
  limit('start|REBOOT|SHUTDOWN all|everything', NAME_THE_GUESTS),
  limit('DELETE SNAPSHOT all|everything|older', DELETE_SNAPSHOTS),
  limit('stop|destroy|delete all|everything', cardText`Bascule does this for one guest or node at a time. ${asCode('{root}list')} shows the guests.`),
  limit('change|edit|modify|limit|throttle REPLICA', CHANGE_A_JOB),
  limit('DELETE|PAUSE|RESUME|RUN REPLICA {guest} {node}', cardText`Bascule could not match this line to a replication job. ${asCode('{root}replication list')} shows the jobs.`),
  limit('unmute|unsilence {guest}, unmute|unsilence {node}', cardText`Bascule could not match this line to a silence. ${asCode('{root}alert list')} shows the silences.`),
  limit('pveproxy|pvedaemon|pvestatd !SHOW, REBOOT corosync, REBOOT service|daemon {node}', NODE_SERVICES),
  limit('renew|order certificate|cert {node}', 'Bascule does not renew the certificate of a node. In Proxmox: the node → System → Certificates.'),
  limit('token|subscription', 'Bascule does not manage API tokens or subscriptions from the chat. Do that in Proxmox.'),
  limit('rebalance|balance', cardText`Bascule does not balance the load. ${asCode('{root}node list')} shows it, and ${asCode('{root}migrate')} moves a guest.`),
  limit('make|promote|demote|add|remove|who|list admin|administrator|approver|operator|viewer, promote|demote {person}, CHANGE|give role', ROLES_ARE_IN_CONFIG),
  limit('convert', 'Bascule does not convert guests. Do that in Proxmox.'),
];
