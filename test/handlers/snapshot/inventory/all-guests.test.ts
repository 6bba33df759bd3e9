import { expect, test } from 'vitest';
import type { CardWithOffers } from '../../../../src/core/commands/command.ts';
import { type Around, answerOf } from '../../../support/commands/call-command.ts';
import { fourNodes, snapshot, withNodesOff } from '../../../support/commands/fake-cluster-reader.ts';
import { changeGuest } from '../../checks/danger.ts';

const snapshots = {
  103: [snapshot('prepatch', 240), snapshot('today', 2)],
  110: [snapshot('ancient', 2400), { ...snapshot('undated', 0), at: 0 }],
};
const list = (options: Record<string, string>, around?: Around) =>
  answerOf('snapshot list', options, { ...fourNodes(), snapshots }, around);

test.each<[Record<string, string>, string, string[]]>([
  [{}, '4 snapshots of 2 guests: cluster off', ['undated', 'ancient', 'prepatch', 'today']],
  [{ older: '30d' }, '2 snapshots older than 30 d of 1 guest: cluster off', ['undated', 'ancient']],
  [{ older: '1 week', vmid: '103' }, '1 snapshot older than 7 d: CT 103 robotoff', ['prepatch']],
])('snapshot list %j is titled %s, and has the oldest first', async (options, title, names) => {
  const card = await list(options);
  expect(card.title).toBe(title);
  expect(card.table?.rows.map(([, name]) => name)).toEqual(names);
});

test('the snapshots of a hidden guest are neither listed nor counted', async () => {
  expect((await list({}, { sees: (vmid) => vmid !== 110 })).title).toBe('2 snapshots of 1 guest: cluster off');
});

test('the guests of an unreachable node are not said to have none', async () => {
  const card = await answerOf('snapshot list', {}, withNodesOff({ ...fourNodes(), snapshots: {} }, 'ovh2'));
  expect(card).toMatchObject({
    title: expect.stringMatching(/^No snapshots in Proxmox, UNKNOWN for \d/),
    tone: 'warning',
  });
  expect(card.lines).toEqual([expect.stringContaining('117 wiki')]);
});

test('a tag narrows the list, and its button', async () => {
  const world = { ...fourNodes(), snapshots: { ...snapshots, 103: [snapshot('v1', 900), snapshot('v2', 800)] } };
  changeGuest(world, 103, { tags: ['dev'] });
  const card: CardWithOffers = await answerOf('snapshot list', { tag: 'DEV', older: '14d' }, world);
  expect(card.title).toBe('2 snapshots older than 14 d of 1 guest: tag dev');
  expect(card.offers?.map(({ options }) => options)).toEqual([
    { vmid: '103', snapshot: 'v1' },
    { vmid: '103', snapshot: 'v2' },
    { vmid: 'tag:dev', older: '14 d' },
  ]);
});
