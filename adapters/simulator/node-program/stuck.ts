import type { ProgramVerbs } from './call.ts';

/** The effects of guest.unlock and task.stop. Their guards are tested on the real program. */
export const stuckVerbs = {
  'guest.unlock': {
    run({ vmid, lock }, call) {
      const guest = call.program.world.guest(vmid);
      if (!guest?.lock) return { changed: false, evidence: 'it is not locked' };
      call.beginChange();
      guest.lock = undefined;
      call.program.happened('ct.unlock', vmid);
      return { changed: true, evidence: `its lock (${lock}) was removed` };
    },
    probe({ vmid }, { program }) {
      const lock = program.world.guest(vmid)?.lock;
      if (lock) return { state: 'absent', evidence: `it is locked (${lock})` };
      return { state: 'already', evidence: 'it is not locked' };
    },
  },
  'task.stop': {
    run({ upid }, call) {
      const { tasks } = call.program;
      if (tasks.find(upid)?.status !== 'running') return { changed: false, evidence: 'the task has ended' };
      call.beginChange();
      tasks.interrupt(upid);
      return { changed: true, evidence: 'the task was told to stop' };
    },
    probe({ upid }, { program }) {
      if (program.tasks.find(upid)?.status === 'running') return { state: 'absent', evidence: 'the task still runs' };
      return { state: 'already', evidence: 'the task has ended' };
    },
  },
} satisfies Partial<ProgramVerbs>;
