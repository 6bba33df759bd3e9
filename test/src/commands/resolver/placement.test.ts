import { expect, test } from 'vitest';
import { resolved } from '../../../support/commands/resolve-line.ts';

// biome-ignore format: this is a table
test.each<[string, string, RegExp]>([
  ['an order at the start is no question for a list', 'start all stopped guests', /^cannot: .*by name/],
  ['nor is one after “please”', 'please start all stopped guests', /^cannot: .*by name/],
  ['later in a question, that word fits a list', 'which guests need a restart', /^= list pending:yes$/],
  ['a word before the noun describes the guest', 'create linux vm build3', /^vm create hostname:build3 \[linux\]/],
  ['a wish is no name', 'create a privileged container', /^ct create hostname:"" \[privileged\]$/],
  ['nor is it one after a comma', 'snapshot wiki, memory', /^(?!.*snapshot:memory)snapshot create vmid:wiki/],
  ['the same word is a name where it is announced', 'snapshot wiki as memory', /^= snapshot create vmid:wiki snapshot:memory$/],
  ['a word outside the vocabulary is a name there too', 'snapshot wiki, zebra', /^= snapshot create vmid:wiki snapshot:zebra$/],
  ['an unknown word is no node for a command that can choose one', 'create vm build3 win11', /^vm create hostname:build3 \[win11\]$/],
  ['it is one after “on”', 'create container web2 on pve9', /^ct create hostname:web2 node:pve9$/],
  ['and for a command that needs a node', 'drain pve9', /^node drain node:pve9$/],
  ['and in a question', 'updates pve9', /^= update list node:pve9$/],
])('%s: “%s”', (_, line, reading) => {
  expect(resolved(line)).toMatch(reading);
});
