import { generateCloudInitDrive } from '../cluster/cloud-init-drive.ts';
import { hangVm, waitForConfigLock, waitForPowerOff } from '../cluster/hung-vms.ts';
import { applyPendingSettings } from '../cluster/pending-settings.ts';
import { assertGuestCanStart } from '../cluster/start-requirements.ts';
import type { SimulatedGuest } from '../cluster/state.ts';
import type { TaskRun } from '../cluster/tasks.ts';
import { warnWithoutNesting } from '../cluster/template-system.ts';
import { hasNewestRules } from '../cluster/versions.ts';
import { haSidOf, type World } from '../cluster/world.ts';
import {
  type ApiRoute,
  badParameters,
  guestKindLabel,
  guestPrivilegeCheck,
  hasPrivilege,
  isParamOn,
  type RouteCall,
  requireGuestInTask,
  requireQuorumToWrite,
  serverError,
  taskSpec,
} from './call.ts';
import { volidIn } from './formats.ts';
import {
  flagParam,
  formatParam,
  integerParam,
  nodeParam,
  optionalParam,
  type ParamRules,
  vmidParam,
} from './param-rules.ts';
import { isOwnTask } from './task.ts';

/** Start, stop, shutdown and reboot of containers and VMs. */

type Verb = 'start' | 'stop' | 'shutdown' | 'reboot' | 'reset' | 'resume';
export type PowerContext = Pick<RouteCall, 'world' | 'tasks' | 'effects'> & {
  by: string;
  params?: RouteCall['params'];
};

const taskPrefix = (kind: SimulatedGuest['kind']) => (kind === 'lxc' ? 'vz' : 'qm');

/** A container's lock `mounted` prevents neither a start nor a stop. */
function checkLock({ kind, lock }: SimulatedGuest): void {
  if (lock === undefined || (kind === 'lxc' && lock === 'mounted')) return;
  throw new Error(`${guestKindLabel(kind)} is locked (${lock})`);
}

function recordPowerChange(
  { by, effects, world }: PowerContext,
  kind: Exclude<Verb, 'resume'>,
  guest: SimulatedGuest,
  run: TaskRun,
): void {
  effects.add({ kind, id: String(guest.vmid), node: guest.node, by, at: world.clock.now(), upid: run.upid });
}

/** HA may have moved the configuration to a node that never got the disks. */
function checkDisks(world: World, guest: SimulatedGuest): void {
  for (const [key, value] of Object.entries(guest.config)) {
    if (!/^(rootfs|mp\d+|scsi\d+|virtio\d+)$/.test(key) || String(value).startsWith('/')) continue;
    if (String(value).includes('media=cdrom')) continue;
    const volid = volidIn(value);
    const [storage = '', name = ''] = volid.split(':');
    if (world.state.storages.get(storage)?.isDisabled) throw new Error(`storage '${storage}' is disabled`);
    const poolError = world.poolError(guest.node, storage);
    if (poolError) throw new Error(poolError);
    const exists = world.volumes.some(
      (each) => each.volid === volid && (each.node === undefined || each.node === guest.node),
    );
    if (exists) continue;
    if (hasNewestRules(world, world.node(guest.node)))
      throw new Error(`volume ${name} does not exist on storage ${storage}`);
    throw new Error(`zfs error: cannot open 'rpool/data/${name}': dataset does not exist`);
  }
}

/** Does the work of the tasks vzstart and qmstart. */
export async function startGuest(context: PowerContext, guest: SimulatedGuest, run: TaskRun): Promise<void> {
  checkLock(guest);
  if (guest.template) {
    const noun = guest.kind === 'lxc' ? 'CT' : 'vm';
    throw new Error(`you can't start a ${noun} if it's a template`);
  }
  await run.pass(0.6, 'starting');
  generateCloudInitDrive(context.world, guest);
  checkDisks(context.world, guest);
  if (guest.startFails !== undefined) {
    run.log(guest.startFails);
    if (guest.kind === 'lxc') throw new Error(`startup for container '${guest.vmid}' failed`);
    throw new Error('start failed: QEMU exited with code 1');
  }
  if (guest.running) return;
  applyPendingSettings(guest);
  assertGuestCanStart(context.world, guest, guest.node);
  warnWithoutNesting(context.world, guest, run);
  context.world.reports.beforeChange(guest);
  guest.running = true;
  guest.pid = context.tasks.nextPid();
  guest.startedAt = context.world.clock.now();
  if (guest.hangsAtBoot) hangVm(guest);
  recordPowerChange(context, 'start', guest, run);
  // Proxmox takes a VM's links down only after QEMU has begun to run, so a task that fails here leaves them up.
  if (guest.kind === 'qemu') guest.hasAllLinksUp = true;
  await run.pass(0.2, 'started');
  delete guest.hasAllLinksUp;
}

