import { expect, test } from 'vitest';
import { cardTextAsString } from '../../../../src/core/text/card-text.ts';
import { drawnCard } from '../../../support/fakes/wording.ts';
import { cardContext, moved, news, of, T, unreachable } from './failover-samples.ts';

test('a replica that may be newer than the one that was seen is called so', () => {
  const dataLoss = {
    basis: 'replication job 103-0 -> ovh3',
    lastSync: T - 307,
    orNewer: true,
    seconds: [0, 317],
  } as const;
  const { lines, details } = drawnCard(of(unreachable, moved(103, 'robotoff', T - 307, { dataLoss })), cardContext);
  expect(lines).toContain('103 robotoff runs on ovh3, and lost up to 5 min 17 s of changes.');
  expect(details).toContain('Started from replica: 103 as of 13:36:14 CET or newer');
});

test('a replica from another day is named with its date', () => {
  const dataLoss = { basis: 'job', lastSync: T - 3 * 86_400, lastAlive: T, seconds: [0, 3 * 86_400] } as const;
  const { details } = drawnCard(of(moved(103, 'robotoff', T, { dataLoss })), cardContext);
  expect(details).toContainEqual(expect.stringMatching(/^Started from replica: 103 as of Mon 9 Nov 13:41/));
});

test('a guest that was restarted says since when it was down in the zone of the reader, or names the zone', () => {
  const text = '103 robotoff was restarted';
  const restarted = of(news({ kind: 'guest-restarted', phase: 'opens', startedAt: T, endedAt: T + 60, text }));
  const line = drawnCard(restarted, cardContext).lines?.find((one) =>
    cardTextAsString(one).startsWith('Down from about'),
  );
  expect(line).toMatchObject(['Down from about ', { at: T * 1000 }, ' to ', { at: (T + 60) * 1000 }, '.']);
  expect(cardTextAsString(line!)).toMatch(/\d\d:\d\d CET to .*\d\d:\d\d CET\.$/);
});

test.each([
  ['shared storage ceph', [0, 0], 'lost no saved data'],
  ['its own disks', [0, 0], 'lost no saved data'],
  ['no replica on ovh3', null, 'may have lost changes'],
] as const)('many guests with %s are not said to have lost up to 0 s', (basis, seconds, line) => {
  const moves = Array.from({ length: 9 }, (_, n) => moved(100 + n, `g${n}`, T, { dataLoss: { basis, seconds } }));
  expect(drawnCard(of(...moves), cardContext).lines?.[1]).toContain(`These run on ovh3, and ${line}: 100 g0`);
});
