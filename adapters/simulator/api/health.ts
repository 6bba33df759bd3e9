import { X509Certificate } from 'node:crypto';
import { toSeconds } from '../../../src/core/basics/time-units.ts';
import { hasNewestRules } from '../cluster/versions.ts';
import { drivesOf, readSmartData } from '../systems/drives.ts';
import { packagesOf } from '../systems/packages.ts';
import { disksOfNode, poolScanLine } from '../systems/pools.ts';
import {
  type ApiRoute,
  type ApiRow,
  isParamOn,
  privilegeCheck,
  type RouteCall,
  requireSysAudit,
  serverError,
} from './call.ts';
import { flagParam, nodeParam, textParam } from './param-rules.ts';

/**
 * A node's health: its pools, disks, certificates and updates. The shapes follow the API descriptions of 8.4 and
 * 9.2.
 */

/** Each zfspool storage is one pool. */
function listPools(call: RouteCall) {
  const storages = call.world
    .storagesOf(call.node.name, call.state)
    .filter(({ type, id }) => type === 'zfspool' && call.world.isPoolImported(call.node.name, id));
  return storages.map((storage) => {
    const besides = call.node.besides?.get(storage.id) ?? 0;
    const alloc = call.world.used(call.node.name, storage) + besides;
    const size = storage.total + besides;
    const health = call.node.pools?.get(storage.id) ?? 'ONLINE';
    return { name: storage.id, size, alloc, free: size - alloc, frag: 4, dedup: 1, health };
  });
}

/**
 * Every pool here is a mirror of two disks. `errors` is what `zpool status -P` prints after that word (PVE 9.2,
 * source).
 */
function getPool(call: RouteCall): unknown {
  const found = listPools(call).find(({ name }) => name === call.params['name']);
  if (!found) throw serverError(`cannot open '${call.params['name']}': no such pool\n`);
  const faulted = call.node.faulted?.get(found.name);
  const damaged = call.node.damaged?.get(found.name) ?? 0;
  const errors = damaged === 0 ? 'No known data errors' : `${damaged} data errors, use '-v' for a list`;
  const disks = disksOfNode(call.node.name).map(({ id: name }) => ({
    name,
    state: name === faulted ? 'FAULTED' : 'ONLINE',
    leaf: 1,
  }));
  const mirror = { name: 'mirror-0', state: found.health, leaf: 0, children: disks };
  const pool = { name: found.name, state: found.health, leaf: 0, children: [mirror] };
  return {
    name: found.name,
    state: found.health,
    scan: poolScanLine(call.world, call.node.name),
    errors,
    children: [pool],
  };
}

function listDisks(call: RouteCall): ApiRow[] {
  // Both disks are in use as a whole, so none is unused or fit for a journal.
  if (call.params['type']) return [];
  const skipsSmart = isParamOn(call, 'skipsmart');
  return drivesOf(call.world, call.node.name).map(({ dev, id, serial, state }) => ({
    devpath: `/dev/${dev}`,
    by_id_link: `/dev/disk/by-id/${id}`,
    serial,
    model: 'ST4000',
    size: 4e12,
    type: state.lifeLeft === undefined ? 'hdd' : 'ssd',
    health: skipsSmart ? 'UNKNOWN' : readSmartData(state).health,
    wearout: skipsSmart ? 'N/A' : (state.lifeLeft ?? 'N/A'),
    gpt: 1,
    mounted: 0,
    osdid: -1,
    'osdid-list': [],
  }));
}

function getSmart(call: RouteCall): unknown {
  const drive = drivesOf(call.world, call.node.name).find(({ dev }) => `/dev/${dev}` === call.params['disk']);
  if (!drive) throw serverError('not a valid block device\n');
  const { health, ...rest } = readSmartData(drive.state);
  if (isParamOn(call, 'healthonly')) return { health };
  return { health, ...rest };
}

const epochSeconds = (text: string): number => Math.floor(toSeconds(Date.parse(text)));

/**
 * The authority comes first, as on a node. All nodes share one certificate here, so a node's `certificateEnds`
 * overrides the end that the certificate states.
 */
function listCertificates({ node }: RouteCall, pems: readonly string[]): ApiRow[] {
  const authority = '/CN=Proxmox Virtual Environment/O=PVE Cluster Manager CA';
  return pems.map((pem, index) => {
    const certificate = new X509Certificate(pem);
    const authorityRow = {
      filename: 'pve-root-ca.pem',
      fingerprint: certificate.fingerprint256,
      issuer: authority,
      subject: authority,
      notbefore: epochSeconds(certificate.validFrom),
      notafter: epochSeconds(certificate.validTo),
      pem,
      'public-key-bits': 256,
      'public-key-type': 'id-ecPublicKey',
      san: [],
    };
    if (index === 0) return authorityRow;
    return {
      ...authorityRow,
      filename: 'pve-ssl.pem',
      subject: `/OU=PVE Cluster Node/O=Proxmox Virtual Environment/CN=${node.name}`,
      notafter: node.certificateEnds ?? authorityRow.notafter,
      san: ['127.0.0.1', 'localhost', node.name],
    };
  });
}

