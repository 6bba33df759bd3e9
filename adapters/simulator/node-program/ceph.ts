import { cephErrorOn, cephOf, setCephFlag } from '../systems/ceph.ts';
import { alreadyOrAbsent, refuse } from './answer.ts';
import type { AgentCall, AgentVerbs } from './call.ts';

/** ceph.noout sets or clears that one flag of the cluster's Ceph. */

function cephHasNoout({ agent: { world, node } }: AgentCall): boolean {
  const complaint = cephErrorOn(world, node);
  if (complaint) refuse('unavailable', `pvesh said: ${complaint.trim()} (exit code 255)`);
  return cephOf(world).flags.has('noout');
}

export const cephVerbs = {
  'ceph.noout': {
    run({ on }, call) {
      if (cephHasNoout(call) === on) return { on, changed: false };
      call.beginChange();
      setCephFlag(call.agent.world, 'noout', on);
      call.agent.happened('ceph.noout', on ? 'on' : 'off');
      return { on, changed: true };
    },
    probe({ on }, call) {
      const isOn = cephHasNoout(call);
      return alreadyOrAbsent(isOn === on, isOn ? 'noout is set' : 'noout is not set');
    },
  },
} satisfies Partial<AgentVerbs>;
