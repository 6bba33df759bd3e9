import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { quoteArgs } from '../../../adapters/ssh/quote.ts';
import { linesToStart } from '../../../handlers/guest/recover/by-hand.ts';
import { endReceiveLine, showRollbacksLine } from '../../../src/core/pve/unfinished-receive.ts';
import { afterwards, expectFacts, told, until } from './asking.ts';
import { cutSend, type Form, fill } from './cut-send.ts';
import { machine } from './machine.ts';

/** ovh1 has died while it sent a disk. A process that holds the disk open stands for the guest that now runs here. */

const VM = { kind: 'zvol', type: 'qemu', vmid: 721, volume: 'vm-721-disk-0' } as const;
const CT = { kind: 'dataset', type: 'lxc', vmid: 722, volume: 'subvol-722-disk-0' } as const;

beforeAll(() => machine.put('/etc/pve/.members', JSON.stringify({ nodename: 'ovh2', cluster: {}, nodelist: {} })));
afterAll(() => machine.sh('rm /etc/pve/.members'));

async function replicaWithCutSend({ type, vmid, volume }: typeof VM | typeof CT, owner = 'ovh2', form?: Form) {
  const dataset = `rpool/data/${volume}`;
  const base = `__replicate_${vmid}-0_1798224000__`;
  const [options, path, folder, uncached] =
    type === 'qemu'
      ? ['-s -V 16M', `/dev/zvol/${dataset}`, 'qemu-server', 'iflag=direct']
      : ['', `/${dataset}/data`, 'lxc', ''];
  const write = (mark: string) => `echo ${mark} | dd of=${path} bs=4k conv=sync,notrunc,fsync; zpool sync rpool`;
  afterwards(`systemctl stop guest-${vmid} || true; rm -f /etc/pve/nodes/*/*/${vmid}.conf
    ${until(`zfs destroy -r ${dataset}`)}`);
  await machine.sh(`echo '${type === 'qemu' ? 'scsi0' : 'rootfs'}: local-zfs:${volume}' > /etc/pve/nodes/${owner}/${folder}/${vmid}.conf
    zfs create ${options} ${dataset}; udevadm settle; ${type === 'qemu' ? until(`test -b ${path}`) : ''}
    ${write('replicated')}; zfs snapshot ${dataset}@${base}`);
  return {
    tcpGivesUp: await cutSend(vmid, volume, base, fill(path), form),
    start: `systemd-run --collect --unit guest-${vmid} -p Type=exec -p StandardInput=file:${path} sleep 1d; ${write('new')}`,
    mark: async () => (await machine.sh(`dd if=${path} ${uncached} bs=4k count=1 | tr -d '\\0'`)).trim(),
    isReceiving: async () => (await machine.tries(`zfs list ${dataset}/%recv`)).code === 0,
  };
}

describe.each([VM, CT])('what a guest writes to its $kind', (guest) => {
  const { kind, type, vmid, volume } = guest;

  test('is lost when the receive times out', async () => {
    const disk = await replicaWithCutSend(guest);
    await machine.sh(disk.start);
    expect(await disk.mark()).toBe('new');
    await disk.tcpGivesUp();
    expect(await disk.mark()).toBe('replicated');
    expect(await machine.sh(showRollbacksLine(vmid))).toContain(`zfs rollback -r -- rpool/data/${volume}@`);
  });

  test.each([
    ['before', 'volume first'],
    ['after', 'volume last'],
  ] as const)('survives if the node program ends the receive %s the start, with the %s', async (when, form) => {
    const disk = await replicaWithCutSend(guest, 'ovh2', form);
    if (when === 'after') await machine.sh(disk.start);
    await expectFacts(
      `receives/${kind}`,
      'receives',
      {},
      { receives: [{ vmid, volume: `local-zfs:${volume}` }], unrecognised: [] },
    );
    expect(await told(`receives/end-${kind}`, 'receive.end', { vmid })).toMatchObject({ changed: true });
    expect(await disk.isReceiving()).toBe(false);
    if (when === 'before') await machine.sh(disk.start);
    await disk.tcpGivesUp();
    expect(await disk.mark()).toBe('new');
  });

  test('survives by the line of the cards if only ZFS shows the receive', async () => {
    const disk = await replicaWithCutSend(guest, 'ovh2', 'unknown');
    await machine.sh(disk.start);
    const unrecognised = [{ vmid, volume: `local-zfs:${volume}` }];
    await expectFacts(`receives/unrecognised-${kind}`, 'receives', {}, { receives: [], unrecognised });
    await machine.sh(endReceiveLine([vmid]));
    await disk.tcpGivesUp();
    expect(await disk.mark()).toBe('new');
  });

  test('survives a recovery by the printed lines', async () => {
    const disk = await replicaWithCutSend(guest, 'ovh1', 'volume first');
    const lines = linesToStart({ vmid, type, from: 'ovh1', to: 'ovh2', jobs: [`${vmid}-0`] });
    const proxmox = `pvecm() { :; }; pvesh() { :; }; qm() { ${disk.start}; }; pct() { qm; }`;
    await machine.sh(quoteArgs(['bash', '-c', `${proxmox}\n${lines.join(' &&\n')}`]));
    await disk.tcpGivesUp();
    expect(await disk.mark()).toBe('new');
  });
});

test('the line of the cards saves a running guest, and neither it nor the program touches another receive', async () => {
  const [vm, ct] = [await replicaWithCutSend(VM), await replicaWithCutSend(CT, 'ovh1')];
  await machine.sh(`${vm.start}; ${endReceiveLine([720, VM.vmid])}`);
  await expect.poll(vm.isReceiving).toBe(false);
  await machine.sh(endReceiveLine([VM.vmid]));
  expect(await told('receives/end-none', 'receive.end', { vmid: VM.vmid })).toMatchObject({ changed: false });
  await expectFacts('receives/none', 'receives', {}, { receives: [], unrecognised: [] });
  await vm.tcpGivesUp();
  expect([await vm.mark(), await ct.isReceiving()]).toEqual(['new', true]);
});
