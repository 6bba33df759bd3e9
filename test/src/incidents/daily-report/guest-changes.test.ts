import { expect, test } from 'vitest';
import type { ObservedGuestChange } from '../../../../src/core/alerts/news-facts.ts';
import { guestChangeLines, isOwnOrSilenced } from '../../../../src/incidents/daily-report/guest-changes.ts';
import { addToDailyNotes, emptyDailyNotes } from '../../../../src/incidents/daily-report/notes.ts';
import { news } from '../failover/failover-samples.ts';

const BOT = 'bascule@pve!operate';
const CREATED = 'Created outside Bascule by root@pam: 105';
const COUNTED = 'Created outside Bascule and already destroyed: 1 guest';

const note = (what: ObservedGuestChange['what'], user = 'root@pam', vmid = 105) =>
  news({
    kind: 'ct-created',
    severity: 'info',
    phase: 'note',
    incident: `guest/${vmid}/created`,
    guest: { vmid },
    facts: { change: { vmid, what, users: [user] } },
  });

const reportOf = (notes: ReturnType<typeof note>[]) =>
  guestChangeLines(addToDailyNotes(emptyDailyNotes(0), notes, (one) => isOwnOrSilenced(one, `${BOT}-gen2`, [])));

// biome-ignore format: one case on each line
test.each([
  ['names a new guest', [note('created')], [CREATED]],
  ['names both guests of one number', [note('destroyed'), note('created')], ['Destroyed outside Bascule by root@pam: 105', CREATED]],
  ['counts a guest that came and went', [note('created'), note('destroyed')], [COUNTED]],
  ['counts it also if the bot destroyed it', [note('created'), note('destroyed', BOT)], [COUNTED]],
  ['counts a guest once that was never listed', [note('short-lived'), note('short-lived')], [COUNTED]],
  ['names who destroyed what the bot made', [note('created', BOT), note('destroyed')], ['Destroyed outside Bascule by root@pam: 105']],
  ['leaves out the bot’s own work', [note('created', BOT), note('destroyed', BOT), note('discarded')], []],
])('the daily report %s', (_, notes, lines) => {
  expect(reportOf(notes)).toEqual({ lines, details: [] });
});

test('a long list goes under Details', () => {
  expect(reportOf([105, 106, 107, 108, 109, 110, 111].map((vmid) => note('created', 'root@pam', vmid)))).toEqual({
    lines: ['Outside Bascule: 7 guests created (see Details)'],
    details: [`${CREATED}, 106, 107, 108, 109, 110, 111`],
  });
});

test.each([
  [{ kind: 'ct-created' }, true],
  [{ kind: 'ct-created', vmid: 106 }, false],
  [{ vmid: 105 }, false],
] as const)('a silence of %o leaves a change out: %s', (subject, isLeftOut) => {
  expect(isOwnOrSilenced(note('destroyed'), BOT, [{ source: 'silence', reason: '', ...subject }])).toBe(isLeftOut);
});

test('seventy guests are all named, in lines that no chat cuts', () => {
  const vmids = Array.from({ length: 70 }, (_, index) => 200 + index);
  const { details } = guestChangeLines({
    guestChanges: vmids.map((vmid) => ({ vmid, name: 'a'.repeat(63), what: 'created', users: ['root@pam'] })),
  });
  expect(details.join().match(/\d+/g)?.map(Number)).toEqual(vmids);
  expect(details.filter(({ length }) => length > 1000)).toEqual([]);
});
