import type { InitValues } from './flags.ts';
import { envVariableAt } from './missing-secrets.ts';
import { parseProxmoxAddress } from './probe-address.ts';
import { clustersInDraft } from './proxmox-questions.ts';
import type { RevertibleDraft } from './write-config.ts';

/**
 * PVE_TOKEN is both how a script answers the question for a token, and the variable of the first cluster. In a run about
 * another cluster it must be only one of the two, or one cluster would be sent the token of the other. The same holds
 * for PBS_TOKEN. Returns the environment from which questions are answered, and takes an answer out of `env`.
 */
export function separateTokenInEnvironment(
  env: NodeJS.ProcessEnv,
  draft: RevertibleDraft,
  flags: InitValues,
): NodeJS.ProcessEnv {
  const answers = { ...env };
  const separate = (variable: string) => {
    const stored = draft.storedSecret(variable);
    if (stored === undefined || stored === env[variable]) delete answers[variable];
    else delete env[variable];
  };
  const { cluster, 'pve-address': address } = flags;
  const owner = clustersInDraft(draft).find(
    ({ name }) => envVariableAt(draft, ['clusters', name, 'token']) === 'PVE_TOKEN',
  );
  if (owner) {
    const isOwnAddress = address === undefined || [owner.entry['urls']].flat().includes(parseProxmoxAddress(address));
    if (!(cluster === undefined ? isOwnAddress : cluster === owner.name)) separate('PVE_TOKEN');
  }
  const servers = Object.keys(draft.get(['pbs']) ?? {});
  const isPbsTokenTaken = servers.some((name) => envVariableAt(draft, ['pbs', name, 'token']) === 'PBS_TOKEN');
  if (flags['pbs-address'] !== undefined && isPbsTokenTaken) separate('PBS_TOKEN');
  return answers;
}
