import type { BackupJob } from '../../../src/core/cluster.ts';
import type { PlanContext } from '../../../src/core/command.ts';
import { Failed, fail } from '../../../src/core/failure.ts';
import type { Call, JobMembers, NodeCall, PlannedStep, Probe, UndoCall } from '../../../src/core/plan.ts';
import { changedList } from '../../../src/core/pve/backup-jobs.ts';
import { apiPath } from '../../../src/core/pve/operations.ts';
import { holds } from '../../parts/token-rights.ts';

/**
 * Changing a backup job. Proxmox asks for Sys.Modify on everything, so a node does it where the token has no such right.
 */

export function findBackupJob(jobs: readonly BackupJob[], wanted: string, what: string): BackupJob {
  const found =
    jobs.find(({ id }) => id === wanted) ?? jobs.find(({ id }) => id.toLowerCase() === wanted.toLowerCase());
  if (found) return found;
  return fail('not-found', {
    what,
    why: `There is no backup job ${wanted}`,
    next:
      jobs.length > 0
        ? `choose one of ${jobs.map(({ id }) => `job:${id}`).join(', ')}`
        : 'make one in Proxmox, Datacenter → Backup',
  });
}

export const jobPath = ({ id }: Pick<BackupJob, 'id'>): string => apiPath('cluster', 'backup', id);

/** `through`: the node that changes the job; null where our token does it. */
export type ThroughIntent = { readonly through?: string | null };

/** Our token may change this job by itself. */
export const mayChange = async (context: Pick<PlanContext, 'everything'>, { storage = 'local' }: BackupJob) =>
  (await holds(context, 'Sys.Modify', '/')) && (await holds(context, 'Datastore.Allocate', `/storage/${storage}`));

/**
 * The node that is to do it, the one of the approved plan if it still would. Each is asked whether it would; without any,
 * the refusal says what to type.
 */
export async function nodeFor(
  call: Pick<NodeCall, 'verb' | 'args'>,
  { everything, nodes, previous, reader }: PlanContext<ThroughIntent>,
  what: string,
  byHand: string,
): Promise<NodeCall> {
  const before = previous?.intent.through;
  const online = (await everything.nodes()).filter((node) => node.online && nodes.has(node.name));
  const names = online.map(({ name }) => name).sort((a, b) => Number(b === before) - Number(a === before));
  let refused: Failed | undefined;
  for (const node of names) {
    try {
      await nodes.dryRun({ ...call, node });
      return { ...call, node, cluster: reader.name };
    } catch (error) {
      if (!(error instanceof Failed)) throw error;
      refused ??= error;
    }
  }
  const next = `on any node, as root: ${byHand}`;
  if (!refused) {
    const why = "The bot's token may not change a backup job, and the bot has SSH access to no node that is online";
    return fail('no-privilege', { what, why, next });
  }
  const { kind, why } = refused.failure;
  return fail(
    kind,
    { what, why: `${names[0] ?? 'A node'}: ${why}`, next: `${next}; or update bascule-node there` },
    refused,
  );
}

/** Reading back is part of the step: of two changes at once Proxmox keeps the later one only. */
const READ_BACK = 30;

/** Guests join a job for a list or for all guests, in the way that it was made. */
export async function joinStep(
  job: BackupJob,
  vmids: readonly number[],
  context: PlanContext<ThroughIntent>,
  what: string,
): Promise<PlannedStep<Call | NodeCall>> {
  const byHand = joinByHand(job, vmids);
  const effect = (await mayChange(context, job))
    ? (change: JobMembers['change']): Call => ({
        method: 'PUT',
        path: jobPath(job),
        params: {},
        members: { change, vmids },
      })
    : await throughNode(job, vmids, context, what, byHand);
  const probe = (want: boolean): Probe => ({ kind: 'backup-job-takes', job: job.id, vmids, want });
  const undo: UndoCall = {
    says: `Taking ${vmids.join(', ')} out of backup job ${job.id} again`,
    call: effect('leave'),
    probe: probe(false),
    needsMarker: false,
  };
  return {
    name: 'backup-job',
    says: `Adding ${vmids.join(', ')} to backup job ${job.id}`,
    call: effect('join'),
    probe: probe(true),
    repeat: 'refused',
    settle: { probe: probe(true), seconds: READ_BACK },
    otherwise: `somebody changed the job at the same time: see {root}backup jobs, then ask again`,
    undo: [undo],
    byHand: [byHand],
  };
}

async function throughNode(
  { id }: BackupJob,
  vmids: readonly number[],
  context: PlanContext<ThroughIntent>,
  what: string,
  byHand: string,
): Promise<(change: JobMembers['change']) => NodeCall> {
  const args = { job: id, vmids, join: true };
  const call = await nodeFor({ verb: 'backup.cover', args }, context, what, byHand);
  return (change) => ({ ...call, args: { ...args, join: change === 'join' } });
}

function joinByHand(job: BackupJob, vmids: readonly number[]): string {
  const [[name, value] = ['vmid', vmids.join(',')]] = Object.entries(changedList(job, { change: 'join', vmids }) ?? {});
  return `pvesh set ${jobPath(job)} --${name} ${value}`;
}
