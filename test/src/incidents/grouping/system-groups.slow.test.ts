import { afterEach, describe, expect, test } from 'vitest';
import { worded } from '../../../../src/core/alerts/advice.ts';
import type { Incident } from '../../../../src/core/alerts/incident.ts';
import type { News } from '../../../../src/core/alerts/news.ts';
import { cardTextAsString } from '../../../../src/core/text/card-text.ts';
import { incidentOffers } from '../../../../src/incidents/cards/buttons.ts';
import { dailyReportCard } from '../../../../src/incidents/daily-report/card.ts';
import { emptyDailyNotes } from '../../../../src/incidents/daily-report/notes.ts';
import { groupNews } from '../../../../src/incidents/grouping/grouping.ts';
import { expectedReason } from '../../../../src/incidents/muting/stages.ts';
import { judgeNews } from '../../../../src/incidents/notifying/escalation.ts';
import { drawnCard, withWording } from '../../../support/fakes/wording.ts';
import { cardContext, T } from '../failover/failover-samples.ts';
import { cards, close, MINUTE, open, openNewsWorld, take, world } from '../news-world.ts';

/** Troubles of the systems under the guests, as their detectors word them, become cards. */

function trouble(system: string, thing: string, node: string, facts: News['facts'] = { nature: 'wire' }): News {
  const subject = `${thing} on ${node}`;
  return withWording({
    kind: (system === 'ceph' ? 'ceph-health' : `${system}-trouble`) as News['kind'],
    severity: 'warning',
    cluster: 'off',
    incident: `${system}/${node}/${thing}`,
    phase: 'opens',
    node,
    startedAt: T,
    text: `${subject} is DOWN\nNo spare for ${thing}.\nNext: repair ${thing}.`,
    facts: { system, subject, ...facts },
  });
}
function leg(node: string): News {
  const bond = trouble('network', 'bond0', node);
  return { ...bond, facts: { ...bond.facts, local: false } };
}
const critical = (news: News): News => withWording({ ...news, severity: 'critical', text: `ALL of ${news.text}` });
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
const deadSwitch = ['ovh1', 'ovh2', 'ovh3'].flatMap((node) => [
  trouble('ceph', 'osd', node),
  trouble('san', 'path', node),
  trouble('vpn', 'wg0', node),
  trouble('kubernetes', 'kubelet', node),
  leg(node),
]);
const stillData = critical(trouble('ceph', 'data', 'ovh1', { nature: 'data' }));

/** A second apart. */
function after(news: readonly News[], known: readonly Incident[] = []): Incident[] {
  const all = new Map(known.map((one) => [one.id, one]));
  const from = Math.max(T * 1000, ...known.map(({ changedAt }) => changedAt));
  for (const [n, one] of news.entries())
    for (const next of groupNews([...all.values()], [one], from + (n + 1) * 1000).changed) all.set(next.id, next);
  return [...all.values()];
}
const titles = (all: readonly Incident[]) => all.map((one) => drawnCard(one, cardContext).title);

test('a dead switch is one card: the cause, a line for each system, one step, and a button to the network', () => {
  const link: News = { ...leg('ovh1'), kind: 'link-down', incident: 'link/1', ...worded('Link 1 DOWN'), facts: {} };
  const all = after([link, ...deadSwitch]);
  expect(titles(all)).toEqual(['Likely the network: bond0 on ovh1 is DOWN, and 15 more problems']);
  const { lines, table } = drawnCard(all[0]!, cardContext);
  expect(lines).toEqual([
    'These began together. Likely cause: a switch or line that ovh1, ovh2, ovh3 share.',
    'bond0 on ovh1 is DOWN (and 2 more). No spare for bond0.',
    'wg0 on ovh1 is DOWN (and 2 more). No spare for wg0.',
    'Link 1 DOWN.',
    'osd on ovh1 is DOWN (and 2 more). No spare for osd.',
    'path on ovh1 is DOWN (and 2 more). No spare for path.',
    'kubelet on ovh1 is DOWN (and 2 more). No spare for kubelet.',
    'Next: check that switch or line first. Do not reboot nodes or replace disks for this.',
  ]);
  expect(table?.rows).toHaveLength(16);
  expect(incidentOffers(all[0]!, cardContext, () => true)[0]).toMatchObject({
    command: 'system show',
    options: { system: 'network' },
  });
});

test('a cut tunnel is the cause of what lies behind it', () => {
  const all = after([trouble('ceph', 'osd', 'ovh3'), trouble('vpn', 'wg0', 'ovh3')]);
  expect(titles(all)).toEqual(['Likely the VPN: wg0 on ovh3 is DOWN, and 1 more problem']);
});

test('a cut site link is the cause, also of a disk on one node', () => {
  const link = withWording({
    ...critical(leg('')),
    node: undefined,
    incident: 'network/sites',
    text: 'Site link CUT\nNext: call.',
  });
  const all = after([link, trouble('ceph', 'osd', 'ovh3')]);
  expect(titles(all)).toEqual(['Site link CUT, and 1 more problem']);
  expect(drawnCard(all[0]!, cardContext).lines?.at(-1)).toContain('Next: check the line between the sites');
});

describe('a share that hangs on every node', () => {
  const share = { ...trouble('share', 'nas', 'all', { nature: 'wire', everywhere: true }), node: undefined };
  const onlyLeg = trouble('network', 'bond0', 'ovh1', { nature: 'wire', local: true });

  test('is not blamed on the leg of one node', () => {
    expect(after([share, onlyLeg])).toHaveLength(2);
    expect(after([onlyLeg, share])).toHaveLength(2);
    expect(titles(after([onlyLeg, trouble('san', 'path', 'ovh1'), share])).join()).not.toContain('Likely');
  });

  test('keeps its step on the card of a dead switch', () => {
    const all = after([share, ...deadSwitch]);
    expect(all.map((one) => drawnCard(one, cardContext).lines?.at(-1))).toEqual(['Then: repair nas.']);
  });
});

test('two disks blame no network, and each says what it means and needs', () => {
  const [both] = after([trouble('ceph', 'osd.1', 'ovh1'), trouble('ceph', 'osd.2', 'ovh1')]);
  expect(drawnCard(both!, cardContext).lines).toEqual([
    'osd.1 on ovh1 is DOWN. No spare for osd.1.',
    'osd.2 on ovh1 is DOWN. No spare for osd.2.',
    'Next: repair osd.1.',
    'Next: repair osd.2.',
  ]);
});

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

describe('in the channel', () => {
  afterEach(close);

  test('a dead switch is one message; its first member turns critical in a new one; both end', async () => {
    await open();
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
    await openNewsWorld();
    await take(leg('ovh1'), leg('ovh2'), stillData);
    await world.oscar.reads('2 existing problems', 'bond0 on ovh1', 'bond0 on ovh2');
    world.clock.passes(10 * MINUTE);
    await take(ended(leg('ovh1')));
    expect(cards()).toEqual([expect.stringContaining('ALL of data')]);
  });
});
