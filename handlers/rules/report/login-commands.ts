import type { CheckedNode } from '../breaches/node-logins.ts';

/**
 * People type these lines on a node so that its logins follow the rules. They are never a button, since a person without
 * a key is locked out. The files sort before the others of sshd, which takes the first value that it finds (OpenSSH 9.2).
 */
export interface LoginFix {
  readonly says: readonly string[];
  readonly code: string;
}

const ADDRESS = /^[0-9A-Fa-f.:]+$/;
const USER = /^[A-Za-z_][\w.-]*$/;

export function describeLoginFix(checked: readonly CheckedNode[]): LoginFix | undefined {
  const nodesBreaking = (rule: string) =>
    checked.filter(({ breaches }) => breaches.some((breach) => breach.rule === rule));
  const root = nodesBreaking('rootLogin');
  const sudo = nodesBreaking('sudo');
  if (root.length === 0 && sudo.length === 0) return undefined;
  const addresses = [...new Set(checked.flatMap(({ logins }) => logins.nodes.map(({ address }) => address)))];
  const people = [...new Set(sudo.flatMap(({ logins }) => logins.sudo))].filter((user) => USER.test(user)).sort();
  const nodeAddresses = addresses.filter((address) => ADDRESS.test(address)).sort();
  const names = (nodes: readonly CheckedNode[]) => nodes.map(({ node }) => node).join(', ');
  const says = [
    'Logins to nodes are changed by hand. Stay logged in until a new login with a key and sudo has worked.',
  ];
  const commands: string[] = [];
  if (root.length > 0) {
    says.push(
      'Root must still reach each node from the others: Proxmox moves and replicates guests that way.',
      'If guests are moved over a network of its own, add the addresses of the nodes there.',
    );
    commands.push(
      `# as root on ${names(root)}`,
      writeFileCommand('10-root-login.conf', rootLoginConfig(nodeAddresses)),
    );
  }
  if (people.length > 0)
    commands.push(`# as root on ${names(sudo)}`, writeFileCommand('11-sudo-login.conf', keysOnlyConfig(people)));
  commands.push('sshd -t && systemctl reload ssh');
  return { says, code: commands.join('\n') };
}

function rootLoginConfig(addresses: readonly string[]): readonly string[] {
  const lines = ['PermitRootLogin no'];
  if (addresses.length > 0)
    lines.push(`Match Address ${addresses.join(',')}`, '  PermitRootLogin prohibit-password', 'Match all');
  return lines;
}

function keysOnlyConfig(users: readonly string[]): readonly string[] {
  return [
    `Match User ${users.join(',')}`,
    '  PasswordAuthentication no',
    '  KbdInteractiveAuthentication no',
    'Match all',
  ];
}

/** No line holds a quote: names and addresses are checked above. */
const writeFileCommand = (file: string, lines: readonly string[]): string =>
  `printf '%s\\n' ${lines.map((line) => `'${line}'`).join(' ')} > /etc/ssh/sshd_config.d/${file}`;
