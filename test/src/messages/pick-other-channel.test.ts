import { expect, test } from 'vitest';
import { substitutesOf } from '../../../src/messages/pick-other-channel.ts';

test('a channel for some guests or for commands does not stand in for an alert channel', () => {
  const alerts = [[], ['tenant'], []].map((pools, index) => ({ slack: `C${index}`, pools, tags: [] }));
  const config = { clusters: { off: { alerts, channels: ['C9'] } } } as never;
  expect(substitutesOf(config, { platform: 'slack', channel: 'C0' })).toEqual([{ platform: 'slack', channel: 'C2' }]);
});
