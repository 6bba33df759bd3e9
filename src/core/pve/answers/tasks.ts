import { z } from 'zod';
import { rereadAsUtf8 } from '../reread-as-utf8.ts';
import { maybe, name, num, orElse, text } from './fields.ts';

/** `/cluster/tasks` and `/nodes/N/tasks` have the same rows. Times are epoch seconds by the node's clock. */
export const TaskRow = z.object({
  upid: maybe(name),
  node: maybe(name),
  type: maybe(name),
  /** It names what the task works on, mostly a vmid. */
  id: orElse(text, ''),
  user: orElse(text, ''),
  starttime: maybe(num),
  endtime: maybe(num),
  /** It says how the task ended. While the task runs, it is absent or `RUNNING`. */
  status: maybe(text),
});
export type TaskRow = z.output<typeof TaskRow>;

/** In `/nodes/N/tasks/UPID/status`, any other `status` leaves open whether the task has ended. */
export const TaskStatus = z.object({ status: z.enum(['running', 'stopped']), exitstatus: maybe(text) });

/** The log of a task or of a replication job gives the number of each line as `n`, and its text as `t`. */
export const TaskLogRow = z.object({ n: maybe(num), t: maybe(text.transform(rereadAsUtf8)) });
