import type { Fact } from '../../src/core/chat/card.ts';
import type { ClusterReader, GuestDetail } from '../../src/core/cluster/cluster.ts';
import { unlessFailed } from '../../src/core/failure.ts';
import { linesToStopSender } from '../../src/core/recovery/sender-lines.ts';
import { disksOnCopy, listTargets } from '../../src/core/recovery/sent-copy.ts';
import { type FormerCopy, isSameNode, nodeOfCopyHost } from '../../src/core/systems/zfs-copies.ts';

/** Finds the disks of a guest that another cluster's ZFS job writes to, and says what its start on them risks. */

interface Site {
  /** Those that the asker may see. */
  readonly clusters: readonly { readonly name: string }[];
  readonly everything: ClusterReader;
}

export interface SenderTarget {
  readonly node: string;
  readonly copy: FormerCopy['copy'];
  /** The node that has sent it. It is undefined if the asker may not see that cluster. */
  readonly home: string | undefined;
}

/** It asks no cluster. */
export async function listSenderTargets(
  node: string,
  { clusters, everything }: Site,
): Promise<readonly SenderTarget[]> {
  return ((await everything.foreignCopies?.()) ?? []).flatMap(({ cluster, report }) => {
    const isVisible = clusters.some(({ name }) => name === cluster);
    return listTargets(report)
      .filter(({ copy }) => copy.host in report.outside)
      .filter(({ copy }) => isSameNode(nodeOfCopyHost(copy.host, report), { cluster: everything.name, node }))
      .map(({ copy, original }) => ({ node, copy, home: isVisible ? original.node : undefined }));
  });
}

export async function targetsUsedBy(
  guest: Pick<GuestDetail, 'vmid' | 'volumes'>,
  targets: readonly SenderTarget[],
  { everything }: Site,
): Promise<readonly SenderTarget[]> {
  if (targets.length === 0) return [];
  const pools = await unlessFailed(() => everything.zfsPools());
  return targets.filter(({ copy }) => disksOnCopy(guest, copy, pools).length > 0);
}

export const senderDanger = (vmid: number, node: string) =>
  ({
    code: 'sender-returns',
    vmid,
    says: `Stop the sender first, whether it pushes or pulls: its next run discards all that is written on ${node}. Details has root’s lines.`,
  }) as const;

export function senderLinesFact(node: string, home: string | undefined, datasets: readonly string[]): Fact {
  const value = linesToStopSender(home, [...new Set(datasets)]).join('\n');
  return { label: `To stop the sender, as root on ${node}`, value, isShell: true };
}
