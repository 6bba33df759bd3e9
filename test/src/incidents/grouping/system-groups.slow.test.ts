import { expect, test } from 'vitest';
import type { Incident } from '../../../../src/core/alerts/incident.ts';
import type { News } from '../../../../src/core/alerts/news.ts';
import { cardTextAsString } from '../../../../src/core/text/card-text.ts';
import { dailyReportCard } from '../../../../src/incidents/daily-report/card.ts';
import { emptyDailyNotes } from '../../../../src/incidents/daily-report/notes.ts';
import { expectedReason } from '../../../../src/incidents/muting/stages.ts';
import { judgeNews } from '../../../../src/incidents/notifying/escalation.ts';
import { withWording } from '../../../support/fakes/wording.ts';
import { cardContext, T } from '../failover/failover-samples.ts';
import { MINUTE, open, openNewsWorld } from '../news-world.ts';
import { after, critical, deadSwitch, leg, trouble } from './system-news.ts';

const worse = (news: News): News => withWording({ ...critical(news), phase: 'goes-on' });
const ended = ({ facts, ...news }: News): News =>
  withWording({
    ...news,
    kind: news.kind.replace(/-.*/, '-ok') as News['kind'],
    severity: 'info',
    phase: 'ends',
    endedAt: 2 * T,
    advice: undefined,
    text: `${facts!.subject} is up`,
    facts: { system: facts!.system!, subject: facts!.subject! },
  });
const stillData = critical(trouble('ceph', 'data', 'ovh1', { nature: 'data' }));

test('what begins much later, or is no matter of a wire, has its own card', () => {
  const later = { ...leg('ovh2'), startedAt: T + 600 };
  expect(after([trouble('san', 'path', 'ovh1'), later, trouble('san', 'thin pool', 'ovh1', {})])).toHaveLength(3);
});

test('a switch that fails a second time is one card again', () => {
  const again = deadSwitch.map((one) => ({ ...one, startedAt: T + 60 }));
  const all = after([...deadSwitch, ...deadSwitch.map(ended), ...again]);
  expect(all.map(({ state }) => state)).toEqual(['resolved', 'open']);
});

test('the legs of 700 nodes leave nothing open when they are back', () => {
  const legs = Array.from({ length: 700 }, (_, n) => leg(`n${n}`));
  expect(after([...legs, ...legs.map(ended)]).map(({ state }) => state)).toEqual(['resolved', 'resolved']);
});

test('data that stand still have their own card, also beside a critical one', () => {
  const all = after([critical(leg('ovh1')), stillData, leg('ovh2')]);
  expect(all.map(({ news }) => news.length)).toEqual([2, 1]);
});

test.each([{ nature: 'wire' }, {}])(
  'what is critical notifies beside a warning, and on an acknowledged card: %o',
  (facts) => {
    const [a, b] = ['ovh1', 'ovh2'].map((node) => trouble('san', 'path', node, facts as News['facts'])) as [News, News];
    const notifies = (card: Incident) =>
      judgeNews(card, after([critical(b)], [card])[0]!, card.changedAt + 1000).change;
    const asItself = { severity: 'critical', members: [b.incident] };
    expect(notifies(after([a])[0]!)).toMatchObject(asItself);
    const [loud] = after([critical(a)]);
    expect(after([critical(b)], [loud!])).toHaveLength(1);
    expect(notifies(loud!)).toBeUndefined();
    expect(notifies({ ...loud!, acknowledged: { by: 'oscar', at: 0 } })).toMatchObject(asItself);
  },
);

test('the same news twice change nothing, also of a member that has got worse', () => {
  const news = [leg('ovh1'), leg('ovh2'), worse(leg('ovh1'))];
  expect(after(news, after(news))).toEqual(after(news));
});

test('a silence holds by node, kind or storage, and not for a card with others on it', () => {
  const silence = { source: 'silence', reason: 'works', until: Number.MAX_SAFE_INTEGER } as const;
  const [share] = after([trouble('share', 'nas', 'ovh1', { storage: 'nas' })]);
  for (const what of [{ node: 'ovh1' }, { kind: 'share-trouble' as const }, { storage: 'nas' }])
    expect(expectedReason(share!, [{ ...silence, ...what }])).toContain('silenced');
  expect(expectedReason(after(deadSwitch)[0]!, [{ ...silence, node: 'ovh1' }])).toBeUndefined();
});

test('only the report of Monday has a line of advice', () => {
  const advice = [{ key: 'ceph/size', says: 'Two copies', next: 'keep three.' }];
  const systems = [{ system: 'ceph' as const, title: 'Ceph', state: 'OK', seenAt: T, troubles: [], advice }];
  const calm = { ...cardContext, cluster: 'off', notes: emptyDailyNotes(0), incidents: [], silences: [], systems };
  const on = (day: number) =>
    dailyReportCard({ ...calm, now: Date.UTC(2026, 10, day, 8) }).lines?.map(cardTextAsString);
  expect(on(16)).toEqual([...on(17)!, 'Advice on Ceph (1): {root}rules check']);
});

test('a dead switch is one message; its first member turns critical in a new one; both end', async () => {
  const { world, take, cards } = await open();
  for (const one of deadSwitch) await take(one);
  expect(cards()).toHaveLength(1);
  world.clock.passes(MINUTE);
  await take(worse(deadSwitch[0]!));
  await world.oscar.reads('Likely the network', 'and 14 more problems');
  await world.oscar.reads('WORSE: ALL of osd on ovh1 is DOWN', 'critical');
  await take(...deadSwitch.map(ended));
  await world.oscar.reads('Resolved: bond0 on ovh1, bond0 on ovh2 and 13 more');
  expect(await world.store.incidents({ states: ['open'] })).toEqual([]);
});

test('the first card lists each that stood before, and only data that stand still alarm', async () => {
  const { world, take, cards } = await openNewsWorld();
  await take(leg('ovh1'), leg('ovh2'), stillData);
  await world.oscar.reads('2 existing problems', 'bond0 on ovh1', 'bond0 on ovh2');
  world.clock.passes(10 * MINUTE);
  await take(ended(leg('ovh1')));
  expect(cards()).toEqual([expect.stringContaining('ALL of data')]);
});
