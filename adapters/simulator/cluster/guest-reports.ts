import { MINUTE, toMs } from '../../../src/core/basics/time-units.ts';
import type { SimulatedGuest, SimulatedStorage } from './state.ts';
import type { SimulatorClock } from './types.ts';

/** pvestatd reports the guests of its node this often. */
export const REPORT_ROUND_MS = toMs(10);

/** Its last values are shown this long after a node was lost, and are kept this long after a guest was destroyed. */
export const STATS_STALE_AFTER_MS = toMs(5 * MINUTE);

interface Report {
  /** It is undefined if no guest with this vmid was reported. */
  readonly guest: SimulatedGuest | undefined;
  readonly until: number;
}

const placeOf = (node: string, { id, shared }: SimulatedStorage) => (shared ? id : `${node}/${id}`);

/**
 * /cluster/resources knows at once which guests exist, and where. Their names and states come from pvestatd's last
 * round, by vmid, and so does the use of each storage. Only changes that are announced here lag, so what a test sets by
 * hand counts as long past.
 */
export class GuestReports {
  /** The numbers of guests that were created or destroyed, which 9.3 records for `next-id`. */
  readonly formerVmids = new Set<number>();
  roundMs = REPORT_ROUND_MS;
  readonly #clock: SimulatorClock;
  readonly #outdated = new Map<number, Report>();
  readonly #ofDestroyed = new Map<number, Report>();
  readonly #ofFailedRestores = new Map<number, Report>();
  readonly #ofStorages = new Map<string, { readonly used: number; readonly until: number }>();

  constructor(clock: SimulatorClock) {
    this.#clock = clock;
  }

  /** The guest as it was last reported, which may be an earlier guest with its vmid, or none. */
  of(guest: SimulatedGuest): SimulatedGuest | undefined {
    const report = this.#unlessExpired(this.#outdated.get(guest.vmid));
    return report ? report.guest : guest;
  }

  beforeChange(guest: SimulatedGuest): void {
    const reported = this.of(guest);
    this.#showUntilNextRound(guest.vmid, reported && { ...reported, config: { ...reported.config } });
  }

  beforeCreation(vmid: number): void {
    this.formerVmids.add(vmid);
    this.#showUntilNextRound(vmid, this.#unlessExpired(this.#ofDestroyed.get(vmid))?.guest);
  }

  beforeDestruction(guest: SimulatedGuest): void {
    this.formerVmids.add(guest.vmid);
    this.#ofDestroyed.set(guest.vmid, { guest: this.of(guest), until: this.#clock.now() + STATS_STALE_AFTER_MS });
    this.#outdated.delete(guest.vmid);
  }

  afterFailedRestore(guest: SimulatedGuest): void {
    const blank = { ...guest, config: {}, running: false };
    this.#ofFailedRestores.set(guest.vmid, { guest: blank, until: this.#clock.now() + STATS_STALE_AFTER_MS });
  }

  /** A number keeps its last report, whichever node sent it. A node that is off sends no newer one (PVE 9.3, recorded). */
  ofFailedRestore(vmid: number): SimulatedGuest | undefined {
    return this.#unlessExpired(this.#ofFailedRestores.get(vmid))?.guest;
  }

  /** The use of a storage as it was last reported, unless that is still true. */
  outdatedUse(node: string, storage: SimulatedStorage): number | undefined {
    return this.#unlessExpired(this.#ofStorages.get(placeOf(node, storage)))?.used;
  }

  beforeWriting(node: string, storage: SimulatedStorage, used: number): void {
    const report = { used: this.outdatedUse(node, storage) ?? used, until: this.#nextRound() };
    this.#ofStorages.set(placeOf(node, storage), report);
  }

  catchUpWith(node: string, storage: SimulatedStorage): void {
    this.#ofStorages.delete(placeOf(node, storage));
  }

  /** Runs a round of pvestatd on every node now. */
  catchUp(): void {
    this.#outdated.clear();
    this.#ofStorages.clear();
  }

  #showUntilNextRound(vmid: number, guest: SimulatedGuest | undefined): void {
    this.#outdated.set(vmid, { guest, until: this.#nextRound() });
  }

  #nextRound(): number {
    const now = this.#clock.now();
    return now - (now % this.roundMs) + this.roundMs;
  }

  #unlessExpired<T extends Pick<Report, 'until'>>(report: T | undefined): T | undefined {
    return report && this.#clock.now() < report.until ? report : undefined;
  }
}
