import type { SystemReport } from '../../../src/core/systems.ts';
import { count } from '../../../src/core/text/format.ts';

/** What works today under the guests and will be regretted. No plan fixes it. */

const MOST = 8;

export const advised = (reports: readonly SystemReport[] = []): readonly SystemReport[] =>
  reports.filter(({ advice }) => advice?.length);

/** Each system has its turn before any has a second: one with a line for every node must not hide the others. */
export function adviceOf(reports: readonly SystemReport[], root: string) {
  const all = reports.flatMap(({ title, system, advice = [] }) =>
    advice.map((one, turn) => ({ ...one, title, system, turn })),
  );
  const chosen = new Set(all.toSorted((a, b) => a.turn - b.turn).slice(0, MOST));
  const shown = all.filter((one) => chosen.has(one));
  const left = all.filter((one) => !chosen.has(one));
  const keys = shown.map(({ key }) => key).join(', ');
  return {
    lines: [
      ...shown.map(({ title, says, next }) => `${title}: ${says.replace(/\.$/, '')}. To fix: ${next}`),
      ...(left[0] ? [`And ${left.length} more: ${root}system show system:${left[0].system}`] : []),
    ],
    details: keys ? [`Wanted so? Keys for systems.ignore in the config: ${keys}`] : [],
  };
}

/** For a channel, so without the words, which may hold addresses. */
export const adviceCounts = (reports: readonly SystemReport[]): readonly string[] =>
  reports.map(({ title, advice = [] }) => `${title}: ${count(advice.length, 'thing')} to improve`);