const MANAGER_VERSIONS = {
  '8.4': { installed: '8.4.21', updated: '8.4.22' },
  '9.2': { installed: '9.2.11', updated: '9.2.12' },
  '9.3': { installed: '9.3.1', updated: '9.3.2' },
};

function versionsOf(name: string, { node, world }: RouteCall): { installed: string; updated: string } {
  if (name === 'pve-manager') return MANAGER_VERSIONS[node.pve];
  if (name === 'qemu-server') {
    const patch = hasNewestRules(world, node) ? 24 : 6;
    return { installed: `${world.pve}.${patch}`, updated: `${world.pve}.${patch + 1}` };
  }
  return { installed: '1.0-1', updated: '1.0-2' };
}

const packageRow = (name: string, call: RouteCall) => ({
  Arch: 'amd64',
  Description: `${name} as packaged by Proxmox`,
  OldVersion: versionsOf(name, call).installed,
  Origin: 'Proxmox',
  Package: name,
  Priority: 'optional',
  Section: 'admin',
  Title: name,
  Version: versionsOf(name, call).updated,
});

const listUpdates = (call: RouteCall): unknown[] => (call.node.updates ?? []).map((name) => packageRow(name, call));

/** `apt/versions` lists only these packages, each of them whether it can be updated or not. */
const IMPORTANT_PACKAGES = [
  'proxmox-ve',
  'pve-manager',
  'corosync',
  'libpve-common-perl',
  'lxcfs',
  'pve-cluster',
  'pve-container',
  'qemu-server',
];

/** `OldVersion` is the installed one, `Version` the one that apt would install. */
function listVersions(call: RouteCall): ApiRow[] {
  return IMPORTANT_PACKAGES.map((name) => {
    const { installed } = versionsOf(name, call);
    const row: ApiRow = { ...packageRow(name, call), CurrentState: 'Installed' };
    if (!call.node.updates?.includes(name)) row.Version = installed;
    if (name === 'pve-manager') row.ManagerVersion = `${installed}/14a22df3`;
    if (name === 'proxmox-ve') row.RunningKernel = packagesOf(call.world, call.node.name).runningKernel;
    return row;
  });
}

/** `pems` gives the authority's certificate, then that of the nodes. */
export const healthRoutes = (pems: () => readonly string[]): ApiRoute[] => [
  {
    method: 'GET',
    path: '/nodes/{node}/disks/zfs',
    rules: { node: nodeParam },
    checkRights: requireSysAudit,
    run: listPools,
  },
  {
    method: 'GET',
    path: '/nodes/{node}/disks/lvmthin',
    rules: { node: nodeParam },
    checkRights: requireSysAudit,
    run: ({ world, node }) => world.thinPools.apiRows(node.name),
  },
  {
    method: 'GET',
    path: '/nodes/{node}/disks/list',
    rules: {
      node: nodeParam,
      skipsmart: flagParam,
      'include-partitions': flagParam,
      type: { type: 'string', optional: true, values: ['unused', 'journal_disks'] },
    },
    checkRights: requireSysAudit,
    run: listDisks,
  },
  {
    method: 'GET',
    path: '/nodes/{node}/disks/smart',
    rules: { node: nodeParam, disk: textParam({ pattern: /^\/dev\/[a-zA-Z0-9/]+$/ }), healthonly: flagParam },
    checkRights: requireSysAudit,
    run: getSmart,
  },
  {
    method: 'GET',
    path: '/nodes/{node}/disks/zfs/{name}',
    rules: { node: nodeParam, name: { type: 'string', format: 'pve-storage-id' } },
    checkRights: requireSysAudit,
    run: getPool,
  },
  {
    method: 'GET',
    path: '/nodes/{node}/certificates/info',
    rules: { node: nodeParam },
    run: (call) => listCertificates(call, pems()),
  },
  {
    method: 'GET',
    path: '/nodes/{node}/apt/update',
    rules: { node: nodeParam },
    checkRights: privilegeCheck((params) => `/nodes/${params.node}`, 'Sys.Modify'),
    run: listUpdates,
  },
  {
    method: 'GET',
    path: '/nodes/{node}/apt/versions',
    rules: { node: nodeParam },
    checkRights: privilegeCheck((params) => `/nodes/${params.node}`, 'Sys.Audit'),
    run: listVersions,
  },
];
