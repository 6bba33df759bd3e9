import { expect, test } from 'vitest';
import { finalNews } from '../../../../../src/cli/replay.ts';
import { T0, told } from '../../timeline.ts';
import { story } from '../ha/ha-stories.ts';

test('the trouble of a node that is back goes on until the guest runs whose failover failed', () => {
  const { news } = story('a guest whose failover failed is brought home');
  const last = news.filter(({ kind }) => kind === 'node-back');
  expect(last.map(({ phase }) => phase)).toEqual(['goes-on', 'ends']);
  expect(news.at(-1)).toBe(last.at(-1));
  expect(news.at(-2)).toMatchObject({ kind: 'ha-failover', endedAt: T0 + 560 });
  expect(news.at(-2)!.text).toBe('Failover: 103 robotoff back on ovh2, was down at most 8 min 33 s\nLost no changes.');
});

test('a client that looks once a minute names the guests that are home in the look that ends a maintenance', () => {
  const { observations } = story('a node goes into maintenance and returns');
  const final = finalNews(told(observations.filter(({ at }) => (at - T0) % 60 === 30)));
  expect(final.at(-1)).toMatchObject({
    kind: 'node-back-from-maintenance',
    facts: { movedBack: [{ vmid: 103 }, { vmid: 110 }] },
  });
});
