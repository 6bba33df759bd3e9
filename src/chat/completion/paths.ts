import { toMs } from '../../core/basics/time-units.ts';
import type { CompletionChoice, CompletionQuery } from '../../core/chat/chat.ts';
import { type Clock, hasElapsed } from '../../core/clock.ts';
import type { Guest } from '../../core/cluster/cluster.ts';
import type { NodeReader } from '../../core/node-program/nodes.ts';
import { formatIsoDateTimeWithZone } from '../../core/text/format.ts';

/** Keystrokes come fast, so those within this time share one listing of a folder. */
const CACHE_LIFETIME_MS = toMs(5);
const MAX_CACHED_LISTINGS = 50;

/** A container, with the reader that can list its files. */
export interface ReadableContainer {
  readonly cluster: string;
  readonly nodes: NodeReader;
  readonly guest: Guest;
}

/** Suggests paths and versions of files in containers. The caller has checked that the person may see them. */
export class PathCompleter {
  readonly #clock: Clock;
  readonly #cache = new Map<string, { readonly at: number; readonly choices: Promise<readonly CompletionChoice[]> }>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Lists the folder that was typed so far. Folders end in a slash, so that the person can go on typing. */
  names({ cluster, nodes, guest }: ReadableContainer, typed: string): Promise<readonly CompletionChoice[]> {
    const folder = /^\/(?:.*\/)?/s.exec(typed.trim())?.[0] ?? '/';
    return this.#cached(`${cluster}/${guest.node}/${guest.vmid}${folder}`, async () => {
      const path = folder === '/' ? folder : folder.slice(0, -1);
      const { names = [] } = await nodes.show(guest.node, guest.vmid, { path }, 'live');
      return names.map(({ name, type }) => {
        let value = folder + name;
        if (type === 'directory') value += '/';
        return { label: value, value };
      });
    });
  }

  versions(
    { cluster, nodes, guest }: ReadableContainer,
    { options }: CompletionQuery,
    zone: string,
  ): Promise<readonly CompletionChoice[]> {
    const path = options['path']?.trim();
    if (path === undefined || !path.startsWith('/')) return Promise.resolve([]);
    return this.#cached(`${cluster}/${guest.node}/${guest.vmid}${path}//versions`, async () => {
      const { versions, unopened = [] } = await nodes.versions(guest.node, guest.vmid, { path });
      return [...versions, ...unopened]
        .filter(({ from }) => from !== 'live')
        .map(({ from, taken }) => ({
          label: `${from} (${formatIsoDateTimeWithZone(toMs(taken), zone)})`,
          value: from,
        }));
    });
  }

  #cached(key: string, list: () => Promise<readonly CompletionChoice[]>): Promise<readonly CompletionChoice[]> {
    const now = this.#clock.now();
    const cached = this.#cache.get(key);
    if (cached && !hasElapsed(CACHE_LIFETIME_MS, cached.at, now)) return cached.choices;
    if (this.#cache.size >= MAX_CACHED_LISTINGS) this.#cache.clear();
    const choices = list();
    this.#cache.set(key, { at: now, choices });
    return choices;
  }
}
