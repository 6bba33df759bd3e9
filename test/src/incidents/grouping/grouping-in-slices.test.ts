import { expect, test } from 'vitest';
import { worded } from '../../../../src/core/alerts/advice.ts';
import type { News } from '../../../../src/core/alerts/news.ts';
import { runGivingWay } from '../../../../src/core/waiting/give-way.ts';
import { groupNews, groupNewsInSteps } from '../../../../src/incidents/grouping/grouping.ts';

test('many news become the same incidents while other work gets its turn', async () => {
  const full = {
    kind: 'storage-full',
    severity: 'warning',
    cluster: 'off',
    phase: 'opens',
    ...worded('full'),
  } as const;
  const news = Array.from({ length: 200 }, (_, n): News => ({ ...full, incident: `storage/node${n}/local` }));
  let overtaken = false;
  setImmediate(() => {
    overtaken = true;
  });
  expect(await runGivingWay(groupNewsInSteps([], news, 1000))).toEqual(groupNews([], news, 1000));
  expect(overtaken).toBe(true);
});
