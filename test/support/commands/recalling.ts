import type { ScheduleContext } from '../../../src/core/commands/schedule.ts';

/** Makes the `recall` of a context from a function that gives the stored memory. */
export const recalling =
  (stored: (schedule?: string) => unknown): ScheduleContext['recall'] =>
  async (schema, schedule) =>
    schema.safeParse(stored(schedule)).data;
