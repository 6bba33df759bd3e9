import type { Storage, StorageListing, UnreadStorage } from '../../src/core/cluster/cluster.ts';
import { Failed, unlessFailed } from '../../src/core/failure.ts';
import * as schema from '../../src/core/pve/answers/for-commands.ts';
import type { StorageContentRow } from '../../src/core/pve/answers/storage.ts';
import { type ApiRead, apiReads } from '../../src/core/pve/api-reads.ts';
import { contentFilter } from '../../src/core/pve/content-types.ts';
import { mayReserveMatter } from '../../src/core/pve/reserved-space.ts';
import { asBystander, involve } from '../../src/core/waiting/bystanders.ts';
import { CachingReader } from './caching-reader.ts';
import { HeldBack } from './held-back.ts';
import { blameStorage, failOnSilentNode } from './storage-failures.ts';
import { isSameEverywhere, storagesOfNode } from './storages.ts';

/** After this long without its list, a Backup Server is asked whether it is alive. */
const LATE_MS = 500;

type Rows = StorageContentRow[];

interface StorageRows {
  readonly id: string;
  readonly rows: Rows;
}

const placeOf = (node: string, storage: string): string => `${node.toLowerCase()}/${storage}`;

/**
 * This part of the reader knows which storages work, and which of them a command waits for.
 *
 * `/nodes/N/storage` and `/nodes/N/storage/S/status` activate every storage of the node in turn, so one that hangs
 * holds them up. Only `content=` narrows the first. A list of content activates its own storage alone, and `/storage`
 * and `/cluster/resources` none (pve-storage 9.1, source).
 */
export class StorageStateReader extends CachingReader {
  readonly #neededPlaces = new Set<string>();
  /** By place, the first list that was asked of it. */
  readonly #firstLists = new Map<string, ApiRead>();

  async storages(node: string, needed: readonly (string | undefined)[] = []): Promise<readonly Storage[]> {
    for (const id of needed) if (id !== undefined) this.#neededPlaces.add(placeOf(node, id));
    const [{ name, online }, config] = await Promise.all([this.findNode(node), this.#storageConfig()]);
    if (!online) failOnSilentNode(this.name, name, 'is offline');
    const resources = await this.resources();
    const storages = storagesOfNode(name, config, resources);
    // pvestatd reports all storages at once, so one that hangs can leave the others without a report too.
    const hasReport = storages.some(({ active }) => active);
    // Only a token with Datastore.Audit on a storage finds it among the resources.
    const isListed = (id: string) => resources.some((row) => row.type === 'storage' && row.storage === id);
    const unreported = storages.filter(
      ({ active, disabled, id }) => !active && !disabled && !(hasReport && isListed(id)),
    );
    const [reported, live] = await Promise.all([
      Promise.all(
        storages.map(async (storage) => {
          if (!storage.active || !needed.includes(storage.id)) return storage;
          const active = await this.#isWorking(name, storage.id).catch((error: unknown) => {
            // While something else hangs, the report of pvestatd must do, and the card says what was not checked.
            if (error instanceof HeldBack && error.isForAnother) return true;
            throw error;
          });
          return {
            ...storage,
            active,
            free: active ? await this.#availableBytes(name, storage, storages) : storage.free,
          };
        }),
      ),
      this.#readUnreported(name, unreported, storages),
    ]);
    return reported.map((storage) => live.find(({ id }) => id === storage.id) ?? storage);
  }

