import { nodeProgramSha256 } from '../../../../adapters/ssh/agent/program.ts';
import type { InitValues } from '../../../../src/cli/init/flags.ts';
import { sshStep } from '../../../../src/cli/init/ssh.ts';
import { openSimulator } from '../../../support/fakes/local-servers.ts';
import { openConversation } from './conversation.ts';

/** Somebody at a terminal whose config has a cluster, and no login to its nodes yet. */
export async function openSshConversation(options: Parameters<typeof openSimulator>[0] = {}) {
  const simulator = await openSimulator({ ssh: { programSha256: nodeProgramSha256() }, ...options });
  const terminal = openConversation();
  const draft = terminal.draft();
  const token = simulator.token('bascule@pve!operate');
  draft.set(['clusters', 'off'], { urls: simulator.urls, fingerprints: [simulator.fingerprint], token });
  draft.save();
  terminal.put('bascule_ed25519', simulator.sshKey);

  const stepWith = (flags: InitValues, canAsk = true) =>
    sshStep({ file: terminal.file, flags, canAsk, usedFlags: new Set(), meant: {} });

  const hostKeys = () =>
    simulator.nodes
      .map((node) => {
        const { host, port, hostKey } = simulator.ssh(node);
        return `${node} ${host}:${port} 256 ${hostKey} root@${node} (ED25519)`;
      })
      .join('\n');
  return { simulator, terminal, stepWith, hostKeys };
}
