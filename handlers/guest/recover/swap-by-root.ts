import type { Guest } from '../../../src/core/cluster/cluster.ts';
import { haSid } from '../../../src/core/ha/ha.ts';
import { guestConfigFolder } from '../../../src/core/pve/guest-config.ts';
import { GUEST_TOOL } from '../../../src/core/pve/type-words.ts';
import type { SetAside } from '../../../src/core/store/set-aside.ts';
import { quoteForShell } from '../../../src/core/text/shell-word.ts';

export interface SwapByRoot {
  /** The lines are typed on its node. */
  readonly guest: Pick<Guest, 'vmid' | 'type' | 'node' | 'status'>;
  /** Whether a config has its number now. */
  readonly exists: boolean;
  /** The node that keeps its old disks, and the name of their config there. */
  readonly to: string;
  readonly file: string;
  /** Its replication jobs that are enabled. */
  readonly jobs: readonly string[];
}

/** These lines do what the way back to kept disks does. Each runs only if the one before it has worked. */
export function linesToSwapBack(swap: SwapByRoot): string {
  return swapLines(swap, quoteForShell(`${guestConfigFolder(swap.to, swap.guest.type)}/${swap.file}`)).join(' && ');
}

function swapLines({ guest, exists, to, jobs }: Omit<SwapByRoot, 'file'>, kept: string): string[] {
  const { vmid, type, node, status } = guest;
  const present = `${guestConfigFolder(node, type)}/${vmid}.conf`;
  // The lines stay in the chat after that config is gone.
  const lines = [`ls ${kept}`, ...jobs.map((id) => `pvesh set /cluster/replication/${id} --disable 1`)];
  if (exists && status !== 'stopped') lines.push(`${GUEST_TOOL[type]} shutdown ${vmid}`);
  if (exists) lines.push(`mv ${present} ${present}.kept-$(date +%s)`);
  lines.push(`mv ${kept} ${guestConfigFolder(to, type)}/${vmid}.conf`);
  lines.push(`pvesh create /nodes/${to}/${type}/${vmid}/status/start`);
  return lines;
}

type KeptConfig = Pick<SetAside, 'node' | 'digest' | 'volumes'>;

/**
 * The same way back where the bot has asked no node. So the lines find the kept config themselves, and do nothing to a
 * guest that runs, or that HA would start in between.
 */
export function linesToFindAndSwapBack(
  guest: Pick<Guest, 'vmid' | 'type' | 'node'>,
  aside: KeptConfig,
  jobs: readonly string[],
): string[] {
  const { vmid, type } = guest;
  return [
    `${GUEST_TOOL[type]} status ${vmid} | grep stopped`,
    `! grep -sx '${haSid(guest).replace(':', ': ')}' /etc/pve/ha/resources.cfg`,
    `k=$(${findKeptFile(`${guestConfigFolder(aside.node, type)}/${vmid}.conf.kept-*`, aside)})`,
    ...swapLines({ guest: { ...guest, status: 'stopped' }, exists: true, to: aside.node, jobs }, '"$k"'),
  ];
}

/** A config that root has set aside has no real digest, and is known by a disk. If several name it, `ls` ends the lines. */
function findKeptFile(files: string, { digest, volumes: [volid = ''] }: KeptConfig): string {
  if (/^[0-9a-f]{40}$/.test(digest)) return `sha1sum ${files} | grep -m1 ${digest} | cut -c43-`;
  return `grep -lwF ${quoteForShell(volid)} ${files}`;
}
