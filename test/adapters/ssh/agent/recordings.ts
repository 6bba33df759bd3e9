import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

/** What the node program was asked on the real node of test/system/emulated-node, what it ran and read there, and what it answered. */

export const RECORDINGS = join(import.meta.dirname, '../../../fixtures/recordings/node/calls');

// biome-ignore lint/suspicious/noExplicitAny: the answer's shape is what the tests are about
type Loose = any;

export interface Request {
  readonly verb: string;
  readonly mode: string;
  readonly args: Loose;
}

export interface Answer {
  readonly ok: boolean;
  readonly result?: Loose;
  readonly error?: { readonly kind: string; readonly what: string; readonly why: string; readonly next: string };
}

/** Texts are bytes. What is empty or false is left out, and `code` is null where the program did not end by itself. */
export interface Ran {
  readonly name: string;
  readonly args: readonly string[];
  readonly code: number | null;
  readonly out?: string;
  readonly err?: string;
  readonly late?: 1;
  readonly cut?: 1;
}

export interface Recording {
  readonly request: Request;
  readonly answer: Answer;
  readonly node: string;
  /** Epoch seconds. */
  readonly now: number;
  /** Programs that the node does not have. */
  readonly missing: readonly string[];
  readonly programs: readonly Ran[];
  readonly files: Readonly<Record<string, string>>;
  readonly folders: Readonly<Record<string, readonly string[]>>;
  /** Every data set and snapshot just before `zfs` was first run: lines with tabs, of which the first names the columns. */
  readonly zfs?: readonly string[];
}

/** Such as `bonds/leg-down`. */
export const recordingNames = (): string[] =>
  readdirSync(RECORDINGS, { recursive: true, encoding: 'utf8' })
    .filter((path) => path.endsWith('.json'))
    .map((path) => path.slice(0, -'.json'.length))
    .sort();

export const recording = (name: string): Recording =>
  JSON.parse(readFileSync(join(RECORDINGS, `${name}.json`), 'utf8'));

/** The result or the error; of `system.facts` the answer to its one question. */
export function gist({ result, error }: Answer): Loose {
  return result?.answers ? Object.values(result.answers)[0] : (result ?? error);
}

/** The data sets and snapshots of a recording, each by the names of its properties. */
export function zfsRows({ zfs = [] }: Recording): Record<string, string>[] {
  const [columns = [], ...rows] = zfs.map((line) => line.split('\t'));
  return rows.map((cells) => Object.fromEntries(columns.map((column, at) => [column, cells[at]!])));
}

/** The verb of a request, and the questions that it asks. */
export const subjectsOf = ({ verb, args }: Request): string[] =>
  verb === 'system.facts' ? [verb, ...Object.keys(args.ask)] : [verb];
