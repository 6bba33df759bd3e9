import type { ChatListener, ChatPlace } from '../../src/core/chat/chat.ts';
import type { SlackLog } from './log.ts';

/**
 * Slack gives a private channel another id for good when it is shared with another organization (docs.slack.dev, event
 * channel_id_changed). The config and the store go on naming the old one: towards Slack it is the new id, towards the bot
 * the old one, until the config is changed and the bot restarted.
 */
export class MovedChannels {
  readonly #log: SlackLog;
  /** The new id of each channel, by its old one. */
  readonly #newIds = new Map<string, string>();

  constructor(log: SlackLog) {
    this.#log = log;
  }

  noteMove(was: string, is: string): void {
    if (was === is || this.current(is) === was || this.#newIds.get(was) === is) return;
    this.#newIds.set(was, is);
    this.#log({ level: 'error', says: 'a channel has a new id: write it into the config', was, is });
  }

  /** The id by which Slack knows the channel now. */
  current(channel: string): string {
    let id = channel;
    for (let next = this.#newIds.get(id); next !== undefined; next = this.#newIds.get(id)) id = next;
    return id;
  }

  #configuredPlace({ channel, ...place }: ChatPlace): ChatPlace {
    const oldestId = [...this.#newIds.keys()].find((old) => this.current(old) === channel);
    return { ...place, channel: oldestId ?? channel };
  }

  /** Wraps the core, so that it goes on seeing the channels by their old ids. */
  withConfiguredIds(receiver: ChatListener): ChatListener {
    const translate = <T extends { readonly place: ChatPlace }>(input: T): T => ({
      ...input,
      place: this.#configuredPlace(input.place),
    });
    return {
      menu: receiver.menu,
      command: (ask) => receiver.command(translate(ask)),
      click: (click) => receiver.click(translate(click)),
      prompt: (press) => receiver.prompt(translate(press)),
      form: (text, who) => receiver.form(text, translate(who)),
      check: (filled) => receiver.check(translate(filled)),
      complete: (query) => receiver.complete(translate(query)),
      home: (actor) => receiver.home(actor),
    };
  }
}
