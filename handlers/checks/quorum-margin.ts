import { defineCheck } from '../../src/core/changes/check.ts';
import { nodesThatMayFail } from '../cluster/quorum/votes.ts';

/** Without quorum nothing starts. So a guest that is down for a moment stays down if one more node fails just then. */
export const quorumMarginCheck = defineCheck({
  name: 'quorum-margin',
  kinds: ['create', 'stop', 'move'],
  concerns(change) {
    if (change.kind === 'move') return change.running;
    if (change.kind === 'stop') return change.how !== 'with-node';
    return change.backup === undefined;
  },
  async inspect(changes, { guest, reader }) {
    // A VM goes on running while it moves.
    const isDown = changes.some(({ kind, vmid }) => kind !== 'move' || guest(vmid)?.type === 'lxc');
    const listed = await reader.membership();
    const membership = isDown && listed.qdevice ? await reader.membership('each-node') : listed;
    if (!isDown || nodesThatMayFail(membership) > 0) return {};
    // With all votes present, as on two healthy nodes, no other time would be safer. So only policies are told.
    if (membership.present >= membership.expected)
      return membership.members.length > 1 ? { unshownRisks: ['quorum-margin-0'] } : {};
    const says = 'The cluster can lose no more nodes: if one fails now, the guest cannot be started again.';
    return { risks: [{ code: 'quorum-margin-0', says }] };
  },
});
