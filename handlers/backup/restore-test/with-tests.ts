import { isAccepted } from '../../../src/core/alerts/accepted.ts';
import {
  bootedGuestLines,
  bootSummary,
  describeBootCount,
  describeStanding,
  failedTestOutcome,
  type TestedGuest,
  type TestStanding,
  testStandings,
  unprovenLines,
} from '../../../src/core/backups/restore-tests/summary.ts';
import type { Card } from '../../../src/core/chat/card.ts';
import type { Guest } from '../../../src/core/cluster/cluster.ts';
import type { ReadContext } from '../../../src/core/commands/command.ts';
import { countOf, linesAtMost } from '../../../src/core/text/format.ts';

/** Adds to the cards of `backup list` and `show` what the tests have shown. Only a failed test costs the tick. */

const MAX_FAILURE_LINES = 6;

async function readStandings(guests: readonly TestedGuest[], { alerts, clock, reader, zone }: ReadContext) {
  const tests = await alerts.backupTests(reader.name);
  const standings = testStandings(guests, tests);
  const failed = standings.filter(({ record }) => record?.failure);
  const exceptions = failed.length > 0 ? await alerts.exceptions(reader.name) : [];
  const isExpected = ({ guest, record }: TestStanding) =>
    record?.failure && isAccepted(exceptions, failedTestOutcome(guest, record.failure));
  const open = failed.filter((standing) => !isExpected(standing));
  return { isScheduled: tests.isScheduled, standings, open, scene: { now: clock.now(), zone } };
}

export async function withTestsOfAll(
  card: Card,
  guests: readonly TestedGuest[],
  details: readonly TestedGuest[],
  context: ReadContext,
): Promise<Card> {
  const detailOf = new Map(details.map((detail) => [detail.vmid, detail]));
  const known = guests.map((guest) => ({ ...guest, mac: detailOf.get(guest.vmid)?.mac }));
  const { isScheduled, standings, open, scene } = await readStandings(known, context);
  // Without a schedule, a guest that nobody has tested is nothing to report.
  const cutShort = standings.filter(
    ({ record, obstacle }) => record?.failure || obstacle || record?.passed?.proof === 'unpacked',
  );
  const summary = isScheduled
    ? bootSummary(standings, scene)
    : { lines: linesAtMost(unprovenLines(cutShort, scene), MAX_FAILURE_LINES), details: [] };
  const folded = [...summary.details, ...bootedGuestLines(standings, scene.now)];
  const isOnlyProblem = open.length > 0 && card.tone !== 'warning';
  const hasBooted = standings.some(({ record }) => record?.bootedAt);
  const title = `Backup test FAILED for ${open.length} of ${countOf(guests.length, 'guest')}: cluster ${context.reader.name}`;
  return {
    ...card,
    ...(isOnlyProblem && { title, tone: 'warning' }),
    lines: beforeAdvice(card, summary.lines),
    ...(folded.length > 0 && { details: [...(card.details ?? []), ...folded] }),
    ...(!isScheduled && hasBooted && { footer: `${describeBootCount(standings, scene.now)}.` }),
  };
}

/** A card with a warning ends with its next step. */
function beforeAdvice({ lines = [], tone }: Card, added: readonly string[]) {
  return lines.toSpliced(tone === 'warning' ? Math.max(0, lines.length - 1) : lines.length, 0, ...added);
}

export async function withTestOfGuest<C extends Card>(card: C, guest: Guest, context: ReadContext): Promise<C> {
  if (guest.template) return card;
  const { isScheduled, standings, open, scene } = await readStandings([guest], context);
  // There is one for each guest.
  const standing = standings[0]!;
  if (!isScheduled && !standing.record) return card;
  const value = describeStanding(standing, scene);
  if (open.length > 0) return { ...card, tone: 'warning', lines: [`Backup ${value}.`, ...(card.lines ?? [])] };
  const expected = standing.record?.failure ? ', as expected' : '';
  return { ...card, facts: [...(card.facts ?? []), { label: 'Backup test', value: `${value}${expected}` }] };
}
