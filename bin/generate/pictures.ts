// Draws the pictures of the manual from what the bot sends to Slack and Discord: `npm run pictures`.
// A picture that follows a line to type shows the card that this very line brings, so the two cannot drift apart.

import { globSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { BACKUP_FAILED, MONITORING_STARTED, NODE_UNREACHABLE } from '../../src/core/text/common-words.ts';
import { openScreen } from './pictures/screen.ts';
import type { Capture, DrawnPlatform } from './pictures/site.ts';

const root = join(import.meta.dirname, '../..');
const CAPTURES = join(root, 'node_modules/.cache/pictures');
const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    width: { type: 'string', default: '640' },
    to: { type: 'string', default: join(root, 'docs/pictures') },
    redraw: { type: 'boolean', default: false },
  },
});

const PICTURE = /(?:^ *\/pve (.+)\n *```\n\n *)?!\[.*\]\((?:docs\/)?pictures\/([\w-]+)\.png\)/gm;

/** Returns the name of each picture, with the line to type if it follows one. */
function picturesOfTheManual(): Map<string, string | undefined> {
  const pictures = new Map<string, string | undefined>();
  // The manual leaves a gap for the proof of `recover`, so that nobody pastes it without having looked at the node.
  for (const page of globSync(['README.md', 'docs/*.md'], { cwd: root }).sort())
    for (const [, line, name = ''] of readFileSync(join(root, page), 'utf8').matchAll(PICTURE))
      pictures.set(name, line?.replace(/seen:".*"/, 'seen:"I have switched it off myself"') ?? pictures.get(name));
  return pictures;
}

/** `quorum-discord` is the picture `quorum`, on Discord. */
const subjectOf = (name: string) => name.replace(/-discord$/, '');
const platformOf = (name: string): DrawnPlatform => (subjectOf(name) === name ? 'slack' : 'discord');
const captureFile = (name: string) => join(CAPTURES, `${name}.json`);

const AFTER_BACKUP = ['backup-failed', 'alert-list', 'task-list'];
const AFTER_OUTAGE = ['node-unreachable', 'failover', 'recover'];

async function captureAll(names: readonly string[], lines: ReadonlyMap<string, string | undefined>): Promise<void> {
  const { FAILOVER, openSite } = await import('./pictures/site.ts');
  const alerts: Readonly<Record<string, RegExp>> = {
    'backup-failed': new RegExp(BACKUP_FAILED),
    'node-unreachable': new RegExp(NODE_UNREACHABLE),
    failover: FAILOVER,
  };
  const site = await openSite();
  const captureOne = (name: string): Promise<Capture> => {
    const alert = alerts[subjectOf(name)];
    if (alert) return site.alert(platformOf(name), alert);
    const line = lines.get(name) ?? lines.get(subjectOf(name));
    if (line === undefined) throw new Error(`The manual has no line to type for the picture ${name}`);
    return site.answerTo(platformOf(name), line);
  };
  const playScene = async (subjects: readonly string[], prepare?: () => Promise<unknown>) => {
    if (!names.some((name) => subjects.includes(subjectOf(name)))) return;
    await prepare?.();
    for (const subject of new Set(subjects)) {
      // Later pictures need the alert, even if its own picture is not wanted.
      if (alerts[subject]) await site.alert('slack', alerts[subject]);
      for (const name of names.filter((one) => subjectOf(one) === subject))
        writeFileSync(captureFile(name), JSON.stringify(await captureOne(name)));
    }
  };
  try {
    await site.alert('slack', new RegExp(MONITORING_STARTED));
    await playScene(['audit-show'], async () => {
      await site.carryOut('snapshot create wiki before-upgrade');
      await site.carryOut('reboot wiki');
      await site.answerTo('slack', 'shutdown wiki');
    });
    const staged = ['audit-show', ...AFTER_BACKUP, ...AFTER_OUTAGE];
    await playScene(names.map(subjectOf).filter((subject) => !staged.includes(subject)));
    await playScene(AFTER_BACKUP, () => site.turnOff('guest-lock'));
    await playScene(AFTER_OUTAGE, () => site.turnOff('ovh2'));
  } finally {
    await site.close();
  }
}

async function drawAll(names: readonly string[]): Promise<void> {
  const screen = await openScreen(Number(values.width));
  try {
    for (const name of names) {
      const { png, reach, overflow } = await screen.draw(JSON.parse(readFileSync(captureFile(name), 'utf8')));
      writeFileSync(join(values.to, `${name}.png`), png);
      process.stdout.write(`${name}: ${reach} px to its buttons${overflow > 0 ? `, ${overflow} px cut off` : ''}\n`);
      if (overflow > 0) process.exitCode = 1;
    }
  } finally {
    await screen.close();
  }
}

const pictures = picturesOfTheManual();
const wanted = positionals.length > 0 ? positionals : [...pictures.keys()];
for (const folder of [CAPTURES, values.to]) mkdirSync(folder, { recursive: true });
if (!values.redraw) await captureAll(wanted, pictures);
await drawAll(wanted);
