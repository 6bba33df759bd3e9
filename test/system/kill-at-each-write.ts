import { join } from 'node:path';
import { expect } from 'vitest';
import type { RequestRecord } from '../../src/core/plans/request.ts';
import { RUN_IT } from '../../src/core/text/common-words.ts';
import { killPoints } from '../support/setup/extent.ts';
import { type BotProcess, type CrashWorld, lookInto, until } from './crash-world.ts';

/**
 * kill -9 around every journal write of a command, which is asked for again and again. Each bot first ends what the one
 * before it left; then everything approved is done, once, and one card tells of it.
 */

export type Look = Awaited<ReturnType<typeof lookInto>>;

export interface Work {
  ask(round: number, turn: number): string | Promise<string>;
  /** `effects`: kinds of what it did to the cluster and its nodes. */
  holds(round: number, request: RequestRecord, effects: readonly string[], turn: number): Promise<void> | void;
}

export interface Extent {
  /** Rounds there may be. */
  readonly most: number;
  /** Journal writes that a command has at least, of those that count. */
  readonly writes: number;
  /** Commands that follow each other, such as there and back. */
  readonly turns?: number;
  /** Only writes of its steps: those before and after them are the same for every command. */
  readonly stepsOnly?: true;
  /** Only before each write: its effect is done, and nobody wrote that down. */
  readonly beforeOnly?: true;
  /** Who asked runs it, and nobody has to approve. */
  readonly confirmed?: true;
}

interface Asked {
  readonly round: number;
  readonly turn: number;
  readonly told: string;
  readonly id: string;
  /** Effects there were before it. */
  readonly before: number;
}

export class CrashSweep {
  /** All there were. */
  static kills = 0;
  readonly #crashWorld: CrashWorld;
  readonly #file: string;
  readonly #extent: Extent;
  readonly #work: (look: Look) => Work;
  #look: Look | undefined;
  #left: Asked | undefined;
  #round = 0;

  constructor(crashWorld: CrashWorld, name: string, extent: Extent, work: (look: Look) => Work) {
    this.#crashWorld = crashWorld;
    this.#file = join(crashWorld.folder, `${name}.sqlite`);
    this.#extent = extent;
    this.#work = work;
  }

  async everywhere(): Promise<void> {
    for (const when of this.#extent.beforeOnly ? ['before'] : ['before', 'after']) {
      for (const n of killPoints(when)) {
        if (await this.#killsAt(n, when)) continue;
        expect(n, 'journal writes of such a run').toBeGreaterThan(this.#extent.writes);
        break;
      }
    }
    await this.#look?.close();
  }

  /** False once no command has so many writes. */
  async #killsAt(n: number, when: string): Promise<boolean> {
    const { turns = 1, stepsOnly } = this.#extent;
    const of: Readonly<Record<string, string>> = stepsOnly ? { KILL_OF: 'steps' } : {};
    let killed = false;
    for (let turn = 0; turn < turns; turn += 1) {
      const bot = await this.#bot({ KILL_AT: String(n), KILL_WHEN: when, KILL_FROM: 'request', ...of });
      const asked = await this.#ask(`killed ${when} write ${n}`, turn);
      await Promise.race([bot.ended, until(`${asked.told}: it dies, or ends the run`, () => this.#over(asked))]);
      if (bot.process.signalCode === 'SIGKILL') {
        CrashSweep.kills += 1;
        killed = true;
        continue;
      }
      await this.#holds();
      await bot.kill();
    }
    return killed;
  }

  /** Starts a bot, which ends what the one before left. */
  async #bot(env: Readonly<Record<string, string>>): Promise<BotProcess> {
    const bot = await this.#crashWorld.bot({ file: this.#file }, env);
    this.#look ??= await lookInto({ file: this.#file });
    await this.#holds();
    return bot;
  }

  async #ask(when: string, turn: number): Promise<Asked> {
    this.#round += 1;
    expect(this.#round).toBeLessThan(this.#extent.most);
    const before = this.#crashWorld.simulator.effects.all.length;
    const known = (await this.#look!.requests()).map(({ id }) => id);
    const command = await this.#work(this.#look!).ask(this.#round, turn);
    const told = `${command}, ${when}`;
    await this.#crashWorld.says('oscar', command);
    const asked = async () => (await this.#look!.requests()).find((one) => !known.includes(one.id));
    const { id } = await until(`${told}: it is asked for`, asked, 20).catch((error: Error) => {
      throw new Error(`${error.message}\n${this.#crashWorld.seen('oscar').slice(-1).join('\n')}`);
    });
    this.#left = { round: this.#round, turn, told, id, before };
    await this.#agrees(id);
    return this.#left;
  }

  #agrees(id: string): Promise<void> {
    if (this.#extent.confirmed) return this.#crashWorld.clicks('oscar', RUN_IT, id);
    return this.#crashWorld.clicks('alice', 'Approve', id);
  }

  async #over({ id }: Asked): Promise<RequestRecord | undefined> {
    const request = (await this.#look!.requests()).find((one) => one.id === id);
    return request && ['done', 'failed', 'in-doubt'].includes(request.state) ? request : undefined;
  }

  async #holds(): Promise<void> {
    const left = this.#left;
    if (!left) return;
    this.#left = undefined;
    const now = (await this.#look!.requests()).find(({ id }) => id === left.id);
    // A kill before the vote was stored loses the click, not a promise: the card still asks for it.
    if (now?.state === 'waiting' && now.votes.length === 0) await this.#agrees(left.id);
    const request = await until(`${left.told}: its end`, () => this.#over(left));
    expect(request.state, `${left.told}: ${request.note} ${request.left.join('; ')}`).toBe('done');
    const effects = this.#crashWorld.simulator.effects.all.slice(left.before).map(({ kind }) => kind);
    await this.#work(this.#look!).holds(left.round, request, effects, left.turn);
    // The footer of its card; lines of a log below may name it too.
    const cards = () => this.#crashWorld.seen('oscar').filter((text) => text.includes(`${left.id} · `));
    await until(`${left.told}: its card tells the end`, () =>
      cards().some((text) => !new RegExp(`Approve|${RUN_IT}`).test(text)),
    );
    // Whoever has waited for an approval is notified as well, which may still be on its way.
    const notices = cards().filter((text) => text.includes(`@${request.actor.id}`));
    expect(cards().length - notices.length, `${left.told}: cards that tell of it`).toBe(1);
    expect(notices.length, `${left.told}: notifications`).toBeLessThanOrEqual(1);
  }
}
