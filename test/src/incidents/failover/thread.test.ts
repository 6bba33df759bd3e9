import { expect, test } from 'vitest';
import { worded } from '../../../../src/core/alerts/advice.ts';
import type { News } from '../../../../src/core/alerts/news.ts';
import { cardText } from '../../../../src/core/text/card-text.ts';
import { guestPart } from '../../../../src/core/text/parts.ts';
import { newsForThread, threadLineHash } from '../../../../src/incidents/cards/thread-cards.ts';
import { withOtherWaitingJobs } from '../../../../src/incidents/failover/thread.ts';
import { groupNews } from '../../../../src/incidents/grouping/grouping.ts';

const OF_OUTAGE = { cluster: 'off', incident: 'node/ovh2', node: 'ovh2', phase: 'goes-on', at: 200 } as const;
const LOST = { ...OF_OUTAGE, kind: 'node-lost', severity: 'critical', startedAt: 100 } as const;

function fenced(...vmids: number[]): News {
  const recovered = vmids.map((vmid) => ({ vmid, to: 'ovh3' }));
  const lines = recovered.map((guest) => cardText`${guestPart(guest)} was started on ovh3.`);
  return { ...LOST, ...worded('Node FENCED: ovh2', lines), facts: { state: 'fenced', recovered } };
}

const waits = (vmid: number): News => ({
  ...OF_OUTAGE,
  kind: 'replication-followup-of-failover',
  severity: 'info',
  guest: { vmid, name: `db${vmid}` },
  to: 'ovh2',
  ...worded(`Replication of ${vmid} db${vmid} waits for ovh2`),
});

/** Returns the last text of each reply. */
function repliesTo(...reports: News[]): string[] {
  const first: News = { ...LOST, phase: 'opens', ...worded('Node UNREACHABLE: ovh2'), facts: { state: 'lost' } };
  let incident = groupNews([], [first], 0).changed[0]!;
  const replies = new Map<string, string>();
  for (const news of reports) {
    incident = groupNews([incident], [news], 0).changed[0]!;
    for (const line of newsForThread(incident, [news]))
      replies.set(threadLineHash(line), withOtherWaitingJobs(incident, line).text);
  }
  return [...replies.values()];
}

test('the fencing is one reply, and the guests that people start elsewhere are another', () => {
  expect(repliesTo(fenced(), fenced(101), fenced(101, 102))).toEqual([
    'Node FENCED: ovh2',
    'Guests of ovh2 were moved\n101 was started on ovh3.\n102 was started on ovh3.',
  ]);
});

test('all jobs that wait for the node share one reply', () => {
  expect(repliesTo(waits(103))).toEqual(['Replication of 103 db103 waits for ovh2']);
  expect(repliesTo(waits(103), waits(101))).toEqual(['Replication of 2 guests waits for ovh2\n101 db101, 103 db103']);
});

test.each([
  ['a failover', 'failover', []],
  ['a planned move', 'planned migration', ['Replication now runs from ovh3 to ovh2: 103-0']],
] as const)('a job that is reversed by %s has a reply only if that is news', (_, cause, replies) => {
  const reversed: News = {
    ...OF_OUTAGE,
    kind: 'replication-direction-switched',
    severity: 'notice',
    ...worded('Replication now runs from ovh3 to ovh2: 103-0'),
    facts: { cause },
  };
  expect(repliesTo(reversed)).toEqual(replies);
});
