// Runs the demo's bot against the stand-ins for Slack and Discord, and collects the messages that they receive.

import { createDiscord } from '../../../adapters/discord/index.ts';
import { openPictures } from '../../../adapters/pictures/index.ts';
import { createSlack } from '../../../adapters/slack/index.ts';
import { translateShellHabit } from '../../../handlers/shell-habits.ts';
import { type DemoOptions, startDemo } from '../../../src/cli/demo.ts';
import { demoPanel } from '../../../src/cli/demo-panel.ts';
import { commandRegistryFor } from '../../../src/cli/setup/registry.ts';
import { parseCommandText } from '../../../src/commands/parse.ts';
import type { DrawPicture } from '../../../src/core/chat/picture.ts';
import { CANCEL_REQUEST, RUN_IT } from '../../../src/core/text/common-words.ts';
import { UNLIMITED } from '../../../test/support/fakes/no-rate-limits.ts';
import { type FakeDiscord, startDiscord } from '../../../test/support/platforms/discord.ts';
import { type FakeSlack, startSlack } from '../../../test/support/platforms/slack.ts';

export type DrawnPlatform = 'slack' | 'discord';

/** All that is needed to draw one message, as plain JSON. */
export interface Capture {
  readonly platform: DrawnPlatform;
  readonly at: number;
  readonly payload: object;
  /** The names of people by their ids, for mentions. */
  readonly names: Readonly<Record<string, string>>;
  /** The chart of the card, as a data URL. */
  readonly image?: string;
}

interface SeenMessage {
  readonly id: string;
  readonly text: string;
  readonly payload: object;
  press(person: string, label: string): void;
}

/** The channel as Alice sees it, without its threads. */
interface Channel {
  type(line: string): void;
  messages(): readonly SeenMessage[];
}

const PEOPLE = ['Alice', 'Oscar', 'Nina', 'Vera'];
const SLACK_CHANNEL = 'C000OPS';
/** HA needs about two minutes for a failover. */
const PATIENCE_MS = 300_000;
/** On Discord, a private note that the bot waits leaves the second text in the channel for a moment. */
const WAITING_NOTE = /^.*(?:Waiting for .*…|Answered privately)$/m;

const slackId = (person: string) => `U0000${person.toUpperCase()}`;

function slackChannel(slack: FakeSlack): Channel {
  const user = (name: string) => slack.user(slackId(name), { name });
  return {
    type: (line) => void user('alice').says(`/pve ${line}`, { channel: SLACK_CHANNEL }),
    messages: () =>
      slack
        .messages(SLACK_CHANNEL, { as: slackId('alice') })
        .filter(({ threadTs, blocks }) => threadTs === undefined && blocks.length > 0)
        .map((message) => ({
          id: message.ts,
          text: slack.visibleText(message),
          payload: { blocks: message.blocks },
          press: (person, label) => void user(person).clicks(message, label),
        })),
  };
}

function discordChannel(discord: FakeDiscord): Channel {
  const registry = commandRegistryFor({ clusters: {} });
  return {
    type(line) {
      const { command, options } = parseCommandText(line, registry, translateShellHabit, '/');
      discord.user('alice').uses(command.name, options);
    },
    messages: () =>
      discord
        .messages(discord.channel(), { as: discord.user('alice').id })
        .filter(({ embeds }) => embeds.length > 0)
        .map((message) => ({
          id: message.id,
          text: discord.visibleText(message),
          payload: { content: message.content, embeds: message.embeds, components: message.components },
          press: (person, label) => void discord.user(person).clicks(message, label),
        })),
  };
}

function connectChats(slack: FakeSlack, discord: FakeDiscord, draw: DrawPicture): DemoOptions['otherChats'] {
  const log = (event: { readonly level: string; readonly says: string }) => {
    if (event.level === 'error') process.stderr.write(`${event.says}\n`);
  };
  const atSlack = { botToken: slack.botToken, appToken: slack.appToken, apiUrl: slack.apiUrl };
  const atDiscord = { botToken: discord.token, apiUrl: discord.apiUrl };
  // `init` sets up these mentions, which make a critical alert higher.
  const alerts = [{ slack: SLACK_CHANNEL }, { discord: discord.channel() }].map((to) => ({
    ...to,
    mentionAdmins: true,
  }));
  return {
    chats: [
      createSlack({ ...atSlack, root: '/pve', log, draw }),
      createDiscord({ ...atDiscord, guildId: discord.guildId, log, draw }),
    ],
    settings: { slack: atSlack, discord: { ...atDiscord, guild: discord.guildId }, limits: UNLIMITED },
    cluster: { channels: [], alerts },
    accountsOf: (name) => ({ slack: slack.user(slackId(name), { name }).id, discord: discord.user(name).id }),
  };
}

