import { RUN_IT } from '../../../src/core/text/common-words.ts';
import { type Name, OPS, PEOPLE, type World } from '../../support/fakes/bot-world.ts';
import { isWaitingNote } from '../../support/fakes/somebody.ts';
import type { SlackMessage } from '../../support/platforms/slack.ts';
import type { StartedRun } from './invariants.ts';

export const USERS: readonly Name[] = ['alice', 'oscar', 'nina'];

export interface Asked extends Omit<StartedRun, 'result'> {
  readonly id: string;
  readonly asker: Name;
  readonly approvers: string[];
}

/** The people of a story, who type, read and click. */
export class ChatUsers {
  readonly #world: World;
  readonly #tell: (line: string) => void;
  #firstMessage = 0;

  constructor(world: World, tell: (line: string) => void) {
    this.#world = world;
    this.#tell = tell;
  }

  /** The messages so far belong to commands that are over. */
  scrollDown(): void {
    this.#firstMessage = this.#world.slack.world.messages.length;
  }

  #sees(who: Name) {
    const { slack } = this.#world;
    return slack.world.messages
      .slice(this.#firstMessage)
      .filter(
        ({ channel, deleted, ephemeralTo }) =>
          channel === OPS && !deleted && (!ephemeralTo || ephemeralTo === PEOPLE[who].slack),
      )
      .map((message) => ({ message, text: slack.visibleText(message) }))
      .filter(({ text }) => !isWaitingNote(text));
  }

  #messagesAbout(id: string, who: Name) {
    return this.#sees(who).filter(({ text }) => text.includes(`${id} · `));
  }

  card(id: string, who: Name) {
    return this.#messagesAbout(id, who).at(-1);
  }

  /** Resolves its request, or nothing where it was refused. */
  async ask(asker: Name, text: string, isInThread = false): Promise<readonly Asked[]> {
    const { slack, store } = this.#world;
    const newest = async () => (await store.requests({ limit: 1 }))[0]?.id;
    const [last, old] = [await newest(), new Set(this.#sees(asker).map(({ message }) => message.ts))];
    this.#world.clock.passes(1000);
    this.#world.tasks.passes(1000);
    const threadTs = isInThread ? slack.messages(OPS).findLast((one) => !one.threadTs)?.ts : undefined;
    const user = slack.user(PEOPLE[asker].slack, { name: asker });
    const { views } = user.says(threadTs ? text : `/pve ${text}`, { channel: OPS, threadTs });
    const answer = await slack.waitFor(async () => {
      const id = await newest();
      if (id !== last && id !== undefined) return this.card(id, asker) && id;
      if (views.length > 0) return { text: 'a form' };
      return this.#sees(asker).find(({ message }) => !old.has(message.ts) && isPrivate(message));
    }, `the answer to ${text}`);
    if (typeof answer !== 'string') {
      this.#tell(`${asker}: ${text} → ${inLine(answer.text)}`);
      return [];
    }
    return [{ id: answer, text, asker, approvers: [], card: this.card(answer, asker)!.text }];
  }

  /** Each click is given only while the card asks for it, so the bot alone decides how many it takes. */
  async agree(asked: Asked): Promise<void> {
    const { slack, store } = this.#world;
    const { id, asker } = asked;
    const clicks = async (who: Name, label: string, click: () => Promise<unknown>) => {
      const card = () => this.card(id, who)?.text ?? '';
      if ((await store.request(id))!.state !== 'waiting' || !card().includes(`[${label}]`)) return false;
      const old = new Set(this.#sees(who).map(({ message }) => message.ts));
      await click();
      const isRefused = () => this.#sees(who).some(({ message }) => !old.has(message.ts) && isPrivate(message));
      const vote = new RegExp(`${who} (approved|confirmed)|approved by .*${who}|asked by ${who} · confirmed`);
      // The news of an approval for a set time names nobody, and may stand below the card by now.
      const isCounted = () => this.#messagesAbout(id, who).some(({ text }) => vote.test(text));
      await slack.waitFor(() => isCounted() || isRefused(), `what ${label} does to ${id}`);
      return isCounted();
    };
    const { target } = (await store.request(id))!.plan;
    const own = this.#world[asker];
    for (const label of ['Confirm', RUN_IT]) {
      await clicks(asker, label, () => own.clicks(label, this.card(id, asker)!.message));
      await clicks(asker, `${label}…`, () => own.fills(`${label}…`, { typed: target.id }));
    }
    for (const other of USERS.filter((name) => name !== asker)) {
      const approves = () => this.#world[other].clicks('Approve', this.card(id, other)!.message);
      if (await clicks(other, 'Approve', approves)) asked.approvers.push(other);
    }
  }
}

export const inLine = (text: string): string => text.replaceAll(/\n+/g, ' | ').slice(0, 220);

/** A refusal is shown to one person alone. */
const isPrivate = ({ ephemeralTo }: SlackMessage): boolean => ephemeralTo !== undefined;
