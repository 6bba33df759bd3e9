import { expect, test } from 'vitest';
import { templatesForMachine } from '../../../../src/core/pve/processors.ts';

test.each([
  ['x86_64', 'own a_amd64 a_i386'],
  ['aarch64', 'a_arm64 b-aarch64-2 own'],
  [undefined, 'own a_amd64 a_i386 a_arm64 b-aarch64-2'],
])('a node whose machine is %s chooses among %s', (machine, names) => {
  const templates = ['a_i386', 'a_arm64', 'b-aarch64-2', 'own', 'a_amd64'].map((name) => ({ name }));
  expect(templatesForMachine(templates, machine).map(({ name }) => name)).toEqual(names.split(' '));
});
