import type { Fact } from '../../src/core/card.ts';
import type { Guest } from '../../src/core/cluster.ts';
import { defineCommand, type PlanBody, type PlanContext } from '../../src/core/command.ts';
import { fail } from '../../src/core/failure.ts';
import { SILENCES, silencesOf } from '../../src/core/incident.ts';
import type { PlannedStep } from '../../src/core/plan.ts';
import { migrateStep } from '../../src/core/pve/migration.ts';
import { recordStep } from '../../src/core/pve/node-operations.ts';
import { startStep } from '../../src/core/pve/operations.ts';
import { DRAINS } from '../../src/core/records-kept.ts';
import { count } from '../../src/core/text/format.ts';
import { previewCard, resultCard } from '../parts/cards.ts';
import { knownNode, online } from '../parts/checks.ts';
import { keepsConnections } from '../parts/migration/plan.ts';
import { surroundingsOf } from '../parts/migration/read.ts';
import { migrationTargets } from '../parts/migration/targets.ts';
import { besideOthers, meanwhile, paceOf, secondsToMove } from '../parts/migration/time.ts';
import { node } from '../parts/options.ts';
import { onGuests } from '../parts/privileges.ts';
import { serviceOf } from '../parts/risks.ts';
import { type Drained, drained, EMPTIED } from './parts/drained.ts';
import { nodesLock, noneUnclear } from './parts/guests-on.ts';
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
  preview: (made) => {
    const moves = made.steps.filter(({ beside }) => beside).length;
    if (moves === 0) return previewCard(made, ['No guest has to move.']);
    return previewCard(made, [
      ...paceOf(made, `Moves ${count(moves, 'guest')} home`),
      'Containers are down meanwhile, VMs go on running. You can stop it at any time.',
    ]);
  },
  result: (made, run) => {
    const home = run.steps.filter(({ name, state }) => name.startsWith('move-') && state === 'done').length;
    const byHa = made.observations.filter(({ value }) => value === BY_HA).map(({ label }) => label);
    return resultCard(`Returned: ${made.target.name} takes guests again`, run, [
      ...(home > 0 ? [`${count(home, 'guest')} moved home.`] : []),
      ...(byHa.length > 0 ? [`HA moves home by itself, within minutes: ${byHa.join(', ')}.`] : []),
      ...(home + byHa.length > 0 ? [] : ['No guest was moved.']),
    ]);
  },
});

const BY_HA = 'HA takes it home by itself';

async function plan(wanted: string, context: PlanContext): Promise<PlanBody> {
  const { reader, everything } = context;
  const nodes = await reader.nodes();
  const found = knownNode(nodes, wanted, `${wanted} did not return`);
  const { name, hastate } = found;
  const what = `${name} did not return`;
  const guards = [online(found, nodes, what)];
  await noneUnclear(context, what);
  const away = await drained(name, context);
  const guests = await everything.guests();
  const up = new Set(nodes.filter((one) => one.online).map((one) => one.name));
  const homes = await Promise.all(away.moved.map((each) => homeward(each, name, { guests, up }, context)));
  const ready = { kind: 'node-power', node: name, want: 'ready', starts: [] } as const;
  const steps: PlannedStep[] = [];
  const inMaintenance = hastate === 'maintenance' || away.maintenance;
  if (inMaintenance) await haSparesData(name, guests, context, what);
  if (inMaintenance) steps.push(await maintenanceStep(name, false, { probe: ready, seconds: 120 }, context, what));
  const first = steps.map((step) => step.name);
  for (const { step } of homes) if (step) steps.push({ ...step, alone: true, needs: first });
  for (const vmid of away.down) {
    const guest = guests.find((one) => one.vmid === vmid && one.node === name && one.status === 'stopped');
    if (guest) steps.push({ ...startStep(guest), name: `start-${vmid}`, alone: true, needs: first });
  }
  steps.push(...(await forget(name, context)));
  if (steps.length === 0)
    fail('conflict', { what, why: `${name} is not in maintenance, and nothing was moved away`, next: 'nothing to do' });
  return {
    refusal: what,
    target: { kind: 'node', id: name, name, node: name },
    title: `Return node ${name}`,
    intent: { node: name, drain: away.run ?? null, steps: steps.map((step) => step.name) },
    guards,
    observations: homes.map(({ fact }) => fact),
    risks: [],
    steps,
    reserves: [],
    locks: [
      nodesLock(reader.name),
      `node/${reader.name}/${name}`,
      ...[...away.moved.map(({ vmid }) => vmid), ...away.down].map((vmid) => `guest/${reader.name}/${vmid}`),
    ],
  };
}

/** What somebody has moved since stays where they wanted it. */
async function homeward(
  { vmid, to, pinned }: Drained['moved'][number],
  home: string,
  { guests, up }: { readonly guests: readonly Guest[]; readonly up: ReadonlySet<string> },
  context: PlanContext,
): Promise<{ readonly fact: Fact; readonly step?: PlannedStep }> {
  const guest = guests.find((one) => one.vmid === vmid);
  const seen = (await context.reader.guests()).some((one) => one.vmid === vmid);
  const label = seen ? `${vmid} ${guest?.name ?? ''}`.trim() : 'A guest that you may not see';
  const says = (value: string) => ({ fact: { label, value } });
  if (!guest) return says('is gone');
  if (guest.node === home) return says('is home already');
  if (pinned) return says(BY_HA);
  if (guest.node !== to) return says(`stays on ${guest.node}: somebody moved it since`);
  if (!up.has(to)) return says(`stays on ${to}, which is unreachable`);
  if (guest.lock) return says(`stays on ${to}: Proxmox is working on it (${guest.lock})`);
  const detail = await context.everything.guestDetail(guest);
  const around = await surroundingsOf(detail, context);
  const nodes = around.nodes.map((one) => (one.name === home ? { ...one, hastate: 'online' } : one));
  const place = migrationTargets(detail, { ...around, nodes }).find((one) => one.node === home);
  if (!place || place.against[0]) return says(`stays on ${to}: ${place?.against[0]?.why ?? `${home} is not there`}`);
  const managed = serviceOf(detail, around.services) !== undefined;
  const seconds = secondsToMove(place, managed);
  const running = detail.status !== 'stopped';
  const connections = running && detail.type === 'qemu' && (await keepsConnections([detail.node, home], context));
  const step = migrateStep(detail, { target: home, running, managed, connections, seconds });
  const { fact } = says(`comes home from ${to}, ${meanwhile(detail, place)}`);
  const beside = besideOthers(detail, place, await context.everything.workers());
  return { fact, step: { ...step, name: `move-${vmid}`, beside } };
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
