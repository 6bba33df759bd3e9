import type { Click } from '../core/chat.ts';
import { Failed, fail } from '../core/failure.ts';
import { KeyedQueue } from '../core/keyed-queue.ts';
import type { Person } from '../core/person.ts';
import { LostLead, type StoredOffer } from '../core/store.ts';
import { places } from '../messages/places.ts';
import { advance, ended, unstarted, withoutRest } from './advance.ts';
import { policyAgainst } from './allowed.ts';
import { leftovers, unknown } from './leftovers.ts';
import type { SelftestParts } from './parts.ts';
import { HEARD, PROGRESS, type Progress, readProgress, readWish, type Site, verdictOf, type Wish } from './progress.ts';
import { survey } from './survey.ts';
import { leftLines, noticeOf, START, whyOf } from './words.ts';

export interface SelftestsParts extends SelftestParts {
  /** What a terminal has written last. */
  readonly wished: () => Promise<string | undefined>;
  /** The store is out of reach, or another process leads. */
  readonly onBroken: (error: unknown) => void;
}

/** Milliseconds between two moves while it waits. */
const PACE = 1000;
/** A terminal is gone once it was silent for so long and over so many ticks: the bot itself may have stood still. */
const SILENT = 30_000;
const SILENT_TICKS = 3;
/** An older wish is of a terminal that was killed before the bot heard it. */
const FRESH = 5 * 60_000;

/**
 * The bot's side of `bascule selftest`. The terminal only wishes and reads, so whatever becomes of it, the bot removes
 * what was made; and all progress is in the store, so a bot that is killed goes on at its next start.
 */
export class Selftests {
  readonly #parts: SelftestsParts;
  readonly #stop = new AbortController();
  /** A press and a move must not both change the progress. */
  readonly #turns = new KeyedQueue();
  #working: Promise<void> | undefined;
  #isResumed = false;
  /** The id of the last one that was taken up. */
  #id: string | undefined;
  #isAbandoned = false;
  #heard = { beat: 0, at: 0, ticks: 0 };
  #answeredAt = Number.NEGATIVE_INFINITY;

  constructor(parts: SelftestsParts) {
    this.#parts = parts;
  }

