import { CHAT_SERVICES, type ChatService } from '../../core/chat/platforms.ts';

/** Each flag of `bascule init` answers the question of that name, so that a script needs no terminal. */

interface Flag {
  readonly value?: string;
  readonly says: string;
}

/** Every chat service has at least these. */
type ServiceFlagName = `${ChatService}-${'bot-token-file' | 'channel' | 'person'}`;

export const initFlags = {
  cluster: { value: 'NAME', says: 'The cluster that the other options are for, or the name for a new one.' },
  changes: { says: 'Gives the bot a token that may change things, instead of one that only reads.' },
  'backup-rights': { says: 'Lets the reading token see inside backups. It can then also make and delete them.' },
  'backup-tests': { says: 'Boots each guest from its backup once a month, at night. It needs --changes.' },
  ssh: { says: 'Adds the node account, with which the bot logs in to the nodes over SSH.' },
  login: {
    value: 'USER',
    says: 'Your account on the nodes: root, or one with sudo. Default: the one that init saved.',
  },
  via: { value: 'USER@HOST', says: 'Your jump host. Default: that of the config, if it has one.' },
  'pve-address': { value: 'ADDRESS', says: 'Address of any node. A cluster that the config lacks is added.' },
  fingerprint: { value: 'SHA256', says: 'Fingerprint of its certificate. Read it on the node.' },
  'pve-token-file': { value: 'FILE', says: 'File with the API token, or all that the set-up block has printed.' },
  'pbs-address': { value: 'ADDRESS', says: 'Address of a Proxmox Backup Server to add.' },
  'pbs-fingerprint': { value: 'SHA256', says: 'Fingerprint of its certificate. Read it on its dashboard.' },
  'pbs-token-file': { value: 'FILE', says: 'File with its API token, or all that the lines for it have printed.' },
  'ct-storage': { value: 'NAME', says: 'Storage of new containers. Each --ct-… replaces what --changes proposes.' },
  'ct-bridge': { value: 'NAME', says: 'Their bridge or SDN vnet.' },
  'ct-vlan': { value: 'TAG', says: 'Their VLAN, or none.' },
  'ct-address': { value: 'RULE', says: 'Their IPv4: dhcp, FIRST-LAST/PREFIX, 10.1.0.{vmid}/24 or none.' },
  'ct-range': { value: 'FIRST-LAST', says: 'Their numbers, or none for any.' },
  'ct-gateway': { value: 'ADDRESS', says: 'Their gateway, NODE=ADDRESS,… for one on each node, or none.' },
  'ct-address6': { value: 'RULE', says: 'Their IPv6: auto, dhcp, a range, fd00:1::{vmid}/64 or none.' },
  'ct-gateway6': { value: 'ADDRESS', says: 'Their IPv6 gateway.' },
  'ct-nameserver': { value: 'ADDRESS', says: 'Their DNS servers.' },
  'ct-template': { value: 'NAME', says: 'Their template, or the beginning of its name.' },
  'ct-replicate-to': { value: 'NODES', says: 'Nodes to replicate them to, or none.' },
  'ct-replicate-schedule': { value: 'WHEN', says: 'Schedule of that replication, such as */15.' },
  rules: { value: 'RULES', says: 'House rules to check, such as onboot,backup, or none.' },
  'ssh-host-keys': { value: 'FILE', says: 'File with a line NODE SHA256:… for each node.' },
  'ssh-jump': { value: 'USER@HOST', says: 'Host through which the bot logs in to the nodes, if it cannot directly.' },
  'ssh-jump-key': { value: 'SHA256', says: 'Fingerprint of the host key of that host.' },
  'ssh-vms': {
    value: 'LIST',
    says: 'VMs in which the nodes allow SSH access and files, such as 200-299. Default: none.',
  },
  'ssh-longest': { value: 'TIME', says: 'Longest SSH access that people may ask for, or never. Default: 90d.' },
  'people-jump': { value: 'NODE', says: 'Node through which people log in to guests, if they cannot directly.' },
  'people-jump-address': { value: 'ADDRESS', says: 'Address of that node for people outside.' },
  chat: { value: CHAT_SERVICES.join('|'), says: 'Where people talk to the bot.' },
  'slack-app-token-file': { value: 'FILE', says: 'File with the app-level token of Slack, xapp-….' },
  'slack-bot-token-file': { value: 'FILE', says: 'File with the bot token of Slack, xoxb-….' },
  'slack-channel': { value: 'NAME', says: 'Channel in Slack for alerts.' },
  'slack-person': { value: 'NAME', says: 'Name in Slack of the first admin.' },
  'discord-bot-token-file': { value: 'FILE', says: 'File with the bot token of Discord.' },
  'discord-server': { value: 'NAME', says: 'Discord server, if the bot is on several.' },
  'discord-channel': { value: 'NAME', says: 'Channel on Discord for alerts.' },
  'discord-person': { value: 'NAME', says: 'Name on Discord of the first admin.' },
  approver: { value: 'NAME', says: 'Name in the chat of somebody else who may approve changes.' },
  alone: { says: 'You confirm your own changes, since nobody else is there to approve them.' },
  lead: { says: 'Admins confirm their own changes, and approve the risky ones of operators.' },
  colleague: { value: 'NAME', says: 'Name in the chat of somebody who may use the bot too.' },
  role: { value: 'viewer|requester|operator|admin', says: 'What that colleague may do. Default: viewer.' },
  wake: { says: 'Sends alerts to a pager, a phone or another chat as well. Typed again, it adds one more.' },
  'pager-file': { value: 'FILE', says: 'File with the address or key of that service.' },
  'pager-service': { value: 'NAME', says: 'Which service that is, if its address does not show it.' },
  'pager-login-file': { value: 'FILE', says: 'File with its token, user:password or header, if it wants a login.' },
  'pager-room': { value: 'ID', says: 'Chat in Telegram, or room in Matrix.' },
  'pager-server': { value: 'ADDRESS', says: 'Homeserver of Matrix.' },
  'pager-ca': { value: 'FILE', says: 'Certificate of the private CA of that service.' },
  replace: { value: 'SETTING', says: 'Replaces that token or key, such as shell.key, and revokes the old one.' },
  'secret-file': {
    value: 'FILE',
    says: 'File with the new secret. An option such as --pve-token-file needs no --replace.',
  },
  service: { says: 'Installs and starts the bot as a systemd service, and takes its config, keys and store along.' },
  'no-start': { says: 'Ends when everything is checked, and does not start the bot.' },
} as const satisfies Readonly<Record<string, Flag> & Record<ServiceFlagName, Flag>>;

/** A flag without a value says yes to its question, and with `no-` before it says no. */
export const yesNoInitFlags: readonly string[] = Object.entries<Flag>(initFlags)
  .filter(([name, { value }]) => value === undefined && !name.startsWith('no-'))
  .map(([name]) => name);

type Flags = typeof initFlags;

export type InitValues = {
  readonly [Name in keyof Flags]?: Flags[Name] extends { readonly value: string } ? string : boolean;
};
