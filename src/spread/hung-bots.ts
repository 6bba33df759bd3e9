import { z } from 'zod';
import type { Card } from '../core/card.ts';
import type { Clock } from '../core/clock.ts';
import type { Roster } from '../core/spread.ts';
import type { Store } from '../core/store.ts';
import type { Notices } from '../messages/notices.ts';

export interface HungParts {
  readonly clock: Pick<Clock, 'now'>;
  readonly store: Pick<Store, 'setting' | 'saveSetting'>;
  readonly notices: Pick<Notices, 'post'>;
  readonly clusters: ReadonlyMap<string, unknown>;
}

/** Without a sign of life for so long, a bot hangs. Milliseconds. */
const SILENT = 30_000;
/** It keeps its clusters for so long after we saw that: perhaps all stood still, and we only woke first. */
const GRACE = 5000;

/** Messages that stand open: the cluster, and the bot that hung. */
const openSchema = z.array(z.object({ cluster: z.string(), member: z.number(), key: z.string() }));
type Open = z.infer<typeof openSchema>;
const SETTING = 'spread/hung';

/** Other bots whose session lives while they do nothing. Only when to take over is decided here; the store keeps it safe. */
export class HungBots {
  readonly #parts: HungParts;
  /** By id: when we first saw it hang. */
  #since: ReadonlyMap<number, number> = new Map();
  #open: Open | undefined;

  constructor(parts: HungParts) {
    this.#parts = parts;
  }

  get any(): boolean {
    return this.#since.size > 0;
  }

  /** Returns the ids of those that are to lose their clusters. */
  look({ members }: Roster, own: number): ReadonlySet<number> {
    const now = this.#parts.clock.now();
    const silent = members.filter(({ id, silentFor = 0 }) => id !== own && silentFor > SILENT);
    this.#since = new Map(silent.map(({ id }) => [id, this.#since.get(id) ?? now]));
    return new Set([...this.#since].flatMap(([id, since]) => (now - since >= GRACE ? [id] : [])));
  }

  /** (leader) After `look`: one message for each cluster of a bot that hangs, which later says how that ended. */
  async report({ members, owners }: Roster): Promise<void> {
    const { clock, clusters, notices, store } = this.#parts;
    const known = this.#open ?? openSchema.parse(JSON.parse((await store.setting(SETTING)) ?? '[]'));
    const fresh = [...owners]
      .filter(([cluster, member]) => this.#since.has(member) && !known.some((one) => one.cluster === cluster))
      .map(([cluster, member]) => ({ cluster, member, key: `bot-hangs/${clock.now()}` }));
    // Stored first, so that the next leader posts under the same key.
    if (fresh.length > 0) await store.saveSetting(SETTING, JSON.stringify([...known, ...fresh]));
    const open: Open = [];
    for (const one of [...known, ...fresh]) {
      const { cluster, key, member } = one;
      const owner = members.find(({ id }) => id === owners.get(cluster) && !this.#since.has(id));
      if (!owner) open.push(one);
      const isNews = owner || !this.#open?.includes(one);
      if (isNews && clusters.has(cluster))
        await notices.post(cluster, { key, card: owner ? resolved(cluster, owner.id !== member) : hangs(cluster) });
    }
    if (open.length < known.length + fresh.length) await store.saveSetting(SETTING, JSON.stringify(open));
    this.#open = open;
  }
}

const hangs = (cluster: string): Card => ({
  title: `Cluster ${cluster} is NOT MONITORED: its bot hangs`,
  tone: 'bad',
  lines: [
    'No alerts come for it, and its runs wait. Another bot takes over within seconds, unless a step might then run twice.',
    'Next: kill the bot whose /healthz does not answer, and start it again.',
  ],
});

const resolved = (cluster: string, moved: boolean): Card => ({
  title: `Resolved: cluster ${cluster} is monitored again`,
  tone: 'good',
  lines: moved
    ? [
        'Its bot hung, and another has taken over.',
        'Next: if /healthz of a bot still does not answer, restart that bot.',
      ]
    : ['Its bot hung for a while, and works again.'],
});
