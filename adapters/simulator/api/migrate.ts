import { identityObstacle, identityRefusal } from '../cluster/identity.ts';
import { migrateGuest } from '../cluster/migration.ts';
import { hostDevicesOf, unmappedDevicesOn } from '../cluster/start-requirements.ts';
import type { SimulatedGuest } from '../cluster/state.ts';
import { haSidOf } from '../cluster/world.ts';
import {
  type ApiRoute,
  type ApiRow,
  badParameters,
  guestKindLabel,
  guestPrivilegeCheck,
  hasParam,
  isParamOn,
  type RouteCall,
  requireGuestOnNode,
  requireQuorumToWrite,
  serverError,
  taskSpec,
} from './call.ts';
import { volidIn } from './formats.ts';
import {
  decimalParam,
  enumParam,
  flagParam,
  formatParam,
  integerParam,
  nodeParam,
  optionalParam,
  type ParamRules,
  vmidParam,
} from './param-rules.ts';

/** Migrating guests, and the preconditions that Proxmox reports beforehand. */

function checkRunning(call: RouteCall, guest: SimulatedGuest, target: string): void {
  if (guest.kind === 'lxc') {
    if (guest.running && !isParamOn(call, 'online') && !isParamOn(call, 'restart'))
      throw serverError(`can't migrate running container without --online or --restart`);
    return;
  }
  if (guest.lock !== undefined) throw serverError(`VM is locked (${guest.lock})`);
  if (!guest.running) return;
  if (!isParamOn(call, 'online')) throw serverError(`can't migrate running VM without --online`);
  const jobs = [...call.state.jobs.values()].filter((job) => job.guest === guest.vmid);
  if (jobs.length > 0 && !jobs.some((job) => job.target === target))
    throw serverError(
      `Cannot live-migrate replicated VM to node '${target}' - not a replication target. Use 'force' to override.`,
    );
}

function startMigration(call: RouteCall, kind: SimulatedGuest['kind']): string {
  const { target = '' } = call.params;
  if (target === call.node.name) throw badParameters({ target: 'target is local node.' });
  requireQuorumToWrite(call);
  if (!call.world.nodes.has(target)) throw serverError(`no such cluster node '${target}'`);
  for (const key of ['force', 'migration_type', 'migration_network'])
    if (hasParam(call, key) && call.caller.full !== 'root@pam')
      throw badParameters({ [key]: 'Only root may use this option.' });
  const guest = requireGuestOnNode(call, kind);
  checkRunning(call, guest, target);
  if (identityObstacle(call.world, guest, target)) throw serverError(identityRefusal(target));
  const service = call.state.ha.manager.services[haSidOf(guest)];

  if (call.world.isHaManaged(guest, call.state))
    return call.tasks.start(taskSpec(call, 'hamigrate', guest.vmid), async (run) => {
      run.log(`Requesting HA migration for ${guestKindLabel(kind)} ${guest.vmid} to node ${target}`);
      await run.pass(0.1);
      if (service) service.wanted = target;
    });
  const options = {
    target,
    restart: isParamOn(call, 'restart'),
    online: isParamOn(call, 'online'),
    withLocalDisks: isParamOn(call, 'with-local-disks'),
  };
  const type = kind === 'lxc' ? 'vzmigrate' : 'qmigrate';
  return call.tasks.start(taskSpec(call, type, guest.vmid), (run) =>
    migrateGuest({ ...call, by: call.caller.full }, guest, options, run),
  );
}

function localDiskRow({ config }: SimulatedGuest, volid: string, size: number): ApiRow {
  const [drivename = ''] = Object.entries(config).find(([, value]) => volidIn(value) === volid) ?? [];
  const isUnused = drivename.startsWith('unused');
  return {
    volid,
    size,
    drivename,
    cdrom: 0,
    shared: 0,
    replicate: 1,
    is_attached: Number(!isUnused),
    is_cloudinit: 0,
    is_tpmstate: 0,
    is_unused: Number(isUnused),
    is_vmstate: 0,
  };
}

/** Proxmox looks at HA's rules for neither kind of guest. For containers it does not even look at the storages. */
function migrationPreconditions(call: RouteCall, kind: SimulatedGuest['kind']): ApiRow {
  requireQuorumToWrite(call);
  const guest = requireGuestOnNode(call, kind);
  if (guest.lock !== undefined) throw serverError(`${guestKindLabel(kind)} is locked (${guest.lock})`);
  const otherNodes = [...call.world.nodes.keys()].filter((name) => name !== call.node.name);
  const row: ApiRow = { running: Number(guest.running) };
  if (kind === 'lxc') {
    const tooOld = otherNodes.filter((name) => identityObstacle(call.world, guest, name));
    row['allowed-nodes'] = otherNodes.filter((name) => !tooOld.includes(name));
    row['not-allowed-nodes'] = Object.fromEntries(tooOld.map((name) => [name, identityReason(call, guest, name)]));
  } else {
    Object.assign(row, vmPreconditions(call, guest, otherNodes));
    if (call.world.pve === '8.4') return row;
    row['has-dbus-vmstate'] = 1;
  }
  if (call.state.ha.resources.has(haSidOf(guest))) row['dependent-ha-resources'] = [];
  return row;
}

