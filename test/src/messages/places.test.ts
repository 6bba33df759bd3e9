import { expect, test } from 'vitest';
import { configSchema } from '../../../src/config/schema.ts';
import { coversAllGuests, noticePlaces } from '../../../src/messages/places.ts';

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

test('a list of all guests goes to no channel that filters by tag or pool', () => {
  const alerts = [
    { slack: 'C1', tags: ['dev'] },
    { slack: 'C2', pools: ['web'] },
  ];
  const config = configSchema.parse({ clusters: { off: { urls: ['https://a'], token: 'x', alerts } } });
  expect(noticePlaces(config, 'off', coversAllGuests)).toEqual([]);
});
