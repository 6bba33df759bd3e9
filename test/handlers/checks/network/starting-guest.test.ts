import { describe, expect, test } from 'vitest';
import { readStartingGuest } from '../../../../handlers/checks/network/starting-guest.ts';
import type { GuestChange, PlanChange } from '../../../../src/core/changes/change.ts';
import type { CheckContext } from '../../../../src/core/changes/check.ts';
import { parseGuestSetup } from '../../../../src/core/pve/guest-config.ts';
import { configure, create, recover, replace, rollback, start, stop } from '../sample-changes.ts';

describe('the guest that a plan brings up', () => {
  const NOTES = 'CT 117 as of today, restored for Alice by Bascule';
  const net0 = 'name=eth0,bridge=vmbr0,ip=10.1.0.5/24,hwaddr=BC:24:11:00:00:01';

  /** The guest, its snapshot and its backup all have the settings `config`. */
  function starting(changes: PlanChange[], config: Record<string, string> = { net0 }, status = 'stopped') {
    const setup = parseGuestSetup(config);
    const context = {
      plan: { target: { name: 'planned' } },
      guest: (vmid: number) => ({ vmid, type: 'lxc', node: 'ovh1', status }),
      configured: () => setup,
      nodes: { lostGuest: async (...asked: unknown[]) => ({ config: { description: JSON.stringify(asked) } }) },
      everything: {
        haServices: async () => [],
        guestDetail: async () => ({ ...setup, status }),
        snapshotSetup: async () => setup,
        backupGuest: async () => ({ setup }),
      },
    };
    return readStartingGuest(changes as GuestChange[], context as unknown as CheckContext);
  }

  test('is a stopped one with the name of the plan, where it is new and is given none', async () => {
    const guest = {
      vmid: 150,
      type: 'lxc',
      node: 'ovh1',
      name: 'planned',
      status: 'stopped',
      tags: [],
      template: false,
    };
    const found = await starting([start({ vmid: 150 }), create()]);
    expect([found?.guest, found?.networks]).toEqual([guest, []]);
  });

  // biome-ignore format: this is a table
  test.each<[string, PlanChange[], Record<string, string>, string, boolean]>([
    ['is none where a running guest is only started again', [start()], { net0, onboot: '1' }, 'running', false],
    ['is none where a stopped guest is shut down', [stop()], { net0, onboot: '1' }, 'stopped', false],
    ['is one that is started among other changes', [stop(), start()], { net0 }, 'stopped', true],
    ['keeps Start at boot through other settings', [configure({ values: { cores: '2' } })], { onboot: '1' }, 'stopped', true],
    ['is one that is rolled back and starts at boot', [stop(), rollback()], { onboot: '1' }, 'running', true],
  ])('%s', async (_, changes, config, status, isUp) => {
    expect((await starting(changes, config, status)) !== undefined).toBe(isUp);
  });

  test('stays a copy through other settings, until it gets other notes', async () => {
    const copyOf = async (values: Record<string, string>) =>
      (await starting([configure({ values }), start()], { description: NOTES }))?.copyOf;
    expect([await copyOf({ cores: '2' }), await copyOf({ description: 'mine' })]).toEqual([117, undefined]);
  });

  test('is read on the target of its recovery, as its failed node had it', async () => {
    const description = JSON.stringify(['ovh3', { vmid: 103, type: 'lxc', from: 'ovh1' }]);
    expect(await starting([recover(), start()])).toMatchObject({ description });
  });

  const cardsAfter = async (given: Record<string, string>, config: Record<string, string>) =>
    (await starting([replace({ given }), start({ vmid: 110 })], config))?.networks;

  test('loses only the MAC address of a card by a restore that makes it unique', async () => {
    const card = { name: 'eth0', ip: '10.1.0.5/24' };
    expect(await cardsAfter({ unique: '1' }, { net0 })).toMatchObject([{ ...card, mac: undefined }]);
    expect(await cardsAfter({ unique: '0' }, { net0 })).toMatchObject([{ ...card, mac: 'BC:24:11:00:00:01' }]);
  });

  test('has each of two cards once where both are given anew', async () => {
    const cards = { net0, net1: 'name=eth1,bridge=vmbr1' };
    expect(await cardsAfter(cards, cards)).toMatchObject([{ name: 'eth0' }, { name: 'eth1' }]);
  });

  test('keeps the address of the eleventh card of a VM', async () => {
    const config = { net10: 'virtio,bridge=vmbr0', ipconfig10: 'ip=10.1.0.5/24' };
    const cards = await cardsAfter({ net10: 'virtio,bridge=vmbr1', net11: 'virtio,bridge=vmbr1' }, config);
    expect(cards?.map(({ ip }) => ip)).toEqual(['10.1.0.5/24', undefined]);
  });

  test.each(['vnet0', 'net0a'])('does not take the card %s of a container for one of a VM', async (name) => {
    const line = `name=${name},bridge=vmbr0`;
    const cards = await cardsAfter({ net0: line }, { net0: `${line},ip=10.1.0.5/24` });
    expect(cards?.map(({ ip }) => ip)).toEqual([undefined]);
  });
});
