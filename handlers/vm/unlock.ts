import { defineCommand, type PlanContext } from '../../src/core/commands/command.ts';
import { findLockedGuest, planUnlock, type UnlockIntent, unlockPreview, unlockResult } from '../guest/unlock.ts';
import { unlockByHand } from '../operations/by-hand/guests.ts';
import { vmOption } from '../options/index.ts';

export const vmUnlock = defineCommand({
  name: 'vm unlock',
  summary: 'Remove a lock of a VM that no running task explains',
  examples: ['vm unlock 200'],
  options: { vmid: vmOption },
  positional: ['vmid'],
  aliases: ['qm unlock {vmid}'],
  action: 'vm.unlock',
  byHand: unlockByHand('qemu'),
  risk: 'disruptive',
  needsSsh: { verbs: ['guest.unlock'] },
  version: 1,
  plan: async ({ vmid }, context: PlanContext<UnlockIntent>) =>
    planUnlock(await findLockedGuest(vmid, 'qemu', context), context),
  preview: (plan) => unlockPreview(plan),
  result: (plan, run) => unlockResult('qemu', plan, run),
});
