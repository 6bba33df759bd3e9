import { expect, test } from 'vitest';
import { setShareHanging } from '../../../../../adapters/simulator/systems/shares.ts';
import { pollFor } from '../../monitored-world.ts';
import { T0 } from '../../timeline.ts';
import { cardsFile, deviceStory } from '../recorded-devices.ts';
import { ofNodes, StorageDriver } from '../storage-driver.ts';
import { openStorageWorld, storageAlerts } from '../storage-world.ts';
import { all, at2, driver, listed } from './sample-answers.ts';

const job = (hours: number, more = {}) => ({
  '/cluster/backup': [
    { id: 'nightly', storage: 'nas', all: 1, exclude: '104', 'next-run': T0 + hours * 3600, ...more },
  ],
});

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

test('a real share hangs, fails, is unmounted and works again', async () => {
  const told = deviceStory('nfs', 'healthy hangs hangs-again back export-removed unmounted healthy');
  await expect(told).toMatchFileSnapshot(cardsFile('nfs'));
});

test('a share that hangs is one incident, also after Proxmox has noticed', async () => {
  const world = await openStorageWorld();
  setShareHanging(world.simulator.world, true);
  await pollFor(world, 12);
  await world.oscar.reads('Share “backups” HANGS on every node', 'Backups at risk: 101 proxy');
  setShareHanging(world.simulator.world, false);
  await pollFor(world, 2);
  await world.oscar.reads('Resolved: Share backups works again');
  expect(await storageAlerts(world)).toEqual(['resolved: share-trouble, share-ok']);
});

test.each([
  ['a running guest', [103], ['critical: Share “nas” READ-ONLY on ovh2']],
  ['only a stopped guest', [104], []],
  ['no guest', [], []],
])('a share that refuses the writes of %s', (_, unwritable, titles) => {
  expect(driver().titles(3, at2('ok', { guests: [103, 104], unwritable }))).toEqual(titles);
});

test('a share that refuses writes is not called well when its guests stop, since they could not start again', () => {
  const shares = driver();
  shares.minutes(3, at2('ok', { guests: [103], unwritable: [103] }));
  const rows = listed('available')['/cluster/resources'].map((row) =>
    'vmid' in row ? { ...row, status: 'stopped' } : row,
  );
  expect(shares.titles(3, { '/cluster/resources': rows })).toEqual([]);
  expect(shares.titles(1, at2('ok', { guests: [103], unwritable: [] }))).toEqual(['info: Share nas works again']);
});

test('under running guests, a stale share is unmounted only after they have stopped', () => {
  expect(driver().minutes(3, at2('stale', { guests: [103] }))[0]).toContain(
    'Next: stop these guests, unmount it on ovh2',
  );
});
