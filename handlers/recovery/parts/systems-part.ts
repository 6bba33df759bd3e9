import type { SystemReport } from '../../../src/core/systems.ts';
import { dateAndTime } from '../../../src/core/text/format.ts';
import { more } from '../../../src/core/text/untrusted.ts';
import { type Block, strong, type Text } from './document.ts';
import type { State } from './state.ts';

const MOST = 5;

/** What the guests stand on, in the order in which it must come back. */
export function systemsPart({ systems, zone }: State): readonly Block[] {
  const parts = systems.flatMap((report): readonly Block[] => {
    const items = [...(report.recovery ?? []), ...wrongWith(report, zone)];
    return items.length > 0 ? [{ heading: report.title, level: 3 }, { items }] : [];
  });
  if (parts.length === 0) return [];
  return [
    { heading: 'What the guests stand on', level: 2, sheet: true },
    {
      text: 'After an outage of several nodes, check these from top to bottom. Guests need network and storage first.',
    },
    ...parts,
  ];
}

const wrongWith = ({ troubles, unknown = [] }: SystemReport, zone: string): readonly Text[] => [
  ...troubles
    .slice(0, MOST)
    .map(({ title, since, next }) => [
      strong('Not OK when this plan was made:'),
      ` ${title}, since ${dateAndTime(since * 1000, zone)}. Next: ${next}`,
    ]),
  ...(troubles.length > MOST ? [more(troubles.length - MOST, 'line')] : []),
  ...unknown.slice(0, MOST).map((why) => [strong('Unknown when this plan was made:'), ` ${why}`]),
];

/** What is built so, and does not change with how it is today. */
export const builtOf = (systems: readonly SystemReport[] = []) =>
  systems.flatMap(({ title, recovery = [] }) => (recovery.length > 0 ? [{ title, recovery }] : []));

/** For an answer: on the message that stands for a week, it would soon be untrue. */
export const brokenNow = ({ systems }: State): readonly string[] =>
  systems
    .filter(({ troubles }) => troubles.some(({ severity }) => severity !== 'info' && severity !== 'notice'))
    .map(({ title, state }) => `Not OK now: ${title}, ${state}`);