export const startGuestAsCaller = (call: RouteCall, guest: SimulatedGuest, run: TaskRun): Promise<void> =>
  startGuest({ ...call, by: call.caller.full }, guest, run);

/** Without `params` it is a shutdown by the node itself, which ends in a forced stop. */
async function waitForVm({ tasks, params }: PowerContext, guest: SimulatedGuest, run: TaskRun, verb: Verb) {
  await waitForConfigLock(tasks, guest, run);
  if (verb === 'stop' || verb === 'reset') return;
  await waitForPowerOff(guest, run, Number(params?.timeout ?? 60), !params || params.forceStop === '1');
}

export async function stopGuest(
  context: PowerContext,
  guest: SimulatedGuest,
  run: TaskRun,
  verb: 'stop' | 'shutdown',
): Promise<void> {
  checkLock(guest);
  await run.pass(verb === 'stop' ? 0.4 : 0.8, 'stopping');
  if (guest.kind === 'qemu') await waitForVm(context, guest, run, verb);
  if (!guest.running) return;
  context.world.reports.beforeChange(guest);
  context.world.halt(guest);
  applyPendingSettings(guest);
  recordPowerChange(context, verb, guest, run);
}

function canStart(world: World, guest: SimulatedGuest): boolean {
  try {
    assertGuestCanStart(world, guest, guest.node);
    return true;
  } catch {
    return false;
  }
}

/** In Proxmox the task of a reboot only stops the guest. If the start fails afterwards, the task still ends OK. */
async function rebootGuest(context: PowerContext, guest: SimulatedGuest, run: TaskRun, verb: Verb): Promise<void> {
  await run.pass(0.5, 'stopping');
  if (guest.kind === 'qemu') await waitForVm(context, guest, run, verb);
  context.world.data.flush(guest);
  if (guest.hung === 'kernel') context.world.halt(guest);
  applyPendingSettings(guest);
  if (!canStart(context.world, guest)) return context.world.halt(guest);
  guest.running = true;
  guest.startedAt = context.world.clock.now();
  guest.pid = context.tasks.nextPid();
  if (guest.hangsAtBoot) hangVm(guest);
  recordPowerChange(context, 'reboot', guest, run);
  await run.pass(0.3, 'started');
}

/** On a storage that is still full the VM halts again, and the task ends OK all the same. */
async function resumeVm({ world }: PowerContext, guest: SimulatedGuest, run: TaskRun): Promise<void> {
  if (guest.lock !== 'backup') checkLock(guest);
  await run.pass(0.1);
  if (guest.halted === 'internal-error')
    throw new Error(`VM ${guest.vmid} qmp command 'cont' failed - Resetting the Virtual Machine is required`);
  const full = world.storagesOf(guest.node).filter((storage) => world.used(guest.node, storage) >= storage.total);
  const cannotWrite = Object.values(guest.config).some((line) => full.some(({ id }) => `${line}`.startsWith(`${id}:`)));
  guest.halted = cannotWrite ? 'io-error' : undefined;
}

/** HA only records the requested state. This task ends at once, and the real one comes later, as root@pam. */
function requestHaState(call: RouteCall, guest: SimulatedGuest, state: 'started' | 'stopped'): string {
  const verb = state === 'started' ? 'start' : 'stop';
  return call.tasks.start(taskSpec(call, `ha${verb}`, guest.vmid), async (run) => {
    run.log(`Requesting HA ${verb} for ${guestKindLabel(guest.kind)} ${guest.vmid}`);
    await run.pass(0.1);
    if (!call.world.quorate(call.node.name))
      throw new Error(`update resources config failed: cfs-lock 'domain-ha' error: no quorum!`);
    const resource = call.state.ha.resources.get(haSidOf(guest));
    if (resource) resource.state = state;
  });
}

function powerWork(call: RouteCall, guest: SimulatedGuest, verb: Verb): (run: TaskRun) => Promise<void> {
  const context: PowerContext = { ...call, by: call.caller.full };
  if (verb === 'start') return (run) => startGuest(context, guest, run);
  if (verb === 'stop' || verb === 'shutdown') return (run) => stopGuest(context, guest, run, verb);
  if (verb === 'resume') return (run) => resumeVm(context, guest, run);
  return (run) => rebootGuest(context, guest, run, verb);
}

function checkSkipLock(call: RouteCall): void {
  if (isParamOn(call, 'skiplock') && call.caller.full !== 'root@pam')
    throw badParameters({ skiplock: 'Only root may use this option.' });
}

