import type { VerbArgs } from '../../../src/core/verbs/index.ts';
import { fault } from './answer.ts';
import type { ProgramCall, ProgramVerbs } from './call.ts';
import { mustRun } from './guest.ts';

/** ct.ports reports the ports that a test has set. Unlike the real program, it does not wait for a slow service. */

function missingPorts({ vmid, wanted = [] }: VerbArgs<'ct.ports'>, call: ProgramCall): string {
  mustRun(call, vmid);
  return wanted.filter((port) => !call.program.listens(vmid).includes(port)).join(', ');
}

export const portVerbs = {
  'ct.ports': {
    run(args, call) {
      const { vmid } = args;
      const missing = missingPorts(args, call);
      if (missing === '') return { vmid, ports: call.program.listens(vmid).toSorted((a, b) => a - b) };
      const why = `NO program in CT ${vmid} listens on port ${missing}`;
      const next = 'check whether its service starts by itself';
      return fault('refused', `CT ${vmid} does not serve all that it should`, why, next);
    },
    probe(args, call) {
      const missing = missingPorts(args, call);
      if (missing === '') return { state: 'done', evidence: 'programs listen on all these ports' };
      return { state: 'absent', evidence: `no program listens on port ${missing}` };
    },
  },
} satisfies Partial<ProgramVerbs>;
