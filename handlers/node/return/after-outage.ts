import { HOUR } from '../../../src/core/basics/time-units.ts';
import { LOST_CHANGES } from '../../../src/core/changes/common-changes.ts';
import { changesOfPlan } from '../../../src/core/changes/step-changes.ts';
import type { Fact } from '../../../src/core/chat/card.ts';
import type { Guest } from '../../../src/core/cluster/cluster.ts';
import type { OutageAftermath, PlanContext } from '../../../src/core/commands/command.ts';
import { findSelectedGuests } from '../../../src/core/commands/guest-selection.ts';
import { fail } from '../../../src/core/failure.ts';
import { mayHoldChanges } from '../../../src/core/ha/endangered-copy.ts';
import { haPlacementOf, readHaView } from '../../../src/core/ha/ha-moves.ts';
import { otherNodeOfJob, readOldCopies } from '../../../src/core/ha/old-copies.ts';
import { switchReplicationStep } from '../../../src/core/operations/replication.ts';
import { guestLock } from '../../../src/core/plans/lock-names.ts';
import { wasLeftAlone } from '../../../src/core/plans/own-work.ts';
import type { Plan, PlannedStep } from '../../../src/core/plans/plan.ts';
import type { RunRecord } from '../../../src/core/plans/request.ts';
import { cardTextAsString } from '../../../src/core/text/card-text.ts';
import { countOf, listFirstNames } from '../../../src/core/text/format.ts';
import { nameGuests } from '../../../src/core/text/say-once.ts';
import { mapWithLimit } from '../../../src/core/waiting/slices.ts';
import { previewCard, resultCard } from '../../cards/change-cards.ts';
import { foundCopyLines } from '../../failover/keep-cards.ts';
import { type HaHold, planHaHolds } from '../../failover/keep-steps.ts';
import { findNewerData } from '../../replication/safeguards/newer-data.ts';
import { planMoveHome, type WayHome } from './move-home.ts';

/**
 * After an outage, `node return` replicates the guests to their old node, moves them there, and only then lets HA move
 * them again. The check newer-data names the changes that this deletes, and refuses each move until its job has run.
 */

/** This observation stands on the plan and on its result. */
const standing = (label: string, value: string): Fact => ({ label, value, stands: 'in-summary', isInResult: true });

export async function planAfterOutage(node: string, except: readonly string[], way: WayHome, context: PlanContext) {
  const { reader, everything } = context;
  const found = (await context.aftermath?.(node)) ?? { vmids: [], copies: [], pausedJobs: [] };
  const leftOut = (await findSelectedGuests(except, reader)).map(({ vmid }) => vmid);
  const paused = found.pausedJobs.map((id) => Number.parseInt(id, 10));
  const guests = (await reader.guests())
    .filter(({ vmid, node: on }) => found.vmids.includes(vmid) || (on === node && paused.includes(vmid)))
    .filter(({ vmid }) => !leftOut.includes(vmid))
    .sort((a, b) => a.vmid - b.vmid);
  const all = await mapWithLimit(guests, (guest) => planGuest(guest, node, found, way, context));
  // The first move runs by itself, so that none begins before all jobs have ended.
  const moves = all.flatMap(({ move }) => move ?? []).map((move, n) => (n > 0 ? move : { ...move, beside: undefined }));
  const steps = [...all.flatMap(({ copying }) => copying), ...moves, ...all.flatMap(({ held }) => held.steps)];
  const left = all.flatMap((one) => one.left);
  if (steps.length === 0) {
    const why = left.map(({ label, value }) => `${label}: ${value}`).join('\n');
    fail('conflict', {
      what: `Nothing was changed for ${node}`,
      why: why || `${node} is not in maintenance, and has no guests to return`,
      next: why ? 'see to that, then ask again' : 'nothing to do',
    });
  }
  const copies = leftOut.length > 0 ? await readOldCopies(everything, await readHaView(everything), node) : [];
  const spared = foundCopyLines(copies.map(({ judged }) => judged).filter(({ vmid }) => leftOut.includes(vmid)));
  const observations = [
    ...spared.map((line) => standing('Left out', cardTextAsString(line).replace(/\.$/, ''))),
    ...left,
    ...all.flatMap(({ move, fact }) => (move ? fact : [])),
  ];
  const locks = [...guests.map(({ vmid }) => guestLock(reader.name, vmid)), ...all.flatMap(({ held }) => held.locks)];
  const title = `Return ${node} to normal after its outage`;
  return { title, steps, observations, locks, isPartial: left.length > 0 || undefined };
}