/**
 * Proxmox checks whether the guest runs before it reads a configuration. So a container that does not exist is "not
 * running". The error of a reboot calls a container VM, too.
 */
function checkRunning(
  call: RouteCall,
  kind: SimulatedGuest['kind'],
  verb: Verb,
  guest: SimulatedGuest | undefined,
): void {
  const { vmid } = call.params;
  if (guest?.running) {
    if (kind === 'lxc' && verb === 'start') throw serverError(`CT ${vmid} already running`);
    return;
  }
  if (verb === 'reboot' || verb === 'reset' || verb === 'resume') {
    if (kind === 'qemu' && !guest) throw serverError(missingVmMessage(call));
    throw serverError(`VM ${vmid} not running`);
  }
  if (kind === 'lxc' && verb !== 'start') throw serverError(`CT ${vmid} not running`);
}

const missingVmMessage = ({ params, node }: RouteCall): string =>
  `unable to find configuration file for VM ${params.vmid} on node '${node.name}'`;

/** The start of a missing guest, and the stop of a missing VM, are accepted and fail only in their task. */
function startTaskWithoutGuest(call: RouteCall, kind: SimulatedGuest['kind'], verb: Verb): string {
  const { vmid = '' } = call.params;
  return call.tasks.start(taskSpec(call, `${taskPrefix(kind)}${verb}`, vmid), async () => {
    if (verb !== 'start') throw new Error(missingVmMessage(call));
    requireGuestInTask(call, kind);
  });
}

/** It ends neither a reboot nor, without Sys.Modify, the shutdown of somebody else. */
function overruleShutdown(call: RouteCall, { kind, vmid, node }: SimulatedGuest): void {
  const mayStopAll = hasPrivilege(call, `/nodes/${node}`, 'Sys.Modify');
  for (const task of call.tasks.of(node)) {
    const isShutdown = task.type === `${taskPrefix(kind)}shutdown` && task.id === String(vmid);
    if (isShutdown && (mayStopAll || isOwnTask(call, task))) call.tasks.interrupt(task.upid);
  }
}

function startPowerTask(call: RouteCall, kind: SimulatedGuest['kind'], verb: Verb): string {
  checkSkipLock(call);
  const found = call.state.guests.get(Number(call.params.vmid));
  const guest = found?.kind === kind && found.node === call.node.name ? found : undefined;
  checkRunning(call, kind, verb, guest);
  requireQuorumToWrite(call);
  if (!guest) return startTaskWithoutGuest(call, kind, verb);
  if (call.world.isHaManaged(guest, call.state)) {
    if (verb === 'start') return requestHaState(call, guest, 'started');
    if (verb === 'stop' || verb === 'shutdown') return requestHaState(call, guest, 'stopped');
  }
  if (isParamOn(call, 'overrule-shutdown')) overruleShutdown(call, guest);
  if (kind === 'qemu' && verb === 'start' && guest.running) {
    return call.tasks.start(taskSpec(call, 'qmstart', guest.vmid), async () => {
      throw new Error(`VM ${guest.vmid} already running`);
    });
  }
  return call.tasks.start(taskSpec(call, `${taskPrefix(kind)}${verb}`, guest.vmid), powerWork(call, guest, verb));
}

const timeout = optionalParam(integerParam(0));
const rules: Record<SimulatedGuest['kind'], Partial<Record<Verb, ParamRules>>> = {
  lxc: {
    start: { debug: flagParam, skiplock: flagParam },
    stop: { skiplock: flagParam, 'overrule-shutdown': flagParam },
    shutdown: { timeout, forceStop: flagParam },
    reboot: { timeout },
  },
  qemu: {
    start: { skiplock: flagParam, timeout },
    stop: {
      skiplock: flagParam,
      timeout,
      keepActive: flagParam,
      migratedfrom: optionalParam(formatParam('pve-node')),
      'overrule-shutdown': flagParam,
    },
    shutdown: { skiplock: flagParam, timeout, keepActive: flagParam, forceStop: flagParam },
    reboot: { timeout },
    resume: { skiplock: flagParam, nocheck: flagParam },
    reset: { skiplock: flagParam },
  },
};

export const powerRoutes: ApiRoute[] = (['lxc', 'qemu'] as const).flatMap((kind) =>
  Object.entries(rules[kind]).map(
    ([verb, more]): ApiRoute => ({
      method: 'POST',
      path: `/nodes/{node}/${kind}/{vmid}/status/${verb}`,
      rules: { node: nodeParam, vmid: vmidParam, ...more },
      checkRights: guestPrivilegeCheck('VM.PowerMgmt'),
      run: (call) => startPowerTask(call, kind, verb as Verb),
    }),
  ),
);
