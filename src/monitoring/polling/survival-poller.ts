import { isDeepStrictEqual } from 'node:util';
import type { Observation } from '../../core/alerts/news.ts';
import { withoutTestCopies } from '../../core/backups/restore-tests/copies.ts';
import { DAY, HOUR, MINUTE, toSeconds } from '../../core/basics/time-units.ts';
import type { ClusterConnection, Guest, GuestSetup } from '../../core/cluster/cluster.ts';
import { Failed } from '../../core/failure.ts';
import type { CheckSurvival } from '../../core/ha/survival-check.ts';
import { memoryOf } from '../all-detectors/detector-list.ts';
import type { DetectorMemory } from '../all-detectors/index.ts';
import { SURVIVAL_ENDPOINT, type SurvivalAnswer, survivalDetector, weakGuestsIn } from '../conditions/survival.ts';
import { configEndpoint, GUEST_CONFIG_PATH, readGuestConfig } from '../detection/guest-configs.ts';
import { haDetector, nodeTables } from '../detectors/ha/index.ts';
import { configuredReplicationJobs } from '../detectors/replication/job.ts';
import type { KnownCluster } from './poll-schedule.ts';
import type { PollerParts } from './poller-types.ts';

/** A little under five minutes, so that the jitter of the polls does not make it ten. */
const SOON = 5 * MINUTE - 15;
/** HA takes this long to bring its guests back to a node that has returned. */
const SETTLES_WITHIN = 15 * MINUTE;
/** Monitoring reads these configs several times an hour anyway. One that is older than this is read here. */
const SETUP_LASTS = 2 * HOUR;

/**
 * Decides when the guests are judged: hourly, and sooner after a change. A guest that may not come back is judged every
 * five minutes for an hour, while somebody is likely to work on it.
 */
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
  #hasChanged = false;
  #hasConfigChanged = false;
  /** The guests that Bascule has changed since the last check. It is undefined if it has changed nothing. */
  #changedByBot: readonly number[] | undefined;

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
      this.#hasChanged ||= listed !== this.#jobs;
      this.#jobs = listed;
    }
    if (!GUEST_CONFIG_PATH.test(answer.endpoint)) return;
    const { vmid, setup } = readGuestConfig(answer);
    const before = this.#setups.get(vmid)?.setup;
    if (!setup || !before) return;
    // Each snapshot and backup changes the digest.
    this.#hasConfigChanged ||= !isDeepStrictEqual({ ...before, digest: '' }, { ...setup, digest: '' });
    this.#setups.set(vmid, { at: answer.at, setup });
  }

  noteChangeByBot(vmids: readonly number[]): void {
    this.#changedByBot = [...(this.#changedByBot ?? []), ...vmids];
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
    if (!checkSurvival || !known.ha || known.ha.quorate === false || !this.#isDue(known, own, isUnsettled, at)) return;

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

  #isDue(known: KnownCluster, own: OwnMemory, isUnsettled: boolean, at: number): boolean {
    const services = (known.ha?.services ?? []).map(({ sid, node, request }) => [sid, node, request].join()).join();
    this.#hasChanged ||= services !== this.#services;
    this.#services = services;
    const isWeak = weakGuestsIn(own).length > 0;
    const age = Math.abs(at - (this.#checkedAt ?? Number.NEGATIVE_INFINITY));
    if (own.failure) return age >= SOON;
    if (isUnsettled && Math.abs(at - (own.renewedAt ?? Number.NEGATIVE_INFINITY)) >= DAY) return age >= SOON;
    // Until a day has passed, such a check could only find that a guest was mended.
    if (isUnsettled && !isWeak) return false;
    if (this.#changedByBot) return true;
    // The change may be some minutes old when it is read.
    if (this.#hasConfigChanged && !isUnsettled) return age >= MINUTE;
    const isUnconfirmed = Object.values(own.open).some(({ told }) => !told);
    if (isUnconfirmed || (isWeak && at < this.#eagerUntil)) return age >= SOON;
    return age >= (this.#hasChanged && !isUnsettled ? SOON : HOUR);
  }

  async #check(checkSurvival: CheckSurvival, own: OwnMemory, isUnsettled: boolean, at: number) {
    const weak = weakGuestsIn(own);
    const changed = this.#changedByBot;
    if (changed && weak.length > 0) this.#eagerUntil = at + HOUR;
    const isEager = at < this.#eagerUntil || Object.values(own.open).some(({ told }) => !told);
    const rereads = new Set([...(changed ?? []), ...(isEager ? weak : [])]);
    this.#checkedAt = at;
    this.#hasChanged = false;
    this.#hasConfigChanged = false;
    this.#changedByBot = undefined;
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
