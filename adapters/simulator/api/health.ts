import { X509Certificate } from 'node:crypto';
import { drivesOf, smartOf } from '../systems/drives.ts';
import { disksOfNode, scanOf } from '../systems/pools.ts';
import { audit, broken, type Call, needs, type Route } from './call.ts';
import { flag, node, text } from './verify.ts';

/** What tells of a node's health: its pools, certificates and updates. Shapes after the API descriptions of 8.4 and 9.2. */

/** One pool per zfspool storage, and `rpool` beside them. */
function pools(call: Call): unknown[] {
  const storages = call.world.storagesOf(call.node.name, call.state).filter(({ type }) => type === 'zfspool');
  return storages.map((storage) => {
    const besides = call.node.besides?.get(storage.id) ?? 0;
    const [alloc, size] = [call.world.used(call.node.name, storage) + besides, storage.total + besides];
    const health = call.node.pools?.get(storage.id) ?? 'ONLINE';
    return { name: storage.id, size, alloc, free: size - alloc, frag: 4, dedup: 1, health };
  });
}

/** Every pool here is a mirror of two disks. Its errors are what `zpool status -P` says behind that word (PVE 9.2, source). */
function pool(call: Call): unknown {
  const found = (pools(call) as { name: string; health: string }[]).find(({ name }) => name === call.params['name']);
  if (!found) throw broken(`cannot open '${call.params['name']}': no such pool\n`);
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
  return { name: found.name, state: found.health, scan: scanOf(call.world, call.node.name), errors, children: [pool] };
}

/** Both are in use, whole: none is unused or fit for a journal. */
const disks = (call: Call): unknown[] =>
  (call.params['type'] ? [] : drivesOf(call.world, call.node.name)).map(({ dev, id, serial, state }) => ({
    devpath: `/dev/${dev}`,
    by_id_link: `/dev/disk/by-id/${id}`,
    serial,
    model: 'ST4000',
    size: 4e12,
    type: state.lifeLeft === undefined ? 'hdd' : 'ssd',
    health: isOn(call.params['skipsmart']) ? 'UNKNOWN' : smartOf(state).health,
    wearout: isOn(call.params['skipsmart']) ? 'N/A' : (state.lifeLeft ?? 'N/A'),
    gpt: 1,
    mounted: 0,
    osdid: -1,
    'osdid-list': [],
  }));

const isOn = (said: string | undefined): boolean => said === '1';

function smart(call: Call): unknown {
  const drive = drivesOf(call.world, call.node.name).find(({ dev }) => `/dev/${dev}` === call.params['disk']);
  if (!drive) throw broken('not a valid block device\n');
  const { health, ...rest } = smartOf(drive.state);
  return isOn(call.params['healthonly']) ? { health } : { health, ...rest };
}

const epoch = (text: string): number => Math.floor(Date.parse(text) / 1000);

/**
 * The authority comes first, as on a node. All nodes share one certificate here; `certificateEnds` of a node wins over
 * what it says.
 */
function certificates(call: Call, pems: readonly string[]): unknown[] {
  const authority = '/CN=Proxmox Virtual Environment/O=PVE Cluster Manager CA';
  return pems.map((pem, index) => {
    const read = new X509Certificate(pem);
    const isAuthority = index === 0;
    return {
      filename: isAuthority ? 'pve-root-ca.pem' : 'pve-ssl.pem',
      fingerprint: read.fingerprint256,
      issuer: authority,
      subject: isAuthority ? authority : `/OU=PVE Cluster Node/O=Proxmox Virtual Environment/CN=${call.node.name}`,
      notbefore: epoch(read.validFrom),
      notafter: (isAuthority ? undefined : call.node.certificateEnds) ?? epoch(read.validTo),
      pem,
      'public-key-bits': 256,
      'public-key-type': 'id-ecPublicKey',
      san: isAuthority ? [] : ['127.0.0.1', 'localhost', call.node.name],
    };
  });
}

/** Installed, and after an update. */
const MANAGER = { '8.4': ['8.4.21', '8.4.22'], '9.2': ['9.2.11', '9.2.12'] } as const;
const versionsOf = (name: string, { world }: Call) =>
  name === 'pve-manager' ? MANAGER[world.pve] : ['1.0-1', '1.0-2'];

const packageRow = (name: string, call: Call) => ({
  Arch: 'amd64',
  Description: `${name} as packaged by Proxmox`,
  OldVersion: versionsOf(name, call)[0],
  Origin: 'Proxmox',
  Package: name,
  Priority: 'optional',
  Section: 'admin',
  Title: name,
  Version: versionsOf(name, call)[1],
});

const updates = (call: Call): unknown[] => (call.node.updates ?? []).map((name) => packageRow(name, call));

/** Only these are looked at by `apt/versions`; there is one for each of them, whether it can be updated or not. */
const important = [
  'proxmox-ve',
  'pve-manager',
  'corosync',
  'libpve-common-perl',
  'lxcfs',
  'pve-cluster',
  'pve-container',
];

/** `OldVersion` is the installed one, `Version` the one that apt would install. */
const versions = (call: Call): unknown[] => {
  const [release] = MANAGER[call.world.pve];
  return important.map((name) => ({
    ...packageRow(name, call),
    CurrentState: 'Installed',
    Version: versionsOf(name, call)[call.node.updates?.includes(name) ? 1 : 0],
    ...(name === 'pve-manager' && { ManagerVersion: `${release}/14a22df3` }),
    ...(name === 'proxmox-ve' && { RunningKernel: call.world.pve === '9.2' ? '6.17.2-1-pve' : '6.8.12-9-pve' }),
  }));
};

/** `pems`: the authority, then the certificate of the nodes. */
export const healthRoutes = (pems: () => readonly string[]): Route[] => [
  { method: 'GET', path: '/nodes/{node}/disks/zfs', rules: { node }, may: audit, run: pools },
  {
    method: 'GET',
    path: '/nodes/{node}/disks/list',
    rules: {
      node,
      skipsmart: flag,
      'include-partitions': flag,
      type: { type: 'string', optional: true, values: ['unused', 'journal_disks'] },
    },
    may: audit,
    run: disks,
  },
  {
    method: 'GET',
    path: '/nodes/{node}/disks/smart',
    rules: { node, disk: text({ pattern: /^\/dev\/[a-zA-Z0-9/]+$/ }), healthonly: flag },
    may: audit,
    run: smart,
  },
  {
    method: 'GET',
    path: '/nodes/{node}/disks/zfs/{name}',
    rules: { node, name: { type: 'string', format: 'pve-storage-id' } },
    may: audit,
    run: pool,
  },
  {
    method: 'GET',
    path: '/nodes/{node}/certificates/info',
    rules: { node },
    run: (call) => certificates(call, pems()),
  },
  {
    method: 'GET',
    path: '/nodes/{node}/apt/update',
    rules: { node },
    may: needs((params) => `/nodes/${params.node}`, 'Sys.Modify'),
    run: updates,
  },
  {
    method: 'GET',
    path: '/nodes/{node}/apt/versions',
    rules: { node },
    may: needs((params) => `/nodes/${params.node}`, 'Sys.Audit'),
    run: versions,
  },
];
