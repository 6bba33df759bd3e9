import { expect, test } from 'vitest';
import { requireBridgeUse } from '../../../../adapters/simulator/api/networks.ts';

// biome-ignore format: this is a table
test.each<[string, string, string[]]>([
  ['name=eth0', '9.3', []],
  ['bridge=vmbr0', '9.3', ['vmbr0']],
  ['bridge=vmbr0,tag=20', '9.3', ['vmbr0/20']],
  ['bridge=vmbr0,tag=20,trunks=5;7-8', '9.3', ['vmbr0/5', 'vmbr0/7', 'vmbr0/8', 'vmbr0/20']],
  ['bridge=vmbr0,trunks=5', '9.3', ['vmbr0/5', 'vmbr0/1']],
  ['bridge=vmbr0,trunks=5', '8.4', ['vmbr0/5']],
])('the card %s on Proxmox VE %s takes SDN.Use on %j', (card, pve, places) => {
  const checked: string[] = [];
  const access = { has: (_state: unknown, _caller: unknown, path: string) => checked.push(path) > 0 };
  requireBridgeUse({ access, state: { vnets: new Map() }, world: {}, node: { pve } } as never, card);
  expect(checked).toEqual(places.map((place) => `/sdn/zones/localnetwork/${place}`));
});
