import { expect, test } from 'vitest';
import { listLastSeenGuests } from '../../../handlers/guest/list-and-show.ts';
import { settingRowsFor } from '../../../handlers/guest/settings/table.ts';
import type { CardWithOffers } from '../../../src/core/commands/command.ts';
import { parseGuestSetup } from '../../../src/core/pve/guest-config.ts';
import { answerOf } from '../../support/commands/call-command.ts';
import { fourNodes, withNodesOff } from '../../support/commands/fake-cluster-reader.ts';
import { guest, scenarioWith } from '../../support/commands/scenario.ts';

test('guests of a dead node are unknown, not running', async () => {
  const card = await answerOf('ct list', {}, withNodesOff(fourNodes(), 'ovh2'));
  expect(card.title).toBe('3 containers, 1 running, 1 UNKNOWN: cluster off');
  expect(card.table?.rows[2]).toEqual(['117 wiki', 'unknown (node unreachable)', 'ovh2', '', '', 'prod']);
});

test.each([
  [0.25, '25 %'],
  [undefined, 'unknown'],
])('the list shows a CPU load of %s as %s', async (cpu, shown) => {
  const { table } = await answerOf('list', {}, scenarioWith(guest(103, { cpu })).world);
  expect(table?.rows[0]?.[table.columns.indexOf('CPU')]).toBe(shown);
});

test('a template is shown as a template', async () => {
  const { world } = scenarioWith(guest(110, { template: true }));
  expect((await answerOf('ct show', { vmid: '110' }, world)).title).toContain('metabase: template on ovh1');
});

test('only what the asker may see is listed and counted', async () => {
  const card = await answerOf('ct list', {}, fourNodes(), { sees: (vmid) => vmid === 110 });
  expect(card.table?.rows.map((row) => row[0])).toEqual(['110 metabase']);
  expect(JSON.stringify(card)).not.toContain('robotoff');
  expect((await answerOf('vm list', {}, fourNodes(), { sees: () => false })).title).toContain('No VM was found');
});

test.each([
  [0.25, /^25 % of \d+ cores?$/],
  [0, /^0 %/],
  [undefined, /^unknown$/],
])('show has a guest’s memory and disks, and a CPU load of %s as %s', async (cpu, shown) => {
  const { world } = scenarioWith(guest(103, { cpu, memoryUsed: 0 }));
  const { facts } = await answerOf('ct show', { vmid: '103' }, world);
  expect(facts).toContainEqual({ label: 'CPU', value: expect.stringMatching(shown) });
  expect(facts).toContainEqual({ label: 'Memory', value: expect.stringContaining('4 GiB') });
  expect(facts).toContainEqual({ label: 'rootfs', value: 'local-zfs:subvol-103-disk-0, 8G' });
});

test.each([
  [{ node: 'OVH1' }, ['103 robotoff', '110 metabase']],
  [{ tag: 'PROD' }, ['117 wiki']],
  [{ status: 'stopped' }, ['110 metabase', '117 wiki']],
  [{ status: 'not-running' }, ['110 metabase', '117 wiki']],
  [{ status: 'not-stopped' }, ['103 robotoff', '117 wiki']],
  [{ status: 'Running' }, ['103 robotoff', '117 wiki']],
  [{ pool: 'WEB' }, ['103 robotoff', '110 metabase']],
  [{ pool: 'web', status: 'running' }, ['103 robotoff']],
  [{ pool: 'none' }, ['117 wiki']],
])('list narrowed by %j shows %j, and a guest of unknown status under every status', async (filter, names) => {
  const world = fourNodes();
  world.permissions['/pool'] = ['Pool.Audit'];
  Object.assign(world.guests[0]!, { status: 'running', pool: 'web' });
  Object.assign(world.guests[1]!, { status: 'stopped', pool: 'web' });
  Object.assign(world.guests[2]!, { status: 'unknown', pool: undefined });
  expect((await answerOf('ct list', filter, world)).table?.rows.map(([name]) => name)).toEqual(names);
});

test('a pool that the token cannot see is not called empty', async () => {
  const asked = answerOf('list', { pool: 'secret' }, { ...fourNodes(), permissions: {} });
  await expect(asked).rejects.toMatchObject({ failure: { what: 'The guests of pool secret are unknown' } });
});

test('show names settings that differ from their defaults or are pending, and Details has every setting', async () => {
  const world = fourNodes();
  const net1 = { now: 'bridge=vmbr0,rate=5', next: 'bridge=vmbr0,rate=5,mtu=1400' };
  world.settings = {
    200: {
      net1,
      cpu: { now: 'host', next: null },
      numa: { now: '0' },
      args: { next: 'secret' },
      ide2: { now: 'none,media=cdrom' },
    },
  };
  const { facts, details } = await answerOf('vm show', { vmid: '200' }, world);
  expect(facts).toContainEqual({ label: 'Settings', value: 'CPU type: host; Rate limit of net1: 5 MB/s' });
  expect(facts).toContainEqual({
    label: 'Pending until its next start',
    value: 'args added; CPU type: host → kvm64; net1 mtu none → 1400',
  });
  const labels = ['Size', ...settingRowsFor('qemu').map(([, { label }]) => label)];
  expect(details).toEqual(labels.map((label) => expect.stringContaining(label)));
});

