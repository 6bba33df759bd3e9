import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { commands } from '../../handlers/index.ts';
import type { ChangeCommand } from '../../src/core/command.ts';
import { commandNamed, goldenPlan, planOf } from '../support/views/call-command.ts';
import { fourNodes } from '../support/views/fake-cluster-reader.ts';
import { normal } from '../support/views/normal-cases.ts';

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

  test('every command that changes a cluster has a golden plan', () => {
    const changing = commands
      .filter((command) => 'plan' in command)
      .map(({ name }) => `${name.replace(' ', '-')}.json`);
    expect(readdirSync(join(import.meta.dirname, '../golden/plans')).sort()).toEqual(changing.sort());
  });

  test('planning never waits on anything but the view, and a plan is plain JSON', async () => {
    for (const [name, [options, arrange, around]] of Object.entries(normal)) {
      const world = fourNodes();
      arrange(world);
      const plan = await planOf(name, options, world, around);
      expect(JSON.parse(JSON.stringify(plan))).toEqual(plan);
      expect(plan.command).toBe(name);
      expect(plan.version).toBe((commandNamed(name) as ChangeCommand).version);
      if (plan.target.vmid !== undefined) expect(plan.locks[0]).toBe(`guest/off/${plan.target.vmid}`);
    }
  });
});
