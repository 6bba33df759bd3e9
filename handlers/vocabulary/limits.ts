import type { Vocabulary } from '../../src/core/commands/vocabulary.ts';
import { topicsOfWord } from '../help/topics/words.ts';

const limit = (cues: string, says: string) => ({ cues, says });

const asInHelp = (word: string): string =>
  topicsOfWord(word)
    .flatMap(({ elsewhere }) => elsewhere ?? [])
    .join(' ');

/** These count only where no command explains the whole line. */
// biome-ignore format: a table reads best with one row on each line
export const LIMITS: Vocabulary['limits'] = [
  limit('firewall|iptables, open|block|close port, block|ban|unblock {address}', asInHelp('firewall')),
  limit('clone|duplicate, make|create copy|same {guest}', asInHelp('clone')),
  limit('iso', asInHelp('iso')),
  limit('LOG|dmesg {node}', asInHelp('log')),
  limit('console|terminal|vnc|exec|bash, CT|VM enter, ssh|shell {node}', 'Bascule has no shell or console. Use your own ssh: {root}ssh grant gives access to a guest.'),
  limit('CHANGE|reset|forgot password, passwd', 'Bascule does not change passwords. {root}ssh grant gives access with a key.'),
  limit('UPDATE|install {guest}', 'Bascule updates nodes, but installs nothing inside guests. Use your own ssh, or a script of your site.'),
  limit('hibernate, suspend|pause {guest}', 'Bascule cannot suspend a guest. Use {root}shutdown and {root}start.'),
  limit('join|add|DELETE node, delnode|addnode, add|setup qdevice', 'Bascule does not add or remove nodes or votes. Use pvecm on a node.'),
  limit('NEW|DELETE bridge|vlan|nic|interface|datastore|zpool|osd', 'Bascule does not set up networks or storages. Do that in Proxmox.'),
  limit('NEW|DELETE pool', 'Bascule does not create or delete pools. In Proxmox: Datacenter → Permissions → Pools. {root}set moves a guest into or out of one.'),
  limit('dns|nameserver|searchdomain !create|new', 'Bascule changes only the DNS settings of containers, with {root}set. For a node or VM, use Proxmox.'),
  limit('hard|force reset|REBOOT', 'Bascule has no hard reset. Use {root}stop, which loses unsaved data, and then {root}start.'),
  limit('start|stop {unit}, start|stop service|systemctl', 'Bascule does not start or stop services. {root}service restart restarts one.'),
  limit('DELETE|exclude from job, off|disable|pause BACKUP', 'Bascule does not pause a backup job, or take a guest out of one. In Proxmox: Datacenter → Backup.'),
  limit('passthrough|gpu|usb|pci', 'Bascule does not pass devices to guests. In Proxmox: the guest → Hardware or Resources.'),
  limit('upload|push|scp, edit|write|DELETE {path} !LOST|RESTORE', 'Bascule shows and restores files, but does not upload, edit or delete them. Use your own ssh.'),
  limit('start|REBOOT|SHUTDOWN all|everything', 'Bascule needs the guests by name, tag or pool. Write web1,web2 or tag:web or pool:staging in place of the guest. {root}list shows the guests.'),
  limit('stop|destroy|delete all|everything', 'Bascule does this for one guest or node at a time. {root}list shows the guests.'),
  limit('change|edit|modify|limit|throttle REPLICA', 'Bascule does not edit a replication job. In Proxmox: the guest → Replication.'),
  limit('pveproxy|pvedaemon|pvestatd, REBOOT corosync, REBOOT service|daemon {node}', 'Bascule does not restart the services of a node. In Proxmox: the node → System.'),
  limit('renew|order certificate|cert {node}', 'Bascule does not renew the certificate of a node. In Proxmox: the node → System → Certificates.'),
  limit('token|subscription', 'Bascule does not manage API tokens or subscriptions from the chat. Do that in Proxmox.'),
  limit('rebalance|balance', 'Bascule does not balance the load. {root}node list shows it, and {root}migrate moves a guest.'),
  limit('make|promote|demote|add|remove|who|list admin|administrator|approver|operator|viewer, promote|demote {person}, CHANGE|give role', 'Roles are set in the config of Bascule, not from the chat. {root}whoami shows yours.'),
  limit('convert', 'Bascule does not convert guests. Do that in Proxmox.'),
];
