import { z } from 'zod';
import { toMs } from '../core/basics/time-units.ts';
import type { Card } from '../core/chat/card.ts';
import type { Clock } from '../core/clock.ts';
import type { BotRoster } from '../core/store/spread.ts';
import type { Store } from '../core/store/store.ts';
import type { Notices } from '../messages/notices.ts';

export interface HungBotsParts {
  readonly clock: Pick<Clock, 'now'>;
  readonly store: Pick<Store, 'setting' | 'saveSetting'>;
  readonly notices: Pick<Notices, 'post'>;
  readonly clusters: ReadonlyMap<string, unknown>;
}

/** A bot that gives no sign of life for this long counts as hung. */
const HUNG_AFTER_MS = toMs(30);
/** It keeps its clusters for this long after we saw that: perhaps all bots stood still, and we only woke first. */
const GRACE_MS = toMs(5);

/** Each unresolved notice is stored with its cluster, the id of the bot that hung, and the key of its message. */
const openNoticesSchema = z.array(z.object({ cluster: z.string(), member: z.number(), key: z.string() }));
type OpenNotices = z.infer<typeof openNoticesSchema>;
const SETTING_KEY = 'spread/hung';

/** Finds other bots whose session lives while they do nothing. It only decides when to take over; the store makes that safe. */
export class HungBots {
  readonly #parts: HungBotsParts;
  /** For each bot's id, when we first saw it hang. */
  #hungSince: ReadonlyMap<number, number> = new Map();
  #openNotices: OpenNotices | undefined;

  constructor(parts: HungBotsParts) {
    this.#parts = parts;
  }

  get isAnyHung(): boolean {
    return this.#hungSince.size > 0;
  }

  /** Returns the ids of the bots that are to lose their clusters. */
  findHung({ members }: BotRoster, ownId: number): ReadonlySet<number> {
    const now = this.#parts.clock.now();
    const hung = members.filter(({ id, silentFor = 0 }) => id !== ownId && silentFor > HUNG_AFTER_MS);
    this.#hungSince = new Map(hung.map(({ id }) => [id, this.#hungSince.get(id) ?? now]));
    const pastGrace = [...this.#hungSince].filter(([, since]) => now - since >= GRACE_MS);
    return new Set(pastGrace.map(([id]) => id));
  }

  /** The leader calls this after {@link findHung}. Each cluster of a hung bot gets one message, which later says how that ended. */
  async report({ members, owners }: BotRoster): Promise<void> {
    const { clock, clusters, notices, store } = this.#parts;
    const known = this.#openNotices ?? openNoticesSchema.parse(JSON.parse((await store.setting(SETTING_KEY)) ?? '[]'));
    const added = [...owners]
      .filter(([cluster, member]) => this.#hungSince.has(member) && !known.some((notice) => notice.cluster === cluster))
      .map(([cluster, member]) => ({ cluster, member, key: `bot-hangs/${clock.now()}` }));
    const all = [...known, ...added];
    // They are stored before they are posted, so that the next leader posts under the same key.
    if (added.length > 0) await store.saveSetting(SETTING_KEY, JSON.stringify(all));

    const stillOpen: OpenNotices = [];
    for (const notice of all) {
      const { cluster, key, member } = notice;
      const workingOwner = members.find(({ id }) => id === owners.get(cluster) && !this.#hungSince.has(id));
      if (!workingOwner) stillOpen.push(notice);
      if (!clusters.has(cluster)) continue;
      if (workingOwner) await notices.post(cluster, { key, card: resolvedCard(cluster, workingOwner.id !== member) });
      else if (!this.#openNotices?.includes(notice)) await notices.post(cluster, { key, card: hungCard(cluster) });
    }
    if (stillOpen.length < all.length) await store.saveSetting(SETTING_KEY, JSON.stringify(stillOpen));
    this.#openNotices = stillOpen;
  }
}

const hungCard = (cluster: string): Card => ({
  title: `Cluster ${cluster} is NOT MONITORED: its bot hangs`,
  tone: 'bad',
  lines: [
    'No alerts come for it, and its runs wait. Another bot takes over within seconds, unless a step might then run twice.',
    'Next: kill the bot whose /healthz does not answer, and start it again.',
  ],
});

function resolvedCard(cluster: string, wasTakenOver: boolean): Card {
  const title = `Resolved: cluster ${cluster} is monitored again`;
  if (!wasTakenOver) return { title, tone: 'good', lines: ['Its bot hung for a while, and works again.'] };
  const lines = [
    'Its bot hung, and another has taken over.',
    'Next: if /healthz of a bot still does not answer, restart that bot.',
  ];
  return { title, tone: 'good', lines };
}
