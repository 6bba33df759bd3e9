import type { Danger } from '../danger.ts';

export const danger: Danger = {
  arrange({ change, guest, plan, world }) {
    if (!guest || ['ct destroy', 'vm destroy', 'snapshot rollback'].includes(plan.command)) return false;
    // The guest of a recovery is on a node that is off.
    if (plan.command.endsWith(' recover')) return false;
    if (plan.steps.some(({ probe }) => probe.kind === 'guest-replaced')) return false;
    if (change.kind === 'move' && guest.type === 'qemu') return false;
    if (change.kind === 'ha' && (guest.status === 'stopped') === ['stopped', 'disabled'].includes(change.state ?? ''))
      return false;
    world.settings = { [guest.vmid]: { ...world.settings?.[guest.vmid], ostype: { now: 'debian', next: 'alpine' } } };
  },
  said: /ostype changed/,
};
