import type { Records } from '../core/command.ts';
import { fail } from '../core/failure.ts';
import type { AuditEntry, RequestRecord, RunRecord } from '../core/request.ts';
import type { Store } from '../core/store.ts';

/** Number of a record in the audit. */
const RECORD = /^[1-9]\d{0,14}$/;

/** What the bot remembers, as far as this person may see it. */
export function recordsFor(
  store: Store,
  sees: (request: RequestRecord) => boolean,
  clusters: () => readonly string[],
): Records {
  /** Those of a cluster that may be seen, or of none. */
  const visible = (entries: readonly AuditEntry[]): readonly AuditEntry[] => {
    const seen = clusters();
    return entries.filter(({ body: { cluster } }) => typeof cluster !== 'string' || seen.includes(cluster));
  };
  const request = async (id: string): Promise<RequestRecord> => {
    const found = await store.request(id.trim().toLowerCase());
    return found && sees(found) ? found : noRequest(id);
  };
  return {
    requests: async (filter) => (await store.requests(filter)).filter(sees),
    request,
    async run(id): Promise<RunRecord> {
      const found = await request(id);
      const rows = await store.steps(found.id);
      const planned = found.plan.steps.map(
        (step, n) =>
          rows.find((row) => row.n === n) ?? {
            name: step.name,
            says: step.says,
            state: 'pending' as const,
            note: '',
            sent: 0,
          },
      );
      const undone = rows.filter((row) => row.n >= found.plan.steps.length);
      return {
        id: found.id,
        state: found.state,
        steps: [...planned, ...undone],
        left: found.left,
        approvedAt: found.approvedAt,
        startedAt: found.startedAt,
        endedAt: found.endedAt,
      };
    },
    async audit(id) {
      const found = await store.request(id.trim().toLowerCase());
      if (found) return sees(found) ? store.auditOf(found.id) : [];
      const joined = await store.auditOf(id.trim());
      const [numbered] = joined.length === 0 && RECORD.test(id.trim()) ? await store.auditFrom(Number(id) - 1, 1) : [];
      if (!numbered) return visible(joined);
      const asked = await store.request(numbered.id);
      return asked && !sees(asked) ? [] : visible(await store.auditOf(numbered.id));
    },
    async search(filter) {
      return visible(await store.searchAudit(filter));
    },
  };
}

/** The same for one that is hidden as for one that does not exist. */
export function noRequest(id: string): never {
  return fail('not-found', {
    what: `There is no request ${id}`,
    why: 'You see no request by that id',
    next: '{root}approval list shows the open ones',
  });
}
