import { expect, test } from 'vitest';
import { T0 } from '../../timeline.ts';
import { noAccessTo, ofNodes, StorageDriver } from '../storage-driver.ts';
import { all, at2, driver, listed } from './sample-answers.ts';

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
