import { isDeepStrictEqual } from 'node:util';
import type { Observation } from '../../core/alerts/news.ts';
import { withoutTestCopies } from '../../core/backups/restore-tests/copies.ts';
import { HOUR, MINUTE, toSeconds } from '../../core/basics/time-units.ts';
import type { ClusterConnection, Guest, GuestSetup } from '../../core/cluster/cluster.ts';
import { Failed } from '../../core/failure.ts';
import type { CheckSurvival } from '../../core/ha/survival-check.ts';
import { memoryOf } from '../all-detectors/detector-list.ts';
import type { DetectorMemory } from '../all-detectors/index.ts';
import {
  guestsAwaitingCopies,
  SURVIVAL_ENDPOINT,
  type SurvivalAnswer,
  survivalDetector,
  weakGuestsIn,
} from '../conditions/survival.ts';
import { configEndpoint, GUEST_CONFIG_PATH, readGuestConfig } from '../detection/guest-configs.ts';
import { syncsOfPresentDisks } from '../detection/world.ts';
import { haDetector, nodeTables } from '../detectors/ha/index.ts';
import { configuredReplicationJobs } from '../detectors/replication/job.ts';
import type { KnownCluster } from './poll-schedule.ts';
import type { PollerParts } from './poller-types.ts';
import { noChanges, pauseBeforeCheck } from './survival-pace.ts';

/** HA takes this long to bring its guests back to a node that has returned. */
const SETTLES_WITHIN = 15 * MINUTE;
/** Monitoring reads these configs several times an hour anyway. One that is older than this is read here. */
const SETUP_LASTS = 2 * HOUR;

/** Gathers what speaks for judging the guests again, and has them judged when survival-pace.ts says so. */
export class SurvivalPoller {
  readonly #connection: ClusterConnection;
  readonly #parts: PollerParts;
  readonly #see: (answer: Observation) => Promise<void>;
  /** By vmid, the settings of the guests that were judged, and when they were last read. */
  #setups = new Map<number, { readonly at: number; readonly setup: GuestSetup }>();
  #checkedAt: number | undefined;
  #eagerUntil = 0;
  #unsettledAt = Number.NEGATIVE_INFINITY;
  /** HA's guests and the replication jobs, as they were last seen. */
  #services = '';
  #jobs = '';
  #copies = '';
  #changes = noChanges();

  constructor(connection: ClusterConnection, parts: PollerParts, see: (answer: Observation) => Promise<void>) {
    this.#connection = connection;
    this.#parts = parts;
    this.#see = see;
  }

  /** Takes note of the answers that the rest of monitoring gets. */
  overhear(answer: Observation): void {
    if (answer.status !== 200) return;
    if (answer.endpoint === '/cluster/replication') {
      const jobs = configuredReplicationJobs(answer.data).map(({ id, target, disable }) =>
        [id, target, disable].join(),
      );
      const listed = jobs.sort().join();
      this.#changes.hasSetUpChanged ||= listed !== this.#jobs;
      this.#jobs = listed;
    }
    if (!GUEST_CONFIG_PATH.test(answer.endpoint)) return;
    const { vmid, setup } = readGuestConfig(answer);
    const before = this.#setups.get(vmid)?.setup;
    if (!setup || !before) return;
    // Each snapshot and backup changes the digest.
    this.#changes.hasConfigChanged ||= !isDeepStrictEqual({ ...before, digest: '' }, { ...setup, digest: '' });
    this.#setups.set(vmid, { at: answer.at, setup });
  }

  noteChangeByBot(vmids: readonly number[]): void {
    this.#changes.byBot = [...(this.#changes.byBot ?? []), ...vmids];
  }

