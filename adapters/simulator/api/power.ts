import { checkNeeds } from '../cluster/needs.ts';
import { takeUpPending } from '../cluster/pending.ts';
import type { Guest } from '../cluster/state.ts';
import type { TaskRun } from '../cluster/tasks.ts';
import { haltGuest, sidOf, type World } from '../cluster/world.ts';
import { badParameters, broken, type Call, guestInTask, label, needQuorum, on, onGuest, type Route } from './call.ts';
import { flag, format, integer, node, optional, type Rules, vmid } from './verify.ts';

/** Start, stop, shutdown and reboot of both kinds. */

type Verb = 'start' | 'stop' | 'shutdown' | 'reboot' | 'reset';
export type PowerContext = Pick<Call, 'world' | 'tasks' | 'effects'> & { by: string };

const prefix = (kind: Guest['kind']) => (kind === 'lxc' ? 'vz' : 'qm');

function checkLock(guest: Guest, except?: string): void {
  if (guest.lock !== undefined && guest.lock !== except)
    throw new Error(`${label(guest.kind)} is locked (${guest.lock})`);
}

/** HA may have moved the configuration to a node that never got the disks. */
function checkDisks(world: World, guest: Guest): void {
  for (const [key, value] of Object.entries(guest.config)) {
    if (!/^(rootfs|mp\d+|scsi\d+|virtio\d+)$/.test(key) || String(value).startsWith('/')) continue;
    const volid = String(value).split(',')[0] ?? '';
    const there = world.volumes.some(
      (each) => each.volid === volid && (each.node === undefined || each.node === guest.node),
    );
    if (!there) throw new Error(`zfs error: cannot open 'rpool/data/${volid.split(':')[1]}': dataset does not exist`);
  }
}

/** What vzstart and qmstart do. A container's lock `mounted` does not stop it. */
export async function startGuest(context: PowerContext, guest: Guest, run: TaskRun): Promise<void> {
  checkLock(guest, guest.kind === 'lxc' ? 'mounted' : undefined);
  if (guest.template)
    throw new Error(
      guest.kind === 'lxc' ? `you can't start a CT if it's a template` : `you can't start a vm if it's a template`,
    );
  await run.pass(0.6, 'starting');
  checkDisks(context.world, guest);
  if (guest.startFails !== undefined) {
    run.log(guest.startFails);
    throw new Error(
      guest.kind === 'lxc' ? `startup for container '${guest.vmid}' failed` : 'start failed: QEMU exited with code 1',
    );
  }
  if (guest.running) return;
  takeUpPending(guest);
  checkNeeds(context.world, guest, guest.node);
  guest.running = true;
  guest.pid = context.tasks.nextPid();
  guest.startedAt = context.world.clock.now();
  context.effects.add({
    kind: 'start',
    id: String(guest.vmid),
    node: guest.node,
    by: context.by,
    at: context.world.clock.now(),
    upid: run.upid,
  });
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
  checkLock(guest, guest.kind === 'lxc' ? 'mounted' : undefined);
  await run.pass(verb === 'stop' ? 0.4 : 0.8, 'stopping');
  if (!guest.running) return;
  haltGuest(guest);
  context.effects.add({
    kind: verb,
    id: String(guest.vmid),
    node: guest.node,
    by: context.by,
    at: context.world.clock.now(),
    upid: run.upid,
  });
}

/** The task of a reboot only stops the guest. If its start fails afterwards, that task has ended well all the same. */
function canStart(world: World, guest: Guest): boolean {
  try {
    checkNeeds(world, guest, guest.node);
    return true;
  } catch {
    return false;
  }
}

async function rebootGuest(context: PowerContext, guest: Guest, run: TaskRun): Promise<void> {
  await run.pass(0.5, 'stopping');
  takeUpPending(guest);
  if (!canStart(context.world, guest)) return haltGuest(guest);
  guest.running = true;
  guest.startedAt = context.world.clock.now();
  guest.pid = context.tasks.nextPid();
  context.effects.add({
    kind: 'reboot',
    id: String(guest.vmid),
    node: guest.node,
    by: context.by,
    at: context.world.clock.now(),
    upid: run.upid,
  });
  await run.pass(0.3, 'started');
}

