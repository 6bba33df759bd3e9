import type { ChangeOf } from '../../src/core/changes/change.ts';
import { type CheckContext, defineCheck, type Findings } from '../../src/core/changes/check.ts';
import type { Backup, BackupJob, Guest } from '../../src/core/cluster.ts';
import { fail } from '../../src/core/failure.ts';
import type { Risk } from '../../src/core/plan.ts';
import { covers } from '../../src/core/pve/backup-jobs.ts';
import { keepFrom } from '../../src/core/pve/retention.ts';
import { count } from '../../src/core/text/format.ts';
import {
  type JobsOfGuest,
  lostBackups,
  lostOf,
  type Pruning,
  type UnknownPruning,
  withNewRule,
} from '../backup/parts/lost-backups.ts';
import { attempt } from '../parts/guests.ts';
import { comesBack } from '../parts/used-numbers.ts';
import { destinations } from './parts/destinations.ts';
import { briefText, listFacts, lossText, ownerText, ruleText } from './parts/pruning-text.ts';

type OfGuest = ChangeOf<'join-backup-job' | 'create' | 'move' | 'recover'>;

const OF_HIDDEN = 'A backup job DELETES backups of a guest that you may not see.';

/**
 * After each backup a job prunes all that the guest's number has on its storage, whoever made it (pve-manager 9.2,
 * source). So a change deletes backups whenever it gives a guest another job or a job another rule.
 */
export const prunedBackups = defineCheck({
  name: 'pruned-backups',
  kinds: ['join-backup-job', 'set-retention', 'create', 'move', 'recover'],
  async look(changes, context) {
    const read = await attempt(() => context.everything.backupJobs());
    // The check backups-end says so, and a command that changes a job has read it.
    if ('failed' in read) return {};
    const jobs = read.value;
    const byGuest = Map.groupBy(
      changes.filter((change) => change.kind !== 'set-retention'),
      ({ vmid }) => vmid,
    );
    const [ruled, taken] = await Promise.all([
      Promise.all(changes.flatMap((change) => (change.kind === 'set-retention' ? ofRule(change, jobs, context) : []))),
      Promise.all([...byGuest.values()].map((own) => ofGuest(own, jobs, context))),
    ]);
    const { known, unknown } = await lostBackups([...ruled, ...taken].flat(), context);
    const ofChangedJob = ruled.flat().map(({ guest }) => guest);
    if (ofChangedJob.length > 0 && unknown[0]) refuseUnknown(unknown[0], context);
    const damaged = known.find(({ leavesOnlyDamaged }) => leavesOnlyDamaged);
    if (damaged && changes.every(({ kind }) => kind !== 'recover')) refuseLastGood(damaged, context);
    return findings(known, unknown, ofChangedJob, context);
  },
});

async function ofRule(change: ChangeOf<'set-retention'>, jobs: readonly BackupJob[], context: CheckContext) {
  const job = jobs.find(({ id }) => id === change.job);
  return job ? withNewRule(job, keepFrom(change.keep) ?? 'all', context) : [];
}

/** One entry for each node on which the guest may be afterwards. */
async function ofGuest(
  own: readonly OfGuest[],
  jobs: readonly BackupJob[],
  context: CheckContext,
): Promise<readonly JobsOfGuest[]> {
  const made = own.find((change) => change.kind === 'create');
  const guest = made ? newGuest(made) : context.guest(own[0]!.vmid);
  const isDestroyed = context.changes.some((change) => change.kind === 'destroy' && change.vmid === guest?.vmid);
  if (!guest || isDestroyed) return [];
  const joins = own.filter((change) => change.kind === 'join-backup-job');
  const moved = own.findLast((change) => change.kind === 'move' || change.kind === 'recover');
  const pool = joins.find((join) => join.pool !== undefined)?.pool ?? guest.pool;
  const enabled = jobs.filter((job) => job.enabled);
  const before = made ? [] : enabled.filter((job) => covers(job, guest));
  const nodes = moved ? await destinations(guest, moved, context) : [guest.node];
  return nodes.map((node) => {
    const there = { ...guest, node, pool };
    const after = enabled.filter((job) => covers(job, there) || joins.some((join) => join.job === job.id));
    return { guest: there, from: guest.node, before, after };
  });
}

function newGuest({ vmid, type, node, given }: ChangeOf<'create'>): Guest {
  const name = given['hostname'] ?? given['name'] ?? '';
  return { vmid, type, name, node, pool: given['pool'], status: 'stopped', tags: [], template: false };
}