  /** What a selftest would do. */
  survey(wish: Wish): Promise<Site> {
    return survey(wish, this.#parts);
  }

  /** Listens for a terminal. The work goes on beside the bot's ticks, since a cluster may be slow to answer. */
  async tick(): Promise<void> {
    const { clock, store, wished } = this.#parts;
    if (!this.#isResumed) {
      this.#isResumed = true;
      const stored = await readProgress(store);
      this.#id = stored?.id;
      if (stored && stored.phase !== 'ended') this.#work(() => this.#drive(stored));
    }
    const wish = readWish(await wished());
    const now = clock.now();
    const isLive = wish !== undefined && Math.abs(now - wish.at) < FRESH;
    if (isLive && wish.id !== this.#id && !wish.stop && !this.#working) {
      this.#id = wish.id;
      this.#work(async () => this.#drive(await this.#offer(wish)));
    }
    if (!this.#working) return;
    this.#listen(wish?.id === this.#id ? wish : undefined, now);
    if (Math.abs(now - this.#answeredAt) < PACE) return;
    this.#answeredAt = now;
    await store.saveSetting(HEARD, String(now));
  }

  #listen(wish: Wish | undefined, now: number): void {
    if (wish && wish.at !== this.#heard.beat) this.#heard = { beat: wish.at, at: now, ticks: 0 };
    this.#heard.ticks += 1;
    if (wish?.stop || (this.#heard.ticks > SILENT_TICKS && now - this.#heard.at > SILENT)) this.#isAbandoned = true;
  }

  #work(work: () => Promise<void>): void {
    this.#isAbandoned = false;
    this.#heard = { beat: 0, at: this.#parts.clock.now(), ticks: 0 };
    this.#working = work()
      .catch(this.#parts.onBroken)
      .finally(() => {
        this.#working = undefined;
      });
  }

  /** The move under way comes to its end; the next start goes on from there. */
  async stop(): Promise<void> {
    this.#stop.abort();
    await this.#working;
  }

  owns({ command }: StoredOffer): boolean {
    return command === START;
  }

  /** Start was pressed. Throws Failed for whoever could not create the container, or not remove it again. */
  pressed({ options }: StoredOffer, { actor, place }: Click, person: Person, doubt: string | undefined): Promise<void> {
    return this.#turns.run(PROGRESS, async () => {
      const what = 'The selftest was not started';
      const before = await readProgress(this.#parts.store);
      if (before?.phase !== 'offered' || before.id !== options['id'])
        return fail('changed', { what, why: 'Somebody was faster, or it has ended', next: 'see its card' });
      if (doubt) fail('unavailable', { what, why: doubt, next: 'try again in a minute' });
      const obstacle = policyAgainst('create', { person, place }, before.site, this.#parts);
      if (obstacle) {
        await this.#audit(before, 'refused', person.id, { why: whyOf(obstacle), actor: { ...actor } });
        fail('forbidden', {
          what,
          why: `Only somebody who may create, stop and destroy its container can start it\n${obstacle.detail ?? whyOf(obstacle)}`,
          next: 'ask an admin to press Start',
        });
      }
      await this.#audit(before, 'control', person.id, { actor: { ...actor }, place: { ...place } });
      const phase = before.onlyRemoves ? 'removing' : 'testing';
      await this.#save({ ...before, phase, sponsor: { person: person.id, actor, place }, waiting: 'Planning' });
    });
  }

  async #offer(wish: Wish): Promise<Progress> {
    const { clock, config, store } = this.#parts;
    const bare = { id: wish.id, phase: 'offered', results: {}, removals: [] } as const;
    const earlier = await this.#unfinished();
    const own = earlier ?? { site: await this.#guardedSurvey(wish), runs: {}, left: [] };
    const waiting = 'Waiting in chat for an admin to press Start, for up to 10 min';
    const offered: Progress = { ...bare, ...own, offeredAt: clock.now(), waiting };
    const isPossible = !own.site.skips.create && places(config, own.site.cluster).length > 0;
    const progress = isPossible ? offered : unstarted(offered, 'not-started');
    await store.saveSetting(PROGRESS, JSON.stringify(progress));
    return progress;
  }

  /** A defect here must not end the bot: the wish would end the next one too. */
  async #guardedSurvey(wish: Wish): Promise<Site> {
    try {
      return await this.survey(wish);
    } catch (error) {
      this.#logDefect(wish.id, error);
      return { cluster: wish.cluster, hostname: '', skips: { create: { cause: 'defect' } }, notes: [], facts: {} };
    }
  }

  /** What the last one has left, where a request can still remove it. */
  async #unfinished(): Promise<Pick<Progress, 'site' | 'runs' | 'left' | 'onlyRemoves'> | undefined> {
    const last = await readProgress(this.#parts.store);
    if (!last || last.left.length === 0 || !this.#parts.clusters.has(last.site.cluster)) return undefined;
    const { runs, site } = last;
    try {
      const left = await leftovers(last, 'ct stop', this.#parts);
      return left.some(({ order }) => order) ? { site, runs, left, onlyRemoves: true } : undefined;
    } catch (error) {
      if (!(error instanceof Failed)) this.#logDefect(last.id, error);
      return { site, runs, left: last.left, onlyRemoves: true };
    }
  }

  async #drive(first: Progress): Promise<void> {
    const { clock, store, wished } = this.#parts;
    const { signal } = this.#stop;
    if (first.phase === 'ended') return;
    await this.#show(first);
    while (!signal.aborted) {
      const { before, after } = await this.#turns.run(PROGRESS, async () => {
        const stored = (await readProgress(store)) ?? first;
        // Ticks are seconds apart, and a whole step fits between two of them.
        const wish = readWish(await wished());
        if (wish?.id === stored.id && wish.stop) this.#isAbandoned = true;
        const moved = await this.#move(this.#isAbandoned ? { ...stored, interrupted: true } : stored);
        if (JSON.stringify(moved) !== JSON.stringify(stored)) await this.#save(moved);
        return { before: stored, after: moved };
      });
      if (after.phase === 'ended') return;
      const hasGoneOn = after.current !== before.current || after.results !== before.results;
      if (!hasGoneOn) await clock.wait(PACE, signal);
    }
  }

  async #move(progress: Progress): Promise<Progress> {
    try {
      return await advance(progress, this.#parts);
    } catch (error) {
      this.#logDefect(progress.id, error);
      if (progress.phase === 'testing') return withoutRest(progress, 'defect');
      return ended(progress, [unknown(progress.site.hostname, 'an error in Bascule')]);
    }
  }

  #logDefect(id: string, error: unknown): void {
    if (error instanceof LostLead) throw error;
    this.#parts.log.error(
      { selftest: id, error: String((error as Error)?.stack ?? error) },
      'an error in Bascule: the selftest failed',
    );
  }

  /** The card comes first: once the progress says that it has ended, nothing draws it again. */
  async #save(progress: Progress): Promise<void> {
    const { notices, store } = this.#parts;
    const { id, left, phase, site, sponsor } = progress;
    await this.#show(progress);
    if (phase === 'ended' && sponsor) {
      await this.#audit(progress, 'selftest', 'bot', {
        verdict: verdictOf(progress),
        left: left.map(({ says }) => says),
      });
      // An edit notifies nobody, and its terminal may be gone.
      const card = {
        title: `Selftest left something on cluster ${site.cluster}`,
        tone: 'warning',
        lines: leftLines(progress),
      } as const;
      if (left.length > 0) await notices.post(site.cluster, { key: `selftest/${id}/left`, whole: true, card });
    }
    await store.saveSetting(PROGRESS, JSON.stringify(progress));
  }

  #show(progress: Progress): Promise<void> {
    const { notices, people } = this.#parts;
    return notices.post(
      progress.site.cluster,
      noticeOf(progress, (person) => people.nameOf(person)),
    );
  }

  #audit({ id, site }: Progress, kind: string, who: string, more: object): Promise<void> {
    const { clock, store } = this.#parts;
    return store.audit([{ at: clock.now(), id, kind, who, body: { command: START, cluster: site.cluster, ...more } }]);
  }
}
