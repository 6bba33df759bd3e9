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

const RECORD_KIND = 'read-only';
/** Read-only mode for every cluster is stored under this key, which no cluster can have as its name. */
const ALL_CLUSTERS = '*';
/** This policy refuses every change while a cluster is read-only. */
const READ_ONLY_POLICY = 'common.read-only';

const storedHold = z.object({
  cluster: z.string().optional(),
  by: z.string(),
  reason: z.string(),
  at: z.number(),
  until: z.number().optional(),
});

/**
 * Knows which clusters are read-only just now, by the config or by a command. Only the leader judges and writes. It loads
 * the stored records when it begins to lead, so that a restart or a change of the leader lifts nothing.
 */
export class ReadOnly {
  readonly #parts: ReadOnlyParts;
  /** What was switched on by a command, by its key in the store. */
  readonly #byCommand = new Map<string, Hold>();

  constructor(parts: ReadOnlyParts) {
    this.#parts = parts;
  }

  async load(): Promise<void> {
    this.#byCommand.clear();
    for (const { key, value } of await this.#parts.store.keptRecords(RECORD_KIND)) {
      // A record that cannot be read counts all the same: read-only mode must not fail open.
      const { data } = storedHold.safeParse(value);
      const { cluster, until, ...rest } = data ?? { by: 'somebody', reason: 'its record cannot be read', at: 0 };
      let hold: Hold = rest;
      if (key !== ALL_CLUSTERS) hold = { ...hold, cluster: cluster ?? key };
      if (until !== undefined) hold = { ...hold, until };
      this.#byCommand.set(key, hold);
    }
  }

  /**
   * Says why a cluster is read-only, or undefined if it may be changed. The config comes first, then a command for every
   * cluster, then one for this cluster.
   */
  of(cluster: string | undefined): ToldHold | undefined {
    return this.holds.find((hold) => hold.cluster === undefined || hold.cluster === cluster);
  }

  get holds(): readonly ToldHold[] {
    const now = this.#parts.clock.now();
    const byCommand = [...this.#byCommand]
      .sort(([a], [b]) => (a < b ? -1 : 1))
      .map(([, hold]) => hold)
      .filter(({ until }) => until === undefined || until > now);
    return [...this.#byConfig(), ...byCommand].map((hold) => ({ ...hold, says: this.#describe(hold) }));
  }

  #byConfig(): readonly Hold[] {
    const { config } = this.#parts;
    const hold = { reason: 'readonly: true in the config, which chat cannot lift', at: 0 };
    if (config.readonly) return [hold];
    const readOnlyClusters = Object.entries(config.clusters).filter(([, settings]) => settings.readonly);
    return readOnlyClusters.map(([cluster]) => ({ ...hold, cluster }));
  }

  /** Throws Failed if it would end sooner than the read-only mode that is on already. That would lift it, which fewer people may. */
  async on(hold: Hold & { readonly by: string }): Promise<void> {
    const key = hold.cluster ?? ALL_CLUSTERS;
    const { until: end = Number.POSITIVE_INFINITY } = hold;
    // NaN is neither before nor after any time, so it would stop nothing and would replace what is on.
    if (Number.isNaN(end))
      fail('bad-input', { what: 'Read-only mode NOT changed', why: 'Its end is not a time', next: 'correct it' });
    const before = this.#byCommand.get(key);
    if (before && end < (before.until ?? Number.POSITIVE_INFINITY))
      fail('conflict', {
        what: 'Read-only mode NOT changed: it would end sooner',
        why: this.#describe(before),
        next: 'give a later end or none; {root}readonly off ends it now',
      });
    await this.#write(key, { ...hold }, this.#auditEntry('readonly', hold.by, { on: true, ...hold }));
    this.#byCommand.set(key, hold);
  }

  /** Resolves false if no command had switched it on. */
  async off(cluster: string | undefined, by: string, reason: string): Promise<boolean> {
    const key = cluster ?? ALL_CLUSTERS;
    if (!this.#byCommand.has(key)) return false;
    await this.#write(key, null, this.#auditEntry('readonly', by, { on: false, cluster: cluster ?? null, reason }));
    return this.#byCommand.delete(key);
  }

  /** Switches off what has expired, and resolves whether anything had. */
  async tick(): Promise<boolean> {
    const now = this.#parts.clock.now();
    const expired = [...this.#byCommand.values()].filter(({ until }) => until !== undefined && until <= now);
    for (const { cluster } of expired) await this.off(cluster, 'bot', 'its time was over');
    return expired.length > 0;
  }

  #describe({ by, reason, at, until, cluster }: Hold): string {
    if (by === undefined) return `It is ${reason}.`;
    const { config, nameOf } = this.#parts;
    const settings = cluster === undefined ? Object.values(config.clusters)[0] : config.clusters[cluster];
    const zone = settings?.zone ?? 'UTC';
    const time = (ms: number) => dateAndTime(ms, zone);
    const end = until === undefined ? 'until somebody switches it off' : `until ${time(until)}`;
    return `${nameOf(by)} switched it on, ${time(at)}, ${end}: ${reason}`;
  }

  #write(key: string, value: Record<string, string | number | undefined> | null, entry: NewAudit): Promise<void> {
    const plain = value && Object.fromEntries(Object.entries(value).filter(([, field]) => field !== undefined));
    return this.#parts.store.keepRecord({ shelf: RECORD_KIND, key, value: plain as never, run: '', at: entry.at }, [
      entry,
    ]);
  }

  #auditEntry(kind: string, who: string, body: NewAudit['body']): NewAudit {
    return { at: this.#parts.clock.now(), id: 'readonly', kind, who, body };
  }
}

/** Wraps a judge so that each refusal for read-only mode says who switched it on, why and until when. */
export function saysWhoHolds(judge: Judge, readOnly: ReadOnly): Judge {
  const withReason = (verdict: Verdict, resource: Resource): Verdict => {
    if (verdict.answer !== 'denied' || !verdict.policies.includes(READ_ONLY_POLICY)) return verdict;
    const hold = readOnly.of('cluster' in resource ? resource.cluster : undefined);
    return hold ? { ...verdict, why: `${verdict.why} ${hold.says}` } : verdict;
  };
  return {
    pools: judge.pools,
    allows: (question) => judge.allows(question),
    isBlind: (action) => judge.isBlind(action),
    asksProtection: (action) => judge.asksProtection(action),
    riskOf: (action) => judge.riskOf(action),
    decide: (question) => withReason(judge.decide(question), question.resource),
    decideAll(asked, aspects) {
      const { verdict, refused } = judge.decideAll(asked, aspects);
      return { verdict: withReason(verdict, aspects[0].resource), refused };
    },
  };
}
