import { fault } from './answer.ts';
import { type AgentCall, type Verbs, verb } from './call.ts';
import * as field from './fields.ts';
import { type GuestConfig, guestConfig, isRunning, mustNotBeLocked, pct } from './guest.ts';

/** ct.detach removes the hook script and the node's devices from a restored copy. */

interface DetachArgs {
  readonly vmid: number;
  readonly marker: string;
}

const tiedToNode = ({ now }: GuestConfig): string[] =>
  Object.keys(now)
    .filter((key) => /^(?:hookscript|dev[0-9]{1,3})$/.test(key))
    .sort();

function ctDetachProbe({ vmid }: DetachArgs, call: AgentCall): object {
  const tied = tiedToNode(guestConfig(call, vmid));
  if (tied.length === 0) return { state: 'already', evidence: 'it has no hook script and no device of the node' };
  return { state: 'absent', evidence: `it has ${tied.join(', ')}` };
}

function ctDetach({ vmid, marker }: DetachArgs, call: AgentCall): object {
  const what = `CT ${vmid} was not changed`;
  const config = guestConfig(call, vmid);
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
  pct(call, what, vmid, ['set', String(vmid), '--delete', removed.join()], () => {
    for (const key of removed) delete config.guest.config[key];
    call.agent.happened('ct.detach', vmid);
  });
  return { vmid, removed, changed: true };
}

export const detachVerbs: Verbs = {
  'ct.detach': verb({
    needs: { vmid: field.vmid, marker: field.marker },
    may: {},
    changes: true,
    run: ctDetach,
    probe: ctDetachProbe,
  }),
};
