import { describe, expect, test } from 'vitest';
import { answerOf } from '../../support/commands/call-command.ts';
import { type FakeWorld, fourNodes, job, NOW } from '../../support/commands/fake-cluster-reader.ts';

const off = (world: FakeWorld, ...names: string[]) => {
  world.nodes = world.nodes.map((node) => (names.includes(node.name) ? { ...node, online: false } : node));
  return world;
};

describe('replication list', () => {
  const state = async (change: object, jobs = fourNodes().jobs) => {
    const world = fourNodes();
    world.jobs = jobs;
    world.states = [{ ...world.states[0]!, ...change }];
    return (await answerOf('replication list', {}, world)).table?.rows[0]?.slice(1, 3);
  };

  test('reads the special states as Proxmox means them', async () => {
    const now = NOW / 1000;
    expect(await state({})).toEqual(['OK', '3 min old']);
    expect(await state({ running: true })).toEqual(['running now', '3 min old']);
    expect(await state({ nextSync: now - 309 })).toEqual(['overdue', '3 min old']);
    expect(await state({ nextSync: now - 307 })).toEqual(['OK', '3 min old']);
    expect(await state({ lastSync: 0, nextSync: 300 })).toEqual(['never run, or the guest has just moved', 'never']);
    expect(await state({ failCount: 2, nextSync: 0, error: 'exit 255' })).toEqual([
      'failed 2 times, target offline: exit 255',
      '3 min old',
    ]);
    expect(await state({}, [job('103-0', 'ovh1', 'ovh3', { disabled: true })])).toEqual(['disabled', '3 min old']);
    expect(await state({ nextSync: 1 }, [job('103-0', 'ovh1', 'ovh3', { removing: true })])).toEqual([
      'being removed',
      '3 min old',
    ]);
  });

  test('a job whose source is down is unknown', async () => {
    const card = await answerOf('replication list', {}, off(fourNodes(), 'ovh1'));
    expect(card.tone).toBe('warning');
    expect(card.table?.rows[0]?.slice(1, 3)).toEqual(['unknown: its node does not answer', 'unknown']);
  });

  test('can be asked for one guest', async () => {
    expect((await answerOf('replication list', { vmid: 'wiki' }, fourNodes())).title).toBe(
      '117 wiki is not replicated: cluster off',
    );
  });
});
