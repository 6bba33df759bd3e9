import type { Fact } from '../../src/core/card.ts';
import type { Guest } from '../../src/core/cluster.ts';
import { defineCommand, type PlanBody, type PlanContext } from '../../src/core/command.ts';
import { fail } from '../../src/core/failure.ts';
import { SILENCES, silencesOf } from '../../src/core/incident.ts';
import type { Plan, PlannedStep } from '../../src/core/plan.ts';
import { recordStep } from '../../src/core/pve/node-operations.ts';
import { stayedAway } from '../../src/core/pve/node-power.ts';
import { startStep } from '../../src/core/pve/operations.ts';
import { DRAINS } from '../../src/core/records-kept.ts';
import { fewAtOnce } from '../../src/core/slices.ts';
import { count, sentence } from '../../src/core/text/format.ts';
import { previewCard, resultCard } from '../parts/cards.ts';
import { knownNode, online } from '../parts/checks.ts';
import { guestNames } from '../parts/guest-names.ts';
import { paceOf } from '../parts/migration/time.ts';
import { node } from '../parts/options.ts';
import { onGuests } from '../parts/privileges.ts';
import { drained, EMPTIED } from './parts/drained.ts';
import { drawnHome } from './parts/drawn-home.ts';
import { nodesLock, noneUnclear } from './parts/guests-on.ts';
import { homeward } from './parts/homeward.ts';
import { haSparesData } from './parts/kept-data.ts';
import { maintenanceStep } from './parts/maintenance.ts';

export const nodeReturn = defineCommand({
  name: 'node return',
  summary: 'End the maintenance of a node, and bring home the guests that node drain moved away',
  examples: ['node return ovh2'],
  options: { node },
  positional: ['node'],
  action: 'node.return',
  privileges: [onGuests('VM.Migrate', 'VM.PowerMgmt')],
  risk: 'disruptive',
  version: 1,
  plan: ({ node: wanted }, context) => plan(wanted, context),
  preview: (made: Plan<ReturnIntent>) => {
    const moves = made.steps.filter(({ beside }) => beside).length;
    const byHa = made.intent.byHa ?? [];
    if (moves + byHa.length === 0) return previewCard(made, ['No guest has to move.']);
    return previewCard(made, [
      ...(moves > 0 ? paceOf(made, 'Moves its guests home') : []),
      ...(byHa.length > 0 ? ['HA moves its own guests home as soon as the maintenance ends.'] : []),
      `Containers are down meanwhile, VMs go on running.${moves > 0 ? ' You can stop it at any time.' : ''}`,
    ]);
  },
  result: ({ intent: { node: name, byHa = [] }, steps }, run) => {
    const done = new Set(run.steps.filter(({ state }) => state === 'done').map((step) => step.name));
    const home = steps.filter((step) => step.probe.kind === 'guest-moved' && done.has(step.name)).length;
    const stayed = run.steps.flatMap(({ result }) => stayedAway(result));
    const names = (came: boolean) =>
      [...new Set(byHa.filter(({ vmid }) => stayed.includes(vmid) !== came).map(({ guest }) => guest))].join(', ');
    const [brought, left] = [names(true), names(false)];
    return resultCard(`Returned: ${name} takes guests again`, run, [
      ...(home > 0 ? [`${count(home, 'guest')} moved home.`] : []),
      ...(brought ? [`HA moved home: ${brought}.`] : []),
      ...(left ? [`HA did NOT move home: ${left}. Its rules may be against it: {root}ha list`] : []),
      ...(home + byHa.length > 0 ? [] : ['Bascule moved no guest.']),
    ]);
  },
});

type ReturnIntent = {
  readonly node: string;
  /** The run that emptied it. */
  readonly drain: string | null;
  readonly steps: readonly string[];
  /** The guests that HA moves home by itself, with their names. */
  readonly byHa?: readonly { readonly vmid: number; readonly guest: string }[];
};

