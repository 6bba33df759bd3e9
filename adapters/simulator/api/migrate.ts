import { migrateGuest } from '../cluster/migration.ts';
import { devicesOf, unmappedOn } from '../cluster/needs.ts';
import type { Guest } from '../cluster/state.ts';
import { sidOf } from '../cluster/world.ts';
import { badParameters, broken, type Call, guestOf, has, label, needQuorum, on, onGuest, type Route } from './call.ts';
import { flag, format, integer, node, number, oneOf, optional, type Rules, vmid } from './verify.ts';

/** Moving guests to another node, and what is said of it beforehand. */

function checkRunning(call: Call, guest: Guest, target: string): void {
  if (guest.kind === 'lxc') {
    if (guest.running && !on(call, 'online') && !on(call, 'restart'))
      throw broken(`can't migrate running container without --online or --restart`);
    return;
  }
  if (guest.lock !== undefined) throw broken(`VM is locked (${guest.lock})`);
  if (!guest.running) return;
  if (!on(call, 'online')) throw broken(`can't migrate running VM without --online`);
  const jobs = [...call.state.jobs.values()].filter((job) => job.guest === guest.vmid);
  if (jobs.length > 0 && !jobs.some((job) => job.target === target))
    throw broken(
      `Cannot live-migrate replicated VM to node '${target}' - not a replication target. Use 'force' to override.`,
    );
}

function migrate(call: Call, kind: Guest['kind']): string {
  const { target = '' } = call.params;
  if (target === call.node.name) throw badParameters({ target: 'target is local node.' });
  needQuorum(call);
  if (!call.world.nodes.has(target)) throw broken(`no such cluster node '${target}'`);
  for (const key of ['force', 'migration_type', 'migration_network'])
    if (has(call, key) && call.caller.full !== 'root@pam')
      throw badParameters({ [key]: 'Only root may use this option.' });
  const guest = guestOf(call, kind);
  checkRunning(call, guest, target);
  const service = call.state.ha.manager.services[sidOf(guest)];
  const spec = { node: call.node.name, id: String(guest.vmid), caller: call.caller };
  const managed = call.state.ha.resources.get(sidOf(guest));
  if (managed && managed.state !== 'ignored')
    return call.tasks.start({ ...spec, type: 'hamigrate' }, async (run) => {
      run.log(`Requesting HA migration for ${label(kind)} ${guest.vmid} to node ${target}`);
      await run.pass(0.1);
      if (service) service.wanted = target;
    });
  const options = {
    target,
    restart: on(call, 'restart'),
    online: on(call, 'online'),
    withLocalDisks: on(call, 'with-local-disks'),
  };
  return call.tasks.start({ ...spec, type: kind === 'lxc' ? 'vzmigrate' : 'qmigrate' }, (run) =>
    migrateGuest({ ...call, by: call.caller.full }, guest, options, run),
  );
}

function localDisk({ config }: Guest, volid: string, size: number): unknown {
  const [drivename = ''] = Object.entries(config).find(([, value]) => String(value).split(',')[0] === volid) ?? [];
  const unused = drivename.startsWith('unused') ? 1 : 0;
  return {
    ...{ volid, size, drivename, cdrom: 0, shared: 0, replicate: 1 },
    ...{ is_attached: 1 - unused, is_cloudinit: 0, is_tpmstate: 0, is_unused: unused, is_vmstate: 0 },
  };
}

/** Neither kind looks at HA's rules. Containers do not even look at the storages. */
function precondition(call: Call, kind: Guest['kind']): unknown {
  needQuorum(call);
  const guest = guestOf(call, kind);
  if (guest.lock !== undefined) throw broken(`${label(kind)} is locked (${guest.lock})`);
  const others = [...call.world.nodes.keys()].filter((name) => name !== call.node.name);
  const running = guest.running ? 1 : 0;
  const dependent = call.state.ha.resources.has(sidOf(guest)) && { 'dependent-ha-resources': [] };
  if (kind === 'lxc') return { running, 'allowed-nodes': others, 'not-allowed-nodes': {}, ...dependent };
  const used = Object.values(guest.config).map((value) => String(value).split(':')[0] ?? '');
  const lacking = (name: string) =>
    [...new Set(used)].filter((id) => {
      const nodes = call.state.storages.get(id)?.nodes;
      return nodes !== undefined && !nodes.includes(name);
    });
  const local = call.world.volumes.filter((each) => each.vmid === guest.vmid && each.node === guest.node);
  const against = (name: string) => {
    const [storages, devices] = [lacking(name), unmappedOn(call.world, guest, name)];
    return {
      ...(storages.length > 0 && { unavailable_storages: storages }),
      ...(devices.length > 0 && { 'unavailable-resources': devices }),
    };
  };
  const devices = devicesOf(guest);
  const mapped = devices.filter(({ mapping }) => mapping !== undefined);
  const isLive = (mapping = '') => call.state.mappings.get(mapping)?.live;
  // A mapped card is no obstacle for a VM that is off. Other mapped devices are listed even then.
  const inTheWay = devices.filter(
    ({ key, mapping }) => !(mapping && key.startsWith('hostpci') && (isLive(mapping) || !guest.running)),
  );
  return {
    running,
    allowed_nodes: others.filter((name) => Object.keys(against(name)).length === 0),
    // Every node is named, the good ones with nothing.
    not_allowed_nodes: Object.fromEntries(others.map((name) => [name, against(name)])),
    local_disks: local.map(({ volid, size }) => localDisk(guest, volid, size)),
    local_resources: inTheWay.map(({ key }) => key),
    'mapped-resources': mapped.map(({ key }) => key),
    'mapped-resource-info': Object.fromEntries(
      mapped.map(({ key, mapping }) => [key, { name: mapping, ...(isLive(mapping) && { 'live-migration': 1 }) }]),
    ),
    ...(call.world.pve === '9.2' && { 'has-dbus-vmstate': 1, ...dependent }),
  };
}

const ids = { node, vmid };
const storageMap = optional(format('storage-pair-list'));
const rules: Record<Guest['kind'], Rules> = {
  lxc: {
    ...ids,
    target: node,
    online: flag,
    restart: flag,
    timeout: optional(integer()),
    'target-storage': storageMap,
    bwlimit: optional(number(0)),
  },
  qemu: {
    ...ids,
    target: node,
    online: flag,
    force: flag,
    'with-local-disks': flag,
    'with-conntrack-state': { ...flag, only: '9.2' },
    migration_type: optional(oneOf('secure', 'insecure')),
    migration_network: optional(format('CIDR')),
    targetstorage: storageMap,
    bwlimit: optional(integer(0)),
  },
};

export const migrateRoutes: Route[] = (['lxc', 'qemu'] as const).flatMap((kind): Route[] => {
  const path = `/nodes/{node}/${kind}/{vmid}/migrate`;
  const may = onGuest('VM.Migrate');
  return [
    { method: 'POST', path, rules: rules[kind], may, run: (call) => migrate(call, kind) },
    {
      method: 'GET',
      path,
      // For containers it is new in 9.
      ...(kind === 'lxc' && { only: '9.2' as const }),
      rules: { ...ids, target: optional(node) },
      may,
      run: (call) => precondition(call, kind),
    },
  ];
});
