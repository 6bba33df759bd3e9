import { mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, expect, test } from 'vitest';
import { openTestNode } from '../test-node.ts';
import type { NodeWorld } from '../world.ts';

/** The stand-in for rbd lists its device as the kernel does. That device does not exist, so it cannot be mounted. */

const DEVICES = 'machine/sys/bus/rbd/devices';
let node: NodeWorld;

beforeEach(() => {
  node = openTestNode();
  for (const name of [DEVICES, 'tools', 'locks', 'machine/etc/pve/priv/ceph'])
    mkdirSync(join(node.folder, name), { recursive: true, mode: 0o700 });
  const rbd = `#!/bin/sh -e
    echo "$*" >> ${node.folder}/asked; cd ${node.folder}/${DEVICES}
    case $1 in
    map) mkdir 9999; cd 9999; echo /dev/rbd9999
      echo guests > pool; echo team > pool_ns; echo vm-103-disk-0 > name; echo before > current_snap ;;
    unmap) rm -r 9999 ;;
    esac`;
  writeFileSync(join(node.folder, 'tools/rbd'), rbd, { mode: 0o755 });
  node.write('machine/etc/pve/priv/ceph/ceph.keyring', '');
  node.guest(103, 'rootfs: ceph:vm-103-disk-0\n[before]\nrootfs: ceph:vm-103-disk-0\nsnaptime: 1795000000\n');
});

async function show(settings = '') {
  node.write('machine/etc/pve/storage.cfg', `rbd: ceph\n\tpool guests\n\tnamespace team\n${settings}`);
  return (await node.ask('file.show', { vmid: 103, path: '/etc/hosts', from: 'before' })).answer;
}

test.each([
  ['the own', '', /--id admin --conf \/etc\/pve\/ceph.conf .* --namespace team vm-103-disk-0@before\n/],
  ['an external', '\tmonhost a b;c\n\tusername pve\n', /--id pve --conf \/dev\/null .*ceph.keyring .* -m a,b,c /],
])('a snapshot in %s Ceph that cannot be mounted is unmapped again', async (_, settings, options) => {
  node.write('machine/etc/pve/ceph.conf', '');
  expect(await show(settings)).toMatchObject({ error: { why: expect.stringContaining('cannot be opened') } });
  expect(node.read('asked')).toMatch(/^map --read-only --pool guests /);
  expect(node.read('asked')).toMatch(options);
  expect(readdirSync(join(node.folder, DEVICES))).toEqual([]);
});

test('a device of a killed call that cannot be unmapped is named, and no second one is made', async () => {
  mkdirSync(join(node.folder, DEVICES, '9998'));
  const listed = { pool: 'guests', pool_ns: 'team', name: 'vm-103-disk-0', current_snap: 'before' };
  for (const [name, value] of Object.entries(listed)) node.write(`${DEVICES}/9998/${name}`, `${value}\n`);
  node.write('locks/ceph:vm-103-disk-0@before.held', JSON.stringify({ image: Object.values(listed).join('/') }));
  expect(await show()).toMatchObject({ error: { kind: 'conflict', why: expect.stringContaining('an earlier call') } });
  expect(node.read('asked')).not.toMatch(/^map/m);
});
