import type { SystemReport } from '../../../src/core/systems/systems.ts';
import { improvementText } from '../../../src/core/systems/systems.ts';
import { asCode, cardText } from '../../../src/core/text/card-text.ts';
import { countOf } from '../../../src/core/text/format.ts';

/** This file shows advice on the systems under the guests: what works today and will cause trouble. No plan fixes it. */

const MAX_LINES = 8;

export const systemsWithAdvice = (reports: readonly SystemReport[] = []): readonly SystemReport[] =>
  reports.filter(({ advice }) => advice?.length);

/** Each system has its turn before any has a second: one with a line for every node must not hide the others. */
export function describeSystemAdvice(reports: readonly SystemReport[], root: string) {
  const all = reports.flatMap(({ title, system, advice = [] }) =>
    advice.map((item, turn) => ({ ...item, title, system, turn })),
  );
  const chosen = new Set(all.toSorted((a, b) => a.turn - b.turn).slice(0, MAX_LINES));
  const shown = all.filter((item) => chosen.has(item));
  const left = all.filter((item) => !chosen.has(item));
  const keys = shown.map(({ key }) => key).join(', ');
  const lines = shown.map((item) => cardText`${item.title}: ${improvementText(item)}`);
  if (left[0]) lines.push(cardText`And ${left.length} more: ${asCode(`${root}system show system:${left[0].system}`)}`);
  const details: string[] = [];
  if (keys) details.push(`If this is intended, add these keys to systems.ignore in the config: ${keys}`);
  return { lines, details };
}

/** A channel gets only the counts, since the advice may hold addresses. */
export const adviceCounts = (reports: readonly SystemReport[]): readonly string[] =>
  reports.map(({ title, advice = [] }) => `${title}: ${countOf(advice.length, 'thing')} to improve`);
