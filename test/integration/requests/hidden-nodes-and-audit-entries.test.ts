import { describe, expect, test } from 'vitest';
import { DEFAULT_TASK_POLLING } from '../../../adapters/proxmox/tasks.ts';
import { ProxmoxWriter } from '../../../adapters/proxmox/writer.ts';
import { visibleClusterOf } from '../../../src/access/visible-cluster.ts';
import type { ClusterReader } from '../../../src/core/cluster/cluster.ts';
import { Failed, plainFailure } from '../../../src/core/failure.ts';
import type { ApiCall } from '../../../src/core/plans/plan.ts';
import { RUN_IT } from '../../../src/core/text/common-words.ts';
import { fastClock, type World } from '../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';

/** What is believed, what is shown and what is written down. */

describe('a task that a call should have started', () => {
  const writer = (data: unknown) =>
    new ProxmoxWriter(
      {
        send: async () => ({ data, url: 'https://ovh1:8006' }),
        attempt: (read: { path: string }) => ({ cluster: 'off', method: 'GET', path: read.path, token: 'a@b!c=d' }),
      } as never,
      fastClock,
      DEFAULT_TASK_POLLING,
    );
  const create: ApiCall = { method: 'POST', path: '/nodes/ovh1/lxc', params: { vmid: 100 } };

  test.each([null, '', 'OK', 'UPID:ovh1:something else', 7, { upid: 'x' }])(
    'is in doubt when the answer %j does not name it',
    async (data) => {
      const error = await writer(data)
        .send(create)
        .catch((thrown: unknown) => thrown);
      expect(error).toBeInstanceOf(Failed);
      expect(plainFailure((error as Failed).failure)).toMatchObject({ kind: 'in-doubt', sent: 'unknown' });
    },
  );

  test('is not expected of a change of settings or of replication', async () => {
    expect(await writer(null).send({ method: 'PUT', path: '/nodes/ovh1/lxc/100/config', params: {} })).toEqual({});
    expect(await writer(null).send({ method: 'POST', path: '/cluster/replication', params: {} })).toEqual({});
    expect(await writer(null).send({ method: 'DELETE', path: '/cluster/replication/100-0', params: {} })).toEqual({});
  });
});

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

describe('the audit', () => {
  let world: World;
  const entries = async (kind: string) => (await world.store.auditFrom(0, 500)).filter((entry) => entry.kind === kind);

  test('holds a look that failed', async () => {
    world = await openTestWorld();
    await world.vera.says('ct show 999');
    await world.vera.reads('No container with the number 999 was found');
    expect(await entries('read')).toMatchObject([
      { who: 'vera', body: { command: 'ct show', failure: { kind: 'not-found' } } },
    ]);
  });

  test('holds a request that was not made because another has its name', async () => {
    world = await openTestWorld();
    await world.oscar.says('ct create hostname:one node:ovh1 vmid:150');
    await world.oscar.reads('create CT 150 one');
    // Planned before the other one reserved the number.
    world.store.reserved = async () => new Set();
    await world.nina.says('ct create hostname:two node:ovh1 vmid:150');
    await world.nina.reads('belongs to request');
    expect(await entries('not-planned')).toMatchObject([{ who: 'nina', body: { command: 'ct create' } }]);
  });

  test('holds who tried to confirm what somebody else asked for', async () => {
    world = await openTestWorld({ config: { policy: { preset: 'solo' } } });
    await world.alice.says('ct stop 120');
    await world.alice.reads('stop CT 120');
    await world.oscar.clicks(`${RUN_IT}…`);
    await world.oscar.reads('Only the person who asked can confirm');
    const { id } = await world.request();
    expect((await world.store.auditOf(id)).find((entry) => entry.kind === 'refused')).toMatchObject({
      who: 'oscar',
      body: { button: 'confirm' },
    });
  });
});

test('deliveries are forgotten after a week, when no platform repeats them any more', async () => {
  const world = await openTestWorld();
  expect(await world.store.firstSeen('slack:old', world.clock.now())).toBe(true);
  world.clock.passes(8 * 24 * 3_600_000);
  await world.slack.waitFor(() => world.store.firstSeen('slack:old', world.clock.now()), 'the old one forgotten');
  expect(await world.store.firstSeen('slack:old', world.clock.now())).toBe(false);
});
