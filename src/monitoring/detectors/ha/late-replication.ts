import { worded } from '../../../core/alerts/advice.ts';
import { ALERT_KEYS } from '../../../core/alerts/alert-keys.ts';
import type { DetectedNews, Observation } from '../../../core/alerts/news.ts';
import { roundUpToMinute } from '../../../core/basics/time-units.ts';
import { showRollbacksLine } from '../../../core/pve/unfinished-receive.ts';
import { cardText } from '../../../core/text/card-text.ts';
import { guestPart } from '../../../core/text/parts.ts';
import { toBotClock } from '../nodes/evidence.ts';
import { readPolledReplicationJobs } from '../replication/job.ts';
import type { HaContext, HaMemory } from './memory.ts';

/**
 * A node that is back while HA is fencing it still has its guests' configs, and runs their replication. If HA moves a
 * guest during such a run, the receive replaces the disk on which that guest has just started.
 */

/** Less than the time between two polls, so each of them asks once. */
const ASK_EVERY = 5;

/** The node lists a job only until its guest has left, so it is asked in each poll until then. */
export function returnedSendersToAsk({ nodes, replicas, services }: HaMemory, at: number): string[] {
  return Object.entries(nodes).flatMap(([name, { open, online }]) => {
    const early = online ? open?.earlyReturn : undefined;
    if (!early || Math.abs(at - (early.askedAt ?? 0)) < ASK_EVERY) return [];
    const isSender = Object.values(replicas).some(({ source }) => source === name);
    const hasGuests = Object.values(services).some(
      ({ node, crm }) => node === name && /^(fence|recovery)$/.test(crm ?? ''),
    );
    return isSender && hasGuests ? `/nodes/${name}/replication` : [];
  });
}

/** Takes any answer. A node that has just booted may not give one yet. */
export function seeJobsOfReturnedNode(memory: HaMemory, { endpoint, status, data, at }: Observation): void {
  const [, node = ''] = /^\/nodes\/([^/]+)\/replication$/.exec(endpoint) ?? [];
  const { earlyReturn: early, noticedAt = 0 } = memory.nodes[node]?.open ?? {};
  if (!early) return;
  early.askedAt = at;
  if (status !== 200) return;
  const jobs = readPolledReplicationJobs(data);
  const begun = jobs.filter(({ last_try }) => toBotClock(memory, node, last_try) > noticedAt).map(({ id }) => id);
  early.begun = [...new Set([...early.begun, ...begun])];
  // The list lacks the jobs of guests that have just left, and so says nothing of the time since the one before.
  for (const { id } of jobs) early.listedAt[id] = at;
}

/** Reports a guest that HA moves now, if its job has begun since the return, or may have since it was last listed. */
export function noteLateReplication(context: HaContext, vmid: number, from: string, to: string): void {
  const { memory, at } = context;
  const node = memory.nodes[from];
  const early = node?.open?.earlyReturn;
  if (!node || !early) return;
  const mayHaveBegun = Object.entries(memory.replicas).some(([id, { guest, source, target, due }]) => {
    if (guest !== vmid || source !== from || target !== to) return false;
    if (early.begun.includes(id)) return true;
    if (due === undefined || memory.jobs[id]?.disabled) return false;
    // Proxmox starts the jobs that are due at each full minute.
    const unseenSince = Math.max(early.listedAt[id] ?? early.at, toBotClock(memory, source, due));
    return roundUpToMinute(unseenSince) < at;
  });
  if (!mayHaveBegun) return;
  const others = node.disksInDoubt?.filter((disk) => disk.vmid !== vmid) ?? [];
  node.disksInDoubt = [...others, { vmid, node: to }];
  context.report(diskInDoubtNews(context, vmid, from, to));
}

/** Only root on that node can see what happened, so no detector ends this alert. */
function diskInDoubtNews({ world, at }: HaContext, vmid: number, from: string, to: string): DetectedNews {
  const { name, type } = world.guests[vmid] ?? {};
  const guest = { vmid, name, type };
  const history = { ...guestPart(guest, showRollbacksLine(vmid)), isCode: true } as const;
  const words = worded(
    cardText`Disk may have been REPLACED by an older replica: ${guestPart(guest)} on ${to}`,
    [`${from} was back just before HA moved the guest, so a replication may have run while the guest started.`],
    {
      id: 'check-rollback',
      says: cardText`check as root on ${to}: ${history}`,
      needs: [],
      further: [
        'If that shows a receive or a rollback while the guest ran there, stop the guest at once. Then check its file systems, or restore a backup.',
      ],
    },
  );
  const about = { incident: ALERT_KEYS.diskInDoubt.of({ vmid }), guest, node: to, at, startedAt: at };
  return {
    kind: 'disk-in-doubt',
    severity: 'error',
    phase: 'opens',
    ...about,
    ...words,
    facts: { isUncheckable: true },
  };
}
