import { checkNeeds } from '../cluster/needs.ts';
import { takeUpPending } from '../cluster/pending.ts';
import type { Guest } from '../cluster/state.ts';
import type { TaskRun } from '../cluster/tasks.ts';
import { haltGuest, sidOf, type World } from '../cluster/world.ts';
import {
  badParameters,
  broken,
  type Call,
  guestInTask,
  label,
  needQuorum,
  on,
  onGuest,
  type Route,
  taskSpec,
} from './call.ts';
import { volidIn } from './formats.ts';
import { flag, format, integer, node, optional, type Rules, vmid } from './verify.ts';

/** Start, stop, shutdown and reboot of containers and VMs. */

type Verb = 'start' | 'stop' | 'shutdown' | 'reboot' | 'reset';
export type PowerContext = Pick<Call, 'world' | 'tasks' | 'effects'> & { by: string };

const taskPrefix = (kind: Guest['kind']) => (kind === 'lxc' ? 'vz' : 'qm');

/** A container's lock `mounted` prevents neither a start nor a stop. */
function checkLock({ kind, lock }: Guest): void {
  if (lock === undefined || (kind === 'lxc' && lock === 'mounted')) return;
  throw new Error(`${label(kind)} is locked (${lock})`);
}

function recordPowerChange({ by, effects, world }: PowerContext, kind: Verb, guest: Guest, run: TaskRun): void {
  effects.add({ kind, id: String(guest.vmid), node: guest.node, by, at: world.clock.now(), upid: run.upid });
}

/** HA may have moved the configuration to a node that never got the disks. */
function checkDisks(world: World, guest: Guest): void {
  for (const [key, value] of Object.entries(guest.config)) {
    if (!/^(rootfs|mp\d+|scsi\d+|virtio\d+)$/.test(key) || String(value).startsWith('/')) continue;
    const volid = volidIn(value);
    const exists = world.volumes.some(
      (each) => each.volid === volid && (each.node === undefined || each.node === guest.node),
    );
    if (!exists) throw new Error(`zfs error: cannot open 'rpool/data/${volid.split(':')[1]}': dataset does not exist`);
  }
}

/** Does the work of the tasks vzstart and qmstart. */
export async function startGuest(context: PowerContext, guest: Guest, run: TaskRun): Promise<void> {
  checkLock(guest);
  if (guest.template) {
    const noun = guest.kind === 'lxc' ? 'CT' : 'vm';
    throw new Error(`you can't start a ${noun} if it's a template`);
  }
  await run.pass(0.6, 'starting');
  checkDisks(context.world, guest);
  if (guest.startFails !== undefined) {
    run.log(guest.startFails);
    if (guest.kind === 'lxc') throw new Error(`startup for container '${guest.vmid}' failed`);
    throw new Error('start failed: QEMU exited with code 1');
  }
  if (guest.running) return;
  takeUpPending(guest);
  checkNeeds(context.world, guest, guest.node);
  guest.running = true;
  guest.pid = context.tasks.nextPid();
  guest.startedAt = context.world.clock.now();
  recordPowerChange(context, 'start', guest, run);
  await run.pass(0.2, 'started');
}

export const startContainer = (call: Call, guest: Guest, run: TaskRun): Promise<void> =>
  startGuest({ ...call, by: call.caller.full }, guest, run);

export async function stopGuest(
  context: PowerContext,
  guest: Guest,
  run: TaskRun,
  verb: 'stop' | 'shutdown',
): Promise<void> {
  checkLock(guest);
  await run.pass(verb === 'stop' ? 0.4 : 0.8, 'stopping');
  if (!guest.running) return;
  haltGuest(guest);
  recordPowerChange(context, verb, guest, run);
}

function canStart(world: World, guest: Guest): boolean {
  try {
    checkNeeds(world, guest, guest.node);
    return true;
  } catch {
    return false;
  }
}

/** In Proxmox the task of a reboot only stops the guest. If the start fails afterwards, the task still ends OK. */
async function rebootGuest(context: PowerContext, guest: Guest, run: TaskRun): Promise<void> {
  await run.pass(0.5, 'stopping');
  takeUpPending(guest);
  if (!canStart(context.world, guest)) return haltGuest(guest);
  guest.running = true;
  guest.startedAt = context.world.clock.now();
  guest.pid = context.tasks.nextPid();
  recordPowerChange(context, 'reboot', guest, run);
  await run.pass(0.3, 'started');
}

