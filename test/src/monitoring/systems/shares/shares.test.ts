import { expect, test } from 'vitest';
import { T0 } from '../../timeline.ts';
import { NODES, noAccessTo, ofNodes, StorageDriver } from '../storage-driver.ts';

/** Made from pve-storage's NFSPlugin.pm and the answers of the node's program in test/adapters/ssh/agent/questions/storage.slow.test.ts. */

const mount = {
  path: '/mnt/pve/nas',
  source: '10.0.0.9:/export',
  soft: false,
  storages: ['nas'],
  unguarded: [],
  guests: [],
};
const all = (state: string, more = {}) => ofNodes('shares', () => ({ mounts: [{ ...mount, state, ...more }] }));
const at2 = (state: string, more = {}) => ({ 'ssh:ovh2/shares': { mounts: [{ ...mount, state, ...more }] } });
const storage = { type: 'storage', storage: 'nas', shared: 1, plugintype: 'nfs' };
const listed = (status: string, id = 'nas') => ({
  '/cluster/resources': [
    ...NODES.map((node) => ({ ...storage, storage: id, node, status })),
    { type: 'lxc', vmid: 101, name: 'proxy', node: 'ovh1', status: 'running' },
    { type: 'lxc', vmid: 103, name: 'shop', node: 'ovh2', status: 'running' },
    { type: 'lxc', vmid: 104, name: 'old', node: 'ovh2', status: 'stopped' },
  ],
});
const job = (hours: number, more = {}) => ({
  '/cluster/backup': [
    { id: 'nightly', storage: 'nas', all: 1, exclude: '104', 'next-run': T0 + hours * 3600, ...more },
  ],
});
const driver = (more = {}) => new StorageDriver('Shares', { ...listed('available'), ...all('ok'), ...more });

test('a dead server is posted at the second miss, not again when Proxmox notices, and has its row in a replay', () => {
  const shares = driver(job(5));
  expect(shares.minutes(1, all('hangs'))).toEqual([]);
  expect(shares.minutes(1)).toMatchInlineSnapshot(`
    [
      "error: Share “nas” HANGS on every node
    No node can use it: most likely it is the server.
    Backup job nightly needs it on Wed 18 Nov 16:06 UTC.
    Backups at risk: 101 proxy, 103 shop
    Next: check server 10.0.0.9 and the network to it.",
    ]
  `);
  expect(shares.minutes(8, listed('unknown'))).toEqual([]);
  expect(shares.minutes(2, all('ok'))).toEqual(['info: Share nas works again']);
  expect(shares.minutes(1, listed('available'))).toEqual([]);
  expect(new Set(shares.replayed())).toEqual(
    new Set(['share-trouble storage/share/nas', 'share-ok storage/share/nas']),
  );
});

test('where one node hangs the server is not blamed, and running guests with disks there make it critical', () => {
  expect(driver().minutes(2, at2('hangs', { guests: [103, 104] }))).toMatchInlineSnapshot(`
    [
      "critical: Share “nas” HANGS on ovh2
    Running guests cannot read or write their disks on it.
    The share works on ovh1, ovh3, so the server runs.
    Disks on it: 103 shop
    Next: check the network and the access from ovh2 to server 10.0.0.9.",
    ]
  `);
});

test('a backup within the hour leaves no time for a second miss, unless it is disabled or runs elsewhere', () => {
  expect(driver(job(1)).minutes(1, at2('hangs'))[0]).toContain('Backups at risk: 103 shop\n');
  for (const more of [{ enabled: 0 }, { node: 'ovh1' }, { storage: 'other' }, { all: 0, vmid: '101' }])
    expect(driver(job(1, more)).minutes(1, at2('hangs'))).toEqual([]);
});

test.each([
  ['stale', {}, 'Next: unmount it on ovh2'],
  ['failed', { why: 'Host is down' }, 'Host is down. The share works on ovh1, ovh3'],
  ['unmounted', {}, 'Share “nas” NOT MOUNTED on ovh2'],
  ['hangs', { path: '/srv/été 1', storages: [], source: '//files/été' }, 'Share “/srv/été 1” HANGS on ovh2'],
])('a mount that is %s says so', (state, more, words) => {
  expect(driver().minutes(4, at2(state, more))).toEqual([expect.stringContaining(words)]);
});

