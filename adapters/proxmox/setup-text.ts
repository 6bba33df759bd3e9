import { shownCommandName } from '../../src/core/commands/command.ts';
import { auditPrivilegesAt } from '../../src/core/pve/token-privileges.ts';
import { capitalize } from '../../src/core/text/format.ts';
import {
  type CommandWithPrivileges,
  findLackingPrivileges,
  hasPrivilegesOnRequest,
  privilegesForCommands,
} from './command-privileges.ts';
import { BACKUP_RIGHTS_ALLOW, BACKUP_RIGHTS_SHOW, giveBackupRightsLines } from './reading-token.ts';
import { AGENTS_ROLE, addRoleLine, changingRoles, type PveRole, WATCH_ROLE } from './roles.ts';
import { EXPIRY_FUNCTION } from './token-expiry.ts';

/**
 * `bascule setup pve` prints what an administrator pastes on a node so that Proxmox VE speaks to the bot. It changes
 * nothing.
 */
export interface PveSetup {
  /** Bascule's name for the cluster. */
  readonly cluster: string;
  /** The nodes reach our webhooks here. It has no path: `https://bot.example`. */
  readonly url: string;
  /** It says whether the config has a secret for webhooks. The secret itself is never printed. */
  readonly hasSecret: boolean;
  /** It says whether other machines can reach the address. */
  readonly reachable: boolean;
  /** These commands change something and shall be possible. A bot that only reads has none. */
  readonly changes: readonly CommandWithPrivileges[];
  readonly major: number;
  readonly replicates: boolean;
  /** The reading token also gets the rights to make and delete backups. */
  readonly backupRights?: boolean;
}

/** The body is valid JSON whatever the title and the message hold (measured on Proxmox VE 8.4 and 9.1). */
function bodyTemplate(cluster: string): string {
  return `{"v":1,"cluster":"${cluster}","severity":"{{ severity }}","timestamp":{{ timestamp }},"title":"{{ escape title }}","message":"{{ escape message }}","fields":{{ json fields }}}`;
}

/** Targets and matchers share one set of names, so these two must differ. */
export const NOTIFICATION_TARGET = 'bascule';
export const NOTIFICATION_MATCHER = 'all-to-bascule';

export function pveSetupText(setup: PveSetup): string {
  const { cluster, url, major } = setup;
  const hook = `${url}/hooks/pve/${cluster}`;
  return [
    `# Proxmox VE, cluster ${cluster}: rights to look, and notifications to ${hook}`,
    '# Everything below is run once, as root, on any one node of the cluster. Nothing was changed by printing it.',
    ...warningsText(setup),
    '',
    ...readingText(),
    ...agentsText(major),
    ...backupRightsText(setup.backupRights ?? false),
    ...changesText(setup),
    '',
    ...notificationsText(cluster, hook),
  ].join('\n');
}

function warningsText({ cluster, url, hasSecret, reachable }: PveSetup): readonly string[] {
  const lines: string[] = [];
  if (!hasSecret)
    lines.push(
      '#',
      `# ! clusters.${cluster}.watch.hookSecret is not set: its webhooks are refused until it is. Make one with`,
      '#   openssl rand -base64 33',
    );
  if (!reachable)
    lines.push(
      '#',
      `# ! ${url} cannot be reached from the nodes: set hooks: with a host and publicUrl, and print this again.`,
    );
  return lines;
}

function readingText(): readonly string[] {
  return [
    '# 1. Rights to look. They change nothing, and allow reading the settings, state and task logs of all nodes and',
    '#    guests, and the names of all backups.',
    addRoleLine(WATCH_ROLE),
    `pveum user add bascule@pve --comment 'Bascule, the chat bot'`,
    ...EXPIRY_FUNCTION,
    'pveum user token add bascule@pve watch --privsep 1 $(expiry)',
    `pveum acl modify / --roles BasculeWatch --users 'bascule@pve' --tokens 'bascule@pve!watch'`,
  ];
}

function backupRightsText(isWanted: boolean): readonly string[] {
  if (!isWanted)
    return [
      `#    Wider rights would add ${BACKUP_RIGHTS_SHOW}.`,
      '#    They allow making and deleting backups, so they are left out. To get them, add --backup-rights.',
    ];
  return [
    `#    Anybody with this token can then ${BACKUP_RIGHTS_ALLOW}.`,
    '#    Write the storage of your backups instead of NAS. Not one that holds disks of guests: there, this token could',
    '#    also restore a backup over a guest.',
    ...giveBackupRightsLines('bascule@pve!watch', ['NAS']),
  ];
}

