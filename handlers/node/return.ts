import { readActiveSilences, SILENCE_RECORDS } from '../../src/core/alerts/incident.ts';
import { MINUTE } from '../../src/core/basics/time-units.ts';
import type { CardText, Fact } from '../../src/core/chat/card.ts';
import { defineCommand, type PlanBody, type PlanContext } from '../../src/core/commands/command.ts';
import { fail } from '../../src/core/failure.ts';
import { MIGRATE_GUEST } from '../../src/core/operations/guest/migrate.ts';
import { POWER_GUEST, startStep } from '../../src/core/operations/guest/power.ts';
import { guestsNotMovedBack } from '../../src/core/operations/node/power.ts';
import { anyGuestPrivilegeOf } from '../../src/core/operations/privileges.ts';
import { recordStep } from '../../src/core/operations/record.ts';
import type { Danger } from '../../src/core/plans/dangers.ts';
import { guestLock, nodeLock, nodeMaintenanceLock } from '../../src/core/plans/lock-names.ts';
import { wasLeftAlone } from '../../src/core/plans/own-work.ts';
import type { Plan, PlannedStep } from '../../src/core/plans/plan.ts';
import type { RunRecord } from '../../src/core/plans/request.ts';
import { DRAIN_RECORDS } from '../../src/core/store/kept-records.ts';
import { asCode, cardText } from '../../src/core/text/card-text.ts';
import { capitalize, countOf, listFirstNames } from '../../src/core/text/format.ts';
import { mapWithLimit } from '../../src/core/waiting/slices.ts';
import { previewCard, resultCard } from '../cards/change-cards.ts';
import { visibleGuestNamer } from '../cards/guest-names.ts';
import { describeConcurrency } from '../guest/migration/downtime.ts';
import { maintenanceByHand } from '../operations/by-hand/cluster.ts';
import { requireNode, requireNodeOnline } from '../operations/preconditions.ts';
import { guestsOption, nodeOption, optional } from '../options/index.ts';
import { DRAIN_SILENCE_REASON, readLastDrain } from './drain/last-drain.ts';
import { assertNoNodeRunInDoubt } from './maintenance/guests.ts';
import { planHaMaintenanceStep } from './maintenance/ha-mode.ts';
import { planAfterOutage, previewAfterOutage, resultAfterOutage } from './return/after-outage.ts';
import { planMoveHome } from './return/move-home.ts';
import { guestsHaMovesHome } from './return/moved-by-ha.ts';
import { waitUntilReady, withWaitForHa } from './return/wait-for-ha.ts';

export const nodeReturn = defineCommand({
  name: 'node return',
  summary: 'Return a node to normal after its maintenance or outage, and move its guests home',
  examples: ['node return ovh2', 'node return ovh2 except:103'],
  options: { node: nodeOption, except: optional(guestsOption, 'After an outage: guests that keep their lost changes') },
  positional: ['node'],
  action: 'node.return',
  byHand: maintenanceByHand('disable'),
  privileges: anyGuestPrivilegeOf(...MIGRATE_GUEST.privileges, ...POWER_GUEST.privileges),
  risk: 'disruptive',
  version: 1,
  plan: ({ node, except = [] }, context: PlanContext<ReturnIntent>) => plan(node, except, context),
  preview: (plan) => (plan.intent.isAfterOutage ? previewAfterOutage : preview)(plan),
  result: (plan, run) => (plan.intent.isAfterOutage ? resultAfterOutage : result)(plan, run),
});

function preview(plan: Plan<ReturnIntent>) {
  const botMoves = plan.steps.some(({ beside }) => beside);
  const haMoves = (plan.intent.byHa ?? []).length > 0;
  if (!botMoves && !haMoves) return previewCard(plan, ['No guest has to move.']);
  const coming = (plan.guests ?? []).filter(({ node, isHidden }) => node !== plan.intent.node && !isHidden);
  const names = coming.map(({ vmid, name }) => `${vmid} ${name}`.trim());
  const lines = names.length > 0 ? [`To ${plan.intent.node}: ${listFirstNames(names, 6)}`] : [];
  if (botMoves) lines.push(...describeConcurrency(plan, 'Bascule moves the guests back'));
  if (haMoves) lines.push('HA moves its own guests home as soon as the maintenance ends.');
  const details = botMoves ? ['You can stop the run at any time.'] : [];
  const dangers: Danger[] = [{ code: 'interrupts', says: 'Containers are offline while they move. VMs keep running.' }];
  return previewCard(plan, lines, { dangers, details });
}

function result({ intent, steps }: Plan<ReturnIntent>, run: RunRecord) {
  const { byHa = [] } = intent;
  const done = new Set(run.steps.filter((row) => row.state === 'done' && !wasLeftAlone(row)).map(({ name }) => name));
  const movedCount = steps.filter(({ name, probe }) => probe.kind === 'guest-moved' && done.has(name)).length;
  const stayedVmids = run.steps.flatMap((step) => guestsNotMovedBack(step.result));
  const namesOf = (guests: typeof byHa) => [...new Set(guests.map(({ guest }) => guest))].join(', ');
  const arrived = namesOf(byHa.filter(({ vmid }) => !stayedVmids.includes(vmid)));
  const stayed = namesOf(byHa.filter(({ vmid }) => stayedVmids.includes(vmid)));
  const lines: CardText[] = [];
  if (movedCount > 0) lines.push(`${countOf(movedCount, 'guest')} moved home.`);
  if (arrived) lines.push(`HA moved home: ${arrived}.`);
  if (stayed)
    lines.push(cardText`HA did not move home: ${stayed}. An HA rule may prevent that: ${asCode('{root}ha list')}`);
  if (movedCount + byHa.length === 0) lines.push('Bascule moved no guest.');
  return resultCard(`Returned: ${intent.node} takes guests again`, run, lines);
}

