import { expect, test } from 'vitest';
import { type RunningPair, troubleOfPairs } from '../../../../../src/monitoring/conditions/twins/news.ts';

const pair = (vmid: number, more: Partial<RunningPair> = {}): RunningPair => ({
  guest: { vmid, name: `g${vmid}` },
  otherCluster: 'spare',
  otherNode: 'virt2',
  stale: undefined,
  wasFoundRunning: false,
  isUnseen: false,
  ...more,
});

test('each button has only the copies that are or may be stale there, and the other cluster is named apart', () => {
  const pairs = [pair(101, { stale: 'here' }), pair(102, { stale: 'there' }), pair(103)] as const;
  const { namingOtherCluster, told: _, ...nameless } = troubleOfPairs(pairs, 'prod');

  const targets = namingOtherCluster?.offers.map(({ options }) => `${options['vmid']} ${options['cluster'] ?? 'prod'}`);
  expect(targets).toEqual(['101 prod', '103 prod', '102 spare', '103 spare']);
  expect(namingOtherCluster?.text).toMatch(/Stale in prod: 101.*Stale in spare: 102.*Which copy.*103/s);
  expect(JSON.stringify(nameless)).not.toMatch(/spare|virt2/);
  expect(nameless.severity).toBe('critical');
});

test('pairs that were found running have a quiet alert of their own', () => {
  const found = troubleOfPairs([pair(101, { wasFoundRunning: true })], 'prod');
  expect(found).toMatchObject({ severity: 'warning', isQuiet: true });
  expect(found.key).not.toBe(troubleOfPairs([pair(101)], 'prod').key);
});
