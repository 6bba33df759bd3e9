import { cephErrorOn, cephOf, setCephFlag } from '../systems/ceph.ts';
import { fault } from './answer.ts';
import { type AgentCall, type AgentVerbs, defineVerb } from './call.ts';
import * as field from './fields.ts';
import { runOrRecord } from './guest.ts';

/** ceph.noout sets or clears that one flag of the cluster's Ceph. */

function cephHasNoout({ agent: { world, node } }: AgentCall, what: string): boolean {
  const complaint = cephErrorOn(world, node);
  if (complaint) fault('unavailable', what, `pvesh said: ${complaint.trim()} (exit code 255)`, 'check it: ceph -s');
  return cephOf(world).flags.has('noout');
}

export const cephVerbs = {
  'ceph.noout': defineVerb({
    needs: { on: field.aFlag },
    may: {},
    run({ on }, call) {
      if (cephHasNoout(call, 'noout was not changed') === on) return { on, changed: false };
      runOrRecord(call, 'pvesh', ['set', '/cluster/ceph/flags/noout', '--value', on ? '1' : '0'], '', () => {
        setCephFlag(call.agent.world, 'noout', on);
        call.agent.happened('ceph.noout', on ? 'on' : 'off');
      });
      return { on, changed: true };
    },
    probe({ on }, call) {
      const isOn = cephHasNoout(call, 'noout was not read');
      const evidence = isOn ? 'noout is set' : 'noout is not set';
      if (isOn === on) return { state: 'already', evidence };
      return { state: 'absent', evidence };
    },
  }),
} satisfies Partial<AgentVerbs>;
