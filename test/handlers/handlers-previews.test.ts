import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import type { ChangeCommand } from '../../src/core/commands/command.ts';
import type { Plan } from '../../src/core/plans/plan.ts';
import { cardTextAsString } from '../../src/core/text/card-text.ts';
import { commandNamed, defaults, planOf } from '../support/commands/call-command.ts';
import { fourNodes } from '../support/commands/fake-cluster-reader.ts';
import { normal } from '../support/commands/normal-cases.ts';

type Around = NonNullable<Parameters<typeof planOf>[3]>;

async function normalPlan(name: string, more: Readonly<Record<string, string>> = {}, site: Around = {}): Promise<Plan> {
  const [options, arrange, around] = normal[name]!;
  const world = fourNodes();
  arrange(world);
  return planOf(name, { ...options, ...more }, world, { ...around, ...site });
}

/** The tests of each command keep this plan up to date. */
function goldenPlanOf(name: string): Plan {
  return JSON.parse(
    readFileSync(new URL(`../fixtures/golden/plans/${name.replace(' ', '-')}.json`, import.meta.url), 'utf8'),
  ).plan;
}

const commandOf = ({ command }: Plan) => commandNamed(command) as ChangeCommand;
const resultOf = (plan: Plan) => commandOf(plan).result(plan, { id: 'r-1', state: 'done', steps: [], left: [] });
const bothCards = (plan: Plan) => JSON.stringify([commandOf(plan).preview(plan), resultOf(plan)]);

function dangersOf(plan: Plan): readonly string[] {
  const { dangers = [], facts = [] } = commandOf(plan).preview(plan);
  const warnings = facts.filter(({ stands }) => stands === 'among-dangers');
  return [
    ...[...dangers, ...plan.risks].map(({ says }) => cardTextAsString(says)),
    ...warnings.map(({ label, value }) => `${label}: ${cardTextAsString(value)}`),
  ];
}

test.each([
  ['file restore', /^This replaces the current/],
  ['vm create', /^alice-hub gets permanent root access/],
  ['node update', /^Offline twice for about 20 s: 103 robotoff$/],
  ['node update', /will start.*110 metabase/],
  ['node update', /cannot be undone/],
  ['node drain', /^Offline for about 20 s: 103 robotoff$/],
  ['node reboot', /stopped by force/],
  ['node shutdown', /cannot switch the node on again/],
  ['ct stop', /loses unsaved data/],
  ['ct reboot', /^If it has not shut down after 2 minutes, it is stopped by force and loses unsaved data\.$/],
  ['ct migrate', /offline for about 20 s/],
  ['ct resize', /rootfs cannot be undone/],
  ['ct destroy', /disks and all snapshots of metabase will be deleted/],
  ['ct recover', /ovh2 must be switched off/],
  ['disk move', /offline for the whole copy/],
  ['disk remove', /cannot be undone/],
  ['backup delete', /cannot be brought back/],
  ['replication remove', /The copy on ovh3 will be deleted/],
  ['person add', /Call Bob/],
])('%s has this among its dangers: %s', (name, danger) => {
  expect(dangersOf(goldenPlanOf(name))).toContainEqual(expect.stringMatching(danger));
});

test.each(['ct create', 'ct start', 'ct shutdown', 'vm reboot', 'vm migrate', 'snapshot create', 'replication add'])(
  '%s warns of nothing where nothing can hurt',
  (name) => {
    expect(dangersOf(goldenPlanOf(name))).toEqual([]);
  },
);

test.each(['ct create', 'vm create'])('%s speaks of a missing replica only where the site replicates', async (name) => {
  const departing = await normalPlan(name, { replicate: 'no' });
  expect(dangersOf(departing)).toContain('Not replicated: only ovh1 has its data');
  expect(resultOf(departing).lines).toContain('The guest is not replicated: only ovh1 has its data.');

  const site = normal[name]![2]?.defaults ?? defaults;
  const chosen = await normalPlan(name, {}, { defaults: { ...site, ct: { ...site.ct, replicateTo: [] } } });
  expect(bothCards(chosen)).not.toMatch(/not replicated/i);
});

test('ssh grant speaks of a missing jump host only where the site has one', async () => {
  expect(bothCards(await normalPlan('ssh grant', { jump: 'no' }))).toContain('Without a jump host: as asked for');
  const chosen = await normalPlan(
    'ssh grant',
    {},
    { defaults: { ...defaults, ssh: { ...defaults.ssh, jump: undefined } } },
  );
  expect(bothCards(chosen)).not.toMatch(/jump host/i);
});

test('a drain names where guests go as far as they fit, none that is hidden, and the choice of HA as a forecast', () => {
  const plan = goldenPlanOf('node drain');
  const moves = Array.from({ length: 15 }, (_, at) => ({
    ...{ vmid: 100 + at, to: at < 3 ? 'ovh2' : 'ovh3', pinned: at === 1 },
    guest: at === 2 ? null : `${100 + at} g`,
  }));
  expect(commandOf(plan).preview({ ...plan, intent: { ...plan.intent, moves } }).lines).toEqual([
    'To ovh2: 100 g',
    'Probably to ovh2 (HA decides): 101 g',
    expect.stringMatching(/^To ovh3: 103 g, .*, 108 g$/),
    '… and 6 more guests, under Details',
  ]);
});

test('the result of a restore as a copy says in its title that the guest is unchanged', () => {
  expect(resultOf(goldenPlanOf('ct restore')).title).toMatch(/^Copy restored, CT 103 robotoff unchanged: 100 /);
});