export type Site = Awaited<ReturnType<typeof openSite>>;

export async function openSite(options: Pick<DemoOptions, 'speed'> = {}) {
  const [slack, discord] = await Promise.all([startSlack(), startDiscord()]);
  // A busy machine must not run into the three seconds that the platforms allow for an answer.
  slack.clock.freeze();
  discord.clock.freeze();
  const drawChart = openPictures();
  const charts: { readonly alt: string; readonly url: string }[] = [];
  const otherChats = connectChats(slack, discord, async (picture) => {
    const png = await drawChart(picture);
    charts.push({ alt: picture.alt, url: `data:image/png;base64,${Buffer.from(png).toString('base64')}` });
    return png;
  });
  const demo = await startDemo({ ...options, taskMs: 100, otherChats });
  const channels = { slack: slackChannel(slack), discord: discordChannel(discord) };
  const names = Object.fromEntries(
    PEOPLE.flatMap((name) => [slackId(name), discord.user(name.toLowerCase()).id].map((id) => [id, name] as const)),
  );

  const waitFor = (platform: DrawnPlatform, what: string, fits: (message: SeenMessage) => boolean) =>
    ({ slack, discord })[platform].waitFor(() => channels[platform].messages().find(fits), what, PATIENCE_MS);
  const capture = (platform: DrawnPlatform, { payload }: SeenMessage): Capture => {
    const chart = charts.findLast(({ alt }) => JSON.stringify(payload).includes(JSON.stringify(alt)));
    return { platform, at: Date.now(), payload, names, image: chart?.url };
  };
  const ask = async (platform: DrawnPlatform, line: string) => {
    await demo.bot.outbox.settled();
    const earlier = new Set(channels[platform].messages().map(({ id }) => id));
    channels[platform].type(line);
    const isAnswer = (text: string) => !WAITING_NOTE.test(text) && !/^Alert \w+ · cluster/m.test(text);
    return waitFor(platform, line, ({ id, text }) => !earlier.has(id) && isAnswer(text));
  };

  return {
    /** Captures the answer to a line. A request is cancelled afterwards, so that it hinders no later one. */
    async answerTo(platform: DrawnPlatform, line: string): Promise<Capture> {
      const answer = await ask(platform, line);
      const isOpen = ({ text }: SeenMessage) => text.includes(`[${CANCEL_REQUEST}]`);
      if (isOpen(answer)) {
        answer.press('alice', CANCEL_REQUEST);
        await waitFor(platform, `the end of ${line}`, (message) => message.id === answer.id && !isOpen(message));
      }
      return capture(platform, answer);
    },
    async carryOut(line: string): Promise<void> {
      const plan = await ask('slack', line);
      if (plan.text.includes('[Approve]')) plan.press('oscar', 'Approve');
      else plan.press('alice', RUN_IT);
      await waitFor('slack', `the result of ${line}`, ({ id, text }) => id === plan.id && text.startsWith('✅'));
    },
    /** Waits for a message whose payload, as JSON, matches. */
    async alert(platform: DrawnPlatform, pattern: RegExp): Promise<Capture> {
      const matches = ({ payload }: SeenMessage) => pattern.test(JSON.stringify(payload));
      return capture(platform, await waitFor(platform, pattern.source, matches));
    },
    /** Turns off a switch of the demo's panel. */
    turnOff: (id: string) => demoPanel(demo.simulator).flip(id, false),
    async close(): Promise<void> {
      await demo.stop();
      await Promise.all([slack.stop(), discord.stop()]);
    },
  };
}

/** This matches the card of the failover once a guest runs elsewhere, its web site answers, and the chart has arrived. */
export const FAILOVER = /^(?!.*Sites of 103).*Failover from ovh2.*runs on.*"image"/;
