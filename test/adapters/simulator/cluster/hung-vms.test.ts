import { expect, test } from 'vitest';
import { hangVm } from '../../../../adapters/simulator/cluster/hung-vms.ts';
import { ManualClock } from '../../../../adapters/simulator/index.ts';
import { openTestClient } from '../../../support/fakes/simulator-client.ts';

/** The errors are those that Proxmox VE 9.2.11 gave. */

async function openVm() {
  const clock = new ManualClock(Date.UTC(2027, 0, 15));
  const { call, simulator } = await openTestClient({ clock });
  const post = (path: string, params?: Record<string, string>) => call('POST', `/nodes/ovh4/qemu/200/${path}`, params);
  async function power(verb: string, params?: Record<string, string>) {
    const { data } = await post(`status/${verb}`, params);
    for (let second = 0; second < 12; second++) await clock.advance(1000);
    return simulator.tasks.find(data)!;
  }
  const vm = simulator.world.guest(200)!;
  vm.config.agent = 1;
  return { vm, call, post, power };
}

test('the reboot of a hung VM blocks a stop until it is deleted, and a new start cures the VM', async () => {
  const { vm, call, post, power } = await openVm();
  hangVm(vm);
  expect(JSON.stringify(await post('agent/ping'))).toContain('QEMU guest agent is not running');
  const reboot = await power('reboot');
  const stop = await power('stop', { 'overrule-shutdown': '1' });
  expect(stop.exitstatus).toBe("can't lock file '/var/lock/qemu-server/lock-200.conf' - got timeout");
  await call('DELETE', `/nodes/ovh4/tasks/${encodeURIComponent(reboot.upid)}`);
  for (const verb of ['stop', 'start']) expect((await power(verb)).exitstatus).toBe('OK');
  expect((await post('agent/ping')).data).toEqual({ result: {} });
});

test('a shutdown times out in other words once the agent is dead', async () => {
  const { vm, power } = await openVm();
  vm.ignoresShutdown = true;
  expect((await power('shutdown', { timeout: '5' })).exitstatus).toBe('VM quit/powerdown failed');
  hangVm(vm);
  expect((await power('shutdown', { timeout: '5' })).exitstatus).toBe('VM quit/powerdown failed - got timeout');
  expect(vm.running).toBe(true);
});
