import { cephErrorOn, cephOf, setCephFlag } from '../systems/ceph.ts';
import { alreadyOrAbsent, refuse } from './answer.ts';
import type { ProgramCall, ProgramVerbs } from './call.ts';

/** ceph.noout sets or clears that one flag of the cluster's Ceph. */

function cephHasNoout({ program: { world, node } }: ProgramCall): boolean {
  const complaint = cephErrorOn(world, node);
  if (complaint) refuse('unavailable', `pvesh said: ${complaint.trim()} (exit code 255)`);
  return cephOf(world).flags.has('noout');
}

export const cephVerbs = {
  'ceph.noout': {
    run({ on }, call) {
      if (cephHasNoout(call) === on) return { on, changed: false };
      call.beginChange();
      setCephFlag(call.program.world, 'noout', on);
      call.program.happened('ceph.noout', on ? 'on' : 'off');
      return { on, changed: true };
    },
    probe({ on }, call) {
      const isOn = cephHasNoout(call);
      return alreadyOrAbsent(isOn === on, isOn ? 'noout is set' : 'noout is not set');
    },
  },
} satisfies Partial<ProgramVerbs>;
