import { test } from 'vitest';
import { CT, config, expectProbeAnswer, gone, is, type Row } from '../probe-answers.ts';

const setting = (key: string, value: string) => ({ kind: 'guest-config', ...CT, key, value }) as const;

// biome-ignore format: this is a table
test.each<Row>([
  ['is so with that value', setting('protection', '1'), is('already'), config(103, { protection: 1 })],
  ['is absent without it', setting('protection', '1'), is('absent', '(not set)')],
  ['takes a missing switch for one that is off', setting('protection', '0'), is('already')],
  ['takes a missing text for an empty one', setting('tags', ''), is('already')],
  ['compares tags in any order', setting('tags', 'b;a'), is('already'), config(103, { tags: 'a;b' })],
  ['compares notes without their last line feed', setting('description', 'secret'), is('already', 'as wanted'), config(103, { description: 'secret\n' })],
  ['compares any other text as it is', setting('hostname', 'b;a'), is('absent', 'hostname: a;b'), config(103, { hostname: 'a;b' })],
  ['shows no notes', setting('description', 'new'), is('absent', /of before$/), config(103, { description: 'secret' })],
  ['is absent without the guest', setting('protection', '0'), is('absent'), gone(103)],
])('the probe guest-config %s', (_name, ...row) => expectProbeAnswer(...row));

const card = { kind: 'guest-config', ...CT, key: 'net0', value: 'name=eth0,ip=dhcp,bridge=vmbr0' } as const;

test.each<Row>([
  ['Proxmox has sorted a card', card, is('already'), config(103, { net0: 'name=eth0,bridge=vmbr0,ip=dhcp,type=veth' })],
  ['the card has another address', card, is('absent'), config(103, { net0: 'name=eth0,bridge=vmbr0,ip=manual' })],
])('the probe guest-config %s', (_name, ...row) => expectProbeAnswer(...row));
