// Writes `handlers/index.ts`, the list of all commands and schedules, from the files in `handlers/`.
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

const HANDLERS = join(import.meta.dirname, '../../handlers');

/** These hold what commands share, and no command. So does every subfolder of a noun's folder. */
const SHARED = ['index.ts', 'shell-habits.ts', 'cards', 'checks', 'guest', 'operations', 'options', 'vocabulary'];

/** The formatter's limit, from biome.json. */
const LINE_WIDTH = 120;

interface Handler {
  /** The file below `handlers/`, such as `ct/create.ts`. */
  readonly path: string;
  /** The first constant that the file exports. */
  readonly exportName: string;
}

/** `ct create` is `ct/create.ts`, a command without a verb stands at the top, and schedules are in `schedules/`. */
function handlerPaths(): readonly string[] {
  const paths: string[] = [];
  for (const entry of readdirSync(HANDLERS, { withFileTypes: true })) {
    if (SHARED.includes(entry.name)) continue;
    if (entry.isDirectory()) {
      for (const name of readdirSync(join(HANDLERS, entry.name))) paths.push(`${entry.name}/${name}`);
    } else {
      paths.push(entry.name);
    }
  }
  return paths.filter((path) => path.endsWith('.ts')).sort();
}

function readHandler(path: string): Handler {
  const source = readFileSync(join(HANDLERS, path), 'utf8');
  const exportName = /^export const (\w+) = /m.exec(source)?.[1];
  if (exportName === undefined) throw new Error(`handlers/${path} exports no command`);
  return { path, exportName };
}

/** The list is laid out as the formatter would write it. */
function declareList(name: string, type: string, handlers: readonly Handler[]): string {
  const declaration = `export const ${name}: readonly ${type}[] =`;
  const names = handlers.map(({ exportName }) => exportName);
  const oneLine = `${declaration} [${names.join(', ')}];`;
  if (oneLine.length <= LINE_WIDTH) return oneLine;
  return [`${declaration} [`, ...names.map((exportName) => `  ${exportName},`), '];'].join('\n');
}

const isSchedule = ({ path }: Handler): boolean => path.startsWith('schedules/');

/** The text that `handlers/index.ts` must have. */
export function commandIndex(): string {
  const handlers = handlerPaths().map(readHandler);
  const commands = handlers.filter((handler) => !isSchedule(handler));
  const schedules = handlers.filter(isSchedule);
  return [
    "import type { Command } from '../src/core/commands/command.ts';",
    "import type { Schedule } from '../src/core/commands/schedule.ts';",
    ...handlers.map(({ path, exportName }) => `import { ${exportName} } from './${path}';`),
    '',
    '// Written by `npm run generate` from the files beside it.',
    '',
    '/** Everything that can be asked of the bot, sorted by name. */',
    declareList('commands', 'Command', commands),
    '',
    '/** Everything that is done on a schedule, sorted by name. */',
    declareList('schedules', 'Schedule', schedules),
    '',
  ].join('\n');
}

if (import.meta.main) writeFileSync(join(HANDLERS, 'index.ts'), commandIndex());
