import { globSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { commands } from '../../handlers/index.ts';
import type { ChangeCommand } from '../../src/core/commands/command.ts';
import { commandNamed, defaults, goldenPlan, planOf } from '../support/commands/call-command.ts';
import { fourNodes } from '../support/commands/fake-cluster-reader.ts';
import { normal } from '../support/commands/normal-cases.ts';
import { withConfusingNames } from '../support/fakes/confusing-names.ts';

describe('plans', () => {
  for (const [name, [options, arrange, around]] of Object.entries(normal)) {
    test(`${name} plans what its golden file says`, async () => {
      const world = fourNodes();
      arrange(world);
      const plan = await planOf(name, options, world, around);
      const { text, file } = goldenPlan(name, plan);
      await expect(text).toMatchFileSnapshot(file);
    });
  }

  test.each(Object.entries(normal).filter(([, [, , around]]) => !around))(
    '%s plans alike on nodes pve, proxmox and backup, for guests 404 and 502',
    async (name, [options, arrange]) => {
      const world = fourNodes();
      arrange(world);
      const outline = ({ steps, risks = [] }: Awaited<ReturnType<typeof planOf>>) =>
        [...steps.map(({ probe }) => probe.kind), ...risks.map(({ code }) => withConfusingNames(code))].sort();
      const renamed = await planOf(name, withConfusingNames(options), withConfusingNames(world), {
        defaults: withConfusingNames(defaults),
      });
      expect(outline(renamed)).toEqual(outline(await planOf(name, options, world)));
    },
  );

  test('every command that changes a cluster has a golden plan', () => {
    const changing = commands
      .filter((command) => 'plan' in command)
      .map(({ name }) => `${name.replace(' ', '-')}.json`);
    expect(readdirSync(join(import.meta.dirname, '../fixtures/golden/plans')).sort()).toEqual(changing.sort());
  });

  test('planning never waits on anything but the view, and a plan is plain JSON', async () => {
    for (const [name, [options, arrange, around]] of Object.entries(normal)) {
      const world = fourNodes();
      arrange(world);
      const plan = await planOf(name, options, world, around);
      expect(JSON.parse(JSON.stringify(plan))).toEqual(plan);
      expect(plan.command).toBe(name);
      expect(plan.version).toBe((commandNamed(name) as ChangeCommand).version);
      // The run that waits for a hanging task holds its guest, and a rollback waits for no run.
      if (name === 'task stop' || name === 'replication abort') continue;
      if (plan.target.vmid !== undefined) expect(plan.locks[0]).toBe(`guest/off/${plan.target.vmid}`);
    }
  });
});

/**
 * The fingerprint covers all of `intent`, so rewording one of these fields voids the approvals that wait during an
 * upgrade. They are released, and stay as they are. Add none: keep the values in `intent`, and word them in the card.
 */
const PROSE_IN_INTENT = {
  'plans/backup-add.json': ['schedule'],
  'plans/backup-cover.json': ['schedule', 'keep'],
  'plans/backup-retention.json': ['schedule'],
  'plans/ct-recover.json': ['proof'],
  'plans/file-restore.json': ['keeps', 'current'],
  'plans/ha-add.json': ['home'],
  'plans/ha-set.json': ['home'],
  'plans/person-remove.json': ['ends'],
  'plans/rules-fix.json': ['changes'],
  'plans/set.json': ['notes'],
  'plans/snapshot-keep.json': ['items', 'table'],
  'plans/ssh-adopt.json': ['accounts', 'matches', 'stays'],
  'plans/ssh-revoke.json': ['ends'],
  'plans/ssh-sync.json': ['left'],
  'plans/task-stop.json': ['task'],
  'plans/vm-recover.json': ['proof'],
};

/** Two words in a row. A label such as `CT 103 robotoff` has none. */
const hasProse = (value: unknown): boolean => /\b[A-Z]?[a-z]+,? [a-z]{2,}\b/.test(JSON.stringify(value));

test('no plan has prose in its intent, except those that were released with it', () => {
  const cwd = join(import.meta.dirname, '../fixtures/golden');
  const withProse = globSync('plans*/*.json', { cwd }).flatMap((file) => {
    const { intent } = JSON.parse(readFileSync(join(cwd, file), 'utf8')).plan;
    const fields = Object.keys(intent).filter((field) => hasProse(intent[field]));
    return fields.length > 0 ? [[file, fields]] : [];
  });
  expect(Object.fromEntries(withProse)).toEqual(PROSE_IN_INTENT);
});
