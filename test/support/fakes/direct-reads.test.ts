import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { describe, expect, onTestFinished, test } from 'vitest';
import { connectProxmox, type ProxmoxOptions } from '../../../adapters/proxmox/index.ts';
import { DEFAULT_PVE, demoWorld, ManualClock, startSimulator } from '../../../adapters/simulator/index.ts';
import { systemClock } from '../../../src/core/clock.ts';
import { connectDirectly } from './direct-reads.ts';

/** The simulator's clock stands, so that neither this answer nor a delayed refusal ever comes. */
const HANGING = '/nodes/ovh1/storage';

describe.each(['directly', 'on the wire'])('reads that are made %s', (way) => {
  async function open(more: Partial<ProxmoxOptions> = {}, authDelayMs = 0) {
    const simulator = await startSimulator({ speed: 0, authDelayMs, clock: new ManualClock(Date.now()) });
    simulator.switchStorage('local', false, 'hang');
    const options = {
      name: 'off',
      urls: [simulator.url('ovh1')],
      token: simulator.token('bascule@pve!operate'),
      tls: { fingerprints: [simulator.fingerprint] },
      clock: systemClock,
      ...more,
    };
    const cluster = way === 'directly' ? connectDirectly([simulator], options) : connectProxmox(options);
    onTestFinished(async () => {
      await cluster.close();
      await simulator.close();
    });
    const timesAsked = (path: string) => simulator.requests.filter((one) => one.path === path).length;
    return { simulator, cluster, timesAsked };
  }

  test('give answers and refusals, and only the wire opens a connection for them', async () => {
    const { simulator, cluster } = await open();
    let connections = 0;
    const count = () => void connections++;
    subscribe('undici:client:connected', count);
    onTestFinished(() => void unsubscribe('undici:client:connected', count));

    expect(await cluster.observe('/version')).toMatchObject({
      status: 200,
      via: 'ovh1',
      data: { release: DEFAULT_PVE },
    });
    simulator.withdrawToken('bascule@pve!operate');
    expect(await cluster.observe('/version')).toMatchObject({ status: 401 });

    const seen = simulator.requests.filter(({ path }) => path === '/version');
    expect(seen).toMatchObject([200, 401].map((status) => ({ status, token: 'bascule@pve!operate' })));
    expect(connections > 0).toBe(way === 'on the wire');
  });

  test('meet an armed fault once', async () => {
    const { simulator, cluster, timesAsked } = await open();
    simulator.loseAnswer({ path: '/version' });

    expect(await cluster.observe('/version')).toMatchObject({ status: 200 });
    expect(timesAsked('/version')).toBe(2);
  });

  test('send nothing to a certificate that is not pinned', async () => {
    const { simulator, cluster } = await open();
    simulator.renewCertificates();

    expect(await cluster.observe('/version')).toMatchObject({ status: 0, certificate: expect.anything() });
    expect(simulator.requests).toEqual([]);
  });

  test('run out of time, and are handled once', async () => {
    const { simulator, cluster, timesAsked } = await open({ timings: { local: 50 } }, 3000);
    simulator.withdrawToken('bascule@pve!operate');

    await expect(cluster.reader().version()).rejects.toMatchObject({
      cause: { code: 'UND_ERR_HEADERS_TIMEOUT' },
    });
    await expect.poll(() => timesAsked('/version')).toBe(1);
  });

  test.each(['the port goes dark', 'the bot closes'])('end without an answer when %s', async (end) => {
    const { simulator, cluster, timesAsked } = await open();
    const read = cluster.observe(HANGING);
    await expect.poll(() => timesAsked(HANGING)).toBe(1);

    await (end === 'the bot closes' ? cluster.close() : simulator.silence('ovh1'));

    expect(await read).toMatchObject({ status: 0 });
    expect(await cluster.observe('/version')).toMatchObject({ status: 0 });
    expect(simulator.requests).toHaveLength(1);
  });
});

test.each(['all', 'of-agents'] as const)(
  'with direct reads %s, no leap of the clock carries a question to an agent into a freeze',
  async (extent) => {
    const clock = new ManualClock(Date.now());
    const replication = [{ id: '200-0', target: 'ovh1', schedule: '*/15' }];
    const simulator = await startSimulator({ speed: 0, clock, world: { ...demoWorld(), replication } });
    simulator.world.guest(200)!.config.agent = 1;
    const states = simulator.world.node('ovh4').replication;
    const lastSync = Math.floor(clock.now() / 1000);
    const idle = { lastSync, lastTry: lastSync, lastNode: 'ovh4', failCount: 0, log: [] };
    states.set('200-0', idle);
    // The bot reads the VM's config, and then its clock, just before it asks. The job begins one turn later.
    function now() {
      if (simulator.requests.some(({ path }) => path.endsWith('/200/config')))
        void nextTurn().then(() => states.set('200-0', { ...idle, runningSince: clock.now() }));
      return clock.now();
    }
    const options = {
      name: 'off',
      urls: [simulator.url('ovh1')],
      token: simulator.token('bascule@pve!operate'),
      tls: { fingerprints: [simulator.fingerprint] },
      clock: { now, wait: async () => undefined },
    };
    const cluster = connectDirectly([simulator], options, undefined, extent);
    onTestFinished(async () => {
      await cluster.close();
      await simulator.close();
    });

    expect(await cluster.observe('/nodes/ovh4/qemu/200/agent/get-fsinfo')).toMatchObject({ status: 200 });
    expect(simulator.world.harms.take()).toEqual([]);
  },
);
