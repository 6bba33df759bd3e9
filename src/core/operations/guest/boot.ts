import type { BootResult, SignOfBoot } from '../../pve/ask-guest-agent.ts';
import type { Condition } from '../operation.ts';

declare module '../../plans/probe.ts' {
  interface Probes {
    /** The guest agent of a VM answers, or the bot may not ask it. The result is a {@link BootResult}. */
    'vm-booted': { readonly node: string; readonly vmid: number };
  }
}

const EVIDENCE: Readonly<Record<SignOfBoot, string>> = {
  answers: 'answers',
  refused: 'may not be asked by the bot',
  silent: 'does not answer',
  skipped: 'cannot be asked while the VM is locked',
  off: 'cannot answer, since the VM has stopped',
  unknown: 'cannot be reached',
};

export const VM_BOOTED = {
  onlyWaits: true,
  async probeInRun({ askAgent }, vm) {
    const agent = await askAgent(vm);
    return {
      state: agent === 'answers' || agent === 'refused' ? 'done' : 'absent',
      evidence: `the guest agent of VM ${vm.vmid} ${EVIDENCE[agent]}`,
      ...(agent === 'off' && { gaveUp: 'the VM has stopped' }),
      result: { agent } satisfies BootResult,
    };
  },
} satisfies Condition<'vm-booted'>;
