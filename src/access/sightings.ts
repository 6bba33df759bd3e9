import { HOUR, toMs } from '../core/basics/time-units.ts';
import { type Clock, hasElapsed } from '../core/clock.ts';
import type { Log } from '../core/log.ts';
import type { CtUser, NodeReader, Sighting, Sightings } from '../core/node-program/nodes.ts';
import { readJsonSetting } from '../core/store/json-setting.ts';
import type { Store } from '../core/store/store.ts';
import { KeyedQueue } from '../core/waiting/keyed-queue.ts';

/**
 * Remembers the accounts of each guest as they were last read, by whichever command or schedule. Sightings are settings
 * and no kept records: they grant nothing, and losing them costs one night's reads.
 */

interface SightingParts {
  readonly store: Pick<Store, 'setting' | 'saveSetting' | 'forgetSetting'>;
  readonly clock: Pick<Clock, 'now'>;
  readonly log: Pick<Log, 'warn'>;
}

/** A guest decides how many accounts and keys it has. */
const MAX_KEYS = 100;
const MAX_CHARACTERS = 100_000;
/** The same accounts are stored again only this rarely. */
const RENEW_AFTER_MS = toMs(HOUR);

export function withSightings(nodes: NodeReader, cluster: string, parts: SightingParts): NodeReader {
  const sightings = new StoredSightings(cluster, parts);
  async function noting<T>(vmid: number, read: () => Promise<T>, usersIn: (answer: T) => readonly CtUser[]) {
    // A slow read that overwrites a newer one is then merely stale.
    const at = parts.clock.now();
    const answer = await read();
    await sightings.note(vmid, { at, users: withinLimits(usersIn(answer)) });
    return answer;
  }
  return {
    ...nodes,
    sightings,
    users: (node, vmid, seconds) =>
      noting(
        vmid,
        () => nodes.users(node, vmid, seconds),
        (users) => users,
      ),
    accounts: (node, vmid, login, seconds) =>
      noting(
        vmid,
        () => nodes.accounts(node, vmid, login, seconds),
        ({ users }) => users,
      ),
  };
}

/** The bot's own accounts come first, so that no other can push them out. */
function withinLimits(users: readonly CtUser[]): readonly CtUser[] {
  let room = MAX_CHARACTERS;
  return users
    .toSorted((a, b) => Number(b.ours) - Number(a.ours))
    .map((user) => ({ ...user, keys: user.keys.slice(0, MAX_KEYS) }))
    .filter((user) => {
      const size = JSON.stringify(user).length;
      if (size > room) return false;
      room -= size;
      return true;
    });
}

/** One setting lists the guests, and each guest has its own. Only the leader reads guests, so they are loaded once. */
class StoredSightings implements Sightings {
  readonly #setting: string;
  readonly #parts: SightingParts;
  readonly #turns = new KeyedQueue();
  readonly #storedAt = new Map<number, number>();
  #all: Map<number, Sighting> | undefined;

  constructor(cluster: string, parts: SightingParts) {
    this.#setting = `sightings/${cluster}`;
    this.#parts = parts;
  }

  all(): Promise<ReadonlyMap<number, Sighting>> {
    return this.#inTurn(async (all) => new Map(all));
  }

  forget(vmid: number): Promise<void> {
    return this.#inTurn(async (all) => {
      if (!all.delete(vmid)) return;
      this.#storedAt.delete(vmid);
      await this.#parts.store.forgetSetting(`${this.#setting}/${vmid}`);
      await this.#saveList();
    });
  }

  /** A failed write does not fail the read that it comes from. */
  async note(vmid: number, sighting: Sighting): Promise<void> {
    await this.#inTurn(async (all) => {
      const isSame = JSON.stringify(all.get(vmid)?.users) === JSON.stringify(sighting.users);
      const storedAt = this.#storedAt.get(vmid);
      all.set(vmid, sighting);
      if (isSame && storedAt !== undefined && !hasElapsed(RENEW_AFTER_MS, storedAt, sighting.at)) return;
      await this.#parts.store.saveSetting(`${this.#setting}/${vmid}`, JSON.stringify(sighting));
      this.#storedAt.set(vmid, sighting.at);
      if (storedAt === undefined) await this.#saveList();
    }).catch((error: unknown) => this.#parts.log.warn({ vmid, error: String(error) }, 'a sighting was not stored'));
  }

  #saveList(): Promise<void> {
    return this.#parts.store.saveSetting(this.#setting, JSON.stringify([...this.#storedAt.keys()]));
  }

  #inTurn<T>(work: (all: Map<number, Sighting>) => Promise<T>): Promise<T> {
    return this.#turns.run(this.#setting, async () => {
      this.#all ??= await this.#load();
      return work(this.#all);
    });
  }

  async #load(): Promise<Map<number, Sighting>> {
    const { store } = this.#parts;
    const all = new Map<number, Sighting>();
    for (const vmid of (await readJsonSetting<number[]>(store, this.#setting)) ?? []) {
      const sighting = await readJsonSetting<Sighting>(store, `${this.#setting}/${vmid}`);
      if (!sighting) continue;
      all.set(vmid, sighting);
      this.#storedAt.set(vmid, sighting.at);
    }
    return all;
  }
}
