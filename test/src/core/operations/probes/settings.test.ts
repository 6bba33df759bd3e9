import { test } from 'vitest';
import { failure, guest } from '../../../../support/commands/scenario.ts';
import {
  api,
  apiFails,
  CT,
  config,
  expectProbeAnswer,
  gone,
  is,
  type Row,
  reads,
  status,
  UNANSWERED,
} from '../probe-answers.ts';

const inPool = (pool?: string) => api('/cluster/resources', [{ ...CT, id: 'lxc/103', pool }]);
const pool = (name: string) => ({ kind: 'guest-pool', ...CT, pool: name }) as const;

test.each<Row>([
  ['it is in that pool', pool('web'), is('already', 'in pool web'), inPool('web')],
  ['it is in another', pool('web'), is('absent', 'in pool data'), inPool('data')],
  ['it is in none yet', pool('web'), is('absent', 'no pool'), inPool()],
  ['it has left its pool', pool(''), is('already', 'no pool'), inPool()],
  ['it has not left it', pool(''), is('absent', 'in pool web'), inPool('web')],
  ['a guest that is not listed has not left its pool', pool(''), is('unknown', 'no longer sees'), gone(103)],
  ['the list cannot be read', pool(''), UNANSWERED, apiFails('/cluster/resources')],
])('the probe guest-pool %s', (_name, ...row) => expectProbeAnswer(...row));

const address = { kind: 'ct-has-address', node: 'ovh1', vmid: 103, card: 'eth0', cidr: '10.1.0.240/24' } as const;
const inside = (...addresses: string[]) => reads({ containerInterfaces: async () => [{ name: 'eth0', addresses }] });

test.each<Row>([
  ['the container has it', address, is('already', '0.240'), inside('10.1.0.240/24')],
  ['it still has the old one', address, is('absent', '0.103'), inside('10.1.0.103/24')],
  ['it was stopped meanwhile', address, is('already', 'next start'), status(103, { status: 'stopped' })],
  ['it has moved', address, is('unknown', 'not on ovh1'), guest(103, { node: 'ovh2' })],
  ['it does not answer', address, UNANSWERED, reads({ containerInterfaces: async () => failure() })],
])('the probe ct-has-address %s', (_name, ...row) => expectProbeAnswer(...row));

const card = { kind: 'guest-config', ...CT, key: 'net0', value: 'name=eth0,ip=dhcp,bridge=vmbr0' } as const;

test.each<Row>([
  ['Proxmox has sorted a card', card, is('already'), config(103, { net0: 'name=eth0,bridge=vmbr0,ip=dhcp,type=veth' })],
  ['the card has another address', card, is('absent'), config(103, { net0: 'name=eth0,bridge=vmbr0,ip=manual' })],
])('the probe guest-config %s', (_name, ...row) => expectProbeAnswer(...row));
