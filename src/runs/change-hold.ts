import type { Clock } from '../core/clock.ts';
import type { DescribedReadOnlyHold } from '../core/commands/command.ts';
import type { Plan } from '../core/plans/plan.ts';
import { readJsonSetting } from '../core/store/json-setting.ts';
import type { Store } from '../core/store/store.ts';
import { keepsDataOrEndsAccess } from './queue.ts';

/** The store was proven to be an older copy. This is stored as JSON, and its times are epoch milliseconds. */
export interface OlderStore {
  readonly from: number;
  readonly until: number;
  /** A sentence that says what proves it. It names no guest. */
  readonly proof: string;
  /** The clusters whose changes still wait for an admin. */
  readonly held: readonly string[];
}

const SETTING = 'older-store';
const AUDIT_ID = 'store';
const WHY_HELD = 'Bascule started from an older copy of its store, so changes wait until an admin allows them';

export const ALLOW_CHANGES = { label: 'Allow changes', command: 'readonly off', options: { cluster: 'all' } };

const readOlderStore = (store: Pick<Store, 'setting'>) => readJsonSetting<OlderStore>(store, SETTING);

function whyHeld(older: OlderStore | undefined, plan: Plan): string | undefined {
  if (!older?.held.includes(plan.cluster) || keepsDataOrEndsAccess({ plan })) return undefined;
  return `${WHY_HELD} with {root}readonly off`;
}

/** A runner asks the store, since it may work in another process than the leader. */
export const readWhyHeld = async (store: Pick<Store, 'setting'>, plan: Plan): Promise<string | undefined> =>
  whyHeld(await readOlderStore(store), plan);

/** A restored store may have forgotten a read-only mode, so changes wait for an admin's “Allow changes” (`readonly off`). */
export class ChangeHold {
  readonly #store: Pick<Store, 'audit' | 'saveSetting' | 'setting'>;
  readonly #clock: Clock;
  #older: OlderStore | undefined;

  constructor(store: Pick<Store, 'audit' | 'saveSetting' | 'setting'>, clock: Clock) {
    this.#store = store;
    this.#clock = clock;
  }

  async load(): Promise<void> {
    this.#older = await readOlderStore(this.#store);
  }

  get older(): OlderStore | undefined {
    return this.#older;
  }

  get holds(): readonly DescribedReadOnlyHold[] {
    const { held = [], until: at = 0 } = this.#older ?? {};
    return held.map((cluster) => ({ cluster, at, reason: WHY_HELD, says: `${WHY_HELD}.` }));
  }

  whyHeld(plan: Plan): string | undefined {
    return whyHeld(this.#older, plan);
  }

  async begin(older: OlderStore): Promise<void> {
    const from = new Date(older.from).toISOString();
    const until = new Date(older.until).toISOString();
    const why = `The store is an older copy, and decisions from ${from} to ${until} may be forgotten. ${older.proof}`;
    await this.#store.audit([
      { at: this.#clock.now(), id: AUDIT_ID, kind: 'older-store', who: 'bot', body: { from, until, why } },
    ]);
    await this.#save(older);
  }

  /** Without a cluster it ends for all. Resolves false if nothing was held there. */
  async end(cluster: string | undefined, by: string, reason: string): Promise<boolean> {
    const older = this.#older;
    const held = older?.held.filter((name) => cluster !== undefined && name !== cluster) ?? [];
    if (!older || held.length === older.held.length) return false;
    const body = { cluster: cluster ?? null, reason };
    await this.#store.audit([{ at: this.#clock.now(), id: AUDIT_ID, kind: 'changes-allowed', who: by, body }]);
    await this.#save({ ...older, held });
    return true;
  }

  async #save(older: OlderStore): Promise<void> {
    await this.#store.saveSetting(SETTING, JSON.stringify(older));
    this.#older = older;
  }
}
