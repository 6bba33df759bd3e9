import { RUN_IT } from '../../../src/core/text/common-words.ts';
import type { DiscordMessage, FakeDiscord } from '../platforms/discord.ts';
import type { World } from './bot-world.ts';
import { asksForDecision, type CardWaits, waitsByWords, waitToSee } from './card-waits.ts';

/** Somebody of a {@link World} at the keyboard of their Discord. */
export interface OnDiscord extends CardWaits {
  /** Runs a slash command in #ops. */
  uses(command: string, options?: Readonly<Record<string, string>>): void;
  /** Presses the newest button of that label on a message with this text, and resolves when Discord has the answer. */
  clicks(label: string, on?: string): Promise<void>;
  /** Confirms a request that needs nobody else. */
  runsIt(): Promise<void>;
  /** Presses a button that opens a form, and submits it. */
  fills(label: string, answers: Readonly<Record<string, string>>): Promise<void>;
  /** Waits until some message they see holds all of these; resolves its text. */
  reads(...parts: string[]): Promise<string>;
  sees(): string[];
}

export function atDiscord(discord: FakeDiscord, world: World): (name: string) => OnDiscord {
  const channels = ['ops', 'alerts'].map((name) => discord.channel(name));
  return (name) => {
    const user = discord.user(name);
    const messages = () => channels.flatMap((channel) => discord.messages(channel, { as: user.id }));
    const sees = () => messages().map((message) => discord.visibleText(message));
    const has = (message: DiscordMessage, label: string) =>
      JSON.stringify(message.components).includes(`"label":"${label}"`);
    const watcher = { name, chat: discord, sees, logged: world.logged, giveUp: world.giveUp };
    const waitForMessage = (what: string, fits: (message: DiscordMessage) => boolean) =>
      waitToSee(watcher, `${what} on Discord`, () => messages().findLast(fits));
    const withButton = (label: string, on = '') =>
      waitForMessage(
        `a button ${label}`,
        (message) => has(message, label) && discord.visibleText(message).includes(on),
      );
    const waitForCard = async (parts: string[], fits: (message: DiscordMessage) => boolean = () => true) => {
      let text = '';
      await waitForMessage(JSON.stringify(parts), (message) => {
        text = discord.visibleText(message);
        return fits(message) && parts.every((part) => text.includes(part));
      });
      return text;
    };
    const clicks = async (label: string, on?: string) => {
      await user.clicks(await withButton(label, on), label).acked();
    };
    const reads = (...parts: string[]) => waitForCard(parts);
    return {
      ...waitsByWords(reads),
      seesRequest: (...parts) => waitForCard(parts, ({ components }) => asksForDecision(components)),
      reads,
      sees,
      uses: (command, options = {}) => void user.uses(command, options, { channel: channels[0]! }),
      clicks,
      runsIt: () => clicks(RUN_IT),
      async fills(label, answers) {
        const modal = await user.clicks(await withButton(label), label).modal();
        await user.submits(modal, answers).acked();
      },
    };
  };
}