function notificationsText(cluster: string, hook: string): readonly string[] {
  const base64 = (text: string) => Buffer.from(text).toString('base64');
  return [
    '# 2. The target. Type the secret when you are asked: it stays out of the history and of this text.',
    '#    Webhooks need Proxmox VE 8.3 or newer. Paste everything from this brace to the last one at once.',
    '#    To change the secret or the address, paste that part again.',
    // Without the braces, `read` can take the next pasted line for the secret.
    '{',
    `read -rsp 'hookSecret of ${cluster}: ' SECRET; echo`,
    `exists() { pvesh get "/cluster/notifications/$1" --output-format json | grep -E "\\"name\\" *: *\\"$2\\"" >/dev/null; }`,
    `HOW=(create /cluster/notifications/endpoints/webhook --name ${NOTIFICATION_TARGET})`,
    `exists endpoints/webhook ${NOTIFICATION_TARGET} && HOW=(set /cluster/notifications/endpoints/webhook/${NOTIFICATION_TARGET})`,
    `pvesh "\${HOW[@]}" --method post \\`,
    `  --url '${hook}' \\`,
    `  --header "name=Authorization,value=$(printf '%s' 'Bearer {{ secrets.bot }}' | base64 -w0)" \\`,
    `  --header 'name=Content-Type,value=${base64('application/json')}' \\`,
    `  --secret "name=bot,value=$(printf '%s' "$SECRET" | base64 -w0)" \\`,
    `  --body '${base64(bodyTemplate(cluster))}'`,
    'unset SECRET',
    '#    In the GUI: Datacenter, Notifications, Add, Webhook. Method POST, the URL above, header Authorization with',
    '#    Bearer {{ secrets.bot }}, secret bot, and as the body exactly:',
    `#    ${bodyTemplate(cluster)}`,
    '#    The body must be this one: without escape and json it is no JSON as soon as a message has two lines.',
    '',
    '# 3. The matcher: everything, so that the bot and not Proxmox decides what is posted. Forwarded system mail',
    '#    (SMART, ZED) has the severity unknown, which a filter by severity would drop.',
    `exists matchers ${NOTIFICATION_MATCHER} ||`,
    `  pvesh create /cluster/notifications/matchers --name ${NOTIFICATION_MATCHER} --target ${NOTIFICATION_TARGET} --comment 'All to Bascule'`,
    '#    Mail is still sent as before: the default matcher does not change.',
    '',
    '# 4. Backup jobs that send mail by themselves never reach a webhook. Those that do:',
    `pvesh get /cluster/backup --output-format json | perl -MJSON -0777 -ne \\`,
    `  'for (@{decode_json $_}) { my $m = $_->{"notification-mode"} // "auto"; print "$_->{id}\\n" if $m eq "legacy-sendmail" || ($m eq "auto" && $_->{mailto}) }'`,
    '#    Run this for each of them. Its mail then follows the matchers, by default to root@pam, and no longer its mailto:',
    `#    pvesh set /cluster/backup/JOB --notification-mode notification-system`,
    '',
    '# 5. Test the target. The command fails if the bot cannot be reached or refuses the secret. The bot posts no alert',
    '#    for a test, and only mentions it in its next daily report. A test bypasses the matcher of step 3.',
    `pvesh create /cluster/notifications/targets/${NOTIFICATION_TARGET}/test`,
    '',
    '# TLS: the node checks the certificate of the address against its own authorities. A self-signed one must be added on',
    '# every node (/usr/local/share/ca-certificates, update-ca-certificates). http_proxy of datacenter.cfg is used as well.',
    '}',
  ];
}

function agentsText(major: number): readonly string[] {
  if (major < 9)
    return ['#    Disks in VMs are read by the program on the nodes. Do not give VM.Monitor: it is root in every VM.'];
  return [
    '#    This allows asking guest agents for facts about VMs: disks, addresses, who is logged in. Proxmox VE 8 lacks it:',
    addRoleLine(AGENTS_ROLE),
    `pveum acl modify ${AGENTS_ROLE.path} --roles ${AGENTS_ROLE.name} --users 'bascule@pve' --tokens 'bascule@pve!watch'`,
  ];
}

