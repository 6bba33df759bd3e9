import type { BasicParts } from '../config/basic-parts.ts';
import { MINUTE, toMs } from '../core/basics/time-units.ts';
import type { ButtonClick } from '../core/chat/chat.ts';
import { Failed, fail } from '../core/failure.ts';
import type { Person } from '../core/people/person.ts';
import { LostLead, type StoredOffer } from '../core/store/store.ts';
import { KeyedQueue } from '../core/waiting/keyed-queue.ts';
import { noticePlaces } from '../messages/places.ts';
import { findSelftestLeftovers, unknownLeftover } from './leftovers.ts';
import type { SelftestParts } from './parts.ts';
import { findPolicyObstacle } from './permissions.ts';
import { advanceSelftest, endUnstarted, endWithLeftovers, giveUpRemainingSteps } from './phases.ts';
import {
  readSelftestProgress,
  readSelftestWish,
  SELFTEST_HEARD_SETTING,
  SELFTEST_PROGRESS_SETTING,
  type SelftestProgress,
  type SelftestSite,
  type SelftestWish,
  selftestVerdictOf,
} from './progress.ts';
import { surveySite } from './survey.ts';
import { describeSelftestObstacle, SELFTEST_START_COMMAND, selftestLeftoverCardText, selftestNotice } from './texts.ts';

export interface SelftestsParts extends SelftestParts, Pick<BasicParts, 'onBroken'> {
  /** Reads the wish that a terminal has written last. */
  readonly wished: () => Promise<string | undefined>;
}

/** The pause between two moves while the selftest waits. */
const PACE_MS = toMs(1);
/**
 * A terminal counts as gone once it has been silent for this long and for more than this many ticks. Time alone is not
 * enough, because the bot itself may have stood still.
 */
const SILENCE_MS = toMs(30);
const SILENT_TICKS = 3;
/** An older wish comes from a terminal that was killed before the bot heard it. */
const WISH_LIFETIME_MS = toMs(5 * MINUTE);

/**
 * The bot's side of `bascule selftest`. The terminal only writes its wish and reads the progress, so the bot removes
 * what was made even if the terminal dies. All progress is in the store, so a killed bot goes on at its next start.
 */
export class Selftests {
  readonly #parts: SelftestsParts;
  readonly #stop = new AbortController();
  /** A press of Start and a move must not change the progress at the same time. */
  readonly #progressQueue = new KeyedQueue();
  #working: Promise<void> | undefined;
  #isResumed = false;
  /** The id of the last selftest that the bot took up. */
  #lastId: string | undefined;
  #isAbandoned = false;
  #heartbeat = { beat: 0, at: 0, ticks: 0 };
  #answeredAt = Number.NEGATIVE_INFINITY;

  constructor(parts: SelftestsParts) {
    this.#parts = parts;
  }

