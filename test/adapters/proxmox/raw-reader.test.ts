import { describe, expect, test } from 'vitest';
import { DEFAULT_PVE } from '../../../adapters/simulator/index.ts';
import { openCluster } from './simulated-cluster.ts';

/** What monitoring gets from PVE: every answer as it came, and never an exception. */

describe('looking at a cluster', () => {
  test('tells the data, when, and by its name the node that answered', async () => {
    const setting = await openCluster(DEFAULT_PVE);
    const { sim, connect } = setting;
    const seen = await connect({ nodes: ['ovh3'] }).observe('/nodes/ovh1/replication?guest=103');
    expect(seen).toMatchObject({
      cluster: 'off',
      via: 'ovh3',
      status: 200,
      endpoint: '/nodes/ovh1/replication?guest=103',
    });
    expect(Array.isArray(seen.data)).toBe(true);
    expect(sim.requests.find(({ path }) => path === '/nodes/ovh1/replication')?.params).toMatchObject({ guest: '103' });
    expect(Math.abs(seen.at * 1000 - Date.now())).toBeLessThan(60_000);
  });

  test('goes on to the next node when one is dark, and stays with the one that answered', async () => {
    const setting = await openCluster(DEFAULT_PVE);
    const { sim, connect } = setting;
    const connection = connect();
    await sim.unplug('ovh1');
    expect(await connection.observe('/cluster/status')).toMatchObject({ via: 'ovh2', status: 200 });
    expect(await connection.observe('/cluster/tasks')).toMatchObject({ via: 'ovh2', status: 200 });
    expect(await connection.observe('/cluster/tasks', { not: ['ovh2'] })).toMatchObject({ via: 'ovh3', status: 200 });
    expect(await connection.observe('/cluster/tasks')).toMatchObject({ via: 'ovh3' });
    expect(await connection.observe('/nodes/ovh1/replication')).toMatchObject({ via: 'ovh3', status: 595 });
    for (const node of ['ovh2', 'ovh3', 'ovh4']) await sim.silence(node);
    const none = await connection.observe('/cluster/status');
    expect(none).toMatchObject({ status: 0 });
    expect(none.error).toContain('connection refused');
    expect(none.data).toBeUndefined();
  });

  test('does not stay with a node without quorum that it asked for a second opinion', async () => {
    const setting = await openCluster(DEFAULT_PVE);
    const connection = setting.connect({ nodes: ['ovh2', 'ovh1'] });
    setting.sim.partition(['ovh1'], ['ovh2', 'ovh3', 'ovh4']);
    await connection.observe('/cluster/status');
    expect(await connection.observe('/cluster/ha/status/current', { not: ['ovh2'] })).toMatchObject({ via: 'ovh1' });
    expect(await connection.observe('/cluster/tasks')).toMatchObject({ via: 'ovh2' });
  });

  test('a slow question that ran out of time is not repeated through the other addresses', async () => {
    const setting = await openCluster(DEFAULT_PVE);
    const { sim, connect } = setting;
    const connection = connect({ nodes: ['ovh1', 'ovh2'] });
    const path = '/nodes/ovh1/storage/backups/content';
    sim.onRequest({ path }, { kind: 'answer', status: 504, reason: 'Gateway Timeout' });
    expect(await connection.observe(`${path}?content=backup`)).toMatchObject({ via: 'ovh1', status: 504 });
  });

  test('nodes that hang leave a connection for the status of the cluster', async () => {
    const setting = await openCluster(DEFAULT_PVE);
    const { sim, connect } = setting;
    const connection = connect({ nodes: ['ovh1'] });
    sim.onRequest({ path: '/nodes/ovh2/replication', times: 40 }, { kind: 'hang' });
    const hanging = Array.from({ length: 40 }, () => connection.observe('/nodes/ovh2/replication'));
    expect(await Promise.race([...hanging, connection.observe('/cluster/status')])).toMatchObject({ status: 200 });
  });

  test('an answer that is no JSON, or none of Proxmox, has an error and no data; a refusal has its words', async () => {
    const setting = await openCluster(DEFAULT_PVE);
    const { sim, connect } = setting;
    const connection = connect({ nodes: ['ovh1'] });
    await connection.observe('/cluster/status');
    for (const body of ['<html>Sign in</html>', '{"data":[{"type":"no', '[]', 'null', '']) {
      sim.onRequest({ path: '/cluster/tasks' }, { kind: 'answer', status: 200, reason: 'OK', body });
      const seen = await connection.observe('/cluster/tasks');
      expect(seen).toMatchObject({ status: 200, via: 'ovh1' });
      expect(seen.data).toBeUndefined();
      expect(seen.error).toContain('not JSON');
    }
    expect(await connection.observe('/nodes/ovh1/lxc/999/config')).toMatchObject({
      status: 500,
      error: expect.stringContaining('999'),
    });
    expect(await connection.observe('/nodes/../etc')).toMatchObject({
      status: 0,
      error: expect.stringContaining('not clean'),
    });
    expect(JSON.stringify(await connect({ token: 'nobody@pve!none' }).observe('/cluster/backup'))).toMatch(
      /"status":40[13]/,
    );
  });
});
