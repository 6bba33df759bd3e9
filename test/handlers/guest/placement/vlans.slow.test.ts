import { expect, test } from 'vitest';
import { answers, container, openLab, plans, riskCodes } from '../../ct/create/network-lab.ts';

test('a VLAN tag is held against the bridge of the node that a guest is made on or moves to', async () => {
  const bridges = { ovh1: { vlanAware: true }, ovh2: { vlanAware: true, vlans: '2-10 30' }, ovh3: { ports: '' } };
  const nodes = Object.entries(bridges).map(([name, bridge]) => ({ name, bridges: [{ iface: 'vmbr0', ...bridge }] }));
  const world = await openLab(
    { ct: { address: 'dhcp', vlan: 20 } },
    { nodes, guests: [container(100, 'ip=dhcp,tag=20')] },
  );
  await answers(world, 'ct migrate 100 ovh3', 'vmbr0 of ovh3 is not VLAN aware and has no port');
  await plans(world, 'ct migrate 100 ovh2', 'CT 100', 'carry only the VLANs 2-10 30: in VLAN 20 it reaches nothing');
  expect(riskCodes(await plans(world, 'ct create wiki ovh2', 'CT 101 wiki'))).toEqual(['vlan-not-carried']);
});