async function plan(wanted: string, context: PlanContext): Promise<PlanBody<ReturnIntent>> {
  const { reader, everything } = context;
  const nodes = await reader.nodes();
  const found = knownNode(nodes, wanted, `${wanted} did not return`);
  const { name, hastate } = found;
  const what = `${name} did not return`;
  const guards = [online(found, nodes, what)];
  await noneUnclear(context, what);
  const away = await drained(name, context);
  const inMaintenance = hastate === 'maintenance' || away.maintenance;
  const [guests, named, drawn] = await Promise.all([
    everything.guests(),
    guestNames(reader),
    inMaintenance ? drawnHome(name, context) : [],
  ]);
  const up = new Set(nodes.filter((one) => one.online).map((one) => one.name));
  const own = away.moved.filter(({ vmid }) => !drawn.some((guest) => guest.vmid === vmid));
  const [homes] = await Promise.all([
    fewAtOnce(own, (each) => homeward(each, name, { guests, up }, context)),
    haSparesData(name, drawn, context, what),
  ]);
  const forgetting = await forget(name, context);
  const steps: PlannedStep[] = [];
  if (inMaintenance) {
    // The last step waits for HA's guests, so that ours move meanwhile.
    const settle = readyWith(name, forgetting.length > 0 ? [] : drawn);
    const step = await maintenanceStep(name, false, settle, context, what);
    steps.push({ ...step, causes: drawn.map(({ vmid }) => ({ kind: 'move', vmid, target: name, running: true })) });
  }
  const byHa = drawn.map((guest) => ({ vmid: guest.vmid, guest: named([guest]) }));
  const first = steps.map((step) => step.name);
  for (const { step } of homes) if (step) steps.push({ ...step, alone: true, needs: first });
  for (const vmid of away.down) {
    const guest = guests.find((one) => one.vmid === vmid && one.node === name && one.status === 'stopped');
    if (guest) steps.push({ ...startStep(guest), name: `start-${vmid}`, alone: true, needs: first });
  }
  steps.push(...forgetting.slice(0, -1), ...forgetting.slice(-1).map((step) => awaiting(step, name, drawn)));
  if (steps.length === 0)
    fail('conflict', { what, why: `${name} is not in maintenance, and nothing was moved away`, next: 'nothing to do' });
  return {
    refusal: what,
    target: { kind: 'node', id: name, name, node: name },
    title: `Return node ${name}`,
    intent: { node: name, drain: away.run ?? null, steps: steps.map((step) => step.name), byHa },
    guards,
    observations: withoutRepeats([
      ...homes.map(({ fact }) => fact),
      ...byHa.map(({ guest }) => ({ label: sentence(guest), value: 'HA takes it home by itself' })),
    ]),
    risks: [],
    steps,
    reserves: [],
    locks: [
      nodesLock(reader.name),
      `node/${reader.name}/${name}`,
      ...[...[...own, ...drawn].map(({ vmid }) => vmid), ...away.down].map((vmid) => `guest/${reader.name}/${vmid}`),
    ],
  };
}

const withoutRepeats = (facts: readonly Fact[]): readonly Fact[] => [
  ...new Map(facts.map((fact) => [`${fact.label}: ${fact.value}`, fact])).values(),
];

/** How long HA may need is not known, since it may have to copy whole disks. */
function readyWith(node: string, drawn: readonly Guest[]): NonNullable<PlannedStep['settle']> {
  const probe = { kind: 'node-power', node, want: 'ready', starts: [] } as const;
  if (drawn.length === 0) return { probe, seconds: 120 };
  return { probe: { ...probe, arrive: drawn.map(({ vmid }) => vmid) }, seconds: 3600 + 300 * drawn.length };
}

function awaiting(step: PlannedStep, node: string, drawn: readonly Guest[]): PlannedStep {
  if (drawn.length === 0) return step;
  return {
    ...step,
    says: `${step.says}, and waiting for the guests that HA brings home`,
    settle: readyWith(node, drawn),
    otherwise: 'see what HA does: {root}ha list',
  };
}

/** It counts as away no longer, and its next absence alarms. */
async function forget(name: string, { kept, reader, clock }: PlanContext): Promise<readonly PlannedStep[]> {
  const key = `${reader.name}/${name}`;
  const drain = await kept.entry(DRAINS, key);
  const quiet = (await silencesOf(kept, reader.name, clock.now())).filter(
    (one) => one.node === name && one.kind === 'node-lost' && one.reason === EMPTIED,
  );
  const records = [...(drain ? [drain] : []), ...(await Promise.all(quiet.map(({ id }) => kept.entry(SILENCES, id))))];
  return records.flatMap((entry, at) => {
    if (!entry) return [];
    const { undo: _, ...step } = recordStep({ shelf: entry.shelf, key: entry.key, value: null }, entry.value, {
      name: `forget-${at + 1}`,
      says: entry.shelf === SILENCES ? `Raising alarms about ${name} again` : `Noting that ${name} has returned`,
    });
    return [{ ...step, alone: true }];
  });
}
