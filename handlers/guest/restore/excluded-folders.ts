import type { GuestDetail } from '../../../src/core/cluster/cluster.ts';
import type { PlanContext } from '../../../src/core/commands/command.ts';
import { throwRefusal } from '../../../src/core/failure.ts';
import { asCode, cardText } from '../../../src/core/text/card-text.ts';
import { attempt } from '../../cluster/reading/attempt.ts';
import { readExclusions } from '../backups.ts';

/**
 * Every backup of a container leaves out the `exclude-path` of its node's vzdump.conf, and no parameter overrides that
 * (pve-manager 9.2, source). That of a job does not apply to the safety backup.
 */
export async function assertNoExcludedData(
  guest: GuestDetail,
  context: PlanContext,
  orElse = 'restore a copy: leave overwrite: out',
): Promise<void> {
  const { ofNode } = (await readExclusions(guest, context.everything)) ?? {};
  if (!ofNode) return;
  const { node } = guest;
  if ('failed' in ofNode) {
    const why = `Which folders the backups on ${node} leave out could not be read: ${ofNode.failed}`;
    return throwRefusal('conflict', { why, next: `ask again when ${node} answers, or ${orElse}` });
  }
  const found = await Promise.all(ofNode.value.map((pattern) => describeExcludedData(pattern, guest, context)));
  const atStake = found.filter((text) => text !== undefined);
  if (atStake.length === 0) return;
  const line = asCode(`exclude-path: ${ofNode.value.join(' ')}`);
  throwRefusal('conflict', {
    why: `No backup on ${node} holds ${atStake.join(', ')}, and Proxmox would delete that`,
    next: cardText`remove the line ${line} from /etc/vzdump.conf on ${node} until this is done, or ${orElse}`,
  });
}

/** The result is undefined only if the bot has seen that the pattern matches no data. */
async function describeExcludedData(pattern: string, { node, vmid }: GuestDetail, { nodes }: PlanContext) {
  const path = folderAroundMatches(pattern);
  if (path === undefined) return `${pattern} (may match in any folder)`;
  if (!nodes.has(node)) return `${pattern} (not checked: no node account)`;
  const seen = await attempt(() => nodes.stat(node, vmid, { path }, 'live'));
  if ('failed' in seen) return seen.reason === 'no-such-path' ? undefined : `${pattern} (not checked: ${seen.failed})`;
  if (seen.value.type === 'directory' && seen.value.entries === 0) return undefined;
  return `${pattern} (${path === pattern ? '' : `${path} is `}not empty)`;
}

/** All that a pattern matches lies at this path or below it. One without a leading slash matches at any depth. */
function folderAroundMatches(pattern: string): string | undefined {
  if (!pattern.startsWith('/')) return undefined;
  const names = pattern.split('/').filter(Boolean);
  const firstGlob = names.findIndex((name) => /[*?[{\\]/.test(name));
  const fixed = firstGlob < 0 ? names : names.slice(0, firstGlob);
  return fixed.length > 0 ? `/${fixed.join('/')}` : undefined;
}
