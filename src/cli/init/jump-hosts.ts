import { logInOverSsh } from '../../../adapters/ssh/login.ts';
import { publicKeyOf } from '../../../adapters/ssh/setup-text.ts';
import type { ClusterConfig } from '../../config/schema.ts';
import { systemClock } from '../../core/clock.ts';
import { explainInitError } from './proxmox-questions.ts';
import type { Prompter, RootScripts } from './types.ts';

/** This file asks for the jump hosts between the bot and the nodes, and between people and their guests. */

export type JumpHost = NonNullable<NonNullable<ClusterConfig['shell']>['jump']>;

const NONE = 'none';
const TIMEOUT_MS = 15_000;

/** Asks for `shell.jump`, the host through which the bot logs in to the nodes, and tries it with the bot's key. */
export async function askForJumpHost(
  prompter: Prompter,
  key: string,
  scripts?: RootScripts,
): Promise<JumpHost | undefined> {
  const typed = await prompter.text({
    name: 'ssh-jump',
    asks: 'Jump host, as USER@HOST',
    initial: NONE,
    help: '\nThe bot logs in to the nodes with SSH. If only another host can reach them, name that one.',
    async check(text) {
      if (text === NONE || parseJumpHost(text)) return undefined;
      return 'Write it as USER@HOST, or USER@HOST:PORT, or none.';
    },
  });
  const jump = parseJumpHost(typed);
  if (!jump) return undefined;
  const { user, host, port } = jump;
  const portOption = port === 22 ? '' : ` -p ${port}`;
  const check = async (text: string) => {
    const hostKey = hostKeyIn(text);
    if (hostKey === undefined) return 'There is no SHA256:… in this.';
    try {
      const link = await logInOverSsh(
        { host, port, hostKeys: [hostKey] },
        { user, key },
        { clock: systemClock, timeoutMs: TIMEOUT_MS, keepaliveMs: TIMEOUT_MS },
      );
      link.drop();
      return undefined;
    } catch (error) {
      return explainInitError(error);
    }
  };
  const keyLine = `restrict,port-forwarding ${publicKeyOf(key).trim()}`;
  const script = `set -e
umask 077; mkdir -p .ssh
line='${keyLine}'
grep -qsxF "$line" .ssh/authorized_keys || printf '\\n%s\\n' "$line" >> .ssh/authorized_keys
ssh-keygen -lf /etc/ssh/ssh_host_ed25519_key.pub
`;
  const offered = await scripts?.offer(prompter, {
    name: 'set-up-jump',
    help: `\n${host} must let the bot pass. This script adds its key:\n\n${script}`,
    script,
    hosts: new Map([[host, host]]),
    asAccount: jump,
    verify: check,
  });
  const askForLine = () =>
    prompter.text({
      name: 'ssh-jump-key',
      asks: 'Paste the line with SHA256 that it prints',
      help: `
${host} must let the bot pass, and do nothing else there. Type this:

  echo '${keyLine}' | ssh${portOption} ${user}@${host} 'umask 077; mkdir -p .ssh; cat >> .ssh/authorized_keys; ssh-keygen -lf /etc/ssh/ssh_host_ed25519_key.pub'`,
      check,
    });
  const hostKey = hostKeyIn(offered?.answer === 'yes' ? offered.printed : await askForLine());
  if (hostKey === undefined) throw new Error('an answer without a host key was accepted');
  return { ...jump, hostKeys: [hostKey] };
}

export const hostKeyIn = (text: string): string | undefined => /SHA256:[A-Za-z0-9+/]{43}/.exec(text)?.[0];

function parseJumpHost(text: string): Omit<JumpHost, 'hostKeys'> | undefined {
  const [, user, host, port = '22'] =
    /^(?:ssh\s+)?([a-z_][a-z0-9_-]{0,31})@([A-Za-z0-9][\w.-]*)(?::(\d{1,5}))?$/.exec(text.trim()) ?? [];
  return user && host ? { user, host, port: Number(port) } : undefined;
}

/**
 * Asks for `house.ssh.jump`, the jump host of people who cannot reach guests directly. Cards show its ssh line.
 */
export async function askForPeopleJumpNode(
  prompter: Prompter,
  addresses: ReadonlyMap<string, string>,
): Promise<{ readonly node: string; readonly host: string } | undefined> {
  const node = await prompter.choose({
    name: 'people-jump',
    asks: 'Through which node do people log in to guests?',
    from: [
      { value: NONE, label: NONE, hint: 'they reach guests directly, for example over a VPN' },
      ...[...addresses.keys()].map((name) => ({ value: name, label: name })),
    ],
    initial: NONE,
  });
  if (node === NONE) return undefined;
  const host = await prompter.text({
    name: 'people-jump-address',
    asks: `Address of ${node} for people outside`,
    initial: addresses.get(node),
    async check(text) {
      if (/^[A-Za-z0-9][\w.:-]*$/.test(text)) return undefined;
      return 'Write only a name or an IP address, without a user.';
    },
  });
  return { node, host };
}
