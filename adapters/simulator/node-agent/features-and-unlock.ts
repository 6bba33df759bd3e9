import type { SimulatedTask } from '../cluster/types.ts';
import { badInput, fault, oneLine } from './answer.ts';
import { type AgentCall, type AgentVerbs, defineVerb } from './call.ts';
import * as field from './fields.ts';
import { isRunning, type LocalGuestConfig, localConfig, mustNotBeLocked, requireLocalConfig, runPct } from './guest.ts';

/** ct.features and ct.unlock change parts of a container's config that only root may change. */

interface FeaturesArgs {
  readonly vmid: number;
  readonly nesting?: boolean;
  readonly keyctl?: boolean;
}

function featuresOf(config: LocalGuestConfig): Record<string, string> {
  const values: Record<string, string> = {};
  for (const part of (config.now.features ?? '').split(',')) {
    const [, name, value] = /^([a-z][a-z_]{1,30})=([A-Za-z0-9;_-]{1,100})$/.exec(part) ?? [];
    if (name !== undefined && value !== undefined) values[name] = value;
  }
  return values;
}

function featuresWanted(args: FeaturesArgs): Record<string, string> {
  const wanted: Record<string, string> = {};
  for (const name of ['keyctl', 'nesting'] as const) {
    if (args[name] !== undefined) wanted[name] = args[name] ? '1' : '0';
  }
  if (Object.keys(wanted).length === 0) badInput('neither nesting nor keyctl is given');
  return wanted;
}

const differingFeatures = (current: Record<string, string>, wanted: Record<string, string>): string[] =>
  Object.keys(wanted).filter((name) => (current[name] ?? '0') !== wanted[name]);

function ctFeaturesProbe(args: FeaturesArgs, call: AgentCall): object {
  const wanted = featuresWanted(args);
  const config = requireLocalConfig(call, args.vmid);
  const toChange = differingFeatures(featuresOf(config), wanted);
  const evidence = `features: ${oneLine(config.now.features ?? '(none)')}`;
  if (toChange.length === 0) return { state: 'already', evidence: `${evidence}; who set them is not recorded` };
  if (toChange.length < Object.keys(wanted).length) return { state: 'partial', evidence };
  return { state: 'absent', evidence };
}

function ctFeatures(args: FeaturesArgs, call: AgentCall) {
  const { vmid } = args;
  const what = `the features of CT ${vmid} were not changed`;
  const wanted = featuresWanted(args);
  const config = requireLocalConfig(call, vmid);
  mustNotBeLocked(config, what, 'it');
  if (config.now.unprivileged !== '1' && Object.values(wanted).includes('1'))
    fault(
      'refused',
      what,
      'it is a privileged container, where nesting and keyctl would open the node',
      'use an unprivileged container',
    );
  const current = featuresOf(config);
  if (differingFeatures(current, wanted).length === 0)
    return { vmid, restart: false, changed: false, features: oneLine(config.now.features ?? '') };
  const combined = { ...current, ...wanted };
  const setting = Object.keys(combined)
    .sort()
    .map((name) => `${name}=${combined[name]}`)
    .join(',');
  runPct(call, what, vmid, ['set', String(vmid), '--features', setting], () => {
    config.guest.config.features = setting;
    call.agent.happened('ct.features', vmid);
  });
  return { vmid, restart: isRunning(config), changed: true, features: setting };
}

interface UnlockArgs {
  readonly vmid: number;
  readonly marker: string;
  readonly upid?: string;
}

const CREATING_TASK = /^(?:vzcreate|vzrestore|vzclone|vzmigrate|qmrestore)$/;

/** Returns the evidence that the lock may be removed, or ends the call. */
function rightToUnlock({ vmid, marker, upid }: UnlockArgs, config: LocalGuestConfig, call: AgentCall): string {
  const what = `CT ${vmid} was not unlocked`;
  const forbidden = (why: string, next: string) => fault('forbidden', what, why, next);
  const tasks = call.agent.tasks.of(call.agent.node);
  const isCreating = (task: SimulatedTask) =>
    task.status === 'running' && CREATING_TASK.test(task.type) && task.id === String(vmid);
  if (tasks.some(isCreating))
    fault('conflict', what, 'a task that creates it is still running', 'wait for that task, or stop it');
  if (config.description.split(/\s+/).includes(marker)) return `its description carries ${marker}`;
  const hasOnlyLock =
    Object.keys(config.now).join() === 'lock' && config.description === '' && config.sections.size === 0;
  if (!hasOnlyLock)
    forbidden(`its description does not carry ${marker}`, 'check it, then run pct unlock on the node yourself');
  if (upid === undefined)
    return forbidden(
      'it holds nothing but the lock, so only the task that created it shows whose it is',
      'give the task id (upid) of the create',
    );
  const [, , , , , type, id] = upid.split(':');
  if (type !== 'vzcreate' || id !== String(vmid))
    forbidden('the task given did not create this guest', 'give the task id of the create');
  if (!tasks.some((task) => task.upid === upid && task.status === 'stopped'))
    forbidden('the task given is unknown on this node, or still runs', 'ask the node that ran the create');
  return 'it holds nothing but the lock of the ended task given';
}

function ctUnlockProbe({ vmid }: UnlockArgs, call: AgentCall): object {
  const config = localConfig(call, vmid);
  if (!config) return { state: 'unknown', evidence: `guest ${vmid} is not on this node` };
  const { lock } = config.now;
  if (lock) return { state: 'absent', evidence: `it is locked (${oneLine(lock)})` };
  return { state: 'already', evidence: 'it is not locked; who unlocked it is not recorded' };
}

function ctUnlock(args: UnlockArgs, call: AgentCall) {
  const { vmid } = args;
  const what = `CT ${vmid} was not unlocked`;
  const config = requireLocalConfig(call, vmid);
  const { lock } = config.now;
  if (!lock) return { vmid, changed: false, evidence: 'it is not locked' };
  if (lock !== 'create')
    fault(
      'forbidden',
      what,
      `its lock is ${oneLine(lock)}, not that of a create`,
      'check it, then run pct unlock on the node yourself',
    );
  const evidence = rightToUnlock(args, config, call);
  runPct(call, what, vmid, ['unlock', String(vmid)], () => {
    config.guest.lock = undefined;
    call.agent.happened('ct.unlock', vmid);
  });
  return { vmid, changed: true, evidence };
}

export const configVerbs = {
  'ct.features': defineVerb({
    needs: { vmid: field.aVmid },
    may: { nesting: field.aFlag, keyctl: field.aFlag },
    run: ctFeatures,
    probe: ctFeaturesProbe,
  }),
  'ct.unlock': defineVerb({
    needs: { vmid: field.aVmid, marker: field.aMarker },
    may: { upid: field.anUpid },
    run: ctUnlock,
    probe: ctUnlockProbe,
  }),
} satisfies Partial<AgentVerbs>;
