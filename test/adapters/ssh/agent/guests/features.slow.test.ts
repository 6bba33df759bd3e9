import { describe, expect, test } from 'vitest';
import { eachTestHasContainer, expectKind, node, result } from '../container.ts';
import { GUEST_IN_CLUSTER, NO_QUORUM, vmid } from '../guest-in-cluster.ts';
import { type Call, eachTestHasNode, expectRefusal, HANGING, type Row } from '../scenario.ts';

describe('ct.features', () => {
  eachTestHasContainer();
  const docker = { vmid: 103, nesting: true, keyctl: true };
  test('sets what no token may, keeps the rest, and probes', async () => {
    node.guest(103, 'features: fuse=1,mount=nfs;cifs\nunprivileged: 1\n');
    expect(await result('ct.features', docker, 'probe')).toMatchObject({ state: 'absent' });
    expect(await result('ct.features', docker)).toMatchObject({
      changed: true,
      restart: true,
      features: 'fuse=1,keyctl=1,mount=nfs;cifs,nesting=1',
    });
    expect(await result('ct.features', docker, 'probe')).toMatchObject({ state: 'already' });
    expect(await result('ct.features', docker)).toMatchObject({ changed: false });
    expect(await result('ct.features', { vmid: 103, nesting: true, keyctl: false }, 'probe')).toMatchObject({
      state: 'partial',
    });
    expect(node.calls()).toHaveLength(1);
  });

  test('refuses privileged and locked containers, and a request for nothing', async () => {
    node.guest(103, 'hostname: x\n');
    expect(expectKind(await node.ask('ct.features', docker), 'refused')).toContain('privileged');
    node.guest(103, 'unprivileged: 1\nlock: backup\n');
    expect(expectKind(await node.ask('ct.features', docker), 'conflict')).toContain('locked (backup)');
    expectKind(await node.ask('ct.features', { vmid: 103 }), 'bad-input');
    expect(node.calls()).toEqual([]);
  });
});

describe('guards', () => {
  eachTestHasNode(GUEST_IN_CLUSTER);
  const FEATURES: Call = ['ct.features', { vmid, nesting: true }];

  // biome-ignore format: this is a table
  test.each<Row>([
    ['features that pct refuses are not reported as set', { 'tools/pct': NO_QUORUM }, FEATURES, 'refused: pct said: no quorum'],
    ['features are in doubt when pct hangs', { 'tools/pct': HANGING }, FEATURES, 'in-doubt: it took too long'],
  ])('%s', (_name, given, call, refusal) => expectRefusal(call, refusal, given));
});
