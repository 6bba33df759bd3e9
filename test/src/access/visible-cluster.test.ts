import { describe, expect, test } from 'vitest';
import { visibleClusterOf } from '../../../src/access/visible-cluster.ts';
import type { ClusterReader } from '../../../src/core/cluster/cluster.ts';
import { Failed } from '../../../src/core/failure.ts';

describe('a node that somebody may not see', () => {
  const asked: string[] = [];
  const look = async (name: string) => {
    asked.push(name);
    return [];
  };
  const view = {
    name: 'off',
    nodes: async () => [
      { name: 'ovh1', online: true },
      { name: 'secret', online: true },
    ],
    node: async (name: string) => {
      throw new Error(`the nodes are ovh1, secret, not ${name}`);
    },
    storages: look,
    templates: look,
    bridges: look,
  } as unknown as ClusterReader;
  const scoped = visibleClusterOf(
    view,
    () => true,
    (node) => node !== 'secret',
  );

  test.each(['secret', 'SECRET', ' secret ', 'nothing'])('%j is not there, however it is written', async (name) => {
    for (const ask of [scoped.node, scoped.storages, scoped.templates, scoped.bridges]) {
      const error = await ask(name).catch((thrown: unknown) => thrown);
      expect(error).toBeInstanceOf(Failed);
      expect((error as Failed).failure.kind).toBe('not-found');
      expect(JSON.stringify((error as Failed).failure).replaceAll(name, '')).not.toContain('secret');
    }
    expect(asked).toEqual([]);
  });

  test('the others are found in any case', async () => {
    await scoped.storages('OVH1');
    expect(asked).toEqual(['ovh1']);
  });
});
