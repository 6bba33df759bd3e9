import { readFileSync, writeFileSync } from 'node:fs';
import { automations } from '../../handlers/index.ts';
import { failoverCard, kindsList } from './cards.ts';
import { commandsPage } from './commands-page.ts';
import { outlineText } from './outline.ts';
import { settingsTable } from './settings.ts';
import { table } from './table.ts';

/**
 * `npm run docs`: writes the parts of the manual that repeat what the code says. A part stands between `<!-- name -->`
 * and `<!-- /name -->`; test/docs/pages.test.ts fails when one differs.
 */
export const root = new URL('../..', import.meta.url).pathname;

const read = (file: string): string => readFileSync(`${root}${file}`, 'utf8');

/** The part of bascule.example.yaml up to the line of dashes: a watch-only config that starts as it stands. */
export function watchOnly(): string {
  const [first] = read('bascule.example.yaml').split(/^# -{10,}$/m);
  return `${first!
    .split('\n')
    .filter((line) => line.trim() !== '' && !line.trimStart().startsWith('#'))
    .join('\n')}\n`;
}

/** The bot's own schedules, as they run unless the config says another pattern or budget. */
function schedulesTable(): string {
  const rows = automations.map(({ name, summary, schedule, budget }) => [
    `\`${name}\``,
    summary,
    `${cronWords(schedule)} (\`${schedule}\`)`,
    String(budget),
  ]);
  return table(['Schedule', 'What it does', 'When', 'Requests a day'], rows);
}

const DAYS: Readonly<Record<string, string>> = { 1: 'Monday' };

/** The patterns that our own schedules have, as people say them. */
function cronWords(pattern: string): string {
  const [minute = '', hour = '', , , weekday = '*'] = pattern.split(' ');
  const step = /^\*\/(\d+)$/.exec(minute)?.[1];
  if (step) return `every ${step} min`;
  return hour === '*'
    ? `every hour, at minute ${minute}`
    : `every ${DAYS[weekday] ?? 'day'} at ${hour.padStart(2, '0')}:${minute.padStart(2, '0')}`;
}

/** The whole text of a file as it should be. */
export const documents: Readonly<Record<string, () => string>> = {
  'src/config/outline.json': outlineText,
  'docs/alerts.md': () => filled('docs/alerts.md', { kinds: kindsList() }),
  'docs/node-failure.md': () => filled('docs/node-failure.md', { card: failoverCard() }),
  'docs/getting-started.md': () =>
    filled('docs/getting-started.md', {
      'watch-only': `\`\`\`yaml\n${watchOnly()}\`\`\``,
      screen: `\`\`\`\n${read('test/golden/cli/init.txt')}\`\`\``,
    }),
  'docs/commands.md': () => filled('docs/commands.md', { commands: commandsPage() }),
  'docs/settings.md': () => filled('docs/settings.md', { settings: settingsTable() }),
  'docs/operations.md': () => filled('docs/operations.md', { schedules: schedulesTable() }),
};

function filled(file: string, parts: Readonly<Record<string, string>>): string {
  let text = read(file);
  for (const [name, content] of Object.entries(parts)) {
    const [open, close] = [`<!-- ${name} -->\n`, `\n<!-- /${name} -->`];
    const [from, to] = [text.indexOf(open), text.indexOf(close)];
    if (from < 0 || to < from) throw new Error(`${file} has no ${open.trim()} … ${close.trim()}`);
    text = `${text.slice(0, from + open.length)}${content}${text.slice(to)}`;
  }
  return text;
}

if (import.meta.main) {
  for (const [file, whole] of Object.entries(documents)) {
    const text = whole();
    const changed = text !== read(file);
    if (changed) writeFileSync(`${root}${file}`, text);
    process.stdout.write(`${file}: ${changed ? 'written' : 'as it was'}\n`);
  }
}
