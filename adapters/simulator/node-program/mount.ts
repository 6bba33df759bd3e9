import { createHash } from 'node:crypto';
import type { AllowedMount } from '../../../src/core/node-program/node-allowances.ts';
import { hasMarker } from '../../../src/core/pve/guest-config.ts';
import { refuse } from './answer.ts';
import type { ProgramConfig, ProgramVerbs } from './call.ts';
import { beginClusterChange, type LocalGuestConfig, requireLocalConfig } from './guest.ts';
import { datasetHolding } from './node-folders.ts';

/** ct.mount gives a new container a folder that root has listed. Here a source exists if a data set holds it. */

const checksumOf = (text = ''): string => createHash('sha256').update(text).digest('hex');

const settingOf = ({ source, path, readOnly, shared }: Omit<AllowedMount, 'sha256'>): string =>
  `${source},mp=${path},replicate=0${readOnly ? ',ro=1' : ''}${shared ? ',shared=1' : ''}`;

export const listedMounts = ({ mounts }: ProgramConfig): readonly AllowedMount[] | undefined =>
  mounts?.map((mount) => ({ ...mount, sha256: checksumOf(settingOf(mount)) }));

const keyOfMount = ({ now }: LocalGuestConfig, sha256: string): string | undefined =>
  Object.keys(now).find((key) => /^mp\d+$/.test(key) && checksumOf(now[key]) === sha256);

export const mountVerbs = {
  'ct.mount': {
    run({ vmid, marker, name, sha256, protect }, call) {
      const mount = listedMounts(call.config)?.find((listed) => listed.name === name);
      if (!mount) return refuse('forbidden', `this node lists no mount ${name}`);
      if (mount.sha256 !== sha256) refuse('changed', `root has changed the mount ${name} since the plan`);
      if (!datasetHolding(mount.source, call)) refuse('refused', `the source ${mount.source} cannot be used`);
      const config = requireLocalConfig(call, vmid);
      const { now, guest } = config;
      if (now['unprivileged'] !== '1' || !hasMarker(config.description, marker))
        refuse('forbidden', `it is privileged, or does not carry ${marker}`);
      const key = keyOfMount(config, sha256);
      if (key) return { vmid, key, changed: false };
      if (guest.running || guest.lock) refuse('conflict', 'it is running or locked');
      const tasks = call.program.tasks.of(call.program.node).filter(({ id }) => id === String(vmid));
      if (!tasks.sort((a, b) => b.pid - a.pid)[0]?.upid.includes(`:vzcreate:${vmid}:bascule@pve!`))
        refuse('forbidden', 'its last task is not a finished create by a token of bascule@pve');
      if (now['protection'] === '1') refuse('refused', `pct said: can't update CT ${vmid} - protection mode enabled`);
      beginClusterChange(call, 'ct.mount', vmid);
      let index = 0;
      while (`mp${index}` in now) index++;
      Object.assign(guest.config, { [`mp${index}`]: settingOf(mount) }, protect && { protection: 1 });
      return { vmid, key: `mp${index}`, changed: true };
    },
    probe({ vmid, name, sha256 }, call) {
      const key = keyOfMount(requireLocalConfig(call, vmid), sha256);
      if (key) return { state: 'already', evidence: `it has ${name} as ${key}` };
      return { state: 'absent', evidence: `it does not have ${name}` };
    },
  },
} satisfies Partial<ProgramVerbs>;