function identityReason({ world }: RouteCall, guest: SimulatedGuest, target: string): ApiRow {
  const obstacle = identityObstacle(world, guest, target);
  return obstacle ? { 'guest-identity-unsupported': obstacle } : {};
}

/** What the VM needs and a node lacks. */
function obstaclesOn(call: RouteCall, guest: SimulatedGuest, target: string): ApiRow {
  const storageIds = new Set(Object.values(guest.config).map((value) => String(value).split(':')[0] ?? ''));
  const missingStorages = [...storageIds].filter((id) => {
    const nodes = call.state.storages.get(id)?.nodes;
    return nodes !== undefined && !nodes.includes(target);
  });
  const missingDevices = unmappedDevicesOn(call.world, guest, target);
  const obstacles = identityReason(call, guest, target);
  if (missingStorages.length > 0) obstacles.unavailable_storages = missingStorages;
  if (missingDevices.length > 0) obstacles['unavailable-resources'] = missingDevices;
  return obstacles;
}

function vmPreconditions(call: RouteCall, guest: SimulatedGuest, otherNodes: readonly string[]): ApiRow {
  const localVolumes = call.world.volumes.filter((volume) => volume.vmid === guest.vmid && volume.node === guest.node);
  const devices = hostDevicesOf(guest);
  const mapped = devices.filter(({ mapping }) => mapping !== undefined);
  const canMoveLive = (mapping = '') => call.state.mappings.get(mapping)?.live;
  // A mapped PCI card is no obstacle for a VM that is off. Other mapped devices are listed even then.
  const localDevices = devices.filter(
    ({ key, mapping }) => !(mapping && key.startsWith('hostpci') && (canMoveLive(mapping) || !guest.running)),
  );
  const mappingInfo: ApiRow = {};
  for (const { key, mapping } of mapped) {
    const info: ApiRow = { name: mapping };
    if (canMoveLive(mapping)) info['live-migration'] = 1;
    mappingInfo[key] = info;
  }
  return {
    allowed_nodes: otherNodes.filter((name) => Object.keys(obstaclesOn(call, guest, name)).length === 0),
    // Every node is named here, an allowed one with an empty object.
    not_allowed_nodes: Object.fromEntries(otherNodes.map((name) => [name, obstaclesOn(call, guest, name)])),
    local_disks: localVolumes.map(({ volid, size }) => localDiskRow(guest, volid, size)),
    local_resources: localDevices.map(({ key }) => key),
    'mapped-resources': mapped.map(({ key }) => key),
    'mapped-resource-info': mappingInfo,
  };
}

const ids = { node: nodeParam, vmid: vmidParam };
const storageMap = optionalParam(formatParam('storage-pair-list'));
const rules: Record<SimulatedGuest['kind'], ParamRules> = {
  lxc: {
    ...ids,
    target: nodeParam,
    online: flagParam,
    restart: flagParam,
    timeout: optionalParam(integerParam()),
    'target-storage': storageMap,
    bwlimit: optionalParam(decimalParam(0)),
  },
  qemu: {
    ...ids,
    target: nodeParam,
    online: flagParam,
    force: flagParam,
    'with-local-disks': flagParam,
    'with-conntrack-state': { ...flagParam, only: '9.2' },
    migration_type: optionalParam(enumParam('secure', 'insecure')),
    migration_network: optionalParam(formatParam('CIDR')),
    targetstorage: storageMap,
    bwlimit: optionalParam(integerParam(0)),
  },
};

export const migrateRoutes: ApiRoute[] = (['lxc', 'qemu'] as const).flatMap((kind): ApiRoute[] => {
  const path = `/nodes/{node}/${kind}/{vmid}/migrate`;
  const requireMigrate = guestPrivilegeCheck('VM.Migrate');
  return [
    {
      method: 'POST',
      path,
      rules: rules[kind],
      checkRights: requireMigrate,
      run: (call) => startMigration(call, kind),
    },
    {
      method: 'GET',
      path,
      // Containers have this route since PVE 9.
      only: kind === 'lxc' ? '9.2' : undefined,
      rules: { ...ids, target: optionalParam(nodeParam) },
      checkRights: requireMigrate,
      run: (call) => migrationPreconditions(call, kind),
    },
  ];
});