/** Changes get a second token, with one role for each path that it works on. */
function changesText({ changes, major, replicates, backupRights }: PveSetup): readonly string[] {
  const wanted = changes.filter((command) => !hasPrivilegesOnRequest(command));
  const roles = changingRoles(changes, major, replicates);
  const rights = privilegesForCommands(wanted, major, replicates);
  const given = new Map(rights.map(({ path, privileges }) => [path, new Set(privileges)]));
  const onRequest = changes.filter(hasPrivilegesOnRequest).flatMap((command) => onRequestText(command, major));
  const caveat = major >= 9 ? '' : ', which also allows to change storage definitions';
  const replication = findLackingPrivileges(given, wanted, major).flatMap(({ path, privilege, commands }) => [
    `#    Where containers are replicated, ${commands.join(' and ')} need ${privilege} on ${path} too${caveat}.`,
    '#    house.ct.replicateTo is empty, so it is left out. If you want it:',
    `#    pveum role add BasculeReplicate --privs '${privilege}'`,
    `#    pveum acl modify ${path} --roles BasculeReplicate --users 'bascule@pve' --tokens 'bascule@pve!operate'`,
  ]);
  if (rights.length === 0) return onRequest;
  const version = major >= 9 ? `${major} (for 8: --pve 8.4)` : String(major);
  const lines = [
    '',
    `#    Rights to change, for a second token, on Proxmox VE ${version}. These commands need them:`,
    `#    ${wanted.map(shownCommandName).join(', ')}`,
    '#    Fewer: print this again with --for "ct start" --for snapshot, and so on. Nothing here may change users, rights or the settings of nodes.',
    ...allowedLines(roles),
    ...roles.map(addRoleLine),
    'pveum user token add bascule@pve operate --privsep 1 $(expiry)',
    `pveum acl modify / --roles BasculeWatch --tokens 'bascule@pve!operate'`,
  ];
  if (major >= 9)
    lines.push(`pveum acl modify ${AGENTS_ROLE.path} --roles ${AGENTS_ROLE.name} --tokens 'bascule@pve!operate'`);
  for (const { name, path } of roles)
    lines.push(`pveum acl modify ${path} --roles ${name} --users 'bascule@pve' --tokens 'bascule@pve!operate'`);
  const storageRole = roles.find(({ path }) => path === '/storage');
  if (backupRights && storageRole)
    lines.push(
      '#    The role on NAS above hides this one there. Write the storage of your backups again:',
      `pveum acl modify /storage/NAS --roles ${storageRole.name} --users 'bascule@pve' --tokens 'bascule@pve!operate'`,
    );
  return [...lines, ...replication, ...onRequest];
}

/** What Proxmox lets anybody do who has the token, whatever the bot does with it. */
export const PRIVILEGE_ALLOWS: Readonly<Record<string, string>> = {
  'VM.Allocate': 'create guests, and destroy any guest with its disks',
  'VM.Backup': 'make, read and delete backups, and restore one over its guest',
  'VM.Clone': 'copy any VM or container with its data',
  'VM.Config.CDROM': 'change the CD in any VM, and so boot it from any ISO image on a storage',
  'VM.Config.CPU': 'change the cores of any guest',
  'VM.Config.Cloudinit': 'change the cloud-init keys, password and addresses of any VM',
  'VM.Config.Disk': 'add, grow, detach and delete disks',
  'VM.Config.HWType': 'change the virtual hardware of any VM',
  'VM.Config.Memory': 'change the memory of any guest',
  'VM.Config.Network': 'change network cards and addresses; before qemu-server 9.2.11, also cloud-init',
  'VM.Config.Options': 'change other settings, such as protection and start at boot',
  'VM.Migrate': 'move any guest to another node',
  'VM.PowerMgmt': 'start, stop, reset and suspend any guest',
  'VM.Replicate': 'add, change and remove replication jobs',
  'VM.Snapshot': 'make and delete snapshots, and roll back to one',
  'Datastore.Allocate': 'change and remove storage definitions, and delete anything on a storage',
  'Datastore.AllocateSpace': 'fill storages with disks and backups',
  'Datastore.AllocateTemplate': 'put templates and ISO images on storages',
  'Pool.Allocate': 'add and remove pools, and move guests between them, which changes who has rights on those',
  'SDN.Use': 'connect guests to any bridge',
  'Sys.AccessNetwork': 'make a node fetch any address, also inside your network',
  'Sys.PowerMgmt': 'reboot nodes and switch them off',
};

function allowedLines(roles: readonly PveRole[]): readonly string[] {
  const given = new Set(roles.flatMap(({ privileges }) => privileges));
  const described = Object.entries(PRIVILEGE_ALLOWS).filter(([privilege]) => given.has(privilege));
  return ['#    Anybody with this token can:', ...described.map(([name, allows]) => `#      ${allows} (${name})`)];
}

function onRequestText(command: CommandWithPrivileges, major: number): readonly string[] {
  const verb = command.name.slice(command.name.lastIndexOf(' ') + 1);
  const role = `Bascule${capitalize(verb)}`;
  return [
    `#    Left out: ${shownCommandName(command)}, which ${command.privileges?.[0]?.onRequest ?? ''}. If you want it:`,
    ...privilegesForCommands([command], major).flatMap(({ path, privileges }) => [
      `#    pveum role add ${role} --privs '${[...auditPrivilegesAt(path), ...privileges].join(',')}'`,
      `#    pveum acl modify ${path} --roles ${role} --users 'bascule@pve' --tokens 'bascule@pve!operate'`,
    ]),
  ];
}
