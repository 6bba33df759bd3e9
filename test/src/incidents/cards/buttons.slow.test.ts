import { expect, test } from 'vitest';
import { OPS } from '../../../support/fakes/bot-world.ts';
import { finishRun, letTimePass, openSmallSite, type Platform } from '../../../support/fakes/small-site.ts';
import { visibleText as drawnOnDiscord } from '../../../support/platforms/discord-text.ts';
import { visibleText as drawnOnSlack } from '../../../support/platforms/slack-text.ts';
import { IS_FULL_RUN } from '../../../support/setup/extent.ts';

test.each<Platform>(IS_FULL_RUN ? ['Slack', 'Discord'] : ['Discord'])(
  'on %s, the card of an outage shows its next step, and has the ways to be left alone behind Details',
  async (platform) => {
    const { world, discord, alice } = await openSmallSite('two-nodes', platform);
    const drawn = async (words: string) =>
      discord ? drawnOnDiscord(await discord.shows('ops', words)) : drawnOnSlack(await world.slack.shows(OPS, words));
    await world.simulator.unplug('pve2');
    await letTimePass(world, 3);
    // The node may be a standby.
    expect(await drawn('NO quorum')).toContain('[Show quorum] [Acknowledge] [This is expected…] [Details]');

    world.simulator.world.expect(1);
    await letTimePass(world, 3);
    expect(await drawn('elsewhere…]')).toContain('elsewhere…] [Acknowledge] [Details]');
    await alice.clicks('Details', 'elsewhere…]');
    await alice.reads('Details · ', '[Snooze 1 h…] [Snooze until morning…] [This is expected…]');
    await alice.fills('Snooze until morning…', { reason: 'the technician comes at eight' });
    await alice.reads('UNREACHABLE: pve2', 'Snoozed by alice until');
    await alice.fills('This is expected…', { reason: 'its mainboard is on order' });
    await alice.runsIt();
    await finishRun(world);
    await alice.reads('UNREACHABLE: pve2', 'its mainboard is on order');
  },
);