test('without SSH the alert is that of any storage, and the report names the backups', () => {
  const shares = new StorageDriver('Shares', { ...listed('available'), ...job(5) });
  expect(shares.titles(6, listed('unknown'))).toEqual(['error: Storage NOT AVAILABLE: nas on every node']);
  expect(shares.report?.troubles[0]?.guests?.all.map(({ vmid }) => vmid)).toEqual([101, 103]);
});

test('when SSH fails after one miss, Proxmox confirms the alert and ends it', () => {
  const shares = driver();
  shares.minutes(1, all('hangs'));
  expect(
    shares.titles(
      4,
      ofNodes('shares', () => 0),
    ),
  ).toEqual([]);
  expect(shares.titles(5, listed('unknown'))).toEqual(['error: Share “nas” HANGS on every node']);
  expect(shares.titles(1, listed('available'))).toEqual(['info: Share nas works again']);
});

test('a NAS that sleeps at the same hour each day is posted again only when it oversleeps', () => {
  const shares = driver();
  expect([...shares.titles(5, all('hangs')), ...shares.titles(1, all('ok'))]).toHaveLength(2);
  shares.at = T0 + 86_400;
  expect(shares.titles(5, all('hangs'))).toEqual([]);
  shares.at += 2 * 3600;
  expect(shares.titles(1)).toEqual(['error: Share “nas” HANGS on every node']);
});

test.each([504, null, { mounts: [{ path: '/mnt/pve/nas' }] }])('the answer %j is unknown, not a hung share', (said) => {
  const shares = driver();
  expect(shares.titles(3, { 'ssh:ovh2/shares': said })).toEqual([]);
  expect(shares.report?.unknown).toEqual([expect.stringContaining('Mounts of ovh2')]);
});

test('a share that is removed is not said to work', () => {
  const shares = driver(all('hangs'));
  shares.minutes(1);
  const removed = { ...ofNodes('shares', () => 404), ...listed('available', 'other') };
  expect(shares.titles(1, removed)).toEqual(['info: Share nas']);
  expect(shares.last?.unseen).toBe(true);
});

test('without SSH, a dead share that the token no longer sees is not taken for removed', () => {
  const shares = new StorageDriver('Shares', listed('available'));
  expect(shares.titles(6, listed('unknown'))).toHaveLength(1);
  shares.minutes(1, noAccessTo('nas'));
  expect(shares.titles(3, listed('available', 'other'))).toEqual([]);
  expect(shares.report?.troubles.map(({ key }) => key)).toEqual([expect.stringMatching(/nas$/)]);
});

test('a share that is taken from the node on which it hung is not resolved by the other nodes', () => {
  const shares = driver();
  shares.minutes(2, at2('hangs'));
  expect(shares.titles(1, { 'ssh:ovh2/shares': 404 })).toEqual(['info: Share nas']);
  expect(shares.last?.unseen).toBe(true);
});

test('soft mounts under guests, and directories that do not know they are on a share, are advised against', () => {
  const { report } = driver(all('ok', { soft: true, guests: [101], unguarded: ['dumps'] }));
  expect(report?.advice?.map(({ key }) => key)).toEqual(['storage/share/dumps/mountpoint', 'storage/share/nas/soft']);
});

test('when it spreads to a node with guests on it, that alarms by itself and nothing is resolved', () => {
  const shares = driver();
  shares.minutes(2, at2('hangs'));
  expect(shares.titles(2, all('hangs', { guests: [101] }))).toEqual(['critical: Share “nas” HANGS on every node']);
  expect(shares.titles(1, all('ok'))).toEqual(['info: Share nas works again', 'info: Share nas works again']);
});

test('what Proxmox told first is not told again when SSH is back, unless guests wait or only the node sees it', () => {
  const told = () => {
    const shares = driver(ofNodes('shares', () => 0));
    expect(shares.titles(5, listed('unknown'))).toEqual(['error: Storage NOT AVAILABLE: nas on every node']);
    expect(shares.titles(5, all('hangs'))).toEqual([]);
    return shares;
  };
  expect(told().titles(2, { ...all('ok'), ...listed('available') })).toEqual(['info: Storage nas is available again']);
  expect(told().titles(2, all('hangs', { guests: [101] }))).toEqual(['critical: Share “nas” HANGS on every node']);
  expect(told().titles(2, listed('available'))).toContain('error: Share “nas” HANGS on every node');
});