  /** Any node may hang but the one that answers the bot. So that one is asked for what all nodes see alike. */
  protected async nodeToList(node: string, storage: string): Promise<string> {
    const [{ name }, config, resources] = await Promise.all([
      this.findNode(node),
      this.#storageConfig(),
      this.resources(),
    ]);
    const hasIt = (some: string) =>
      storagesOfNode(some, config, resources).some((one) => one.id === storage && one.active && isSameEverywhere(one));
    if (!hasIt(name)) return name;
    const status = await this.getIfAllowed(apiReads.clusterStatus(), schema.ClusterStatusAnswer);
    const entry = status.find((row) => row.type === 'node' && row.local)?.name;
    if (entry === undefined || !hasIt(entry)) return name;
    if (this.#neededPlaces.has(placeOf(name, storage))) this.#neededPlaces.add(placeOf(entry, storage));
    return entry;
  }

  /** A storage that is not needed is a bystander, until it shows that it is alive and only slow with its list. */
  protected async list(node: string, storage: string, read: ApiRead): Promise<Rows> {
    if (this.#neededPlaces.has(placeOf(node, storage))) return this.#ask(node, storage, read);
    // A second question beside the list could cost a second worker, so a storage that is known to be slow gets it first.
    if (this.client.gate.isSlow(storage) && !(await this.#isBackupServer(storage))) {
      await asBystander(() => this.#ask(node, storage, apiReads.storageAnswers(node, storage)));
      involve([storage]);
    }
    const timer = setInterval(() => {
      if ((this.client.gate.underWayMs(node, storage) ?? 0) >= LATE_MS) this.#involveIfServerIsAlive(node, storage);
    }, LATE_MS / 5);
    try {
      return await asBystander(() => this.#ask(node, storage, read));
    } finally {
      clearInterval(timer);
    }
  }

  /** Lists every storage for this kind of content. One that fails must not hide what the others hold. */
  protected async listEach(
    node: string,
    kind: string,
    readOf: (storage: string) => ApiRead,
  ): Promise<StorageListing<StorageRows>> {
    const storages = (await this.storages(node)).filter(({ disabled, content }) => !disabled && content.includes(kind));
    const answers = await Promise.all(
      storages.map(async (storage): Promise<StorageRows | UnreadStorage> => {
        const { id, active } = storage;
        if (!active) return { ...storage, why: `Storage ${id} is not active on ${node}` };
        try {
          return { id, rows: await this.list(node, id, readOf(id)) };
        } catch (error) {
          if (!(error instanceof Failed)) throw error;
          return { ...storage, why: error.why };
        }
      }),
    );
    return { found: answers.filter((answer) => 'rows' in answer), unread: answers.filter((answer) => 'why' in answer) };
  }

  /** Like `list`, but a storage that the token may not look into holds nothing for it. */
  protected async listIfAllowed(node: string, storage: string, read: ApiRead): Promise<Rows> {
    return (await unlessFailed(() => this.list(node, storage, read), 'no-privilege')) ?? [];
  }

  /** The storage is waited for. One that the token may not look into holds nothing for it. */
  protected listOrFail(node: string, storage: string, read: ApiRead): Promise<Rows> {
    return this.getIfAllowed(read, schema.StorageContentAnswer).catch((error: unknown) => {
      throw blameStorage(error, node, storage);
    });
  }

  async #storageConfig() {
    const read = apiReads.storageConfig();
    const rows = await this.get(read, schema.StorageConfigAnswer);
    if (rows.length === 0) await this.assertMayList(read, ['Datastore.Audit', 'Datastore.AllocateSpace'], ['/storage']);
    return rows;
  }

  /** Asks each of these storages by itself. Its figures stay unknown if all its content is also that of a silent one. */
  async #readUnreported(node: string, storages: readonly Storage[], all: readonly Storage[]): Promise<Storage[]> {
    const answers = await Promise.all(
      storages.map(async (storage) => {
        const isWorking = () => this.#isWorking(node, storage.id);
        if (this.#neededPlaces.has(placeOf(node, storage.id))) return { storage, active: await isWorking() };
        return { storage, active: await unlessFailed(() => asBystander(isWorking)) };
      }),
    );
    // Where not one storage has answered, it is the node that is silent.
    if (answers.length > 0 && !all.some(({ active }) => active) && answers.every(({ active }) => active === undefined))
      failOnSilentNode(this.name, node, 'does not answer');
    const silent = all.filter((storage) => {
      const answer = answers.find((one) => one.storage === storage);
      return !storage.disabled && (answer ? answer.active === undefined : !storage.active);
    });
    return Promise.all(
      answers.map(async ({ storage, active = false }) => {
        const content = contentFilter(storage.content, contentOf(silent));
        if (!active || content === undefined) return { ...storage, active };
        const rows = await this.get(apiReads.storages(node, content), schema.StoragesAnswer);
        // An inactive storage reports zeroes, which would read as full.
        const row = rows.find((one) => one.storage === storage.id && one.active);
        return { ...storage, active, free: row?.avail, total: row?.total };
      }),
    );
  }

  /** The report of pvestatd stands where another storage may hold up the answer. */
  async #availableBytes(node: string, storage: Storage, all: readonly Storage[]): Promise<number | undefined> {
    const { id, type, free, total = 0 } = storage;
    const silent = all.filter(({ active, disabled }) => !active && !disabled);
    const content = contentFilter(storage.content, contentOf(silent));
    if (free === undefined || content === undefined || !mayReserveMatter(type, total - free, total)) return free;
    const read = () => this.get(apiReads.storages(node, content), schema.StoragesAnswer);
    const rows = await unlessFailed(() => asBystander(read));
    return rows?.find((row) => row.storage === id && row.active)?.avail ?? free;
  }

  /** It throws where there is no answer at all. */
  async #isWorking(node: string, storage: string): Promise<boolean> {
    // A node takes only two such reads at a time, so a list that was asked for anyway spares this one.
    const list = this.#firstLists.get(placeOf(node, storage));
    if (list && (await this.#isListed(node, storage, list))) return true;
    return this.#isListed(node, storage, apiReads.storageAnswers(node, storage));
  }

  async #isListed(node: string, storage: string, read: ApiRead): Promise<boolean> {
    try {
      await this.listOrFail(node, storage, read);
      return true;
    } catch (error) {
      if (error instanceof Failed && error.failure.sent === 'refused') return false;
      throw error;
    }
  }

  async #isBackupServer(id: string): Promise<boolean> {
    return (await this.#storageConfig()).some(({ storage, type }) => storage === id && type === 'pbs');
  }

  /**
   * Proxmox limits this question to a Backup Server to 7 s. It goes to another node if one has the storage, since the list
   * holds a worker here. Nobody waits for it, so it goes past the command's deadline.
   */
  #involveIfServerIsAlive(node: string, id: string): void {
    const ask = async () => {
      if (!(await this.#isBackupServer(id))) return;
      const rows = (await this.resources()).filter((row) => row.type === 'storage');
      const other = rows.find((row) => row.storage === id && row.status === 'available' && row.node !== node)?.node;
      await this.client.get(apiReads.storageAnswers(other ?? node, id));
      involve([id]);
    };
    void this.askOnce(`whether ${id} is alive`, () => Promise.allSettled([ask()]));
  }

  protected noteList(node: string, storage: string, read: ApiRead): void {
    if (!this.#firstLists.has(placeOf(node, storage))) this.#firstLists.set(placeOf(node, storage), read);
  }

  #ask(node: string, storage: string, read: ApiRead): Promise<Rows> {
    this.noteList(node, storage, read);
    return this.get(read, schema.StorageContentAnswer).catch((error: unknown) => {
      throw blameStorage(error, node, storage);
    });
  }
}

const contentOf = (storages: readonly Storage[]): string[] => storages.flatMap(({ content }) => content);
