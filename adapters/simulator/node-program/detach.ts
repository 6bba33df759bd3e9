import { hasMarker } from '../../../src/core/pve/guest-config.ts';
import { refuse } from './answer.ts';
import type { ProgramVerbs } from './call.ts';
import { beginClusterChange, type LocalGuestConfig, requireLocalConfig } from './guest.ts';

/** ct.detach removes the hook script and the node's devices from a restored copy. */

const tiedToNode = ({ now }: LocalGuestConfig): string[] =>
  Object.keys(now)
    .filter((key) => /^(?:hookscript|dev[0-9]{1,3})$/.test(key))
    .sort();

export const detachVerbs = {
  'ct.detach': {
    run({ vmid, marker }, call) {
      const config = requireLocalConfig(call, vmid);
      if (!hasMarker(config.description, marker)) refuse('forbidden', `its description does not carry ${marker}`);
      const removed = tiedToNode(config);
      if (removed.length === 0) return { vmid, removed, changed: false };
      if (config.guest.running || config.guest.lock) refuse('conflict', 'it is running or locked');
      beginClusterChange(call, 'ct.detach', vmid);
      for (const key of removed) delete config.guest.config[key];
      return { vmid, removed, changed: true };
    },
    probe({ vmid }, call) {
      const tied = tiedToNode(requireLocalConfig(call, vmid));
      if (tied.length === 0) return { state: 'already', evidence: 'it has no hook script and no device of the node' };
      return { state: 'absent', evidence: `it has ${tied.join(', ')}` };
    },
  },
} satisfies Partial<ProgramVerbs>;
