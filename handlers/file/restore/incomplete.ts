import type { ArchiveGap } from '../../../src/core/archive-source.ts';
import type { Guest } from '../../../src/core/cluster.ts';
import { fail } from '../../../src/core/failure.ts';
import type { FilePath } from '../../../src/core/nodes.ts';
import { cardText, commandText } from '../../../src/core/text/card-text.ts';
import { visibleLine } from '../../../src/core/text/untrusted.ts';
import { displayPath, typedPath } from '../../guest/file-paths.ts';

/** Refuses a folder that would not come back whole from the backup `volid`, even as a copy. */
export function refuseIncompleteFolder(
  gap: ArchiveGap,
  { vmid }: Guest,
  path: FilePath,
  volid: string,
  what: string,
): never {
  const place = [displayPath(path), visibleLine(gap.path)].filter(Boolean).join('/');
  if (gap.kind === 'cut')
    return fail('unavailable', {
      what,
      why: `Proxmox stopped while it packed ${place}, and gave no reason. The backup may be damaged, or the connection to the Backup Server broke`,
      next: `verify the backup on the Backup Server, or choose another version: {root}file versions vmid:${vmid} path:${typedPath(path)}`,
    });
  const reasons = {
    'hard-link': `${place} is a hard link, and Proxmox does not send its content, so the folder would be incomplete`,
    differs: `The download does not match Proxmox's own list of the backup at ${place}, so the folder may be incomplete`,
    'too-large': `${place} has too many files to check that all of them arrive`,
  };
  return fail('conflict', {
    what,
    why: reasons[gap.kind],
    next: cardText`restore the backup as a new container, and take the folder from that: ${commandText('ct restore', { vmid, from: volid })}`,
  });
}
