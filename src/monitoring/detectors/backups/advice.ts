import type { Culprit } from '../../../core/news.ts';
import { ID_MAP } from '../../../core/pve/id-map.ts';

/** What the error of a backup is a fault of, and what helps against it. */

export interface Scene {
  readonly node: string;
  readonly storage: string | undefined;
  /** Of the guest that has this error. Absent when the run as a whole has it. */
  readonly vmid?: number | undefined;
  /** Each node has a `local` of its own. */
  readonly isShared: (storage: string) => boolean;
}

export interface Fault {
  readonly blames: Culprit;
  /** The same for failures that have one cause. That of a storage is the key of its alert. */
  readonly cause: string;
  /** What to do, without the last step of trying again. */
  readonly step?: string;
  /** The step is all there is to say. */
  readonly isLast?: true;
}

/** vzdump runs once at a time on a node. */
export const lockCause = (node: string): string => `vzdump/${node}`;
export const WAITED_FOR_LOCK = /can't acquire lock '[^']*vzdump\.lock'/;

const FULL = /no space|out of space|quota exceeded/i;
const AWAY =
  /Host is down|Stale file handle|No route to host|Connection (refused|timed out)|upgrade request timed out/i;
/** These are made where the guest has its disks. */
const OF_ITS_DISKS = /snapshot|lvcreate|thin pool|fleecing/i;

/** Undefined where the error does not say whose fault it is. */
export function faultOf(error: string, scene: Scene): Fault | undefined {
  for (const [blames, read] of READERS) {
    const found = read(error, scene);
    if (found) return { blames, ...found };
  }
  return undefined;
}

type Found = Omit<Fault, 'blames'> | undefined;

const READERS = [
  ['script', ofScript],
  ['node', ofNode],
  ['guest', ofGuest],
  ['storage', ofStorage],
] as const;

/** A script may say anything of its own servers and disks. */
function ofScript(error: string, { node }: Scene): Found {
  const [, script] =
    /^Hook script (\S+) failed/.exec(error) ?? /The hook script '(?:[^']*\/)?([^'/]+)'/.exec(error) ?? [];
  if (script === undefined) return undefined;
  const cause = `hook/${script}`;
  return { cause, step: `check the script ${script} on ${node}` };
}

function ofNode(error: string, { node }: Scene): Found {
  if (WAITED_FOR_LOCK.test(error))
    return { cause: lockCause(node), step: `another backup ran on ${node}. End it if it hangs` };
  // The copy of a container is made on its node first where there are no snapshots.
  const [, full] = /^No space left on device: (\/\S+)/.exec(error) ?? [];
  if (full) return { cause: `tmpdir/${node}`, step: `free space on ${node}, where ${full} is` };
  // The root of an unprivileged container is nobody on a NAS (PVE 9.2).
  if (/^Permission denied: .*\/vzdump-lxc-[^/]*\.tmp/.test(error))
    return { cause: `tmpdir/${node}`, step: `on ${node}, add the line tmpdir: /var/tmp to /etc/vzdump.conf` };
  if (error.includes(ID_MAP) || /^The id map/.test(error))
    return { cause: `idmap/${node}`, step: `compare its lxc.idmap lines with /etc/subuid and /etc/subgid on ${node}` };
  if (FULL.test(error) && OF_ITS_DISKS.test(error))
    return { cause: `disks/${node}/full`, step: `free space on ${node}, in the storage of its disks` };
  if (/^Input\/output error: .* in the container$/.test(error))
    return {
      cause: `disks/${node}/unreadable`,
      step: `that file cannot be read from its disk. Check the disks of ${node}; on ZFS, zpool status -v names damaged files.`,
      isLast: true,
    };
  return undefined;
}

function ofGuest(error: string, { node, vmid }: Scene): Found {
  if (vmid === undefined) return undefined;
  const cause = `backup/guest/${vmid}`;
  const [, locked] = /^(CT|VM) is locked\b/.exec(error) ?? [];
  if (locked) {
    const step = `if no task uses it, run on ${node}: ${locked === 'CT' ? 'pct' : 'qm'} unlock ${vmid}`;
    return { cause, step, isLast: true };
  }
  return /(qmp|qga) socket| in the container$/.test(error) ? { cause } : undefined;
}

function ofStorage(error: string, { node, storage, isShared }: Scene): Found {
  const causeOf = (id = '') => (isShared(id) ? `storage/${id}` : `storage/${node}/${id}`);
  if (FULL.test(error)) return { cause: causeOf(storage), step: 'free space on the backup storage' };
  const [, refused] = /activate storage '([^']+)': .*\b40[13]\b/.exec(error) ?? [];
  if (refused) return { cause: causeOf(refused), step: `check the user, password or token of storage ${refused}` };
  const [, away] = /storage '([^']+)'(?: is not online|:)/.exec(error) ?? [];
  if (away) return { cause: causeOf(away), step: `check the server of storage ${away}` };
  return AWAY.test(error) ? { cause: causeOf(storage), step: 'check the server of the backup storage' } : undefined;
}
