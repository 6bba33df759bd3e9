import { expect, test } from 'vitest';
import { type RunningPair, troubleOfPairs } from '../../../../../src/monitoring/conditions/twins/news.ts';

const NO_TIMES = { restoredAt: undefined, aloneAt: undefined };
const pair = (vmid: number, more: Partial<RunningPair> = {}): RunningPair => ({
  guest: { vmid, name: `g${vmid}` },
  otherCluster: 'spare',
  otherNode: 'virt2',
  stale: undefined,
  times: { here: NO_TIMES, there: NO_TIMES },
  wasFoundRunning: false,
  isUnseen: false,
  ...more,
});

test('each button has only the copies that are or may be stale there, and the other cluster is named apart', () => {
  const pairs = [pair(101, { stale: 'here' }), pair(102, { stale: 'there' }), pair(103)] as const;
  const { namingOtherCluster, told: _, offers = [], ...nameless } = troubleOfPairs(pairs, 'prod', 'UTC');

  const targets = namingOtherCluster?.offers.map(({ options }) => `${options['vmid']} ${options['cluster'] ?? 'prod'}`);
  expect(targets).toEqual(['101 prod', '103 prod', '102 spare', '103 spare']);
  expect(namingOtherCluster?.text).toMatch(/Stale in prod: 101.*Stale in spare: 102.*Which copy.*103/s);
  expect(offers.map(({ options }) => options)).toEqual(namingOtherCluster?.offers.map(({ options }) => options));
  expect(JSON.stringify([nameless, offers.map(({ label }) => label)])).not.toMatch(/spare|virt2/);
  expect(nameless.severity).toBe('critical');
});

test('without a verdict, the card has the times of both, and two buttons that look alike', () => {
  const times = { here: { restoredAt: undefined, aloneAt: 7200 }, there: { restoredAt: 3600, aloneAt: undefined } };
  const { offers = [], text } = troubleOfPairs([pair(101, { times }), pair(102, { times })], 'prod', 'UTC');

  expect(text).toContain(
    '101 g101, 102 g102. In prod: no restore seen, last ran alone Thu 1 Jan 02:00 UTC. In the other cluster: restored Thu 1 Jan 01:00 UTC, not seen running alone.',
  );
  expect(offers.map(({ label, style }) => [label, style])).toEqual([
    ['Set aside the copies in prod', undefined],
    ['Set aside the copies in the other cluster', undefined],
  ]);
});

test('pairs that were found running have a quiet alert of their own', () => {
  const found = troubleOfPairs([pair(101, { wasFoundRunning: true })], 'prod', 'UTC');
  expect(found).toMatchObject({ severity: 'warning', isQuiet: true });
  expect(found.key).not.toBe(troubleOfPairs([pair(101)], 'prod', 'UTC').key);
});
