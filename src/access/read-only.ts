import { z } from 'zod';
import type { Config } from '../config/schema.ts';
import type { Clock } from '../core/clock.ts';
import type { DescribedReadOnlyHold, ReadOnlyHold } from '../core/commands/command.ts';
import { fail } from '../core/failure.ts';
import type { PolicyJudge, PolicyQuestion, PolicyVerdict } from '../core/people/policy.ts';
import { isSilencing } from '../core/site/init-steps.ts';
import type { NewAuditEntry, Store } from '../core/store/store.ts';
import { asCode, cardText } from '../core/text/card-text.ts';
import { formatDateAndTime } from '../core/text/format.ts';
import { inQuotes } from '../core/text/parts.ts';
import { requestedAction } from './policy-questions.ts';

export interface ReadOnlyModeParts {
  readonly config: Pick<Config, 'clusters' | 'readonly'>;
  readonly store: Pick<Store, 'keptRecords' | 'writeRecord'>;
  readonly clock: Clock;
  readonly nameOf: (person: string) => string;
}

const SHELF = 'read-only';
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
 * `policies/common.cedar` decides what read-only mode blocks, and who may turn it on and off.
 */
export class ReadOnlyMode {
  readonly #parts: ReadOnlyModeParts;
  /** What was switched on by a command, by its key in the store. */
  readonly #byCommand = new Map<string, ReadOnlyHold>();

  constructor(parts: ReadOnlyModeParts) {
    this.#parts = parts;
  }

  async load(): Promise<void> {
    this.#byCommand.clear();
    for (const { key, value } of await this.#parts.store.keptRecords(SHELF)) {
      // A record that cannot be read counts all the same: read-only mode must not fail open.
      const { data } = storedHold.safeParse(value);
      const { cluster, until, ...rest } = data ?? { by: 'somebody', reason: 'its record cannot be read', at: 0 };
      let hold: ReadOnlyHold = rest;
      if (key !== ALL_CLUSTERS) hold = { ...hold, cluster: cluster ?? key };
      if (until !== undefined) hold = { ...hold, until };
      this.#byCommand.set(key, hold);
    }
  }

  /**
   * Says why a cluster is read-only, or undefined if it may be changed. The config comes first, then a command for every
   * cluster, then one for this cluster. What somebody has switched on does not count if `isIgnored` holds for them,
   * and the config does not count for the `action` of a silence.
   */
  holdOn(
    cluster: string | undefined,
    isIgnored?: (by: string) => boolean,
    action = '',
  ): DescribedReadOnlyHold | undefined {
    const holds = this.holds.filter(({ by }) => (by === undefined ? !isSilencing(action) : !isIgnored?.(by)));
    return holds.find((hold) => hold.cluster === undefined || hold.cluster === cluster);
  }

