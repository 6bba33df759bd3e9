// Writes the parts of the manual that repeat what the code says. A part stands between `<!-- name -->` and
// `<!-- /name -->`. test/integration/manual/pages.test.ts fails when one differs.

import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { schedules } from '../../handlers/index.ts';
import { PLAN_DANGER_CODES } from '../../src/core/plans/danger-codes.ts';
import { alertKindTables } from './alert-kinds/index.ts';
import { commandsPage, goalsTable } from './manual-commands.ts';
import { rightsTables } from './manual-rights.ts';
import { settingsTable } from './manual-settings.ts';
import { markdownTable } from './markdown-table.ts';

const root = join(import.meta.dirname, '../..');
const read = (file: string): string => readFileSync(join(root, file), 'utf8');

/** bascule.example.yaml up to its line of dashes, without comments: a config that only monitors, and starts as it is. */
export function monitoringOnlyConfig(): string {
  const firstPart = read('bascule.example.yaml').replace(/^# -{10,}$[\s\S]*/m, '');
  const settings = firstPart.split('\n').filter((line) => line.trim() !== '' && !line.trimStart().startsWith('#'));
  return `${settings.join('\n')}\n`;
}

/** The bot's own schedules, as they run unless the config gives another pattern or budget. */
function schedulesTable(): string {
  const rows = schedules.map(({ name, summary, schedule, budget }) => [
    `\`${name}\``,
    summary,
    `${describeCron(schedule)} (\`${schedule}\`)`,
    String(budget),
  ]);
  return markdownTable(['Schedule', 'What it does', 'When', 'Requests a day'], rows);
}

/** Codes that no plan has any more are only named, below the table. */
function dangersTable(): string {
  const all = Object.entries(PLAN_DANGER_CODES).map(
    ([code, [rank, meaning]]) => [`\`${code}\``, rank, meaning] as const,
  );
  const { current = [], retired = [] } = Object.groupBy(all, ([, , meaning]) =>
    meaning.startsWith('No new plan has it.') ? 'retired' : 'current',
  );
  const names = retired.map(([code]) => code).join(', ');
  return `${markdownTable(['Code', 'Rank', 'Meaning'], current)}\n\nPolicies may also name ${names}, which no new plan has.`;
}

const WEEKDAYS: Readonly<Record<string, string>> = { 1: 'Monday' };

/** This knows only the kinds of pattern that the bot's own schedules have. */
function describeCron(pattern: string): string {
  const [minute = '', hour = '', , , weekday = '*'] = pattern.split(' ');
  const step = /^\*\/(\d+)$/.exec(minute)?.[1];
  if (step) return `every ${step} min`;
  if (minute === '*') return 'every minute';
  if (hour === '*') return `every hour, at minute ${minute}`;
  return `every ${WEEKDAYS[weekday] ?? 'day'} at ${hour.padStart(2, '0')}:${minute.padStart(2, '0')}`;
}

function fillParts(file: string, parts: Readonly<Record<string, string>>): string {
  let text = read(file);
  for (const [name, content] of Object.entries(parts)) {
    const opening = `<!-- ${name} -->\n`;
    const closing = `\n<!-- /${name} -->`;
    const start = text.indexOf(opening);
    const end = text.indexOf(closing);
    if (start < 0 || end < start) throw new Error(`${file} has no ${opening.trim()} … ${closing.trim()}`);
    text = text.slice(0, start + opening.length) + content + text.slice(end);
  }
  return text;
}

/** For each page with generated parts, a function that gives the whole text that it must have. */
export const generatedPages: Readonly<Record<string, () => string>> = {
  'docs/reference/install-and-remove.md': () =>
    fillParts('docs/reference/install-and-remove.md', { 'watch-only': `\`\`\`yaml\n${monitoringOnlyConfig()}\`\`\`` }),
  'docs/reference/rights.md': () => fillParts('docs/reference/rights.md', rightsTables()),
  'docs/reference/commands.md': () =>
    fillParts('docs/reference/commands.md', { goals: goalsTable(), commands: commandsPage() }),
  'docs/reference/settings.md': () =>
    fillParts('docs/reference/settings.md', { settings: settingsTable(), schedules: schedulesTable() }),
  'docs/reference/dangers.md': () => fillParts('docs/reference/dangers.md', { codes: dangersTable() }),
  'docs/reference/alerts.md': () => fillParts('docs/reference/alerts.md', { kinds: alertKindTables() }),
};

if (import.meta.main) {
  for (const [file, generate] of Object.entries(generatedPages)) {
    const text = generate();
    const hasChanged = text !== read(file);
    if (hasChanged) writeFileSync(join(root, file), text);
    process.stdout.write(`${file}: ${hasChanged ? 'written' : 'as it was'}\n`);
  }
}
