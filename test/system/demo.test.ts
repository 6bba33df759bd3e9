import { type ChildProcess, spawn } from 'node:child_process';
import { join } from 'node:path';
import { type Browser, type BrowserContextOptions, chromium, type Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import {
  APPROVAL_NEEDED,
  BACKUP_FAILED,
  CAN_APPROVE_UNTIL,
  CANCEL_REQUEST,
  MONITORING_STARTED,
  NOT_ALLOWED,
  QUORUM_OK,
  RUN_IT,
} from '../../src/core/text/common-words.ts';
import { root } from '../integration/manual/pages.ts';
import { everyNth } from '../support/setup/extent.ts';
import { useRealTime } from '../support/setup/time.ts';
import { CHROMIUM, FLAGS } from './chromium.ts';
import { until } from './crash-world.ts';

// The page tells times by the clock of the browser.
useRealTime();

/** The newcomer's walk: `npm start`, a browser, and nothing else. */
const PROBES = join(import.meta.dirname, 'browser-probes.js');
const DESKTOP = { viewport: { width: 1280, height: 800 } };
const PHONE = { viewport: { width: 390, height: 844 }, hasTouch: true, isMobile: true };
/** A switch, the title of its alert, what that means, and its line in `system list`. */
const BREAKS = [
  ['bond-leg', 'Bond leg DOWN: eno2 of bond0 on ovh1', 'Traffic still flows', 'Network: Bond leg down'],
  ['ceph-disk', 'disk FULL', 'Guests hang when they write', 'Ceph: disk full'],
  ['tunnel', 'Strasbourg cannot reach Roubaix', 'Nothing that uses the VPN', 'VPN: split'],
  ['share', 'Share “backups” HANGS', 'Backups at risk: 101 proxy', 'Shares: 1 of 1 hangs'],
] as const;

describe.skipIf(!CHROMIUM)('the demo', () => {
  let browser: Browser;
  let npm: ChildProcess;
  let printed: string[];
  let url: string;
  /** What no page may ever do: break its policy, fail in a script, open a box, ask another server. */
  let wrong: string[];
  let windows: Page[];

  beforeAll(async () => {
    browser = await chromium.launch({ executablePath: CHROMIUM ?? '', args: FLAGS });
  });
  afterAll(() => browser?.close());
  beforeEach(async () => {
    [wrong, windows, printed] = [[], [], []];
    // A group of its own, so that the bot ends with npm.
    npm = spawn('npm', ['start'], { cwd: root, stdio: ['ignore', 'pipe', 'pipe'], detached: true });
    let text = '';
    for (const stream of [npm.stdout!, npm.stderr!]) {
      stream.setEncoding('utf8').on('data', (more: string) => {
        text += more;
        // npm's own banner, and what it has to say about the machine's npm settings, are not ours.
        printed = text.split('\n').filter((line) => line.trim() !== '' && !/^(> |npm (warn|notice))/.test(line));
      });
    }
    url = await until(
      'npm start prints an address',
      () => /http:\/\/127\.0\.0\.1:\d+\/\?key=\S+(?=\s)/.exec(text)?.[0],
    );
  });
  afterEach(async () => {
    for (const page of windows) await page.context().close();
    const ended = new Promise((done) => npm.once('close', done));
    if (npm.exitCode === null) {
      process.kill(-npm.pid!, 'SIGTERM');
      await ended;
    }
    expect(printed, 'the address, a shell, what comes next, and no complaint').toEqual([
      expect.stringMatching(/^Bascule demo: http/),
      expect.stringMatching(/^A shell on one of its nodes: bash --rcfile /),
      expect.stringMatching(/^For your own cluster: .* init$/),
    ]);
    expect(wrong).toEqual([]);
  });

  async function open(options: BrowserContextOptions = DESKTOP): Promise<Page> {
    const page = await (await browser.newContext(options)).newPage();
    windows.push(page);
    page.on('pageerror', (error) => wrong.push(`script: ${error.message}`));
    page.on('console', (line) => line.type() === 'error' && wrong.push(`console: ${line.text()}`));
    page.on('dialog', (dialog) => {
      wrong.push(`a box opened: ${dialog.message()}`);
      void dialog.dismiss();
    });
    page.on('request', (request) => {
      if (!request.url().startsWith(new URL(url).origin)) wrong.push(`asked ${request.url()}`);
    });
    await page.addInitScript({ path: PROBES });
    await page.goto(url);
    await page.locator('#link[data-state=open]').waitFor({ state: 'attached' });
    return page;
  }

  const say = async (page: Page, text: string) => {
    await page.locator('#line').fill(text);
    await page.keyboard.press('Enter');
  };
  const card = (page: Page, ...parts: string[]) =>
    parts.reduce((found, hasText) => found.filter({ hasText }), page.locator('.card:visible')).last();
  const shows = async (page: Page, ...parts: string[]) => {
    await card(page, ...parts).waitFor();
    return (await card(page, ...parts).innerText()).replaceAll('\n', ' ');
  };
  const become = (page: Page, name: string) => page.locator('#people label', { hasText: name }).click();
  const press = (page: Page, holds: string, label: string) =>
    card(page, holds).locator('.action', { hasText: label }).click();
  const sideways = (page: Page) =>
    page.evaluate(() => (globalThis as unknown as { probes: { overflow(): number } }).probes.overflow());

  test('a newcomer creates a container, approves it as somebody else, pulls a plug and sees who is missing', async () => {
    const page = await open();
    expect(await page.locator('#people label').allInnerTexts()).toHaveLength(5);

    await say(page, 'ct create hostname:hello node:ovh1');
    const plan = await shows(page, 'create CT 100 hello on ovh1', 'Approve');
    for (const told of ['10.1.0.100', 'is replicated to ovh3 every 5 min', `. Oscar or Nina ${CAN_APPROVE_UNTIL}`])
      expect(plan).toContain(told);
    await press(page, 'create CT 100', 'Details');
    const details = await shows(page, 'Details · ', 'create CT 100');
    for (const told of ['10.1.0.100/24', 'unprivileged', 'local-zfs']) expect(details).toContain(told);

    await press(page, CANCEL_REQUEST, 'Approve');
    await shows(page, 'someone else has to approve it');

    await become(page, 'Vera');
    await press(page, CANCEL_REQUEST, 'Approve');
    await shows(page, NOT_ALLOWED, 'You are a viewer');

    await become(page, 'Oscar');
    await press(page, CANCEL_REQUEST, 'Approve');
    await page.locator('.card:visible progress, .card:visible [role=progressbar]').first().waitFor();
    const result = await shows(page, 'CT 100 hello runs on ovh1');
    expect(result).toContain('asked by Alice');
    expect(result).toContain('approved by Oscar');
    expect(await page.locator('.action:visible', { hasText: 'Approve' }).count()).toBe(0);

    await say(page, 'ct list');
    await shows(page, 'hello', 'running');

    await say(page, 'quorum');
    expect(await shows(page, QUORUM_OK)).toContain('can lose 1 more node');

    await page.getByRole('switch', { name: /^ovh2/ }).click();
    await page.locator('[data-switch=ovh2][aria-checked=false]').waitFor();
    await say(page, 'quorum');
    const cut = await shows(page, '3 of 4 votes');
    expect(cut).toMatch(/Offline or cut off: ovh2\./);
    expect(cut).toMatch(/can lose NO more nodes/);

    await page.getByRole('switch', { name: /^ovh3/ }).click();
    await page.locator('[data-switch=ovh3][aria-checked=false]').waitFor();
    await say(page, 'quorum');
    expect(await shows(page, 'NO quorum')).toMatch(/Offline or cut off: ovh2, ovh3\./);
    await say(page, 'ct start 115');
    await shows(page, 'CT 115', 'was not started');
  });

  test('the guide alone leads through it', async () => {
    const page = await open();
    const steps = page.locator('#guide button');
    const choose = (title: string) => steps.filter({ hasText: title }).click();
    const isDone = (title: string) =>
      page.locator('#guide li[data-state=done]', { hasText: title }).waitFor({ timeout: 90_000 });
    const askAndApprove = async (ask: string, plan: string, approve: string) => {
      await choose(ask);
      await card(page, APPROVAL_NEEDED, plan).locator('.action', { hasText: 'Approve' }).waitFor();
      await choose(approve);
      await isDone(approve);
    };
    await expect.poll(() => steps.count()).toBe(31);
    expect(await steps.nth(1).getAttribute('aria-label')).toContain('Switch to Oscar');
    await askAndApprove('Ask for a container', 'create CT 100', 'Approve the container');
    await shows(page, 'CT 100 hello runs on ovh1');
    await askAndApprove('Ask for access', '117 wiki', 'Approve the access');
    await shows(page, 'ssh -J bascule-jump@');
    await choose('Replicate off-query');
    await press(page, RUN_IT, RUN_IT);
    await isDone('Replicate off-query');
    await choose('See how many nodes');
    await shows(page, QUORUM_OK);
    await choose('Find its older versions');
    await shows(page, 'older 2');
    await askAndApprove('Ask to put one back', 'nginx.conf', 'Approve the restore');
    await shows(page, 'Replaced: /etc/nginx/nginx.conf');
    await choose('Lock container');
    await shows(page, `${BACKUP_FAILED}: 117 wiki`);
    await choose('Unlock it');
    await page.locator('[data-switch=guest-lock][aria-checked=true]').waitFor();
    await page.locator('.action:visible', { hasText: 'Retry 117' }).waitFor({ timeout: 90_000 });
    await choose('Press Retry');
    await press(page, 'back up CT 117', RUN_IT);
    await shows(page, 'Resolved: 117 wiki is backed up again');
    await choose('Let a log fill');
    await shows(page, 'Disk FULL', 'Run prune-logs in 102');
    await askAndApprove('Press Run prune-logs', 'prune-logs', 'Approve the script');
    await askAndApprove('Ask to update', 'update node ovh4', 'Approve the update');
    await shows(page, 'Updated: ovh4');
    // The parts work in any order. The failover is begun last here, because HA takes two minutes.
    await choose('Turn off ovh2');
    await page.locator('[data-switch=ovh2][aria-checked=false]').waitFor();
    await expect.poll(() => page.locator('#guide li[data-state=done]').count()).toBe(18);
  });

  test('a bond leg, a Ceph disk, a tunnel and a share are each posted once with what it means, and resolved when fixed', async () => {
    const [page, phone] = [await open(), await open(PHONE)];
    page.setDefaultTimeout(90_000);
    await shows(page, MONITORING_STARTED);
    // What breaks before its first answer existed when monitoring started, and is no news.
    const listed = async () => {
      await say(phone, 'system list');
      return card(phone, 'Network: OK, 4 bonds', 'Ceph: OK').count();
    };
    await expect.poll(listed, { interval: 3000, timeout: 60_000 }).toBe(1);
    const alerts = page.locator('.card:visible', { hasText: /Alert \w+ · cluster demo/ });
    for (const [before, [id, title, means, line]] of everyNth(2, BREAKS).entries()) {
      await page.locator(`[data-switch=${id}][aria-checked=true]`).click();
      await shows(page, title, means, 'Acknowledge');
      await say(phone, 'system list');
      await shows(phone, 'NOT OK', line, 'SAN: OK');
      expect(await sideways(phone), id).toBe(0);
      await press(phone, line, `Show ${line.split(':')[0]}`);
      await shows(phone, means, ' checked ');
      expect(await sideways(phone), id).toBe(0);
      await page.locator(`[data-switch=${id}][aria-checked=false]`).click();
      await alerts.filter({ hasText: 'Resolved: ' }).nth(before).waitFor();
      expect(await alerts.count(), id).toBe(before + 1);
    }
  });

  test('on a phone everything is in reach and nothing sticks out to the side', async () => {
    const page = await open(PHONE);
    await say(page, 'ct create hostname:pocket node:ovh2');
    await shows(page, 'create CT 100 pocket', 'Approve');
    expect(await sideways(page)).toBe(0);
    await become(page, 'Nina');
    await card(page, 'create CT 100 pocket').locator('.action', { hasText: 'Approve' }).tap();
    await shows(page, 'CT 100 pocket runs on ovh2');
    for (const [line, shown] of [
      ['ct list', 'metabase'],
      ['node list', 'ovh4'],
      ['replication list', 'ovh2 → ovh3'],
      ['cluster status', 'ovh1'],
      ['help', 'What you can do, Nina'],
      ['whoami', 'You are Nina'],
      ['quorum', QUORUM_OK],
    ] as const) {
      await say(page, line);
      await shows(page, shown);
      expect(await sideways(page), line).toBe(0);
    }
    await page.locator('#panel-toggle').click();
    await page.getByRole('switch', { name: /^ovh4/ }).tap();
    await page.locator('[data-switch=ovh4][aria-checked=false]').waitFor();
    expect(await sideways(page)).toBe(0);
    await page.locator('#panel-close').click();
    await say(page, 'quorum');
    await shows(page, '3 of 4 votes', 'Offline or cut off: ovh4');
  });
});
