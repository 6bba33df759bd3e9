import { expect, test } from 'vitest';
import { answerOf, refusalOf } from '../../support/commands/call-command.ts';
import { withNodesOff } from '../../support/commands/fake-cluster-reader.ts';
import { linesIn, markdownOf, pageOf, partOf, world } from './sample-cluster.ts';

test('the recovery plan counts for every node what starts by itself, by hand or not at all, and has the page as files', async () => {
  const card = await answerOf('recovery plan', {}, world());
  expect(card.title).toBe('Recovery plan: cluster off');
  expect(card.lines?.[0]).toBe(
    'If their node fails, HA starts 1 guest, you start 1 by hand, 2 must wait for the node or a backup.',
  );
  expect(card.table?.rows).toEqual([
    ['ovh1', '1', '1', '0'],
    ['ovh2', '0', '0', '1'],
    ['ovh3', '0', '0', '1'],
    ['ovh4', '0', '0', '0'],
  ]);
  expect(card.files?.map(({ name }) => name)).toEqual(['recovery-plan-off.html', 'recovery-plan-off.md']);
});

test('its lines are those that `ct recover` gives where the bot has no SSH access', async () => {
  const four = world();
  const page = partOf(await pageOf(four), 'If ovh1 fails');
  const down = withNodesOff(four, 'ovh1');
  const { next } = await refusalOf('ct recover', { vmid: '103', seen: 'the power cable lies on the floor' }, down);
  const [, lines = ''] = linesIn(page);
  expect(next).toContain(`on ovh3: ${lines.replaceAll(/\s*\n\s*/g, ' ')}`);
});

test('while a node is away the page knows what replication and HA say of its guests, and says what it does not know', async () => {
  const four = world();
  withNodesOff(four, 'ovh1');
  four.broken = { guestDetail: 'No route to host' };
  const card = await answerOf('recovery plan', {}, four);
  expect(card.lines?.[0]).toBe('Away now: ovh1. While the bot works, start its guests with /pve ct recover.');
  const page = partOf(markdownOf(card), 'If ovh1 fails');
  expect(page).toContain('**CT 104 shop** on ovh3 (copied every 5 min if all went well).');
  expect(page).toContain('Whether its disks are there could not be checked.');
  expect(linesIn(page)).toEqual([
    expect.stringMatching(/pvesm import .*104/),
    expect.stringContaining('pct start 103'),
    'pvesh set /cluster/replication/104-0 --disable 1',
  ]);
});

test('whoever sees some guests only gets a page that says so', async () => {
  const page = await pageOf(world(), { sees: (vmid) => vmid === 103 });
  expect(page).toContain('with the guests that Alice may see');
  expect(page).not.toContain('wiki');
});
