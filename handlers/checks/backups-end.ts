import type { ChangeOf } from '../../src/core/changes/change.ts';
import { type CheckContext, type CheckFindings, defineCheck } from '../../src/core/changes/check.ts';
import { disruptive, routine } from '../../src/core/changes/guest-actions.ts';
import type { BackupJob, Guest } from '../../src/core/cluster/cluster.ts';
import type { NodePreference } from '../../src/core/ha/ha.ts';
import { NO_NODE_PREFERENCE } from '../../src/core/ha/survival.ts';
import type { PlanDanger } from '../../src/core/plans/plan.ts';
import { backupJobIncludes } from '../../src/core/pve/backup-jobs.ts';
import { listAtMost } from '../../src/core/text/format.ts';
import { backupJobStorage } from '../backup/inventory/storages.ts';
import { jobsEndedByMove, type StoragesByNode } from '../backup/losses/ended-jobs.ts';
import { attempt } from '../cluster/reading/attempt.ts';
import { askEachNode } from '../cluster/reading/per-node.ts';
import { possibleDestinations } from './changes/destinations.ts';
import { type HaChange, preferencesAfter } from './changes/ha-preferences.ts';

/** A guest with the nodes that it goes to, or may go to when its node fails. */
interface Relocation {
  readonly guest: Guest;
  readonly nodes: readonly string[];
  /** Whether it certainly goes there. Otherwise HA decides. */
  readonly isSure: boolean;
}

/** The backups that a guest lacks on some nodes. `text` says which, and why. */
interface BackupGap {
  readonly relocation: Relocation;
  readonly nodes: readonly string[];
  readonly text: string;
}

/** A backup job may be bound to a node, and its storage to some. Elsewhere nothing backs the guest up, and nothing warns. */
export const backupsEndCheck = defineCheck({
  name: 'backups-end',
  kinds: ['move', 'recover', 'ha', 'ha-rule', 'pool'],
  concerns: (change) => change.kind !== 'ha' || change.how !== 'remove',
  async inspect(changes, context) {
    const { everything } = context;
    const moves = changes.filter((change) => change.kind === 'move' || change.kind === 'recover');
    const haChanges = changes.filter((change) => change.kind === 'ha' || change.kind === 'ha-rule');
    const [jobs, nodes, moved, byHa] = await Promise.all([
      attempt(() => everything.backupJobs()),
      everything.nodes(),
      Promise.all(moves.map((change) => relocationByMove(change, context))),
      haChanges.length > 0 ? relocationsByHa(haChanges, context) : [],
    ]);
    const repooled = changes
      .filter((change) => change.kind === 'pool')
      .flatMap(({ vmid, pool }) => {
        const guest = context.guest(vmid);
        return guest ? { guest, pool } : [];
      });
    if ('failed' in jobs) {
      const says = `What becomes of the backups is unknown: the backup jobs cannot be read (${jobs.failed}).`;
      const actions = repooled.map(({ guest }) => ({ ...LEAVES_JOB, guest }));
      return { risks: [{ code: 'backup-jobs-unknown', says }], actions };
    }
    const enabled = jobs.value.filter((job) => job.enabled);
    const relocations = [...moved.flat(), ...byHa].filter(({ guest }) =>
      enabled.some((job) => backupJobIncludes(job, guest)),
    );
    const touched = new Set(relocations.flatMap((relocation) => [relocation.guest.node, ...relocation.nodes]));
    const onlineNodes = nodes.filter(({ name, online }) => online && touched.has(name)).map(({ name }) => name);
    const storages = await askEachNode(onlineNodes, (node) => everything.storages(node));
    const gaps = relocations.flatMap((relocation) => backupGaps(relocation, enabled, storages));
    const ofPools = repooled.map(({ guest, pool }) => poolFindings(guest, pool, enabled));
    return {
      risks: [...gapDangers(gaps, context), ...ofPools.flatMap(({ risks = [] }) => risks)],
      observations: ofPools.flatMap(({ observations = [] }) => observations),
      actions: ofPools.flatMap(({ actions = [] }) => actions),
    };
  },
});

const LEAVES_JOB = disruptive('backup.remove');

/** A job for a pool takes whichever guests are in it when the job runs. */
function poolFindings(guest: Guest, pool: string, jobs: readonly BackupJob[]): CheckFindings {
  const before = jobs.filter((job) => backupJobIncludes(job, guest));
  const after = jobs.filter((job) => backupJobIncludes(job, { ...guest, pool: pool || undefined }));
  const idsOf = (some: readonly BackupJob[]) => some.map(({ id }) => id).join(' and ');
  const left = idsOf(before.filter((job) => !after.includes(job)));
  const joined = idsOf(after.filter((job) => !before.includes(job)));
  const actions = joined === '' ? [] : [{ ...routine('backup.cover'), guest }];
  if (left === '')
    return { actions, observations: joined === '' ? [] : [{ label: 'Joins backup job', value: joined }] };
  const rest = after.length === 0 ? 'No other job backs it up.' : `Job ${idsOf(after)} takes it.`;
  return {
    risks: [{ code: 'backups-end', vmid: guest.vmid, says: `The guest drops out of backup job ${left}. ${rest}` }],
    actions: [...actions, { ...LEAVES_JOB, guest }],
  };
}

