import { DAY, MINUTE, toMs, toSeconds } from '../basics/time-units.ts';
import type { Fact } from '../chat/card.ts';
import type { BackupJob, Guest } from '../cluster/cluster.ts';
import type { PlanContext } from '../commands/command.ts';
import { Failed } from '../failure.ts';
import type { Plan } from '../plans/plan.ts';
import { timeOfRun } from '../plans/set-time.ts';
import { backupJobIncludes } from '../pve/backup-jobs.ts';
import { scheduledRunsWithin } from '../pve/calendar-event.ts';
import { cardTimeNear } from '../text/card-text.ts';
import { isGuestChange, type PlanChange } from './change.ts';
import { expectedSecondsOf } from './duration.ts';

/** A run begins only once people have approved it, and its duration is a guess. */
const MARGIN = 15 * MINUTE;

/** A job that begins this long before a set time may well be at work then. */
const JOB_LASTS = 60 * MINUTE;

type Context = Pick<PlanContext, 'everything' | 'at' | 'clock' | 'zone'>;

/**
 * Says which backup jobs a plan for nodes, several guests or a set time would run into. This is a fact and no danger,
 * since otherwise the mere passing of time would void an approval or stop a run.
 */
export async function backupOverlapFacts(
  plan: Plan,
  changes: readonly PlanChange[],
  context: Context,
): Promise<readonly Fact[]> {
  const vmids = new Set(changes.filter(isGuestChange).map(({ vmid }) => vmid));
  const nodes = new Set(changes.flatMap(maintainedNode));
  if (vmids.size < (context.at ? 1 : 2) && nodes.size === 0) return [];
  try {
    const [jobs, guests] = await Promise.all([context.everything.backupJobs(), context.everything.guests()]);
    const atHome = guests.filter(({ vmid, node }) => vmids.has(vmid) || nodes.has(node));
    const concerned = [...atHome, ...guestsAtTargets(atHome, changes)];
    const theirJobs = jobs.filter((job) => job.enabled && concerned.some((guest) => backupJobIncludes(job, guest)));
    if (theirJobs.length === 0) return [];
    const isSoon = timeOfRun(context, context.clock.now()) - context.clock.now() < toMs(JOB_LASTS);
    return [
      ...(isSoon ? runningBackupFacts(guests, concerned) : []),
      ...dueJobFacts(theirJobs, expectedSecondsOf(plan), context),
    ];
  } catch (error) {
    if (!(error instanceof Failed)) throw error;
    return [warning('Whether this runs into a backup job is unknown', error.why)];
  }
}

const warning = (label: string, value: string): Fact => ({ label, value, stands: 'among-dangers' });

function maintainedNode(change: PlanChange): readonly string[] {
  const isMaintenance =
    change.kind === 'node-off' ||
    change.kind === 'node-update' ||
    change.kind === 'node-emptied' ||
    change.kind === 'node-returned';
  return isMaintenance ? [change.node] : [];
}

/** A job for one node also takes the guests that were moved there. */
function guestsAtTargets(guests: readonly Guest[], changes: readonly PlanChange[]): readonly Guest[] {
  const byVmid = new Map(guests.map((guest) => [guest.vmid, guest]));
  return changes.flatMap((change) => {
    if (change.kind !== 'move' || change.target === undefined) return [];
    const guest = byVmid.get(change.vmid);
    return guest ? [{ ...guest, node: change.target }] : [];
  });
}

/** A job that has begun is next due tomorrow, but it still works through the guests of its nodes. */
function runningBackupFacts(guests: readonly Guest[], concerned: readonly Guest[]): readonly Fact[] {
  const nodesOf = (some: readonly Guest[]) => new Set(some.map(({ node }) => node));
  const busy = nodesOf(guests.filter(({ lock }) => lock === 'backup')).intersection(nodesOf(concerned));
  if (busy.size === 0) return [];
  return [warning('May run into a backup', `one is under way on ${[...busy].sort().join(', ')}`)];
}

function dueJobFacts(jobs: readonly BackupJob[], seconds: number, context: Context): readonly Fact[] {
  const { clock, zone } = context;
  const start = toSeconds(timeOfRun(context, clock.now()));
  const from = Math.max(toSeconds(clock.now()), start - JOB_LASTS);
  const starts = jobs.map(({ id, nextRun, schedule }) => {
    // Proxmox works out `nextRun` in the node's time zone, which the zone in the config only should be.
    if (nextRun !== undefined && nextRun > from - MARGIN) return { id, at: nextRun };
    const [at = Infinity] = scheduledRunsWithin(schedule, from, Math.ceil((JOB_LASTS + seconds + MARGIN) / DAY), zone);
    return { id, at };
  });
  const due = starts.filter(({ at }) => at <= start + seconds + MARGIN).sort((a, b) => a.at - b.at);
  if (due.length === 0) return [];
  const named = due.map(({ id, at }) => `${id} starts at ${cardTimeNear(toMs(at), clock.now(), zone).text}`);
  const consequence = 'A backup locks its guest, and can miss one that moves or whose node is down';
  return [warning('May run into a backup job', `${named.join(', ')}. ${consequence}`)];
}
