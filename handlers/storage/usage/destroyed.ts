import { toSeconds } from '../../../src/core/basics/time-units.ts';
import { type ProxmoxTask, vmidOfTask } from '../../../src/core/cluster/tasks.ts';
import type { ReadContext } from '../../../src/core/commands/command.ts';
import { taskSucceeded } from '../../../src/core/pve/upid.ts';

/** A free number proves nothing: a new installation frees all of them. Only a destroy does, with no sign of life after it. */

/** Times are epoch seconds. */
export interface NumberHistory {
  /** The tasks under that number, on all nodes. */
  readonly tasks: readonly Pick<ProxmoxTask, 'type' | 'start' | 'exit'>[];
  /** When the bot's requests have destroyed a guest with it. */
  readonly destroyedByBot: readonly number[];
  /** When else such a guest existed: a later request about it or an alert that misses it. */
  readonly seenAt: readonly number[];
}

const DESTROY_TASK = /^(vz|qm)destroy$/;
/** Only a guest that exists has these. */
const TASK_OF_GUEST = /^(vz|qm)(create|restore|start)$/;

/** Returns when the last guest with that number was destroyed, or undefined if nothing shows that. */
export function findDestroyTime({ tasks, destroyedByBot, seenAt }: NumberHistory): number | undefined {
  const succeeded = tasks.filter(({ exit }) => exit !== undefined && taskSucceeded(exit));
  const startsOf = (type: RegExp) => succeeded.filter((task) => type.test(task.type)).map(({ start }) => start);
  const destroys = [...startsOf(DESTROY_TASK), ...destroyedByBot];
  if (destroys.length === 0) return undefined;
  const last = Math.max(...destroys);
  return [...startsOf(TASK_OF_GUEST), ...seenAt].some((at) => at > last) ? undefined : last;
}

const DESTROYS = ['ct destroy', 'vm destroy'];
const CREATIONS = ['ct create', 'vm create'];
const MOST_REQUESTS = 500;

export async function readNumberHistory(
  vmid: number,
  allTasks: readonly ProxmoxTask[],
  { alerts, reader, records }: Pick<ReadContext, 'alerts' | 'reader' | 'records'>,
): Promise<NumberHistory> {
  const filter = { cluster: reader.name, commands: [...DESTROYS, ...CREATIONS], limit: MOST_REQUESTS };
  const [requests, open] = await Promise.all([
    records.requests({ ...filter, states: ['done'] }),
    alerts.list({ cluster: reader.name, states: ['open'] }),
  ]);
  const own = requests.filter(({ plan }) => (plan.members ?? [plan]).some(({ target }) => target.vmid === vmid));
  const timesOf = (commands: readonly string[]) =>
    own.filter(({ command }) => commands.includes(command)).map(({ endedAt = 0 }) => toSeconds(endedAt));
  const missedIn = open.filter(({ news }) => news.some(({ guests }) => guests?.some((guest) => guest.vmid === vmid)));
  return {
    tasks: allTasks.filter((task) => vmidOfTask(task) === vmid),
    destroyedByBot: timesOf(DESTROYS),
    seenAt: [...timesOf(CREATIONS), ...missedIn.map(({ openedAt }) => toSeconds(openedAt))],
  };
}
