import { expect, onTestFinished, test } from 'vitest';
import { openScreen } from '../../bin/generate/pictures/screen.ts';
import { type Capture, FAILOVER, openSite } from '../../bin/generate/pictures/site.ts';
import { APPROVAL_NEEDED, BACKUP_FAILED, MONITORING_STARTED, QUORUM_OK } from '../../src/core/text/common-words.ts';
import { CHROMIUM } from './chromium.ts';

const PLATFORMS = ['slack', 'discord'] as const;
/** Each line has words of its answer, so that a short refusal cannot pass in its place. */
const LINES = [
  ['help', 'What you can do'],
  ['quorum', QUORUM_OK],
  ['list', 'CT 117 wiki'],
  ['node drain ovh1', 'To ovh'],
  ['backup list', 'at most'],
  ['show wiki', 'In Proxmox'],
  ['file versions nutrition /etc/nginx/nginx.conf', 'older 2'],
  ['ct create robotoff', APPROVAL_NEEDED],
  ['ssh grant @nina wiki github:nina sudo:yes', APPROVAL_NEEDED],
  ['reboot wiki reason:"kernel settings changed"', APPROVAL_NEEDED],
] as const;
const ALERTS = [
  ['guest-lock', new RegExp(BACKUP_FAILED)],
  ['ovh2', FAILOVER],
] as const;

test.skipIf(!CHROMIUM)(
  'at a width of 390 px, the commonest cards reach their buttons within 700 px on Slack and Discord',
  async () => {
    const screen = await openScreen(390);
    onTestFinished(() => screen.close());
    const site = await openSite({ speed: 10 });
    onTestFinished(() => site.close());
    const expectToFit = async (what: string, capture: Capture) => {
      const { reach, overflow } = await screen.draw(capture);
      expect.soft(reach, `${what} on ${capture.platform}`).toBeGreaterThan(60);
      expect.soft(reach, `${what} on ${capture.platform}: ${JSON.stringify(capture.payload)}`).toBeLessThanOrEqual(700);
      expect.soft(overflow, `${what} on ${capture.platform} is cut off`).toBe(0);
    };

    await site.alert('slack', new RegExp(MONITORING_STARTED));
    for (const [line, words] of LINES)
      for (const platform of PLATFORMS) {
        const answer = await site.answerTo(platform, line);
        expect.soft(JSON.stringify(answer.payload), line).toContain(words);
        await expectToFit(line, answer);
      }
    for (const [id, alert] of ALERTS) {
      await site.turnOff(id);
      for (const platform of PLATFORMS) await expectToFit(alert.source, await site.alert(platform, alert));
    }
  },
  300_000,
);
