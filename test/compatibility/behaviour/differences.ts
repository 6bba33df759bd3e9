import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse } from 'yaml';
import { z } from 'zod';
import { PARTS, type Part } from './recordings.ts';

/** Where today's code does less, or something else, than a release did. */
export type Difference = {
  readonly release: string;
  /** The row of the recording. */
  readonly id: string;
  /** What differs, in words that stay the same from run to run, such as "loses riskCodes quorum-margin-0". */
  readonly what: string;
  /** The values before and now, for whoever reads the failure. */
  readonly detail?: string;
};

const oneOrMore = z.union([z.string().transform((one) => [one]), z.array(z.string()).min(1)]);
const rowSchema = z.strictObject({
  part: z.enum(PARTS),
  releases: oneOrMore,
  id: oneOrMore,
  what: oneOrMore,
  reason: z.string().min(1),
});
const acceptedSchema = z.union([
  rowSchema.extend({ changelog: z.string().min(1) }),
  rowSchema.extend({ openFault: z.literal(true) }),
]);

export type Accepted = z.infer<typeof acceptedSchema>;

export function acceptedDifferences(): Accepted[] {
  const text = readFileSync(join(import.meta.dirname, 'differences.yaml'), 'utf8');
  return z.array(acceptedSchema).parse(parse(text) ?? []);
}

/**
 * One line for each difference that no row accepts, and for each pattern of a row that matches none. `found` must hold all
 * differences of this part, from every release.
 */
export function complaints(part: Part, found: readonly Difference[], table = acceptedDifferences()): string[] {
  const rows = table.filter((row) => row.part === part);
  const unaccepted = found.filter((difference) => !rows.some((row) => accepts(row, difference))).map(describe);
  const outdated = rows.flatMap((row) =>
    (['releases', 'id', 'what'] as const).flatMap((key) =>
      row[key]
        .filter((pattern) => !found.some((difference) => accepts({ ...row, [key]: [pattern] }, difference)))
        .map((pattern) => `differences.yaml: "${pattern}" matches no difference any more (${row.reason})`),
    ),
  );
  return [...unaccepted, ...outdated];
}

/** A known fault lets the test pass, so each run says that it is still there. */
export function printOpenFaults(part: Part, found: readonly Difference[]): void {
  for (const row of acceptedDifferences().filter((row) => row.part === part && 'openFault' in row)) {
    const lines = found.filter((difference) => accepts(row, difference)).map(describe);
    console.warn([`OPEN FAULT: ${row.reason}`, ...lines].join('\n  '));
  }
}

const describe = ({ release, id, what, detail }: Difference): string =>
  `since ${release}, ${id}: ${what}${detail ? ` (${detail})` : ''}`;

function accepts(row: Accepted, { release, id, what }: Difference): boolean {
  return row.releases.includes(release) && matches(row.id, id) && matches(row.what, what);
}

function matches(patterns: readonly string[], text: string): boolean {
  const literal = (piece: string) => piece.replace(/[.+?^${}()|[\]\\]/g, '\\$&');
  return patterns.some((pattern) => new RegExp(`^${pattern.split('*').map(literal).join('.*')}$`, 's').test(text));
}
