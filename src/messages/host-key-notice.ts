import type { Notice } from '../core/commands/schedule.ts';
import type { ChangedHostKey } from '../core/node-program/nodes.ts';

/** Reports a changed SSH host key: once for each machine and key, however often the bot tries to connect. */
export function changedKeyNotice({ node, expected, seen }: ChangedHostKey): Notice {
  return {
    key: `host-key/${node}/${seen}`,
    card: {
      title: `SSH host key CHANGED: ${node}, no longer used`,
      tone: 'bad',
      lines: [
        'It was reinstalled, or somebody is between it and the bot. Nothing is sent to it until this is checked.',
        `Next: run this on its console. If it shows ${seen}, an admin puts that key into the config (shell.nodes) and restarts the bot. After a reinstallation, run bascule init --ssh instead.`,
      ],
      code: ['ssh-keygen -lf /etc/ssh/ssh_host_ed25519_key.pub'],
      details: [`Expected: ${expected.join(', ')}`],
    },
  };
}
