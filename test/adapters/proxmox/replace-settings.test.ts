import { expect, test } from 'vitest';
import { DEFAULT_PVE } from '../../../adapters/simulator/index.ts';
import { replaceSettingStep } from '../../../src/core/operations/guest/config.ts';
import { failureOf } from '../../support/fakes/failures.ts';
import { openCluster } from './simulated-cluster.ts';

test('a setting is written with the digest, once, and never over what somebody else has written', async () => {
  const world = await openCluster(DEFAULT_PVE);
  const writer = world.connect().writer;
  const { config } = world.sim.world.guest(117)!;
  const guest = { node: 'ovh1', type: 'lxc', vmid: 117, name: 'wiki' } as const;
  const { call, undo = [] } = replaceSettingStep(guest, 'tags', { before: 'web', after: 'web;a' });
  expect([await writer.send(call), await writer.send(call), config.tags]).toEqual([{}, { already: true }, 'a;web']);
  const puts = () => world.sim.requests.filter(({ method }) => method === 'PUT');
  expect(puts()).toMatchObject([{ params: { digest: expect.stringMatching(/^[0-9a-f]{40}$/) } }]);

  config.tags = 'a;prod;web';
  expect(await failureOf(writer.send(undo[0]!.call))).toMatchObject({ kind: 'changed', sent: 'no' });
  expect([config.tags, puts().length]).toEqual(['a;prod;web', 1]);

  world.sim.world.state.options['registered-tags'] = ['prod'];
  const removal = replaceSettingStep(guest, 'tags', { before: 'a;prod;web', after: '' });
  expect((await failureOf(writer.send(removal.call))).kind).toBe('no-privilege');
});