/** HA only records the requested state. This task ends at once, and the real one comes later, as root@pam. */
function requestHaState(call: Call, guest: Guest, state: 'started' | 'stopped'): string {
  const verb = state === 'started' ? 'start' : 'stop';
  return call.tasks.start(taskSpec(call, `ha${verb}`, guest.vmid), async (run) => {
    run.log(`Requesting HA ${verb} for ${label(guest.kind)} ${guest.vmid}`);
    await run.pass(0.1);
    if (!call.world.quorate(call.node.name))
      throw new Error(`update resources config failed: cfs-lock 'domain-ha' error: no quorum!`);
    const resource = call.state.ha.resources.get(sidOf(guest));
    if (resource) resource.state = state;
  });
}

const isHaManaged = (call: Call, guest: Guest): boolean => {
  const resource = call.state.ha.resources.get(sidOf(guest));
  return resource !== undefined && resource.state !== 'ignored';
};

function powerWork(call: Call, guest: Guest, verb: Verb): (run: TaskRun) => Promise<void> {
  const context: PowerContext = { ...call, by: call.caller.full };
  if (verb === 'start') return (run) => startGuest(context, guest, run);
  if (verb === 'stop' || verb === 'shutdown') return (run) => stopGuest(context, guest, run, verb);
  return (run) => rebootGuest(context, guest, run);
}

function checkSkipLock(call: Call): void {
  if (on(call, 'skiplock') && call.caller.full !== 'root@pam')
    throw badParameters({ skiplock: 'Only root may use this option.' });
}

/**
 * Proxmox checks whether the guest runs before it reads a configuration. So a container that does not exist is "not
 * running". The error of a reboot calls a container VM, too.
 */
function checkRunning(call: Call, kind: Guest['kind'], verb: Verb, guest: Guest | undefined): void {
  const { vmid } = call.params;
  if (guest?.running) {
    if (kind === 'lxc' && verb === 'start') throw broken(`CT ${vmid} already running`);
    return;
  }
  if (verb === 'reboot' || verb === 'reset') {
    if (kind === 'qemu' && !guest) throw broken(missingVmMessage(call));
    throw broken(`VM ${vmid} not running`);
  }
  if (kind === 'lxc' && verb !== 'start') throw broken(`CT ${vmid} not running`);
}

const missingVmMessage = ({ params, node }: Call): string =>
  `unable to find configuration file for VM ${params.vmid} on node '${node.name}'`;

/** The start of a missing guest, and the stop of a missing VM, are accepted and fail only in their task. */
function startTaskWithoutGuest(call: Call, kind: Guest['kind'], verb: Verb): string {
  const { vmid = '' } = call.params;
  return call.tasks.start(taskSpec(call, `${taskPrefix(kind)}${verb}`, vmid), async () => {
    if (verb !== 'start') throw new Error(missingVmMessage(call));
    guestInTask(call, kind);
  });
}

function startPowerTask(call: Call, kind: Guest['kind'], verb: Verb): string {
  checkSkipLock(call);
  const found = call.state.guests.get(Number(call.params.vmid));
  const guest = found?.kind === kind && found.node === call.node.name ? found : undefined;
  checkRunning(call, kind, verb, guest);
  needQuorum(call);
  if (!guest) return startTaskWithoutGuest(call, kind, verb);
  if (isHaManaged(call, guest)) {
    if (verb === 'start') return requestHaState(call, guest, 'started');
    if (verb === 'stop' || verb === 'shutdown') return requestHaState(call, guest, 'stopped');
  }
  if (kind === 'qemu' && verb === 'start' && guest.running) {
    return call.tasks.start(taskSpec(call, 'qmstart', guest.vmid), async () => {
      throw new Error(`VM ${guest.vmid} already running`);
    });
  }
  return call.tasks.start(taskSpec(call, `${taskPrefix(kind)}${verb}`, guest.vmid), powerWork(call, guest, verb));
}

const timeout = optional(integer(0));
const rules: Record<Guest['kind'], Partial<Record<Verb, Rules>>> = {
  lxc: {
    start: { debug: flag, skiplock: flag },
    stop: { skiplock: flag, 'overrule-shutdown': flag },
    shutdown: { timeout, forceStop: flag },
    reboot: { timeout },
  },
  qemu: {
    start: { skiplock: flag, timeout },
    stop: {
      skiplock: flag,
      timeout,
      keepActive: flag,
      migratedfrom: optional(format('pve-node')),
      'overrule-shutdown': flag,
    },
    shutdown: { skiplock: flag, timeout, keepActive: flag, forceStop: flag },
    reboot: { timeout },
    reset: { skiplock: flag },
  },
};

export const powerRoutes: Route[] = (['lxc', 'qemu'] as const).flatMap((kind) =>
  Object.entries(rules[kind]).map(
    ([verb, more]): Route => ({
      method: 'POST',
      path: `/nodes/{node}/${kind}/{vmid}/status/${verb}`,
      rules: { node, vmid, ...more },
      may: onGuest('VM.PowerMgmt'),
      run: (call) => startPowerTask(call, kind, verb as Verb),
    }),
  ),
);
