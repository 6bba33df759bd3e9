import { hasMarker } from '../../../src/core/pve/guest-config.ts';
import type { VerbArgs } from '../../../src/core/verbs/index.ts';
import { setGuestSetting } from '../cluster/pending-settings.ts';
import { refuse } from './answer.ts';
import type { ProgramCall, ProgramVerbs } from './call.ts';
import { beginClusterChange, localConfig, mustNotBeLocked, requireLocalConfig } from './guest.ts';

/** ct.features and ct.unlock change parts of a container's config that only root may change. */

function compareFeatures({ vmid, ...wanted }: VerbArgs<'ct.features'>, call: ProgramCall) {
  const config = requireLocalConfig(call, vmid);
  const current = config.now['features']?.split(',') ?? [];
  const differing = Object.entries(wanted).filter(([name, isOn]) => current.includes(`${name}=1`) !== isOn);
  const others = current.filter((part) => !Object.hasOwn(wanted, part.replace(/=.*/, '')));
  const asked = Object.entries(wanted).map(([name, isOn]) => `${name}=${Number(isOn)}`);
  return { config, toChange: differing.length, asked: asked.length, features: [...others, ...asked].sort().join(',') };
}

function ctUnlock({ vmid, marker, upid }: VerbArgs<'ct.unlock'>, call: ProgramCall) {
  const { now, description, guest } = requireLocalConfig(call, vmid);
  if (!now['lock']) return { vmid, changed: false, evidence: 'it is not locked' };
  if (now['lock'] !== 'create') refuse('forbidden', `its lock is ${now['lock']}, not that of a create`);
  const creates = call.program.tasks
    .of(call.program.node)
    .filter(({ type, id }) => /^vz(?:create|restore|clone|migrate)$/.test(type) && id === String(vmid));
  if (creates.some(({ status }) => status === 'running')) refuse('conflict', 'a task that creates it is still running');
  const isMarked = hasMarker(description, marker);
  const isBare = Object.keys(now).every((key) => key === 'lock' || key === 'meta') && description === '';
  if (!isMarked && !(isBare && creates.some((task) => task.upid === upid && task.type === 'vzcreate')))
    refuse('forbidden', `neither ${marker} nor the task given shows whose it is`);
  beginClusterChange(call, 'ct.unlock', vmid);
  guest.lock = undefined;
  if (isMarked) return { vmid, changed: true, evidence: `its description carries ${marker}` };
  return { vmid, changed: true, evidence: 'it holds nothing but the lock of the ended task given' };
}

export const configVerbs = {
  'ct.features': {
    run(args, call) {
      const { vmid } = args;
      const { config, toChange, features } = compareFeatures(args, call);
      mustNotBeLocked(config, `the features of CT ${vmid} were not changed`);
      if (config.now['unprivileged'] !== '1' && (args.nesting || args.keyctl))
        refuse('refused', 'it is a privileged container, where nesting and keyctl would open the node');
      if (toChange === 0) return { vmid, restart: false, changed: false, features: config.now['features'] ?? '' };
      beginClusterChange(call, 'ct.features', vmid);
      setGuestSetting(config.guest, 'features', features);
      return { vmid, restart: config.guest.running, changed: true, features };
    },
    probe(args, call) {
      const { config, toChange, asked } = compareFeatures(args, call);
      const evidence = `features: ${config.now['features'] ?? '(none)'}`;
      if (toChange === 0) return { state: 'already', evidence: `${evidence}; who set them is not recorded` };
      return { state: toChange < asked ? 'partial' : 'absent', evidence };
    },
  },
  'ct.unlock': {
    run: ctUnlock,
    probe({ vmid }, call) {
      const config = localConfig(call, vmid);
      if (!config) return { state: 'unknown', evidence: `guest ${vmid} is not on this node` };
      if (config.now['lock']) return { state: 'absent', evidence: `it is locked (${config.now['lock']})` };
      return { state: 'already', evidence: 'it is not locked; who unlocked it is not recorded' };
    },
  },
} satisfies Partial<ProgramVerbs>;