  get holds(): readonly DescribedReadOnlyHold[] {
    const now = this.#parts.clock.now();
    const byCommand = [...this.#byCommand]
      .sort(([a], [b]) => (a < b ? -1 : 1))
      .map(([, hold]) => hold)
      .filter(({ until }) => until === undefined || until > now);
    return [...this.#byConfig(), ...byCommand].map((hold) => ({ ...hold, says: this.#describe(hold) }));
  }

  #byConfig(): readonly ReadOnlyHold[] {
    const { config } = this.#parts;
    const hold = { reason: 'readonly: true in the config, which chat cannot lift', at: 0 };
    if (config.readonly) return [hold];
    const readOnlyClusters = Object.entries(config.clusters).filter(([, settings]) => settings.readonly);
    return readOnlyClusters.map(([cluster]) => ({ ...hold, cluster }));
  }

  /** Throws Failed if it would end sooner than the read-only mode that is on already. That would lift it, which fewer people may. */
  async switchOn(hold: ReadOnlyHold & { readonly by: string }): Promise<void> {
    const key = hold.cluster ?? ALL_CLUSTERS;
    const { until: end = Number.POSITIVE_INFINITY } = hold;
    // NaN is neither before nor after any time, so it would stop nothing and would replace what is on.
    if (Number.isNaN(end))
      fail('bad-input', { what: 'Read-only mode NOT changed', why: 'The end is not a time', next: 'correct it' });
    const before = this.#byCommand.get(key);
    if (before && end < (before.until ?? Number.POSITIVE_INFINITY))
      fail('conflict', {
        what: 'Read-only mode NOT changed: it would end sooner',
        why: this.#describe(before),
        next: cardText`give a later end or none; an admin can end it now with ${asCode('{root}readonly off')}`,
      });
    await this.#write(key, { ...hold }, this.#auditEntry('readonly', hold.by, { on: true, ...hold }));
    this.#byCommand.set(key, hold);
  }

  /** Resolves false if no command had switched it on. */
  async switchOff(cluster: string | undefined, by: string, reason: string): Promise<boolean> {
    const key = cluster ?? ALL_CLUSTERS;
    if (!this.#byCommand.has(key)) return false;
    await this.#write(key, null, this.#auditEntry('readonly', by, { on: false, cluster: cluster ?? null, reason }));
    return this.#byCommand.delete(key);
  }

  /** Switches off what has expired, and resolves whether anything had. */
  async tick(): Promise<boolean> {
    const now = this.#parts.clock.now();
    const expired = [...this.#byCommand.values()].filter(({ until }) => until !== undefined && until <= now);
    for (const { cluster } of expired) await this.switchOff(cluster, 'bot', 'its time was over');
    return expired.length > 0;
  }

  #describe({ by, reason, at, until, cluster }: ReadOnlyHold): string {
    if (by === undefined) return `The cause is ${reason}.`;
    const { config, nameOf } = this.#parts;
    const settings = cluster === undefined ? Object.values(config.clusters)[0] : config.clusters[cluster];
    const zone = settings?.zone ?? 'UTC';
    const time = (ms: number) => formatDateAndTime(ms, zone);
    const end = until === undefined ? 'until somebody switches it off' : `until ${time(until)}`;
    return `${nameOf(by)} switched it on, ${time(at)}, ${end}: ${inQuotes(reason)}`;
  }

  #write(key: string, value: Record<string, string | number | undefined> | null, entry: NewAuditEntry): Promise<void> {
    const plain = value && Object.fromEntries(Object.entries(value).filter(([, field]) => field !== undefined));
    return this.#parts.store.writeRecord({ shelf: SHELF, key, value: plain as never, run: '', at: entry.at }, [entry]);
  }

  #auditEntry(kind: string, who: string, body: NewAuditEntry['body']): NewAuditEntry {
    return { at: this.#parts.clock.now(), id: 'readonly', kind, who, body };
  }
}

/** Wraps a judge so that each refusal for read-only mode says who switched it on, why and until when. */
export function withReadOnlyReason(judge: PolicyJudge, readOnly: ReadOnlyMode): PolicyJudge {
  const withReason = (verdict: PolicyVerdict, asked: Pick<PolicyQuestion, 'action' | 'resource'>): PolicyVerdict => {
    if (verdict.answer !== 'denied' || !verdict.policies.includes(READ_ONLY_POLICY)) return verdict;
    const cluster = 'cluster' in asked.resource ? asked.resource.cluster : undefined;
    const hold = readOnly.holdOn(cluster, undefined, requestedAction(asked));
    return hold ? { ...verdict, why: `${verdict.why} ${hold.says}` } : verdict;
  };
  return {
    pools: judge.pools,
    turningMinutes: judge.turningMinutes,
    readsLabels: judge.readsLabels,
    policiesReading: (before, after) => judge.policiesReading(before, after),
    readsTag: (...question) => judge.readsTag(...question),
    policiesEscaped: (original, copy) => judge.policiesEscaped(original, copy),
    allows: (question) => judge.allows(question),
    ignoresResource: (action) => judge.ignoresResource(action),
    asksProtection: (action) => judge.asksProtection(action),
    riskOf: (action) => judge.riskOf(action),
    decide: (question) => withReason(judge.decide(question), question),
    decideAll(asked, aspects) {
      const { verdict, refused } = judge.decideAll(asked, aspects);
      return { verdict: withReason(verdict, aspects[0]), refused };
    },
  };
}