  /** Finds out what a selftest would do, and changes nothing. */
  survey(wish: SelftestWish): Promise<SelftestSite> {
    return surveySite(wish, this.#parts);
  }

  /** Listens for a terminal. The work goes on beside the bot's ticks, since a cluster may be slow to answer. */
  async tick(): Promise<void> {
    const { clock, store, wished } = this.#parts;
    if (!this.#isResumed) {
      this.#isResumed = true;
      const stored = await readSelftestProgress(store);
      this.#lastId = stored?.id;
      if (stored && stored.phase !== 'ended') this.#workInBackground(() => this.#drive(stored));
    }
    const wish = readSelftestWish(await wished());
    const now = clock.now();
    const isFresh = wish !== undefined && Math.abs(now - wish.at) < WISH_LIFETIME_MS;
    if (isFresh && wish.id !== this.#lastId && !wish.stop && !this.#working) {
      this.#lastId = wish.id;
      this.#workInBackground(async () => this.#drive(await this.#offer(wish)));
    }
    if (!this.#working) return;
    const currentWish = wish?.id === this.#lastId ? wish : undefined;
    this.#watchHeartbeat(currentWish, now);
    if (Math.abs(now - this.#answeredAt) < PACE_MS) return;
    this.#answeredAt = now;
    await store.saveSetting(SELFTEST_HEARD_SETTING, String(now));
  }

  #watchHeartbeat(wish: SelftestWish | undefined, now: number): void {
    if (wish && wish.at !== this.#heartbeat.beat) this.#heartbeat = { beat: wish.at, at: now, ticks: 0 };
    this.#heartbeat.ticks += 1;
    const isSilent = this.#heartbeat.ticks > SILENT_TICKS && now - this.#heartbeat.at > SILENCE_MS;
    if (wish?.stop || isSilent) this.#isAbandoned = true;
  }

  #workInBackground(work: () => Promise<void>): void {
    this.#isAbandoned = false;
    this.#heartbeat = { beat: 0, at: this.#parts.clock.now(), ticks: 0 };
    this.#working = work()
      .catch(this.#parts.onBroken)
      .finally(() => {
        this.#working = undefined;
      });
  }

  /** Lets the move under way finish. The next start of the bot goes on from there. */
  async stop(): Promise<void> {
    this.#stop.abort();
    await this.#working;
  }

  owns({ command }: StoredOffer): boolean {
    return command === SELFTEST_START_COMMAND;
  }

  /** Handles a press of Start. Throws Failed if the person may not create the container, or may not remove it again. */
  pressed(
    { options }: StoredOffer,
    { actor, place }: ButtonClick,
    person: Person,
    doubt: string | undefined,
  ): Promise<void> {
    return this.#progressQueue.run(SELFTEST_PROGRESS_SETTING, async () => {
      const what = 'The selftest was not started';
      const before = await readSelftestProgress(this.#parts.store);
      if (before?.phase !== 'offered' || before.id !== options['id'])
        return fail('changed', { what, why: 'Somebody was faster, or it has ended', next: 'see its card' });
      if (doubt) fail('unavailable', { what, why: doubt, next: 'try again in a minute' });
      const obstacle = findPolicyObstacle('create', { person, place }, before.site, this.#parts);
      if (obstacle) {
        await this.#audit(before, 'refused', person.id, {
          why: describeSelftestObstacle(obstacle),
          actor: { ...actor },
        });
        fail('forbidden', {
          what,
          why: `Only somebody who may create, stop and destroy its container can start it\n${obstacle.detail ?? describeSelftestObstacle(obstacle)}`,
          next: 'ask an admin to press Start',
        });
      }
      await this.#audit(before, 'control', person.id, { actor: { ...actor }, place: { ...place } });
      const phase = before.onlyRemoves ? 'removing' : 'testing';
      await this.#save({ ...before, phase, sponsor: { person: person.id, actor, place }, waiting: 'Planning' });
    });
  }

  async #offer(wish: SelftestWish): Promise<SelftestProgress> {
    const { clock, config, store } = this.#parts;
    const initial = { id: wish.id, phase: 'offered', results: {}, removals: [] } as const;
    const earlier = await this.#earlierLeftovers();
    const scope = earlier ?? { site: await this.#guardedSurvey(wish), runs: {}, left: [] };
    const waiting = 'Waiting in chat for an admin to press Start, for up to 10 min';
    const offered: SelftestProgress = { ...initial, ...scope, offeredAt: clock.now(), waiting };
    const isPossible = !scope.site.skips.create && noticePlaces(config, scope.site.cluster).length > 0;
    const progress = isPossible ? offered : endUnstarted(offered, 'not-started');
    await store.saveSetting(SELFTEST_PROGRESS_SETTING, JSON.stringify(progress));
    return progress;
  }

  /** A defect in the survey must not crash the bot, because the same wish would crash it again after the restart. */
  async #guardedSurvey(wish: SelftestWish): Promise<SelftestSite> {
    try {
      return await this.survey(wish);
    } catch (error) {
      this.#logDefect(wish.id, error);
      return { cluster: wish.cluster, hostname: '', skips: { create: { cause: 'defect' } }, notes: [], facts: {} };
    }
  }

  /** Finds what the last selftest has left, if a request can still remove some of it. */
  async #earlierLeftovers(): Promise<Pick<SelftestProgress, 'site' | 'runs' | 'left' | 'onlyRemoves'> | undefined> {
    const last = await readSelftestProgress(this.#parts.store);
    if (!last || last.left.length === 0 || !this.#parts.clusters.has(last.site.cluster)) return undefined;
    const { runs, site } = last;
    try {
      const left = await findSelftestLeftovers(last, 'ct stop', this.#parts);
      if (!left.some(({ order }) => order)) return undefined;
      return { site, runs, left, onlyRemoves: true };
    } catch (error) {
      if (!(error instanceof Failed)) this.#logDefect(last.id, error);
      return { site, runs, left: last.left, onlyRemoves: true };
    }
  }

  async #drive(first: SelftestProgress): Promise<void> {
    const { clock, store, wished } = this.#parts;
    const { signal } = this.#stop;
    if (first.phase === 'ended') return;
    await this.#show(first);
    while (!signal.aborted) {
      const { before, after } = await this.#progressQueue.run(SELFTEST_PROGRESS_SETTING, async () => {
        const stored = (await readSelftestProgress(store)) ?? first;
        // The wish is read here too, because ticks are seconds apart and a whole step fits between two of them.
        const wish = readSelftestWish(await wished());
        if (wish?.id === stored.id && wish.stop) this.#isAbandoned = true;
        let progress = stored;
        if (this.#isAbandoned) progress = { ...stored, interrupted: true };
        const moved = await this.#move(progress);
        if (JSON.stringify(moved) !== JSON.stringify(stored)) await this.#save(moved);
        return { before: stored, after: moved };
      });
      if (after.phase === 'ended') return;
      const hasAdvanced = after.current !== before.current || after.results !== before.results;
      if (!hasAdvanced) await clock.wait(PACE_MS, signal);
    }
  }

  async #move(progress: SelftestProgress): Promise<SelftestProgress> {
    try {
      return await advanceSelftest(progress, this.#parts);
    } catch (error) {
      this.#logDefect(progress.id, error);
      if (progress.phase === 'testing') return giveUpRemainingSteps(progress, 'defect');
      return endWithLeftovers(progress, [unknownLeftover(progress.site.hostname, 'an error in Bascule')]);
    }
  }

  #logDefect(id: string, error: unknown): void {
    if (error instanceof LostLead) throw error;
    this.#parts.log.error(
      { selftest: id, error: String((error as Error)?.stack ?? error) },
      'an error in Bascule: the selftest failed',
    );
  }

  /**
   * The card is posted before the progress is stored, because nothing draws it again once the stored phase is `ended`.
   */
  async #save(progress: SelftestProgress): Promise<void> {
    const { notices, store } = this.#parts;
    const { id, left, phase, site, sponsor } = progress;
    await this.#show(progress);
    if (phase === 'ended' && sponsor) {
      await this.#audit(progress, 'selftest', 'bot', {
        verdict: selftestVerdictOf(progress),
        left: left.map(({ says }) => says),
      });
      // Leftovers get a card of their own, because an edit notifies nobody and the terminal may be gone.
      const card = {
        title: `Selftest left something on cluster ${site.cluster}`,
        tone: 'warning',
        ...selftestLeftoverCardText(progress),
        isUntyped: true,
      } as const;
      if (left.length > 0) await notices.post(site.cluster, { key: `selftest/${id}/left`, whole: true, card });
    }
    await store.saveSetting(SELFTEST_PROGRESS_SETTING, JSON.stringify(progress));
  }

  #show(progress: SelftestProgress): Promise<void> {
    const { notices, people } = this.#parts;
    const notice = selftestNotice(progress, (person) => people.nameOf(person));
    return notices.post(progress.site.cluster, { ...notice, card: { ...notice.card, isUntyped: true } });
  }

  #audit({ id, site }: SelftestProgress, kind: string, who: string, details: object): Promise<void> {
    const { clock, store } = this.#parts;
    return store.audit([
      { at: clock.now(), id, kind, who, body: { command: SELFTEST_START_COMMAND, cluster: site.cluster, ...details } },
    ]);
  }
}
