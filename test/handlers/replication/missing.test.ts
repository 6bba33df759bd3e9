import { expect, test } from 'vitest';
import { answerOf, defaults } from '../../support/commands/call-command.ts';
import { expectOutcome, type Row } from '../../support/commands/command-cases.ts';
import { NOW } from '../../support/commands/fake-cluster-reader.ts';
import { alertsWith, sentDisk } from '../../support/commands/fake-copies.ts';
import { copiedAt } from '../../support/commands/replication-times.ts';
import { around, type Given, guest, hidden, itsJob, off } from '../../support/commands/scenario.ts';
import { answerTo, noJob } from './job-scenario.ts';
import { ha, onZfs, seen, sent, unsearched, unsent } from './status/sample-copies.ts';

test('replication missing lists guests that no other node could start with current data, those under HA first', async () => {
  const four = onZfs();
  four.services = [ha(117)];
  four.states = [{ ...four.states[0]!, failCount: 3, ...copiedAt(NOW / 1000 - 7200) }];
  const card = await answerOf('replication missing', {}, four);
  expect(card.title).toBe('4 guests without a known current copy on another node: cluster off');
  expect(card.lines?.at(-1)).toBe('Next: /pve replication add vmid:117 target:ovh3');
  expect(card.table?.rows).toEqual([
    ['117 wiki', 'no replica', 'ovh2', 'HA'],
    ['103 robotoff', 'copy is 2 h old', 'ovh1', ''],
    ['110 metabase', 'no replica', 'ovh1', ''],
    ['200 win', 'no replica', 'ovh3', ''],
  ]);
});

test('replication missing counts copies by syncoid, but not for HA, and names what of a guest has none', async () => {
  const four = onZfs();
  four.services = [ha(117)];
  const images = { key: 'mp0', source: '/tank/images', dataset: 'tank/images', excluded: true, copies: [] };
  const alerts = alertsWith({
    103: { node: 'ovh1', disks: [{ ...sentDisk(103, 'ovh4'), copies: [] }, images] },
    110: { node: 'ovh1', disks: [sentDisk(110, 'vault')] },
    117: { node: 'ovh2', disks: [sentDisk(117, 'ovh4')] },
    200: { node: 'ovh3', disks: [sentDisk(200, 'ovh4'), images] },
  });
  expect(
    (await answerOf('replication missing', {}, four, { alerts })).table?.rows.map((row) => row.slice(0, 2)),
  ).toEqual([
    ['117 wiki', 'copy on ovh4 is 1 h old, but HA needs a replica'],
    ['103 robotoff', 'replicated, but no copy of mp0 (tank/images)'],
    ['200 win', 'no copy of mp0 (tank/images); the rest: copy on ovh4 is 1 h old'],
  ]);
});

test('replication missing leaves out guests whose disks every node sees, and says why others cannot be copied', async () => {
  const four = onZfs();
  for (const [node, own] of Object.entries(four.storages))
    four.storages[node] = own.map((one) => ({ ...one, content: [...one.content, 'rootdir'] }));
  const disk = (storage: string) => [{ key: 'rootfs', storage, volid: `${storage}:x`, replicate: true }];
  four.guests = [
    { ...four.guests[1]!, volumes: disk('backups') },
    { ...four.guests[2]!, volumes: disk('local') },
  ];
  const card = await answerOf('replication missing', {}, four);
  expect(card.table?.rows).toEqual([['117 wiki', 'no replica: local is dir, only ZFS can be replicated', 'ovh2']]);
});

function unread(...hosts: string[]): Given {
  const alerts = alertsWith({});
  const copies = { guests: {}, only: { ovh1: [] }, unread: hosts, outside: {} };
  return around({
    alerts: {
      ...alerts,
      systems: async (name) => (await alerts.systems(name))?.map((report) => ({ ...report, copies })),
    },
  });
}

const survival = { unchecked: ['its mapped devices'], hasUncheckedDevices: true } as const;
const uncheckedDevice = around({
  alerts: {
    ...alertsWith({}),
    outcomes: async () => [{ question: 'survival', guest: { vmid: 103 }, state: 'good', survival }],
  },
});

const [MEANING, NEXT] = [/If its node fails/, /^Next/];

// biome-ignore format: this is a table
test.each<Row>([
  ['promises a start where all have replicas', { tone: 'good', title: /can start/, footer: undefined }, seen(unsent())],
  ['promises only data where syncoid copies', { tone: 'good', title: /has current data/, footer: /syncoid/ }, seen(unsent(), sent())],
  ['promises no start where a device cannot be checked', { tone: 'plain', title: /NOT CHECKED/, lines: [/103.*mapped devices/] }, uncheckedDevice],
  ['offers a job to the usual target', { tone: 'warning', title: /^1 guest without a current/, lines: [MEANING, /vmid:103 target:ovh3/], table: { columns: ['Guest', 'Copy', 'Node'] } }, noJob],
  ['offers the next target to a guest that is on the first', { lines: [MEANING, /target:ovh4/] }, noJob, guest(103, { node: 'ovh3' }), around({ alerts: alertsWith({}) })],
  ['leaves the target open if the config has none', { lines: [MEANING, /target:…/] }, noJob, around({ defaults: { ...defaults, ct: { ...defaults.ct, replicateTo: [] } } })],
  ['offers no second job', { lines: [MEANING] }, itsJob({ disabled: true })],
  ['claims less if one guest is unknown', { title: /^3 guests without a known/ }, hidden(), off('ovh2')],
  ['says that nobody has searched', { title: /known/, lines: [MEANING, /only monitoring/, NEXT] }, noJob, unsearched],
  ['says that some guests were skipped', { lines: [MEANING, /for some guests:/, NEXT] }, hidden(), unread()],
  ['names three unread machines', { lines: [MEANING, /on a, b, c:/, NEXT] }, noJob, unread('a', 'b', 'c')],
  ['does not name a fourth', { lines: [MEANING, /on a, b, c and more:/, NEXT] }, noJob, unread('a', 'b', 'c', 'd')],
])('replication missing %s', (_name, expected, ...given) =>
  expectOutcome(answerTo('replication missing'), expected, seen(), hidden(110, 117, 200), ...given),
);
