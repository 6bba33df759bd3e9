// Takes the pictures of the manual from the demo: `npm run pictures`. It needs Debian's chromium.
// A picture that follows a line to type shows the card that this very line brings, so the two cannot drift apart.
import { globSync, mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { chromium, type Locator, type Page } from 'playwright-core';
import { startDemo } from '../../src/cli/demo.ts';

const root = join(import.meta.dirname, '../..');
const { values } = parseArgs({
  options: {
    width: { type: 'string', default: '640' },
    to: { type: 'string', default: join(root, 'docs/pictures') },
  },
});

/** HA needs about two minutes for a failover, and the demo does not hurry it. */
const PATIENCE_MS = 300_000;
const LINE_AND_PICTURE = /^ *\/pve (.+)\n *```\n\n *!\[.*\]\((?:docs\/)?pictures\/([\w-]+)\.png\)/gm;

/** Returns the line to type for each picture that follows one. */
function linesOfTheManual(): Map<string, string> {
  const pages = globSync(['README.md', 'docs/*.md'], { cwd: root }).sort();
  const found = pages.flatMap((page) => [...readFileSync(join(root, page), 'utf8').matchAll(LINE_AND_PICTURE)]);
  // `recover` refuses the words of its own example, so that nobody pastes them without having looked at the node.
  const inOwnWords = (line: string) => line.replace(/seen:".*"/, 'seen:"I have switched it off myself"');
  return new Map(found.map(([, line = '', name = '']) => [name, inOwnWords(line)]));
}

async function save(card: Locator, name: string): Promise<void> {
  await card.screenshot({ path: join(values.to, `${name}.png`), animations: 'disabled' });
  process.stdout.write(`${name}: ${await card.locator('h3 > span').last().innerText()}\n`);
}

/** Types the line, saves the answer, and takes the request back, so that it stands in the way of no later one. */
async function saveAnswer(page: Page, name: string, line: string): Promise<void> {
  await page.locator('#line').fill(line);
  await page.locator('#composer .send').click();
  const typed = page.locator('#messages > [data-kind=said]', { hasText: line }).last();
  const answers = typed.locator('xpath=following-sibling::li').locator('.card');
  const card = answers.filter({ hasNot: page.locator('h3', { hasText: 'Waiting for' }) }).first();
  await card.waitFor();
  await page.waitForFunction('[...document.images].every((image) => image.complete)');
  await save(card, name);
  const cancel = card.locator('.action', { hasText: 'Cancel request' });
  if ((await cancel.count()) === 0) return;
  await cancel.click();
  await cancel.waitFor({ state: 'detached' });
}

async function takePictures(page: Page): Promise<void> {
  const alert = (text: string | RegExp) => page.locator('#messages > li > .body > .card', { hasText: text }).first();
  const flip = (id: string) => page.locator(`[data-switch=${id}]`).dispatchEvent('click');
  const lines = linesOfTheManual();
  const afterTrouble = ['alert-list', 'task-list', 'recover'];
  const saveAnswers = async (names: readonly string[]) => {
    for (const [name, line] of lines) if (names.includes(name)) await saveAnswer(page, name, line);
  };

  await alert('Monitoring started').waitFor();
  await saveAnswers([...lines.keys()].filter((name) => !afterTrouble.includes(name)));

  await flip('guest-lock');
  await save(alert('Backup FAILED'), 'backup-failed');
  await saveAnswers(['alert-list', 'task-list']);

  await flip('ovh2');
  await save(alert('Node UNREACHABLE'), 'node-unreachable');
  await save(alert(/Failover from ovh2.*runs on.*do not start or reconnect ovh2/s), 'failover');
  await saveAnswers(['recover']);
}

mkdirSync(values.to, { recursive: true });
const demo = await startDemo();
const browser = await chromium.launch({
  executablePath: '/usr/bin/chromium',
  args: ['--no-sandbox', '--disable-gpu', '--disable-quic', '--no-first-run', '--disable-background-networking'],
});
try {
  // The window is high enough for any card, since the list of messages would cut off what it has to scroll.
  const page = await browser.newPage({ viewport: { width: Number(values.width), height: 1800 }, colorScheme: 'light' });
  page.setDefaultTimeout(PATIENCE_MS);
  await page.goto(demo.url);
  await takePictures(page);
} finally {
  await browser.close();
  await demo.stop();
}
