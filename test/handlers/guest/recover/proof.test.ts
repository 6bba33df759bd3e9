import { expect, test } from 'vitest';
import type { FakeWorld } from '../../../support/commands/fake-cluster-reader.ts';
import { type Outage, outcomeOf, RESTORED, SECONDS } from './lost-guest.ts';

const UNFENCED = { outage: { aliveAt: SECONDS - 720 } };
const SAW = { seen: 'its lights are dark' };
const approved = (intent: object) => ({
  ...UNFENCED,
  previous: { intent: { from: 'ovh2', backup: 'a', ...intent }, risks: [], steps: [] } as never,
});
const underHa =
  (requested: string, more: Partial<FakeWorld> = {}) =>
  (world: FakeWorld) =>
    Object.assign(world, {
      services: [{ sid: 'ct:117', node: 'ovh2', state: requested, crmState: requested, requested }],
      ...more,
    });

// biome-ignore format: this is a table
test.each<[string, Outage, string]>([
  ['HA has fenced the node', {}, RESTORED],
  ['somebody saw that it is off', { around: UNFENCED, options: SAW }, RESTORED],
  ['nobody has looked', { around: UNFENCED }, 'Nothing proves that ovh2 is off'],
  ['the example’s dots were typed', { around: UNFENCED, options: { seen: '…' } }, 'Nothing proves that ovh2 is off'],
  ['the node was there again after the look', { around: approved({ seenAt: SECONDS - 800 }), options: SAW }, 'was there again'],
  ['somebody looked at another node', { around: approved({ from: 'ovh3', seenAt: SECONDS }), options: SAW }, 'checked ovh3'],
  ['the node is cut off, and answers', { arrange: (world) => (world.answering = ['ovh2']) }, 'ovh2 is still running'],
  ['the others have no quorum', { arrange: (world) => (world.membership = { quorate: false }) }, 'quorum'],
  ['HA is about to start the guest', { arrange: underHa('started') }, 'HA manages this guest'],
  ['HA keeps the guest disabled', { arrange: underHa('disabled') }, 'ha-manager remove ct:117'],
  ['HA ignores the guest', { arrange: underHa('ignored') }, RESTORED],
])('if %s', async (_, outage, expected) => {
  expect(await outcomeOf(outage)).toContain(expected);
});
