// Draws captured messages in Chromium, with two renderers that imitate Slack and Discord.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { chromium } from 'playwright-core';
import { build } from 'rolldown';
import { CHROMIUM, FLAGS } from '../../../test/system/chromium.ts';
import type { Capture } from './site.ts';

const ICON = join(import.meta.dirname, '../../../adapters/web/page/icon.svg');
const BUTTONS = '.slack_blocks_to_jsx__actions button, discord-button';

/** Slack's font is Lato. It also stands in for that of Discord, which is not free. Both apps break overlong words. */
const STYLE = `
  body { margin: 0; overflow-wrap: anywhere; }
  body:has(.discord) { background: #36393e; }
  main.slack { padding: 12px; background: white; }
  ${['gg sans', 'Segoe UI']
    .map(
      (family) => `
        @font-face { font-family: '${family}'; src: local('Lato Regular'); }
        @font-face { font-family: '${family}'; src: local('Lato Bold'); font-weight: 600 900; }`,
    )
    .join('')}`;

export interface Drawing {
  readonly png: Buffer;
  /** Pixels from the top of the message to the lower edge of its first button, or to its end if it has none. */
  readonly reach: number;
  /** Pixels that stick out to the right. */
  readonly overflow: number;
}

export async function openScreen(width: number) {
  const { output } = await build({
    input: join(import.meta.dirname, 'page.js'),
    platform: 'browser',
    write: false,
    logLevel: 'silent',
    output: { format: 'iife' },
  });
  const logo = `data:image/svg+xml;base64,${readFileSync(ICON, 'base64')}`;
  const browser = await chromium.launch({ executablePath: CHROMIUM, args: FLAGS });
  const page = await browser.newPage({ viewport: { width, height: 1600 }, locale: 'en-GB', offline: true });
  await page.setContent('<!doctype html><body></body>');
  await page.addStyleTag({ path: fileURLToPath(import.meta.resolve('slack-blocks-to-jsx/dist/style.css')) });
  await page.addStyleTag({ content: STYLE });
  await page.addScriptTag({ content: output[0].code });
  return {
    async draw(capture: Capture): Promise<Drawing> {
      // The renderers tell times by the clock of the browser.
      await page.clock.setFixedTime(capture.at);
      await page.evaluate(`drawMessage(${JSON.stringify(capture)}, '${logo}')`);
      await page.locator('img').evaluateAll((images) => Promise.all(images.map((image) => image.decode())));
      // The renderer gives an image 300 px even where its embed has less room.
      for (const image of await page.locator('.discord-embed-image').all())
        await image.evaluate((drawn) => drawn.style.setProperty('width', '100%'));
      const message = page.locator('main');
      const png = await message.screenshot();
      const [target = message] = await page.locator(BUTTONS).all();
      return {
        png,
        reach: await target.evaluate((drawn) => Math.ceil(drawn.getBoundingClientRect().bottom)),
        overflow: await message.evaluate((drawn) => drawn.scrollWidth - drawn.clientWidth),
      };
    },
    close: () => browser.close(),
  };
}
