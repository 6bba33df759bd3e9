import { test } from 'vitest';
import { createOnOvh1, expectDecision, type Row, refused, text } from './scenario.ts';
import { ALICE, BASE, program, simple, template } from './ssh-cases.ts';

const oldProgram = program({ accessSupport: async () => 'old' });

// biome-ignore format: this is a table
test.each<Row>([
  ['Debian is ready', ALICE, { steps: 'create, start, account, keys, jump, book', installs: undefined, risks: [] }],
  ['it lacks sudo', { ...ALICE, sudo: 'yes' }, refused('conflict', 'lacks sudo,')],
  ['which a script may bring', { ...ALICE, ...BASE, sudo: 'yes' }, { risks: [text('sudo: alice')] }],
  ['Ubuntu has sudo', { ...ALICE, sudo: 'yes' }, { risks: [text('sudo: alice')] }, template('ubuntu-24.04-standard')],
  ['AlmaLinux lacks sshd', ALICE, refused('conflict', 'lacks the SSH server'), template('almalinux-10-default')],
  ['nobody sees whether a script brings that', { ...ALICE, ...BASE }, { risks: [text('cannot check')] }, template('rockylinux-9-default')],
  ['Alpine lacks everything', { ...ALICE, sudo: 'yes' }, refused('conflict', 'useradd', 'sshd', 'sudo'), template('alpine-3.22-default')],
  ['an unknown template is in doubt', ALICE, { installs: undefined, risks: [text('cannot check')] }, template('own')],
])('access where the node installs nothing: %s', (_name, input, expected, ...given) =>
  expectDecision(createOnOvh1, input, expected, simple, oldProgram, ...given),
);