/** HA only takes note of the wish: the task ends at once and the real one comes later, as root@pam. */
function askHa(call: Call, guest: Guest, wish: 'started' | 'stopped'): string {
  const verb = wish === 'started' ? 'start' : 'stop';
  return call.tasks.start(
    { node: call.node.name, type: `ha${verb}`, id: String(guest.vmid), caller: call.caller },
    async (run) => {
      run.log(`Requesting HA ${verb} for ${label(guest.kind)} ${guest.vmid}`);
      await run.pass(0.1);
      if (!call.world.quorate(call.node.name))
        throw new Error(`update resources config failed: cfs-lock 'domain-ha' error: no quorum!`);
      const resource = call.state.ha.resources.get(sidOf(guest));
      if (resource) resource.state = wish;
    },
  );
}

const haManaged = (call: Call, guest: Guest): boolean => {
  const resource = call.state.ha.resources.get(sidOf(guest));
  return resource !== undefined && resource.state !== 'ignored';
};

function work(call: Call, guest: Guest, verb: Verb): (run: TaskRun) => Promise<void> {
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
 * Checked at once, before anybody reads a configuration: whether it runs. So a container that does not exist is "not
 * running". A reboot calls containers VM, too.
 */
function checkRunning(call: Call, kind: Guest['kind'], verb: Verb, guest: Guest | undefined): void {
  const { vmid } = call.params;
  if (kind === 'lxc' && verb === 'start' && guest?.running) throw broken(`CT ${vmid} already running`);
  const mustRun = kind === 'lxc' ? verb !== 'start' : verb === 'reboot' || verb === 'reset';
  if (!mustRun || guest?.running) return;
  if (kind === 'qemu' && !guest) throw broken(noMachine(call));
  throw broken(`${kind === 'qemu' || verb === 'reboot' ? 'VM' : 'CT'} ${vmid} not running`);
}

const noMachine = ({ params, node }: Call): string =>
  `unable to find configuration file for VM ${params.vmid} on node '${node.name}'`;

/** A start without a guest, and with VMs a stop, fail in their task only. */
function startWithout(call: Call, kind: Guest['kind'], verb: Verb): string {
  const { vmid = '' } = call.params;
  return call.tasks.start(
    { node: call.node.name, type: `${prefix(kind)}${verb}`, id: vmid, caller: call.caller },
    async () => {
      if (verb !== 'start') throw new Error(noMachine(call));
      guestInTask(call, kind);
    },
  );
}

function power(call: Call, kind: Guest['kind'], verb: Verb): string {
  checkSkipLock(call);
  const found = call.state.guests.get(Number(call.params.vmid));
  const guest = found?.kind === kind && found.node === call.node.name ? found : undefined;
  checkRunning(call, kind, verb, guest);
  needQuorum(call);
  if (!guest) return startWithout(call, kind, verb);
  if (haManaged(call, guest)) {
    if (verb === 'start') return askHa(call, guest, 'started');
    if (verb === 'stop' || verb === 'shutdown') return askHa(call, guest, 'stopped');
  }
  if (kind === 'qemu' && verb === 'start' && guest.running) {
    return call.tasks.start(
      { node: call.node.name, type: 'qmstart', id: String(guest.vmid), caller: call.caller },
      async () => {
        throw new Error(`VM ${guest.vmid} already running`);
      },
    );
  }
  return call.tasks.start(
    { node: call.node.name, type: `${prefix(kind)}${verb}`, id: String(guest.vmid), caller: call.caller },
    work(call, guest, verb),
  );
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
      run: (call) => power(call, kind, verb as Verb),
    }),
  ),
);
