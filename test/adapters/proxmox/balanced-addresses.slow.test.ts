import { expect, onTestFinished, test } from 'vitest';
import { connectProxmox } from '../../../adapters/proxmox/index.ts';
import { systemClock } from '../../../src/core/clock.ts';
import { openLoadBalancer } from '../../support/fakes/load-balancer.ts';
import { openSimulator } from '../../support/fakes/local-servers.ts';

async function connectThrough(nodes: string[]) {
  const simulator = await openSimulator({ speed: 0 });
  const { url, fingerprint } = await openLoadBalancer(simulator, nodes);
  const [token, tls] = [simulator.token('bascule@pve!watch'), { fingerprints: [fingerprint] }];
  const connection = connectProxmox({ name: 'off', urls: [url], token, tls, clock: systemClock });
  onTestFinished(() => connection.close());
  return { simulator, connection, url };
}

test('a floating address is no load balancer, also when it moves', async () => {
  const nodes = ['ovh1'];
  const { connection } = await connectThrough(nodes);
  expect(await connection.observe('/cluster/status')).toMatchObject({ via: 'ovh1' });
  nodes[0] = 'ovh2';
  expect(await connection.observe('/cluster/status')).toMatchObject({ via: 'ovh2' });
  expect([...(await connection.balancedAddresses('all'))]).toEqual([]);
});

test('monitoring notices a load balancer by itself, and forgets it once it leads to one node', async () => {
  const nodes = ['ovh1', 'ovh2'];
  const { connection, url } = await connectThrough(nodes);
  expect([...(await connection.balancedAddresses('suspected'))]).toEqual([]);
  await connection.observe('/cluster/status');
  await connection.observe('/cluster/status');
  expect([...(await connection.balancedAddresses('suspected'))]).toEqual([[url, ['ovh1', 'ovh2']]]);
  nodes.pop();
  expect([...(await connection.balancedAddresses('suspected'))]).toEqual([]);
});

test('behind a load balancer, every answer is that of the majority', async () => {
  const { simulator, connection } = await connectThrough(['ovh1', 'ovh2', 'ovh3']);
  await connection.balancedAddresses('all');
  simulator.partition(['ovh2'], ['ovh1', 'ovh3', 'ovh4']);
  const offlineIn = async (endpoint: string) => {
    const rows = (await connection.observe(endpoint)).data as Record<string, unknown>[];
    const offline = rows.filter(
      ({ type, online, status }) => type === 'node' && (online === 0 || status === 'offline'),
    );
    return offline.map(({ name, node }) => name ?? node);
  };
  for (let round = 0; round < 4; round++) {
    expect([await offlineIn('/cluster/status'), await offlineIn('/cluster/resources')]).toEqual([['ovh2'], ['ovh2']]);
    expect(await connection.observe('/nodes/ovh1/replication')).toMatchObject({ status: 200 });
    const { data } = await connection.observe('/cluster/ha/status/current');
    expect(data).toContainEqual(expect.objectContaining({ type: 'quorum', quorate: 1 }));
  }
});

test('behind a load balancer, a quorum that is really lost is still reported', async () => {
  const { simulator, connection } = await connectThrough(['ovh1', 'ovh2', 'ovh3']);
  await connection.balancedAddresses('all');
  simulator.partition(['ovh1', 'ovh2'], ['ovh3', 'ovh4']);
  const { data } = await connection.observe('/cluster/status');
  expect(data).toContainEqual(expect.objectContaining({ type: 'cluster', quorate: 0 }));
});
