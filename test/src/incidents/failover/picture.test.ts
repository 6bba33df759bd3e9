import { expect, test } from 'vitest';
import { pictureAsSvg } from '../../../../adapters/pictures/index.ts';
import type { News } from '../../../../src/core/alerts/news.ts';
import { incidentCard } from '../../../../src/incidents/cards/card.ts';
import { cardContext, moved, of, T } from './failover-samples.ts';

/** The picture at the end of a failover's card: what each guest cost. */

const pictureOf = (...news: News[]) => {
  const { picture } = incidentCard({ ...of(news[0]!), news }, cardContext);
  return picture?.kind === 'failover-timeline' ? picture : undefined;
};
const nutrition = moved(103, 'nutrition', T - 70);

test('it comes once nothing starts any more, the worst first, and says in words what it shows', () => {
  const still = moved(104, 'mongodb', T - 211, { endedAt: undefined });
  expect(pictureOf(nutrition, still)).toBeUndefined();
  const shared = { basis: 'shared storage nas', lastAlive: T, seconds: [0, 0] as const };
  const picture = pictureOf(
    nutrition,
    { ...still, kind: 'ha-failover-failed' },
    moved(110, 'metabase', T, { dataLoss: shared, endedAt: T + 130 }),
  );
  expect(picture?.alt).toBe(
    'ovh2: last sign of life 13:41:21, fenced by 13:43:21. ' +
      '104 mongodb: last copy 13:37:50, lost up to 3 min 41 s, still down. ' +
      '103 nutrition: last copy 13:40:11, lost up to 1 min 20 s, down up to 2 min 3 s, runs again by 13:43:24. ' +
      '110 metabase: no saved data lost, down up to 2 min 10 s, runs again by 13:43:31.',
  );
});

test('the drawing has the times of the node, and beside each bar what it means', () => {
  const words = [...pictureAsSvg(pictureOf(nutrition)!).matchAll(/<text [^>]*>([^<]*)</g)].map(([, word]) => word);
  expect(words.slice(0, 4)).toEqual([
    'ovh2: last sign of life 13:41:21',
    'fenced by 13:43:21',
    '103 nutrition',
    'lost up to 1 min 20 s, down up to 2 min 3 s',
  ]);
});

test('of many guests it shows the worst, and says how many are left', () => {
  const many = Array.from({ length: 40 }, (_, n) => moved(100 + n, `ct${n}`, T - 70, { endedAt: T + 123 + n }));
  const picture = pictureOf(...many)!;
  expect(picture.rows[0]?.name).toBe('139 ct39');
  expect([picture.rows.length, picture.left]).toEqual([8, 32]);
  expect(picture.alt).toMatch(/ And 32 more guests\.$/);
  expect(picture.alt.length).toBeLessThan(1024);
});

test('a guest without HA has a row too: still down, and later only when its node was back', () => {
  const { guest: _, ...ofNode } = nutrition;
  const lost: News = { ...ofNode, kind: 'node-lost', facts: { stillDown: [{ vmid: 117, name: 'wiki' }] } };
  expect(pictureOf(lost, nutrition)?.alt).toMatch(/ 117 wiki: no HA, still down\.$/);
  const back: News = { ...ofNode, kind: 'node-back', phase: 'ends', endedAt: T + 600, facts: {} };
  const { picture } = incidentCard({ ...of(lost), state: 'resolved', news: [lost, nutrition, back] }, cardContext);
  expect(picture?.alt).toMatch(/ 117 wiki: no HA, ovh2 back within 10 min\.$/);
});
