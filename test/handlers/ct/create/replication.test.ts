import { describe, expect, test } from 'vitest';
import { defaults } from '../../../support/commands/call-command.ts';
import { fourNodes } from '../../../support/commands/fake-cluster-reader.ts';
import { off, storage } from '../../../support/commands/scenario.ts';
import { createOnOvh1, expectDecision, planNewbie, refused } from './scenario.ts';

test('disks and replicas: only nodes with the storage are offered', () =>
  expectDecision(
    createOnOvh1,
    { storage: 'tank', replicate: 'ovh3' },
    refused('unavailable', 'choose replicate:ovh4 or replicate:no'),
    off('ovh3'),
    storage('tank', {}, 'ovh1'),
    storage('tank', {}, 'ovh4'),
  ));

describe('ct create', () => {
  test('the house target that is the node itself is passed over for the next', async () => {
    expect((await planNewbie({ node: 'ovh3' })).intent['replicateTo']).toBe('ovh4');
  });

  test('on shared storage it needs no replica, whatever the house targets are', async () => {
    const world = fourNodes();
    const ceph = { id: 'ceph', type: 'rbd', content: ['rootdir'], shared: true, active: true, free: 2 ** 40 };
    for (const node of Object.keys(world.storages)) world.storages[node] = [...world.storages[node]!, ceph];
    expect((await planNewbie({ storage: 'ceph' }, world)).steps.map((step) => step.name)).toEqual(['create', 'start']);
  });

  test('without house targets it is not replicated unless somebody asks', async () => {
    const around = { defaults: { ...defaults, ct: { ...defaults.ct, replicateTo: [] } } };
    expect((await planNewbie({}, fourNodes(), around)).intent['replicateTo']).toBeNull();
    expect((await planNewbie({ replicate: 'ovh2' }, fourNodes(), around)).intent['replicateTo']).toBe('ovh2');
  });
});
