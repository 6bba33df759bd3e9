import { expect, test } from 'vitest';
import type { Card, CardText } from '../../../../../src/core/chat/card.ts';
import { cardTextAsString } from '../../../../../src/core/text/card-text.ts';
import { withLinesFolded } from '../../../../../src/core/text/folded.ts';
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

test('guests whose twins ran alone in the same order share a line, and Details has the times of each', () => {
  const alone = (vmid: number, here: number, there: number) =>
    pair(vmid, { times: { here: { ...NO_TIMES, aloneAt: here * 60 }, there: { ...NO_TIMES, aloneAt: there * 60 } } });
  const trouble = troubleOfPairs([alone(101, 10, 18), alone(102, 10, 19), alone(103, 30, 20)], 'prod', 'UTC');
  const { lines = [], details = [] } = withLinesFolded<Pick<Card, 'lines' | 'details'>>({ lines: trouble.lines });
  const times = (all: readonly CardText[]) =>
    all.map((line) =>
      cardTextAsString(line)
        .match(/g\d+|between|\d\d:\d\d/g)
        ?.join(' '),
    );

  expect(times(lines).slice(2, 4)).toEqual(['g101 g102 00:10 between 00:18 00:19', 'g103 00:30 00:20']);
  expect(times(details)).toEqual(['g101 00:10 00:18', 'g102 00:10 00:19', 'g103 00:30 00:20']);
});

test('pairs that were found running have a quiet alert of their own', () => {
  const found = troubleOfPairs([pair(101, { wasFoundRunning: true })], 'prod', 'UTC');
  expect(found).toMatchObject({ severity: 'warning', isQuiet: true });
  expect(found.key).not.toBe(troubleOfPairs([pair(101)], 'prod', 'UTC').key);
});
