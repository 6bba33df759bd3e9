import type { RequestRecord } from '../../../../src/core/plans/request.ts';
import type { StoredStep } from '../../../../src/core/store/store.ts';
import type { CourseTools } from '../../../../src/runs/sequence/run-course.ts';
import { journalOf } from '../scripted.ts';

/** What a course gets from its run. The log has what it asks of that run. */
export async function toolsOfCourse(request: RequestRecord, rows: readonly StoredStep[] = [], more: object = {}) {
  const log: string[] = [];
  const { context, journal, store } = await journalOf({ ...request, left: request.left ?? [] }, rows, more);
  const steps: CourseTools['steps'] = {
    perform: async ({ first }) => void log.push(`perform${first}`),
    stop: (note) => async () => void log.push(`stop: ${note}`),
    stopBefore: async () => undefined,
    hasFailures: () => false,
    waitUntilListed: async (listed) => void log.push(`list:${listed.map(({ n }) => n)}`),
  };
  const undoing = { reason: () => 'by the journal', undoAll: async () => ['left by the undo'] };
  Object.assign(store, { stopAsked: async () => false });
  return { log, store, tools: { context, journal, steps, undoing, node: {} } as unknown as CourseTools };
}
