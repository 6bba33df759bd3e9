import { readdirSync, readFileSync, writeFileSync } from 'node:fs';

/**
 * `npm run docs` writes handlers/index.ts first: it lists what the folders hold. `ct create` is `ct/create.ts`, a command
 * without a verb stands at the top, schedules have a folder of their own, and `parts/` and `checks/` hold no commands.
 */
const folder = new URL('../../handlers/', import.meta.url);
const file = new URL('index.ts', folder);
const NO_COMMANDS = ['aliases.ts', 'index.ts'];

interface Found {
  readonly path: string;
  readonly constant: string;
}

function found(): readonly Found[] {
  return readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .filter((path) => path.endsWith('.ts') && !/(^|\/)parts\/|^checks\//.test(path) && !NO_COMMANDS.includes(path))
    .sort()
    .map((path) => {
      const [, constant] = /^export const (\w+) = /m.exec(readFileSync(new URL(path, folder), 'utf8')) ?? [];
      if (constant === undefined) throw new Error(`handlers/${path} exports no command`);
      return { path, constant };
    });
}

/** As the formatter would write it. */
function list(name: string, type: string, constants: readonly string[]): string {
  const line = `export const ${name}: readonly ${type}[] = [${constants.join(', ')}];`;
  if (line.length <= 120) return line;
  return `export const ${name}: readonly ${type}[] = [\n${constants.map((constant) => `  ${constant},\n`).join('')}];`;
}

export function commandIndex(): string {
  const all = found();
  const isSchedule = ({ path }: Found) => path.startsWith('schedules/');
  const constants = (wanted: boolean) =>
    all.filter((one) => isSchedule(one) === wanted).map(({ constant }) => constant);
  return [
    "import type { Command } from '../src/core/command.ts';",
    "import type { Schedule } from '../src/core/schedule.ts';",
    ...all.map(({ path, constant }) => `import { ${constant} } from './${path}';`),
    '',
    '// Written by `npm run docs` from the files beside it.',
    '',
    '/** Everything that can be asked of the bot, sorted by name. */',
    list('commands', 'Command', constants(false)),
    '',
    '/** Everything that is done on a schedule, sorted by name. */',
    list('automations', 'Schedule', constants(true)),
    '',
  ].join('\n');
}

if (import.meta.main) writeFileSync(file, commandIndex());