function findings(
  known: readonly Pruning[],
  unknown: readonly UnknownPruning[],
  ofChangedJob: readonly Guest[],
  context: CheckContext,
): Findings {
  const losing = known.filter((one) => lostOf(one).length > 0);
  const usual = losing.filter((one) => goesOnAsBefore(one, context));
  const losses = losing.filter((one) => !usual.includes(one));
  const graver = new Set(losses.filter(({ onlyRotates }) => !onlyRotates).map(({ guest }) => guest.vmid));
  const isGrave = ({ guest }: Pruning) => graver.has(guest.vmid) || ofChangedJob.length > 0;
  const grave = losses.filter(isGrave);
  const named = [grave, losses.filter((one) => !isGrave(one))].map((some) => deletions(some, context));
  // Neither a new guest nor an emergency waits for an admin just because a storage does not answer.
  const inDoubt = unknown.filter(({ guest }) => !isMadeOrRecovered(guest, context));
  const guests = [...ofChangedJob, ...[...grave, ...inDoubt].map(({ guest }) => guest)];
  return {
    risks: [
      ...named.flatMap(({ risks }) => risks),
      ...unknown.map((one) => unknownRisk(one, context)),
      ...otherJobs(known.filter(({ guest }) => context.sees(guest.vmid))),
    ],
    observations: [
      ...named.flatMap(({ facts }) => facts),
      ...usual.flatMap((one) => listFacts('Expire as usual', one, context)),
    ],
    actions: guests.map((guest) => ({ guest, action: 'backup.retention', risk: 'destructive' })),
  };
}

/** The risks of these guests share one text, which a card shows once. */
function deletions(losses: readonly Pruning[], context: CheckContext) {
  const { says, facts } = lossText(
    losses.filter(({ guest }) => context.sees(guest.vmid)),
    context,
  );
  const risks = [...Map.groupBy(losses, ({ guest }) => guest.vmid)].map(([vmid, own]): Risk => {
    const items = own.flatMap((loss) => toApprove(loss, context).map(itemOf));
    const risk = { code: 'deletes-backups', vmid, items };
    if (!context.sees(vmid)) return { ...risk, says: OF_HIDDEN };
    return { ...risk, says, brief: own.map((loss) => briefText(loss, context)).join(' ') };
  });
  return { risks, facts };
}

/** A destroyed guest comes back, and each run of its job replaces one backup by a new one, as it did before. */
const goesOnAsBefore = ({ guest, first }: Pruning, { changes }: CheckContext): boolean =>
  first.length <= 1 &&
  changes.some((change) => change.kind === 'create' && change.vmid === guest.vmid && comesBack(change));

const isMadeOrRecovered = ({ vmid }: Guest, { changes }: CheckContext): boolean =>
  changes.some((change) => (change.kind === 'create' || change.kind === 'recover') && change.vmid === vmid);

const itemOf = ({ storage, at }: Backup): string => `${storage}@${at}`;

/** A job goes on while its new rule waits for approval. What it has added since then only expires by that rule. */
function toApprove(loss: Pruning, { changes, previous }: CheckContext): readonly Backup[] {
  const approved = previous?.risks.find(({ code, vmid }) => code === 'deletes-backups' && vmid === loss.guest.vmid);
  if (!approved?.items || changes.every(({ kind }) => kind !== 'set-retention')) return lostOf(loss);
  const newest = Math.max(...approved.items.map((item) => Number(item.split('@')[1])));
  return [...loss.first, ...loss.later.filter(({ at }) => at <= newest)];
}

const unknownRisk = ({ guest, storage, failure }: UnknownPruning, context: CheckContext): Risk => ({
  code: 'may-delete-backups',
  vmid: guest.vmid,
  says: `A backup job may DELETE backups of ${ownerText(guest, context)}, if there are any. ${storage} cannot be read: ${failure.why}.`,
});

/** Each job prunes the backups of the other too, so the one that keeps less decides. */
function otherJobs(known: readonly Pruning[]): readonly Risk[] {
  const pairs = known.flatMap(({ others, storage }) => others.map((rule) => ({ rule, storage })));
  return [...Map.groupBy(pairs, ({ rule }) => rule.job)].map(([job, same]) => {
    const { rule, storage } = same[0]!;
    const says = `Backup ${ruleText(rule)} also prunes on ${storage}, for ${count(same.length, 'guest')} of this plan. Only what both jobs keep stays.`;
    return { code: `other-job-prunes:${job}`, says };
  });
}

function refuseUnknown({ storage, failure }: UnknownPruning, { what }: CheckContext): never {
  const why = `Which backups would be deleted is unknown: ${storage} cannot be read: ${failure.why}`;
  if (failure.kind === 'no-privilege') return fail('no-privilege', { what, why, next: failure.next });
  return fail('unavailable', { what, why, next: 'ask again when it answers' });
}

function refuseLastGood({ guest }: Pruning, context: CheckContext): never {
  return fail('conflict', {
    what: context.what,
    why: `The last good backup of ${ownerText(guest, context)} would be deleted: the backup server found those that stay DAMAGED`,
    next: 'protect that backup in Proxmox, or make a new one with {root}backup run; then ask again',
  });
}
