import { z } from 'zod';
import type { Config } from '../config/schema.ts';
import type { Clock } from '../core/clock.ts';
import type { Hold, ToldHold } from '../core/command.ts';
import { fail } from '../core/failure.ts';
import type { Judge, Resource, Verdict } from '../core/policy.ts';
import type { NewAudit, Store } from '../core/store.ts';
import { dateAndTime } from '../core/text/format.ts';

export interface ReadOnlyParts {
  readonly config: Pick<Config, 'clusters' | 'readonly'>;
  readonly store: Pick<Store, 'keptRecords' | 'keepRecord'>;
  readonly clock: Clock;
  readonly nameOf: (person: string) => string;
}

const SHELF = 'read-only';
/** Key of the hold on every cluster; no cluster is called so. */
const ALL = '*';
/** The policy that refuses what changes something meanwhile. */
const POLICY = 'common.read-only';

const stored = z.object({
  cluster: z.string().optional(),
  by: z.string(),
  reason: z.string(),
  at: z.number(),
  until: z.number().optional(),
});

/**
 * Where nothing may be changed just now, by config or by command. The leader alone judges and writes: it reads the rows
 * when it begins to lead, so that a restart or a change of the leader lifts nothing.
 */
export class ReadOnly {
  readonly #parts: ReadOnlyParts;
  readonly #switched = new Map<string, Hold>();

  constructor(parts: ReadOnlyParts) {
    this.#parts = parts;
  }

  async load(): Promise<void> {
    this.#switched.clear();
    for (const { key, value } of await this.#parts.store.keptRecords(SHELF)) {
      // What cannot be read holds all the same: the brake must not fail open.
      const { data } = stored.safeParse(value);
      const { cluster, until, ...rest } = data ?? { by: 'somebody', reason: 'its record cannot be read', at: 0 };
      const where = key === ALL ? {} : { cluster: cluster ?? key };
      this.#switched.set(key, { ...rest, ...where, ...(until === undefined ? {} : { until }) });
    }
  }

  /** What holds a cluster, the longest first: the config, then every cluster's, then its own. Undefined: it may be changed. */
  of(cluster: string | undefined): ToldHold | undefined {
    return this.holds.find((hold) => hold.cluster === undefined || hold.cluster === cluster);
  }

  get holds(): readonly ToldHold[] {
    const { clock, config } = this.#parts;
    const now = clock.now();
    const set = { reason: 'readonly: true in the config, which chat cannot lift', at: 0 };
    const fixed = config.readonly
      ? [set]
      : Object.entries(config.clusters).flatMap(([cluster, entry]) => (entry.readonly ? [{ ...set, cluster }] : []));
    const switched = [...this.#switched].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, hold]) => hold);
    const all: readonly Hold[] = [...fixed, ...switched.filter(({ until }) => until === undefined || until > now)];
    return all.map((hold) => ({ ...hold, says: this.#says(hold) }));
  }

  /** Throws Failed when it would end sooner than what holds there already: that is lifting it, which fewer people may. */
  async on(hold: Hold & { readonly by: string }): Promise<void> {
    const key = hold.cluster ?? ALL;
    const { until: end = Number.POSITIVE_INFINITY } = hold;
    // NaN is neither before nor after anything: it would hold nothing and lift what holds.
    if (Number.isNaN(end))
      fail('bad-input', { what: 'Read-only mode NOT changed', why: 'Its end is not a time', next: 'correct it' });
    const before = this.#switched.get(key);
    if (before && end < (before.until ?? Number.POSITIVE_INFINITY))
      fail('conflict', {
        what: 'Read-only mode NOT changed: it would end sooner',
        why: this.#says(before),
        next: 'give a later end or none; {root}readonly off ends it now',
      });
    await this.#write(key, { ...hold }, this.#entry('readonly', hold.by, { on: true, ...hold }));
    this.#switched.set(key, hold);
  }

  /** False: there was none to lift. */
  async off(cluster: string | undefined, by: string, reason: string): Promise<boolean> {
    const key = cluster ?? ALL;
    if (!this.#switched.has(key)) return false;
    await this.#write(key, null, this.#entry('readonly', by, { on: false, cluster: cluster ?? null, reason }));
    return this.#switched.delete(key);
  }

  /** Takes away what is over; true when there was something. */
  async tick(): Promise<boolean> {
    const now = this.#parts.clock.now();
    const over = [...this.#switched.values()].filter(({ until }) => until !== undefined && until <= now);
    for (const { cluster } of over) await this.off(cluster, 'bot', 'its time was over');
    return over.length > 0;
  }

  #says({ by, reason, at, until, cluster }: Hold): string {
    if (by === undefined) return `It is ${reason}.`;
    const { config, nameOf } = this.#parts;
    const zone = (cluster === undefined ? Object.values(config.clusters)[0] : config.clusters[cluster])?.zone ?? 'UTC';
    const time = (ms: number) => dateAndTime(ms, zone);
    const end = until === undefined ? 'until somebody switches it off' : `until ${time(until)}`;
    return `${nameOf(by)} switched it on, ${time(at)}, ${end}: ${reason}`;
  }

  #write(key: string, value: Record<string, string | number | undefined> | null, entry: NewAudit): Promise<void> {
    const plain = value && Object.fromEntries(Object.entries(value).filter(([, one]) => one !== undefined));
    return this.#parts.store.keepRecord({ shelf: SHELF, key, value: plain as never, run: '', at: entry.at }, [entry]);
  }

  #entry(kind: string, who: string, body: NewAudit['body']): NewAudit {
    return { at: this.#parts.clock.now(), id: 'readonly', kind, who, body };
  }
}

/** Whatever is refused for read-only mode says who switched it on, why and until when. */
export function saysWhoHolds(judge: Judge, readOnly: ReadOnly): Judge {
  const told = (verdict: Verdict, resource: Resource): Verdict => {
    if (verdict.answer !== 'denied' || !verdict.policies.includes(POLICY)) return verdict;
    const hold = readOnly.of('cluster' in resource ? resource.cluster : undefined);
    return hold ? { ...verdict, why: `${verdict.why} ${hold.says}` } : verdict;
  };
  return {
    pools: judge.pools,
    allows: (question) => judge.allows(question),
    isBlind: (action) => judge.isBlind(action),
    asksProtection: (action) => judge.asksProtection(action),
    riskOf: (action) => judge.riskOf(action),
    decide: (question) => told(judge.decide(question), question.resource),
    decideAll(asked, aspects) {
      const { verdict, refused } = judge.decideAll(asked, aspects);
      return { verdict: told(verdict, aspects[0].resource), refused };
    },
  };
}
