import { toMs } from '../../../src/core/basics/time-units.ts';
import type { SystemReport } from '../../../src/core/systems/systems.ts';
import { cardTextAsString } from '../../../src/core/text/card-text.ts';
import { formatDateAndTime, linesAtMost } from '../../../src/core/text/format.ts';
import type { RecoveryState } from '../forecast/cluster-state.ts';
import { type DocumentBlock, type DocumentText, strong } from './document.ts';

const MAX_LINES = 5;

/** This section lists the systems under the guests, in the order in which they must come back. */
export function systemsSection({ systems, zone }: RecoveryState): readonly DocumentBlock[] {
  const parts: DocumentBlock[] = [];
  for (const report of systems) {
    const items = [...(report.recovery ?? []), ...problemTexts(report, zone)];
    if (items.length > 0) parts.push({ heading: report.title, level: 3 }, { items });
  }
  if (parts.length === 0) return [];
  return [
    { heading: 'What the guests stand on', level: 2, sheet: true },
    {
      text: 'After a major outage, check these from top to bottom. Guests need network and storage first.',
    },
    ...parts,
  ];
}

function problemTexts({ troubles, unknown = [] }: SystemReport, zone: string): readonly DocumentText[] {
  const notOk = troubles.map(({ title, since, next }) => [
    strong('Not OK when this plan was made:'),
    ` ${cardTextAsString(title)}, since ${formatDateAndTime(toMs(since), zone)}. Next: ${cardTextAsString(next.says)}`,
  ]);
  const unread = unknown.map((why) => [strong('Unknown when this plan was made:'), ` ${cardTextAsString(why)}`]);
  return [...linesAtMost(notOk, MAX_LINES), ...linesAtMost(unread, MAX_LINES)];
}

/** These notes say how the systems are built, so they do not change with today's state. */
export const systemRecoveryNotes = (systems: readonly SystemReport[] = []) =>
  systems.map(({ title, recovery = [] }) => ({ title, recovery })).filter(({ recovery }) => recovery.length > 0);

/** Only an answer shows these lines: on the message that stands for a week, they would soon be untrue. */
export const brokenSystemLines = ({ systems }: RecoveryState): readonly string[] =>
  systems
    .filter(({ troubles }) => troubles.some(({ severity }) => severity !== 'info' && severity !== 'notice'))
    .map(({ title, state }) => `Not OK now: ${title}, ${state}`);
