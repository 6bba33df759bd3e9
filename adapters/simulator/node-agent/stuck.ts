import { type AgentVerbs, defineVerb } from './call.ts';
import * as field from './fields.ts';
import { runOrRecord } from './guest.ts';
import { guestFields } from './recover.ts';

/** These are the effects of guest.unlock and task.stop. Their guards are tested on the real program. */
export const stuckVerbs = {
  'guest.unlock': defineVerb({
    needs: { ...guestFields, lock: field.aText(/^([a-z-]+)$/, 'a lock that a task leaves behind') },
    may: {},
    run({ vmid, type, lock }, call) {
      const guest = call.agent.world.guest(vmid);
      if (!guest?.lock) return { changed: false, evidence: 'it is not locked' };
      runOrRecord(call, type === 'lxc' ? 'pct' : 'qm', ['unlock', `${vmid}`], '', () => {
        guest.lock = undefined;
        call.agent.happened('ct.unlock', vmid);
      });
      return { changed: true, evidence: `its lock (${lock}) was removed` };
    },
    probe({ vmid }, { agent }) {
      const lock = agent.world.guest(vmid)?.lock;
      if (lock) return { state: 'absent', evidence: `it is locked (${lock})` };
      return { state: 'already', evidence: 'it is not locked' };
    },
  }),
  'task.stop': defineVerb({
    needs: { vmid: field.aVmid, upid: field.anUpid },
    may: {},
    run({ upid }, call) {
      const { node, tasks } = call.agent;
      if (tasks.find(upid)?.status !== 'running') return { changed: false, evidence: 'the task has ended' };
      runOrRecord(call, 'pvesh', ['delete', `/nodes/${node}/tasks/${upid}`], '', () => tasks.interrupt(upid));
      return { changed: true, evidence: 'the task was told to stop' };
    },
    probe({ upid }, { agent }) {
      if (agent.tasks.find(upid)?.status === 'running') return { state: 'absent', evidence: 'the task still runs' };
      return { state: 'already', evidence: 'the task has ended' };
    },
  }),
} satisfies Partial<AgentVerbs>;
