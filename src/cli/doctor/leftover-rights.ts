import type { ClusterReader } from '../../core/cluster/cluster.ts';
import { unlessFailed } from '../../core/failure.ts';
import type { DoctorFinding } from '../../core/site/doctor-finding.ts';
import { warningFinding } from './run-and-print.ts';

/**
 * The API hides the rights of a deleted token, and the bot may not read the journal. The warnings reach it only in the
 * logs of replication. Just the newest log counts, since an older one may be from before the repair.
 */
export async function leftoverRightsFindings(about: string, reader: ClusterReader): Promise<DoctorFinding[]> {
  const nodes = (await reader.membership()).members.filter(({ online }) => online);
  const jobsOn = async ({ name: node }: { readonly name: string }) =>
    ((await unlessFailed(() => reader.replicationState(node))) ?? []).map((job) => ({ ...job, node }));
  const ended = (await Promise.all(nodes.map(jobsOn))).flat().filter(({ running }) => !running);
  const [newest] = ended.sort((a, b) => b.lastTry - a.lastTry);
  if (!newest?.lastTry) return [];
  const log = await unlessFailed(() => reader.replicationLog(newest.node, newest.id));
  if (!log) return [{ about, state: 'unknown', says: `the log of replication ${newest.id} cannot be read` }];
  const ids = new Set(log.flatMap((line) => /ignore invalid acl token '([^']+)'/.exec(line)?.[1] ?? []));
  if (ids.size === 0) return [];
  const says = `at the last run of replication ${newest.id}, Proxmox warned of rights of deleted tokens: ${[...ids].join(', ')}`;
  return [warningFinding(about, says, 'to clear them, type as root on any node: pveum user modify root@pam')];
}
