import type { Store } from '../../../src/core/store/store.ts';

export function storeWith(request: object, steps: readonly object[] = [], audit: readonly object[] = []): Store {
  const record = { id: 'r', state: 'running', fingerprint: 'f', votes: [], plan: { steps: [] }, ...request };
  return {
    request: async () => record,
    requests: async ({ states }: { states: string[] }) => (states.includes(record.state) ? [record] : []),
    steps: async () => steps,
    auditOf: async () => audit,
    hasTask: async (upid: string) => steps.some((step) => 'upid' in step && step.upid === upid),
  } as unknown as Store;
}
