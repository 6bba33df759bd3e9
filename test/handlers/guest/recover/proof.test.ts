import { expect, test } from 'vitest';
import type { ShownOutcome } from '../../../../src/core/alerts/outcome.ts';
import { noAlerts } from '../../../support/commands/call-command.ts';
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

const judged = (verdict: object) => {
  const outcome = { question: 'survival', guest: { vmid: 117 }, ...verdict } as ShownOutcome;
  return { monitored: { alerts: { ...noAlerts, outcomes: async () => [outcome] } } as never };
};
const replicatedTo =
  (...targets: string[]) =>
  (world: FakeWorld) =>
    underHa('started', {
      jobs: targets.map((target, n) => ({ ...world.jobs[0]!, id: `117-${n}`, guest: 117, target })),
    })(world);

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
  ['HA is about to start the guest from shared storage', { arrange: underHa('started'), around: judged({ state: 'good' }) }, 'HA manages this guest, and starts it'],
  ['every node has a replica for HA', { arrange: replicatedTo('ovh1', 'ovh3', 'ovh4') }, 'HA manages this guest, and starts it'],
  ['an alert doubts that HA can start it', { arrange: replicatedTo('ovh1', 'ovh3', 'ovh4'), around: judged({ state: 'bad', why: 'ovh3 lacks vmbr1' }) }, 'It may stay down: ovh3 lacks vmbr1'],
  ['HA may choose a node without a replica', { arrange: replicatedTo('ovh3') }, 'It may stay down: HA may choose'],
  ['nobody knows where the disks of a guest under HA lie', { arrange: underHa('started') }, 'It may stay down: without a replica'],
  ['HA keeps the guest disabled', { arrange: underHa('disabled') }, 'ha-manager remove ct:117'],
  ['HA ignores the guest', { arrange: underHa('ignored') }, RESTORED],
])('if %s', async (_, outage, expected) => {
  expect(await outcomeOf(outage)).toContain(expected);
});
