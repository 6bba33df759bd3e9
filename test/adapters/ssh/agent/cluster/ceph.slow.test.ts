import { describe, expect, test } from 'vitest';
import { addCeph } from '../../../../../adapters/simulator/systems/ceph.ts';
import { both, eachTestHasBoth, modes, real, simulator } from '../both.ts';
import { GUEST_IN_CLUSTER, NO_QUORUM } from '../guest-in-cluster.ts';
import { eachTestHasNode, expectRefusal, type Row } from '../scenario.ts';

/** noout: the program and the simulator's stand-in of it say the same. pvesh answers as PVE::API2::Cluster::Ceph does. */
describe('on a node that has a twin', () => {
  eachTestHasBoth();

  const pvesh = (script: string) => real.write('pvesh', `#!/bin/sh\n${script}\n`);

  test('noout is set and unset, once each', async () => {
    addCeph(simulator.world);
    real.write('noout', '0\n');
    pvesh(`cd '${real.folder}'; if [ "$1" = get ]; then cat noout; else echo "$4" >noout; fi`);
    expect(await modes('ceph.noout', { on: true }, 'probe', 'dry-run', 'run', 'probe', 'run')).toEqual([
      { state: 'absent', evidence: 'noout is not set' },
      { would: [{ command: ['pvesh', 'set', '/cluster/ceph/flags/noout', '--value', '1'], stdin: 0 }] },
      { on: true, changed: true },
      { state: 'already', evidence: 'noout is set' },
      { on: true, changed: false },
    ]);
    expect(await both('ceph.noout', { on: false })).toEqual({ on: false, changed: true });
    expect(real.read('noout')).toBe('0\n');
  });

  test('no other flag can be named, and no answer is not taken for "not set"', async () => {
    expect(await both('ceph.noout', { on: true, flag: 'pause' })).toMatchObject({ kind: 'bad-input' });
    pvesh('echo "binary not installed: /usr/bin/ceph-mon" >&2; exit 255');
    expect(await both('ceph.noout', { on: false })).toMatchObject({ kind: 'unavailable' });
    pvesh('true');
    expect((await real.ask('ceph.noout', { on: false })).answer.error.why).toBe('pvesh printed neither yes nor no');
  });
});

describe('guards', () => {
  eachTestHasNode(GUEST_IN_CLUSTER);

  // biome-ignore format: this is a table
  test.each<Row>([
    ['a noout that Ceph refuses is not reported as set', { 'tools/pvesh': `[ $1 = get ] && exec echo 0; ${NO_QUORUM}` }, ['ceph.noout', { on: true }], 'refused: pvesh said: no quorum'],
  ])('%s', (_name, given, call, refusal) => expectRefusal(call, refusal, given));
});
