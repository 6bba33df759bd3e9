import type { Guest } from '../../../src/core/cluster/cluster.ts';
import { guestConfigFolder } from '../../../src/core/pve/guest-config.ts';
import { GUEST_TOOL } from '../../../src/core/pve/type-words.ts';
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
export function linesToSwapBack({ guest, exists, to, file, jobs }: SwapByRoot): string {
  const { vmid, type, node, status } = guest;
  const present = `${guestConfigFolder(node, type)}/${vmid}.conf`;
  const kept = quoteForShell(`${guestConfigFolder(to, type)}/${file}`);
  // The lines stay in the chat after that config is gone.
  const lines = [`ls ${kept}`, ...jobs.map((id) => `pvesh set /cluster/replication/${id} --disable 1`)];
  if (exists && status !== 'stopped') lines.push(`${GUEST_TOOL[type]} shutdown ${vmid}`);
  if (exists) lines.push(`mv ${present} ${present}.kept-$(date +%s)`);
  lines.push(`mv ${kept} ${guestConfigFolder(to, type)}/${vmid}.conf`);
  lines.push(`pvesh create /nodes/${to}/${type}/${vmid}/status/start`);
  return lines.join(' && ');
}