  async poll(known: KnownCluster, memory: DetectorMemory): Promise<void> {
    const { checkSurvival, clock } = this.#parts;
    const own = memoryOf(memory.parts, survivalDetector);
    const at = toSeconds(clock.now());
    const observed = { cluster: memory.cluster, at, via: 'bascule', endpoint: SURVIVAL_ENDPOINT };
    if (Object.keys(known.nodes).length === 1) {
      const data: SurvivalAnswer = { check: { verdicts: {}, nodes: {} }, isUnsettled: false };
      if (Object.keys(own.check?.verdicts ?? {}).length > 0) await this.#see({ ...observed, status: 200, data });
      return;
    }
    const isUnsettled = this.#isUnsettled(known, memory, at);
    // Without quorum, a node knows only a frozen past.
    if (!checkSurvival || !known.ha || known.ha.quorate === false) return;
    this.#noteServices(known);
    this.#noteAwaitedCopies(own, memory);
    if (!this.#isDue(own, isUnsettled, at)) return;

    const weakBefore = weakGuestsIn(own);
    if (!own.check && !own.failure) await this.#see({ ...observed, status: 0, error: 'the first check has not ended' });
    await this.#see({ ...observed, ...(await this.#check(checkSurvival, own, isUnsettled, at)) });
    const weak = weakGuestsIn(memoryOf(memory.parts, survivalDetector));
    if (weak.some((vmid) => !weakBefore.includes(vmid))) this.#eagerUntil = at + HOUR;
  }

  #isUnsettled({ nodes }: KnownCluster, { parts }: DetectorMemory, at: number): boolean {
    const states = nodeTables(memoryOf(parts, haDetector)).nodes;
    const isAway = (name: string) => !nodes[name] || states[name]?.state === 'node-maintenance';
    if (Object.keys(nodes).some(isAway)) this.#unsettledAt = at;
    return Math.abs(at - this.#unsettledAt) < SETTLES_WITHIN;
  }

  #noteServices({ ha }: KnownCluster): void {
    const services = (ha?.services ?? []).map(({ sid, node, request }) => [sid, node, request].join()).join();
    this.#changes.hasSetUpChanged ||= services !== this.#services;
    this.#services = services;
  }

  /** The copy of a new job decides an alert that is still open, and it ends after the run that added the job. */
  #noteAwaitedCopies(own: OwnMemory, { world }: DetectorMemory): void {
    const awaited = guestsAwaitingCopies(own);
    const copies = Object.values(syncsOfPresentDisks(world)).filter(({ guest }) => awaited.includes(guest));
    const listed = copies.map(({ guest, lastSync }) => `${guest}@${lastSync}`).join();
    if (listed !== '' && listed !== this.#copies) this.noteChangeByBot(awaited);
    this.#copies = listed;
  }

  #isDue(own: OwnMemory, isUnsettled: boolean, at: number): boolean {
    const pause = pauseBeforeCheck({
      changes: this.#changes,
      hasLastCheckFailed: own.failure !== undefined,
      isUnsettled,
      ageOfVerdicts: secondsSince(own.renewedAt, at),
      hasWeakGuests: weakGuestsIn(own).length > 0 || guestsAwaitingCopies(own).length > 0,
      isEager: at < this.#eagerUntil,
      isUnconfirmed: isUnconfirmed(own),
    });
    return Number.isFinite(pause) && secondsSince(this.#checkedAt, at) >= pause;
  }

  async #check(checkSurvival: CheckSurvival, own: OwnMemory, isUnsettled: boolean, at: number) {
    const weak = weakGuestsIn(own);
    const changed = this.#changes.byBot;
    if (changed && weak.length > 0) this.#eagerUntil = at + HOUR;
    const rereadsWeak = at < this.#eagerUntil || isUnconfirmed(own);
    const rereads = new Set([...(changed ?? []), ...(rereadsWeak ? weak : [])]);
    this.#checkedAt = at;
    this.#changes = noChanges();
    const judged = new Set<number>();
    try {
      const check = await checkSurvival({
        reader: withoutTestCopies(this.#connection.reader(), this.#parts.store),
        setupOf: (guest) => {
          judged.add(guest.vmid);
          return this.#setupOf(guest, rereads.has(guest.vmid), at);
        },
        last: own.check,
        listsAgain: changed?.some((vmid) => weak.includes(vmid)) ?? false,
        at,
      });
      this.#setups = new Map([...this.#setups].filter(([vmid]) => judged.has(vmid)));
      return { status: 200, data: { check, isUnsettled } satisfies SurvivalAnswer };
    } catch (error) {
      if (error instanceof Failed) return { status: 0, error: error.why };
      // A bug here must not end the rest of monitoring.
      this.#parts.log.error(
        { error: String((error as Error).stack) },
        'an error in Bascule: guests could not be judged',
      );
      return { status: 0, error: 'Bascule met an error, which is in its log' };
    }
  }

  async #setupOf(guest: Guest, mustRead: boolean, at: number): Promise<GuestSetup | undefined> {
    const cached = this.#setups.get(guest.vmid);
    if (cached && !mustRead && Math.abs(at - cached.at) < SETUP_LASTS) return cached.setup;
    const { setup } = readGuestConfig(await this.#connection.observe(configEndpoint(guest)));
    if (setup) this.#setups.set(guest.vmid, { at, setup });
    return setup;
  }
}

type OwnMemory = typeof survivalDetector.initialMemory;

const isUnconfirmed = ({ open }: OwnMemory): boolean => Object.values(open).some(({ told }) => !told);

/** A clock that was set back counts like one that has gone on. */
const secondsSince = (then: number | undefined, now: number): number =>
  Math.abs(now - (then ?? Number.NEGATIVE_INFINITY));
