import { expect, test } from 'vitest';
import { worded } from '../../../../src/core/alerts/advice.ts';
import type { Incident } from '../../../../src/core/alerts/incident.ts';
import { type Course, type News, NO_LONGER_SEEN, PROVEN_WELL } from '../../../../src/core/alerts/news.ts';
import {
  hasEndedWithoutProof,
  type IncidentEnding,
  incidentEnding,
  newsHeadline,
} from '../../../../src/incidents/grouping/ending.ts';
import { drawnCard } from '../../../support/fakes/wording.ts';
import { cardContext, news, of } from '../failover/failover-samples.ts';

/** An alert of several members is resolved only when each of them is proved well. */

const about = (vmid: number, course: Course): News => ({
  ...news({ kind: course.phase === 'ends' ? 'guest-up' : 'guest-down', incident: `guest/${vmid}`, ...course }),
  guest: { vmid },
  ...worded(`about ${vmid}`),
});
const down = (vmid: number) => about(vmid, { phase: 'opens' });
const well = (vmid: number) => about(vmid, PROVEN_WELL);
const gone = (vmid: number) => about(vmid, NO_LONGER_SEEN);

const alert = (state: Incident['state'], later: News[]): Incident => ({
  ...of(down(101)),
  state,
  news: [down(101), down(102), ...later],
});

test.each<[string, News[], IncidentEnding, string]>([
  ['both are well', [well(101), well(102)], 'resolved', 'Resolved: 101, 102 are OK again'],
  ['the last is unproven', [well(101), gone(102)], 'unseen', 'No longer seen: 102; OK again: 101'],
  ['the first is unproven', [gone(101), well(102)], 'unseen', 'No longer seen: 101; OK again: 102'],
  ['both are unproven', [gone(101), gone(102)], 'unseen', 'No longer seen: 101, 102'],
  ['one has never ended', [well(101)], 'lapsed', 'Closed after a day: 102; OK again: 101'],
  ['one has never ended, and one is unproven', [gone(101)], 'unseen', 'No longer seen: 101, 102'],
  [
    'one was unproven, and is well since',
    [gone(101), down(101), well(101), well(102)],
    'resolved',
    'Resolved: 101, 102',
  ],
  [
    'one was well, and is unproven since',
    [well(101), down(101), gone(101), well(102)],
    'unseen',
    'No longer seen: 101;',
  ],
  ['a note follows the ends', [well(101), well(102), about(102, { phase: 'note' })], 'resolved', 'Resolved: 101, 102'],
])('an alert is “Resolved” only with proof, and otherwise turns grey: %s', (_, later, ending, title) => {
  const ended = alert('resolved', later);
  expect(incidentEnding(ended)).toBe(ending);
  expect(hasEndedWithoutProof(ended)).toBe(ending !== 'resolved');
  const card = drawnCard(ended, cardContext);
  expect(card.title).toContain(title);
  expect(card.tone).toBe(ending === 'resolved' ? 'good' : 'plain');
});

test('an alert that is open has no ending, whatever its members say', () => {
  const open = alert('open', [gone(101)]);
  expect([incidentEnding(open), hasEndedWithoutProof(open)]).toEqual([undefined, false]);
});

test('in a list, an end without proof says “No longer seen” before its title', () => {
  expect([well(101), gone(101)].map(newsHeadline)).toEqual(['about 101', 'No longer seen: about 101']);
});

test('a group names the end of a hanging backup by its node, and not by its key', () => {
  const backup = { incident: 'backup/pve2/running/1800061200', node: 'pve2', guest: undefined };
  const hangs = news({ ...backup, kind: 'backup-hangs', phase: 'opens' });
  const end = news({ ...backup, kind: 'backup-recent', ...PROVEN_WELL });
  const ended = { ...alert('resolved', []), news: [down(101), hangs, well(101), end] };
  expect(drawnCard(ended, cardContext).title).toBe('Resolved: 101, backup on pve2 are OK again');
});
