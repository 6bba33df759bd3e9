import { defineCommand } from '../../src/core/command.ts';
import { count } from '../../src/core/text/format.ts';
import { missingCopies } from './parts/missing.ts';
import { usualTarget } from './parts/obstacle.ts';

export const replicationMissing = defineCommand({
  name: 'replication missing',
  summary: 'Guests without a current copy on another node, those under HA first',
  examples: ['replication missing'],
  options: {},
  action: 'replication.missing',
  risk: 'read',
  everyCluster: true,
  async answer(_options, context) {
    const { reader, defaults, root } = context;
    const found = await missingCopies(context);
    if (found.length === 0)
      return { title: `Every guest can start on another node with current data: cluster ${reader.name}`, tone: 'good' };
    const first = found.find(({ canAdd }) => canAdd);
    const target = (first && usualTarget(defaults, first.guest.node)) ?? '…';
    return {
      title: `${count(found.length, 'guest')} without a current copy on another node: cluster ${reader.name}`,
      tone: 'warning',
      lines: [
        'If its node fails, such a guest is down until the node is back, or loses data.',
        ...(first ? [`Next: ${root}replication add vmid:${first.guest.vmid} target:${target}`] : []),
      ],
      table: {
        columns: ['Guest', 'Copy', 'Node', 'HA'],
        rows: found.map(({ guest, isHa, says }) => [`${guest.vmid} ${guest.name}`, says, guest.node, isHa ? 'HA' : '']),
      },
      footer: 'Only the replication of Proxmox counts here: copies by syncoid or zfs send are not seen',
    };
  },
});
