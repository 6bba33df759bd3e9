import { expect, test } from 'vitest';
import type { Observation } from '../../../../src/core/alerts/news.ts';
import { MissingNodes } from '../../../../src/monitoring/polling/missing-nodes.ts';
import { goesOn, watched } from './watched-world.ts';

/** A node that the others miss is asked itself. */

const status = (via: string, quorate: boolean): Observation => ({
  cluster: 'off',
  at: 0,
  via,
  endpoint: '/cluster/status',
  status: 200,
  data: [
    { type: 'cluster', name: 'off', quorate: quorate ? 1 : 0 },
    { type: 'node', name: 'ovh1', online: quorate ? 1 : 0 },
    { type: 'node', name: 'ovh2', online: quorate ? 0 : 1 },
  ],
});

test('one that gave no answer is asked again, so that people learn that it still runs', async () => {
  const clock = { at: 0, now: () => clock.at, wait: async () => undefined };
  const seen: string[] = [];
  let answers: Observation[] = [status('ovh1', true)];
  let asked = 0;
  const connection = {
    observeAllNodes: async () => {
      asked += 1;
      return answers;
    },
  };
  const missing = new MissingNodes(connection, clock, async ({ via }) => void seen.push(via));
  await missing.askIfAnyMissing(status('ovh1', true));
  expect([asked, seen]).toEqual([1, []]);
  answers = [status('ovh1', true), status('ovh2', false)];
  for (clock.at = 10_000; clock.at <= 30_000; clock.at += 10_000) {
    await missing.askIfAnyMissing(status('ovh1', true));
    await new Promise(setImmediate);
  }
  expect([asked, seen]).toEqual([2, ['ovh2']]);
});

test('a node that has no quorum itself has nobody asked: it misses all the others', async () => {
  const observeAllNodes = () => Promise.reject(new Error('nobody is to be asked'));
  const missing = new MissingNodes(
    { observeAllNodes },
    { now: () => 0, wait: async () => undefined },
    async () => undefined,
  );
  await expect(missing.askIfAnyMissing(status('ovh2', false))).resolves.toBeUndefined();
});

test('every address is asked before a node is called unreachable, and the first card says that it runs', async () => {
  const { world } = await watched();
  world.simulator.haRound();
  await world.polls();
  await goesOn(world, 200);
  world.simulator.partition(['ovh1', 'ovh3', 'ovh4'], ['ovh2']);
  await goesOn(world, 30);
  await world.alice.reads('Node CUT OFF: ovh2 still runs, without quorum');
  const [incident] = (await world.store.incidents({ cluster: 'off' })).filter(({ key }) => key === 'node/ovh2');
  expect(incident!.news.map(({ text }) => text.split('\n')[0])).not.toContainEqual(
    expect.stringMatching(/UNREACHABLE/),
  );
});