async function planGuest(guest: Guest, node: string, found: OutageAftermath, way: WayHome, context: PlanContext) {
  const { vmid } = guest;
  const { everything } = context;
  const [ha, newer] = await Promise.all([readHaView(everything), findNewerData(guest, everything)]);
  const { together = [], failback, autoRebalance } = haPlacementOf(ha, vmid) ?? {};
  const copies = found.copies.filter((copy) => copy.vmid === vmid);
  const jobs = (await everything.replicationJobs()).filter((job) => job.guest === vmid && !job.removing);
  const homeward = jobs.find((job) => otherNodeOfJob(job, guest) === node);
  const isAway = guest.node !== node;
  // After a second failover, its job guards the lost changes on another node.
  const isCutOff = isAway && !homeward && copies.some(mayHoldChanges);
  const enabled = jobs
    .filter((job) => job.disabled && found.pausedJobs.includes(job.id) && !isCutOff)
    .filter((job) => way.up.has(guest.node) && way.up.has(otherNodeOfJob(job, guest)))
    .map(({ id }) => id);
  const isDue = (id: string) => newer.some(({ job, sign }) => job.id === id && ['not-run', 'untold'].includes(sign));
  const copying = enabled.map((id) => enableStep(id, guest.node, isDue(id)));

  const before = changesOfPlan({ steps: copying });
  const { step, fact } = await planMoveHome({ vmid, to: guest.node }, node, way, context, before);
  let obstacle = isAway && !step ? fact.value : undefined;
  if (isCutOff) obstacle = `stays on ${guest.node}: no replication job leads to its old disks on ${node}`;
  // HA would take its partners along, and over the changes that they have there.
  else if (step && together.length > 0) obstacle = 'HA keeps it with other guests, so move them together by hand';
  const needs = enabled.filter((id) => id === homeward?.id).map((id) => `enable-${id}`);
  const move = step && !obstacle ? { ...step, alone: true as const, needs } : undefined;

  const keepsOthers = newer.some(({ job }) => job.disabled && !enabled.includes(job.id));
  const switchedOff = copies.flatMap((copy) =>
    obstacle || keepsOthers || copy.protectsAnother ? [] : copy.switchedOff,
  );
  const needed: HaHold[] = [];
  if (failback === false && switchedOff.includes('failback')) needed.push({ vmid, setting: 'failback' });
  if (autoRebalance === false && switchedOff.includes('balancer')) needed.push({ vmid, setting: 'rebalance' });
  const { holds, steps, locks } = await planHaHolds(needed, context, true);
  const afterMove = steps.map((one) => (move ? { ...one, needs: [move.name, ...(one.needs ?? [])] } : one));
  const byHand = holds.flatMap(({ byHand }) => (byHand ? `once it is home, run ${byHand.line ?? byHand.why}` : []));
  const left = [obstacle ?? [], byHand].flat().map((value) => standing(nameGuests([guest]), value));
  return { copying, move, fact, held: { steps: afterMove, locks }, left };
}

/** A job that has not run from its node is due at once, or half an hour after a failure. A node runs one at a time. */
function enableStep(id: string, node: string, isDue: boolean): PlannedStep {
  const step = { ...switchReplicationStep(id, false), name: `enable-${id}`, beside: { most: 20, heavy: false } };
  const settle = isDue ? ({ probe: { kind: 'replication-ran', node, id }, seconds: 2 * HOUR } as const) : undefined;
  return { ...step, says: `${step.says}${isDue ? ', and waiting for its run' : ''}`, alone: true, settle };
}

const movesOf = ({ steps }: Plan) =>
  steps.flatMap(({ name, probe }) => (probe.kind === 'guest-moved' ? { name, ...probe } : []));

export function previewAfterOutage(plan: Plan) {
  const named = (some: readonly { vmid?: number }[]) =>
    (plan.guests ?? []).flatMap((guest) => (some.some(({ vmid }) => vmid === guest.vmid) ? nameGuests([guest]) : []));
  const losing = named(plan.risks.filter(({ code }) => LOST_CHANGES.includes(code))).join(', ');
  const offline = named(movesOf(plan).filter(({ type, running }) => running && type === 'lxc')).join(', ');
  const harms = [losing && `Deletes the lost changes of ${losing}.`, offline && `Offline while moving: ${offline}.`];
  const moves = listFirstNames(named(movesOf(plan)), 6) || 'no guest';
  const lines = [`Bascule restores replication and HA, and moves ${moves} home. VMs keep running.`];
  if (losing) lines.push('To keep the changes of a guest, ask again with except: and its name.');
  return previewCard(plan, lines, { summary: harms.join(' ').trim() || undefined });
}

export function resultAfterOutage(plan: Plan, run: RunRecord) {
  const moved = movesOf(plan).filter(({ name }) => run.steps.some((row) => row.name === name && !wasLeftAlone(row)));
  const isWhole = !plan.isPartial && moved.length === movesOf(plan).length;
  const title = `${plan.target.id} is ${isWhole ? '' : 'only PARTLY '}back to normal`;
  const tone = isWhole ? ('good' as const) : ('warning' as const);
  return { ...resultCard(title, run, [`${countOf(moved.length, 'guest')} moved home.`]), tone };
}
