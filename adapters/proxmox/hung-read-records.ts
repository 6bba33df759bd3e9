import { parseJson } from '../../src/core/basics/json.ts';
import { HungRead, type WorkerGateParts } from '../../src/core/cluster/hung-reads.ts';

type Place = Pick<HungRead, 'node' | 'subject'>;

export const isSamePlace = (one: Place, other: Place): boolean =>
  one.node === other.node && one.subject === other.subject;

/** Keeps the hung reads of a cluster in the store, since their workers stay held when the bot restarts. */
export class HungReadRecords {
  all: readonly HungRead[] = [];
  parts: WorkerGateParts | undefined;
  /** It resolves when all changes are stored, and never rejects. */
  saved: Promise<void> = Promise.resolve();
  readonly #cluster: string;
  #loading: Promise<void> | undefined;

  constructor(cluster: string) {
    this.#cluster = cluster;
  }

  find(place: Place): HungRead | undefined {
    return this.all.find((read) => isSamePlace(read, place));
  }

  /** Replaces the record of that place, or removes it. */
  set(place: Place, read?: HungRead): void {
    const all = [...this.all.filter((other) => !isSamePlace(other, place)), ...(read ? [read] : [])];
    this.all = all;
    this.saved = this.saved
      .then(() => this.parts?.store.saveSetting(`hung-reads/${this.#cluster}`, JSON.stringify(all)))
      .catch((error: unknown) => this.#logFailure(error));
  }

  load(): Promise<void> | undefined {
    if (this.parts) this.#loading ??= this.#read(this.parts);
    return this.#loading;
  }

  async #read({ store, isShared }: WorkerGateParts): Promise<void> {
    const before = this.all;
    try {
      await this.saved;
      const text = await store.setting(`hung-reads/${this.#cluster}`);
      // What has changed here meanwhile is newer.
      if (text !== undefined && this.all === before) this.all = HungRead.array().parse(parseJson(text));
      if (isShared) this.#loading = undefined;
    } catch (error) {
      this.#loading = undefined;
      this.#logFailure(error);
    }
  }

  #logFailure(error: unknown): void {
    this.parts?.log.warn({ cluster: this.#cluster, error: String(error) }, 'hung reads are kept only in memory');
  }
}
