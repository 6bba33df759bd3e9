import { expect, onTestFinished, test } from 'vitest';
import { connectProxmox } from '../../../adapters/proxmox/index.ts';
import { demoWorld, ManualClock } from '../../../adapters/simulator/index.ts';
import { openTestClient } from '../../support/fakes/simulator-client.ts';

const VM = '/nodes/ovh4/qemu/200';

/** VM 200 was last replicated at 12:00:00, and it is so many seconds later. */
async function openVm(schedule?: string, seconds = 0) {
  const noon = Date.UTC(2027, 0, 15, 12) / 1000;
  const clock = new ManualClock((noon + seconds) * 1000);
  const replication = schedule ? [{ id: '200-0', target: 'ovh1', schedule }] : [];
  const { call, simulator } = await openTestClient({ clock, world: { ...demoWorld(), replication } });
  const state = { lastSync: noon, lastTry: noon, lastNode: 'ovh4', failCount: 0, log: [] };
  if (schedule) simulator.world.node('ovh4').replication.set('200-0', state);
  const vm = simulator.world.guest(200)!;
  vm.config.agent = 1;
  const connection = connectProxmox({
    name: 'off',
    urls: [simulator.url('ovh1')],
    token: simulator.token('bascule@pve!operate'),
    tls: { fingerprints: [simulator.fingerprint] },
    clock: { now: () => clock.now(), wait: async () => undefined },
  });
  onTestFinished(() => connection.close());
  const ask = (question = 'get-fsinfo') => connection.observe(`${VM}/agent/${question}`);
  const asked = (part: string) => simulator.requests.filter(({ path }) => path.includes(part)).length;
  return { vm, state, clock, call, simulator, connection, ask, asked };
}

test.each([
  ['*/5', 260, 200],
  ['*/5', 270, 423],
  ['*/5', 900, 423],
  ['*/1', 40, 200],
  ['*/1', 45, 423],
])(
  'with the replication schedule %s, %i s after a run, a question to the agent gets %i',
  async (schedule, seconds, status) => {
    const { ask, asked } = await openVm(schedule, seconds);
    expect((await ask()).status).toBe(status);
    expect(asked('/agent/')).toBe(status === 200 ? 1 : 0);
  },
);

test('a disabled job keeps nobody from the agent, and a VM without a job costs no read of replication states', async () => {
  const replicated = await openVm('*/5', 900);
  replicated.simulator.world.state.jobs.get('200-0')!.disable = true;
  expect((await replicated.ask()).status).toBe(200);
  const { ask, asked } = await openVm();
  await Promise.all([ask(), ask()]);
  expect([asked('/ovh4/replication'), asked('/cluster/replication'), asked('/agent/')]).toEqual([0, 1, 2]);
});

test.each([
  ['replication', undefined, {}],
  ['backup', '/nodes/ovh4/vzdump', { vmid: '200', storage: 'backups', mode: 'snapshot' }],
  ['snapshot', `${VM}/snapshot`, { snapname: 'before' }],
  ['clone', `${VM}/clone`, { newid: '299', full: '1' }],
])(
  'a question during the freeze of a %s does harm, so neither monitoring nor a command asks',
  async (work, path, params) => {
    const { state, clock, call, simulator, connection, ask, asked } = await openVm('*/15', 60);
    if (path) {
      const stage = { backup: 'writing', snapshot: 'prepared', clone: 'complete' }[work];
      simulator.faults.onTask({ id: '200' }, { hang: true, stage });
      await call('POST', path, params);
      await clock.advance(1000);
    } else Object.assign(state, { runningSince: clock.now() });

    expect((await ask()).status).toBe(423);
    await expect(connection.reader().vmInterfaces({ node: 'ovh4', vmid: 200 })).rejects.toMatchObject({
      failure: { status: 423 },
    });
    expect(asked('/agent/')).toBe(0);
    await call('GET', `${VM}/agent/info`);
    expect(simulator.world.harms.take()).toEqual([{ kind: 'thaw', text: expect.stringContaining(work) }]);
  },
);

test('an agent is not asked if its lock cannot be read', async () => {
  const { simulator, ask, asked } = await openVm();
  simulator.faults.onRequest({ path: `${VM}/config` }, { kind: 'answer', status: 500, reason: 'I/O error' });
  expect(await ask()).toMatchObject({ status: 500, error: 'I/O error' });
  expect(asked('/agent/')).toBe(0);
});

test('a frozen VM is told apart from an agent that forbids a command', async () => {
  const { vm, connection, ask } = await openVm();
  const interfaces = () => connection.reader().vmInterfaces({ node: 'ovh4', vmid: 200 });
  vm.agentForbids = ['network-get-interfaces'];
  expect(await interfaces()).toBe('forbidden');
  vm.isFrozen = true;
  expect(await interfaces()).toBe('frozen');
  for (const question of ['get-fsinfo', 'info']) expect((await ask(question)).data).toMatchObject({ freeze: 'frozen' });
});
