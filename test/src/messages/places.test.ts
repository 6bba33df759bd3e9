import { expect, test } from 'vitest';
import { configSchema } from '../../../src/config/schema.ts';
import { coversAllGuests, noticePlaces } from '../../../src/messages/places.ts';
import { OPS, PEOPLE } from '../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';

test('alerts go where the config says, or else to the cluster’s first channel, or nowhere', () => {
  const at = (cluster: object, chats: object = {}) =>
    noticePlaces(
      configSchema.parse({ clusters: { off: { urls: ['https://a'], token: 'x', ...cluster } }, ...chats }),
      'off',
    );
  const slack = { slack: { botToken: 'x', appToken: 'y' } };
  const discord = { discord: { botToken: 'x', guild: '123456789012345678' } };
  expect(at({ alerts: [{ slack: 'C1' }, { discord: '1' }, { web: 'ops' }], channels: ['C2'] })).toEqual([
    { platform: 'slack', channel: 'C1' },
    { platform: 'discord', channel: '1' },
    { platform: 'web', channel: 'ops' },
  ]);
  expect(at({ channels: ['C0123456', 'C2'] }, slack)).toEqual([{ platform: 'slack', channel: 'C0123456' }]);
  expect(at({ channels: ['123456789012345678'] }, { ...slack, ...discord })).toEqual([
    { platform: 'discord', channel: '123456789012345678' },
  ]);
  expect(at({ channels: ['C0123456'] }, { ...slack, ...discord })).toEqual([
    { platform: 'slack', channel: 'C0123456' },
  ]);
  expect(at({ channels: ['ops'] })).toEqual([{ platform: 'web', channel: 'ops' }]);
  expect(at({})).toEqual([]);
  expect(at({ alerts: [{ slack: 'C1' }, { slack: 'C1', severity: 'critical' }] })).toEqual([
    { platform: 'slack', channel: 'C1' },
  ]);
});

test('weekly lists and the recovery plan go to no channel that filters by tag or pool', () => {
  const alerts = [
    { slack: 'C1', tags: ['dev'] },
    { slack: 'C2', pools: ['web'] },
  ];
  const config = configSchema.parse({ clusters: { off: { urls: ['https://a'], token: 'x', alerts } } });
  expect(noticePlaces(config, 'off', coversAllGuests)).toEqual([]);
});

test('a request from a direct message also appears in the channel of its cluster', async () => {
  const world = await openTestWorld({ cluster: { channels: [OPS] } });
  const { slack } = PEOPLE.oscar;
  await world.slack
    .user(slack)
    .says('/pve ct stop 120', { channel: `D${slack}` })
    .acked();
  expect(await world.nina.seesRequest('stop CT 120')).toContain('[Approve]');
});
