import { expect, test } from 'vitest';
import { worded } from '../../../../src/core/alerts/advice.ts';
import type { News } from '../../../../src/core/alerts/news.ts';
import { groupNews } from '../../../../src/incidents/grouping/grouping.ts';

const lost = (at: number, ...down: number[]) =>
  ({
    ...{ cluster: 'off', kind: 'node-lost', incident: 'node/ovh2', phase: 'opens', severity: 'critical', at },
    ...worded('Node UNREACHABLE: ovh2'),
    facts: { stillDown: down.map((vmid) => ({ vmid })) },
  }) as News;

test.each<[string, News, unknown[]]>([
  ['with other facts replace the stored ones', lost(20), [{ news: [{ facts: { stillDown: [] } }] }]],
  ['with the same facts change nothing', lost(20, 103), []],
  ['that are older change nothing', lost(5), []],
])('news in the same words %s, and are not posted', (_, news, changed) => {
  const grouped = groupNews(groupNews([], [lost(10, 103)], 10_000).changed, [news], 20_000);
  expect(grouped.changed).toMatchObject(changed);
  expect([...grouped.newsById.values()].flat()).toEqual([]);
});

test.each([
  ['planned', 1],
  ['silenced', 2],
  ['existing', 2],
] as const)('an alert that is held as %s and a problem that it explains make %d cards', (heldFor, cards) => {
  const [held] = groupNews([], [lost(10)], 10_000).changed;
  const explained = { ...lost(20), kind: 'host-trouble', incident: 'other', explainedBy: ['node/ovh2'] } as News;
  const { changed } = groupNews([{ ...held!, heldFor }], [explained], 20_000);
  expect(new Set([held!.id, ...changed.map(({ id }) => id)]).size).toBe(cards);
});
