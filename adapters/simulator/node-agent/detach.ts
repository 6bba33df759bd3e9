import { fault } from './answer.ts';
import { type AgentCall, type AgentVerbs, defineVerb } from './call.ts';
import * as field from './fields.ts';
import { isRunning, type LocalGuestConfig, mustNotBeLocked, requireLocalConfig, runPct } from './guest.ts';

/** ct.detach removes the hook script and the node's devices from a restored copy. */

interface DetachArgs {
  readonly vmid: number;
  readonly marker: string;
}

const tiedToNode = ({ now }: LocalGuestConfig): string[] =>
  Object.keys(now)
    .filter((key) => /^(?:hookscript|dev[0-9]{1,3})$/.test(key))
    .sort();

function ctDetachProbe({ vmid }: DetachArgs, call: AgentCall): object {
  const tied = tiedToNode(requireLocalConfig(call, vmid));
  if (tied.length === 0) return { state: 'already', evidence: 'it has no hook script and no device of the node' };
  return { state: 'absent', evidence: `it has ${tied.join(', ')}` };
}

function ctDetach({ vmid, marker }: DetachArgs, call: AgentCall) {
  const what = `CT ${vmid} was not changed`;
  const config = requireLocalConfig(call, vmid);
  if (!config.description.split(/\s+/).includes(marker))
    fault(
      'forbidden',
      what,
      `its description does not carry ${marker}`,
      'check it, then change it on the node yourself',
    );
  const removed = tiedToNode(config);
  if (removed.length === 0) return { vmid, removed, changed: false };
  mustNotBeLocked(config, what, 'it');
  if (isRunning(config)) fault('conflict', what, 'it is running', 'shut it down first');
  runPct(call, what, vmid, ['set', String(vmid), '--delete', removed.join()], () => {
    for (const key of removed) delete config.guest.config[key];
    call.agent.happened('ct.detach', vmid);
  });
  return { vmid, removed, changed: true };
}

export const detachVerbs = {
  'ct.detach': defineVerb({
    needs: { vmid: field.aVmid, marker: field.aMarker },
    may: {},
    run: ctDetach,
    probe: ctDetachProbe,
  }),
} satisfies Partial<AgentVerbs>;
