import { OPEN_REQUEST_STATES, type RequestRecord } from '../../../src/core/plans/request.ts';
import type { FileSourceIntent, RollbackSourceIntent } from '../../../src/core/plans/shared-intents.ts';
import type { RequestFilter } from '../../../src/core/store/store.ts';

/** The requests that may go back to a snapshot, or read from one, however long they still wait. */
export const SNAPSHOT_USERS = {
  commands: ['snapshot rollback', 'file restore'],
  states: OPEN_REQUEST_STATES,
} as const satisfies RequestFilter;

/** Finds, among the requests of one cluster that match {@link SNAPSHOT_USERS}, one that needs this snapshot. */
export function findRequestNeeding(
  { vmid, name }: { readonly vmid: number; readonly name: string },
  requests: readonly RequestRecord[],
): RequestRecord | undefined {
  return requests.find(({ plan }) => {
    const { snapshot, from, chosen }: Partial<RollbackSourceIntent & FileSourceIntent> = plan.intent;
    return plan.target.vmid === vmid && [snapshot, from, chosen].includes(name);
  });
}
