import { describe, expect, test } from 'vitest';
import { setIdentity } from '../../../../adapters/simulator/cluster/identity.ts';
import type { SimulatedPveVersion } from '../../../../adapters/simulator/cluster/types.ts';
import { DEFAULT_PVE } from '../../../../adapters/simulator/cluster/versions.ts';
import type { World } from '../../../support/fakes/bot-world.ts';
import { PVE_WITH_AND_WITHOUT_UIDS } from '../../../support/setup/extent.ts';
import { openRuns } from '../requests-by-id.ts';

test('the card of a failed move says why, and that the container was restarted', async () => {
  const { world, begins, ends } = await openRuns();
  world.simulator.onTask({ type: 'vzmigrate' }, { stage: 'copying', fail: 'storage migration failed - no space' });
  const { card } = await ends(await begins('ct migrate 102 target:ovh3'));
  expect(card).toContain('storage migration failed - no space');
  expect(card).toContain('CT 102 off-query was interrupted: it was shut down, and runs again on ovh1.');
});

test('the card of a killed move says that the container must be unlocked before it starts', async () => {
  const { world, begins, ends } = await openRuns();
  world.simulator.onTask({ type: 'vzmigrate' }, { stage: 'copying', kill: true });
  const { card } = await ends(await begins('ct migrate 102 target:ovh3'));
  expect(card).toContain('On ovh1: pct unlock 102, then /pve ct start vmid:102');
});

test('the card of a failed move says that the container stays down, and nothing of one that was not touched', async () => {
  const { world, begins, ends } = await openRuns();
  world.simulator.onTask({ type: 'vzmigrate' }, { stage: 'checking', fail: 'no route' });
  expect((await ends(await begins('ct migrate 102 target:ovh3'))).card).not.toMatch(/interrupted|DOWN/);
  world.guest(102)!.startFails = 'hook script gave up';
  const { card } = await ends(await begins('ct migrate 102 target:ovh3'));
  expect(card).toContain('CT 102 off-query is down on ovh3');
  expect(card).toContain('Next: /pve ct start vmid:102');
});

describe('in the middle of a drain', () => {
  /** Of ovh4, VM 200 moves first and CT 120 after it. */
  async function drain(meanwhile: (world: World) => void, pve: SimulatedPveVersion = DEFAULT_PVE) {
    const { world, approves, asks, beforeCallOf, ends } = await openRuns({ ...withSsh, pve });
    world.simulator.world.state.options.max_workers = 1;
    const id = await asks('node drain ovh4');
    const [first] = (await world.request()).plan.steps;
    beforeCallOf(first!.name, () => meanwhile(world));
    return { world, ...(await ends(await approves(id))) };
  }
  const withSsh = { ssh: true, simulator: { speed: 1000 } };

  test.each<[string, SimulatedPveVersion, object]>([
    ['another network card', '9.2', { net0: 'hwaddr=BC:24:11:00:00:01,bridge=vmbr0' }],
    ['another name', '9.2', { hostname: 'payroll' }],
    ['another uid', DEFAULT_PVE, {}],
  ])('a guest with %s under the same number is not moved (PVE %s)', async (_, pve, change) => {
    const { world, state, card } = await drain(({ guest, simulator }) => {
      Object.assign(guest(120)!.config, change);
      setIdentity(simulator.world, guest(120)!);
    }, pve);
    expect([state, world.guest(120)!.node]).toEqual(['failed', 'ovh4']);
    expect(card).toContain('that was approved');
    expect(card).not.toContain('payroll');
  });

  test.each([120, 200])('guest %i is stopped: it moves, stays off, and nobody is told to start it', async (vmid) => {
    const { world, state, card } = await drain(({ guest }) => Object.assign(guest(vmid)!, { running: false }));
    expect(state).toBe('done');
    expect(card).toContain(`${vmid} was stopped meanwhile`);
    expect(card).not.toContain('start vmid');
    expect(world.guest(vmid)!.running).toBe(false);
  });

  test('a guest that was off is started: it is not interrupted', async () => {
    const { world, approves, asks, beforeCallOf, ends, sends, until } = await openRuns(withSsh);
    world.simulator.world.state.options.max_workers = 1;
    const id = await asks('node drain ovh3');
    beforeCallOf('move-110', () => Object.assign(world.guest(115)!, { running: true }));
    await approves(id);
    await until(id, 'to give up', ({ state }) => {
      if (world.guest(110)!.node !== 'ovh3' && world.guest(110)!.running) world.clock.passes(20_000);
      return state === 'failed' || state === 'in-doubt';
    });
    expect((await ends(id)).card).toContain('CT 115 matomo was started meanwhile');
    expect(sends('POST /nodes/ovh3/lxc/115/migrate')).toBe(0);
  });
});

test('a container without a network card or a uid that was destroyed and made again is not stopped', async () => {
  const { world, approves, asks, ends } = await openRuns({ pve: '9.2' });
  delete world.guest(120)!.config['net0'];
  const id = await asks('ct stop 120');
  world.simulator.tasks.start({ node: 'ovh4', type: 'vzdestroy', id: '120' }, async () => undefined);
  expect((await ends(await approves(id))).card).toContain('another guest now has this number');
  expect(world.guest(120)!.running).toBe(true);
});

test('a container without a network card that was made again is known by its uid', async () => {
  const { world, approves, asks, until } = await openRuns();
  delete world.guest(120)!.config['net0'];
  const id = await asks('ct stop 120');
  setIdentity(world.simulator.world, world.guest(120)!);
  const hasEnded = ({ state }: { state: string }) => !['waiting', 'approved', 'running'].includes(state);
  await until(await approves(id), 'to end or be asked anew', hasEnded);
  expect(world.guest(120)!.running).toBe(true);
});

test.each(PVE_WITH_AND_WITHOUT_UIDS)(
  'a VM without a network card is known by its serial number (PVE %s)',
  async (pve) => {
    const { world, approves, asks, until } = await openRuns({ pve });
    const { config } = world.guest(200)!;
    delete config['net0'];
    config['smbios1'] = 'uuid=11111111-1111-1111-1111-111111111111';
    const id = await asks('vm stop 200');
    config['smbios1'] = 'uuid=22222222-2222-2222-2222-222222222222';
    await until(await approves(id), 'to be asked anew', ({ state }) => state === 'superseded');
    expect(world.guest(200)!.running).toBe(true);
  },
);
