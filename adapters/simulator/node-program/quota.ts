import { MIB } from '../../../src/core/basics/byte-units.ts';
import type { VerbArgs } from '../../../src/core/verbs/index.ts';
import { setDiskSize } from '../api/resize.ts';
import { alreadyOrAbsent, fault, refuse } from './answer.ts';
import type { ProgramCall, ProgramVerbs } from './call.ts';
import { beginClusterChange, mustNotBeLocked, requireLocalConfig } from './guest.ts';
import { diskSettings, guestDatasets, parsedVolume } from './volumes.ts';

/** ct.quota shrinks a container's disk on ZFS. */

function volumeOf({ vmid, disk, mac }: VerbArgs<'ct.quota'>, call: ProgramCall) {
  const config = requireLocalConfig(call, vmid, mac);
  const storage = parsedVolume(diskSettings(config.now[disk]).volume)?.storage;
  const found = guestDatasets(call, vmid, storage).find(({ role }) => role === disk);
  if (!found) return refuse('not-found', `its ${disk} is no ZFS volume of its own`);
  return { config, size: found.disk.volume.size / MIB, used: Math.ceil(found.disk.volume.used / MIB) };
}

export const quotaVerbs = {
  'ct.quota': {
    run(args, call) {
      const { vmid, disk, mib } = args;
      const what = `${disk} of CT ${vmid} was not made smaller`;
      const { config, size, used } = volumeOf(args, call);
      if (size === mib) return { vmid, disk, mib, changed: false };
      mustNotBeLocked(config, what);
      if (size < mib) refuse('conflict', `it has ${size} MiB, which is smaller already`);
      const least = used + Math.max(256, Math.ceil(used / 10));
      const next = `ask for ${least} MiB or more, or delete files in it first`;
      if (mib < least) fault('refused', what, `it uses ${used} MiB, so it needs at least ${least} MiB`, next);
      beginClusterChange(call, 'ct.quota', vmid);
      setDiskSize(call.program, config.guest, disk, mib * MIB);
      return { vmid, disk, mib, changed: true };
    },
    probe(args, call) {
      const { size } = volumeOf(args, call);
      return alreadyOrAbsent(size === args.mib, `${args.disk} has ${Math.floor(size)} MiB`);
    },
  },
} satisfies Partial<ProgramVerbs>;
