import { appendFileSync, existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

/** The files through which `main.ts` and the processes that run the tests talk to each other. */

export const FOLDER_VARIABLE = 'BASCULE_CONDITIONS';
const pathOf = (name: string) => join(process.env[FOLDER_VARIABLE]!, name);

/** The rewritten code, by the URL of its file. */
type Sources = Readonly<Record<string, string>>;

export const writeSources = (sources: Sources): void => writeFileSync(pathOf('sources'), JSON.stringify(sources));
export const readSources = (): Sources => JSON.parse(readFileSync(pathOf('sources'), 'utf8'));

/** The first three list mistakes, by what a test made of them. The last lists tests that fail without any mistake. */
export type List = 'caught' | 'missed' | 'not-repeated' | 'failing';

export const note = (list: List, entry: string): void => appendFileSync(pathOf(list), `${entry}\n`);

export function readNotes(list: List): Set<string> {
  return new Set(existsSync(pathOf(list)) ? readFileSync(pathOf(list), 'utf8').trimEnd().split('\n') : []);
}
