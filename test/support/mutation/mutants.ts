import { hash } from 'node:crypto';
import { importTool } from '../tools/install.ts';
import type { SourceFile, Span } from './scope.ts';

/** One mistake, as Stryker's instrumenter makes it. */
export interface Mutant extends Span {
  readonly id: string;
  readonly file: SourceFile;
  readonly line: number;
  readonly original: string;
  readonly replacement: string;
}

export interface Instrumented {
  /** The mutants within the scope. */
  readonly mutants: readonly Mutant[];
  /** By name, each file with all its mutants built in. `switch.ts` turns them on and off. */
  readonly code: ReadonlyMap<string, string>;
  /** By id, the file of each mutant that is built in. */
  readonly fileOf: ReadonlyMap<string, string>;
}

interface Position {
  readonly line: number;
  readonly column: number;
}

/** What we use of Stryker's instrumenter. */
interface Stryker {
  readonly Instrumenter: new (
    logger: object,
  ) => {
    instrument(
      files: readonly { name: string; content: string; mutate: boolean }[],
      options: object,
    ): Promise<{
      readonly files: readonly { name: string; content: string }[];
      readonly mutants: readonly {
        id: string;
        fileName: string;
        mutatorName: string;
        replacement: string;
        location: { start: Position; end: Position };
      }[];
    }>;
  };
}

const no = () => false;
const SILENT = {
  ...{ isTraceEnabled: no, isDebugEnabled: no, isInfoEnabled: no },
  ...{ isWarnEnabled: no, isErrorEnabled: no, isFatalEnabled: no },
  ...{ trace: no, debug: no, info: no, warn: console.warn, error: console.error, fatal: console.error },
};

/** Texts for people may change at any time, so no test has to hold them. Names such as 'remove-disk' have no space. */
const isWording = (literal: string): boolean => /\s/.test(literal) || literal.length === 2;

export async function instrument(sources: readonly SourceFile[]): Promise<Instrumented> {
  const { Instrumenter } = await importTool<Stryker>('@stryker-mutator/instrumenter');
  const result = await new Instrumenter(SILENT).instrument(
    sources.map(({ name, content }) => ({ name, content, mutate: true })),
    { plugins: null, excludedMutations: [], ignorers: [], noHeader: true },
  );
  const byFile = Map.groupBy(result.mutants, ({ fileName }) => fileName);
  const mutants = sources.flatMap((file) => {
    const lineStarts = [0, ...[...file.content.matchAll(/\n/g)].map(({ index }) => index + 1)];
    const offsetOf = ({ line, column }: Position) => (lineStarts[line] ?? 0) + column;
    return (byFile.get(file.name) ?? []).flatMap(({ id, location, mutatorName, replacement }) => {
      const [start, end] = [offsetOf(location.start), offsetOf(location.end)];
      const original = file.content.slice(start, end);
      if (!file.spans.some((span) => span.start <= start && end <= span.end)) return [];
      if (mutatorName === 'StringLiteral' && isWording(original)) return [];
      return [{ id, file, line: location.start.line + 1, start, end, original, replacement }];
    });
  });
  return {
    mutants,
    code: new Map(result.files.map(({ name, content }) => [name, content])),
    fileOf: new Map(result.mutants.map(({ id, fileName }) => [id, fileName])),
  };
}

/** Each mutant has the same chance. With one seed, a smaller sample is the beginning of a larger one. */
export function drawSample(mutants: readonly Mutant[], seed: string, size: number): Mutant[] {
  const lotOf = ({ file, start, end, replacement }: Mutant) =>
    hash('sha256', JSON.stringify([seed, file.name, start, end, replacement]));
  return mutants
    .map((mutant) => ({ mutant, lot: lotOf(mutant) }))
    .sort((a, b) => (a.lot < b.lot ? -1 : 1))
    .slice(0, size)
    .map(({ mutant }) => mutant);
}

function shorten(code: string): string {
  const line = code.replace(/\s+/g, ' ');
  return line.length > 100 ? `${line.slice(0, 99)}…` : line;
}

export const describeMutant = ({ file, line, original, replacement }: Mutant): string =>
  `${file.name}:${line}  ${shorten(original)}  →  ${shorten(replacement)}`;
