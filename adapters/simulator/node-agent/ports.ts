import { badInput, fault } from './answer.ts';
import { type AgentCall, type AgentVerbs, defineVerb } from './call.ts';
import * as field from './fields.ts';
import { mustRun } from './guest.ts';

/** ct.ports reports the ports that a test has set. Unlike the real program, it does not wait for a slow service. */

interface PortsArgs {
  readonly vmid: number;
  readonly wanted?: readonly number[];
}

const somePorts: field.FieldCheck<readonly number[]> = (name, value) => {
  if (!Array.isArray(value)) return badInput(`${name} is not a list`);
  if (value.length === 0 || value.length > 200) return badInput(`${name} names no port, or more than 200`);
  return value.map((item, index) => field.aPort(`${name}[${index}]`, item));
};

function comparePorts({ vmid, wanted = [] }: PortsArgs, call: AgentCall) {
  mustRun(call, vmid);
  const open = call.agent.listens(vmid);
  return { open, missing: wanted.filter((port) => !open.includes(port)) };
}

function ctPorts(args: PortsArgs, call: AgentCall) {
  const { open, missing } = comparePorts(args, call);
  const { vmid } = args;
  if (missing.length > 0)
    fault(
      'refused',
      `CT ${vmid} does not serve all that it should`,
      `NO program in CT ${vmid} listens on port ${missing.join(', ')}`,
      'check whether its service starts by itself',
    );
  return { vmid, ports: open.toSorted((a, b) => a - b) };
}

function ctPortsProbe(args: PortsArgs, call: AgentCall): object {
  const { missing } = comparePorts(args, call);
  if (missing.length === 0) return { state: 'done', evidence: 'programs listen on all these ports' };
  return { state: 'absent', evidence: `no program listens on port ${missing.join(', ')}` };
}

export const portVerbs = {
  'ct.ports': defineVerb({
    needs: { vmid: field.aVmid },
    may: { wanted: somePorts },
    run: ctPorts,
    probe: ctPortsProbe,
  }),
} satisfies Partial<AgentVerbs>;
