import { expect, test } from 'vitest';
import { planOf, refusalOf } from '../../../support/commands/call-command.ts';
import { fourNodes } from '../../../support/commands/fake-cluster-reader.ts';
import { allowReboots, nodesWithUpdates } from '../../../support/commands/fake-updates.ts';

const cluster = () => allowReboots(fourNodes());
const nodes = nodesWithUpdates();

test('node update names guests that cannot move, as with move:no, and shuts them down only with down:yes', async () => {
  const refusal = await refusalOf('node update', { node: 'ovh3', move: 'no' }, cluster(), { nodes });
  expect(refusal.why).toContain('200 win cannot move');
  const { risks } = await planOf('node update', { node: 'ovh2,ovh3', down: 'yes', move: 'no' }, cluster(), { nodes });
  const says = risks.find(({ code }) => code === 'guests-down')?.says;
  expect(says).toMatch(/Offline while ovh2 reboots: 117 wiki.*Offline while ovh3 reboots: 200 win/);
  expect(says?.match(/117 wiki|stopped by force and loses unsaved data/g)).toEqual([
    '117 wiki',
    'stopped by force and loses unsaved data',
  ]);
});

test('an update does not shut down the guest of the bot unless it has Start at boot', async () => {
  const world = cluster();
  world.guests = world.guests.map((guest) => ({ ...guest, onboot: false }));
  const around = { nodes, bot: { host: 'wiki', keys: '' } };
  const { why } = await refusalOf('node update', { node: 'ovh2', down: 'yes', move: 'no' }, world, around);
  expect(why).toContain('117 wiki, which does not start at boot');
});

test('an update reboots no other node until a drained one has returned', async () => {
  const world = cluster();
  world.nodes[2] = { ...world.nodes[2]!, hastate: 'maintenance' };
  const { next } = await refusalOf('node update', { node: 'ovh4' }, world, { nodes });
  expect(next).toContain('node return node:ovh3');
});
