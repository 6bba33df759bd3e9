import { expect, test } from 'vitest';
import { rulesNew } from '../../../handlers/schedules/rules-new.ts';
import { OPS, type World } from '../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';

let world: World;

/** The guests whose configuration one round asks for. */
async function round(): Promise<number[]> {
  const before = world.simulator.requests.length;
  await world.runs('rules-new');
  const paths = world.simulator.requests.slice(before).map(({ path }) => path);
  return paths.flatMap((path) => /\/(\d+)\/config$/.exec(path)?.[1] ?? []).map(Number);
}

test('of 1,200 guests 500 are asked in a round, each in its turn, and one in an open message every time', async () => {
  world = await openTestWorld({
    cluster: { alerts: [{ slack: OPS }] },
    automations: [rulesNew],
    config: { automations: { 'rules-new': { enabled: false } } },
  });
  const { guests } = world.simulator.world.state;
  world.guest(120)!.config.protection = 1;
  const add = (vmid: number) => guests.set(vmid, { ...structuredClone(world.guest(120)!), vmid });
  for (let vmid = 1000; guests.size < 1200; vmid++) add(vmid);
  expect(await round()).toHaveLength(1200);

  world.guest(2100)!.config.protection = 0;
  const first = await round();
  await world.restart();
  const turns = [first, await round(), await round()];
  expect(turns.map(({ length }) => length)).toEqual([500, 500, 500]);
  expect(new Set(turns.flat()).size).toBe(1200);
  await world.oscar.reads('House rule NOT followed any more: 2100');

  world.guest(2100)!.config.protection = 1;
  add(3000);
  expect(await round()).toEqual(expect.arrayContaining([2100, 3000]));
  await world.oscar.reads('Resolved: house rules, 2100');
  expect(world.oscar.sees()).toHaveLength(1);
});
