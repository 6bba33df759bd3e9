import { guest } from '../../../../support/commands/scenario.ts';
import { config, FAILED, OUR_MARK, reads, status, task } from '../probe-answers.ts';

export const hiddenFromToken = reads({ vmidFree: async () => false });
export const stopped = guest(103, { status: 'stopped' });
export const inHa = (state: string, parts: object = {}) => status(103, { ha: { managed: 1, state }, ...parts });
export const failedLater = (type: string, parts = {}) =>
  task(type, FAILED, { secondsAgo: 10, who: 'root@pam', ...parts });
export const arrived = guest(103, { node: 'ovh2' });
export const marked = (vmid = 103) => config(vmid, { description: OUR_MARK });
export const halfMade = (parts: object = {}) => config(103, { lock: 'create', ...parts });
export const locked = { locked: true };