async function relocationByMove(
  change: ChangeOf<'move' | 'recover'>,
  context: CheckContext,
): Promise<readonly Relocation[]> {
  const guest = context.guest(change.vmid);
  if (!guest) return [];
  const nodes = await possibleDestinations(guest, change, context);
  return [{ guest, nodes, isSure: nodes.length === 1 }];
}

/** Finds for each guest the nodes that HA prefers from now on, and did not before. */
async function relocationsByHa(changes: readonly HaChange[], context: CheckContext): Promise<readonly Relocation[]> {
  const { everything } = context;
  const [setup, guests, nodes] = await Promise.all([everything.haSetup(), everything.guests(), everything.nodes()]);
  const [before, after] = [preferencesAfter(setup, []), preferencesAfter(setup, changes)];
  const namesIn = (home: NodePreference = NO_NODE_PREFERENCE) =>
    (home.nodes.length > 0 ? home.nodes : nodes).map(({ name }) => name);
  const haChangesOfPlan = context.changes.filter((change) => change.kind === 'ha');
  const haChangeFor = (vmid: number) => haChangesOfPlan.find((haChange) => haChange.vmid === vmid)?.how;
  return guests
    .filter(({ vmid }) => before.has(vmid) || after.has(vmid) || haChangeFor(vmid) === 'add')
    .filter(({ vmid }) => haChangeFor(vmid) !== 'remove')
    .map((guest) => {
      const oldNodes = haChangeFor(guest.vmid) === 'add' ? [] : namesIn(before.get(guest.vmid));
      return { guest, nodes: namesIn(after.get(guest.vmid)).filter((name) => !oldNodes.includes(name)), isSure: false };
    })
    .filter((relocation) => relocation.nodes.length > 0);
}

function backupGaps(
  relocation: Relocation,
  jobs: readonly BackupJob[],
  storages: StoragesByNode,
): readonly BackupGap[] {
  const found = relocation.nodes.flatMap((node) => {
    const { ended, working } = jobsEndedByMove(relocation.guest, node, jobs, storages);
    if (ended.length === 0) return [];
    let lack = 'no backup job';
    if (working.length > 0) lack = `no backup to ${ended.map(backupJobStorage).join(' or ')}`;
    return [{ node, text: `${lack}: ${ended.map(whyJobEnds).join(', and ')}` }];
  });
  return [...Map.groupBy(found, ({ text }) => text)].map(([text, same]) => ({
    relocation,
    text,
    nodes: same.map(({ node }) => node),
  }));
}

/** Each guest has a danger of its own. Those with the same reasons share its words, which a card shows once. */
function gapDangers(gaps: readonly BackupGap[], context: CheckContext): readonly PlanDanger[] {
  const byGuest = Map.groupBy(gaps, ({ relocation }) => relocation.guest.vmid);
  const reasonKey = ({ relocation, text }: BackupGap) =>
    `${relocation.isSure} ${context.sees(relocation.guest.vmid)} ${text}`;
  const groups = Map.groupBy(byGuest, ([, ofGuest]) => ofGuest.map(reasonKey).join());
  return [...groups.values()].flatMap((alikeGuests) => {
    const byReason = Map.groupBy(
      alikeGuests.flatMap(([, ofGuest]) => ofGuest),
      reasonKey,
    );
    const says = [...byReason.values()].map((group) => describeGaps(group, context)).join(' ');
    return alikeGuests.map(([vmid]) => ({ code: 'backups-end', vmid, says }));
  });
}

/** More names than these would push the reason out of the line. */
const MOST_NAMED = 12;

/** All of `gaps` have the same reason. */
function describeGaps(gaps: readonly BackupGap[], { label }: CheckContext): string {
  const [first] = gaps;
  if (!first) throw new Error('There is no gap in the backups to describe');
  const where = [...new Set(gaps.flatMap(({ nodes }) => nodes))].sort().join(' or ');
  const guests = gaps.map(({ relocation }) => relocation.guest).sort((a, b) => a.vmid - b.vmid);
  const names = [...new Set(guests.map(label))];
  const who = listAtMost(names, MOST_NAMED);
  const [them, have] = names.length === 1 ? ['it', 'has'] : ['them', 'have'];
  const when = first.relocation.isSure ? `On ${where}` : `If HA takes ${them} to ${where}`;
  return `${when}, ${who} ${have} ${first.text}.`;
}

function whyJobEnds(job: BackupJob): string {
  if (job.node) return `job ${job.id} only takes guests on ${job.node}`;
  return `job ${job.id} cannot use ${backupJobStorage(job)} there`;
}