type ReturnIntent = {
  readonly node: string;
  /** The run that emptied it. */
  readonly drain: string | null;
  readonly steps: readonly string[];
  /** The guests that HA moves home by itself, with their names. */
  readonly byHa?: readonly { readonly vmid: number; readonly guest: string }[];
  readonly isAfterOutage?: true;
};

async function plan(wanted: string, except: readonly string[], context: PlanContext): Promise<PlanBody<ReturnIntent>> {
  const { reader, everything } = context;
  const nodes = await reader.nodes();
  const found = requireNode(nodes, wanted, `Nothing was changed for ${wanted}`);
  const { name, hastate } = found;
  const what = `Nothing was changed for ${name}`;
  // No other node can be returned in its place.
  const guards = [requireNodeOnline(found, [], what)];
  await assertNoNodeRunInDoubt(context, what);
  const lastDrain = await readLastDrain(name, context);
  const inMaintenance = hastate === 'maintenance' || lastDrain.maintenance;
  const [guests, named, returningByHa] = await Promise.all([
    everything.guests(),
    visibleGuestNamer(reader),
    inMaintenance ? guestsHaMovesHome(name, context) : [],
  ]);
  const up = new Set(nodes.filter((candidate) => candidate.online).map((candidate) => candidate.name));
  const movedByBot = lastDrain.moved.filter(({ vmid }) => !returningByHa.some((guest) => guest.vmid === vmid));
  const homeMoves = await mapWithLimit(movedByBot, (move) => planMoveHome(move, name, { guests, up }, context));
  const forgetSteps = await forgetDrainSteps(name, context);
  const steps: PlannedStep[] = [];
  if (inMaintenance) {
    // The last step waits for HA's guests, so that ours move meanwhile.
    const settle = waitUntilReady(name, forgetSteps.length > 0 ? [] : returningByHa);
    const step = await planHaMaintenanceStep(name, false, settle, context, what);
    steps.push({
      ...step,
      causes: returningByHa.map(({ vmid }) => ({ kind: 'move', vmid, target: name, running: true })),
    });
  }
  const byHa = returningByHa.map((guest) => ({ vmid: guest.vmid, guest: named([guest]) }));
  const maintenanceSteps = steps.map((step) => step.name);
  for (const { step } of homeMoves) if (step) steps.push({ ...step, alone: true, needs: maintenanceSteps });
  for (const vmid of lastDrain.down) {
    const guest = guests.find(
      (candidate) => candidate.vmid === vmid && candidate.node === name && candidate.status === 'stopped',
    );
    if (guest) steps.push({ ...startStep(guest), name: `start-${vmid}`, alone: true, needs: maintenanceSteps });
  }
  const lastForgetStep = forgetSteps.at(-1);
  if (lastForgetStep) steps.push(...forgetSteps.slice(0, -1), withWaitForHa(lastForgetStep, name, returningByHa));
  const lockedVmids = [...movedByBot, ...returningByHa].map(({ vmid }) => vmid).concat(lastDrain.down);
  const movingSeconds = homeMoves.reduce((total, { expectedSeconds = 0 }) => total + expectedSeconds, 0);
  const common = { refusal: what, target: { kind: 'node', id: name, name, node: name }, guards } as const;
  const locks = [nodeMaintenanceLock(reader.name), nodeLock(reader.name, name)];
  if (steps.length === 0) {
    const body = await planAfterOutage(name, except, { guests, up }, context);
    const intent = { node: name, drain: null, steps: [], isAfterOutage: true } as const;
    return { ...common, ...body, intent, locks: [...new Set([...locks, ...body.locks])] };
  }
  if (except.length > 0)
    fail('bad-input', { what, why: `except: is for an outage, but ${name} was drained`, next: 'leave it out' });
  return {
    ...common,
    title: `Return node ${name}`,
    intent: { node: name, drain: lastDrain.run ?? null, steps: steps.map((step) => step.name), byHa },
    expectedSeconds: movingSeconds + MINUTE * (1 + byHa.length),
    observations: withoutRepeats([
      ...homeMoves.map(({ fact }) => fact),
      ...byHa.map(
        ({ guest }): Fact => ({
          label: capitalize(guest),
          value: 'HA takes it home by itself',
          stands: 'among-guests',
        }),
      ),
    ]),
    steps,
    locks: [...locks, ...lockedVmids.map((vmid) => guestLock(reader.name, vmid))],
  };
}

const withoutRepeats = (facts: readonly Fact[]): readonly Fact[] => [
  ...new Map(facts.map((fact) => [`${fact.label}: ${fact.value}`, fact])).values(),
];

/** These steps delete the record of the drain and its silences, so that the node's next absence raises an alarm. */
async function forgetDrainSteps(name: string, { kept, reader, clock }: PlanContext): Promise<readonly PlannedStep[]> {
  const key = `${reader.name}/${name}`;
  const drain = await kept.entry(DRAIN_RECORDS, key);
  const silences = (await readActiveSilences(kept, reader.name, clock.now())).filter(
    (silence) => silence.node === name && silence.kind === 'node-lost' && silence.reason === DRAIN_SILENCE_REASON,
  );
  const records = await Promise.all(silences.map(({ id }) => kept.entry(SILENCE_RECORDS, id)));
  if (drain) records.unshift(drain);
  return records.flatMap((entry, index) => {
    if (!entry) return [];
    const { undo: _, ...step } = recordStep({ shelf: entry.shelf, key: entry.key, value: null }, entry.value, {
      name: `forget-${index + 1}`,
      says: entry.shelf === SILENCE_RECORDS ? `Raising alarms about ${name} again` : `Noting that ${name} has returned`,
    });
    return [{ ...step, alone: true }];
  });
}
