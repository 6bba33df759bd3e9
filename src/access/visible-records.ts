import type { RequestHistory } from '../core/commands/command.ts';
import { fail } from '../core/failure.ts';
import type { AuditEntry, RequestRecord, RunRecord } from '../core/plans/request.ts';
import type { Store } from '../core/store/store.ts';
import { asCode, cardText } from '../core/text/card-text.ts';
import { firstVisibleRows } from './first-visible.ts';

const ENTRY_NUMBER = /^[1-9]\d{0,14}$/;

/** Gives the stored requests and the audit, as far as one person may see them. */
export function visibleRecords(
  store: Store,
  sees: (request: RequestRecord) => boolean,
  clusters: () => readonly string[],
  adminLoginAt?: (cluster: string) => string | undefined,
): RequestHistory {
  let seen: readonly string[] | undefined;
  /** An entry must be about a visible cluster, or about none. */
  const isVisible = ({ body: { cluster } }: AuditEntry) => {
    seen ??= clusters();
    return typeof cluster !== 'string' || seen.includes(cluster);
  };
  const ifSeen = (found: RequestRecord) => (sees(found) ? found : undefined);
  const ifVisible = (entry: AuditEntry) => (isVisible(entry) ? entry : undefined);
  const request = async (id: string): Promise<RequestRecord> => {
    const found = await store.request(id.trim().toLowerCase());
    return found && sees(found) ? found : failAsUnknownRequest(id);
  };
  return {
    requests: (filter) => firstVisibleRows(filter, (some) => store.requests(some), ifSeen),
    request,
    requestsOfTasks: (upids) => store.requestsOfTasks(upids),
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
      const undoRows = rows.filter((row) => row.n >= found.plan.steps.length);
      return {
        id: found.id,
        state: found.state,
        steps: [...planned, ...undoRows],
        left: found.left,
        approvedAt: found.approvedAt,
        startedAt: found.startedAt,
        endedAt: found.endedAt,
        adminLogin: adminLoginAt?.(found.cluster),
      };
    },
    /** The id is that of a request, one that several entries share, or the number of one entry. */
    async audit(id) {
      const found = await store.request(id.trim().toLowerCase());
      if (found) return sees(found) ? store.auditOf(found.id) : [];
      const withThisId = await store.auditOf(id.trim());
      if (withThisId.length > 0 || !ENTRY_NUMBER.test(id.trim())) return withThisId.filter(isVisible);
      const [entry] = await store.auditFrom(Number(id) - 1, 1);
      if (!entry) return [];
      const itsRequest = await store.request(entry.id);
      if (itsRequest && !sees(itsRequest)) return [];
      return (await store.auditOf(entry.id)).filter(isVisible);
    },
    search: (filter) => firstVisibleRows(filter, (some) => store.searchAudit(some), ifVisible),
  };
}

/** A hidden request fails with the same words as one that does not exist. */
export function failAsUnknownRequest(id: string): never {
  return fail('not-found', {
    what: `There is no request ${id}`,
    why: 'No request with that id was found',
    next: cardText`${asCode('{root}approval list')} shows the open ones`,
  });
}
