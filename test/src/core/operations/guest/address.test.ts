import { test } from 'vitest';
import { failure, guest } from '../../../../support/commands/scenario.ts';
import { expectProbeAnswer, is, type Row, reads, status, UNANSWERED } from '../probe-answers.ts';

const address = { kind: 'ct-has-address', node: 'ovh1', vmid: 103, card: 'eth0', cidr: '10.1.0.240/24' } as const;
const inside = (...addresses: string[]) => reads({ containerInterfaces: async () => [{ name: 'eth0', addresses }] });

test.each<Row>([
  ['the container has it', address, is('already', '0.240'), inside('10.1.0.240/24')],
  ['it still has the old one', address, is('absent', '0.103'), inside('10.1.0.103/24')],
  ['it was stopped meanwhile', address, is('already', 'next start'), status(103, { status: 'stopped' })],
  ['it has moved', address, is('unknown', 'not on ovh1'), guest(103, { node: 'ovh2' })],
  ['it does not answer', address, UNANSWERED, reads({ containerInterfaces: async () => failure() })],
])('the probe ct-has-address %s', (_name, ...row) => expectProbeAnswer(...row));
