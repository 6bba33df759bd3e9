import { defineCommand } from '../../src/core/command.ts';
import { copiesSeenBy } from '../parts/seen-copies.ts';
import { missingCopies, missingTitle, unsureLines } from './parts/missing.ts';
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
    const seen = await copiesSeenBy(context);
    const found = await missingCopies(context, seen);
    const isSent = Object.values(seen?.guests ?? {}).some(({ disks }) => disks.some(({ copies }) => copies.length > 0));
    const footer = `Copies by syncoid or zfs send count too: ${root}system show copies`;
    if (found.length === 0)
      return isSent
        ? { title: `Every guest has current data on another machine: cluster ${reader.name}`, tone: 'good', footer }
        : { title: `Every guest can start on another node with current data: cluster ${reader.name}`, tone: 'good' };
    const first = found.find(({ canAdd }) => canAdd);
    const target = (first && usualTarget(defaults, first.guest.node)) ?? '…';
    return {
      title: missingTitle(found, reader.name),
      tone: 'warning',
      lines: [
        'If its node fails, such a guest is down until the node is back, or loses data.',
        ...unsureLines(found, seen),
        ...(first ? [`Next: ${root}replication add vmid:${first.guest.vmid} target:${target}`] : []),
      ],
      table: {
        columns: ['Guest', 'Copy', 'Node', 'HA'],
        rows: found.map(({ guest, isHa, says }) => [`${guest.vmid} ${guest.name}`, says, guest.node, isHa ? 'HA' : '']),
      },
      footer: isSent ? footer : 'A machine outside the cluster counts if shell.copyHosts of the config names it',
    };
  },
});