test('show names the system and the size once, folds an empty drive, and offers graphs and a snapshot', async () => {
  const setup = parseGuestSetup({ scsi0: 'local-zfs:vm-200-disk-0', ide2: 'none,media=cdrom' });
  const { world } = scenarioWith(guest(200, setup));
  world.settings = { 200: { ostype: { now: 'win11' } } };
  const { facts = [], details, offers }: CardWithOffers = await answerOf('vm show', { vmid: '200' }, world);
  expect(facts).toContainEqual({ label: 'OS type', value: 'Windows 11, 2022 or 2025' });
  expect(facts.map(({ label }) => label).filter((label) => /Size|ide2|scsi0/.test(label))).toEqual(['scsi0']);
  expect(details).toContain('ide2: none');
  expect(offers?.map(({ label }) => label)).toEqual(['Graphs', 'Snapshot…']);
  const ofViewer: CardWithOffers = await answerOf('vm show', { vmid: '200' }, world, { menu: [] });
  expect(ofViewer.offers?.map(({ label }) => label)).toEqual(['Graphs']);
  const stopped = await answerOf('ct show', { vmid: '110' }, world);
  expect(stopped.facts?.map(({ label }) => label)).toContain('Size');
});

test.each<[string, Parameters<typeof answerOf>[3], boolean]>([
  ['an operator', {}, true],
  ['an operator in read-only mode', { menu: [] }, true],
  ['whoever may change them', { may: () => false }, true],
  ['a viewer', { menu: [], may: () => false }, false],
])('whether show gives the notes to %s', async (_who, around, isShown) => {
  const { world } = scenarioWith(guest(103, { description: 'admin / Tulip\nAsk before a reboot' }));
  const card = JSON.stringify(await answerOf('ct show', { vmid: '103' }, world, around));
  expect([card.includes('Tulip'), card.includes('Ask before')]).toEqual([isShown, isShown]);
});

test('one part that cannot be read does not hide the rest, and says so', async () => {
  const world = fourNodes();
  world.broken = { haServices: 'no right', backups: 'timeout' };
  const card = await answerOf('ct show', { vmid: '103' }, world);
  expect(card.facts).toContainEqual({ label: 'HA', value: 'cannot be read: no right' });
  expect(card.facts).toContainEqual({ label: 'Backup', value: 'cannot be read: timeout' });
  expect(card.facts).toContainEqual({ label: 'eth0', value: '10.1.0.103/24 vmbr0 gw 10.1.0.1' });
  expect(card.private).toBe(true);
});

test('the note of a guest is its first text, and not the HTML around it', async () => {
  const description =
    "<div align='center'>\n  <a href='https://example.org'>\n<img src='a.png'/></a>\n<h2>Pi-hole LXC</h2>";
  const { world } = scenarioWith(guest(103, { description }));
  const { facts } = await answerOf('ct show', { vmid: '103' }, world);
  expect(facts).toContainEqual({ label: 'Note', value: 'Pi-hole LXC' });
});

test('show names the last backup of a guest', async () => {
  expect(JSON.stringify(await answerOf('ct show', { vmid: '110' }, fourNodes()))).toMatch(/ackup.*10 h/);
});

test.each([
  [200, { hostpci0: '0000:01:00,pcie=1', usb0: 'mapping=zigbee' }, 'hostpci0 0000:01:00,pcie=1; usb0 mapping=zigbee'],
  [200, { serial0: 'socket', usb0: 'spice', 'amd-sev': 'type=std' }, undefined],
  [103, { dev0: '/dev/ttyUSB0', lxc: 'lxc.mount.entry: /dev/dri dev/dri none bind' }, 'dev0 /dev/ttyUSB0; /dev/dri'],
  [103, { lxc: 'lxc.mount.entry: /srv srv none bind\nlxc.environment: /dev/secret' }, undefined],
] as [number, Record<string, string>, string?][])(
  'show of %i with %o names as passed through: %s',
  async (vmid, config, named) => {
    const { devices, rawLines } = parseGuestSetup(config);
    const { world } = scenarioWith(guest(vmid, { devices, rawLines }));
    world.settings = { [vmid]: Object.fromEntries(Object.entries(config).map(([key, now]) => [key, { now }])) };
    const { facts } = await answerOf(vmid === 200 ? 'vm show' : 'ct show', { vmid: String(vmid) }, world);
    expect(facts?.find(({ label }) => label === 'Passed through')?.value).toBe(named);
  },
);

test.each([{ vlan: '20' }, { onboot: false }, { pending: true }])(
  'a silent cluster has no list by %j, since its last list would pass for the answer',
  (filter) => {
    const list = () =>
      listLastSeenGuests(undefined, filter, { name: 'off', guests: [] } as never, { root: '/pve ' } as never);
    expect(list).toThrow(/are UNKNOWN/);
  },
);

test.each([
  ['that finds guests', { onboot: 'yes' }, true],
  ['that finds none', { bridge: 'vmbr99' }, false],
])('a list by settings %s is shown only to the asker', async (_, filter, hasTable) => {
  const card = await answerOf('list', filter, fourNodes());
  expect([card.private, card.table !== undefined]).toEqual([true, hasTable]);
});
