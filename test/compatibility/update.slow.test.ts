import { DatabaseSync } from 'node:sqlite';
import { expect, test } from 'vitest';
import { packagesOf } from '../../adapters/simulator/systems/packages.ts';
import { type Plan, planFingerprint } from '../../src/core/plans/plan.ts';
import type { World } from '../support/fakes/bot-world.ts';
import { openTestWorld } from '../support/fakes/test-world.ts';
import { beginAt } from '../support/setup/time.ts';
import begun from './update-begun.json' with { type: 'json' };

/** 0.3.0 began `node update ovh2,ovh4`, and ended while apt worked on ovh2 (write-update.ts). Today's bot takes over. */

let world: World;

async function takeOver(meanwhile?: () => void): Promise<void> {
  beginAt(begun.at + 30_000);
  world = await openTestWorld({ ssh: true, automations: [], simulator: { speed: 1000 } });
  await world.restart(() => {
    const db = new DatabaseSync('file' in world.config.store ? world.config.store.file : '');
    for (const [table, rows] of Object.entries(begun.tables)) {
      for (const row of rows) {
        const columns = Object.keys(row).map((name) => `"${name}"`);
        const marks = columns.map(() => '?');
        db.prepare(`insert into ${table} (${columns.join()}) values (${marks.join()})`).run(...Object.values(row));
      }
    }
    db.close();
    for (const { node, installations, ...rest } of structuredClone(begun.nodes)) {
      const byRun = new Map(installations.map(([run, installation]) => [run, installation]));
      Object.assign(packagesOf(world.simulator.world, node), rest, { installations: byRun });
    }
    // The simulator makes up MAC addresses, and a run knows its guests by them.
    const { guests = [] }: Plan = JSON.parse(begun.tables.requests[0]!.plan_json);
    for (const { vmid, identity = '' } of guests) {
      const { config } = world.guest(vmid)!;
      config['net0'] = String(config['net0']).replace(/(?:\w\w:){5}\w\w/, identity);
    }
    meanwhile?.();
  });
  await world.slack.waitFor(async () => (await world.request()).endedAt !== undefined, 'the run to end');
}

test('an update that 0.3.0 began comes to its end under its approval, and installs nothing twice', async () => {
  await takeOver();
  const { state, note, plan } = await world.request();
  expect([state, note]).toEqual(['done', '']);
  expect(planFingerprint(plan)).toBe(begun.tables.requests[0]?.fingerprint);
  expect(world.simulator.effects.count('update.install')).toBe(1);
  expect(world.writes()).toContain('POST /nodes/ovh2/status');
  expect([103, 104].map((vmid) => world.guest(vmid)?.node)).toEqual(['ovh2', 'ovh2']);
});

test('it stops at a danger that 0.3.0 would have run into', async () => {
  await takeOver(() => {
    world.simulator.world.node('ovh2').bridges.push({ iface: 'vmbr7' });
    world.guest(104)!.config['net1'] = 'name=eth1,bridge=vmbr7,hwaddr=BC:24:11:00:00:77';
  });
  expect((await world.request()).note).toMatch(/ovh2 was not drained.*vmbr7/);
  expect(world.writes()).toEqual([]);
});
